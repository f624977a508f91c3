import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import NIOCore
import Storage
import TestTraits
import Testing

@testable import Simulator

/// The objects that a cluster keeps for a while although it no longer uses them.
@Suite(.slow) struct ArchiveKeepingTests {
    private let keep: Duration = .seconds(12)

    private func earlierManifest(in cluster: ScriptedCluster) throws -> PartitionManifest? {
        try PartitionManifest.read(cluster.place, ownerEpoch: 1, in: cluster.bucket)
    }

    @Test func aRestoreThatSkippedAGapCanBeRepeatedWhenTheObjectIsBack() throws {
        let old = try ScriptedCluster.withArchivedRecords()
        let (objects, hidden) = (old.recordObjects, old.recordObjects[3])
        let content = try old.bucket.read(hidden)
        old.bucket.lose(hidden)
        let hasty = try old.restored(limits: { $0.keepInherited = keep }, origin: { $0.skipsGaps = true })
        try hasty.awaitManifest(end: 5)
        try hasty.archiveRecords(1)
        // The next leader knows the time only from the manifest.
        try hasty.restart()
        try hasty.run(for: .seconds(2))
        try #require(hasty.replica(on: 1)?.logStart == 4)
        old.bucket.replace(hidden, content)
        #expect(try Set(objects).isSubset(of: old.recordObjects) && earlierManifest(in: old) != nil)
        let careful = try old.restored(seed: 6, origin: { ($0.ownerEpoch, $0.epoch) = (1, 3000) })
        try careful.awaitManifest(end: 5)
        #expect(careful.replica(on: 1)?.logStart == 0 && careful.problems(on: 1).isEmpty)
    }

    @Test(arguments: [true, false])
    func inheritedObjectsAreDeletedOnlyAfterTheirTime(deletesTopic: Bool) throws {
        let old = try ScriptedCluster.withArchivedRecords()
        let objects = old.recordObjects
        let new = try old.restored(limits: { $0.keepInherited = keep })
        try new.awaitManifest(end: 5)
        try new.archiveRecords(1)
        if deletesTopic { try new.commit(.deleteTopic(id: new.world.topics[0].id)) } else { try new.deleteRecords(before: 6) }
        try new.run(for: .seconds(4))
        // The new cluster's own object does not wait, unless the whole topic does.
        #expect(Array(old.recordObjects.prefix(5)) == objects && old.recordObjects.count == (deletesTopic ? 6 : 5))
        #expect(try earlierManifest(in: old)?.segments.count == 5)
        try new.run(for: keep)
        #expect(try old.recordObjects.isEmpty && earlierManifest(in: old) == nil && old.bucket.violation == nil)
    }

    private func merging() throws -> (ScriptedCluster, inputs: [String]) {
        let cluster = try ScriptedCluster.archiving {
            ($0.objectBytesMax, $0.mergeObjectsMin, $0.keepReplaced) = (1 << 20, 3, keep)
        }
        try cluster.createPartition(on: [1], configs: ["retention.ms": "-1", "retention.bytes": "-1"])
        try cluster.archiveRecords(2)
        let inputs = cluster.recordObjects
        try cluster.archiveRecords(1)
        try cluster.run(for: .seconds(3))
        try #require(try cluster.bucket.manifest(of: cluster.place)?.segments.count == 1)
        return (cluster, inputs)
    }

    @Test func mergedObjectsStayForReadersOfAnEarlierManifest() throws {
        let (cluster, inputs) = try merging()
        #expect(Set(inputs).isSubset(of: cluster.recordObjects))
        try cluster.run(for: keep)
        #expect(cluster.recordObjects.count == 1)
    }

    @Test func mergedObjectsGoWithTheirRecords() throws {
        let (cluster, inputs) = try merging()
        try cluster.deleteRecords(before: 1)
        try cluster.run(for: .seconds(2))
        #expect(inputs.map { cluster.recordObjects.contains($0) } == [false, true])
    }

    @Test func mergedObjectsAreDeletedAlthoughNoLeaderStaysForLongEnough() throws {
        let (cluster, _) = try merging()
        for _ in 0..<5 {
            try cluster.restart()
            try cluster.run(for: keep * 0.6)
        }
        #expect(cluster.recordObjects.count == 1)
    }
}
