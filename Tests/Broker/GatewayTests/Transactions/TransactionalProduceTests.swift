import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import Testing

/// Records of transactions on their way to partitions.
@Suite struct TransactionalProduceTests {
    private static let name = "payments"
    private let fixture: NodeFixture
    private let client: NodeFixture.Client

    init() throws {
        fixture = try NodeFixture(partitions: 4)
        client = fixture.connect()
    }

    private struct Producer {
        var id: Int64
        var epoch: Int16
    }

    /// The first is told to come again: there is no id at hand yet.
    private func begin() throws -> Producer {
        let request = InitProducerIdRequest.with {
            ($0.transactionalId, $0.transactionTimeoutMs, $0.producerId, $0.producerEpoch) = (Self.name, 60_000, -1, -1)
        }
        for _ in 0..<100 {
            let response = try fixture.ask(request, version: 5, on: client, as: InitProducerIdResponse.self)
            if response.errorCode.isNone { return Producer(id: response.producerId, epoch: response.producerEpoch) }
            guard response.errorCode.retriable else { throw NodeFixture.NoResponse(request: "\(response.errorCode)") }
        }
        throw NodeFixture.NoResponse(request: "InitProducerId")
    }

    private func records(of producer: Producer, to partitions: [Int32]) throws -> ProduceRequest {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer.id, producer.epoch, 0, true)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "x"), timestamp: 5)
        let batch = try builder.finish()
        return .with { request in
            (request.transactionalId, request.acks, request.timeoutMs) = (Self.name, -1, 1000)
            request.topicData = [
                .with { topic in
                    topic.name = NodeFixture.topic
                    topic.partitionData = partitions.map { index in .with { ($0.index, $0.records) = (index, .bytes(batch)) } }
                }
            ]
        }
    }

    private func codes(_ response: ProduceResponse) -> [ErrorCode] { response.responses.flatMap(\.partitionResponses).map(\.errorCode) }

    private func isOpen(in partition: Int32) throws -> Bool { try producers(in: partition).contains { $0.currentTxnStartOffset >= 0 } }

    private func producers(in partition: Int32) throws -> [DescribeProducersResponse.ProducerState] {
        let request = DescribeProducersRequest.with {
            $0.topics = [.with { ($0.name, $0.partitionIndexes) = (NodeFixture.topic, [partition]) }]
        }
        let response = try fixture.ask(request, version: 0, on: client, as: DescribeProducersResponse.self)
        return try #require(response.topics.first?.partitions.first).activeProducers
    }

    @Test func aProducerHasACoordinatorEpochAfterItsFirstMarker() throws {
        let producer = try begin()
        _ = try fixture.ask(try records(of: producer, to: [0]), version: 12, on: client, as: ProduceResponse.self)
        #expect(try producers(in: 0).map(\.coordinatorEpoch) == [-1])
        let end = EndTxnRequest.with {
            ($0.transactionalId, $0.producerId, $0.producerEpoch, $0.committed) = (Self.name, producer.id, producer.epoch, true)
        }
        #expect(try fixture.ask(end, version: 5, on: client, as: EndTxnResponse.self).errorCode == .none)
        fixture.settle()
        #expect(try producers(in: 0).map(\.coordinatorEpoch) == [0])
    }

    @Test func theFirstRecordsMakeAllTheirPartitionsTakePart() throws {
        let producer = try begin()
        let response = try fixture.ask(try records(of: producer, to: [0, 1, 2, 3]), version: 12, on: client, as: ProduceResponse.self)
        #expect(codes(response) == [.none, .none, .none, .none])
        for partition in 0..<4 as Range<Int32> { #expect(try isOpen(in: partition)) }
        let end = EndTxnRequest.with {
            ($0.transactionalId, $0.producerId, $0.producerEpoch, $0.committed) = (Self.name, producer.id, producer.epoch, true)
        }
        #expect(try fixture.ask(end, version: 5, on: client, as: EndTxnResponse.self).errorCode == .none)
        fixture.settle()
        for partition in 0..<4 as Range<Int32> { #expect(try !isOpen(in: partition)) }
    }

    /// Those that the client has added, if it is one that does so itself.
    @Test func onlyWhatWasAddedTakesPartForOlderClients() throws {
        let producer = try begin()
        let add = AddPartitionsToTxnRequest.with {
            ($0.v3AndBelowTransactionalId, $0.v3AndBelowProducerId, $0.v3AndBelowProducerEpoch) = (Self.name, producer.id, producer.epoch)
            $0.v3AndBelowTopics = [.with { ($0.name, $0.partitions) = (NodeFixture.topic, [0, 2]) }]
        }
        _ = try fixture.ask(add, version: 3, on: client, as: AddPartitionsToTxnResponse.self)
        let response = try fixture.ask(try records(of: producer, to: [0, 1, 2, 3]), version: 10, on: client, as: ProduceResponse.self)
        #expect(codes(response) == [.none, .invalidTxnState, .none, .invalidTxnState])
    }

    /// A batch that waits behind one of a fenced producer does not share its fate.
    @Test func aFencedProducersRecordsDoNotDecideForTheNextOnes() throws {
        let old = try begin()
        let new = try begin()
        #expect(new.id == old.id && new.epoch > old.epoch)
        let other = fixture.connect()
        try fixture.push(try records(of: old, to: [0]), version: 12, on: other)
        try fixture.push(try records(of: new, to: [0]), version: 12, on: client)
        fixture.settle()
        #expect(try fixture.answers(other, version: 12, as: ProduceResponse.self).map(codes) == [[.invalidProducerEpoch]])
        #expect(try fixture.answers(client, version: 12, as: ProduceResponse.self).map(codes) == [[.none]])
    }

    @Test(arguments: [0, 1] as [Int16]) func aNonTransactionalBatchIsRejectedInsideAnOpenTransaction(epochsAhead: Int16) throws {
        let producer = try begin()
        _ = try fixture.ask(try records(of: producer, to: [0]), version: 12, on: client, as: ProduceResponse.self)
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch) = (producer.id, producer.epoch + epochsAhead)
        options.baseSequence = epochsAhead == 0 ? 1 : 0
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "x"), timestamp: 5)
        let response = try fixture.ask(NodeFixture.produce(try builder.finish()), version: 12, on: client, as: ProduceResponse.self)
        #expect(codes(response) == [.invalidTxnState])
    }

    @Test(arguments: [(3, ErrorCode.invalidTxnState), (4, .transactionAbortable), (5, .none)] as [(Int16, ErrorCode)])
    func offsetsWithoutAddOffsetsToTxnGetKafkasErrorCode(version: Int16, expected: ErrorCode) throws {
        let producer = try begin()
        let request = TxnOffsetCommitRequest.with {
            ($0.transactionalId, $0.groupId, $0.producerId, $0.producerEpoch) = (Self.name, "g", producer.id, producer.epoch)
            $0.topics = [.with { ($0.name, $0.partitions) = (NodeFixture.topic, [.with { $0.committedOffset = 1 }]) }]
        }
        let response = try fixture.ask(request, version: version, on: client, as: TxnOffsetCommitResponse.self)
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [expected])
    }

    @Test func offsetsAreCommittedByTopicID() throws {
        let producer = try begin()
        let ids = [try #require(fixture.cores[0].gateway.metadata.topics[NodeFixture.topic]).id, KafkaUUID(high: 5, low: 5)]
        let request = TxnOffsetCommitRequest.with {
            ($0.transactionalId, $0.groupId, $0.producerId, $0.producerEpoch) = (Self.name, "g", producer.id, producer.epoch)
            $0.topics = ids.map { id in .with { ($0.topicId, $0.partitions) = (id, [.with { $0.committedOffset = 1 }]) } }
        }
        let response = try fixture.ask(request, version: 6, on: client, as: TxnOffsetCommitResponse.self)
        #expect(response.topics.map(\.topicId) == ids)
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [.none, .unknownTopicId])
    }
}
