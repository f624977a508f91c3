import Coordination
import Environment
import Gateway

extension ShardMemory {
    /// Creates a shard's memory accounting with the node's limits. It reports the requests that it rejects.
    static func limited(for subject: String, on node: Node) -> ShardMemory {
        ShardMemory(bytesMax: node.configuration.limits.memory.shardBytesMax, budget: node.coordinatorBudget) {
            [rejections = node.gateway.limitRejections, environment = node.environment] user, limit, reason in
            rejections.note(subject, of: user, limit: limit, reason: reason, in: environment)
        }
    }
}
