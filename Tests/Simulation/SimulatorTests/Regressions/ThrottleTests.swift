import ClusterMetadata
import Environment
import Node
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Node 2 gets a replica of 100 kB from node 1.
@Suite(.slow) struct ThrottleTests {
    private static let rates = ["leader.replication.throttled.rate", "follower.replication.throttled.rate", BrokerConfigs.catchUpRate.name]

    private func beginMove(
        _ rate: String, _ value: String, leaders: String = "0:1", followers: String = "*", cores: Int = 1
    ) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 2) {
            $0.cores = cores
            $0.limits.snapshots.pieceBytesMax = 2000
            $0.limits.raft.appliedEntriesKept = 1
        }
        let lists = ["leader.replication.throttled.replicas": leaders, "follower.replication.throttled.replicas": followers]
        try cluster.createPartition(on: [1], configs: lists)
        for _ in 0..<100 { _ = try cluster.append(.record(bytes: 930), on: 1).get() }
        try set(rate, value, cluster)
        try cluster.reassignPartition(to: [1, 2])
        return cluster
    }

    private func set(_ name: String, _ value: String?, _ cluster: ScriptedCluster) throws {
        try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: name, value: value)]))
    }

    private func secondsUntilCopied(_ cluster: ScriptedCluster) throws -> Int64 {
        let start = cluster.world.queue.now
        try cluster.run(until: "node 2 has the records") { cluster.replica(on: 2)?.highWatermark == 100 }
        return (cluster.world.queue.now - start) / 1_000_000_000
    }

    /// Writes batches of 1 kB until the condition holds, but for at most `seconds`.
    /// - Returns: the seconds that have passed.
    private func write(perSecond count: Int, for seconds: Int, _ cluster: ScriptedCluster, until isDone: () -> Bool) throws -> Int {
        for second in 0..<seconds {
            if isDone() { return second }
            let start = cluster.world.queue.now
            for batch in 1...count {
                _ = try cluster.append(.record(bytes: 930), on: 1).get()
                try cluster.world.run(until: start + Int64(1_000_000_000 * batch / count))
            }
        }
        return seconds
    }

    private func hasMoved(_ cluster: ScriptedCluster) -> Bool { cluster.metadata(on: 1)?.moves.isEmpty == true }

    private func isFallingBehind(_ cluster: ScriptedCluster) -> Bool {
        cluster.node(2)?.problems.all.contains { $0.kind == .replicaFallingBehind } == true
    }

    @Test(arguments: rates, [1, 8])
    func aMoveRunsAtTheRate(rate: String, cores: Int) throws {
        #expect(9...11 ~= (try secondsUntilCopied(beginMove(rate, "10000", cores: cores))))
    }

    @Test(arguments: [1, 8])
    func aReplicaGainsAtTheNodesRateHoweverMuchIsWritten(cores: Int) throws {
        let cluster = try beginMove(BrokerConfigs.catchUpRate.name, "10000", cores: cores)
        let seconds = try write(perSecond: 30, for: 30, cluster) { hasMoved(cluster) }
        // Ten seconds for the backlog, and nine for the writes of the three seconds that no report has covered yet.
        #expect(8...24 ~= seconds)
    }

    @Test(arguments: rates.prefix(2))
    func aReplicaThatKeepsFallingBehindIsAProblemUntilItsThrottleIsDeleted(rate: String) throws {
        let cluster = try beginMove(rate, "2000")
        #expect(30...35 ~= (try write(perSecond: 4, for: 60, cluster) { isFallingBehind(cluster) }))
        try set(rate, nil, cluster)
        #expect(try write(perSecond: 4, for: 60, cluster) { hasMoved(cluster) && !isFallingBehind(cluster) } <= 5)
    }

    @Test func aReplicaThatGainsSlowlyIsNoProblem() throws {
        let cluster = try beginMove(Self.rates[1], "3000")
        #expect(try write(perSecond: 2, for: 45, cluster) { hasMoved(cluster) || isFallingBehind(cluster) } == 45)
    }

    @Test(arguments: rates)
    func aChangedRateAppliesToARunningMove(rate: String) throws {
        let cluster = try beginMove(rate, "1")
        try cluster.run(for: .seconds(8))
        #expect(cluster.core(2)?.replication.snapshotProgress(of: cluster.partition) != nil)
        try set(rate, nil, cluster)
        #expect(try secondsUntilCopied(cluster) <= 1)
    }

    @Test(arguments: rates.prefix(2))
    func healingIsNotThrottled(rate: String) throws {
        let cluster = try beginMove(rate, "1")
        try cluster.commit(.placement(.setHomes([PartitionRecord(group: cluster.partition, replicas: [NodeID(1), NodeID(3)])])))
        #expect(try secondsUntilCopied(cluster) <= 2)
    }

    /// Node 3 has missed records, and nothing commits without it once node 2 is down.
    @Test(arguments: rates.prefix(2))
    func aVoterIsNotThrottled(rate: String) throws {
        let cluster = try ScriptedCluster(nodes: 3) {
            ($0.limits.raft.appliedEntriesKept, $0.limits.snapshots.pieceBytesMax) = (0, 2000)
        }
        let lists = ["leader.replication.throttled.replicas": "*", "follower.replication.throttled.replicas": "*"]
        try cluster.createPartition(on: [1, 2, 3], configs: lists)
        try set(rate, "0", cluster)
        try cluster.run(for: .seconds(1))
        cluster.kill(3)
        try cluster.run(for: .seconds(3))
        for _ in 0..<100 { _ = try cluster.append(.record(bytes: 930), on: 1).get() }
        cluster.kill(2)
        cluster.start(3)
        try cluster.run(until: "node 3 fetches a snapshot") { cluster.core(3)?.replication.snapshotProgress(of: cluster.partition) != nil }
        try cluster.run(until: "node 3 has the records") { cluster.replica(on: 3)?.highWatermark == 100 && cluster.leader(among: [1]) == 1 }
        #expect(try cluster.append(.record(), on: 1).get() == 100)
    }

    @Test(arguments: rates.prefix(2))
    func onlyTheListedReplicasAreThrottled(rate: String) throws {
        #expect(try secondsUntilCopied(beginMove(rate, "0", leaders: "0:2,1:1", followers: "0:1")) <= 1)
    }
}
