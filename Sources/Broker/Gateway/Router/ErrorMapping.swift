package import ClusterMetadata
package import Coordination
package import KafkaProtocol
package import KafkaRecords
package import Storage

// All mappings from internal errors to Kafka's error codes. They depend on the API, because clients accept a fixed list of codes for each
// API and treat any other as fatal.

extension ErrorCode {
    package init(_ error: StorageError, to api: ApiKey) {
        self =
            switch error {
            case .notLeader, .outcomeUnknown: .notLeaderOrFollower
            case .offsetOutOfRange: .offsetOutOfRange
            case .outOfOrderSequence: .outOfOrderSequenceNumber
            // librdkafka recovers from this code, and treats OUT_OF_ORDER_SEQUENCE_NUMBER as fatal.
            case .sequenceReused: .unknownProducerId
            case .staleProducerEpoch: .invalidProducerEpoch
            case .transactionUnknown, .invalidTransactionState: .invalidTxnState
            case .outcomeAwaited: .concurrentTransactions
            // Every producer retries NOT_ENOUGH_REPLICAS. THROTTLING_QUOTA_EXCEEDED would be more precise, but old producers treat it as
            // fatal. Consumers treat both as fatal, so they get a code that makes them look up the leader again.
            case .overloaded, .notReady, .noMajority, .earlierBatchAwaited: api == .produce ? .notEnoughReplicas : .notLeaderOrFollower
            case .tooFewInSync: .notEnoughReplicas
            case .tooFewCopies: .notEnoughReplicasAfterAppend
            case .endUnknown, .notHereYet: .offsetNotAvailable
            // Consumers retry after this code.
            case .diskFull, .corrupt, .archiveUnavailable: .kafkaStorageError
            // Consumers report this one to the application, instead of retrying silently for ever.
            case .recordsLost: .corruptMessage
            case .notForwarded(let code, _): code
            case .fencedLeaderEpoch: .fencedLeaderEpoch
            case .unknownLeaderEpoch: .unknownLeaderEpoch
            }
    }

    ///
    /// - Parameter api: nil for an admin API, which gets the precise code.
    package init(_ error: MetadataError, to api: ApiKey? = nil) {
        self =
            switch error {
            // Java producers before 3.3.2 retry only this code. After any other they fail permanently.
            case _ where api == .initProducerId: .coordinatorLoadInProgress
            case .notController: .notController
            case .refused(.diskFull): .kafkaStorageError
            case .refused(.raft(.uncommittedBytesLimit)): .requestTimedOut
            case .refused(.raft(.notLeader)), .refused(.raft(.transferring)): .notController
            case .outcomeUnknown: .requestTimedOut
            }
    }

    package init(_ error: CoordinatorError, to api: ApiKey) {
        self =
            switch error {
            // The client sends these requests to every node, so there is no other coordinator to find.
            case _ where api == .listGroups || api == .listTransactions: .coordinatorNotAvailable
            // The operation failed or its result is unknown. Clients find the coordinator again and retry.
            case .notCoordinator, .outcomeUnknown, .stopping: .notCoordinator
            // Java consumers before 3.9 throw COORDINATOR_NOT_AVAILABLE to the application.
            case .overloaded where api == .offsetFetch: .coordinatorLoadInProgress
            case .overloaded: .coordinatorNotAvailable
            }
    }

    /// Maps a transaction coordinator's error for a Produce response. Clients treat some of its codes as fatal there, and know others only
    /// from v11 (KIP-890).
    init(transaction error: ErrorCode, toProduce version: Int16) {
        self =
            switch error {
            case .invalidTxnState where version >= 11: .transactionAbortable
            // Clients with transaction version 2 retry this code sooner than NOT_ENOUGH_REPLICAS.
            case .concurrentTransactions where version >= 12: .concurrentTransactions
            case .producerFenced: .invalidProducerEpoch
            case .concurrentTransactions, .coordinatorNotAvailable, .coordinatorLoadInProgress: .notEnoughReplicas
            default: error
            }
    }

    /// Maps a transaction coordinator's error for a TxnOffsetCommit response.
    init(transaction error: ErrorCode, toCommitOffsets version: Int16) {
        self =
            switch error {
            case .invalidTxnState where version >= 4: .transactionAbortable
            case .producerFenced: .invalidProducerEpoch
            case .concurrentTransactions, .coordinatorNotAvailable: .coordinatorLoadInProgress
            default: error
            }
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
            case .deletionDisabled: .topicDeletionDisabled
            case .limitExceeded, .topicProtected: .policyViolation
            }
    }

    package init(_ error: RecordsError) { self.init(rawValue: error.errorCode) }
}
