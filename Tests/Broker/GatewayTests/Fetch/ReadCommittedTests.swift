import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Storage
import Testing

/// Fetch and ListOffsets with `read_committed`. The transactions are written to the partition itself.
@Suite struct ReadCommittedTests {
    private let fixture: NodeFixture
    private let group: RaftGroupID

    init() throws {
        fixture = try NodeFixture(partitions: 1)
        group = try #require(fixture.cores.lazy.flatMap(\.engine.all).first).group
    }

    private var partition: Partition? { fixture.cores.lazy.compactMap { [group] in $0.engine.partition(group) }.first }
    private var engine: EmbeddedEngine? { fixture.cores.first { $0.engine.partition(group) != nil }?.engine }

    private func append(by producer: Int64, sequence: Int32 = 0, transaction: UInt64?) throws -> Result<AppendOutcome, StorageError>? {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer, 0, sequence, true)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "\(producer)"), timestamp: 1_700_000_000_000)
        var batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: 1_700_000_000_000, producerID: producer, producerEpoch: 0,
            baseSequence: sequence)
        (batch.isTransactional, batch.transaction) = (true, transaction)
        var outcome: Result<AppendOutcome, StorageError>?
        engine?.append(batch, to: group) { outcome = $0 }
        fixture.settle()
        return outcome
    }

    private func end(_ producer: Int64, epoch: Int16 = 0, commits: Bool, serial: UInt64 = 1) {
        let end = TransactionEnd(producerID: producer, producerEpoch: epoch, commits: commits, serial: serial, coordinatorEpoch: 0)
        engine?.endTransaction(end, in: group) { result in
            if case .failure(let error) = result { Issue.record("the end is refused: \(error)") }
        }
        fixture.settle()
    }

    private func fetch(isolation: Int8, from offset: Int64 = 0) throws -> FetchResponse.PartitionData {
        var request = NodeFixture.fetch(from: offset)
        request.isolationLevel = isolation
        let response: FetchResponse = try fixture.ask(request, version: 12, on: fixture.connect())
        return response.responses[0].partitions[0]
    }

    private func latest(isolation: Int8) throws -> Int64 {
        let request = ListOffsetsRequest.with {
            $0.isolationLevel = isolation
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic; $0.partitions = [.with { $0.timestamp = -1 }]
                }
            ]
        }
        let response: ListOffsetsResponse = try fixture.ask(request, version: 5, on: fixture.connect())
        return response.topics[0].partitions[0].offset
    }

    @Test func nothingIsReadBeyondTheFirstOpenTransaction() throws {
        #expect(try append(by: 7, transaction: nil) == .failure(.transactionUnknown), "its coordinator was not asked")
        _ = try append(by: 7, transaction: 1)
        _ = try append(by: 8, transaction: 1)
        end(8, commits: true)
        let committed = try fetch(isolation: 1)
        #expect(committed.records?.count ?? 0 == 0 && committed.highWatermark == 3 && committed.lastStableOffset == 0)
        #expect(try fetch(isolation: 0).records?.count ?? 0 > 0)
        #expect(try latest(isolation: 1) == 0 && latest(isolation: 0) == 3)

        end(7, commits: false)
        let all = try fetch(isolation: 1)
        #expect(all.lastStableOffset == 4 && all.abortedTransactions?.map(\.producerId) == [7])
        #expect(all.abortedTransactions?.first?.firstOffset == 0)
        #expect(try latest(isolation: 1) == 4)
        #expect(try fetch(isolation: 0).abortedTransactions == nil)
        #expect(try fetch(isolation: 1, from: 2).abortedTransactions?.count == 1, "its marker is behind")
    }

    @Test func anOutcomeIsWrittenOnceAndWhatComesLateIsRefusedAlsoAfterARestart() throws {
        _ = try append(by: 7, transaction: 1)
        end(7, commits: true)
        end(7, commits: true)
        #expect(partition?.highWatermark == 2)
        _ = try append(by: 8, transaction: 1)
        fixture.node.checkpointAll {}
        fixture.settle()
        try fixture.restart()
        end(7, commits: true)
        #expect(partition?.highWatermark == 3 && partition?.lastStableOffset == 2)
        #expect(try append(by: 7, sequence: 1, transaction: 1) == .failure(.invalidTransactionState))
        #expect(try append(by: 7, sequence: 1, transaction: 2).map { $0.map(\.baseOffset) } == .success(3))
    }

    @Test func aSequenceNumberOfAFinishedTransactionIsNoRetry() throws {
        _ = try append(by: 7, transaction: 1)
        #expect(try append(by: 7, transaction: 1).map { $0.map(\.baseOffset) } == .success(0), "a retry within its transaction")
        end(7, commits: false)
        #expect(try append(by: 7, transaction: 2) == .failure(.sequenceReused))
        #expect(try append(by: 7, sequence: 1, transaction: 2).map { $0.map(\.baseOffset) } == .success(2))
        #expect(try append(by: 7, transaction: 2) == .failure(.sequenceReused), "also after a later batch has opened the transaction")
    }

    /// The simulator's seed 400530: a producer whose next epoch had written nothing yet was taken for one that is silent.
    @Test func producerStateOutlivesItsTransaction() throws {
        _ = try append(by: 7, transaction: 1)
        end(7, epoch: 1, commits: true)
        _ = try append(by: 8, transaction: 1)
        partition?.producers.expire(silentFor: .seconds(60))
        fixture.settle()
        end(7, epoch: 1, commits: true)
        #expect(partition?.highWatermark == 3, "the outcome is written once")
    }

    @Test func theMarkerWakesAReadCommittedFetch() throws {
        _ = try append(by: 7, transaction: 1)
        var request = NodeFixture.fetch(from: 0, maxWaitMs: 60_000)
        request.isolationLevel = 1
        let reader = fixture.connect()
        try fixture.send(request, version: 12, on: reader)
        _ = try append(by: 7, sequence: 1, transaction: 1)
        #expect(try fixture.answers(reader, version: 12, as: FetchResponse.self).isEmpty)
        end(7, commits: true)
        let responses: [FetchResponse] = try fixture.answers(reader, version: 12)
        #expect(responses.first?.responses.first?.partitions.first?.records?.count ?? 0 > 0)
    }
}
