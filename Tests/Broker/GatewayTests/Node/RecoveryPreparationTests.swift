import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import Raft
import Replication
import Testing

/// What a node needs in order to be recovered after its cluster has lost a majority.
@Suite struct RecoveryPreparationTests {
    @Test func aNodeThatRestartsAloneKnowsARecentlyCreatedUser() throws {
        let cluster = try ClusterFixture(nodes: 3)
        let request = AlterUserScramCredentialsRequest.with {
            $0.upsertions = [
                .with {
                    ($0.name, $0.mechanism, $0.iterations) = ("operator", 1, 4096)
                    ($0.salt, $0.saltedPassword) = (ByteBuffer(repeating: 1, count: 16), ByteBuffer(repeating: 2, count: 32))
                }
            ]
        }
        let response: AlterUserScramCredentialsResponse = try cluster.send(request, version: 0)
        try #require(response.results.map(\.errorCode) == [.none])
        let controller = { cluster.members[1]?.cores.lazy.compactMap(\.gateway.controller).first }
        try #require(controller()?.checkpointDue != nil)
        try cluster.advance(by: .seconds(1))
        #expect(controller()?.checkpointDue == nil)
        for node: Int32 in 1...3 { try cluster.stop(node, checkpoints: false) }
        try cluster.start(1)
        #expect(controller()?.image.users["operator"] != nil)
    }

    /// An emptied node has no metadata, and knows the others only from their connections.
    @Test func aNodeSendsHeartbeatsToAPeerThatIsNotRegistered() throws {
        let cluster = try ClusterFixture(nodes: 1)
        let node = try #require(cluster.members[1]).node
        node.introduced(VoterID(node: NodeID(9), directory: 9))
        try cluster.run(until: "node 9 gets heartbeats") {
            node.receive(PeerFrame(), from: NodeID(9))
            return cluster.heartbeatsSent[9, default: 0] >= 10
        }
        #expect(node.gateway.metadata.current.nodes[NodeID(9)] == nil)
    }
}
