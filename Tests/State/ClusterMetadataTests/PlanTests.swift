import ClusterMetadata
import Environment
import KafkaProtocol
import Replication
import Testing

/// Moves of partitions, and what the controller does by itself.
struct PlanTests {
    private static func cluster(_ nodes: ClosedRange<Int32>, coordinators: [Int32]) -> MetadataImage {
        var image = MetadataImage()
        for id in nodes { image.replay(.registerNode(NodeRecord(id: NodeID(id), directory: UInt64(id), rack: nil, endpoints: []))) }
        image.replay(.placeShards(ShardPlacement(count: 4, replicas: coordinators.map { NodeID($0) })))
        if let placement = image.nextTransactionShards { image.replay(.placeTransactionShards(placement)) }
        return image
    }

    private static func addTopic(_ name: String, _ partitions: Int32, factor: Int16, to image: inout MetadataImage) {
        var random = SeededRandom(seed: 3)
        let wanted = TopicCreation(name: name, id: .random(using: &random), partitions: partitions, replicationFactor: factor)
        let decision = image.createTopics([wanted], defaults: TopicDefaults(partitions: 1, replicationFactor: 1), limits: MetadataLimits())
        for command in decision.commands { image.replay(command) }
    }

    /// Carries out plans, and the moves they begin, until there is nothing left to do.
    private static func settle(_ image: inout MetadataImage, living: Set<NodeID>) {
        for _ in 0..<100 {
            let commands = image.plan(living: living)
            if commands.isEmpty, image.moves.isEmpty { return }
            for command in commands { image.replay(command) }
            image.replay(.endMoves(image.moves.keys.sorted()))
        }
        Issue.record("plans come to an end")
    }

    @Test func theRegistrysTopicGrowsWithTheClusterButAnOperatorCanShrinkIt() throws {
        var image = Self.cluster(1...4, coordinators: [1])
        Self.addTopic(RegistryTopic.name, 1, factor: 1, to: &image)
        let all = Set((1...4).map { NodeID($0) })
        Self.settle(&image, living: all)
        let topic = try #require(image.topics[RegistryTopic.name])
        #expect(Set(topic.partitions[0].replicas).count == 3)

        image.replay(.moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: [NodeID(1)])]))
        Self.settle(&image, living: all)
        #expect(image.topics[RegistryTopic.name]?.partitions[0].replicas == [NodeID(1)])
    }

    @Test("a third node makes three coordinators; a fourth changes nothing")
    func coordinatorsGrow() {
        var image = Self.cluster(1...2, coordinators: [1])
        #expect(image.plan(living: [NodeID(1), NodeID(2)]).isEmpty)
        image.replay(.registerNode(NodeRecord(id: NodeID(3), directory: 3, rack: nil, endpoints: [])))
        #expect(image.plan(living: [NodeID(1), NodeID(2)]).isEmpty, "one that is not heard from gets nothing")
        let all = Set((1...4).map { NodeID($0) })
        Self.settle(&image, living: all)
        #expect(image.shards?.replicas == [NodeID(1), NodeID(2), NodeID(3)])
        image.replay(.registerNode(NodeRecord(id: NodeID(4), directory: 4, rack: nil, endpoints: [])))
        #expect(image.plan(living: all).isEmpty)
    }

    @Test("a partition is kept by the nodes that it leaves until it has arrived elsewhere")
    func leavesAreLate() throws {
        var image = Self.cluster(1...5, coordinators: [1, 2, 3])
        Self.addTopic("a", 1, factor: 3, to: &image)
        let topic = try #require(image.topics["a"])
        let (group, first) = (topic.partitions[0].group, Set(topic.partitions[0].replicas))
        func keepers() -> Set<NodeID> { Set((1...5).map { NodeID($0) }.filter { image.groupsKept(by: $0).contains(group) }) }
        func move(to nodes: [Int32]) {
            image.replay(.moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: nodes.map { NodeID($0) })]))
        }
        #expect(keepers() == first)
        move(to: [3, 4, 5])
        #expect(keepers() == first.union([NodeID(3), NodeID(4), NodeID(5)]))
        // Sent on before it arrived: those that had it in the beginning still count.
        move(to: [4, 5])
        #expect(keepers() == first.union([NodeID(4), NodeID(5)]))
        image.replay(.endMoves([group]))
        #expect(keepers() == [NodeID(4), NodeID(5)])
    }

    @Test("whom coordinators have left is known when it comes back, also from a checkpoint")
    func leavesAreRemembered() throws {
        var image = Self.cluster(1...4, coordinators: [1, 2, 3])
        #expect(image.coordinatorsLeft.isEmpty)
        image.replay(.raiseFeatureLevel(FeatureLevel.users))
        for nodes in [[2, 3, 4], [1, 2, 3]] as [[Int32]] {
            image.replay(.placeShards(ShardPlacement(count: 4, replicas: nodes.map { NodeID($0) })))
        }
        let left = try #require(image.shards.map { [$0.first: Set([NodeID(1), NodeID(4)])] })
        #expect(image.coordinatorsLeft == left)
        #expect(try MetadataImage(decoding: image.encoded).coordinatorsLeft == left)
    }

    @Test("a node that leaves ends up with nothing, and no partition loses a replica")
    func leaving() {
        var image = Self.cluster(1...4, coordinators: [1, 2, 3])
        Self.addTopic("a", 60, factor: 3, to: &image)
        image.replay(.setBrokerConfigs(node: NodeID(2), [ConfigUpdate(name: NodeState.setting, value: "leaving")]))
        #expect(image.unregister(NodeID(2)).value != nil, "it still has replicas")
        Self.settle(&image, living: Set((1...4).map { NodeID($0) }))
        #expect(image.holdings(of: NodeID(2)) == 0)
        #expect(image.topics["a"]?.partitions.allSatisfy { Set($0.replicas) == [NodeID(1), NodeID(3), NodeID(4)] } == true)
        #expect(image.unregister(NodeID(2)).value == nil)
    }

    @Test("coordinators do not become fewer than three because a node is away for a moment (seed 3510)")
    func leavingWhileAnotherIsAway() {
        var image = Self.cluster(1...4, coordinators: [2, 3, 4])
        image.replay(.setBrokerConfigs(node: NodeID(3), [ConfigUpdate(name: NodeState.setting, value: "leaving")]))
        #expect(image.plan(living: [NodeID(2), NodeID(3), NodeID(4)]).isEmpty)
        Self.settle(&image, living: Set((1...4).map { NodeID($0) }))
        #expect(image.shards?.replicas == [NodeID(2), NodeID(1), NodeID(4)])
        // Where there is nobody else, two must do.
        image.replay(.unregisterNode(NodeID(3)))
        image.replay(.setBrokerConfigs(node: NodeID(4), [ConfigUpdate(name: NodeState.setting, value: "leaving")]))
        #expect(image.plan(living: [NodeID(1), NodeID(2), NodeID(4)]).isEmpty, "not without an operator's consent")
        image.replay(.setBrokerConfigs(node: NodeID(4), [ConfigUpdate(name: NodeRemoval.consentSetting, value: "true")]))
        Self.settle(&image, living: [NodeID(1), NodeID(2), NodeID(4)])
        #expect(image.shards?.replicas == [NodeID(2), NodeID(1)])
    }

    @Test("a group's first members are told by the disks that the nodes had when it was made")
    func firstVoters() throws {
        var image = Self.cluster(1...4, coordinators: [1, 2, 3])
        Self.addTopic("a", 1, factor: 3, to: &image)
        let partition = try #require(image.topics["a"]?.partitions.first)
        let before = image.firstVoters(of: partition)
        // One comes back with another disk, and the partition moves.
        for id in partition.replicas { image.replay(.registerNode(NodeRecord(id: id, directory: 99, rack: nil, endpoints: []))) }
        let decision = image.movePartitions([PartitionMove(topic: "a", partition: 0, replicas: [NodeID(4)])])
        for command in decision.commands { image.replay(command) }
        let moved = try #require(image.topics["a"]?.partitions.first)
        #expect(moved.replicas == [NodeID(4)] && image.firstVoters(of: moved) == before)
    }

    @Test("a move can be taken back while it is under way, and only then")
    func cancel() throws {
        var image = Self.cluster(1...3, coordinators: [1, 2, 3])
        Self.addTopic("a", 1, factor: 1, to: &image)
        let before = try #require(image.topics["a"]?.partitions.first?.replicas)
        let other = try #require([NodeID(1), NodeID(2), NodeID(3)].first { !before.contains($0) })
        func decide(_ replicas: [NodeID]?) -> MetadataDecision<[OperationError?]> {
            image.movePartitions([PartitionMove(topic: "a", partition: 0, replicas: replicas)])
        }
        #expect(decide(nil).value[0]?.kind == .noMove)
        for command in decide([other]).commands { image.replay(command) }
        for command in decide(nil).commands { image.replay(command) }
        #expect(image.topics["a"]?.partitions.first?.replicas == before)
        #expect(decide([]).value[0]?.kind == .invalidAssignment)
        #expect(decide([NodeID(9)]).value[0]?.kind == .invalidAssignment)
    }
}
