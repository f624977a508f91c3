import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Synchronization
import TestTraits
import Testing

@testable import KafkaClient

@Suite(.realTime) struct ProducerTests {
    /// A node with one partition, whose offsets are the producer's sequence numbers.
    private final class Leader: Sendable {
        let port = Mutex<Int32>(0)
        let producers = Mutex<Int64>(0)
        /// Each as PRODUCER/SEQUENCE.
        let batches = Mutex<[String]>([])
        /// For the first batches; nil ends the connection.
        let codes: [ErrorCode?]

        init(_ codes: [ErrorCode?]) { self.codes = codes }

        func answer(_ header: RequestHeader, _ body: ByteBuffer) throws -> (any ResponseMessage)? {
            switch header.apiKey {
            case .apiVersions: return ScriptedServer.apiVersions([.metadata: 1...9, .initProducerId: 0...4, .produce: 3...9])
            case .metadata:
                let port = port.withLock { $0 }
                return MetadataResponse.with {
                    $0.brokers = [.with { ($0.nodeId, $0.host, $0.port) = (1, "127.0.0.1", port) }]
                    $0.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.leaderId = 1 }]) }]
                }
            case .initProducerId:
                producers.withLock { $0 += 1 }
                return InitProducerIdResponse.with { $0.producerId = producers.withLock { $0 } }
            default:
                let request = try ProduceRequest.decode(body, version: header.requestApiVersion)
                let batch = try RecordBatchHeader(parsing: request.topicData[0].partitionData[0].records?.buffer ?? ByteBuffer())
                let index = batches.withLock { $0.count }
                batches.withLock { $0.append("\(batch.producerID)/\(batch.baseSequence)") }
                guard let code = index < codes.count ? codes[index] : ErrorCode.none else { return nil }
                let result = ProduceResponse.PartitionProduceResponse.with {
                    ($0.errorCode, $0.baseOffset) = (code, Int64(batch.baseSequence))
                }
                return ProduceResponse.with { $0.responses = [.with { $0.partitionResponses = [result] }] }
            }
        }
    }

    private let record = ProducerRecord(topic: "t", text: "value")

    /// - Returns: the batches that the leader got.
    private func batches(answered codes: [ErrorCode?], _ body: (KafkaProducer) async throws -> Void) async throws -> [String] {
        let leader = Leader(codes)
        let server = try await ScriptedServer.start { header, body in
            guard let response = try leader.answer(header, body) else { return .close }
            return .frames([try ScriptedServer.frame(response, to: header)])
        }
        leader.port.withLock { $0 = Int32(server.port) }
        let producer = KafkaProducer(try KafkaClient(bootstrap: "127.0.0.1:\(server.port)"))
        try await body(producer)
        await producer.close()
        try await server.stop()
        return leader.batches.withLock { $0 }
    }

    @Test func aBatchIsRepeatedUnderItsNumberAndOneThatFailedIsNeverTakenForTheNext() async throws {
        let batches = try await batches(answered: [nil, .notLeaderOrFollower, ErrorCode.none, .messageTooLarge]) { producer in
            try await producer.send([record, record])
            await #expect(throws: KafkaClientError.self) { try await producer.send(record) }
            try await producer.send(record)
        }
        #expect(batches == ["1/0", "1/0", "1/0", "1/2", "2/0"])
    }

    @Test func tasksShareBatchesAndEachLearnsItsOwnOffset() async throws {
        let batches = try await batches(answered: [nil]) { producer in
            let sends = (0..<200).map { _ in Task { try await producer.send(record).offset } }
            var offsets: [Int64] = []
            for send in sends { offsets.append(try await send.value) }
            #expect(offsets.sorted() == Array(0..<200))
        }
        #expect(batches.count < 200)
    }

    @Test func batchesKeepTheirLimitAndNumbersGoOnAtZero() throws {
        let place = TopicPartition("t", 0)
        var session = ProducerSession(id: 1, epoch: 0, transactionalID: nil, sequences: [place: .max])
        var options = ProducerOptions()
        options.batchBytesMax = 120
        let batches = try session.batches(of: Array(repeating: record, count: 5), for: place, at: 1, options)
        #expect(batches.allSatisfy { $0.bytes.readableBytes <= 120 })
        #expect(try batches.map { try RecordBatchHeader(parsing: $0.bytes).baseSequence } == [.max, 1, 3])
    }
}
