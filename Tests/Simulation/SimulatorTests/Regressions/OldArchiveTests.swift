import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import SimulatedDisk
import Storage
import TestTraits
import Testing
import TieredStorage

@testable import Simulator

/// What accumulates in tiered storage costs neither turns nor checkpoints, and leaves nothing behind.
@Suite struct OldArchiveTests {
    private struct Cost {
        /// By phase, the most objects that one turn has unpacked.
        var longestTurns: [Int] = []
        var checkpointBytes: Int64 = 0
    }

    private func cost(objects: Int64) throws -> Cost {
        let cluster = try ScriptedCluster.archiving { ($0.manifestPageObjects, $0.mergeObjectsMin, $0.removalsMax) = (4, 2, 4) }
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(Int(objects))
        try cluster.awaitManifest(end: objects)
        try cluster.dropLocalCopies()
        _ = try cluster.checkpoint()
        let list = try #require(cluster.replica(on: 1)).state.archive.segments
        #expect(list.pages(upTo: .max).count { !list.needsRead(for: $0.baseOffset) } <= 6, "old pages are only on the disk")
        var cost = Cost()
        func measure(until isDone: () throws -> Bool) throws { cost.longestTurns.append(try cluster.longestTurn(until: isDone)) }

        for count in 1...Int64(8) {
            try cluster.appendRecords(1)
            try cluster.awaitManifest(end: objects + count)
            cost.checkpointBytes += try cluster.checkpoint()
        }
        let end = objects + 9
        _ = try cluster.beginAppend(.record(), on: 1)
        try measure { cluster.replica(on: 1)?.archiver?.manifestEnd == end }

        cluster.kill(1)
        cluster.start(1)
        _ = try cluster.longestTurn { cluster.replica(on: 1) != nil }
        try #require(cluster.replica(on: 1)?.inspector.isOpenedFromPages == true)
        // This includes the new leader's listing, its audit and its search for small objects.
        let audited = cluster.world.queue.now + 65_000_000_000
        try measure { cluster.world.queue.now > audited }
        try #require(cluster.replica(on: 1)?.archiver?.manifestEnd == end)

        for kind: OffsetQuery.Kind in [.atOrAfter(timestamp: 0), .maxTimestamp] {
            let steps = ObjectListSteps()
            let found = try ObjectListSteps.$current.withValue(steps) {
                try cluster.begin(on: 1) { $0.engine.offset(OffsetQuery(kind), in: cluster.partition, done: $1) }
            }
            cost.longestTurns.append(max(steps.take(), try cluster.longestTurn { found.result != nil }))
            #expect(try found.result?.get().offset == 0)
        }

        // The leader fails during the mass expiry, and its successor deletes the rest.
        let expiry = MetadataCommand.setTopicConfigs(topic: cluster.world.topics[0].id, [ConfigUpdate(name: "retention.ms", value: "1")])
        try cluster.commit(expiry)
        try measure { cluster.recordObjects.count < end - 8 }
        cluster.kill(1)
        try #require(cluster.recordObjects.count > objects / 2)
        cluster.start(1)
        try measure { cluster.recordObjects.isEmpty }
        return cost
    }

    @Test(.slow) func tenTimesTheObjectsCostATurnOrACheckpointAtMostHalfMore() throws {
        let small = try cost(objects: 48)
        let large = try cost(objects: 480)
        #expect(zip(small.longestTurns, large.longestTurns).allSatisfy { 2 * $1 <= 3 * max($0, 4) }, "\(small), \(large)")
        #expect(2 * large.checkpointBytes <= 3 * small.checkpointBytes, "\(small), \(large)")
    }

    @Test func theOnlyReplicaRebuildsLostPagesFromTheArchive() throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(20)
        try cluster.awaitManifest(end: 20)
        try cluster.dropLocalCopies()
        _ = try cluster.checkpoint()
        let (disk, directory) = (cluster.world.nodes[0].disk, "partitions/\(cluster.partition)")
        let pages = try disk.list(directory).filter { $0.contains(".page") }
        for name in pages { try disk.remove("\(directory)/\(name)") }
        try #require(cluster.replica(on: 1)?.inspector.replicatedState == nil)
        let read: Result<ReadOutcome, StorageError> = try cluster.perform(on: 1) { core, done in
            core.engine.read(ReadRequest(offset: 8, bytesMax: 1, atLeastOneBatch: true), from: cluster.partition, done: done)
        }
        #expect(throws: StorageError.self) { try read.get() }
        try cluster.run(for: .seconds(5))
        #expect(try disk.list(directory).filter { $0.contains(".page") } == pages && cluster.node(1)?.problems.all.isEmpty == true)
        try cluster.restart()
        #expect(try cluster.replica(on: 1)?.state.archive.segments.objects().count == 20)
    }

    /// After a small deletion, only the next checkpoint needs a lost page. A larger one needs it itself, and halts the replica.
    @Test(arguments: [3, 5, 9] as [Int64]) func pagesThatADeletionFindsLostAreRebuiltAndWrittenAgain(start: Int64) throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(20)
        try cluster.awaitManifest(end: 20)
        try cluster.dropLocalCopies()
        _ = try cluster.checkpoint()
        let (disk, directory) = (cluster.world.nodes[0].disk, "partitions/\(cluster.partition)")
        let pages = try disk.list(directory).filter { $0.contains(".page") }
        for name in pages { try disk.remove("\(directory)/\(name)") }
        let _: ScriptedCluster.Pending<Result<Int64, StorageError>> = try cluster.begin(on: 1) { core, done in
            core.engine.deleteRecords(before: start, in: cluster.partition, done: done)
        }
        try cluster.run(until: "the records are deleted") { cluster.replica(on: 1)?.logStart == start }
        _ = try cluster.checkpoint()
        try cluster.run(for: .seconds(5))
        #expect(cluster.node(1)?.problems.all.isEmpty == true)
        try cluster.restart()
        #expect(try cluster.replica(on: 1)?.state.archive.segments.objects().map(\.baseOffset) == Array(start..<20))
    }

    @Test(.slow) func theFilesOfTheGroupsThatARecoveryHasLostAreKept() throws {
        let cluster = try ScriptedCluster.archiving {
            ($0.delayMax, $0.keepInherited, $0.auditInterval) = (.seconds(1), .seconds(120), .seconds(5))
        }
        try cluster.createPartition(on: [1])
        try cluster.commitOffset(of: "live")
        let term = Term(afterLossAt: try #require(cluster.node(1)).environment.clock.wallTime)
        let _: Void = try cluster.perform(on: 1) { core, done in
            done(_ = core.replication.replica(RaftGroupID(1))?.renewLeadership(after: term))
        }
        try cluster.run(until: "the shard has the term of a recovery") {
            cluster.core(1)?.replication.replica(RaftGroupID(1))?.term ?? .zero > term
        }
        try cluster.run(for: .seconds(5))
        let lost = "groups/lost.json"
        cluster.bucket.replace(lost, .init(string: "{}"))
        _ = try OffsetFileIndex(shard: 1, ownerEpoch: 1).add([lost], checking: nil, at: WallTime(milliseconds: 0), in: cluster.bucket)
        try cluster.run(for: .seconds(30))
        #expect(cluster.bucket.objects[lost] != nil)
        try cluster.run(for: .seconds(400))
        #expect(cluster.bucket.list("groups/", after: nil) == ["groups/live.json"])
    }

    /// Node 3 gets a snapshot from evicted pages, and later loses both files of all its own.
    @Test(.slow) func aReplicaThatLosesItsPagesGoesOfflineAndARestartRepairsIt() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        cluster.kill(3)
        try cluster.appendRecords(20)
        try cluster.awaitManifest(end: 20)
        try cluster.dropLocalCopies()
        _ = try cluster.checkpoint()
        try #require(cluster.replica(on: 1)?.state.archive.segments.needsRead(for: 8) == true)
        cluster.start(3)
        try cluster.appendRecords(1)
        try cluster.run(until: "node 3 has caught up") { cluster.replica(on: 3)?.state.archive.endOffset == 21 }
        try cluster.appendRecords(1)
        try cluster.run(until: "node 3 has pages") { cluster.replica(on: 3)?.state.archive.endOffset == 22 }
        _ = try cluster.checkpoint(on: 3)

        let (disk, directory) = (cluster.world.nodes[2].disk, "partitions/\(cluster.partition)")
        for name in try disk.list(directory) where name.contains(".page") { try disk.remove("\(directory)/\(name)") }
        // Otherwise the node would rebuild the pages.
        cluster.store.intercept { request in
            if case .read = request { .unavailable("the store is down") } else { nil }
        }
        try cluster.deleteRecords(before: 9)
        try cluster.run(until: "node 3 names the remedy") {
            cluster.node(3)?.problems.all.contains { $0.text.contains(".page") && $0.remedy.contains("restart this node") } == true
        }
        cluster.kill(3)
        cluster.store.intercept { _ in nil }
        cluster.start(3)
        try cluster.run(until: "node 3 is repaired") {
            cluster.replica(on: 3)?.logStart == 9 && cluster.node(3)?.problems.all.isEmpty == true
        }
        #expect(try cluster.replica(on: 3)?.state.archive.segments.objects().map(\.baseOffset) == Array(9..<22))
    }

    /// The coordinator is killed before each of its requests in turn.
    @Test(.slow, arguments: [false, true]) func aFailedCoordinatorLeavesNoFileOfADeletedGroup(failsWhileCreating: Bool) throws {
        let foreign = "groups/of-an-earlier-cluster.json"
        for passing in 0... {
            let cluster = try ScriptedCluster.archiving { $0.delayMax = .seconds(1) }
            try cluster.createPartition(on: [1])
            cluster.bucket.replace(foreign, .init(string: "{}"))
            func files() -> [String] { cluster.bucket.list("groups/", after: nil) }
            func deleteGroups() throws { _ = try cluster.ask(DeleteGroupsRequest.with { $0.groupsNames = ["a", "b"] }) }
            let writes = Recorded<SimulatedStore.Request>()
            func limitWrites() {
                cluster.store.intercept { request in
                    switch request {
                    case .write(let name), .remove(let name):
                        guard name.hasPrefix("groups/") || name.contains("offset-files/") else { return nil }
                        writes.add(request)
                        return writes.all.count > passing ? .unavailable("the node is dead") : nil
                    case .read, .list: return nil
                    }
                }
            }

            if failsWhileCreating { limitWrites() }
            for group in ["a", "b", "live"] { try cluster.commitOffset(of: group) }
            try cluster.run(for: .seconds(5))
            if !failsWhileCreating { limitWrites() }
            let isInterrupted = writes.all.count > passing
            try deleteGroups()
            if !failsWhileCreating { try cluster.run(for: .seconds(5)) }
            cluster.kill(1)
            cluster.store.intercept { _ in nil }
            cluster.start(1)
            try cluster.run(until: "only the deleted groups' files are gone") { files() == ["groups/live.json", foreign] }
            try cluster.run(for: .seconds(5))
            let index = OffsetFileIndex(shard: 1, ownerEpoch: 1)
            #expect(try index.names(in: cluster.bucket) == ["groups/live.json"] && files() == ["groups/live.json", foreign])
            if failsWhileCreating ? !isInterrupted : writes.all.count <= passing { return #expect(passing > 5) }
        }
    }
}

extension ScriptedCluster {
    /// - Returns: the most objects that one turn has unpacked. Worker threads do not count.
    fileprivate func longestTurn(until isDone: () throws -> Bool) throws -> Int {
        let steps = ObjectListSteps()
        let end = world.queue.now + 120_000_000_000
        var longest = 0
        while try !isDone() {
            let event = try #require(world.queue.next(before: end))
            ObjectListSteps.$current.withValue(steps) { world.handle(event) }
            let count = steps.take()
            switch event {
            case .turn, .deadline: longest = max(longest, count)
            default: break
            }
        }
        try run(for: .zero)
        return longest
    }

    /// - Returns: the size of the partition's manifest, and of the pages that the checkpoint has added.
    fileprivate func checkpoint(on id: Int = 1) throws -> Int64 {
        let disk = world.nodes[id - 1].disk
        let directory = "partitions/\(partition)"
        let before = Set(try disk.list(directory))
        let _: Void = try perform(on: id) { core, done in done(core.replication.checkpoint([partition], always: true)) }
        try run(until: "the checkpoint has ended") { core(id)?.replication.groupsToCheckpoint.contains(partition) == false }
        let written = try disk.list(directory).filter { $0 == "manifest" || $0.contains(".page") && !before.contains($0) }
        return try written.reduce(0) { try $0 + disk.open("\(directory)/\($1)", .read).size() }
    }

    fileprivate func ask<Message: RequestMessage>(_ request: Message) throws -> Message.Response {
        let link = try connect(to: 1)
        let pending = Pending<Message.Response>()
        link.ask(request, 2...2, world) { response, _ in pending.result = response }
        link.flush(world)
        try run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result)
    }

    fileprivate func commitOffset(of group: String) throws {
        var commit = OffsetCommitRequest()
        (commit.groupId, commit.generationIdOrMemberEpoch) = (group, -1)
        commit.topics = [.with { ($0.name, $0.partitions) = (world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        try #require(try ask(commit).topics.first?.partitions.first?.errorCode == ErrorCode.none)
    }
}
