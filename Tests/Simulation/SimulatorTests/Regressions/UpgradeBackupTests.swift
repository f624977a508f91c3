import ClusterMetadata
import Environment
import Node
import Raft
import Replication
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// A backup from before the upgrade to ``FeatureLevel/journalWitnesses`` does not know that its peers can check it.
@Suite(.slow) struct UpgradeBackupTests {
    @Test(arguments: UInt64(1)...20) func aBackupFormsNoMajorityWithALaggingNode(seed: UInt64) throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: seed)
        let restored: SimulatedNode = cluster.world.nodes[2]
        let backup: SimulatedDisk = try backUpAndUpgrade(cluster)
        cluster.isolate(2)
        try #require(try cluster.append(.record(), on: 1) == .success(0))
        cluster.kill(1)
        cluster.kill(3)
        try cluster.run(for: .seconds(2) + .milliseconds(seed * 37))
        HistoryFaults.rollBack(restored, to: backup, in: cluster.world)
        cluster.healNetwork()
        cluster.start(3)
        try cluster.run(for: .seconds(5))
        #expect(cluster.leader(among: [2, 3]) == nil)

        cluster.start(1)
        try cluster.run(until: "the backup is repaired") { HistoryFaults.isIntact(restored) && cluster.leader(among: [1]) == 1 }
        #expect(try cluster.append(.record(), on: 1) == .success(1))
    }

    @Test func aWitnessThatNeverReportsDoesNotStallTheOtherNodes() throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: 1)
        for id in [1, 3] { cluster.start(id) }
        cluster.node(1)?.announced(FeatureLevel.known.lowerBound, by: cluster.world.nodes[1].voter)
        try cluster.run(for: .seconds(5))
        let leader: Int = try #require(cluster.leader(among: [1, 3]))
        #expect(try cluster.append(.record(), on: leader) == .success(0))
    }

    @Test(arguments: UInt64(1)...10) func aBackupFollowsNoLeaderBeforeItIsChecked(seed: UInt64) throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: seed)
        let backup: SimulatedDisk = try backUpAndUpgrade(cluster)
        cluster.kill(3)
        try cluster.run(for: .seconds(2) + .milliseconds(seed * 37))
        HistoryFaults.rollBack(cluster.world.nodes[2], to: backup, in: cluster.world)
        cluster.start(3)
        var hasReport: Bool { cluster.node(3)?.history.ledger.current.isWitnessed == true }
        try cluster.run(until: "the node hears from a peer") {
            hasReport || cluster.node(3)?.history.loss == .proven || cluster.core(3)?.replication.replica(.metadata)?.leader != nil
        }
        #expect(hasReport)
    }

    /// - Returns: node 3's disk from before the upgrade.
    private func backUpAndUpgrade(_ cluster: ScriptedCluster) throws -> SimulatedDisk {
        let backup: SimulatedDisk = cluster.world.nodes[2].disk.snapshot()
        for id in cluster.nodeIDs { cluster.start(id) }
        try cluster.run(until: "the first node leads") { cluster.leader(among: [1]) == 1 && cluster.replica(on: 3) != nil }
        try cluster.run(until: "the others are witnesses") {
            [1, 2].allSatisfy { cluster.node($0)?.history.ledger.saved.witness(of: NodeID(3)) != nil }
        }
        return backup
    }
}
