package import ClusterMetadata
import Coordination
package import KafkaProtocol
import KafkaRecords
import Storage

// Where our errors become Kafka's codes: here, and nowhere else. Clients have a list of codes for each API, and give up at any other, however
// harmless it is elsewhere: what they are told depends on what they asked.

extension ErrorCode {
    init(_ error: StorageError, to api: ApiKey) {
        self =
            switch error {
            case .notLeader, .outcomeUnknown: .notLeaderOrFollower
            case .offsetOutOfRange: .offsetOutOfRange
            case .outOfOrderSequence: .outOfOrderSequenceNumber
            case .staleProducerEpoch: .invalidProducerEpoch
            case .transactionUnknown, .invalidTransactionState: .invalidTxnState
            case .outcomeAwaited: .concurrentTransactions
            // Retriable for every producer; THROTTLING_QUOTA_EXCEEDED would say more, but old ones give up on it. A consumer gives up at both, and
            // looks for the leader again instead.
            case .overloaded, .noMajority, .earlierBatchAwaited: api == .produce ? .notEnoughReplicas : .notLeaderOrFollower
            case .endUnknown, .notHereYet: .offsetNotAvailable
            // Consumers ask again.
            case .diskFull, .corrupt, .archiveUnavailable: .kafkaStorageError
            // Consumers report this one to the application, instead of retrying silently for ever.
            case .recordsLost: .corruptMessage
            case .fencedLeaderEpoch: .fencedLeaderEpoch
            case .unknownLeaderEpoch: .unknownLeaderEpoch
            }
    }

    /// - Parameter api: nil: one of administrators, who are told everything as it is.
    package init(_ error: MetadataError, to api: ApiKey? = nil) {
        self =
            switch error {
            // Java's producers before 3.3.2 come again after no other code, and are of no use from then on.
            case _ where api == .initProducerId: .coordinatorLoadInProgress
            case .notController: .notController
            case .refused(.diskFull): .kafkaStorageError
            case .refused(.raft(.uncommittedBytesLimit)): .requestTimedOut
            case .refused(.raft(.notLeader)), .refused(.raft(.transferring)): .notController
            case .outcomeUnknown: .requestTimedOut
            }
    }

    init(_ error: CoordinatorError, to api: ApiKey) {
        self =
            switch error {
            // Every node is asked, so that there is no other to look for.
            case _ where api == .listGroups || api == .listTransactions: .coordinatorNotAvailable
            // Whether it was done is unknown or it was not: clients look for the coordinator and ask it again.
            case .notCoordinator, .outcomeUnknown, .stopping: .notCoordinator
            // Java's consumers before 3.9 throw the other code at their application.
            case .overloaded where api == .offsetFetch: .coordinatorLoadInProgress
            case .overloaded: .coordinatorNotAvailable
            }
    }

    /// What the coordinator of a transaction says to records of it. Clients take some of its answers for final here, and others only since v11 (KIP-890).
    init(transaction error: ErrorCode, toProduce version: Int16) {
        self =
            switch error {
            case .invalidTxnState where version >= 11: .transactionAbortable
            // Clients that know transactions of version 2 ask again sooner than they do for want of replicas.
            case .concurrentTransactions where version >= 12: .concurrentTransactions
            case .producerFenced: .invalidProducerEpoch
            case .concurrentTransactions, .coordinatorNotAvailable, .coordinatorLoadInProgress: .notEnoughReplicas
            default: error
            }
    }

    /// The same to offsets of it.
    init(transaction error: ErrorCode, toCommitOffsets version: Int16) {
        self =
            switch error {
            case .invalidTxnState where version >= 4: .transactionAbortable
            case .producerFenced: .invalidProducerEpoch
            case .concurrentTransactions, .coordinatorNotAvailable: .coordinatorLoadInProgress
            default: error
            }
    }

    /// A producer's coordinator has another one: versions from before there was a code for it (KIP-588) say it otherwise.
    func told(in version: Int16, fencedSince first: Int16) -> ErrorCode {
        self == .producerFenced && version < first ? .invalidProducerEpoch : self
    }

    package init(_ kind: OperationError.Kind) {
        self =
            switch kind {
            case .invalidTopicName: .invalidTopic
            case .topicExists: .topicAlreadyExists
            case .unknownTopic: .unknownTopicOrPartition
            case .unknownTopicID: .unknownTopicId
            case .invalidPartitions: .invalidPartitions
            case .invalidReplicationFactor: .invalidReplicationFactor
            case .invalidAssignment: .invalidReplicaAssignment
            case .invalidConfig: .invalidConfig
            case .invalidRequest: .invalidRequest
            case .noMove: .noReassignmentInProgress
            case .unknownNode: .brokerIdNotRegistered
            case .invalidFeatureLevel: .invalidUpdateVersion
            case .unknownUser: .resourceNotFound
            case .repeatedUser: .duplicateResource
            case .unacceptableCredential: .unacceptableCredential
            case .unknownMechanism: .unsupportedSaslMechanism
            case .unknownToken: .delegationTokenNotFound
            case .foreignToken: .delegationTokenOwnerMismatch
            case .expiredToken: .delegationTokenExpired
            case .tooEarly: .unsupportedVersion
            case .deletionDisabled: .topicDeletionDisabled
            case .limitExceeded: .policyViolation
            }
    }

    init(_ error: RecordsError) { self.init(rawValue: error.errorCode) }
}
