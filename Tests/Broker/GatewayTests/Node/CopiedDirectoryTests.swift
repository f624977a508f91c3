import Coordination
import Environment
import Gateway
import Node
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import Testing
import TransactionCoordinator

/// Nodes that start from copies of their files: backups, and moves to new disks.
@Suite struct CopiedDirectoryTests {
    private static let single = Result { try SmallCluster.prepare(nodes: 1) }
    private static let three = Result { try SmallCluster.prepare(nodes: 3) }
    private static let all = SmallCluster.early + SmallCluster.late

    /// A healthy cluster that has all records.
    private func running(nodes: Int) throws -> SmallCluster {
        let disks = try (nodes == 1 ? Self.single : Self.three).get()
        let cluster = SmallCluster(disks.latest, at: disks.now)
        try cluster.start()
        return cluster
    }

    // MARK: - A single node

    @Test(arguments: [true, false]) func aSingleNodeNoticesItsBackupOnce(hasBirthTimes: Bool) throws {
        let cluster = try running(nodes: 1)
        try cluster.restart(1) { $0.inodes?.hasBirthTimes = hasBirthTimes }
        try #require(cluster.restoredNodes == [])
        try cluster.move(1)
        try cluster.start()
        try cluster.expectRestore(with: Self.all)

        let time = cluster.fixture.members[1]?.node.restores.restoredAt
        try cluster.fixture.advance(by: .seconds(1))
        try cluster.restart(1) { _ in }
        #expect(cluster.fixture.members[1]?.node.restores.restoredAt == time)
    }

    @Test(arguments: [true, false]) func neitherNewOwnersNorNewInodeNumbersAreACopy(hasBirthTimes: Bool) throws {
        let cluster = try running(nodes: 1)
        try cluster.restart(1) { $0.inodes?.hasBirthTimes = hasBirthTimes }
        try cluster.restart(1) { $0.inodes?.ownerChanges += 1 }
        try cluster.restart(1) { $0.inodes?.renumberings += 1 }
        #expect(cluster.restoredNodes == [])

        // Only birth times tell both at once from a copy. A false alarm loses nothing.
        for _ in 0..<2 {
            try cluster.restart(1) { disk in
                disk.inodes?.ownerChanges += 1
                disk.inodes?.renumberings += 1
            }
        }
        #expect(cluster.restoredNodes == (hasBirthTimes ? [] : [1]))
        #expect(try cluster.consume(on: 1) == Self.all)
    }

    @Test(arguments: [true, false], [true, false])
    func aBackupThatIsUnpackedOverTheFilesIsNoticed(hasBirthTimes: Bool, stopsCleanly: Bool) throws {
        let cluster = try running(nodes: 1)
        try cluster.restart(1) { $0.inodes?.hasBirthTimes = hasBirthTimes }
        let saved = try #require(try cluster.disk(of: 1).contents("fingerprint", max: .max))
        if !stopsCleanly {
            for _ in 0..<3 { try cluster.fixture.advance(by: .seconds(20)) }
            DataDirectoryWatch(try #require(cluster.fixture.members[1]).node).check()
        }
        try cluster.fixture.stop(1, checkpoints: stopsCleanly)
        let disk = try cluster.disk(of: 1)
        let before = try disk.identity(ofFile: "fingerprint")
        let file = try disk.open("fingerprint", .readWrite)
        try file.truncate(to: 0)
        try saved.withUnsafeBytes { try file.write(at: 0, [$0]) }
        try #require(try disk.identity(ofFile: "fingerprint") == before)
        try cluster.start()
        #expect(cluster.restoredNodes == [1])
    }

    @Test func aDirectoryOfAnEarlierReleaseGetsAFingerprint() throws {
        let cluster = try running(nodes: 1)
        try cluster.restart(1) { try $0.remove("fingerprint") }
        #expect(cluster.restoredNodes == [])
        try cluster.move(1, checkpoints: false)
        try cluster.start()
        #expect(cluster.restoredNodes == [1])
    }

    @Test func aNodeThatCannotSaveTheNoticeNoticesTheCopyAgain() throws {
        let cluster = try running(nodes: 1)
        try cluster.move(1)
        try cluster.disk(of: 1).faults.unwritable = [RestoreNotice.path]
        try cluster.start()
        #expect(cluster.restoredNodes == [1])
        try cluster.restart(1) { $0.faults = .none }
        #expect(cluster.restoredNodes == [1])
    }

    // MARK: - A cluster

    @Test(arguments: [true, false]) func nodesThatMoveOneAfterTheOtherAreConfirmed(stopsCleanly: Bool) throws {
        let cluster = try running(nodes: 3)
        for id in cluster.ids {
            try cluster.move(id, checkpoints: stopsCleanly)
            try cluster.startAll()
            try #require(cluster.fixture.members[id]?.node.restores.awaitsConfirmation == true)
            try cluster.start()
            #expect(cluster.fixture.members[id]?.node.history.lossCount == 0)
        }
        #expect(cluster.restoredNodes == [])
        try cluster.fixture.stop(1)
        try cluster.startAll()
        #expect(cluster.fixture.members[1]?.node.restores.awaitsConfirmation == false)
    }

    @Test func aMovedNodeThatStartsFirstWaitsForItsPeers() throws {
        let cluster = try running(nodes: 3)
        try cluster.move(1)
        for id in [2, 3] as [Int32] { try cluster.fixture.stop(id) }
        try cluster.fixture.start(1)
        try cluster.fixture.advance(by: .seconds(10))
        try cluster.fixture.stop(1, checkpoints: false)
        try cluster.startAll()
        try #require(cluster.fixture.members[1]?.node.restores.awaitsConfirmation == true)
        try cluster.start()
        #expect(cluster.restoredNodes == [])
    }

    @Test func aPeerStillProvesThatOneBackupIsOutdated() throws {
        let cluster = try running(nodes: 3)
        try cluster.fixture.stop(3)
        cluster.fixture.disks[3] = try Self.three.get().backup[3]?.copyFiles()
        try cluster.start()
        #expect(cluster.fixture.members[3]?.node.history.loss == .proven && cluster.restoredNodes == [])
        try cluster.fixture.advance(by: .seconds(1))
        #expect(try cluster.consume(on: 3) == Self.all)
    }

    @Test(arguments: [0, 2] as [Int32]) func copiesOfAllNodesContinueFromTheNewest(outdated: Int32) throws {
        let disks = try Self.three.get()
        var copies = disks.latest
        for id in copies.keys where id <= outdated { copies[id] = disks.backup[id] }
        let cluster = SmallCluster(copies.mapValues { $0.copyFiles() }, at: disks.now)
        try cluster.start()
        try cluster.expectRestore(with: Self.all)
    }

    @Test(arguments: [true, false]) func aPeerThatWasDownBeforeTheBackupsDoesNotConfirmThem(startTogether: Bool) throws {
        let cluster = try running(nodes: 3)
        try cluster.fixture.stop(3)
        try cluster.fixture.advance(by: .seconds(5))
        for id in [1, 2] as [Int32] { try cluster.move(id) }
        if !startTogether {
            for id in [1, 3] as [Int32] { try cluster.fixture.start(id) }
            try cluster.fixture.advance(by: .seconds(10))
        }
        try cluster.start()
        #expect(cluster.restoredNodes == [1, 2])
        #expect(try cluster.consume(on: 3) == Self.all)
    }

    @Test func aPeerThatHasKeptRunningConfirmsAMoveAlone() throws {
        let cluster = try running(nodes: 3)
        try cluster.fixture.stop(3)
        try cluster.move(1)
        try cluster.fixture.start(1)
        try cluster.fixture.advance(by: .seconds(10))
        #expect(cluster.restoredNodes == [] && cluster.leader != nil)
    }

    @Test func restoredNodesConfirmNoLateOneEvenAfterARestart() throws {
        let disks = try Self.three.get()
        let cluster = SmallCluster(disks.latest.mapValues { $0.copyFiles() }, at: disks.now)
        for id in [1, 2] as [Int32] { try cluster.fixture.start(id) }
        try cluster.fixture.advance(by: .seconds(10))
        try #require(cluster.restoredNodes == [1, 2])
        #expect(cluster.leader == nil && cluster.messages.contains { $0.text.contains("start node 3") })
        for id in [1, 2] as [Int32] { try cluster.fixture.stop(id, checkpoints: false) }
        try cluster.start()
        try cluster.expectRestore(with: Self.all)
    }
}

extension SmallCluster {
    /// The running nodes that have a restore notice from this test.
    fileprivate var restoredNodes: [Int32] { ids.filter { Self.isRecent(fixture.members[$0]?.node.restores.restoredAt) } }

    private static let firstTime = WallTime(milliseconds: 1_700_000_000_000)

    private static func isRecent(_ time: WallTime?) -> Bool { time.map { $0 >= firstTime } ?? false }

    fileprivate func start() throws {
        try startAll()
        try awaitHealth()
        // Until the nodes have saved what they remember of each other.
        if ids.count > 1 { try fixture.advance(by: .seconds(3)) }
    }

    fileprivate func restart(_ id: Int32, after change: (SimulatedDisk) throws -> Void) throws {
        try fixture.stop(id)
        try change(try disk(of: id))
        try start()
    }

    /// Stops a node, and replaces its disk with a copy of its files.
    fileprivate func move(_ id: Int32, checkpoints: Bool = true) throws {
        try fixture.stop(id, checkpoints: checkpoints)
        fixture.disks[id] = try disk(of: id).copyFiles()
    }

    fileprivate func expectRestore(with records: [String]) throws {
        #expect(restoredNodes == ids)
        try write("new")
        try fixture.advance(by: .seconds(1))
        for id in ids {
            #expect(try #require(replica(on: id)).term > Term(afterLossAt: Self.firstTime))
            #expect(try consume(on: id) == records + ["new"])
            let shards = try #require(fixture.members[id]).cores.flatMap { $0.gateway.transactions.all }
            #expect(!shards.isEmpty && shards.allSatisfy { Self.isRecent($0.logic.recoveryFence.restoredAt) })
        }
    }
}
