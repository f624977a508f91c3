import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

/// A coordinator can hear late that a topic was deleted: consumers of a new topic of the name, whose leaders know it, have committed to it
/// by then.
@Suite struct RecreatedTopicTests {
    private func commit(_ offset: Int64, by group: String, _ fixture: NodeFixture) throws {
        let member = SimulatedMember(fixture, group: group)
        let response: OffsetCommitResponse = try fixture.ask(member.commitRequest(offset), version: 8, on: member.client)
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    /// The metadata brings the deletion, and with it the new topic, if one was made.
    private func hear(_ fixture: NodeFixture, madeAgain id: KafkaUUID?) throws {
        let controller = try #require(fixture.cores.lazy.compactMap { $0.gateway.controller }.first)
        controller.perform { image in
            guard let topic = image.topics[NodeFixture.topic] else { return MetadataDecision([], ()) }
            let deletion = MetadataCommand.deleteTopic(id: topic.id)
            guard let id else { return MetadataDecision([deletion], ()) }
            var next = image
            next.replay(deletion)
            let again = TopicCreation(name: topic.name, id: id, partitions: 3, replicationFactor: 1)
            let defaults = next.topicDefaults(node: NodeID(1), staticConfigs: [:])
            return MetadataDecision([deletion] + next.createTopics([again], defaults: defaults, limits: MetadataLimits()).commands, ())
        } done: { _ in
        }
        fixture.settle()
        #expect((fixture.cores[0].gateway.metadata.topics[NodeFixture.topic] != nil) == (id != nil))
    }

    private func offsets(of group: String, _ fixture: NodeFixture) -> [Int64] {
        fixture.cores.flatMap { $0.gateway.coordinators.all }.compactMap { $0.image.groups[group] }
            .flatMap { $0.offsets.topics.flatMap { $0.partitions.map(\.offset.offset) } }
    }

    @Test(arguments: [nil, KafkaUUID(high: 5, low: 5)]) func offsetsAreRemovedWithTheirTopicID(successor: KafkaUUID?) throws {
        let fixture = try NodeFixture()
        try commit(7, by: "g", fixture)
        try hear(fixture, madeAgain: successor)
        fixture.advance(by: .milliseconds(1))
        #expect(offsets(of: "g", fixture).isEmpty)
    }

    /// Where this node has heard of the deletion only, the controller tells of a new topic.
    @Test func onlyTheControllerMayKnowOfANewTopic() {
        var random = SeededRandom(seed: 2)
        var image = MetadataImage()
        for (name, id) in [("new", KafkaUUID.timed(5000, using: &random)), ("old", .random(using: &random))] {
            image.replay(.createTopic(TopicRecord(name: name, id: id, partitions: [], configs: [:])))
        }
        func ends(_ now: Int64) -> [String: Int64] {
            image.ends(ofDeleted: ["new", "old", "gone"], at: WallTime(milliseconds: now)).mapValues(\.milliseconds)
        }
        #expect(ends(9000) == ["new": 4999, "gone": 9000])
        #expect(ends(3000) == ["new": 3000, "gone": 3000])
    }
}
