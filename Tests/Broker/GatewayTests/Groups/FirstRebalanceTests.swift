import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@Suite struct FirstRebalanceTests {
    /// A member that misses the first generation gets its partitions only after the others' next heartbeats.
    @Test func consumersThatStartTogetherShareTheFirstGeneration() throws {
        let fixture = try NodeFixture()
        let members: [SimulatedMember] = (0..<3).map { _ in SimulatedMember(fixture, group: "g") }
        for member in members {
            try fixture.send(member.joinRequest, version: 3, on: member.client)
            fixture.advance(by: .milliseconds(90))
        }
        fixture.advance(by: .milliseconds(20))
        for member in members {
            #expect(try fixture.answers(member.client, version: 3, as: JoinGroupResponse.self).map(\.generationId) == [1])
        }
    }
}
