import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Storage
import Testing
import TransactionCoordinator

/// Coordinators of transactions on a node.
@Suite struct TransactionShardTests {
    private let fixture: NodeFixture
    private let partition: RaftGroupID

    init() throws {
        fixture = try NodeFixture(partitions: 1)
        partition = try #require(fixture.cores.lazy.flatMap(\.engine.all).first).group
    }

    private func perform<Value>(
        _ name: String, _ operation: (Transactions, @escaping Reply<Value>, inout TransactionDecision) -> Void
    ) throws -> Value {
        let group = try #require(fixture.cores[0].gateway.metadata.transactionShards).group(for: name)
        let shard = try #require(fixture.cores.lazy.compactMap { $0.gateway.transactions[group] }.first)
        var response: Result<Value, CoordinatorError>?
        shard.perform(onFullDisk: true, reply: { response = $0 }) { transactions, decision in
            operation(transactions, { response = $0 }, &decision)
        }
        fixture.settle()
        return try #require(response).get()
    }

    /// The first is told to come again: there is no id at hand yet.
    private func begin(_ name: String) throws -> ProducerIdentity {
        for _ in 0..<2 {
            let response: ProducerResult = try perform(name) {
                $0.initialize(name, timeoutMilliseconds: 1000, as: nil, reply: $1, &$2)
            }
            if case .success(let producer) = response { return producer }
        }
        throw ErrorCode.coordinatorLoadInProgress.asFailure
    }

    private func append(_ producer: ProducerIdentity, transaction: UInt64) throws {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer.id, producer.epoch, 0, true)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "x"), timestamp: 5)
        var batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: 5, producerID: producer.id, producerEpoch: producer.epoch,
            baseSequence: 0)
        (batch.isTransactional, batch.transaction) = (true, transaction)
        var outcome: Result<AppendOutcome, StorageError>?
        fixture.cores.first { $0.engine.partition(partition) != nil }?.engine.append(batch, to: partition) { outcome = $0 }
        fixture.settle()
        _ = try #require(outcome).get()
    }

    private func describe(_ name: String) throws -> TransactionImage? { try perform(name) { $0.describe(name, reply: $1, &$2) } }

    private var stableOffset: Int64? {
        fixture.cores.lazy.compactMap { [partition] in $0.engine.partition(partition)?.lastStableOffset }.first
    }

    @Test func anOutcomeGetsToThePartitionsOfItsTransaction() throws {
        let producer = try begin("payments")
        let joined: OpenTransactionResult = try perform("payments") { [partition] in
            $0.join("payments", producer, [partition], reply: $1, &$2)
        }
        #expect(try joined.get().number == 1)
        try append(producer, transaction: 1)
        #expect(stableOffset == 0)
        let ended: ProducerResult = try perform("payments") {
            $0.end("payments", producer, commits: true, raisesEpoch: true, reply: $1, &$2)
        }
        #expect(try ended.map(\.id).get() == producer.id)
        #expect(stableOffset == 2, "the record and its marker")
        #expect(try describe("payments")?.phase == .committed)
    }

    @Test func anAbandonedTransactionTimesOutUnderTheNextCoordinatorToo() throws {
        let producer = try begin("payments")
        let _: OpenTransactionResult = try perform("payments") { [partition] in $0.join("payments", producer, [partition], reply: $1, &$2) }
        try append(producer, transaction: 1)
        fixture.node.checkpointAll {}
        fixture.settle()
        try fixture.restart()
        #expect(try describe("payments")?.phase == .ongoing)
        fixture.advance(by: .seconds(2))
        #expect(stableOffset == 2)
        #expect(try describe("payments")?.phase == .aborted)
    }
}

extension ErrorCode {
    fileprivate struct Failure: Error { var code: ErrorCode }
    fileprivate var asFailure: Failure { Failure(code: self) }
}
