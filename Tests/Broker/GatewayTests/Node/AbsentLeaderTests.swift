import Environment
import KafkaMessages
import NodeFixtures
import Testing

@testable import Gateway

/// A node that cannot hear another may know all the same that it leads: through a third. What clients are told must fit together.
@Suite struct AbsentLeaderTests {
    private func metadata(_ fixture: NodeFixture) throws -> MetadataResponse {
        try fixture.ask(MetadataRequest.with { $0.topics = nil }, version: 12, on: fixture.connect())
    }

    @Test func anUnlistedBrokerLeadsNothing() throws {
        let fixture = try NodeFixture()
        let before = try metadata(fixture)
        #expect(before.brokers.map(\.nodeId) == [1] && before.controllerId == 1)
        #expect(before.topics[0].partitions.allSatisfy { $0.leaderId == 1 && $0.errorCode == .none })

        fixture.node.nodes.note(absent: [NodeID(1)])
        let after = try metadata(fixture)
        #expect(after.brokers.isEmpty && after.controllerId == -1)
        #expect(after.topics[0].partitions.allSatisfy { $0.leaderId == -1 && $0.errorCode == .leaderNotAvailable })
    }
}
