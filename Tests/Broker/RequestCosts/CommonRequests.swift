import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures

/// Serves the requests that make up most of a node's load. `scripts/measure/request-costs` compares their costs with recorded figures.
struct CommonRequests {
    /// The first requests create files and fill caches, so they are not counted.
    private static let warmUps = 5
    private static let repetitions = 9
    private static let partitions: Int32 = 200

    private let fixture: NodeFixture
    private let client: NodeFixture.Client

    init() throws {
        fixture = try NodeFixture(partitions: Self.partitions)
        client = fixture.connect()
    }

    func serveAll() throws {
        try produce("Produce-1-record", records: 1)
        try produce("Produce-100-records", records: 100)
        try fetchWithoutSession()
        try fetchInSession()
        try commit()
    }

    private func produce(_ name: String, records: Int) throws {
        try measure(name, version: 9) {
            try makeProduce(records: records)
        } isServed: {
            $0.responses[0].partitionResponses[0].errorCode.isNone
        }
    }

    private func fetchWithoutSession() throws {
        try measure("Fetch-1-partition", version: 12, make: { NodeFixture.fetch(from: try append()) }, isServed: Self.hasRecords)
    }

    private func fetchInSession() throws {
        var opening = NodeFixture.fetch(from: 0)
        opening.sessionEpoch = 0
        opening.topics[0].partitions += (1..<Self.partitions).map { index in .with { $0.partition = index } }
        let opened: FetchResponse = try fixture.ask(opening, version: 12, on: client)
        var epoch: Int32 = 0
        try measure("Fetch-session-of-\(Self.partitions)", version: 12) { () -> FetchRequest in
            epoch += 1
            var request = NodeFixture.fetch(from: try append())
            request.sessionId = opened.sessionId
            request.sessionEpoch = epoch
            return request
        } isServed: {
            Self.hasRecords($0)
        }
    }

    private func commit() throws {
        var request = OffsetCommitRequest()
        request.groupId = "group"
        request.topics = [.with { $0.name = NodeFixture.topic }]
        request.topics[0].partitions = [.init()]
        try measure("OffsetCommit-1-partition", version: 8) { () -> OffsetCommitRequest in
            request.topics[0].partitions[0].committedOffset += 1
            return request
        } isServed: {
            $0.topics[0].partitions[0].errorCode.isNone
        }
    }

    private static func hasRecords(_ response: FetchResponse) -> Bool { response.responses.first?.partitions[0].records?.count ?? 0 > 0 }

    private func makeProduce(records: Int) throws -> ProduceRequest {
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        for _ in 0..<records { try builder.append(key: nil, value: ByteBuffer(repeating: 0x78, count: 100), timestamp: 1_700_000_000_000) }
        return NodeFixture.produce(try builder.finish())
    }

    /// - Returns: the offset of the new record.
    private func append() throws -> Int64 {
        let response: ProduceResponse = try fixture.ask(try makeProduce(records: 1), version: 9, on: client)
        return response.responses[0].partitionResponses[0].baseOffset
    }

    /// - Parameter isServed: a rejected request would cost too little.
    private func measure<Message: RequestMessage>(
        _ name: String, version: Int16, make: () throws -> Message, isServed: (Message.Response) -> Bool
    ) throws {
        for _ in 0..<Self.warmUps { _ = try fixture.ask(try make(), version: version, on: client, as: Message.Response.self) }
        for _ in 0..<Self.repetitions {
            fixture.serveBetweenMarks(try fixture.frame(try make(), version: version), on: client)
            let responses: [Message.Response] = try fixture.answers(client, version: version)
            precondition(responses.count == 1 && isServed(responses[0]), "\(name) must succeed at once")
            print(name, "common")
        }
    }
}
