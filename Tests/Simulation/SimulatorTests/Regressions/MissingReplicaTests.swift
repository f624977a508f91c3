import ClusterMetadata
import Environment
import Replication
import Storage
import TestTraits
import Testing

@testable import Node
@testable import Simulator

/// A core can read the node's new metadata before it is told of the change. Its steering then finds a replica missing.
@Suite(.slow) struct MissingReplicaTests {
    /// Lets node 3 look for missing replicas with what node 1 knows.
    /// - Returns: whether it has found one.
    private func steer(_ core: NodeCore, in cluster: ScriptedCluster) throws -> Bool {
        let leader = try #require(cluster.node(1)?.gateway.leaders.leader(of: cluster.partition))
        cluster.node(3)?.gateway.leaders.announce(cluster.partition, leader)
        return core.partitions.openMissing(of: try #require(cluster.metadata(on: 1)))
    }

    /// Makes a change while node 3 is paused. Node 3 then steers by the new metadata, and its background lane is busy for a while.
    private func steerEarly(_ cluster: ScriptedCluster, after change: () throws -> Void) throws {
        let world = cluster.world
        world.pause(world.nodes[2], for: 60_000_000_000)
        try change()
        let core = try #require(cluster.core(3))
        let lane = try #require(core.context.environment.backgroundLane as? SimulatedLane)
        while lane.freeAt < world.queue.now + 3_000_000_000 { lane.run {} }
        let image = try #require(cluster.metadata(on: 1))
        try #require(try steer(core, in: cluster))
        world.resume(2, after: 1)
        try cluster.run(until: "node 3 has the change") { cluster.metadata(on: 3)?.version ?? 0 >= image.version }
        try cluster.run(for: .milliseconds(20))
        try #require(lane.freeAt > world.queue.now)
    }

    @Test func aFounderOpensAtOnceAndOutlivesTheFirstLeader() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try steerEarly(cluster) {
            var topic = cluster.world.topics[0]
            topic.partitions = [PartitionRecord(group: cluster.partition, replicas: [NodeID(1), NodeID(2), NodeID(3)])]
            topic.configs["seaweedmq.topic"] = nil
            try cluster.commit(.createTopic(topic))
            try cluster.run(until: "node 1 leads") { cluster.leader(among: [1]) == 1 }
        }
        cluster.kill(1)
        try cluster.run(until: "the other two elect a leader") { cluster.leader(among: [2, 3]) != nil }
        #expect(try cluster.append(.record(), on: try #require(cluster.leader(among: [2, 3]))) == .success(0))
    }

    @Test func anAddedReplicaKeepsItsFiles() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2])
        try cluster.appendRecords(3)
        try steerEarly(cluster) { try cluster.reassignPartition(to: [1, 2, 3]) }
        try cluster.run(until: "node 3 has the records") { cluster.replica(on: 3)?.highWatermark == 3 }
        try cluster.run(for: .seconds(4))
        let files = try cluster.world.nodes[2].disk.list(PartitionHost.directory(of: cluster.partition))
        #expect(files.contains { $0.hasSuffix(".log") })
    }

    /// The replayed move decides about the files, which may be all that a loss of the journal has left.
    @Test func aRestartedCoreRemovesNoFilesBeforeItHasReplayedTheMetadata() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2])
        try cluster.run(for: .seconds(1))
        cluster.node(3)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        cluster.kill(3)
        try cluster.reassignPartition(to: [1, 2, 3])
        cluster.start(3)
        let core = try #require(cluster.core(3))
        try #require(core.gateway.metadata.nextGroup > cluster.partition)
        cluster.node(3)?.noteCaughtUp()
        try #require(try steer(core, in: cluster))
        #expect(core.context.replication.leaving.isEmpty)
        try cluster.run(until: "node 3 has the replica") { cluster.replica(on: 3) != nil }
    }
}
