import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Offsets end with their topic, even if their coordinator is never told of its deletion.
@Suite struct OffsetOriginTests {
    private let host = OffsetsHost()

    init() {
        for topic in ["t", "u"] { host.metadata.create(topic, partitions: 40) }
    }

    private var stored: [String]? { host.committed.groups["g"]?.offsets.topics.map(\.name) }

    @Test func offsetsOfARecreatedTopicAreHiddenAtOnceAndRemovedByTheNextLeader() throws {
        try host.commit("g", [("t", 0, 100), ("u", 0, 7)])
        try host.commit("g", (1..<40).map { ("t", $0, 100) })
        host.metadata.create("t", partitions: 1)
        #expect(try host.offsets("g") == ["u-0: 7"])
        #expect(try host.fetch("g", [("t", [0])]).topics[0].partitions[0].committedOffset == -1)
        try host.advance(.seconds(61))
        #expect(try host.historyResponse().history.flatMap(\.topics).allSatisfy { $0.isDeleted == ($0.name == "t") })
        #expect(stored == ["t", "u"])
        try host.changeLeader()
        try host.advance(.zero)
        #expect(stored == ["u"] && host.differences == 0)
    }

    @Test func aCommitToTheNewTopicDoesNotReviveOtherPartitions() throws {
        try host.commit("g", [("t", 0, 100), ("t", 1, 100)])
        host.metadata.create("t", partitions: 2)
        try host.commit("g", [("t", 0, 3)])
        try host.topicsDeleted(["t"])
        #expect(try host.offsets("g") == ["t-0: 3"])
        #expect(try host.events().dropFirst() == ["topicDeleted 100>-1 100>-1", "forwardReset -1>3"])
    }

    @Test func aCoordinatorWithOlderMetadataKeepsTheOffsetsOfTheNewTopic() throws {
        let older = host.metadata.catalog
        host.metadata.create("t", partitions: 2)
        let newer = host.metadata.catalog
        try host.commit("g", [("t", 0, 3)])
        host.metadata.catalog = older
        try host.changeLeader()
        try host.advance(.seconds(1))
        try host.commit("g", [("t", 1, 4)])
        host.metadata.catalog = newer
        #expect(try host.offsets("g") == ["t-0: 3", "t-1: 4"])
    }

    @Test func aCommitForAReplacedTopicIDIsRejected() throws {
        let id = try #require(host.metadata.catalog.topics["t"]).id
        host.metadata.create("t", partitions: 1)
        #expect(try host.commit("g", [("t", 0, 100)], version: 10) { $0.topics[0].topicId = id } == [.coordinatorLoadInProgress])
    }

    @Test func offsetsFromBeforeTheUpgradeGetTheirTopicIDWithoutACommit() throws {
        try host.commit("g", [("t", 0, 100)])
        try host.forgetTopicIDs()
        #expect(host.committed.featureLevel < .offsetTopicIDs)
        try host.advance(.seconds(601))
        let file = OffsetFile(group: "g", offsets: try #require(host.committed.groups["g"]).offsets)
        let id = try #require(host.metadata.catalog.topics["t"]).id
        #expect(String(buffer: file.content).hasSuffix("\"topicId\":\"\(id)\"}\n"))
        host.metadata.create("t", partitions: 1)
        #expect(try host.offsets("g").isEmpty)
    }
}
