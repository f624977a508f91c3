import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery
import Storage

/// Reports that a limit keeps a share group from getting new records of a partition, in the log and in the health verdict. With order per
/// key, the report names the key that has the largest backlog. Confined to the partition's core.
final class ShareStallReporter {
    private unowned let leader: SharePartitionLeader
    private let problems: NodeProblems
    /// The health verdict needs no Read on the topic, so under ACLs it has only the offset of the record.
    private let hidesKeys: Bool
    private var nextReport = Instant.origin
    /// Ends the health problem.
    private var timer: Timers.ID?

    private static let reportInterval: Duration = .seconds(10)
    private static let reportedFor: Duration = .seconds(60)
    private static let keyBytesMax = 128

    init(_ leader: SharePartitionLeader, host: ShareLeaders) {
        self.leader = leader
        problems = host.deadLetterTargets.problems
        hidesKeys = host.localNode.authorization != nil
    }

    private var runtime: CoreRuntime { leader.reader.runtime }
    private var problemKey: String { "stalled share group \(leader.id) \(leader.group.text)" }

    /// - Parameter limit: the name of its setting.
    func note(_ limit: String) {
        guard runtime.now >= nextReport else { return }
        nextReport = runtime.now + Self.reportInterval
        guard leader.settings.rules.ordersByKey else { return report(limit, blocker: nil) }
        let offset = leader.dispatcher.busiestKeyOffset ?? leader.state.startOffset
        leader.reader.findRecords(at: [offset], bytesMax: 0) { [weak self, weak leader] found in
            guard let self, leader?.isStopped == false else { return }
            let key =
                switch found {
                case .success(let records): records.first??.key.map(Self.describe) ?? "no key"
                case .failure(let error): "a key that cannot be read (\(error.cause))"
                }
            report(limit, blocker: (offset, key))
        }
    }

    /// Call it when the leader stops.
    func endProblem() {
        guard let timer = timer.take() else { return }
        runtime.cancelTimer(timer)
        problems.set(problemKey, nil)
    }

    private static func describe(_ key: ByteBuffer) -> String {
        "key " + String(decoding: key.readableBytesView.prefix(keyBytesMax), as: UTF8.self).debugDescription
    }

    private func report(_ limit: String, blocker: (offset: Int64, key: String)?) {
        var text = "\(leader.name) has too many unfinished records for \(limit), and gets only retries"
        if let blocker { text += "; records wait for offset \(blocker.offset)" }
        let withKey = text + (blocker.map { ", which has \($0.key)" } ?? "")
        if let timer { runtime.cancelTimer(timer) } else { runtime.environment.log(.warning, withKey) }
        let remedy = "let the workers finish the records that `martlet groups unfinished` lists, or raise the limit"
        problems.set(problemKey, NodeProblem(.limitReached, hidesKeys ? text : withKey, remedy: remedy))
        timer = runtime.setTimer(at: runtime.now + Self.reportedFor) { [weak self] in
            self?.timer = nil
            if let self { problems.set(problemKey, nil) }
        }
    }
}
