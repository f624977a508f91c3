package import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// Lets the replicas of a partition agree on the offset below which tombstones may be removed.
///
/// Each replica compacts on its own and reports its progress to the leader, which logs the lowest offset. An offline member holds that
/// offset back: it may still have an old value of a key, which would come back if the others removed the key's tombstone.
package struct CompactionAgreement {
    /// What the leader knows about the members' compaction.
    struct Reports {
        /// How far each other member has durably compacted its log.
        fileprivate(set) var byMember: [VoterID: Int64] = [:]
        /// The highest offset that this leader has proposed.
        fileprivate var proposed: Int64 = 0

        init() {}
    }

    let partition: PartitionState

    /// How far this follower has durably compacted its log; nil if there is nothing new to report to the leader.
    package var offsetToReport: Int64? {
        let cleaned = partition.log.durablyCleanedUpTo
        return !partition.isLeading && partition.settings.compaction != nil && cleaned > agreedOffset ? cleaned : nil
    }

    private var agreedOffset: Int64 { partition.image.compaction.cleanedUpTo }

    /// Records that another member has durably compacted its log up to an offset.
    package func noteCleaned(upTo offset: Int64, by member: VoterID) {
        partition.leadership?.compaction.byMember[member] = offset
        proposeCleanedOffset()
    }

    /// See ``StateMachine/prepareToAdd(_:)``. A returning member may have deleted the log whose compaction it reported earlier.
    func prepareToAdd(_ members: [VoterID]) -> Bool {
        guard let leadership = partition.leadership else { return false }
        for member in members { leadership.compaction.byMember[member] = nil }
        return leadership.commands.areSettled || leadership.compaction.proposed <= agreedOffset
    }

    /// Proposes the offset that all members have reached, if it has advanced.
    func proposeCleanedOffset() {
        guard let leadership = partition.leadership, partition.settings.compaction != nil else { return }
        let configuration = partition.replica.configuration
        let log = partition.log
        let members = configuration.voters + configuration.outgoing + configuration.learners
        let offsets = members.map { $0.node == partition.replica.node ? log.durablyCleanedUpTo : leadership.compaction.byMember[$0] ?? 0 }
        var least = offsets.min() ?? 0
        // The archive counts as one more member, and as the only one for records that the disks have dropped.
        if partition.usesArchive {
            least = min(max(least, log.startOffset), partition.view.archiveCleanedUpTo)
        }
        guard least > max(agreedOffset, leadership.compaction.proposed) else { return }
        leadership.compaction.proposed = least
        // This replica may have dropped more than the others, when it was a follower with a full disk.
        if least > offsets.min() ?? 0 { partition.logArchive?.proposeLocalStart(of: partition) }
        partition.proposeQuietly(CompactionCommand.noteCleaned(upTo: least))
    }
}

/// The log entry that advances ``CompactionProgress``.
enum CompactionCommand: PartitionCommand {
    struct WriteKey { fileprivate init() {} }

    /// Since `FeatureLevel.compaction`.
    case noteCleaned(upTo: Int64)

    private static let kind: UInt8 = 3

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, !frame.hasPayload else { return nil }
        self = .noteCleaned(upTo: frame.value)
    }

    private var offset: Int64 {
        switch self {
        case .noteCleaned(let offset): offset
        }
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, value: offset) }

    /// - Returns: whether the entry drops aborted transactions. It is then valid only for the current members: see
    ///   ``Partition/snapshotOnlyThrough``.
    func replay(in partition: PartitionState) -> Bool {
        let cleanedUpTo = max(partition.image.compaction.cleanedUpTo, offset)
        let dropsIndexed = partition.image.compaction.cleanedUpTo < min(offset, partition.image.transactions.indexedBelow)
        let dropsListed = partition.image.transactions.aborted.first.map { $0.lastOffset < cleanedUpTo } ?? false
        partition[compaction: WriteKey()].cleanedUpTo = cleanedUpTo
        partition.forgetAborted(below: cleanedUpTo, WriteKey())
        partition.requireFeatureLevel(FeatureLevel.compaction)
        return dropsIndexed || dropsListed
    }
}

/// The section of a partition's image that says how far all its copies are compacted.
struct CompactionProgress: Hashable, Sendable {
    /// No member, and not the archive either, has two records with the same key below this offset. Tombstones below it delete
    /// nothing any more.
    fileprivate(set) var cleanedUpTo: Int64 = 0

    init() {}

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.compaction else { return }
        guard let offset = bytes.readInteger(as: Int64.self) else { return nil }
        cleanedUpTo = offset
    }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level >= FeatureLevel.compaction { buffer.writeInteger(cleanedUpTo) }
    }
}
