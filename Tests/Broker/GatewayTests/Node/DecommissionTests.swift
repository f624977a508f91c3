import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import Testing

/// Four nodes that all vote, of which node 3 is decommissioned.
@Suite struct DecommissionTests {
    private let shard = RaftGroupID(1)

    private func replica(on node: Int32, _ cluster: ClusterFixture) -> Replica? {
        cluster.members[node]?.cores.lazy.compactMap { $0.replication.replica(shard) }.first
    }

    private func image(on node: Int32, _ cluster: ClusterFixture) -> MetadataImage? { cluster.members[node]?.node.gateway.metadata.current }

    /// Returns when the metadata places the coordinators elsewhere, and their Raft groups have not followed yet.
    private func clusterWithLeavingVoter() throws -> ClusterFixture {
        let cluster = try ClusterFixture(nodes: 4)
        try cluster.advance(by: .seconds(5))
        try beginDecommission(cluster)
        try cluster.run(until: "the controller moves the shard") { image(on: 3, cluster)?.shards?.replicas.contains(NodeID(3)) == false }
        try #require(replica(on: 3, cluster)?.configuration.voters.count == 4)
        return cluster
    }

    private func beginDecommission(_ cluster: ClusterFixture) throws { try cluster.setState("leaving", ofNodes: [3]) }

    /// - Parameter replicas: nil cancels the reassignment.
    private func reassign(to replicas: [Int32]?, _ cluster: ClusterFixture) throws {
        let request = AlterPartitionReassignmentsRequest.with {
            $0.topics = [.with { ($0.name, $0.partitions) = ("orders", [.with { $0.replicas = replicas }]) }]
        }
        let response: AlterPartitionReassignmentsResponse = try cluster.send(request, version: 0)
        try #require(response.responses.flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    private func unregister(_ cluster: ClusterFixture) throws -> UnregisterBrokerResponse {
        try cluster.send(UnregisterBrokerRequest.with { $0.brokerId = 3 }, version: 0)
    }

    @Test func aVoterKeepsItsShardWhenItHearsOfANewLeaderFirst() throws {
        let cluster = try clusterWithLeavingVoter()
        let leaving = try #require(cluster.members[3]).node
        // The others stay unreachable, so the shard's voters cannot change. A node deletes no replica in its first 10 s.
        cluster.isolated = [1, 2, 4]
        try cluster.advance(by: .seconds(8))
        let term = try #require(leaving.gateway.leaders.lastTerm(of: shard))
        leaving.receive(PeerFrame(notes: [.leaders([LeaderNote(group: shard, leader: NodeID(4), term: term.next)])]), from: NodeID(4))
        cluster.run(3)
        try #require(leaving.gateway.leaders.lastTerm(of: shard) == term.next)
        try #require(replica(on: 4, cluster)?.configuration.voters.count == 4)
        #expect(replica(on: 3, cluster) != nil)
    }

    @Test func aShardThatWasRemovedWhileItsNodeWasDownIsDeleted() throws {
        let cluster = try clusterWithLeavingVoter()
        try cluster.stop(3)
        try cluster.run(until: "the shard has three voters") { replica(on: 1, cluster)?.configuration.voters.count == 3 }
        try cluster.advance(by: .seconds(1))
        try cluster.start(3)
        try #require(replica(on: 3, cluster) != nil)
        try cluster.run(until: "node 3 deletes its replica") { replica(on: 3, cluster) == nil }
    }

    @Test func aNodeIsUnregisteredOnlyWhenItNoLongerVotes() throws {
        let cluster = try clusterWithLeavingVoter()
        try cluster.run(until: "the metadata places nothing on node 3") { image(on: 1, cluster)?.holdings(of: NodeID(3)) == 0 }
        let early = try unregister(cluster)
        #expect(early.errorCode == .invalidRequest && early.errorMessage?.contains("is still a voter") == true)
        try cluster.advance(by: .seconds(5))
        #expect(try unregister(cluster).errorCode == .none)
    }

    @Test func theTargetOfACancelledReassignmentStaysRegisteredWhileItHasTheOnlyCopy() throws {
        let cluster = try ClusterFixture(nodes: 4)
        let creation = CreateTopicsRequest.with {
            $0.topics = [
                .with {
                    ($0.name, $0.numPartitions, $0.replicationFactor, $0.assignments) = ("orders", -1, -1, [.with { $0.brokerIds = [1] }])
                }
            ]
        }
        let created: CreateTopicsResponse = try cluster.send(creation, version: 5)
        try #require(created.topics.map(\.errorCode) == [.none])
        try reassign(to: [3], cluster)
        try cluster.run(until: "the Raft group has moved to node 3") {
            let configuration = cluster.members[3]?.cores.lazy.compactMap { $0.replication.replica(.firstPartition) }.first?.configuration
            return configuration?.isJoint == false && configuration?.voters.map(\.node) == [NodeID(3)]
        }
        cluster.isolated = [3]
        try cluster.advance(by: .seconds(3))
        try reassign(to: nil, cluster)
        try beginDecommission(cluster)
        try cluster.advance(by: .seconds(10))
        try #require(image(on: 1, cluster)?.holdings(of: NodeID(3)) == 0)
        #expect(try unregister(cluster).errorMessage?.contains("is still a voter of 1 Raft groups") == true)

        cluster.isolated = []
        try cluster.run(until: "the partition is back on node 1") { image(on: 1, cluster)?.moves.isEmpty == true }
        #expect(try unregister(cluster).errorCode == .none)
    }

    @Test func aRemovedFounderStaysRemovedWhenItAndTheControllerRestart() throws {
        let cluster = try clusterWithLeavingVoter()
        try cluster.advance(by: .seconds(5))
        try cluster.stop(3)
        try #require(try unregister(cluster).errorCode == .none)
        let controller = try #require(cluster.members[1]?.node.gateway.leaders.leader(of: .metadata)).node.rawValue
        try cluster.stop(controller)
        try cluster.advance(by: .seconds(2))
        try cluster.start(controller)
        try cluster.start(3)
        try cluster.advance(by: .seconds(8))
        #expect(image(on: 1, cluster)?.nodesInOrder.map(\.id.rawValue) == [1, 2, 4])
        #expect(cluster.members[3]?.node.obstacle()?.contains("martlet cluster add-node 3") == true)
    }
}
