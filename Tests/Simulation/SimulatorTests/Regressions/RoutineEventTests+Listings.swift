import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import Testing

@testable import ClusterMetadata
@testable import Simulator

/// A list of groups or transactions is complete, or says that it is not.
extension RoutineEventTests {
    @Test func aListingWithoutACoordinatorSaysSo() throws {
        let link = try cluster.connect(to: 1)
        for id in [2, 3] { cluster.kill(id) }
        try cluster.run(for: .seconds(1))
        #expect(try send(ListGroupsRequest(), version: 4, on: link).errorCode == .coordinatorNotAvailable)
        #expect(try send(ListTransactionsRequest(), version: 0, on: link).errorCode == .coordinatorNotAvailable)
    }

    @Test func aPausedCoordinatorListsTheGroupsThatItHasLost() throws {
        let coordinator = try leadingNode(of: RaftGroupID(1))
        let link = try cluster.connect(to: coordinator)
        var commit = OffsetCommitRequest.with { $0.groupId = "g" }
        commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        _ = try send(commit, version: 8, on: link)
        pause(coordinator, seconds: 2)
        let response = try send(ListGroupsRequest(), version: 4, on: link)
        try #require(try leadingNode(of: RaftGroupID(1)) != coordinator)
        #expect(response.errorCode == .none && response.groups.map(\.groupId) == ["g"])
    }

    /// Lists as Java does: it asks one node for the brokers, sends the request to each of them, and joins the responses.
    /// The listings begin before the election, after it, when other clients no longer see the node, and after the pause.
    @Test(arguments: [0, 1500, 3000, 4100]) func javaListsATransactionOnceThroughAPause(startMs: Int) throws {
        let shard = try #require(cluster.metadata(on: 1)?.transactionShards).first
        let coordinator = try leadingNode(of: shard)
        let other = coordinator % 3 + 1
        let links = try connectJavaWithTransaction(on: coordinator)
        pause(coordinator, seconds: 4)
        try cluster.run(for: .milliseconds(startMs))
        let isStillLeader = leader(of: shard, on: other)?.node == NodeID(Int32(coordinator))
        try #require(startMs > 4000 || isStillLeader == (startMs == 0))
        #expect(try listTransactionsAsJava(on: links, from: other) == ["t"])
    }

    @Test(arguments: [false, true]) func javaListsATransactionOnceAfterItsCoordinatorHasLeft(isKilled: Bool) throws {
        let shard = try #require(cluster.metadata(on: 1)?.transactionShards).first
        let coordinator = try leadingNode(of: shard)
        let former = NodeID(Int32(coordinator))
        let other = coordinator % 3 + 1
        let links = try connectJavaWithTransaction(on: coordinator)
        if isKilled {
            cluster.kill(coordinator)
            try cluster.run(until: "the kill is noticed") { cluster.node(other)?.gateway.liveCluster.presence.gone == [former] }
        } else {
            try drain(coordinator)
        }
        try cluster.run(until: "the shard has moved") { (leader(of: shard, on: other)?.node ?? former) != former }
        #expect(try listTransactionsAsJava(on: links, from: other) == ["t"])
    }

    @Test func javaListsATransactionWhoseLeaderHasNotNoticedThatItsHomeWasKilled() throws {
        let (links, home, leader) = try connectJavaAndDrainHome(transactionalIDs: ["t"])
        let other = try #require(cluster.nodeIDs.first { $0 != home && $0 != leader })
        cluster.world.network.cut(from: home - 1, to: leader - 1)
        cluster.kill(home)
        try cluster.run(until: "the kill is noticed") { cluster.node(other)?.gateway.liveCluster.presence.gone.isEmpty == false }
        try #require(cluster.node(leader)?.gateway.liveCluster.presence.gone.isEmpty == true)
        #expect(try listTransactionsAsJava(on: links, from: other) == ["t"])
    }

    @Test func javaListsTwoMegabytesOfTransactionalIDsDuringADrain() throws {
        let ids = (100..<170).map { "\($0)" + String(repeating: "t", count: 30_000) }
        let (links, _, leader) = try connectJavaAndDrainHome(transactionalIDs: ids)
        let listed = try listTransactionsAsJava(on: links, from: leader)
        #expect(listed.map { $0.prefix(3) } == ids.map { $0.prefix(3) })
    }

    private func drain(_ id: Int) throws {
        try cluster.commit(.setBrokerConfigs(node: NodeID(Int32(id)), [ConfigUpdate(name: NodeState.setting, value: "drained")]))
    }

    /// Afterwards, another node than its home leads the transaction shard.
    private func connectJavaAndDrainHome(transactionalIDs: [String]) throws -> (links: [ClientLink], home: Int, leader: Int) {
        let placement = try #require(cluster.metadata(on: 1)?.transactionShards)
        let shard = placement.first
        let home = Int(placement.replicas[Int(shard.rawValue % UInt64(placement.replicas.count))].rawValue)
        let links = try connectJavaWithTransaction(on: try leadingNode(of: shard), ids: transactionalIDs)
        try drain(home)
        let former = NodeID(Int32(home))
        try cluster.run(until: "the shard has moved") {
            cluster.nodeIDs.allSatisfy { (leader(of: shard, on: $0)?.node ?? former) != former }
        }
        return (links, home, try leadingNode(of: shard))
    }

    /// Connects to each node, and creates the transactional ids.
    private func connectJavaWithTransaction(on coordinator: Int, ids: [String] = ["t"]) throws -> [ClientLink] {
        let links = try cluster.nodeIDs.map { try cluster.connect(to: $0) }
        for link in links {
            link.introduce(as: "apache-kafka-java", version: "4.3.0", cluster.world)
            link.flush(cluster.world)
        }
        for id in ids {
            let request = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = (id, 60_000) }
            try #require(try send(request, version: 2, on: links[coordinator - 1]).errorCode.isNone)
        }
        // The homes of the shards have settled by then.
        try cluster.run(for: PeerTiming.electionMax)
        return links
    }

    private func listTransactionsAsJava(on links: [ClientLink], from node: Int) throws -> [String] {
        let brokers = try send(MetadataRequest.with { $0.topics = [] }, version: 9, on: links[node - 1]).brokers
        var responses: [ListTransactionsResponse?] = []
        for broker in brokers {
            let link = links[Int(broker.nodeId) - 1]
            link.ask(ListTransactionsRequest(), 0...0, cluster.world) { response, _ in responses.append(response) }
            link.flush(cluster.world)
        }
        try cluster.run(until: "the nodes respond") { responses.count == brokers.count }
        #expect(responses.allSatisfy { $0?.errorCode.isNone == true })
        return responses.compactMap { $0 }.flatMap { $0.transactionStates }.map { $0.transactionalId }
    }
}
