import Coordination
import Environment
import Gateway

extension ShardMemory {
    /// Creates a shard's memory accounting with the node's limits. It reports the requests that it rejects.
    static func limited(for subject: String, by shared: GatewayShared, budget: CoordinatorBudget) -> ShardMemory {
        ShardMemory(bytesMax: shared.limits.memory.shardBytesMax, budget: budget) {
            [rejections = shared.limitRejections, environment = shared.environment] user, limit, reason in
            rejections.note(subject, of: user, limit: limit, reason: reason, in: environment)
        }
    }
}
