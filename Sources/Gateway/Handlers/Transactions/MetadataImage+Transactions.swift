import ClusterMetadata
import Environment
import KafkaProtocol
import Replication

extension MetadataImage {
    /// What a client with a transactional id is told while the cluster has no coordinators for it; nil: it has.
    func transactionRefusal(_ mutant: Mutant?) -> ErrorCode? {
        guard transactionShards == nil else { return nil }
        // They come at any moment, unless a node does not know of them. One without addresses has not said yet what it knows: the cluster is being founded.
        let waits = mutant != .transactionsRejectedAtBootstrap
        let isComing = nodes.values.allSatisfy { waits && $0.endpoints.isEmpty || $0.features.contains(FeatureLevel.transactions) }
        return isComing ? .coordinatorNotAvailable : .transactionalIdAuthorizationFailed
    }
}
