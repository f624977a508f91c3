import Coordination
import Environment
import Gateway

extension ShardMemory {
    /// Creates a shard's memory accounting with the node's limits. It reports the requests that it rejects.
    static func limited(for subject: String, by budget: CoordinatorBudget, on node: Node) -> ShardMemory {
        ShardMemory(bytesMax: node.configuration.limits.memory.shardBytesMax, budget: budget) {
            [rejections = node.gateway.limitRejections, environment = node.environment] user, limit, reason in
            rejections.note(subject, of: user, limit: limit, reason: reason, in: environment)
        }
    }
}
