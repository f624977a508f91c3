import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import TestTraits
import Testing

@testable import Simulator

/// Bugs in bootstrap, restarts and reassignments that the simulator once found.
@Suite(.slow) struct ClusterRegressionTests {
    @Test func aFullMetadataLogDoesNotSplitADecision() throws {
        let cluster = try ScriptedCluster(nodes: 1) { $0.limits.raft.uncommittedBytesMax = 4000 }
        let commands: [MetadataCommand] = (1...50).map { (number: UInt64) in
            let partition = PartitionRecord(group: RaftGroupID(cluster.partition.rawValue + number), replicas: [NodeID(1)])
            let name = String(repeating: "t", count: 100) + "\(number)"
            return .createTopic(TopicRecord(name: name, id: KafkaUUID(high: 7, low: number), partitions: [partition], configs: [:]))
        }
        let result: Result<Void, MetadataError> = try cluster.perform(on: 1) { core, done in
            core.gateway.controller?.perform({ _ in MetadataDecision(commands, ()) }, done: done)
        }
        try result.get()
        #expect(cluster.metadata(on: 1)?.topics.count == 50)
    }

    /// After a restart the node learns from one metadata snapshot that the partition was created and that it is being reassigned to other
    /// nodes. Its replica is still a voter, and the partition needs it for a majority.
    @Test func aRestartedNodeOpensAReplicaThatIsBeingReassigned() throws {
        let cluster = try ScriptedCluster(nodes: 5) { $0.limits.raft.appliedEntriesKept = 0 }
        // The checkpoint that follows the rise of the feature level must come before the topic.
        try cluster.run(for: .seconds(5))
        try cluster.createPartition(on: [1, 2, 3])
        try #require(try cluster.append(.record(), on: 1) == .success(0))
        try cluster.run(for: .seconds(1))
        cluster.kill(3)
        // The reassignment cannot complete while its target is down.
        cluster.kill(4)
        try cluster.reassignPartition(to: [1, 2, 4])
        // A new leader of the metadata knows nothing of node 3's log, and can only send it a snapshot.
        let controller = try #require([1, 2, 5].first { cluster.core($0)?.gateway.controller?.isLeading ?? false })
        try cluster.run(for: .seconds(1))
        cluster.kill(controller)
        cluster.start(controller)
        try cluster.run(for: .seconds(5))
        cluster.start(3)
        try #require(cluster.metadata(on: 3)?.topics.isEmpty == true, "the node starts with metadata from before the topic")
        try cluster.run(until: "the node knows of the reassignment") { cluster.metadata(on: 3)?.moves[cluster.partition] != nil }
        try #require(cluster.world.coverage[.metadataCaughtUpBySnapshot] != nil)
        try cluster.run(for: .seconds(2))

        let leader = try #require(cluster.leader(among: [1, 2]))
        cluster.kill(leader == 1 ? 2 : 1)
        #expect(cluster.replica(on: 3) != nil)
        #expect(try cluster.append(.record(), on: leader) == .success(1))
    }

    /// A reassignment can be reverted until the metadata records its end. A node that had deleted its replica by then would come back as a
    /// voter that has forgotten its vote, and two nodes could lead in one term.
    @Test func aNodeKeepsItsReplicaUntilTheReassignmentIsComplete() throws {
        let cluster = try ScriptedCluster(nodes: 5)
        // The nodes that hold the coordinators are also the voters of the metadata.
        let (voters, source, target) = ([1, 2, 3], 4, 5)
        try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: "auto.balance.mode", value: "off")]))
        try cluster.commit(.placeShards(ShardPlacement(count: 1, replicas: voters.map { NodeID(Int32($0)) })))
        try cluster.run(until: "three nodes vote on the metadata") {
            cluster.core(1)?.replication.replica(.metadata)?.configuration.voters.count == voters.count
        }
        // A node deletes no replica in the first 10 s after its start.
        try cluster.run(for: .seconds(11))
        try cluster.createPartition(on: [source, target])
        try cluster.reassignPartition(to: [target])
        try cluster.run(until: "both replicas know of the reassignment") {
            [source, target].allSatisfy { cluster.metadata(on: $0)?.moves[cluster.partition] != nil }
        }
        // Without its voters the metadata cannot record the end of the reassignment.
        for id in voters { cluster.isolate(id) }
        try cluster.run(until: "the Raft group has removed the old replica") {
            let configuration = cluster.core(target)?.replication.replica(cluster.partition)?.configuration
            return configuration?.voters.count == 1 && configuration?.isJoint == false
        }
        // The old replica concludes that it was removed when it hears of a leader in a later term. It must not adopt that term from a
        // rejected pre-vote.
        cluster.world.network.cut(from: source - 1, to: target - 1)
        cluster.node(target)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        cluster.kill(target)
        cluster.start(target)
        try cluster.run(for: .seconds(5))
        try #require(cluster.replica(on: source) == nil || cluster.core(source)?.replication.isDispensable(cluster.partition) == true)
        try #require(cluster.metadata(on: source)?.moves[cluster.partition] != nil)
        #expect(cluster.replica(on: source) != nil)

        cluster.healNetwork()
        try cluster.run(until: "the reassignment is complete and the old replica is deleted") {
            cluster.metadata(on: source)?.moves[cluster.partition] == nil && cluster.replica(on: source) == nil
        }
    }

    @Test func aRestartedNodeAcceptsNoClientsBeforeItHasTheCurrentACLs() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.traffic.guests = 1 }
        let acl = AccessRule(.allow, .describe, on: ResourcePattern(.topic, "orders"), to: "User:guest")
        var hasACL: Bool { cluster.metadata(on: 3)?.acls.contains(acl) ?? false }
        // A server waits a few seconds for partition leaders, and then asks only this.
        var acceptsClients: Bool { cluster.node(3).map { $0.obstacle(needsLeaders: false) == nil } ?? false }
        try cluster.commit(.addRules([acl]), on: 3)
        cluster.node(3)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        cluster.kill(3)
        try cluster.commit(.removeRules([acl]))
        cluster.isolate(3)
        cluster.start(3)
        try cluster.run(for: .seconds(2))
        try #require(hasACL, "the node starts from a checkpoint with the deleted ACL")
        #expect(!acceptsClients)

        cluster.healNetwork()
        try cluster.run(until: "the node accepts clients") { acceptsClients }
        #expect(!hasACL)
    }

    @Test func transactionsHaveACoordinatorAlthoughAFoundingNodeHasNotRegistered() throws {
        let cluster = try ScriptedCluster(nodes: 3, down: [3])
        let link = try cluster.connect(to: 1)
        func findCoordinator() throws -> ErrorCode? {
            var response: FindCoordinatorResponse?
            link.ask(FindCoordinatorRequest.with { ($0.key, $0.keyType) = ("payments", 1) }, 3...3, cluster.world) { found, _ in
                response = found
            }
            link.flush(cluster.world)
            try cluster.run(until: "the node responds") { response != nil }
            return response?.errorCode
        }
        try cluster.run(for: .seconds(5))
        #expect(try findCoordinator() == ErrorCode.none)
    }

    /// One node replays the whole log, and another one starts from a checkpoint that was written at an older feature level.
    @Test func metadataImagesAreEqualAfterAnUpgrade() throws {
        var replayed = MetadataImage()
        replayed.replay(.raiseFeatureLevel(FeatureLevel.users.previous))
        for nodes in [[1, 2, 3], [2, 3, 4]] as [[Int32]] {
            replayed.replay(.placeShards(ShardPlacement(count: 4, replicas: nodes.map { NodeID($0) })))
        }
        var restarted = try MetadataImage(decoding: replayed.encoded)
        replayed.replay(.raiseFeatureLevel(FeatureLevel.users))
        restarted.replay(.raiseFeatureLevel(FeatureLevel.users))
        #expect(replayed.encoded == restarted.encoded)
    }
}
