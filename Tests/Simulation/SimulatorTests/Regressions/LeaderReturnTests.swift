import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import TestTraits
import Testing

@testable import Node
@testable import Simulator

/// When a node that has restarted gets its leaderships back.
@Suite(.slow) struct LeaderReturnTests {
    private static let backoff: Duration = .seconds(4)

    /// Node 1 leads the partition.
    private func cluster() throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3) { $0.crashBackoff = Self.backoff }
        try cluster.createPartition(on: [1, 2, 3])
        return cluster
    }

    private func crash(_ id: Int, _ cluster: ScriptedCluster) throws {
        // The followers must know whom they lose.
        try cluster.run(for: .milliseconds(100))
        cluster.kill(id)
        try cluster.run(for: .milliseconds(500))
        cluster.start(id)
    }

    private func timeUntilNode1Leads(_ cluster: ScriptedCluster) throws -> Duration {
        let start = cluster.world.queue.now
        try cluster.run(until: "node 1 leads") { cluster.leader(among: [1]) == 1 }
        return .nanoseconds(cluster.world.queue.now - start)
    }

    private func electAllPreferredLeaders(_ cluster: ScriptedCluster) throws -> [ErrorCode] {
        let link = try cluster.connect(to: 2)
        let pending = ScriptedCluster.Pending<ElectLeadersResponse>()
        let request = ElectLeadersRequest.with { ($0.topicPartitions, $0.timeoutMs) = (nil, 10_000) }
        link.ask(request, 2...2, cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result).replicaElectionResults.flatMap(\.partitionResult).map(\.errorCode)
    }

    @Test func aNodeWaitsAfterItsSecondCrash() throws {
        let cluster = try cluster()
        try crash(1, cluster)
        #expect(try timeUntilNode1Leads(cluster) < Self.backoff)
        try crash(1, cluster)
        #expect(try timeUntilNode1Leads(cluster) >= Self.backoff)
    }

    @Test func aGracefulRestartIsNoCrash() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.crashBackoff = .seconds(100) }
        try cluster.createPartition(on: [1, 2, 3])
        try crash(1, cluster)
        _ = try timeUntilNode1Leads(cluster)
        let _: Int = try cluster.perform(on: 1) { core, done in done(core.resign()) }
        try cluster.run(until: "node 1 leads nothing") { cluster.core(1)?.resign() == 0 }
        try crash(1, cluster)
        #expect(try timeUntilNode1Leads(cluster) < .seconds(10))
    }

    @Test func aRequestedElectionOverridesTheBackoff() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.crashBackoff = .seconds(100) }
        try cluster.createPartition(on: [1, 2, 3])
        try crash(1, cluster)
        _ = try timeUntilNode1Leads(cluster)
        try crash(1, cluster)
        try cluster.run(for: .seconds(3))
        try #require(cluster.leader(among: [2, 3]) != nil)
        #expect(try electAllPreferredLeaders(cluster) == [.none])
        _ = try timeUntilNode1Leads(cluster)
    }

    @Test func withoutAutomaticRebalancingLeadershipsReturnOnlyOnRequest() throws {
        let cluster = try cluster()
        let shard = try #require(cluster.metadata(on: 1)?.shards?.groups.first)
        let preferred = Int(try #require(cluster.metadata(on: 1)?.preferredLeader(of: shard)).rawValue)
        try cluster.reassignPartition(to: [preferred] + cluster.nodeIDs.filter { $0 != preferred })
        var led: Int { cluster.ledGroups(on: preferred).count { $0 == shard || $0 == cluster.partition } }
        try cluster.run(until: "the preferred leader leads the partition and the coordinator") { led == 2 }
        try cluster.configure("auto.leader.rebalance.enable", "false")
        for isAfterElection in [false, true] {
            try crash(preferred, cluster)
            try cluster.run(for: .seconds(isAfterElection ? 7 : 3))
            #expect(led == 0)
            #expect(try electAllPreferredLeaders(cluster) == [.none])
            try cluster.run(until: "both leaderships have returned") { led == 2 }
        }
    }
}
