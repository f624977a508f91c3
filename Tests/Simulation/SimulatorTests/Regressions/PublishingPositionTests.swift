import Authorization
import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Storage
import TestTraits
import Testing

@testable import Publishing
@testable import Simulator

@Suite("The published offset belongs to a destination", .slow)
struct PublishingPositionTests {
    private func cluster() throws -> ScriptedCluster {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1], configs: ["seaweedmq.topic": "kafka/a"])
        try cluster.appendSingles(3)
        return cluster
    }

    @Test func anotherOrRecreatedDestinationGetsAllRecordsAndAResetRepeatsThem() throws {
        let cluster = try cluster()
        try cluster.awaitPublished([0, 1, 2], in: "a")
        try cluster.configurePublishing("seaweedmq.topic", "kafka/b")
        try cluster.awaitPublished([0, 1, 2], in: "b")
        cluster.world.published?.recreate(.named("b"))
        try cluster.appendSingles(1)
        try cluster.awaitPublished([0, 1, 2, 3], in: "b")
        try cluster.configurePublishing("seaweedmq.reset", "5:0=2")
        try cluster.awaitPublished([0, 1, 2, 3, 2, 3], in: "b")
        #expect(cluster.position?.resetID == 5 && cluster.position?.generation == 2 && !cluster.reportsSkipped)
        // One record was sent to the deleted topic, and so never stored.
        let counts = try #require(cluster.replica(on: 1)?.publishing.report?.counts)
        #expect([counts.sent, counts.stored, counts.resent, counts.skipped] == [13, 12, 2, 0])
    }

    @Test(arguments: [false, true])
    func anOffsetOfAnEarlierReleaseIsKeptUnlessTheDestinationIsEmpty(isEmpty: Bool) throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1])
        try cluster.appendSingles(3)
        let _: Void = try cluster.perform(on: 1) { _, done in
            cluster.replica(on: 1)?.state.proposeQuietly(PublishingCommand.notePublished(to: 2)) { done(()) }
        }
        try cluster.configurePublishing("seaweedmq.topic", "kafka/a")
        let _: Void = try cluster.perform(on: 1) { _, done in
            _ = cluster.replica(on: 1)?.publishing.start(inGeneration: 77, isEmpty: isEmpty, layout: 0)
            done(())
        }
        try cluster.run(until: "the position names its destination") { cluster.position?.generation == 77 }
        #expect(cluster.position?.offset == (isEmpty ? 0 : 2))
    }

    @Test func aPartitionLearnsOfAddedPartitions() throws {
        let cluster = try cluster()
        let added = PartitionRecord(group: try #require(cluster.metadata(on: 1)).nextGroup, replicas: [NodeID(1)])
        try cluster.commit(.addPartitions(topic: cluster.world.topics[0].id, [added]))
        try cluster.run(until: "partition 0 has the new count") { cluster.replica(on: 1)?.settings.published?.partitionCount == 2 }
    }

    @Test func committedOffsetsAreCopiedOnRequestAndALastingFailureIsAProblem() throws {
        let cluster = try ScriptedCluster(nodes: 1) { ($0.traffic.isArchived, $0.limits.seaweedmq.stallMax) = (true, .seconds(1)) }
        cluster.world.queue.isCalm = true
        try cluster.createPartition(on: [1], configs: ["seaweedmq.topic": "kafka/a"])
        let history = try #require(cluster.world.published)
        try cluster.run(for: .seconds(2))
        try cluster.commitOffset(2)
        try cluster.run(for: .seconds(3))
        #expect(history.commits.isEmpty)

        history.failCopies(with: "no filer")
        try cluster.configurePublishing("seaweedmq.offsets.enable", "true")
        func isReported() -> Bool { cluster.node(1)?.problems.all.contains { $0.text.hasSuffix("to SeaweedMQ: no filer") } == true }
        try cluster.run(until: "the failure is reported", isReported)
        history.failCopies(with: nil)
        try cluster.run(until: "the problem is cleared") { !isReported() }
        #expect(history.commits.map { "\($0.group) \($0.topic)-\($0.partition) \($0.offset)" } == ["g a-0 2"])
    }

    @Test func aGroupFetchesTheLaterOfItsCommitsHereAndAtTheGateway() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.traffic.isArchived = true }
        cluster.world.queue.isCalm = true
        try cluster.createPartition(on: [1], configs: ["seaweedmq.topic": "kafka/a", "seaweedmq.offsets.enable": "true"])
        let history = try #require(cluster.world.published)
        try cluster.run(for: .seconds(2))
        try cluster.commitOffset(2)
        try cluster.run(until: "the offset is copied") { !history.commits.isEmpty }
        let own = try #require(history.commits.first)
        func fetch(afterCommitting offset: Int64, later: Int64, isEstimate: Bool = false) throws -> Int64? {
            var commit = own
            (commit.offset, commit.committedAt, commit.isEstimate) = (offset, own.committedAt + later, isEstimate)
            history.commitAtGateway([commit])
            return try cluster.fetchOffset()
        }
        #expect(try fetch(afterCommitting: 7, later: -1) == 2)
        #expect(try fetch(afterCommitting: 0, later: 1, isEstimate: true) == 2)
        #expect(try fetch(afterCommitting: 7, later: 1) == 7)
        // The first fetch, as of a lag monitor, does not hide the next commit there.
        #expect(try fetch(afterCommitting: 5, later: 2) == 5)
        #expect(try fetch(afterCommitting: 6, later: 2) == 6)
        try cluster.commitOffset(9)
        #expect(try cluster.fetchOffset() == 9)
    }

    @Test func recordsAndOffsetsStopWhileTheOwnerLacksAPermission() throws {
        let cluster = try ScriptedCluster(nodes: 1) { ($0.traffic.isArchived, $0.traffic.guests) = (true, 1) }
        cluster.world.queue.isCalm = true
        let history = try #require(cluster.world.published)
        let read = AccessRule(.allow, .read, on: ResourcePattern(.topic, cluster.world.topics[0].name), to: "User:guest")
        let write = AccessRule(.allow, .write, on: ResourcePattern(.topic, "/seaweedmq/kafka/a"), to: "User:guest")
        try cluster.commit(.addRules([read, write]))
        let configs = ["seaweedmq.topic": "kafka/a", "seaweedmq.offsets.enable": "true", "seaweedmq.owner": "User:guest"]
        try cluster.createPartition(on: [1], configs: configs)
        try cluster.appendSingles(1)
        try cluster.awaitPublished([0], in: "a")

        try cluster.commit(.removeRules([read]))
        try cluster.appendSingles(1)
        try cluster.commitOffset(1)
        // Longer than a new stream waits.
        try cluster.run(for: .seconds(7))
        #expect(cluster.replica(on: 1)?.publishing.report?.counts.sent == 1)
        #expect(history.stored(of: .named("a")) == [0] && history.commits.isEmpty)
        #expect(cluster.node(1)?.problems.all.contains { $0.kind == .publishingStalled } == true)

        try cluster.commit(.addRules([read]))
        try cluster.awaitPublished([0, 1], in: "a")
        #expect(history.commits.map(\.offset) == [1])
    }

    @Test func deletedRecordsAreAProblemUntilAReset() throws {
        let cluster = try cluster()
        try cluster.run(until: "the position is logged") { cluster.position != nil }
        // A new leader waits before it opens a stream.
        try #require(cluster.position?.offset == 0)
        let start: Result<Int64, StorageError> = try cluster.perform(on: 1) { core, done in
            core.engine.deleteRecords(before: 2, in: cluster.partition, done: done)
        }
        try #require(try start.get() == 2)
        try cluster.awaitPublished([2], in: "a")
        #expect(cluster.position?.skipped == 2 && cluster.reportsSkipped)
        try cluster.configurePublishing("seaweedmq.reset", "1:0=3")
        try cluster.run(until: "the problem is cleared") { !cluster.reportsSkipped }
    }
}

extension PublishedPartition {
    fileprivate static func named(_ topic: String) -> Self { Self(namespace: "kafka", topic: topic, partition: 0, partitionCount: 1) }
}

extension ScriptedCluster {
    fileprivate var position: PublishingPosition? { replica(on: 1)?.publishing.position }

    fileprivate var reportsSkipped: Bool {
        node(1).map { HealthVerdict($0.gateway.health.facts).problems.contains { $0.kind == .publishingSkipped } } ?? false
    }

    fileprivate func appendSingles(_ count: Int) throws {
        for _ in 0..<count { _ = try append(.record(), on: 1).get() }
    }

    fileprivate func commitOffset(_ offset: Int64) throws {
        var commit = OffsetCommitRequest()
        (commit.groupId, commit.generationIdOrMemberEpoch) = ("g", -1)
        commit.topics = [.with { ($0.name, $0.partitions) = (world.topics[0].name, [.with { $0.committedOffset = offset }]) }]
        let (link, pending) = (try connect(to: 1), Pending<OffsetCommitResponse>())
        link.ask(commit, 2...2, as: "test", world) { response, _ in pending.result = response }
        link.flush(world)
        try run(until: "the offset is committed") { pending.result?.topics.first?.partitions.first?.errorCode == ErrorCode.none }
    }

    fileprivate func fetchOffset() throws -> Int64? {
        var fetch = OffsetFetchRequest()
        fetch.groupId = "g"
        fetch.topics = [.with { ($0.name, $0.partitionIndexes) = (world.topics[0].name, [0]) }]
        let (link, pending) = (try connect(to: 1), Pending<OffsetFetchResponse>())
        link.ask(fetch, 2...2, as: "test", world) { response, _ in pending.result = response }
        link.flush(world)
        try run(until: "the offset is fetched") { pending.result != nil }
        return pending.result?.topics.first?.partitions.first?.committedOffset
    }

    fileprivate func configurePublishing(_ name: String, _ value: String) throws {
        try commit(.setTopicConfigs(topic: world.topics[0].id, [ConfigUpdate(name: name, value: value)]))
    }

    fileprivate func awaitPublished(_ offsets: [Int64], in topic: String) throws {
        try run(until: "\(topic) has the offsets \(offsets), and that is logged") {
            world.published?.stored(of: .named(topic)) == offsets && replica(on: 1)?.publishing.publishedTo == replica(on: 1)?.highWatermark
        }
    }
}
