/// Why a metadata operation was rejected, with the message for the client. The gateway maps it to a Kafka error code.
package struct OperationError: Error, Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        case invalidTopicName
        case topicExists
        case unknownTopic
        case unknownTopicID
        case invalidPartitions
        case invalidReplicationFactor
        case invalidAssignment
        case invalidConfig
        case invalidRequest
        /// There is no reassignment to cancel.
        case noMove
        case unknownNode
        case invalidFeatureLevel
        case unknownUser
        /// A request changes the same user twice.
        case repeatedUser
        /// The credential is invalid, for example because of its iteration count.
        case unacceptableCredential
        case unknownMechanism
        case unknownToken
        /// The principal is not the token's owner, requester or renewer.
        case foreignToken
        case expiredToken
        /// `delete.topic.enable` is false.
        case deletionDisabled
        /// The topic has `deletion.protection.enable`.
        case topicProtected
        /// The operation would exceed a limit of the cluster.
        case limitExceeded
    }

    package var kind: Kind
    package var message: String?

    package init(_ kind: Kind, _ message: String? = nil) {
        self.kind = kind
        self.message = message
    }
}
