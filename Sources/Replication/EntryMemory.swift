import DequeModule
import Environment
import Raft

/// What the groups of a core keep of their logs in memory, against the core's share of `MemoryLimits.entries`.
public struct EntryMemory {
    let bytesMax: Int
    public private(set) var bytes = 0
    /// Groups with applied entries in memory. They take turns in giving back.
    private var keepers: Deque<RaftGroupID> = []

    init(bytesMax: Int) { self.bytesMax = max(1, bytesMax) }

    var isFull: Bool { bytes > bytesMax }

    /// Counts a group anew. Called whenever its log may have changed.
    mutating func count(_ replica: Replica) {
        let now = replica.raft.logBytes
        bytes += now - replica.countedLogBytes
        replica.countedLogBytes = now
        guard !replica.isKeeper, replica.raft.keepsApplied else { return }
        replica.isKeeper = true
        keepers.append(replica.group)
    }

    /// The group is not driven here any more.
    mutating func forget(_ replica: Replica) {
        bytes -= replica.countedLogBytes
        replica.countedLogBytes = 0
    }

    /// While there is too much, each group in turn gives back the older half of the applied entries that it keeps.
    mutating func relieve(_ replicas: [RaftGroupID: Replica]) {
        while isFull, let group = keepers.popFirst() {
            guard let replica = replicas[group] else { continue }
            replica.isKeeper = false
            let (start, applied) = (replica.raft.logStart.index.rawValue, replica.raft.applied.rawValue)
            guard start < applied else { continue }
            replica.raft.compact(to: LogIndex(start + (applied - start + 1) / 2))
            // One that can give nothing back now is asked again when its log has changed.
            if replica.raft.logStart.index.rawValue > start { count(replica) }
        }
    }
}
