import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Node
import PeerCalls
import Replication
import ShareDelivery
import ShareGroups
import Storage
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct DeadLetterScenarioTests {
    private static let settings = ["errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"]

    private func headers(_ name: String, in cluster: ScriptedCluster) throws -> [String?] {
        try cluster.deadLetters().map { DeliveryHistory.header(name, of: $0) }
    }

    /// Has so many producers write to the dead-letter topic that it evicts all earlier ones.
    private func crowdTarget(in cluster: ScriptedCluster, on node: Int) throws {
        let (target, first) = (cluster.deadLetterPartition, Int64(1) << 40)
        for producer in first..<first + 12 {
            let batch = try AppendBatch.record(sequence: 0, producer: producer)
            _ = try cluster.perform(on: node) { $0.engine.append(batch, to: target, done: $1) }.get()
        }
        let producers = try cluster.perform(on: node) { $0.engine.producers(in: target, done: $1) }.get()
        try #require(producers.count < 12 && producers.allSatisfy { $0.producerID >= first })
    }

    @Test func onlyATargetWithManyProducersIsSearchedAndOnlyToItsEnd() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.recordLog.producersMax = 8 }
        try cluster.createQueue(records: 0)
        try cluster.createDeadLetterTopic()
        try cluster.run(for: .seconds(1))
        let target = cluster.deadLetterPartition
        func search(from start: Int64) throws -> DeadLetterFinding {
            let call = DeadLetterSearchCall(partition: target, producerID: 5, producerEpoch: 0, start: start)
            return try cluster.perform(on: 1) { $0.gateway.shareLeaders.deadLetterSearch.perform(call, done: $1) }.get()
        }
        let plain = try AppendBatch.record()
        _ = try cluster.perform(on: 1) { $0.engine.append(plain, to: target, done: $1) }.get()
        #expect(try search(from: 0).next == nil)
        try crowdTarget(in: cluster, on: 1)
        let (last, past) = (try search(from: 12), try search(from: 13))
        #expect(last.next == 13 && past.next == nil)
        #expect(!last.isWritten && !past.isWritten)
    }

    @Test(arguments: [false, true]) func aDeadLetterIsWrittenOnceAfterAnOutageThatOutlastsItsProducer(isEvicted: Bool) throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.limits.recordLog.producersMax = 8 }
        try cluster.run(until: "the cluster has share groups") { cluster.metadata(on: 1)?.featureLevel ?? .first >= .deadLetterSearch }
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
        if isEvicted { try crowdTarget(in: cluster, on: 3) }
        cluster.start(1)
        try cluster.run(until: "the record is archived") { cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.failed == 1 }
        #expect(try headers("offset", in: cluster).compactMap(\.self) == ["0"])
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
