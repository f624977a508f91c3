import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery
import Storage

/// Reports that a limit keeps a share group from getting new records of a partition. With order per key, the report names the key that
/// has the largest backlog. Keys are the users' data, so they go only to the log.
final class ShareStallReporter {
    private unowned let leader: SharePartitionLeader
    private let rejections: LimitRejections
    private var nextLookup = Instant.origin

    private static let lookupInterval: Duration = .seconds(10)
    private static let keyBytesMax = 128

    init(_ leader: SharePartitionLeader, rejections: LimitRejections) { (self.leader, self.rejections) = (leader, rejections) }

    /// - Parameter limit: the name of its setting.
    func note(_ limit: String) {
        guard leader.settings.rules.ordersByKey else { return report(limit, cause: "") }
        let now = leader.reader.runtime.now
        guard now >= nextLookup else { return }
        nextLookup = now + Self.lookupInterval
        let offset = leader.dispatcher.busiestKeyOffset ?? leader.state.startOffset
        leader.reader.findRecords(at: [offset], bytesMax: 0) { [weak self, weak leader] found in
            guard let self, leader?.isStopped == false else { return }
            let key =
                switch found {
                case .success(let records): records.first??.key.map(Self.describe) ?? "no key"
                case .failure(let error): "a key that cannot be read (\(error.cause))"
                }
            report(limit, cause: ". Records wait for offset \(offset), which has \(key)")
        }
    }

    private static func describe(_ key: ByteBuffer) -> String {
        "key " + String(decoding: key.readableBytesView.prefix(keyBytesMax), as: UTF8.self).debugDescription
    }

    private func report(_ limit: String, cause: String) {
        rejections.note(
            "new records of a share group", of: "\(leader.id) \(leader.group.text)", limit: limit,
            reason: "\(leader.name) has too many unfinished records for \(limit), and gets only retries\(cause): "
                + "see `martlet groups unfinished`",
            in: leader.reader.runtime.environment)
    }
}
