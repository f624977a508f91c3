import Environment
import Replication

/// When partitions had readers served without a majority. What a client is told then is true, and may be less than it was told before.
struct CaretakingHistory {
    private var now: [NodeKey: Set<RaftGroupID>] = [:]
    /// World time at which it last ended.
    private var ended: [RaftGroupID: Int64] = [:]

    mutating func took(_ role: GroupRole, in group: RaftGroupID, on node: NodeKey, at time: Int64) {
        if case .caretaker = role {
            now[node, default: []].insert(group)
        } else if now[node]?.remove(group) != nil {
            ended[group] = time
        }
    }

    /// The life of a node has ended.
    mutating func ended(_ node: NodeKey, at time: Int64) {
        for group in now.removeValue(forKey: node) ?? [] { ended[group] = time }
    }

    /// Whether an answer to what was asked at a time may come from such a replica.
    func mayAnswer(_ group: RaftGroupID, askedAt time: Int64) -> Bool {
        now.values.contains { $0.contains(group) } || ended[group].map { $0 >= time } ?? false
    }
}
