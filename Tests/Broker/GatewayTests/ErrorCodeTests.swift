import ClusterMetadata
import Coordination
import KafkaProtocol
import Node
import Storage
import Testing

@testable import Gateway

/// Kafka's Java client has a list of codes for each API. At any other its consumer or producer throws "Unexpected error" at the
/// application, also at codes that are retriable elsewhere.
@Suite struct ErrorCodeTests {
    /// What an API can meet below the gateway, and the codes that all releases of the client from 2.8 to 3.9 know for it, as their sources
    /// tell.
    struct Row: Sendable, CustomTestStringConvertible {
        var api: ApiKey
        var met: [Met]
        var known: Set<ErrorCode>
        var testDescription: String { "\(api)" }
    }

    enum Met: Sendable {
        case storage(StorageError)
        case coordinator(CoordinatorError)
        case metadata(MetadataError)

        func code(to api: ApiKey) -> ErrorCode {
            switch self {
            case .storage(let error): ErrorCode(error, to: api)
            case .coordinator(let error): ErrorCode(error, to: api)
            case .metadata(let error): ErrorCode(error, to: api)
            }
        }
    }

    private static let reading: [Met] = [
        StorageError.notLeader(leader: nil), .outcomeUnknown, .offsetOutOfRange(logStart: 0, logEnd: 1), .overloaded,
        .noMajority, .notReady(.restore),
        .diskFull, .fencedLeaderEpoch, .unknownLeaderEpoch, .corrupt(""),
    ].map { Met.storage($0) }
    private static let appending: [Met] =
        reading
        + [StorageError.outOfOrderSequence(expected: 0, got: 1), .earlierBatchAwaited, .staleProducerEpoch(current: 1, got: 0)].map {
            Met.storage($0)
        }
    private static let coordinating: [Met] = [CoordinatorError.notCoordinator(leader: nil), .outcomeUnknown, .overloaded, .stopping].map {
        .coordinator($0)
    }
    private static let controlling: [Met] = [
        MetadataError.notController(leader: nil), .refused(.diskFull), .refused(.raft(.uncommittedBytesLimit)),
        .refused(.raft(.notLeader(hint: nil))),
        .outcomeUnknown,
    ].map { Met.metadata($0) }

    private static let ofLeaders: Set<ErrorCode> = [
        .notLeaderOrFollower, .unknownTopicOrPartition, .kafkaStorageError, .fencedLeaderEpoch, .unknownLeaderEpoch,
    ]
    private static let ofCoordinators: Set<ErrorCode> = [.notCoordinator, .coordinatorNotAvailable]

    static let rows: [Row] = [
        Row(
            api: .produce, met: appending,
            known: ofLeaders.union([.notEnoughReplicas, .outOfOrderSequenceNumber, .invalidProducerEpoch, .offsetOutOfRange])),
        Row(api: .fetch, met: reading, known: ofLeaders.union([.offsetOutOfRange])),
        // A share group's leader handles an offset that is out of range itself.
        Row(api: .shareFetch, met: reading, known: ofLeaders.union([.offsetOutOfRange])),
        Row(api: .shareAcknowledge, met: reading, known: ofLeaders.union([.offsetOutOfRange])),
        Row(api: .listOffsets, met: reading, known: ofLeaders.union([.offsetOutOfRange])),
        Row(api: .offsetForLeaderEpoch, met: reading, known: ofLeaders.union([.offsetOutOfRange])),
        Row(api: .initProducerId, met: controlling + coordinating, known: ofCoordinators.union([.coordinatorLoadInProgress])),
        Row(api: .addPartitionsToTxn, met: coordinating, known: ofCoordinators),
        Row(api: .addOffsetsToTxn, met: coordinating, known: ofCoordinators),
        Row(api: .endTxn, met: coordinating, known: ofCoordinators),
        Row(api: .txnOffsetCommit, met: coordinating, known: ofCoordinators),
        Row(api: .joinGroup, met: coordinating, known: ofCoordinators),
        Row(api: .syncGroup, met: coordinating, known: ofCoordinators),
        Row(api: .heartbeat, met: coordinating, known: ofCoordinators),
        Row(api: .consumerGroupHeartbeat, met: coordinating, known: ofCoordinators),
        Row(api: .consumerGroupDescribe, met: coordinating, known: ofCoordinators),
        Row(api: .streamsGroupHeartbeat, met: coordinating, known: ofCoordinators),
        Row(api: .shareGroupHeartbeat, met: coordinating, known: ofCoordinators),
        Row(api: .offsetCommit, met: coordinating, known: ofCoordinators),
        Row(api: .offsetFetch, met: coordinating, known: [.notCoordinator, .coordinatorLoadInProgress]),
        Row(api: .listGroups, met: coordinating, known: [.coordinatorNotAvailable, .coordinatorLoadInProgress]),
        Row(api: .describeGroups, met: coordinating, known: ofCoordinators),
        Row(api: .deleteGroups, met: coordinating, known: ofCoordinators),
        Row(api: .offsetDelete, met: coordinating, known: ofCoordinators),
    ]

    /// What producers and consumers ask by themselves and have such lists for, served or not yet. What administrators ask has none: a code
    /// that is retriable is tried again, any other told.
    static let ofClients: [ApiKey] = rows.map(\.api)

    @Test(arguments: rows) func noClientGetsACodeThatItDoesNotExpect(row: Row) {
        for met in row.met {
            let code = met.code(to: row.api)
            #expect(row.known.contains(code), "\(met) is told as \(code)")
        }
    }

    /// What the coordinator of a transaction may say to its records and offsets, and what a producer has a word for. Most answers end it
    /// for good.
    @Test func aProducerGoesOnWhereItCan() {
        for error in [ErrorCode.concurrentTransactions, .coordinatorNotAvailable] {
            #expect(ErrorCode(transaction: error, toProduce: 9) == .notEnoughReplicas)
            #expect(ErrorCode(transaction: error, toCommitOffsets: 3) == .coordinatorLoadInProgress)
        }
        #expect(ErrorCode(transaction: .invalidTxnState, toProduce: 12) == .transactionAbortable)
        #expect(ErrorCode(transaction: .producerFenced, toProduce: 12) == .invalidProducerEpoch)
    }

    /// What administrators ask. Kafka's admin client tries again after every code that is retriable, and tells the others: what passes by
    /// itself must be of the first kind.
    static let ofAdministrators: [(apis: [ApiKey], met: [Met])] = [
        (
            [
                .createTopics, .deleteTopics, .createPartitions, .alterConfigs, .incrementalAlterConfigs, .alterPartitionReassignments,
                .updateFeatures,
                .unregisterBroker, .alterUserScramCredentials, .createAcls, .deleteAcls, .alterClientQuotas,
                .createDelegationToken, .renewDelegationToken, .expireDelegationToken,
            ], controlling
        ),
        (
            [.deleteRecords, .describeProducers, .writeTxnMarkers],
            [StorageError.notLeader(leader: nil), .outcomeUnknown, .overloaded, .noMajority, .diskFull].map { .storage($0) }
        ),
        ([.leaveGroup, .describeTransactions, .listTransactions, .streamsGroupDescribe], coordinating),
        ([.shareGroupDescribe, .describeShareGroupOffsets, .alterShareGroupOffsets, .deleteShareGroupOffsets], coordinating),
    ]
    /// Answered from what the node knows, whatever the rest of the cluster does.
    static let fromMemory: Set<ApiKey> = [
        .apiVersions, .metadata, .findCoordinator, .describeCluster, .describeConfigs, .describeLogDirs, .describeQuorum,
        .describeTopicPartitions,
        .electLeaders, .listConfigResources, .listPartitionReassignments, .alterReplicaLogDirs, .saslHandshake, .saslAuthenticate,
        .describeUserScramCredentials, .describeAcls, .describeClientQuotas, .describeDelegationToken,
    ]

    @Test func administratorsToolsTryAgainWhatPasses() {
        for (apis, met) in Self.ofAdministrators {
            for api in apis {
                for error in met {
                    let code = error.code(to: api)
                    #expect(code.retriable, "\(error) is told \(api) as \(code)")
                }
            }
        }
    }

    @Test func everyServedAPIIsLookedAt() {
        let known = Self.fromMemory.union(Self.rows.map(\.api)).union(Self.ofAdministrators.flatMap(\.apis))
        for api in ApiKey.allCases where Router.allAPIs.versions(of: api) != nil { #expect(known.contains(api), "\(api)") }
    }

    @Test(arguments: ofClients) func everyServedClientAPIIsInTheTable(api: ApiKey) {
        let isInTable = Self.rows.contains { $0.api == api }
        #expect(isInTable == (Router.allAPIs.versions(of: api) != nil))
    }
}
