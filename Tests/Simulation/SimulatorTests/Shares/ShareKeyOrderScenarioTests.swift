import ClusterHealth
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import ShareDelivery
import ShareGroups
import Storage
import TestTraits
import Testing

@testable import Gateway
@testable import Simulator

@Suite(.slow) struct ShareKeyOrderScenarioTests {
    /// Has one batch, with a record for each key.
    private func queue(keys: [String], codec: CompressionCodec = .none, in cluster: ScriptedCluster) throws -> ScriptedWorker {
        try cluster.createQueue(records: 0, settings: ["share.ordering": "key"])
        var builder = RecordBatchBuilder()
        builder.options.codec = codec
        for (number, key) in keys.enumerated() {
            try builder.append(key: ByteBuffer(string: key), value: ByteBuffer(string: "\(number)"), timestamp: SimulatedClock.epoch)
        }
        let batch = AppendBatch(bytes: try builder.finish(), recordCount: Int32(keys.count), maxTimestamp: SimulatedClock.epoch)
        _ = try cluster.append(batch, on: 1).get()
        return try ScriptedWorker(cluster)
    }

    @Test(arguments: [CompressionCodec.none, .zstd]) func aResponseHasOnlyTheAcquiredRecords(codec: CompressionCodec) throws {
        let cluster = try ScriptedCluster(nodes: 1)
        let worker = try queue(keys: (0..<100).map { $0 < 50 ? "a" : "b" }, codec: codec, in: cluster)
        for expected: [Int64] in [[0, 50], [1, 51]] {
            let response = try worker.finish(worker.beginFetch())
            let batch = try RecordBatch(parsing: #require(response.topics.first?.partitions.first?.records))
            #expect(try batch.records(limit: 1 << 20).map(\.offset) == expected)
            #expect(response.offsets == expected)
            try worker.acknowledge(expected, .accept)
        }
    }

    @Test func aKeyThatReachesALimitIsReportedOnlyByItsOffset() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.shares.orderedRecordsMax = 4 }
        let worker = try queue(keys: Array(repeating: "busy", count: 10), in: cluster)
        #expect(try worker.fetch() == [0])
        try cluster.appendRecords(1)
        _ = worker.beginFetch()
        try cluster.run(until: "the log has the offset") { cluster.world.trace.recent.contains { $0.contains("the key of offset 0") } }
        #expect(!cluster.world.trace.recent.contains { $0.contains("unfinished records") && $0.contains("busy") })
        let node = try #require(cluster.node(1))
        let stall = { node.problems.all.first { $0.kind == .limitReached }?.text }
        #expect(HealthVerdict(node.gateway.health.facts).problems.map(\.kind).contains(.limitReached))
        #expect(stall()?.hasSuffix("the key of offset 0") == true)
        _ = try cluster.share(.delete(epoch: 2))
        #expect(stall() == nil)
    }

    @Test func theGapsInABacklogStopNewRecordsAtTheLimitUntilTheBacklogShrinks() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.shares.unfinishedRangesMax = 4 }
        let worker = try queue(keys: (0..<4).flatMap { ["busy", "other-\($0)"] }, in: cluster)
        try #require(try worker.fetch() == [0, 1, 3, 5, 7])
        try worker.acknowledge([1, 3, 5, 7], .accept)
        try cluster.appendRecords(1)
        #expect(try worker.fetch() == [])
        let node = try #require(cluster.node(1))
        try cluster.run(until: "the stall is reported") {
            node.problems.all.contains { $0.text.contains("unfinished-ranges-max") && $0.text.hasSuffix("the key of offset 0") }
        }
        try worker.acknowledge([0], .accept)
        #expect(try worker.fetch() + worker.fetch() == [2, 8])
    }

    @Test(arguments: ["key", "none"]) func anInterleavedBacklogStopsNoOtherKeyAndOutlivesItsLeader(laterOrdering: String) throws {
        let cluster = try ScriptedCluster(nodes: 3) {
            $0.limits.shares.unfinishedRangesMax = 16
            $0.limits.shares.orderedRecordsMax = 64
        }
        let worker = try queue(keys: (0..<40).flatMap { ["busy", "other-\($0)"] }, in: cluster)
        try worker.acknowledge(worker.fetch().filter { $0 != 0 }, .accept)
        try cluster.appendRecords(1)
        try #require(try worker.fetch() == [80])
        try worker.acknowledge([80], .accept)
        #expect(try cluster.share().lag == 40)
        try #require(cluster.core(1)?.engine.shares(of: cluster.partition)?.table.hasStoredBacklogs == true)
        let redrive = try cluster.share(.redrive(offsets: [40, 41], isDryRun: true, isForced: true))
        #expect(redrive.redriven == [.alreadyUnfinished, .redriven])

        try cluster.commit(.setGroupConfigs(group: "workers", [ConfigUpdate(name: "share.ordering", value: laterOrdering)]))
        cluster.kill(1)
        try cluster.run(for: .seconds(4))
        let leader = try #require(cluster.leader(among: [2, 3]))
        let successor = try ScriptedWorker(cluster, on: leader)
        var delivered: [Int64] = []
        for _ in 0..<50 {
            let offsets = try successor.fetch()
            if !offsets.isEmpty { try successor.acknowledge(offsets, .accept) }
            delivered += offsets
        }
        #expect(delivered == Array(stride(from: 0, to: 80, by: 2)))
        #expect(try cluster.share(on: leader).lag == 0)
    }

    @Test func aLocalRecordDoesNotOvertakeAnArchivedRetryOfItsKey() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let append = { (key: String) in
            let batch = KeyedBatch(changes: [.init(key: key, value: "v")], timestamp: SimulatedClock.epoch)
            _ = try cluster.append(batch.encoded, on: 1).get()
        }
        try cluster.commit(.setGroupConfigs(group: "workers", [ConfigUpdate(name: "share.ordering", value: "key")]))
        try append("a")
        try cluster.awaitManifest(end: 6)
        _ = try cluster.share(.initialize(epoch: 1, startOffset: 5))
        let worker = try ScriptedWorker(cluster)
        try #require(try worker.fetch() == [5])
        try cluster.dropLocalCopies()
        // The leader forgets the records that it has read.
        try cluster.run(for: .seconds(3))
        cluster.store.intercept { _ in .unavailable("it is down") }
        try worker.acknowledge([5], .release)
        for key in ["a", "b"] { try append(key) }
        #expect(try (0..<5).flatMap { _ in try worker.fetch() } == [7])
        try worker.acknowledge([7], .accept)
        cluster.store.intercept(nil)
        try cluster.run(for: .seconds(10))
        try #require(try worker.fetch() + worker.fetch() == [5])
        try worker.acknowledge([5], .accept)
        #expect(try worker.fetch() + worker.fetch() == [6])
    }

    /// Compares each delivery with a model of the queue.
    @Test(arguments: UInt64(1)...2) func orderHoldsThroughRedrivesResetsAndChangedSettings(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let keys = (0..<24).map { _ in random.chance(0.7) ? "a" : "b" }
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.shares.orderedRecordsMax = 16 }
        let worker = try queue(keys: keys, in: cluster)
        var (unfinished, held, failed) = (Set<Int64>(0..<24), [Int64](), [Int64]())
        var (isOrdered, redrives) = (true, 0)
        for step in 1...40 {
            if step % 5 == 0, let offset = failed.popLast() {
                try #require(try cluster.share(.redrive(offsets: [offset], isDryRun: false, isForced: false)).redriven == [.redriven])
                unfinished.insert(offset)
                redrives += 1
            }
            if step % 16 == 0 {
                _ = try cluster.share(.reset(epoch: Int64(step), startOffset: 2))
                (unfinished, held, failed) = (Set(2..<24), [], [])
            }
            if step % 8 == 6 || !isOrdered {
                isOrdered.toggle()
                try cluster.commit(
                    .setGroupConfigs(group: "workers", [ConfigUpdate(name: "share.ordering", value: isOrdered ? "key" : "none")]))
                try cluster.run(for: .milliseconds(20))
            }
            for offset in try worker.finish(worker.beginFetch(max: 3, waitMilliseconds: 20)).offsets {
                let ahead = held + unfinished.filter { $0 < offset }
                try #require(unfinished.contains(offset) && !held.contains(offset))
                try #require(!isOrdered || !ahead.contains { keys[Int($0)] == keys[Int(offset)] }, "step \(step), offset \(offset)")
                held.append(offset)
            }
            held.shuffle(using: &random)
            guard let offset = held.popLast() else { continue }
            try worker.acknowledge([offset], step % 2 == 0 ? .accept : .reject)
            unfinished.remove(offset)
            if step % 2 == 1 { failed.append(offset) }
        }
        #expect(redrives >= 5)
        #expect(try cluster.share().lag == Int64(unfinished.count))
    }
}
