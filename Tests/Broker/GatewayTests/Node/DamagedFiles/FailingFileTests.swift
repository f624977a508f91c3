import Environment
import Node
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import TestTraits
import Testing

@testable import Storage

/// Files that fail while a node runs, and damage to several files at once.
@Suite struct FailingFileTests {
    private static let records = SmallCluster.early + SmallCluster.late

    private func start(nodes: Int32, damage: (Int32, SimulatedDisk) throws -> Void = { _, _ in }) throws -> SmallCluster {
        let disks = try SmallCluster.prepare(nodes: nodes)
        let cluster = SmallCluster(disks.latest, at: disks.now) {
            $0.limits.journal.segmentBytes = 32 << 10
            $0.limits.journal.uncheckpointedBytesMax = 32 << 10
            $0.limits.journal.totalBytesMax = 128 << 10
            $0.limits.journal.reappendBytesMax = 0
        }
        for id in cluster.ids { try damage(id, cluster.disk(of: id)) }
        try cluster.startAll()
        return cluster
    }

    private func journalBytes(on id: Int32, of cluster: SmallCluster) throws -> Int64 {
        let disk = try cluster.disk(of: id)
        return try disk.list("journal").filter { $0.hasPrefix("0") }.reduce(0) { try $0 + disk.open("journal/\($1)", .read).size() }
    }

    /// Fills the journal several times over with the entries of the group coordinator.
    private func commitOften(in cluster: SmallCluster) throws {
        for number in 0..<150 { try cluster.commit(Int64(number), group: String(repeating: "g", count: 4000)) }
    }

    /// The journal acts on its limit only every 16 flushes, so its size varies. One that is pinned grows by 600 kB in each round.
    private func expectBoundedJournal(in cluster: SmallCluster) throws {
        var sizes: [Int64] = []
        for _ in 0..<6 {
            try commitOften(in: cluster)
            sizes.append(try journalBytes(on: 1, of: cluster))
        }
        #expect(sizes.allSatisfy { $0 < sizes[0] + 300_000 }, "\(sizes)")
    }

    // MARK: - Checkpoints

    @Test(.slow, arguments: [1, 3] as [Int32], [true, false])
    func aReplicaWhoseCheckpointsFailIsOfflineUntilOneSucceeds(nodes: Int32, isKilled: Bool) throws {
        let cluster = try start(nodes: nodes)
        try cluster.awaitHealth()
        try cluster.write("acknowledged")
        try cluster.disk(of: 1).faults.unwritable = [SmallCluster.directory]
        try commitOften(in: cluster)
        try cluster.fixture.advance(by: .seconds(5))
        #expect(cluster.messages.map(\.node) == [1])
        #expect(cluster.messages.first?.text.contains("partition t-0 is offline (its checkpoints keep failing") == true)
        #expect(try cluster.tryWrite("meanwhile") == (nodes == 3))
        try expectBoundedJournal(in: cluster)

        if isKilled { try cluster.restart(1, checkpoints: false) }
        try cluster.disk(of: 1).faults = .none
        try cluster.awaitHealth()
        try cluster.write("afterwards")
        try cluster.fixture.advance(by: .seconds(2))
        #expect(try cluster.consume(on: 1) == Self.records + ["acknowledged"] + (nodes == 3 ? ["meanwhile"] : []) + ["afterwards"])
    }

    @Test func oneFailedCheckpointTakesNoReplicaOffline() throws {
        let cluster = try start(nodes: 1)
        try cluster.awaitHealth()
        try cluster.disk(of: 1).faults.unwritable = [SmallCluster.directory]
        cluster.checkpoint()
        #expect(cluster.replica(on: 1)?.hasFailedCheckpoint == true && cluster.replica(on: 1)?.halt == nil)
        try cluster.disk(of: 1).faults = .none
        try cluster.fixture.run(until: "the checkpoint is repeated") { cluster.replica(on: 1)?.isCoveredByCheckpoint == true }
    }

    @Test(.slow) func metadataWhoseCheckpointsFailDoesNotPinTheJournal() throws {
        let cluster = try start(nodes: 1) { _, disk in disk.faults.unwritable = ["metadata"] }
        try cluster.awaitHealth()
        for _ in 0..<2 { try commitOften(in: cluster) }
        try #require(cluster.replica(of: .metadata, on: 1)?.hasFailedCheckpoint == true)
        try expectBoundedJournal(in: cluster)
        try cluster.disk(of: 1).faults = .none
        try cluster.fixture.run(until: "the checkpoint is repeated") { cluster.replica(of: .metadata, on: 1)?.hasFailedCheckpoint == false }
    }

    // MARK: - The data directory

    /// - Returns: why the node has stopped.
    private func watch(_ cluster: SmallCluster, checks: Int) throws -> String? {
        let watch = DataDirectoryWatch(try #require(cluster.fixture.members[1]).node)
        for _ in 0..<checks where cluster.fixture.members[1] != nil {
            watch.check()
            try cluster.fixture.advance(by: DataDirectoryWatch.interval)
        }
        return cluster.fixture.stopReasons[1]
    }

    @Test func aNodeStopsWhenItsDirectoryIsEmptiedAndLeavesItEmpty() throws {
        let cluster = try start(nodes: 1)
        try cluster.awaitHealth()
        #expect(try watch(cluster, checks: 5) == nil)
        try cluster.disk(of: 1).removeTree("")
        #expect(try watch(cluster, checks: 1)?.contains("[data_removed]") == true)
        #expect(try cluster.disk(of: 1).list("") == [])
    }

    @Test func aNodeWithoutItsJournalSavesItsRecordsBeforeItStops() throws {
        let cluster = try start(nodes: 1)
        try cluster.awaitHealth()
        try cluster.disk(of: 1).removeTree("journal")
        #expect(try watch(cluster, checks: 2) != nil)
        cluster.fixture.acceptingLoss = [1]
        try cluster.startAll()
        try cluster.awaitHealth()
        #expect(try cluster.consume(on: 1) == Self.records)
    }

    @Test func anIdleNodeStopsOnAReadOnlyFileSystem() throws {
        let cluster = try start(nodes: 1)
        try cluster.awaitHealth()
        try cluster.disk(of: 1).faults.unwritable = ["identity"]
        #expect(try watch(cluster, checks: 5) == nil, "the permissions of one file say nothing about the others")
        try cluster.disk(of: 1).faults.isReadOnly = true
        #expect(try watch(cluster, checks: 3)?.contains("[unusable_file]") == true)
    }

    @Test func aValidIdentityFileFromABackupReplacesTheCopy() throws {
        let environment = NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin)
        for number in [0x1111_1111, 0x2222_2222] as [UInt64] {
            let identity = ClusterIdentity(number: number, founders: [VoterID(node: NodeID(1), directory: 1)])
            try identity.write(to: environment.disk)
            try IdentityCopies(environment).reconcile()
            try environment.disk.remove("cluster")
            try IdentityCopies(environment).reconcile()
            #expect(try ClusterIdentity.read(environment.disk) == identity)
        }
    }

    // MARK: - Manifests

    @Test func theReplicaWithTheMostRecordsRebuildsTheManifestWhoeverHasTheFlag() throws {
        let cluster = try start(nodes: 3) { id, disk in
            try disk.removeTree(SmallCluster.directory + (id == 1 ? "" : "/manifest"))
            if id == 2 { try disk.remove(SmallCluster.directory + "/00000000000000000000.log") }
        }
        cluster.fixture.acceptingLoss = [1, 2]
        for id in [1, 2] as [Int32] { try cluster.restart(id) }
        try cluster.fixture.advance(by: .seconds(15))
        #expect(cluster.leader == nil)
        #expect(cluster.messages.filter { $0.text.contains("data directory of node 3") }.map(\.node) == [1, 2])
        cluster.fixture.acceptingLoss = [3]
        try cluster.restart(3)
        try cluster.awaitHealth()
        for id in cluster.ids { #expect(try cluster.consume(on: id) == Self.records) }
    }

    @Test func noManifestIsRebuiltWhileAReplicaIsDown() throws {
        let cluster = try start(nodes: 3) { id, disk in if id != 3 { try disk.remove(SmallCluster.directory + "/manifest") } }
        for id in cluster.ids { try cluster.fixture.stop(id, checkpoints: false) }
        cluster.fixture.acceptingLoss = [1, 2]
        for id in [1, 2] as [Int32] { try cluster.fixture.start(id) }
        try cluster.fixture.advance(by: .seconds(15))
        #expect(cluster.engine(on: 1) == nil && cluster.engine(on: 2) == nil)
        try cluster.startAll()
        try cluster.awaitHealth()
        for id in cluster.ids { #expect(try cluster.consume(on: id) == Self.records) }
    }

    @Test func aManifestIsRebuiltAlthoughAnotherReplicaHasLostItsDisk() throws {
        let cluster = try start(nodes: 3) { _, disk in try disk.remove(SmallCluster.directory + "/manifest") }
        try cluster.fixture.stop(3)
        try cluster.fixture.startEmpty(3)
        try cluster.fixture.advance(by: .seconds(5))
        cluster.fixture.acceptingLoss = [1]
        try cluster.restart(1)
        try cluster.awaitHealth()
        for id in cluster.ids { #expect(try cluster.consume(on: id) == Self.records) }
    }

    @Test(arguments: [true, false])
    func aRebuildUsesTheBatchesAfterADamagedHeaderAndNeverWritesToTheKeptFile(isBadBlock: Bool) throws {
        let cluster = try start(nodes: 1)
        try cluster.awaitHealth()
        let values = (0..<8).map { "record \($0) " + String(repeating: "x", count: 9000) }
        for value in values { try cluster.write(value) }
        try cluster.fixture.stop(1)
        let disk = try cluster.disk(of: 1)
        let segment = SmallCluster.directory + "/" + (try #require(try disk.list(SmallCluster.directory).last { $0.hasSuffix(".log") }))
        // The batch's header has 61 bytes, and 10 bytes of the record precede its value.
        let magic = try disk.position(of: "record 3", in: segment) - 71 + 16
        disk.damage(segment, at: magic, xor: 1)
        let before = try disk.contents(segment, max: .max)
        if isBadBlock { disk.failReads(of: magic..<magic + 1, in: segment, failures: .max) }
        try disk.remove(SmallCluster.directory + "/manifest")
        cluster.fixture.acceptingLoss = [1]
        try cluster.startAll()
        try cluster.fixture.run(until: "the partition has a leader") { cluster.leader != nil }
        cluster.fixture.acceptingLoss = []
        try cluster.restart(1)
        try cluster.fixture.run(until: "the partition has a leader") { cluster.leader != nil }
        try cluster.write("afterwards")

        try cluster.disk(of: 1).recoverFlakySectors()
        #expect(try cluster.disk(of: 1).contents(segment + ".damaged", max: .max) == before)
        let log = try #require(cluster.leader?.partition(SmallCluster.partition))
        #expect(
            log.highWatermark == Int64(3 * SmallCluster.early.count + SmallCluster.late.count + values.count + 1), "no offset is reused")
        // A bad block also holds the end of the previous batch.
        if !isBadBlock { #expect(try cluster.consume(on: 1) == Self.records + values.filter { $0 != values[3] } + ["afterwards"]) }
    }
}
