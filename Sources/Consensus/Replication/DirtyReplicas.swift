import DequeModule
import Environment

/// The replicas of one core that have work to do, in the order in which they got it.
struct DirtyReplicas {
    /// The metadata and the coordinator shards. They never wait behind partitions.
    private var control: [Replica] = []
    private var partitions: Deque<Replica> = []

    var isEmpty: Bool { control.isEmpty && partitions.isEmpty }

    mutating func append(_ replica: Replica) {
        if replica.group.isPartition { partitions.append(replica) } else { control.append(replica) }
    }

    /// Removes and returns the replicas for one round of a turn.
    mutating func take(partitionsMax: Int) -> [Replica] {
        var taken: [Replica] = []
        let count = min(partitions.count, max(1, partitionsMax))
        taken.reserveCapacity(control.count + count)
        taken += control
        control.removeAll(keepingCapacity: true)
        for _ in 0..<count { taken.append(partitions.removeFirst()) }
        return taken
    }
}
