import ClusterMetadata
import Environment
import Gateway
import Node
import Raft
import Testing

@testable import Replication

@Suite struct NodeJoinTests {
    @Test func aNodeJoinsThroughOneMemberWhileALaterNodeIsTheController() throws {
        let cluster = try ClusterFixture(nodes: 3) {
            let endpoint = Endpoint(listener: Endpoint.peers, host: "node-\($0.id)", port: 9094)
            $0.endpoints.append(endpoint)
        }
        let first = try #require(cluster.members[1]).node.gateway
        func leadingCore() -> ReplicationCore? { cluster.members.values.flatMap(\.cores).map(\.replication).first { $0.isLed(.metadata) } }
        try cluster.start(4)
        let fourth = try #require(cluster.members[4]).node.identity.voter
        try cluster.run(until: "node 4 joins") { cluster.members[4]?.node.isReady == true }
        try cluster.advance(by: .seconds(5))
        try cluster.setState("leaving", ofNodes: [3])
        try cluster.run(until: "node 4 votes") { leadingCore()?.replica(.metadata)?.configuration.voters.contains(fourth) == true }
        try cluster.advance(by: .seconds(5))
        if first.leaders.leader(of: .metadata)?.node != fourth.node {
            let core = try #require(leadingCore())
            let replica = try #require(core.replica(.metadata))
            try replica.raft.transferLeadership(to: fourth)
            core.markDirty(replica)
        }
        try cluster.run(until: "node 4 is the controller") { first.leaders.leader(of: .metadata)?.node == fourth.node }

        try cluster.start(5, contact: 1)
        try cluster.run(until: "node 5 joins") { first.metadata.current.nodes[NodeID(5)]?.endpoints.isEmpty == false }
        #expect(first.leaders.leader(of: .metadata)?.node == fourth.node)
    }
}
