import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import RecordLog
import Storage
import TestTraits
import Testing
import TieredStorage

@testable import Simulator

/// Clusters that are started from a backup of the owner's data.
@Suite(.slow) struct ArchiveBackupTests {
    /// Two runs of one seed and one script end with the same disks, so the second is a backup of the first. It is not running yet.
    private func originalAndBackup(
        mergesFrom: Int = 32, script: (ScriptedCluster) throws -> Void = { _ in }
    ) throws -> (ScriptedCluster, ScriptedCluster) {
        let both = try (0..<2).map { _ in
            let cluster = try ScriptedCluster.archiving { limits in
                (limits.objectBytesMax, limits.mergeObjectsMin, limits.keepInherited) = (1 << 20, mergesFrom, .seconds(600))
            }
            try cluster.createPartition(on: [1], configs: ["retention.ms": "-1", "retention.bytes": "-1"])
            try cluster.archiveRecords(3)
            try script(cluster)
            _ = try cluster.flush()
            return cluster
        }
        try #require(both[0].bucket.objects == both[1].bucket.objects)
        both[1].store.share(both[0].bucket)
        return (both[0], both[1])
    }

    /// Gives the copy reasons to upload and to delete.
    private func work(in copy: ScriptedCluster) throws {
        try copy.restart()
        try copy.appendRecords(1)
        try copy.deleteRecords(before: 2)
        try copy.run(for: .seconds(3))
    }

    @Test func aBackupWritesAndDeletesNothingOnceTheOriginalHasRunAgain() throws {
        let (original, copy) = try originalAndBackup()
        try original.configure("log.retention.ms", "-1")
        try original.run(for: .seconds(2))
        let before = original.bucket.objects
        try work(in: copy)
        #expect(try copy.flush(id: 2).failing > 0 && copy.problems(on: 1) == [.archiveAhead])
        try copy.commit(.deleteTopic(id: copy.world.topics[0].id))
        try copy.run(for: .seconds(2))
        #expect(original.bucket.objects == before)
        try original.archiveRecords(1)
        #expect(original.problems(on: 1).isEmpty)
    }

    /// The original has taken no recovery point since the backup, so the mark is the same.
    @Test func aBackupNoticesObjectsThatWereUploadedSince() throws {
        let (original, copy) = try originalAndBackup()
        try original.archiveRecords(2)
        let before = original.bucket.objects
        try work(in: copy)
        #expect(copy.problems(on: 1) == [.archiveAhead])
        // The cluster remembers it, although the partition's own records now pass those in the archive.
        try copy.appendRecords(5)
        try copy.deleteRecords(before: 9)
        try copy.restart()
        try copy.run(for: .seconds(3))
        #expect(copy.problems(on: 1) == [.archiveAhead] && original.bucket.objects == before)
    }

    @Test func aBackupOfTheLatestStateContinuesAndStopsTheOriginal() throws {
        let (original, copy) = try originalAndBackup()
        try copy.restart()
        try copy.archiveRecords(1)
        #expect(try copy.flush(id: 2).failing == 0 && copy.problems(on: 1).isEmpty)
        let before = original.bucket.objects
        try work(in: original)
        #expect(original.problems(on: 1) == [.archiveAhead] && original.bucket.objects == before)
    }

    @Test func aTakeoverContinuesFromTheBackupAndKeepsWhatTheOriginalHasArchived() throws {
        let (original, copy) = try originalAndBackup()
        // Both get the same leader epoch, and therefore the same name for different records.
        try original.restart()
        try original.archiveRecords(2)
        let objects = original.bucket.objects.filter { $0.key.contains("topics/") }
        try copy.restart()
        _ = try copy.append(.record(sequence: 0), on: 1).get()
        try copy.run(until: "the copy reports it") { copy.problems(on: 1) == [.archiveAhead] }
        try copy.configure("archive.takeover.epoch", "1")
        try copy.run(until: "the copy owns the archive") { copy.problems(on: 1).isEmpty }
        copy.replica(on: 1)?.archiver?.flush(through: 4)
        try copy.awaitManifest(end: 4)
        try copy.run(for: .seconds(2))
        #expect(try ArchiveOwner.read(in: copy.bucket)?.epoch == 2 && copy.absentObjects(ownerEpoch: 2).isEmpty)
        #expect(objects.allSatisfy { copy.bucket.objects[$0.key] == $0.value })
        #expect(try original.flush(id: 2).failing > 0)
        try original.run(until: "the original reports it") { original.problems(on: 1) == [.archiveAhead] }
    }

    @Test func aTakeoverAdoptsTheObjectsIntoWhichItsOwnWereMerged() throws {
        let (original, copy) = try originalAndBackup(mergesFrom: 4) { try $0.dropLocalCopies() }
        let (place, bucket) = (original.place, original.bucket)
        // What a merge after the backup leaves.
        let stored = try #require(try bucket.manifest(of: place))
        var batches = ByteBuffer()
        for segment in stored.segments { batches.writeImmutableBuffer(try ArchiveObject(segment, of: place, in: bucket).batches) }
        let merged = try ArchiveObject(batches, of: place, ArchivedTopic(), epoch: 5, compacted: (0, 1))
        for name in original.recordObjects { bucket.lose(name) }
        bucket.replace(place.name(of: merged.segment), merged.content)
        let newer = PartitionManifest(startOffset: 0, segments: [merged.segment], leaderEpoch: 5, writtenAt: stored.writtenAt)
        try PartitionManifestWriter(place, ownerEpoch: 1, pageObjects: 2).write(newer, sequence: 100, to: bucket)
        try copy.restart()
        try copy.run(until: "the copy reports it") { copy.problems(on: 1) == [.archiveAhead] }
        try copy.configure("archive.takeover.epoch", "1")
        try copy.awaitManifest(end: 3)
        try copy.run(for: .seconds(2))
        #expect(try bucket.manifest(of: place)?.segments == [merged.segment] && copy.problems(on: 1).isEmpty)
    }

    @Test func aNodeThatHasMissedAMarkDoesNotStopTheCluster() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3) { ($0.auditInterval, $0.ownerCheckAgeMax) = (.seconds(1), .zero) }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.archiveRecords(1)
        cluster.isolate(1)
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let leader = try #require(cluster.leader(among: [2, 3]))
        _ = try cluster.append(.record(), on: leader).get()
        try cluster.run(for: .seconds(4))
        try #require(
            cluster.metadata(on: 1).flatMap { ArchiveMark(in: $0) } != cluster.metadata(on: leader).flatMap { ArchiveMark(in: $0) })
        cluster.healNetwork()
        try cluster.run(for: .seconds(4))
        #expect(
            try cluster.bucket.manifest(of: cluster.place)?.endOffset == 2
                && cluster.nodeIDs.allSatisfy { cluster.problems(on: $0).isEmpty })
    }
}
