import Raft

/// The proofs of leadership that one ``SharePartitionLeader`` waits for. Confined to the partition's core.
final class LeadershipConfirmations {
    private var pending: [UInt64: (Bool) -> Void] = [:]
    private var lastNumber: UInt64 = 0

    func request(from partition: PartitionShares, since entry: LogIndex, _ done: @escaping (Bool) -> Void) {
        lastNumber += 1
        pending[lastNumber] = done
        partition.confirmLeadership(since: entry) { [weak self, lastNumber] in self?.pending.removeValue(forKey: lastNumber)?($0) }
    }

    /// Call it when the leader stops, because a reset ends the locks but not the leadership.
    func failAll() {
        for number in pending.keys.sorted() { pending.removeValue(forKey: number)?(false) }
    }
}
