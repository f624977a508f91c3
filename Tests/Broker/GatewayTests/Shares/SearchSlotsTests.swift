import KafkaMessages
import KafkaProtocol
import Testing

@testable import Gateway

@Suite struct SearchSlotsTests {
    private static func search(partitions: Int32) -> ListOffsetsRequest {
        let all: [ListOffsetsRequest.ListOffsetsPartition] = (0..<partitions).map { index in .with { $0.partitionIndex = index } }
        return .with { $0.topics = [.with { ($0.name, $0.partitions) = (GatewayFixture.topic, all) }] }
    }

    @Test func aClientsSearchesByTimestampRunAFewAtATime() throws {
        let fixture = GatewayFixture(partitions: 100)
        let (client, neighbour) = (fixture.connect(), fixture.connect())
        neighbour.connection.principal = Principal(name: "bob")
        // Searches on the connection's own core end at once. Every second partition is on the other core, which has no turn yet.
        try fixture.receive(Self.search(partitions: 100), version: 7, on: client.connection)
        let started = fixture.engines[0].queries.count
        #expect(started == SearchSlots.runningMax)
        try fixture.receive(Self.search(partitions: 1), version: 7, on: neighbour.connection)
        #expect(fixture.engines[0].queries.count == started + 1)
        fixture.settle()
        let responses = try fixture.answers(client.output, version: 7, as: ListOffsetsResponse.self)
        #expect(responses.first?.topics.first?.partitions.count { $0.offset == 7 } == 100)
    }
}
