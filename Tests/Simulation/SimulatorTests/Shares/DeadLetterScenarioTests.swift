import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Node
import Replication
import ShareDelivery
import Storage
import Testing

@testable import Simulator

@Suite struct DeadLetterScenarioTests {
    private static let settings = ["errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"]

    private func headers(_ name: String, in cluster: ScriptedCluster) throws -> [String?] {
        try cluster.deadLetters().map { DeliveryHistory.header(name, of: $0) }
    }

    @Test func aDeadLetterIsWrittenOnceAfterAnOutageThatOutlastsTheProducerExpiration() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.run(until: "the cluster has share groups") { cluster.metadata(on: 1)?.featureLevel ?? .first >= .shareGroups }
        try cluster.configure("producer.id.expiration.ms", "1")
        try cluster.commit(.setGroupConfigs(group: "workers", [ConfigUpdate(name: "errors.deadletterqueue.topic.name", value: "dlq.jobs")]))
        // The source has only one replica, so it stays unavailable.
        try cluster.createPartition(on: [1])
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 0))
        _ = try cluster.append(.record(), on: 1).get()
        try cluster.createDeadLetterTopic()
        try cluster.run(for: .seconds(1))
        let target = try #require(cluster.core(3)?.engine.partition(cluster.deadLetterPartition)?.replica)
        let (last, worker) = (target.last, try ScriptedWorker(cluster))
        try worker.acknowledge(worker.fetch(), .reject)
        try cluster.run(until: "the target has the batch") { target.last > last }
        try #require(cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.archiving == 1)
        cluster.kill(1)
        try cluster.run(for: .seconds(22))
        try #require(try headers("offset", in: cluster) == ["0"])
        cluster.start(1)
        try cluster.run(until: "the record is archived") { cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.failed == 1 }
        #expect(try headers("offset", in: cluster) == ["0"])
    }

    @Test func aRedriveAcceptsTheIDsOfARestoredTopicAndOfItsOriginButNoOther() throws {
        let old = try ScriptedCluster.withArchivedRecords()
        let new = try old.restored()
        try new.run(until: "the records are restored") { new.replica(on: 1)?.highWatermark == 5 }
        _ = try new.share(.initialize(epoch: 1, startOffset: 5))
        let (topic, originID) = (new.world.topics[0], old.world.topics[0].id)
        try #require(topic.id != originID)
        var request = AlterShareGroupOffsetsRequest()
        (request.groupId, request.redriveDryRun, request.redriveForced) = ("workers", true, true)
        request.redrives = [topic.id, originID, KafkaUUID.zero, KafkaUUID(high: 9, low: 9)].map { id in
            .with { ($0.topic, $0.topicId, $0.offsets) = (topic.name, id, [0]) }
        }
        let (link, pending) = (try new.connect(to: 1), ScriptedCluster.Pending<AlterShareGroupOffsetsResponse>())
        link.ask(request, 0...0, new.world) { response, _ in pending.result = response }
        link.flush(new.world)
        try new.run(until: "the node responds") { pending.result != nil }
        let results = try #require(pending.result).redrives
        #expect(results.map(\.errorCode) == [ErrorCode.none, .none, .none, .unknownTopicOrPartition])
        #expect(results.flatMap(\.outcomes) == Array(repeating: RedriveOutcome.redriven.rawValue, count: 3))
    }

    @Test func anOutageOfTheArchiveDelaysOnlyTheDeadLettersOfItsRecords() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let settings = Self.settings.sorted { $0.key < $1.key }.map { ConfigUpdate(name: $0.key, value: $0.value) }
        try cluster.commit(.setGroupConfigs(group: "workers", settings))
        try cluster.createDeadLetterTopic()
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 4))
        let worker = try ScriptedWorker(cluster)
        try #require(try worker.fetch() == [4])
        try cluster.dropLocalCopies()
        cluster.store.intercept { _ in .unavailable("it is down") }
        try cluster.appendRecords(1)
        try #require(try worker.fetch() == [5])
        try worker.acknowledge([4, 5], .reject)
        try cluster.run(for: .seconds(2))
        #expect(try headers("offset", in: cluster) == ["5"])
        #expect(try cluster.share().deadLetterError?.hasPrefix("the failed records cannot be read") == true)
        cluster.store.intercept(nil)
        try cluster.run(until: "both are archived") { cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.failed == 2 }
        #expect(try headers("offset", in: cluster) == ["5", "4"])
        #expect(try headers("topic.id", in: cluster).last == "\(cluster.world.topics[0].id)")
        #expect(try headers("copy.error", in: cluster) == [nil, nil])
    }
}
