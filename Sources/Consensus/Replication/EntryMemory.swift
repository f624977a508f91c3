import DequeModule
import Environment
import Raft

/// Accounts for the in-memory Raft logs of one core against the core's share of `MemoryLimits.entries`.
public struct EntryMemory {
    private var share: SharedLimit.Share
    /// Groups that have applied entries in memory. They free memory in round-robin order.
    private var withAppliedEntries: Deque<RaftGroupID> = []

    init(_ limit: SharedLimit) { share = SharedLimit.Share(of: limit) }

    public var bytes: Int { share.used }
    var queuedCount: Int { withAppliedEntries.count }
    var isFull: Bool { share.isExceeded }

    /// Updates a group's byte count. Call it whenever the group's log may have changed.
    mutating func count(_ replica: Replica) {
        let now = replica.raft.logBytes
        share.used += now - replica.countedLogBytes
        replica.countedLogBytes = now
        guard !replica.isQueuedToFreeMemory, replica.raft.keepsApplied else { return }
        replica.isQueuedToFreeMemory = true
        withAppliedEntries.append(replica.group)
    }

    /// Subtracts a group that was removed from this core.
    mutating func forget(_ replica: Replica) {
        share.used -= replica.countedLogBytes
        replica.countedLogBytes = 0
    }

    /// While the limit is exceeded, each group in turn drops the older half of its applied entries.
    mutating func relieve(_ replicas: [RaftGroupID: Replica]) {
        // Removed groups would otherwise stay in the queue for as long as there is enough memory.
        if withAppliedEntries.count > 2 * replicas.count + 64 {
            withAppliedEntries = Deque(replicas.filter(\.value.isQueuedToFreeMemory).keys.sorted())
        }
        while isFull, let group = withAppliedEntries.popFirst() {
            guard let replica = replicas[group] else { continue }
            replica.isQueuedToFreeMemory = false
            let start = replica.raft.logStart.index.rawValue
            let applied = replica.raft.applied.rawValue
            guard start < applied else { continue }
            replica.raft.compact(to: LogIndex(start + (applied - start + 1) / 2))
            // A group that could free nothing is queued again when its log changes.
            if replica.raft.logStart.index.rawValue > start { count(replica) }
        }
    }
}

extension Append {
    /// Drops the entries that a follower without free memory can do without for now. It keeps the first, and those that an earlier leader
    /// left uncommitted: they cannot be applied, and their memory freed, until a majority has an entry of the leader's own `term`.
    mutating func keepWhatIsNeededToCommit(in term: Term) {
        let inherited = entries.lastIndex { $0.term < term && $0.index > commit }
        entries.removeLast(max(0, entries.count - (inherited.map { $0 + 2 } ?? 1)))
    }
}
