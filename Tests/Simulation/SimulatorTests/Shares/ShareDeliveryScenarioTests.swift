import ArchiveFormat
import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery
import ShareGroups
import Storage
import TestTraits
import Testing
import TransactionCoordinator

@testable import Simulator

@Suite(.slow) struct ShareDeliveryScenarioTests {
    private static let deadLetters = ["errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"]

    @Test func aLeaderThatIsCutOffDeliversNothing() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createQueue(records: 2)
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(max: 1), .accept)
        cluster.isolate(1)
        let pending = worker.beginFetch()
        try cluster.run(until: "it has locked a record") { cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.acquired == 1 }
        #expect(try worker.finish(pending).offsets == [])
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        #expect(try ScriptedWorker(cluster, on: #require(cluster.leader(among: [2, 3]))).fetch() == [1])
    }

    @Test(arguments: [false, true]) func aNewLeaderCompletesADeadLetterWithoutADuplicate(wasAppended: Bool) throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createQueue(records: 2, settings: Self.deadLetters)
        try cluster.createDeadLetterTopic()
        try cluster.run(for: .seconds(1))
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(), .reject)
        if wasAppended {
            let target = try #require(cluster.core(3)?.engine.partition(cluster.deadLetterPartition)?.replica)
            let last = target.last
            try cluster.run(until: "the target has the batch") { target.last > last }
        }
        try #require(cluster.core(1)?.gateway.shareLeaders.reports.first?.figures.archiving == 2)
        cluster.kill(1)
        try cluster.run(for: .seconds(4))
        #expect(try cluster.share(on: 2).failed == 2)
        #expect(try cluster.deadLetters().map { DeliveryHistory.header("offset", of: $0) } == ["0", "1"])
    }

    @Test func deadLettersWaitForTheirTopicAndKeepTheirHeaders() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 0, settings: Self.deadLetters)
        var (builder, random) = (RecordBatchBuilder(), SeededRandom(seed: 1))
        builder.options.codec = .zstd
        for size in [10, 5000] {
            let value = ByteBuffer(bytes: (0..<size).map { _ in UInt8.random(in: 0...255, using: &random) })
            try builder.append(key: nil, value: value, timestamp: SimulatedClock.epoch, headers: [RecordHeader("trace", "t")])
        }
        _ = try cluster.append(AppendBatch(bytes: builder.finish(), recordCount: 2, maxTimestamp: SimulatedClock.epoch), on: 1).get()
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(), .reject)
        try cluster.run(for: .seconds(12))
        #expect(cluster.node(1)?.problems.all.map(\.kind) == [.deadLettersStalled])
        #expect(try cluster.share().deadLetterError == "topic dlq.jobs does not exist")

        try cluster.createDeadLetterTopic(configs: ["max.message.bytes": "2000"])
        try cluster.run(for: .seconds(3))
        let letters = try cluster.deadLetters()
        try #require(letters.map { $0.value?.readableBytes } == [10, nil])
        #expect(letters[0].headers.first == RecordHeader("trace", "t"))
        #expect(DeliveryHistory.header("message", of: letters[0]) == "Offset rejected by client.")
        #expect(DeliveryHistory.header("copy.error", of: letters[1])?.contains("2000 bytes") == true)
        #expect(cluster.node(1)?.problems.all == [])

        #expect(try cluster.share(.redrive(offsets: [0], isDryRun: true, isForced: false)).redriven == [.redriven])
        #expect(try cluster.share(.redrive(offsets: [1], isDryRun: false, isForced: false)).redriven == [.redriven])
        #expect(try worker.fetch() == [1])
    }

    @Test func aMissingDeadLetterTopicIsCreatedIfThatIsEnabled() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 1, settings: ["errors.deadletterqueue.topic.name": "dlq.jobs"])
        try cluster.configure("errors.deadletterqueue.auto.create.topics.enable", "true")
        let worker = try ScriptedWorker(cluster)
        try worker.acknowledge(worker.fetch(), .reject)
        try cluster.run(for: .seconds(2))
        #expect(try cluster.deadLetters().map(\.value) == [nil])
    }

    @Test(arguments: ["none", "key"]) func readCommittedSkipsAbortedRecordsAndMarkers(ordering: String) throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 0, settings: ["share.isolation.level": "read_committed", "share.ordering": ordering])
        let worker = try ScriptedWorker(cluster)
        for (number, commits) in [(UInt64(1), false), (2, true)] {
            let batch = KeyedBatch(
                changes: [.init(key: "k", value: "v")], timestamp: SimulatedClock.epoch, producer: ProducerIdentity(id: 7, epoch: 0),
                sequence: Int32(number - 1), transaction: number)
            _ = try cluster.append(batch.encoded, on: 1).get()
            #expect(try worker.fetch() == [])
            let end = TransactionEnd(producerID: 7, producerEpoch: 0, commits: commits, serial: number, coordinatorEpoch: 0)
            try cluster.perform(on: 1) { $0.engine.endTransaction(end, in: cluster.partition, done: $1) }.get()
        }
        #expect(try worker.fetch() == [2])
        try worker.acknowledge([2], .accept)
        #expect(try cluster.share().lag == 0)
    }

    @Test func compactedRecordsAreSkippedAndCannotBeRedriven() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(
            records: 0, topicSettings: ["cleanup.policy": "compact", "segment.bytes": "300", "min.cleanable.dirty.ratio": "0.01"])
        let worker = try ScriptedWorker(cluster)
        for number in 0..<30 {
            _ = try cluster.append(KeyedBatch(changes: [.init(key: "k", value: "v")], timestamp: SimulatedClock.epoch).encoded, on: 1).get()
            if number == 0 { try worker.acknowledge(worker.fetch(), .reject) }
        }
        try cluster.run(for: .seconds(5))
        let offsets = try (0..<5).flatMap { _ in try worker.fetch() }
        try #require(offsets.count < 15 && offsets.last == 29)
        try worker.acknowledge(offsets, .accept)
        #expect(try cluster.share().lag == 0)
        #expect(try cluster.share(.redrive(offsets: [0], isDryRun: false, isForced: false)).redriven == [.expired])
    }

    @Test func aRestoredGroupContinuesAtItsStartOffsetFromTieredStorage() throws {
        let old = try ScriptedCluster.archiving(seed: 1) { $0.heartbeatInterval = .seconds(1) }
        let (admin, topic) = (try SimulatedCommand(on: old), old.world.topics[0].name)
        try admin.createTopic(topic, partitions: 1, replicationFactor: 1, configs: ["remote.storage.enable": "true"], validateOnly: false)
        _ = try admin.awaitExtents(ofTopic: topic)
        try admin.setStartOffsets([topic: [.init(partition: 0, offset: 0, metadata: "")]], ofShareGroup: "workers")
        for _ in 0..<4 { _ = try old.append(.record(), on: 1).get() }
        let worker = try ScriptedWorker(old)
        try worker.acknowledge(worker.fetch(max: 2), .accept)
        try #require(try admin.flush(within: .seconds(10)).isEmpty)
        try old.run(for: .seconds(2))

        let new = try ScriptedCluster.archiving(seed: 3) { $0.heartbeatInterval = .seconds(1) }
        new.store.share(old.bucket)
        try #require(try SimulatedCommand(on: new).restore() == [])
        try #require(new.replica(on: 1)?.inspector.localStart == 4)
        let successor = try ScriptedWorker(new)
        #expect(try successor.fetch() + successor.fetch() == [2, 3])
    }

    @Test func retentionRunsWhileDeliveryStateIsInFlight() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.recordLog.retentionInterval = .seconds(300) }
        try cluster.createQueue(records: 20, topicSettings: ["segment.bytes": "300", "retention.bytes": "300"])
        let shares = try #require(cluster.core(1)?.engine.shares(of: cluster.partition))
        let start = shares.offsets.lowerBound
        try shares.propose(DeliveryCommand(group: Name("workers"), epoch: 1, action: .forgetFailures(below: 0))) { _ in }
        let watch = try #require(cluster.node(1)).environment.watch(.retention, patience: .seconds(60))
        cluster.replica(on: 1)?.retention.enforce(
            at: WallTime(milliseconds: SimulatedClock.epoch), ClockCorrections(), isPressed: true, reportingTo: watch)
        try cluster.appendRecords(1)
        #expect(shares.offsets.lowerBound > start)
    }

    @Test func aRetryThatCannotBeDownloadedDoesNotStopNewRecords() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 5))
        try cluster.dropLocalCopies()
        cluster.store.intercept { _ in .unavailable("it is down") }
        try #require(try cluster.share(.redrive(offsets: [0], isDryRun: false, isForced: true)).redriven == [.redriven])
        try cluster.appendRecords(1)
        let worker = try ScriptedWorker(cluster)
        #expect(try worker.fetch() + worker.fetch() == [5])
        cluster.store.intercept(nil)
        try cluster.run(for: .seconds(10))
        #expect(try worker.fetch() + worker.fetch() == [0])
    }

    @Test func aNewRecordWakesOneWaitingFetchAndADeadWorkersRecordTheNext() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createQueue(records: 0)
        let workers = try (0..<5).map { _ in try ScriptedWorker(cluster) }
        let fetches = workers.map { $0.beginFetch(waitMilliseconds: 10000) }
        try cluster.run(for: .milliseconds(200))
        _ = try cluster.append(.record(), on: 1).get()
        try cluster.run(for: .milliseconds(20))
        try #require(fetches.compactMap(\.result?.offsets) == [[0]])
        for (worker, fetch) in zip(workers, fetches) where fetch.result != nil { worker.link.hangUp(cluster.world) }
        try cluster.run(for: .milliseconds(20))
        #expect(fetches.compactMap(\.result?.offsets) == [[0], [0]])
    }

    @Test func limitsRejectSessionsGroupsAndNewRecordsButNoRetries() throws {
        let cluster = try ScriptedCluster(nodes: 1) {
            ($0.limits.shares.groupSessionsMax, $0.limits.shares.partitionGroupsMax, $0.limits.shares.unfinishedRangesMax) = (1, 1, 2)
        }
        try cluster.createQueue(records: 5)
        let (worker, other) = (try ScriptedWorker(cluster), try ScriptedWorker(cluster))
        try worker.fetch(max: 3)
        try worker.acknowledge([0, 2], .release)
        #expect(try worker.fetch() == [0, 2])
        #expect(cluster.node(1).map { HealthVerdict($0.gateway.health.facts).problems.map(\.kind) }?.contains(.limitReached) == true)
        try worker.acknowledge([0, 1, 2], .accept)
        #expect(try worker.fetch() == [3, 4])
        #expect(try other.finish(other.beginFetch()).errorCode == .shareSessionLimitReached)
        #expect(throws: ErrorCode.groupMaxSizeReached) { try cluster.share(.initialize(epoch: 1, startOffset: 0), of: "others") }
    }
}
