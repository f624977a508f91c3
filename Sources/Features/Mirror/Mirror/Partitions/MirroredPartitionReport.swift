package import Environment
package import Storage

/// The state of a mirrored partition, as its leader knows it.
package struct MirroredPartitionReport: Equatable, Sendable {
    package enum Phase: String, CaseIterable, Sendable {
        case starting, copying, draining, drained, promoting, promoted
        /// Only a fresh copy or a forced promotion ends this phase.
        case stopped
    }

    package var link: String
    package var topic: String
    package var partition: Int32
    package var group: RaftGroupID
    package var leaderEpoch: Int32
    package var phase = Phase.starting
    /// The topic's serial that the partition has logged. `drained` holds only for this version.
    package var version: UInt64 = 0
    package var startOffset: Int64 = 0
    package var endOffset: Int64 = 0
    /// The last known end of the source's partition; -1 if it was never known.
    package var sourceEndOffset: Int64 = -1
    /// Offsets that the source has and the mirror lacks. After a forced promotion, the estimated loss.
    package var lag: Int64 = 0
    /// The mirror has everything that the source had this long ago. It grows while the source is unreachable.
    package var lagTime = Duration.zero
    /// Why the partition has stopped or makes no progress, as a sentence without a full stop.
    package var trouble: String?
    package var troubleAge = Duration.zero
    /// A partition with an open transaction does not become `drained`.
    package var openTransactions = 0
    /// The producers that have written transactions, and have not expired.
    package var transactionalProducers = 0
    package var highestProducerID: Int64 = -1
    /// The last few producers that have written to the source directly, and how long ago. Those without idempotence have id -1.
    package var directProducers: [Int64: Duration] = [:]
    /// The first offset whose record the source does not have.
    package var divergedAt: Int64?
    /// Where the records from ``divergedAt`` on are saved, in words. Until it is set, a fresh copy would destroy them.
    package var savedFile: String?
    package var promotionOffset: Int64?
    /// Offsets that the source has past ``promotionOffset``: from a forgotten producer, or lost in a forced promotion.
    package var lateRecords: Int64 = 0
    /// The source has the same records below this offset. Nil unless records are written back.
    package var writtenBackOffset: Int64?
    /// The transactions that the promotion has aborted, and each producer's last commit before a forced one. See ``TornTransaction``.
    package var aborted: [CopiedTransaction] = []
    /// Until the promotion, only the newest commit.
    package var lastCommits: [CopiedTransaction] = []
    /// Under this leader.
    package var copiedBytes: Int64 = 0
    package var forwardedRecords: Int64 = 0

    package init(link: String, topic: String, partition: Int32, group: RaftGroupID, leaderEpoch: Int32) {
        self.link = link
        self.topic = topic
        self.partition = partition
        self.group = group
        self.leaderEpoch = leaderEpoch
    }
}

/// A transaction that a forced promotion has aborted in some partitions, although others may have committed it.
///
/// A batch does not name its transaction, so this rests on producer epochs and timestamps. It cannot name a partition that has received
/// none of the transaction's records.
package struct TornTransaction: Equatable, Sendable, CustomStringConvertible {
    package var producerID: Int64
    package var abortedIn: [String]
    package var committedIn: [String]

    package var description: String {
        "a transaction of producer \(producerID) is aborted in \(abortedIn.joined(separator: ", ")), "
            + "but may be committed in \(committedIn.joined(separator: ", "))"
    }

    package static func find(in reports: [MirroredPartitionReport]) -> [TornTransaction] {
        typealias Found = (place: String, transaction: CopiedTransaction)
        var aborted: [Int64: [Found]] = [:]
        var commits: [Int64: [Found]] = [:]
        for report in reports {
            let place = "\(report.topic)-\(report.partition)"
            for open in report.aborted { aborted[open.producerID, default: []].append((place, open)) }
            for commit in report.lastCommits { commits[commit.producerID, default: []].append((place, commit)) }
        }
        func follows(_ commit: Found, _ open: Found) -> Bool {
            let marker = commit.transaction
            let records = open.transaction
            return commit.place != open.place && (marker.producerEpoch, marker.timestamp) >= (records.producerEpoch, records.timestamp)
        }
        return aborted.sorted { $0.key < $1.key }.compactMap { producer, opens in
            let later = (commits[producer] ?? []).filter { commit in opens.contains { follows(commit, $0) } }
            guard !later.isEmpty else { return nil }
            let torn = opens.filter { open in later.contains { follows($0, open) } }
            return TornTransaction(
                producerID: producer, abortedIn: torn.map { "\($0.place) from offset \($0.transaction.offset)" }.sorted(),
                committedIn: later.map(\.place).sorted())
        }
    }
}

/// What a core has moved for one topic since the node started.
package struct MirrorTraffic: Sendable {
    package var copiedBytes: Int64 = 0
    package var forwardedRecords: Int64 = 0
}
