import Environment
import Gateway
import KafkaProtocol
import ShareDelivery
import Storage

/// Reports that a limit keeps a share group from getting new records of a partition, in the log and in the health verdict. With order per
/// key, the report has an offset of the key with the largest backlog. It never has the key: logs and debug bundles go to people who may
/// not read the topic. Confined to the partition's core.
final class ShareStallReporter {
    private unowned let leader: SharePartitionLeader
    private let problems: NodeProblems
    private var nextReport = Instant.origin
    /// Ends the health problem.
    private var timer: Timers.ID?

    private static let reportInterval: Duration = .seconds(10)
    private static let reportedFor: Duration = .seconds(60)

    init(_ leader: SharePartitionLeader, host: ShareLeaders) {
        self.leader = leader
        problems = host.deadLetterTargets.problems
    }

    private var runtime: CoreRuntime { leader.reader.runtime }
    private var problemKey: String { "stalled share group \(leader.id) \(leader.group.text)" }

    /// - Parameter limit: the name of its setting.
    func note(_ limit: String) {
        guard runtime.now >= nextReport else { return }
        nextReport = runtime.now + Self.reportInterval
        var text = "\(leader.name) has too many unfinished records for \(limit), and gets only retries"
        if leader.settings.rules.ordersByKey {
            text += "; records wait for the key of offset \(leader.dispatcher.busiestKeyOffset ?? leader.state.startOffset)"
        }
        report(text)
    }

    /// Call it when the leader stops.
    func endProblem() {
        guard let timer = timer.take() else { return }
        runtime.cancelTimer(timer)
        problems.set(problemKey, nil)
    }

    private func report(_ text: String) {
        if let timer { runtime.cancelTimer(timer) } else { runtime.environment.log(.warning, text) }
        let remedy = "let the workers finish the records that `martlet groups unfinished` lists, or raise the limit"
        problems.set(problemKey, NodeProblem(.limitReached, text, remedy: remedy))
        timer = runtime.setTimer(at: runtime.now + Self.reportedFor) { [weak self] in
            self?.timer = nil
            if let self { problems.set(problemKey, nil) }
        }
    }
}
