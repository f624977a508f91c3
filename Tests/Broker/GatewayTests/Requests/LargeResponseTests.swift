import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

/// Responses about more partitions than a core handles in one turn.
@Suite struct LargeResponseTests {
    private func fixture() throws -> NodeFixture {
        var limits = Limits()
        limits.groups.shards = 3
        (limits.metadata.inlinePartitionsMax, limits.raft.groupsPerTurn) = (4, 4)
        return try NodeFixture(partitions: 10, limits: limits)
    }

    @Test func aWorkerBuildsLargeMetadataAndTheConnectionWaitsForIt() throws {
        let fixture = try fixture()
        let client = fixture.connect()
        fixture.environment.reads.hold()
        for _ in 0..<3 { try fixture.send(MetadataRequest.with { $0.topics = nil }, version: 12, on: client) }
        #expect(try fixture.answers(client, version: 12, as: MetadataResponse.self).isEmpty)
        #expect(client.connection.requestsInFlight == 1)
        fixture.environment.reads.release()
        for _ in 0..<3 { fixture.settle() }
        let responses = try fixture.answers(client, version: 12, as: MetadataResponse.self)
        #expect(responses.count == 3)
        for response in responses {
            let partitions = try #require(response.topics.first { $0.name == NodeFixture.topic }).partitions
            #expect(partitions.map(\.partitionIndex) == Array(0..<10) && partitions.allSatisfy { $0.leaderId >= 0 })
        }
    }

    @Test func theSlicesOfDescribeLogDirsCoverEveryPartitionInOrder() throws {
        let fixture = try fixture()
        let client = fixture.connect()
        try fixture.send(DescribeLogDirsRequest.with { $0.topics = nil }, version: 4, on: client)
        for _ in 0..<10 { fixture.advance(by: .milliseconds(1)) }
        let response = try #require(try fixture.answers(client, version: 4, as: DescribeLogDirsResponse.self).first)
        #expect(response.results.flatMap(\.topics).map { $0.partitions.map(\.partitionIndex) } == [Array(0..<10)])
    }
}
