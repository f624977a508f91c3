import Coordination
public import Environment
import Gateway

extension ShardMemory {
    /// A count with the node's limits, which reports the requests that it rejects.
    static func limited(for subject: String, by shared: GatewayShared, budget: CoordinatorBudget) -> ShardMemory {
        ShardMemory(bytesMax: shared.limits.memory.shardBytesMax, budget: budget) {
            [rejections = shared.limitRejections, environment = shared.environment] user, limit, reason in
            rejections.note(subject, of: user, limit: limit, reason: reason, in: environment)
        }
    }
}

extension Limits {
    /// Like `fitMemory()`, but a coordinator shard keeps its limit: the node's `CoordinatorBudget` bounds the sum of all shards.
    public mutating func fitRecordMemory() {
        let shardBytesMax = memory.shardBytesMax
        fitMemory()
        memory.shardBytesMax = shardBytesMax
    }
}
