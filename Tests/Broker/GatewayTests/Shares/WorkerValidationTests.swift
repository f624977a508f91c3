import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import Quotas
import SimulatedDisk
import Storage
import Synchronization
import Testing

@testable import Gateway

/// Produced batches that are much work leave the core, and keep their order.
@Suite struct WorkerValidationTests {
    private static func batch(bytes: Int, sequence: Int32 = 0, codec: CompressionCodec = .zstd) throws -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        (options.codec, options.producerID, options.producerEpoch, options.baseSequence) = (codec, 5, 0, sequence)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(repeating: 0, count: bytes), timestamp: 0)
        return try builder.finish()
    }

    private static func produce(_ batches: [ByteBuffer], acks: Int16 = -1) -> ProduceRequest {
        .with {
            ($0.acks, $0.timeoutMs) = (acks, 30_000)
            $0.topicData = [
                .with {
                    $0.name = GatewayFixture.topic
                    $0.partitionData = batches.map { bytes in .with { $0.records = .bytes(bytes) } }
                }
            ]
        }
    }

    private func sequences(_ fixture: GatewayFixture) -> [Int32] { fixture.engines.flatMap(\.appended).map(\.baseSequence) }

    @Test(arguments: [CompressionCodec.none, .gzip, .lz4, .snappy, .zstd])
    func anOrdinaryBatchIsAppendedWithoutLeavingTheCore(codec: CompressionCodec) throws {
        let fixture = GatewayFixture(partitions: 1)
        try fixture.receive(Self.produce([Self.batch(bytes: 100_000, codec: codec)]), version: 9, on: fixture.connect().connection)
        #expect(sequences(fixture) == [0])
    }

    @Test func afterALargeBatchTheNextGoesStraightToAWorker() throws {
        let fixture = GatewayFixture(partitions: 1)
        let connection = fixture.connect().connection
        let leftTheCore = try [100, 2 << 20, 100, 100].map { bytes in
            try fixture.receive(Self.produce([Self.batch(bytes: bytes)]), version: 9, on: connection)
            defer { fixture.settle() }
            return connection.produces.backlog != nil
        }
        #expect(leftTheCore == [false, true, true, false] && sequences(fixture).count == 4)
    }

    @Test(arguments: [(1000, 0), (17 << 20, 1)])
    func onlyALargeBatchIsConvertedOnTheThreadForLargeBatches(bytes: Int, largeJobs: Int) throws {
        let fixture = GatewayFixture(partitions: 1)
        try fixture.put(Self.batch(bytes: bytes, codec: .lz4), in: 0)
        let fetch = FetchRequest.with { request in
            request.topics = [.with { ($0.topic, $0.partitions) = (GatewayFixture.topic, [.with { $0.partitionMaxBytes = 1 << 20 }]) }]
        }
        let response = try #require(try fixture.ask(fetch, version: 3, on: fixture.connect(), as: FetchResponse.self))
        let jobs = fixture.environment.largeBatchJobs.load(ordering: .relaxed)
        #expect(response.recordBytes[0, default: 0] > 0 && jobs == largeJobs)
    }

    @Test func recompressionCountsAsMoreWork() throws {
        let fixture = GatewayFixture(partitions: 1, configs: ["compression.type": "gzip"])
        try fixture.receive(Self.produce([Self.batch(bytes: 200_000, codec: .none)]), version: 9, on: fixture.connect().connection)
        #expect(sequences(fixture).isEmpty)
        fixture.settle()
        let appended = try #require(fixture.engines[0].appended.first)
        #expect(try RecordBatch(parsing: appended.bytes).header.codec == .gzip)
    }

    @Test func aClientsConnectionsShareOneAllowanceForEachTurn() throws {
        let fixture = GatewayFixture(partitions: 1)
        for sequence in 0..<5 as Range<Int32> {
            try fixture.receive(
                Self.produce([Self.batch(bytes: 400_000, sequence: sequence)]), version: 9, on: fixture.connect().connection)
        }
        #expect(sequences(fixture) == [0, 1])
        let neighbour = fixture.connect().connection
        neighbour.principal = Principal(name: "bob")
        try fixture.receive(Self.produce([Self.batch(bytes: 400_000, sequence: 9)]), version: 9, on: neighbour)
        #expect(sequences(fixture) == [0, 1, 9])
        fixture.settle()
        #expect(sequences(fixture) == [0, 1, 9, 2, 3, 4])
    }

    @Test func laterBatchesAndRequestsWaitForALargeBatch() throws {
        let fixture = GatewayFixture(partitions: 1)
        let client = fixture.connect()
        var sequence: Int32 = -1
        for sizes in [[10, 20 << 20, 10], [10], [2 << 20], [10]] {
            let batches = try sizes.map { bytes in
                sequence += 1
                return try Self.batch(bytes: bytes, sequence: sequence)
            }
            try fixture.receive(Self.produce(batches), version: 9, on: client.connection)
        }
        let list = ListOffsetsRequest.with { request in
            request.topics = [.with { ($0.name, $0.partitions) = (GatewayFixture.topic, [.with { $0.timestamp = -1 }]) }]
        }
        try fixture.receive(list, version: 7, on: client.connection)
        try fixture.receive(Self.produce([Self.batch(bytes: 10, sequence: 6)]), version: 9, on: client.connection)
        #expect(sequences(fixture) == [0] && fixture.engines[0].queries.isEmpty)
        fixture.settle()
        #expect(sequences(fixture) == Array(0...6) && fixture.engines[0].queries.count == 1)
        #expect(client.connection.requestsInFlight == 0 && client.output.isReading)
        #expect(fixture.cores[0].connections.meter.failures.isEmpty)
    }

    @Test(arguments: [Int16(0), -1])
    func aClosedConnectionsRequestsStayChargedAndAreAppendedIfNoResponseWasExpected(acks: Int16) throws {
        let fixture = GatewayFixture(partitions: 1)
        let (connection, budget) = (fixture.connect().connection, fixture.cores[0].connections.budget)
        let large = try (0..<2).map { try Self.batch(bytes: 10 << 20, sequence: $0) }
        try fixture.receive(Self.produce(large, acks: acks), version: 9, on: connection)
        try fixture.receive(Self.produce([Self.batch(bytes: 10, sequence: 2)], acks: acks), version: 9, on: connection)
        connection.closedByPeer()
        #expect(budget.bytesUsed > 0)
        fixture.settle()
        #expect(sequences(fixture) == (acks == 0 ? [0, 1, 2] : [0]))
        #expect(budget.bytesUsed == 0)
    }

    @Test func batchesBeyondTheRequestsLimitAreRejected() throws {
        var limits = Limits()
        limits.connections.requestDecompressedBytesMax = 3 << 20
        let fixture = GatewayFixture(partitions: 1, limits: limits)
        let request = try Self.produce(Array(repeating: Self.batch(bytes: 2 << 20), count: 4))
        let response = try #require(try fixture.ask(request, version: 9, on: fixture.connect(), as: ProduceResponse.self))
        let partitions = response.responses.flatMap(\.partitionResponses)
        #expect(partitions.map(\.errorCode) == [.none, .none, .messageTooLarge, .messageTooLarge])
        #expect(partitions.last?.errorMessage?.contains("send fewer") == true)
        #expect(fixture.environment.lines.count { $0.contains("request-decompressed-bytes-max") } == 1)
    }

    @Test func theWorkersTimeCountsTowardsRequestPercentage() throws {
        let fixture = GatewayFixture(partitions: 1) {
            $0.replay(.setQuotas(QuotaEntity(clientID: .named(Name("tester"))), [.requestTime: 1]))
        }
        fixture.environment.validationTime.withLock { $0 = .seconds(1) }
        let client = fixture.connect()
        let throttles = try [10, 10, 2 << 20, 10].map { bytes in
            try fixture.ask(Self.produce([Self.batch(bytes: bytes)]), version: 9, on: client, as: ProduceResponse.self)?.throttleTimeMs
        }
        #expect(throttles == [0, 0, 0, 1000])
    }

    @Test func aThrottledProducerHoldsNoMemoryInItsBacklog() throws {
        let fixture = GatewayFixture(partitions: 1) {
            $0.replay(.setQuotas(QuotaEntity(clientID: .named(Name("tester"))), [.producedBytes: 1000]))
        }
        let client = fixture.connect()
        try fixture.receive(Self.produce([Self.batch(bytes: 2 << 20)]), version: 9, on: client.connection)
        #expect(client.connection.produces.backlog != nil)
        for sequence in 1..<4 as Range<Int32> {
            let batch = try Self.batch(bytes: 100_000, sequence: sequence, codec: .none)
            try fixture.receive(Self.produce([batch]), version: 9, on: client.connection)
        }
        fixture.settle()
        #expect(sequences(fixture) == [0, 1], "the request that exceeds the quota is the last one read")
        #expect(client.connection.requestsInFlight == 0 && !client.output.isReading)
        #expect(fixture.cores[0].connections.budget.bytesUsed == 0)
    }

    @Test func clientsTakeTurnsAtAWorker() {
        final class Order: Sendable { let names = Mutex<[String]>([]) }
        let (lane, order) = (NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin).reads, Order())
        let workers = FairWorkers([lane])
        lane.hold()
        for name in ["a", "a", "a", "b", "c", "b"] { workers.lane(for: .address(name)).run { order.names.withLock { $0.append(name) } } }
        lane.release()
        #expect(order.names.withLock { $0 } == ["a", "b", "c", "a", "b", "a"])
    }

    @Test func aConversionForAnOldConsumerEndsAfterBoundedWork() throws {
        var stored = ByteBuffer()
        for _ in 0..<4 { stored.writeImmutableBuffer(try Self.batch(bytes: 9 << 20, codec: .lz4)) }
        let set = try MessageSet.downConverted(stored, to: .magic1, from: 0, limit: 128 << 20)
        #expect(try MessageSet.records(in: set, limit: 128 << 20).count == 2)
    }

    @Test func aCompressedMessageSetIsBoundedToo() throws {
        let set = try MessageSet.downConverted(Self.batch(bytes: 500_000, codec: .gzip), to: .magic1, from: 0, limit: 1 << 20)
        let fixture = GatewayFixture(partitions: 1)
        try fixture.receive(Self.produce([set]), version: 2, on: fixture.connect().connection)
        #expect(fixture.engines[0].appended.isEmpty)
        fixture.settle()
        #expect(fixture.engines[0].appended.count == 1)
    }
}
