import ClusterMetadata
import Environment
import Gateway
import Node
import NodeFixtures
import Raft
import TestTraits
import Testing

@testable import Replication

/// Node 1 was a voter of a Raft group. It gets the group back, and restarts before it has received anything. It must not campaign.
@Suite final class RestartedNewcomerTests: PartitionScript {
    init() throws { super.init(try ClusterFixture(nodes: 4)) }

    private func replica(of group: RaftGroupID, on node: Int32) -> Replica? {
        cluster.members[node]?.cores.compactMap { $0.replication.replica(group) }.first
    }

    private func awaitVoters(_ nodes: [Int32], of group: RaftGroupID) throws {
        try cluster.run(until: "the voters are \(nodes)") {
            let hasMoved = nodes.allSatisfy { replica(of: group, on: $0)?.configuration.voters.map(\.node.rawValue) == nodes }
            let hasLeft = cluster.members.keys.allSatisfy { nodes.contains($0) || replica(of: group, on: $0) == nil }
            return hasMoved && hasLeft && cluster.members[2]?.cores[0].gateway.metadata.moves.isEmpty == true
        }
        try cluster.advance(by: .seconds(1))
    }

    private func killWhileItWaitsForASnapshot(of group: RaftGroupID, after moveBack: () throws -> Void) throws {
        cluster.inspect = { $0.snapshots = [] }
        try moveBack()
        try cluster.run(until: "node 1 knows the leader") { replica(of: group, on: 1)?.leader != nil }
        try cluster.advance(by: .milliseconds(200))
        try cluster.stop(1, checkpoints: false)
    }

    private func expectNoCampaign(in group: RaftGroupID) throws {
        for isolated in [[], [1]] as [Set<Int32>] {
            cluster.isolated = isolated
            let end = cluster.now + .seconds(4)
            try cluster.run(until: "time passes") {
                try #require(replica(of: group, on: 1)?.raft.role ?? .follower == .follower)
                return cluster.now >= end
            }
        }
        cluster.isolated = []
        cluster.inspect = nil
    }

    private func commit(_ command: MetadataCommand) throws {
        func find() -> NodeCore? { cluster.members.values.flatMap(\.cores).first { $0.gateway.controller?.isLeading == true } }
        try cluster.run(until: "there is a controller") { find() != nil }
        find()?.gateway.controller?.perform({ _ in MetadataDecision([command], ()) }, done: { _ in })
        try cluster.advance(by: .milliseconds(100))
    }

    /// The checkpoint of node 1's metadata has neither reassignment.
    @Test(.slow, arguments: [false, true]) func aPartitionKeepsItsRecords(isCancelled: Bool) throws {
        try create(on: [1], policy: "delete")
        try write("key", "value")
        try cluster.stop(1)
        try cluster.start(1)
        try cluster.advance(by: .seconds(3))
        try beginMove(to: [2])
        try awaitVoters([2], of: group)
        try killWhileItWaitsForASnapshot(of: group) { try beginMove(to: [1]) }
        if isCancelled {
            let topic = try #require(cluster.members[2]?.cores[0].gateway.metadata.topics["kv"])
            try commit(.moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: [NodeID(2)])]))
            try awaitVoters([2], of: group)
        }
        try cluster.start(1)
        try expectNoCampaign(in: group)
        let holder: Int32 = isCancelled ? 2 : 1
        try awaitVoters([holder], of: group)
        #expect(try committed(on: holder) == ["key=value"])
    }

    @Test func aMoveThatWasCancelledWhileNodeOneWasCutOffMakesItNoFounder() throws {
        try create(on: [1], policy: "delete")
        try write("key", "value")
        try beginMove(to: [2])
        try awaitVoters([2], of: group)
        cluster.isolated = [1]
        try cluster.advance(by: .seconds(3))
        let topic = try #require(cluster.members[2]?.cores[0].gateway.metadata.topics["kv"])
        for node in [1, 2] as [Int32] { try commit(.moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: [NodeID(node)])])) }
        try awaitVoters([2], of: group)
        try expectNoCampaign(in: group)
        try awaitVoters([2], of: group)
        #expect(try committed(on: 2) == ["key=value"])
    }

    /// Node 1 has kept the checkpoint in which it is a voter.
    @Test func aCoordinatorShardDoesNotResumeFromItsFormerCheckpoint() throws {
        let shard = RaftGroupID(1)
        func place(on nodes: [Int32]) throws { try commit(.placeShards(ShardPlacement(count: 1, replicas: nodes.map { NodeID($0) }))) }
        try place(on: [1, 2, 3])
        try awaitVoters([1, 2, 3], of: shard)
        try cluster.stop(1)
        try cluster.start(1)
        try place(on: [2, 3, 4])
        try awaitVoters([2, 3, 4], of: shard)
        try killWhileItWaitsForASnapshot(of: shard) { try place(on: [1, 2, 3]) }
        try cluster.start(1)
        try expectNoCampaign(in: shard)
        try awaitVoters([1, 2, 3], of: shard)
    }
}
