import KafkaMessages
import KafkaProtocol
import NIOCore
import Storage
import Testing

@testable import Gateway

/// The versions are those of Kafka's message definitions and of `KafkaApis.scala`.
struct ErrorVersionTests {
    /// The first version of each API whose clients know a code.
    static let introduced: [ApiKey: [ErrorCode: Int16]] = [
        .produce: [.kafkaStorageError: 4, .transactionAbortable: 11, .concurrentTransactions: 12],
        .fetch: [.kafkaStorageError: 6, .offsetNotAvailable: 11],
        .listOffsets: [.kafkaStorageError: 3, .offsetNotAvailable: 5],
        .offsetForLeaderEpoch: [.offsetNotAvailable: 3],
        .initProducerId: [.producerFenced: 4],
        .addPartitionsToTxn: [.producerFenced: 2],
        .addOffsetsToTxn: [.producerFenced: 2],
        .endTxn: [.producerFenced: 2],
        .txnOffsetCommit: [.coordinatorLoadInProgress: 2, .transactionAbortable: 4],
    ]

    @Test(arguments: introduced.keys.sorted { $0.rawValue < $1.rawValue })
    func onlyCodesThatAVersionPredatesAreReplaced(api: ApiKey) throws {
        let since = Self.introduced[api] ?? [:]
        // The mappings of a coordinator's errors choose these by version: see the next test.
        let codes = ErrorCode.known.filter { $0 != .transactionAbortable && $0 != .concurrentTransactions }
        for version in try #require(Router.allAPIs.versions(of: api)) {
            for code in codes {
                let sent = code.known(to: api, version: version)
                #expect(
                    since[sent, default: 0] <= version && (sent == code) == (since[code, default: 0] <= version), "\(code) in v\(version)")
                #expect(sent.retriable == code.retriable, "\(code) in v\(version)")
            }
        }
    }

    @Test func aCoordinatorsErrorsReachNoVersionTooEarly() {
        for error in [ErrorCode.invalidTxnState, .concurrentTransactions, .producerFenced, .coordinatorNotAvailable] {
            for version in Int16(0)...13 {
                #expect(Self.introduced[.produce]?[ErrorCode(transaction: error, toProduce: version)] ?? 0 <= version)
                let sent = ErrorCode(transaction: error, toCommitOffsets: version).known(to: .txnOffsetCommit, version: version)
                #expect(Self.introduced[.txnOffsetCommit]?[sent] ?? 0 <= version)
            }
        }
    }

    @Test(arguments: Int16(0)...12) func aStorageErrorReachesOnlyClientsThatKnowIt(version: Int16) throws {
        let fixture = GatewayFixture(partitions: 1)
        for engine in fixture.engines {
            (engine.readFailure, engine.offsetOutcome, engine.appendOutcome) = (
                .archiveUnavailable(""), .failure(.corrupt("")), .failure(.diskFull)
            )
        }
        func expected(since: Int16) -> ErrorCode { version < since ? .notLeaderOrFollower : .kafkaStorageError }
        let fetched = try fixture.ask(GatewayFixture.fetch([0: 0]), version: version, on: fixture.connect())
        #expect(fetched?.responses.first?.partitions.first?.errorCode == expected(since: 6))
        if version <= 11 {
            var list = ListOffsetsRequest.with { $0.replicaId = -1 }
            list.topics = [.with { ($0.name, $0.partitions) = (GatewayFixture.topic, [.with { $0.timestamp = 5 }]) }]
            let listed = try fixture.ask(list, version: version, on: fixture.connect(), as: ListOffsetsResponse.self)
            #expect(listed?.topics.first?.partitions.first?.errorCode == expected(since: 3))
        }
        if version >= 3 {
            let batch = try GatewayFixture.batch(at: 0)
            var produce = ProduceRequest.with { ($0.acks, $0.timeoutMs) = (-1, 1000) }
            produce.topicData = [.with { ($0.name, $0.partitionData) = (GatewayFixture.topic, [.with { $0.records = .bytes(batch) }]) }]
            let produced = try fixture.ask(produce, version: version, on: fixture.connect(), as: ProduceResponse.self)
            #expect(produced?.responses.first?.partitionResponses.first?.errorCode == expected(since: 4))
        }
    }
}
