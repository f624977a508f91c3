import ClusterMetadata
import Environment
import Node
import Replication
import Storage
import Testing

@testable import Simulator

/// A backup from before the upgrade to ``FeatureLevel/journalWitnesses`` does not know that its peers can check it.
@Suite struct UpgradeBackupTests {
    /// Node 3 keeps the level down until it restarts.
    private func clusterBeforeUpgrade(seed: UInt64) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3, down: [1, 2, 3], seed: seed)
        cluster.world.nodes[2].upgrade(to: FeatureLevel.first...FeatureLevel.journalWitnesses.previous)
        // A start through the cluster upgrades the node.
        try cluster.world.nodes[2].start(in: cluster.world)
        for id in [1, 2] { cluster.start(id) }
        try cluster.run(until: "the nodes are ready") { cluster.nodeIDs.allSatisfy { cluster.node($0)?.isReady == true } }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(for: .seconds(1))
        try #require(cluster.metadata(on: 3)?.featureLevel == FeatureLevel.journalWitnesses.previous)
        return cluster
    }

    @Test(arguments: UInt64(1)...20) func aBackupFormsNoMajorityWithALaggingNode(seed: UInt64) throws {
        let cluster = try clusterBeforeUpgrade(seed: seed)
        let restored: SimulatedNode = cluster.world.nodes[2]
        cluster.kill(3)
        let backup: SimulatedDisk = restored.disk.snapshot()
        cluster.start(3)
        try cluster.run(until: "node 2 is a witness") { cluster.node(2)?.history.ledger.saved.witness(of: NodeID(3)) != nil }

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
        let cluster = try clusterBeforeUpgrade(seed: 1)
        cluster.kill(2)
        cluster.node(1)?.announced(.journalWitnesses, by: cluster.world.nodes[1].voter)
        try cluster.run(for: .seconds(5))
        let leader: Int = try #require(cluster.leader(among: [1, 3]))
        #expect(try cluster.append(.record(), on: leader) == .success(0))
    }

    @Test func oneOfSeveralVotersKeepsItsDataBesideAnUnsupportedLevel() throws {
        let cluster = try clusterBeforeUpgrade(seed: 1)
        cluster.node(3)?.announced(.journalWitnesses, by: cluster.world.nodes[0].voter)
        try cluster.run(for: .seconds(2))
        #expect(cluster.node(3)?.history.ledger.current.retired == [])
    }
}
