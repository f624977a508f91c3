import Environment
import Replication

/// Tracks when partitions served reads without a majority. Such a response is correct, but may be staler than an earlier one.
struct ReadOnlyHistory {
    private var now: [NodeKey: Set<RaftGroupID>] = [:]
    /// The simulated time at which each Raft group last stopped serving reads without a majority.
    private var ended: [RaftGroupID: Int64] = [:]

    mutating func took(_ role: GroupRole, in group: RaftGroupID, on node: NodeKey, at time: Int64) {
        if case .readOnly = role {
            now[node, default: []].insert(group)
        } else if now[node]?.remove(group) != nil {
            ended[group] = time
        }
    }

    /// Records that a node's process has stopped.
    mutating func ended(_ node: NodeKey, at time: Int64) {
        for group in now.removeValue(forKey: node) ?? [] { ended[group] = time }
    }

    /// Whether a replica without a majority may have served a request that was sent at `time`.
    func mayRespond(_ group: RaftGroupID, requestedAt time: Int64) -> Bool {
        now.values.contains { $0.contains(group) } || ended[group].map { $0 >= time } ?? false
    }
}
