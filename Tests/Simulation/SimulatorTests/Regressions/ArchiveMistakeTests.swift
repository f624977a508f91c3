import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct ArchiveMistakeTests {
    /// The former owner restarts after each of its first requests in turn.
    @Test(arguments: [0, 2, 4, 6, 8, 10, 14])
    func aFormerOwnerReclaimsItsArchiveAndBothHistoriesRemain(requestsBeforeRestart: Int) throws {
        let old = try ScriptedCluster.archiving { $0.keepInherited = .seconds(600) }
        try old.createPartition(on: [1])
        try old.archiveRecords(3)
        try old.dropLocalCopies()
        let new = try old.restored(limits: { $0.keepInherited = .seconds(600) })
        try new.awaitManifest(end: 3)
        try new.archiveRecords(3)
        try new.deleteRecords(before: 2)
        try new.run(for: .seconds(2))
        try #require(try old.flush().failing > 0 && old.problems(on: 1).contains(.archiveNotOwned))
        try old.appendRecords(1)
        try old.configure("archive.takeover.epoch", "2")
        let requests = old.recordRequests { number, _ in number < requestsBeforeRestart ? nil : .unavailable("it is away") }
        try old.run(until: "the store has failed") { requests.all.count > requestsBeforeRestart }
        _ = old.recordRequests { _, _ in nil }
        try old.restart()
        try old.awaitManifest(end: 4)
        try old.run(for: .seconds(1))
        #expect(try old.flush(id: 2).failing == 0 && old.problems(on: 1).isEmpty)
        #expect(try old.bucket.manifest(of: old.place)?.startOffset == 0)
        #expect(try old.absentObjects(ownerEpoch: 3).isEmpty && old.absentObjects(ownerEpoch: 2).isEmpty)
        #expect(try new.flush().failing > 0 && new.problems(on: 1) == [.archiveNotOwned])
    }

    @Test func aClusterThatNeverOwnedTheArchiveCannotReclaimIt() throws {
        let (owner, other) = (try ScriptedCluster.withArchivedRecords(), try ScriptedCluster.archiving(seed: 3))
        other.store.share(owner.bucket)
        try other.createPartition(on: [1])
        try other.configure("archive.takeover.epoch", "1")
        try other.run(for: .seconds(5))
        #expect(try ArchiveOwner.read(in: owner.bucket)?.epoch == 1 && other.problems(on: 1) == [.archiveNotOwned])
    }

    @Test func aPendingRestoreIsReportedAcrossARestartWithWhetherTheNodeSeesItsArchive() throws {
        let (old, new) = (try ScriptedCluster.withArchivedRecords(), try ScriptedCluster.archiving(seed: 3))
        let owner = try #require(try ArchiveOwner.read(in: old.bucket))
        try new.configure("archive.restore", "\(PendingRestore(id: 1, archiveID: owner.archiveID, isReadOnly: false))")
        try new.run(until: "the wrong prefix is reported") { Set(new.problems(on: 1)) == [.restoreIncomplete, .archiveMisplaced] }
        new.store.share(old.bucket)
        new.kill(1)
        new.start(1)
        try new.run(until: "only the restore is reported") { new.problems(on: 1) == [.restoreIncomplete] }
        try new.configure("archive.restore", nil)
        try new.run(until: "nothing is reported") { new.problems(on: 1).isEmpty }
    }

    /// The leader offers no snapshot while it keeps the entries. Its last record is not archived.
    @Test(arguments: [0, 1000])
    func aFollowerThatFilledUpDuringAnOutageOfTheStoreFreesItsDiskAfterwards(entriesKept: Int) throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3, entriesKept: entriesKept)
        try cluster.createPartition(on: [1, 2, 3], configs: ["local.retention.bytes": "-2", "segment.bytes": "200"])
        _ = cluster.recordRequests { _, _ in .unavailable("it is away") }
        try cluster.appendRecords(10)
        try cluster.run(for: .seconds(1))
        cluster.world.nodes[2].disk.fill(leaving: cluster.world.profile.limits.journal.freeBytesReserve * 3 / 4)
        // A node measures its disk when it starts.
        cluster.kill(3)
        cluster.start(3)
        try cluster.run(for: .seconds(3))
        try cluster.appendRecords(3)
        try cluster.run(for: .seconds(25))
        try #require(cluster.replica(on: 3)?.highWatermark == 10 && cluster.replica(on: 3)?.inspector.localStart == 0)
        let last = "/\(ManifestFile.digits(12, 20))-"
        _ = cluster.recordRequests { _, request in "\(request)".contains(last) ? .unavailable("it is away") : nil }
        _ = try cluster.flush()
        try cluster.awaitManifest(end: 12)
        try cluster.run(until: "the follower has caught up") { cluster.replica(on: 3)?.highWatermark == 13 }
        #expect(cluster.replica(on: 3)?.inspector.localStart ?? 0 >= 10 && cluster.replica(on: 3)?.logStart == 0)
    }
}
