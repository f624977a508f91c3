import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Quotas
import Testing

@testable import Gateway

/// Quotas as clients meet them: the connection that goes beyond one is served, told to rest, and rests.
@Suite struct QuotaTests {
    private static let tester = QuotaEntity(clientID: .named(Name("tester")))

    private static func fixture(_ quotas: [Quota: Double?], of entity: QuotaEntity = tester) -> GatewayFixture {
        GatewayFixture(partitions: 2) { $0.replay(.setQuotas(entity, quotas)) }
    }

    private static func produce(bytes: Int) -> ProduceRequest {
        .with {
            ($0.acks, $0.timeoutMs) = (-1, 1000)
            $0.topicData = [
                .with {
                    $0.name = "nowhere"
                    $0.partitionData = [.with { $0.records = .bytes(ByteBuffer(repeating: 0, count: bytes)) }]
                }
            ]
        }
    }

    @Test func aProducerOverItsQuotaIsThrottled() throws {
        let fixture = Self.fixture([.producedBytes: 1000])
        let client = fixture.connect()
        let first = try #require(try fixture.ask(Self.produce(bytes: 5000), version: 9, on: client, as: ProduceResponse.self))
        #expect(first.throttleTimeMs == 0)
        let second = try #require(try fixture.ask(Self.produce(bytes: 7000), version: 9, on: client, as: ProduceResponse.self))
        #expect((2000...2200).contains(second.throttleTimeMs))
        // Other connections do not rest, but the debt is their client's, too.
        let other = fixture.connect()
        let third = try #require(try fixture.ask(Self.produce(bytes: 10), version: 9, on: other, as: ProduceResponse.self))
        #expect(third.throttleTimeMs >= 2000)
        try fixture.send(HeartbeatRequest(), version: 4, on: client.connection)
        fixture.advance(by: .milliseconds(1900))
        #expect(try fixture.answers(client.output, version: 4, as: HeartbeatResponse.self).isEmpty)
        fixture.advance(by: .milliseconds(400))
        #expect(try fixture.answers(client.output, version: 4, as: HeartbeatResponse.self).map(\.throttleTimeMs) == [0])
    }

    @Test func theRequestHeaderCountsTowardsTheProduceQuota() throws {
        // The burst is 110 bytes. The body has about 100, and the header 16.
        let fixture = Self.fixture([.producedBytes: 11])
        let response = try #require(try fixture.ask(Self.produce(bytes: 76), version: 9, on: fixture.connect(), as: ProduceResponse.self))
        #expect(response.throttleTimeMs > 0)
    }

    @Test func aConsumerOverItsQuotaGetsNothingWhileThrottled() throws {
        let fixture = Self.fixture([.fetchedBytes: 20])
        let client = fixture.connect()
        for offset in 0..<3 { try fixture.put(GatewayFixture.batch(at: Int64(offset)), in: 0) }
        let responses = try (0..<2).map { offset in
            try #require(try fixture.ask(GatewayFixture.fetch([0: offset], partitionBytesMax: 1), version: 11, on: client))
        }
        #expect(responses[0].recordBytes == [0: 170] && responses[0].throttleTimeMs == 0)
        // 30 of 200 bytes are left, and another batch has 170.
        #expect(responses[1].responses.isEmpty && responses[1].throttleTimeMs == 7000)
        try fixture.send(GatewayFixture.fetch([0: 1], partitionBytesMax: 1), version: 11, on: client.connection)
        #expect(try fixture.answers(client.output, version: 11).isEmpty)
        fixture.advance(by: .seconds(7))
        #expect(try fixture.answers(client.output, version: 11).map(\.recordBytes) == [[0: 170]])
    }

    @Test func consumersWithLargeAndSmallBatchesShareOneQuota() throws {
        let fixture = Self.fixture([.fetchedBytes: 2000])
        var builder = RecordBatchBuilder()
        try builder.append(key: nil, value: ByteBuffer(repeating: 0x78, count: 9000), timestamp: 1000)
        try fixture.put(try builder.finish(), in: 0)
        try fixture.put(GatewayFixture.batch(at: 0), in: 1)
        let clients = [fixture.connect(), fixture.connect()]
        var (bytes, isWaiting) = ([0, 0], [false, false])
        // Each reads its partition's batch again as soon as it has a response, for 100 s.
        for _ in 0..<500 {
            for index in [1, 0] {
                while true {
                    if !isWaiting[index] {
                        try fixture.send(GatewayFixture.fetch([Int32(index): 0]), version: 11, on: clients[index].connection)
                    }
                    let response = try fixture.nextResponse(clients[index].output, version: 11, as: FetchResponse.self)
                    isWaiting[index] = response == nil
                    guard let response else { break }
                    bytes[index] += response.recordBytes[Int32(index)] ?? 0
                }
            }
            fixture.advance(by: .milliseconds(200))
        }
        #expect(bytes.allSatisfy { $0 > 60_000 }, "\(bytes)")
        #expect((200_000...235_000).contains(bytes[0] + bytes[1]), "\(bytes)")
    }

    @Test(arguments: [100_000_000, nil] as [Double?]) func aRaisedOrRemovedQuotaReleasesThrottledConnections(rate: Double?) throws {
        let fixture = Self.fixture([.producedBytes: 100])
        func change(_ entity: QuotaEntity, to rate: Double?) {
            var image = fixture.shared.metadata.current
            image.replay(.setQuotas(entity, [.producedBytes: rate]))
            fixture.shared.metadata.publish(image)
        }
        let client = fixture.connect()
        let first = try fixture.ask(Self.produce(bytes: 500_000), version: 9, on: client, as: ProduceResponse.self)
        #expect(first?.throttleTimeMs == 30_000, "the client must come back to notice a change")
        try fixture.send(Self.produce(bytes: 10), version: 9, on: client.connection)
        change(QuotaEntity(clientID: .named(Name("another"))), to: 100_000_000)
        fixture.advance(by: .seconds(100))
        #expect(try fixture.answers(client.output, version: 9, as: ProduceResponse.self).isEmpty)
        change(Self.tester, to: rate)
        fixture.advance(by: .seconds(1))
        fixture.advance(by: .milliseconds(10))
        #expect(try fixture.answers(client.output, version: 9, as: ProduceResponse.self).map(\.throttleTimeMs) == [0])
        #expect(try fixture.ask(Self.produce(bytes: 10), version: 9, on: fixture.connect(), as: ProduceResponse.self)?.throttleTimeMs == 0)
    }

    @Test func tooManyConnectionsOfAnAddressWaitForTheirTurn() throws {
        let fixture = Self.fixture([.connections: 1], of: QuotaEntity(address: .default))
        for _ in 0..<10 {
            #expect(try fixture.ask(HeartbeatRequest(), version: 4, on: fixture.connect(), as: HeartbeatResponse.self) != nil)
        }
        let late = fixture.connect()
        try fixture.send(HeartbeatRequest(), version: 4, on: late.connection)
        #expect(try fixture.answers(late.output, version: 4, as: HeartbeatResponse.self).isEmpty)
        fixture.advance(by: .seconds(1))
        #expect(try fixture.answers(late.output, version: 4, as: HeartbeatResponse.self).count == 1)
        let more = (0..<12).map { _ in fixture.connect().connection.isOpen }
        #expect(more.contains(true) && more.last == false)
    }

    @Test func aQuotaThatIsTakenBackCountsNoMore() throws {
        let fixture = Self.fixture([.producedBytes: 1000])
        let client = fixture.connect()
        _ = try fixture.ask(Self.produce(bytes: 30_000), version: 9, on: client, as: ProduceResponse.self)
        var image = fixture.shared.metadata.current
        image.replay(.setQuotas(Self.tester, [.producedBytes: nil]))
        #expect(image.quotas.isEmpty)
        fixture.shared.metadata.publish(image)
        let response = try fixture.ask(Self.produce(bytes: 30_000), version: 9, on: fixture.connect(), as: ProduceResponse.self)
        #expect(response?.throttleTimeMs == 0)
    }
}
