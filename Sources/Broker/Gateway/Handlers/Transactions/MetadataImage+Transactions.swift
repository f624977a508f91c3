import ClusterMetadata
import Environment
import KafkaProtocol

extension MetadataImage {
    /// The error for a transactional client until the controller has placed the transaction coordinators; nil afterwards.
    var transactionRefusal: ErrorCode? { transactionShards == nil ? .coordinatorNotAvailable : nil }
}
