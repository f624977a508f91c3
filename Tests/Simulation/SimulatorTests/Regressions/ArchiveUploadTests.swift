import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Storage
import TestTraits
import Testing

@testable import Replication
@testable import Simulator

/// When records are uploaded, and what that costs.
@Suite(.slow) struct ArchiveUploadTests {
    @Test func theDelayIsABoundAlthoughTheLeaderKeepsRestarting() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3) { ($0.objectBytesMax, $0.delayMax) = (1 << 20, .seconds(10)) }
        try cluster.createPartition(on: [1])
        // A recovery point would upload the record too. None can be taken while an archived partition has no leader.
        var offline = cluster.world.compacted
        offline.partitions = [PartitionRecord(group: RaftGroupID(cluster.partition.rawValue + 1), replicas: [NodeID(3)])]
        offline.configs["remote.storage.enable"] = "true"
        try cluster.commit(.createTopic(offline))
        try cluster.run(for: .seconds(3))
        cluster.isolate(3)
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(5))
        try #require(cluster.recordObjects.isEmpty, "the restart must come while the record waits")
        cluster.kill(1)
        cluster.start(1)
        try cluster.run(for: .seconds(5))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 1)
    }

    @Test func recordsWaitForTheDelayAndTheirAgeSurvivesAFailover() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3) { ($0.objectBytesMax, $0.delayMax) = (1 << 20, .seconds(10)) }
        try cluster.createPartition(on: [1, 2, 3])
        // The first recovery point uploads whatever is there.
        try cluster.run(for: .seconds(3))
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(5))
        #expect(cluster.recordObjects.isEmpty)
        try cluster.run(for: .seconds(5))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 1)
        _ = cluster.recordRequests { _, _ in .unavailable("it is away") }
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(6))
        // In a calm world, a killed node restarts at once and may win the election.
        cluster.world.queue.isCalm = false
        cluster.kill(1)
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let age = try #require(cluster.leader(among: [2, 3]).flatMap { cluster.replica(on: $0)?.archiveReport?.oldestWaiting })
        #expect(age >= .seconds(5) && age <= .seconds(8))
    }

    @Test func aFlushEndsWhenTheManifestHasEveryRecord() throws {
        let cluster = try ScriptedCluster.archiving { $0.objectBytesMax = 1 << 20 }
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(3)
        let progress = try cluster.flush()
        #expect(progress.waiting == 0 && progress.failing == 0 && progress.flushed == [cluster.partition])
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 3)
        #expect(try ClusterManifest.read(ownerEpoch: 1, in: cluster.bucket)?.topics.count == 1)
    }

    @Test func anUploadThatFailsAmongOthersLeavesNoGap() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let failed = Recorded<String>()
        let requests = cluster.recordRequests { _, request in
            guard case .write(let name) = request, name.contains("/00000000000000000006-"), failed.all.isEmpty else { return nil }
            failed.add(name)
            return .unavailable("it has too much to do")
        }
        try cluster.appendRecords(8)
        try cluster.awaitManifest(end: 13)
        let written = requests.all.compactMap { request -> Int64? in
            if case .write(let name) = request { cluster.place.parts(of: name)?.baseOffset } else { nil }
        }
        // A later object was under way when the request failed.
        #expect(try #require(written.firstIndex(of: 7)) < #require(written.lastIndex(of: 6)))
        #expect(cluster.recordObjects.count == 13)
    }

    @Test func smallObjectsAreMergedAndAnIdleClusterMakesNoRequestBetweenHeartbeats() throws {
        let cluster = try ScriptedCluster.archiving {
            ($0.objectBytesMax, $0.delayMax, $0.mergeObjectsMin) = (1 << 20, .milliseconds(100), 4)
        }
        try cluster.createPartition(on: [1])
        for end in Int64(1)...4 {
            try cluster.appendRecords(1)
            try cluster.awaitManifest(end: end)
        }
        try cluster.run(until: "one object is left") { cluster.recordObjects.count == 1 }
        let merged = try #require(try cluster.bucket.manifest(of: cluster.place)?.segments.first)
        #expect(try ArchiveObject(merged, of: cluster.place, in: cluster.bucket).segment.endOffset == 4 && cluster.bucket.violation == nil)
        try cluster.run(for: .seconds(90))
        let requests = cluster.recordRequests { _, _ in nil }
        try cluster.run(for: .seconds(900))
        #expect(requests.all.isEmpty)
    }

    @Test func aSnapshotForAFollowerWithAFullDiskLeavesOutTheArchivedRecords() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3], configs: ["local.retention.bytes": "-2"])
        cluster.kill(3)
        try cluster.run(for: .seconds(1))
        try cluster.appendRecords(10)
        try cluster.awaitManifest(end: 10)
        try cluster.run(for: .seconds(30))
        cluster.world.nodes[2].disk.fill(leaving: cluster.world.profile.limits.journal.freeBytesReserve / 2)
        cluster.start(3)
        try cluster.run(for: .seconds(25))
        cluster.world.nodes[2].disk.faults.capacity = .max
        try cluster.run(until: "the follower has caught up") { cluster.replica(on: 3)?.highWatermark == 10 }
        #expect(cluster.replica(on: 3)?.inspector.localStart == 10 && cluster.replica(on: 3)?.logStart == 0)
    }

    @Test func aFollowerWithAFullDiskDropsArchivedSegmentsAndCatchesUp() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3], configs: ["local.retention.bytes": "-2", "segment.bytes": "200"])
        try cluster.appendRecords(10)
        try cluster.awaitManifest(end: 10)
        try cluster.run(for: .seconds(1))
        let disk = cluster.world.nodes[2].disk
        disk.fill(leaving: cluster.world.profile.limits.journal.freeBytesReserve / 2)
        try cluster.run(until: "the follower has dropped its copies") { cluster.replica(on: 3)?.inspector.localStart == 10 }
        #expect(cluster.replica(on: 1)?.inspector.localStart == 0 && cluster.replica(on: 3)?.logStart == 0)
        // The leader's snapshot begins before the follower's log.
        try cluster.run(for: .seconds(1))
        cluster.isolate(3)
        cluster.world.nodes[2].disk.faults.capacity = .max
        try cluster.run(for: .seconds(1))
        try cluster.appendRecords(5)
        try cluster.run(for: .seconds(30))
        cluster.healNetwork()
        try cluster.run(until: "the follower has caught up") { cluster.replica(on: 3)?.highWatermark == 15 }
        try cluster.run(until: "it did so by a snapshot") { cluster.core(3)?.replication.tally.snapshotsInstalled ?? 0 > 0 }
        #expect(cluster.replica(on: 3)?.inspector.localStart == 15, "it does not fetch records that are archived")
        #expect(cluster.replica(on: 3)?.logStart == 0)
    }
}
