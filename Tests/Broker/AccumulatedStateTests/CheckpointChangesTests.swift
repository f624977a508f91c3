import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Raft
import Replication
import ShareDelivery
import SimulatedDisk
import Storage
import Synchronization
import TestTraits
import Testing
import TransactionCoordinator

/// Checkpoints that write only what has changed lose nothing.
struct CheckpointChangesTests {
    private static let kinds: [Leftover] = [.groups, .transactionalIDs, .producers, .shareGroups]

    /// The files that hold changes.
    private func files(of node: AgedNode) throws -> [String] {
        let disk = node.fixture.environment.disk
        return try ["coordinators", "partitions"].filter(disk.exists).flatMap { parent in
            try disk.list(parent).flatMap { child in
                try disk.list("\(parent)/\(child)").filter { $0 == "changes" || $0.hasPrefix("tables-") }.map { "\(parent)/\(child)/\($0)" }
            }
        }
    }

    /// Its last checkpoints have appended to a file, and have left a few changes in the manifest.
    private func makeNode(_ kind: Leftover) throws -> AgedNode {
        let node = try AgedNode(kind, count: 800)
        for count in [0, 250, 3] {
            try node.add(count)
            node.checkpoint()
        }
        try #require(try !files(of: node).isEmpty)
        return node
    }

    private func expectSameAfterRestart(_ node: AgedNode) throws {
        let (groups, transactions) = (node.groups?.groups, node.transactions?.transactions)
        let (producers, shares) = (node.producers, node.shares)
        try node.fixture.restart()
        let isSame = node.groups?.groups == groups && node.transactions?.transactions == transactions
        let isSameInPartition = node.producers == producers && node.shares == shares && producers != nil
        #expect(isSame && isSameInPartition)
    }

    @Test(.slow, arguments: kinds) func theStateSurvivesRestartsAndExpiry(kind: Leftover) throws {
        let node = try makeNode(kind)
        try expectSameAfterRestart(node)
        try node.add(100)
        node.checkpoint()
        try expectSameAfterRestart(node)
        #expect(node.remaining == 1153)
        try node.expireAll()
        node.checkpoint()
        try expectSameAfterRestart(node)
        #expect(node.remaining == 0)
        if kind == .producers { #expect(try files(of: node).isEmpty) }
    }

    @Test(.slow, arguments: [Leftover.groups, .producers]) func aPowerLossAtAnyStepOfACheckpointLosesNothing(kind: Leftover) throws {
        let node = try makeNode(kind)
        // The first amount is appended, and the second makes the checkpoint begin anew.
        for count in [60, 900] {
            try node.add(count)
            let disk = node.fixture.environment.simulatedDisk
            let (groups, producers) = (node.groups?.groups, node.producers)
            let copies = DiskCopies()
            disk.beforeOpening { _ in copies.add(disk.snapshot()) }
            node.checkpoint()
            disk.beforeOpening(nil)
            for copy in copies.all + [disk.snapshot()] {
                let restarted = try NodeFixture(on: copy)
                let isSame = restarted.cores.flatMap(\.gateway.coordinators.all).first?.image.groups == groups
                let isSameInPartition = restarted.cores.flatMap(\.engine.all).first?.state.committedProducers == producers
                #expect(isSame && isSameInPartition)
            }
        }
    }

    @Test func anAppendThatIsTornAtAnyByteLeavesTheEarlierFrames() throws {
        let (first, second) = (ByteBuffer(string: "first"), ByteBuffer(string: "second"))
        for length: Int64 in 13..<27 {
            let disk = SimulatedDisk(seed: 1)
            var file = ChangeFile(path: "changes")
            for frame in [first, second] { _ = try file.append(frame, on: disk) }
            try disk.open(file.path, .readWrite).truncate(to: length)
            // What a crash has not written may also read as zeros.
            if length % 2 == 1 { try disk.open(file.path, .readWrite).truncate(to: 100) }
            let left = try file.read(from: disk)
            _ = try file.append(first, on: disk)
            let continued = try file.read(from: disk)
            #expect(left == [first] && continued == [first, first])
        }
    }

    @Test(arguments: [Leftover.groups, .producers]) func aFileThatIsLostIsWrittenAgain(kind: Leftover) throws {
        let node = try makeNode(kind)
        for path in try files(of: node) { try node.fixture.environment.disk.remove(path) }
        try node.add(1)
        node.checkpoint()
        try expectSameAfterRestart(node)
    }

    @Test(arguments: [Leftover.groups, .producers]) func theScrubberReplacesADamagedFile(kind: Leftover) throws {
        let node = try makeNode(kind)
        for path in try files(of: node) { node.fixture.environment.simulatedDisk.damage(path, at: 50, xor: 1) }
        for _ in 0..<10 { node.wait(.seconds(30)) }
        try expectSameAfterRestart(node)
    }

    @Test func aPartitionWhoseFileIsDamagedDoesNotOpenWithFewerProducers() throws {
        let node = try makeNode(.producers)
        for path in try files(of: node) { node.fixture.environment.simulatedDisk.damage(path, at: 50, xor: 1) }
        try node.fixture.restart()
        #expect(node.partition == nil)
    }

    /// The node then treats it like any checkpoint that is older than the journal.
    @Test func aShardWhoseChangesAreDamagedFallsBackToItsImage() throws {
        let node = try makeNode(.groups)
        let disk = node.fixture.environment.simulatedDisk
        let shard = try #require(node.fixture.cores.flatMap(\.gateway.coordinators.all).first)
        for path in try files(of: node) { disk.damage(path, at: 50, xor: 1) }
        let (mark, image) = try #require(try GroupShard.readCheckpoint(of: shard.group, from: disk))
        #expect(mark.index < shard.replica.checkpointedIndex && image.groups.count == 800)
    }

    @Test func aWorkerThreadDecodesTheHeadOfALargeSnapshot() throws {
        let node = try makeNode(.producers)
        let partition = try #require(node.partition)
        let replica: Replica = partition.replica
        let mark = SnapshotMark(index: replica.applied, term: replica.term, configuration: replica.configuration)
        var isDecoded = false
        node.fixture.environment.reads.hold()
        replica.machine.decodeSnapshot(mark, partition.snapshot(at: mark)) { _ in isDecoded = true }
        node.pass(.zero)
        #expect(!isDecoded)
        node.fixture.environment.reads.release()
        node.pass(.zero)
        #expect(isDecoded)
    }

    @Test func onAFullDiskTheManifestNeedsRoomOnlyForTheChanges() throws {
        let node = try makeNode(.producers)
        // A new file is due, and does not fit.
        try node.add(600)
        let disk = node.fixture.environment.simulatedDisk
        let former = try files(of: node)
        let faults = disk.faults
        node.fixture.environment.background.hold()
        for core in node.fixture.cores { core.replication.checkpoint(core.engine.all.map(\.group)) }
        disk.fill(leaving: 70 << 10)
        node.fixture.environment.background.release()
        disk.faults = faults
        node.pass(.zero)
        #expect(try files(of: node) == former && node.partition?.replica.isCoveredByCheckpoint == true)
        try expectSameAfterRestart(node)
    }

    @Test(.slow, arguments: [Leftover.groups, .producers]) func theBytesWrittenForEachChangeStayFlat(kind: Leftover) throws {
        let node = try AgedNode(kind, count: 600)
        let whole = node.checkpoint()
        var bytes = 0
        for _ in 0..<60 {
            try node.add(30)
            bytes += node.checkpoint()
        }
        // Writing everything each time would take 150 times the first checkpoint.
        #expect(bytes < 20 * whole)
        #expect(try files(of: node).count <= 1)
        try expectSameAfterRestart(node)
    }
}

private final class DiskCopies: Sendable {
    private let disks = Mutex<[SimulatedDisk]>([])

    var all: [SimulatedDisk] { disks.withLock { $0 } }

    func add(_ disk: SimulatedDisk) { disks.withLock { $0.append(disk) } }
}
