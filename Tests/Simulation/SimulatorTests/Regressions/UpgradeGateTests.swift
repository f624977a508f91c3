import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// A node whose metadata is below the feature levels of this release opens nothing else until a majority has raised the level.
@Suite(.slow) struct UpgradeGateTests {
    @Test func aNodeWithoutAMajorityOpensOnlyTheMetadataAndSaysWhy() throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: 1)
        cluster.start(1)
        try cluster.run(for: .seconds(20))
        #expect(cluster.core(1)?.replication.groups == [.metadata] && cluster.metadata(on: 1)?.featureLevel == ScriptedCluster.oldLevel)
        #expect(cluster.node(1)?.obstacle(needsLeaders: false)?.contains(FeatureLevel.waysFromOlderReleases) == true)
    }

    @Test(arguments: UInt64(1)...30) func aMajorityPassesWithoutItsThirdNodeAlthoughOneIsKilledOnTheWay(seed: UInt64) throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: seed)
        let victim = Int(1 + seed % 2)
        for id in [1, 2] { cluster.start(id) }
        try cluster.run(until: "the metadata has a leader") { [1, 2].contains { cluster.core($0)?.gateway.controller?.isLeading == true } }
        try cluster.run(for: .microseconds(seed * seed * 50))
        cluster.world.end(victim - 1, power: seed % 4 < 2)
        cluster.start(victim)
        try cluster.run(until: "both serve") { [1, 2].allSatisfy { cluster.node($0)?.isReady == true } }
        #expect(cluster.metadata(on: victim)?.featureLevel == FeatureLevel.known.lowerBound)
        try cluster.run(until: "the partition has a leader") { cluster.leader(among: [1, 2]) != nil }
        #expect(try cluster.append(.record(), on: try #require(cluster.leader(among: [1, 2]))) == .success(0))
    }

    @Test func theHighestLevelFollowsAfterTheRollbackWindow() throws {
        let cluster = try ScriptedCluster.stoppedAtOldLevel(seed: 1) { $0.rollbackWindow = .seconds(30) }
        for id in [1, 2] { cluster.start(id) }
        try cluster.run(for: .seconds(40))
        cluster.start(3)
        try cluster.run(for: .seconds(28))
        #expect(cluster.metadata(on: 1)?.featureLevel == FeatureLevel.known.lowerBound && cluster.node(3)?.isReady == true)
        try cluster.run(for: .seconds(6))
        #expect(cluster.nodeIDs.allSatisfy { cluster.metadata(on: $0)?.featureLevel == FeatureLevel.known.upperBound })
    }
}

extension ScriptedCluster {
    /// That of release 0.3.0, whose nodes kept no history ledger.
    static let oldLevel = FeatureLevel.journalWitnesses.previous

    /// Three stopped nodes with an empty partition, and metadata at ``oldLevel``. They run this release from their next start.
    static func stoppedAtOldLevel(seed: UInt64, adjust: (inout Profile) -> Void = { _ in }) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3, down: [1, 2, 3], seed: seed, adjust: adjust)
        for node in cluster.world.nodes {
            node.upgrade(to: oldLevel...oldLevel)
            // A start through the cluster would upgrade the node.
            try node.start(in: cluster.world)
        }
        try cluster.run(until: "the nodes are ready") { cluster.nodeIDs.allSatisfy { cluster.node($0)?.isReady == true } }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(for: .seconds(1))
        try #require(cluster.metadata(on: 3)?.featureLevel == oldLevel)
        for id in cluster.nodeIDs { cluster.kill(id) }
        for disk in cluster.world.nodes.map(\.disk) {
            for file in try disk.list("history") { try disk.remove("history/\(file)") }
            try disk.syncDirectory("history")
        }
        return cluster
    }
}
