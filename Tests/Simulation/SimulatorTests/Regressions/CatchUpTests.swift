import ClusterMetadata
import Environment
import Raft
import TestTraits
import Testing

@testable import Node
@testable import Replication
@testable import Simulator

/// Replicas that are behind their leader.
@Suite(.slow) struct CatchUpTests {
    /// The former leader cannot open its replica, so it starts no election, and it is back before its silence is noticed.
    @Test func aSleepingPartitionElectsALeaderAfterAQuickRestartWithoutItsManifest() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(until: "the followers sleep") { [2, 3].allSatisfy { cluster.replica(on: $0)?.replica.raft.isQuiescent ?? false } }
        cluster.world.end(0, power: true)
        let disk = cluster.world.nodes[0].disk
        try disk.createDirectory("partitions/\(cluster.partition)")
        try disk.open("partitions/\(cluster.partition)/manifest", .create).truncate(to: 1)
        cluster.start(1)
        try #require(cluster.replica(on: 1) == nil)
        try cluster.run(until: "another replica leads") { cluster.leader(among: [2, 3]) != nil }
    }

    /// The node is killed after it has installed a snapshot, and before its journal records that. Random runs almost never get there.
    @Test func aRestartDropsTheEntriesThatConflictWithAnInstalledSnapshot() throws {
        let cluster = try ScriptedCluster(nodes: 3) {
            $0.limits.raft.appliedEntriesKept = 0
            $0.syncMax = .milliseconds(50)
        }
        try cluster.createPartition(on: [1, 2, 3])
        try #require(try cluster.append(.record(), on: 1) == .success(0))
        let deposed: Replica = try #require(cluster.replica(on: 1)).replica
        cluster.isolate(1)
        for _ in 0..<20 { _ = try cluster.beginAppend(.record(), on: 1) }
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let leader = try #require(cluster.leader(among: [2, 3]))
        try #require(try cluster.append(.record(), on: leader) == .success(1))
        try cluster.run(for: .seconds(5))
        let stale = deposed.raft.last

        cluster.healNetwork()
        try cluster.run(until: "node 1 has installed a snapshot") { deposed.checkpointed.term > stale.term }
        let mark = deposed.checkpointed
        try #require(stale.index > mark.index)
        cluster.kill(1)
        cluster.start(1)
        try cluster.run(until: "node 1 has the committed records") { cluster.replica(on: 1)?.highWatermark == 2 }
        #expect(try #require(cluster.replica(on: 1)).replica.raft.last.term >= mark.term)
    }

    /// The snapshot takes many round trips, and the leader commits several entries during each snapshot.
    @Test func aMemberCatchesUpWithOneImageWhileTheLeaderKeepsWriting() throws {
        let cluster = try ScriptedCluster(nodes: 3) {
            ($0.limits.raft.appliedEntriesKept, $0.limits.snapshots.pieceBytesMax) = (0, 20)
        }
        try cluster.createPartition(on: [1, 2])
        func write(_ times: Int) throws {
            for number in 0..<times {
                try cluster.commit(.setBrokerConfigs(node: NodeID(1), [ConfigUpdate(name: "log.retention.bytes", value: "\(number)")]))
            }
        }
        cluster.kill(3)
        try cluster.run(for: .seconds(1))
        try write(5)
        let before = cluster.world.coverage[.metadataCaughtUpBySnapshot] ?? 0
        cluster.start(3)
        try write(600)
        let snapshots = (cluster.world.coverage[.metadataCaughtUpBySnapshot] ?? 0) - before
        try #require(snapshots > 0)
        #expect(snapshots <= 2, "\(snapshots) snapshots")
    }

    /// The health verdict counts a partition as fully replicated until its current leader reports otherwise.
    @Test func aNewLeaderReportsAMissingReplicaAtOnce() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        func missing(accordingTo leader: Int32) -> [NodeID]? {
            cluster.node(2)?.gateway.liveCluster.sync.lacking(cluster.partition, ledBy: NodeID(leader))
        }
        cluster.kill(3)
        try cluster.run(until: "the first leader reports the missing replica") { missing(accordingTo: 1) == [NodeID(3)] }
        // Every node has just had a round, because a node went down. The next one is a second away.
        try cluster.run(for: .milliseconds(300))

        let (core, successor) = (try #require(cluster.core(1)), try #require(cluster.node(2)).identity.voter)
        let replica = try #require(core.replication.replica(cluster.partition))
        try replica.raft.transferLeadership(to: successor)
        core.replication.markDirty(replica)
        cluster.world.nodes[0].alive?.environment.cores.wake(core: 0)
        try cluster.run(until: "node 2 leads") { cluster.leader(among: [2]) == 2 }
        try cluster.run(for: .milliseconds(5))
        #expect(missing(accordingTo: 2) == [NodeID(3)])
    }
}
