import Coordination
import Environment
import Gateway

extension ShardMemory {
    /// A count with the node's limit, which reports the requests that it rejects.
    static func limited(for subject: String, by shared: GatewayShared) -> ShardMemory {
        ShardMemory(bytesMax: shared.limits.memory.shardBytesMax) {
            [rejections = shared.limitRejections, environment = shared.environment] in
            rejections.note(subject, reason: $0, in: environment)
        }
    }
}
