import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import Testing

@Suite struct MovingShardTests {
    /// The metadata already places the shard elsewhere, but its leader has not yet removed node 3, which is therefore still a voter.
    @Test func aVoterKeepsItsShardWhenItsLeaderReturnsAfterAPause() throws {
        let cluster = try ClusterFixture(nodes: 4)
        let shard = RaftGroupID(1)
        func replica(on node: Int32) -> Replica? { cluster.members[node]?.cores.lazy.compactMap { $0.replication.replica(shard) }.first }
        var placement: [Int32] { cluster.members[3]?.cores[0].gateway.metadata.shards?.replicas.map(\.rawValue).sorted() ?? [] }

        try cluster.run(until: "the shard is on all nodes") { placement == [1, 2, 3, 4] && replica(on: 3) != nil }
        try cluster.advance(by: .seconds(5))
        try cluster.setState("leaving", ofNodes: [3])
        try cluster.run(until: "the controller moves the shard") { placement == [1, 2, 4] }
        try #require(replica(on: 3)?.configuration.voters.map(\.node.rawValue).sorted() == [1, 2, 3, 4])
        let leader = try #require(replica(on: 3)?.leader?.node.rawValue)
        try #require(leader != 3)

        cluster.isolated = [1, 2, 4]
        try cluster.advance(by: .seconds(8))
        // A sign of life arrives before any Raft message.
        cluster.members[3]?.node.receive(PeerFrame(), from: NodeID(leader))
        cluster.run(3)
        cluster.isolated.remove(leader)
        try cluster.advance(by: .seconds(3))
        #expect(replica(on: 3) != nil)
    }
}
