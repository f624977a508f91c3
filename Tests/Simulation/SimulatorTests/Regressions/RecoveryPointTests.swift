import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import NIOCore
import Node
import Storage
import TestTraits
import Testing
import TransactionCoordinator

@testable import Simulator

/// When the controller takes recovery points, and what depends on them. `scripts/mutants` shows that they are consistent.
@Suite(.slow) struct RecoveryPointTests {
    private static let copies = ManifestCopies.names(of: RecoveryPoint.file(ownerEpoch: 1).name)

    /// One node, whose every batch becomes an object at once. It returns after the first recovery point.
    private func cluster(interval: Duration, configs: [String: String] = [:]) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 1) { profile in
            (profile.traffic.isArchived, profile.traffic.shrinksArchiveLimits) = (true, false)
            profile.limits.archive.auditInterval = .seconds(30)
            (profile.limits.archive.objectBytesMax, profile.limits.archive.delayMax) = (1, interval)
        }
        cluster.world.queue.isCalm = true
        try cluster.run(until: "the feature level is the newest") { cluster.metadata(on: 1)?.featureLevel == FeatureLevel.known.upperBound }
        try cluster.createPartition(on: [1], configs: configs)
        try cluster.run(until: "the first recovery point is published") { ends(of: cluster) == [0] }
        return cluster
    }

    private func ends(of cluster: ScriptedCluster) -> [Int64]? {
        (try? ArchiveInventory(reading: cluster.bucket))?.points.first?.topics.first?.ends
    }

    private func isStalled(_ cluster: ScriptedCluster) -> Bool {
        cluster.node(1)?.problems.all.contains { $0.kind == .recoveryPointStalled } ?? false
    }

    @Test func anIdleClusterDoesNotRewriteItsPoint() throws {
        let cluster = try cluster(interval: .seconds(2))
        try cluster.appendRecords(3)
        try cluster.run(until: "the point covers the records") { ends(of: cluster) == [3] }
        let requests = cluster.recordRequests { _, _ in nil }
        try cluster.run(for: .seconds(10))
        #expect(!requests.all.contains(.write(Self.copies[0])))
    }

    @Test func aPointThatCannotBePublishedIsAHealthProblem() throws {
        let cluster = try cluster(interval: .seconds(2))
        cluster.store.intercept { $0 == .write(Self.copies[0]) ? .refused("no") : nil }
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(310))
        #expect(isStalled(cluster) && ends(of: cluster) == [0])
        cluster.store.intercept(nil)
        try cluster.run(until: "the point is published, and the problem is gone") { ends(of: cluster) == [1] && !isStalled(cluster) }
    }

    @Test(arguments: [1, 2]) func anIdleClusterReplacesLostCopiesOfItsPoint(count: Int) throws {
        let cluster = try cluster(interval: .seconds(2))
        try cluster.run(for: .seconds(5))
        for name in Self.copies.prefix(count) { cluster.bucket.lose(name) }
        #expect((ends(of: cluster) == nil) == (count == 2))
        try cluster.run(for: .seconds(35))
        #expect(Self.copies.allSatisfy { cluster.bucket.objects[$0] != nil } && ends(of: cluster) == [0])
    }

    @Test func aDeposedControllerCannotBringBackAnOlderPoint() throws {
        let (bucket, file, now) = (SimulatedBucket([:]), RecoveryPoint.file(ownerEpoch: 1), WallTime(milliseconds: 0))
        var (older, newer) = (RecoveryPoint(), RecoveryPoint())
        (older.takenAt, newer.takenAt, newer.clusterID) = (1, 2, "c")
        #expect(try file.read(in: bucket) == .absent)
        try older.publish(ownerEpoch: 1, term: 1, at: now, in: bucket)
        let late = try bucket.read(Self.copies[0])
        try newer.publish(ownerEpoch: 1, term: 2, at: now, in: bucket)
        #expect(throws: ArchiveObjectError.self) { try older.publish(ownerEpoch: 1, term: 1, at: now, in: bucket) }
        bucket.replace(Self.copies[0], late)
        #expect(try file.read(in: bucket) == .intact(newer.encoded, isWhole: false))
        bucket.lose(Self.copies[1])
        #expect(try file.read(in: bucket) == .lost(note: "c"))
    }

    @Test func aHandoverSurvivesEncodingAndNoBytesCrashItsDecoder() throws {
        var (handover, offsets) = (Handover(), Handover.TopicOffsets())
        offsets.newest = [.init(group: "g", topic: "t", offsets: [.init(partition: 1, offset: 5, metadata: "m")])]
        offsets.losses = ["lost"]
        (handover.topics, handover.manifestEpochs) = (["a": offsets, "b": .init()], [3, 1])
        #expect(try Handover(decoding: handover.encoded) == handover)
        var (random, rejected) = (SeededRandom(seed: 1), 0)
        let body = Array(handover.encoded.readableBytesView)
        for _ in 0..<1000 {
            var bytes = Array(body.prefix(random.chance(0.2) ? Int.random(in: 1...body.count, using: &random) : body.count))
            bytes[Int.random(in: bytes.indices, using: &random)] = UInt8.random(in: 0...255, using: &random)
            do { _ = try Handover(decoding: ByteBuffer(bytes: bytes)) } catch { rejected += 1 }
        }
        #expect((1..<1000).contains(rejected))
    }

    /// A restore would drop the second value of the key, so the first must stay.
    @Test func transactionsAfterThePointReplaceNoArchivedRecord() throws {
        let configs = ["cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"]
        let cluster = try cluster(interval: .seconds(40), configs: configs)
        let producer = ProducerIdentity(id: 7, epoch: 0)
        for number in 1...2 as ClosedRange<UInt64> {
            let batch = KeyedBatch(
                changes: [.init(key: "key", value: "\(number)")], timestamp: SimulatedClock.epoch, producer: producer,
                sequence: Int32(number) - 1, transaction: number)
            _ = try cluster.append(batch.encoded, on: 1).get()
            let commit = TransactionEnd(producerID: producer.id, producerEpoch: 0, commits: true, serial: number, coordinatorEpoch: 0)
            try cluster.perform(on: 1) { $0.engine.endTransaction(commit, in: cluster.partition, done: $1) }.get()
        }
        try cluster.run(for: .seconds(10))
        #expect(ends(of: cluster) == [0])
        #expect(cluster.replica(on: 1)?.state.archive.cleanedUpTo == 0)
        try cluster.run(until: "the next point lets the compaction go on") { cluster.replica(on: 1)?.state.archive.cleanedUpTo == 4 }
    }
}
