import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import NIOCore
import Node
import Storage
import TestTraits
import Testing
import TieredStorage

@testable import Simulator

/// A copy of a running owner has its id, its mark and all that it has archived. Only the owner's heartbeat tells them apart.
@Suite(.slow) struct ArchiveCopyTests {
    private func owner(nodes: Int = 1, keepsDeleted: Duration = .zero) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster.archiving(nodes: nodes) { ($0.heartbeatInterval, $0.keepReplaced) = (.seconds(10), keepsDeleted) }
        try cluster.createPartition(on: Array(1...nodes), configs: ["retention.ms": "-1", "retention.bytes": "-1"])
        try cluster.archiveRecords(3)
        try cluster.run(for: .seconds(15))
        return cluster
    }

    /// Two runs of one seed and one script end with the same disks. The second cluster is stopped.
    private func originalAndCopy(nodes: Int = 1, keepsDeleted: Duration = .zero) throws -> (ScriptedCluster, ScriptedCluster) {
        let (original, copy) = (try owner(nodes: nodes, keepsDeleted: keepsDeleted), try owner(nodes: nodes, keepsDeleted: keepsDeleted))
        try #require(original.bucket.objects == copy.bucket.objects)
        for id in copy.nodeIDs { copy.kill(id) }
        copy.store.share(original.bucket)
        return (original, copy)
    }

    private func run(_ clusters: ScriptedCluster..., for seconds: Int) throws {
        for _ in 0..<4 * seconds {
            for cluster in clusters { try cluster.run(for: .milliseconds(250)) }
        }
    }

    @Test(arguments: [1, 3]) func aCopyOfARunningClusterOnlyReadsAndSaysSo(nodes: Int) throws {
        let (original, copy) = try originalAndCopy(nodes: nodes)
        let requests = copy.recordRequests { _, _ in nil }
        try copy.startAll()
        let leader = try #require(copy.leader(among: copy.nodeIDs))
        #expect(try copy.append(.record(), on: leader) == .success(3), "clients do not wait")
        try copy.commit(.deleteTopic(id: copy.world.topics[0].id))
        try run(original, copy, for: 40)
        #expect(copy.nodeIDs.allSatisfy { copy.problems(on: $0) == [.archiveAhead] })
        // It remains a copy when the original stops, and through its own restart.
        for id in copy.nodeIDs { copy.kill(id) }
        for id in copy.nodeIDs { copy.start(id) }
        try copy.run(for: .seconds(40))
        #expect(copy.problems(on: 1) == [.archiveAhead] && !requests.all.contains(where: \.isChange))
        try original.archiveRecords(1)
        #expect(original.nodeIDs.allSatisfy { original.problems(on: $0).isEmpty })
    }

    @Test func aCopyThatStartsWhileTheStoreIsDownStillFindsTheOriginal() throws {
        let (original, copy) = try originalAndCopy()
        for cluster in [original, copy] { cluster.store.intercept { _ in .unavailable("it is away") } }
        try copy.startAll()
        try copy.appendRecords(1)
        try run(original, copy, for: 60)
        original.store.intercept(nil)
        let requests = copy.recordRequests { _, _ in nil }
        try run(original, copy, for: 60)
        #expect(copy.problems(on: 1) == [.archiveAhead] && !requests.all.contains(where: \.isChange))
    }

    @Test(arguments: [1, 3]) func aClusterWhoseOriginalIsGoneContinuesAfterTheWait(nodes: Int) throws {
        let (_, copy) = try originalAndCopy(nodes: nodes)
        let requests = copy.recordRequests { _, _ in nil }
        try copy.startAll()
        _ = try copy.append(.record(), on: try #require(copy.leader(among: copy.nodeIDs))).get()
        try copy.run(for: .seconds(15))
        #expect(!requests.all.contains(where: \.isChange) && copy.nodeIDs.allSatisfy { copy.problems(on: $0).isEmpty })
        try copy.run(for: .seconds(15))
        #expect(try copy.bucket.manifest(of: copy.place)?.endOffset == 4 && copy.nodeIDs.allSatisfy { copy.problems(on: $0).isEmpty })
    }

    @Test func theLateHeartbeatOfTheLastProcessIsNoCopy() throws {
        let cluster = try owner()
        try cluster.restart()
        try cluster.run(for: .seconds(5))
        try OwnerHeartbeat(writtenAt: WallTime(milliseconds: 1), interval: .seconds(10)).write(ownerEpoch: 1, to: cluster.bucket)
        try cluster.archiveRecords(1)
        #expect(cluster.problems(on: 1).isEmpty)
    }

    @Test func aRollingRestartMakesNoNodeWait() throws {
        let cluster = try owner(nodes: 3)
        for id in cluster.nodeIDs {
            cluster.kill(id)
            cluster.start(id)
            try cluster.run(for: .seconds(3))
            #expect(cluster.node(id)?.gateway.archive.store?.standing == .owned(epoch: 1))
        }
    }

    @Test func aSingleNodeThatHasAnnouncedItsStopDoesNotWait() throws {
        let cluster = try owner()
        let failures = Recorded<String?>()
        cluster.node(1)?.gateway.archive.announceStop { failures.add($0) }
        try cluster.run(until: "the stop is announced") { failures.all == [nil] }
        try cluster.restart()
        try cluster.run(for: .seconds(2))
        #expect(try OwnerHeartbeat.read(ownerEpoch: 1, in: cluster.bucket)?.interval == .seconds(10))
    }

    /// The original stalls for so long that the copy cannot tell the drill from a recovery.
    @Test func theOriginalGetsBackATopicThatAMistakenOwnerHasDeleted() throws {
        let (original, copy) = try originalAndCopy(keepsDeleted: .seconds(600))
        let objects = original.recordObjects
        try copy.startAll()
        try copy.commit(.deleteTopic(id: copy.world.topics[0].id))
        try copy.run(for: .seconds(60))
        copy.kill(1)
        try original.run(until: "the original reports it") { original.problems(on: 1) == [.archiveAhead] }
        try original.configure("archive.takeover.epoch", "1")
        try original.run(for: .seconds(700))
        #expect(try original.recordObjects == objects && original.problems(on: 1).isEmpty && original.absentObjects(ownerEpoch: 2).isEmpty)
    }

    @Test func theObjectsOfADeletedTopicStayForTheirTimeThroughRestarts() throws {
        let cluster = try owner(keepsDeleted: .seconds(300))
        let objects = cluster.recordObjects
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        for _ in 0..<2 {
            try cluster.run(for: .seconds(140))
            cluster.kill(1)
            cluster.start(1)
        }
        try cluster.run(for: .seconds(15))
        #expect(cluster.recordObjects == objects && !objects.isEmpty)
        try cluster.run(for: .seconds(30))
        #expect(cluster.recordObjects.isEmpty)
    }
}

extension ScriptedCluster {
    fileprivate func startAll() throws {
        for id in nodeIDs { start(id) }
        try run(until: "the nodes serve") { leader(among: nodeIDs) != nil && nodeIDs.allSatisfy { node($0)?.isReady == true } }
    }
}

extension SimulatedStore.Request {
    fileprivate var isChange: Bool {
        switch self {
        case .write, .remove: true
        case .read, .list: false
        }
    }
}
