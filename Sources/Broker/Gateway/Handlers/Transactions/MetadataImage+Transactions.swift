import ClusterMetadata
import Environment
import KafkaProtocol

extension MetadataImage {
    /// The error for a transactional client while the cluster has no transaction coordinators; nil if it has them.
    var transactionRefusal: ErrorCode? {
        guard transactionShards == nil else { return nil }
        // The coordinators are about to be created, unless a node does not support transactions. A node without endpoints has not
        // registered its features yet, because the cluster is still bootstrapping.
        let isComing = nodes.values.allSatisfy { $0.endpoints.isEmpty || $0.features.contains(FeatureLevel.transactions) }
        return isComing ? .coordinatorNotAvailable : .transactionalIdAuthorizationFailed
    }
}
