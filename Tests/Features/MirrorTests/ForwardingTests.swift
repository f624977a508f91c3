import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore
import NodeFixtures
import Synchronization
import Testing

@Suite struct MirrorForwardingTests {
    private let mirror: MirrorFixture
    private var source: ScriptedSource { mirror.source }

    init() throws {
        mirror = try MirrorFixture()
        try mirror.enter(.copying)
    }

    /// How many requests wait on each connection, while the source holds Produce.
    private var waitingWrites: [Int] {
        let writes = source.connector.requests.withLock { $0 }.filter { $0.frame.getInteger(at: 4, as: Int16.self) == 0 }
        return Dictionary(grouping: writes) { ObjectIdentifier($0.connection) }.values.map(\.count).sorted()
    }

    @Test(arguments: [false, true]) func concurrentProducersOfAPartitionDoNotWaitForEachOther(isIdempotent: Bool) throws {
        source.held = [.produce]
        let clients = try (0..<10 as Range<Int64>).map { try mirror.send(batch(producer: isIdempotent ? $0 : -1)) }
        try mirror.run()
        #expect(waitingWrites == Array(repeating: 1, count: 10))
        source.held = []
        #expect(try clients.flatMap(mirror.results).map(\.baseOffset).sorted() == Array(0..<10))
    }

    @Test func aProducersBatchesShareOneConnection() throws {
        #expect(try mirror.produce(batch(producer: 1)).baseOffset == 0)
        source.held = [.produce]
        _ = try mirror.send(batch(), batch(), batch())
        // An idempotent producer keeps its order when it reconnects.
        for sequence: Int32 in 1...2 { _ = try mirror.send(batch(producer: 1, sequence: sequence)) }
        try mirror.run()
        #expect(waitingWrites == [2, 3])
    }

    /// The errors that arrive within the request's timeout.
    private func produce(_ batch: ByteBuffer, acks: Int16, timeout: Int32) throws -> [ErrorCode] {
        var request = NodeFixture.produce(batch)
        (request.acks, request.timeoutMs) = (acks, timeout)
        let client = mirror.node.connect()
        try mirror.node.send(request, version: 9, on: client)
        mirror.node.advance(by: .milliseconds(timeout - 1))
        mirror.node.advance(by: .milliseconds(1))
        return try mirror.node.answers(client, version: 9, as: ProduceResponse.self).map { $0.responses[0].partitionResponses[0].errorCode }
    }

    @Test(arguments: [50, 250, 1500] as [Int32]) func aForwardedWriteEndsAtItsTimeout(timeout: Int32) throws {
        #expect(try produce(batch(), acks: -1, timeout: timeout) == [.requestTimedOut])
    }

    @Test(arguments: [(50, 1), (50, -1), (250, 1), (1500, 1)] as [(Int32, Int16)])
    func aWriteThatAPromotionHoldsEndsInTimeAndIsNeverWritten(timeout: Int32, acks: Int16) throws {
        try mirror.enter(.draining)
        let patient = try mirror.send(batch(of: "patient"))
        for _ in 0..<2 { #expect(try produce(batch(), acks: acks, timeout: timeout) == [.notEnoughReplicas]) }
        try mirror.promote()
        #expect(try mirror.results(patient).map(\.baseOffset) == [0])
        #expect(try mirror.produce(batch()).baseOffset == 1)
    }
}
