import ClusterMetadata
import Environment
import KafkaProtocol
import Testing

/// What the controller refuses, and in which order it decommissions a node.
struct NodeRemovalTests {
    private var image = MetadataImage()
    private let topicID = KafkaUUID(high: 1, low: 1)

    private mutating func form(nodes: Int32, voters: Int32, partitions: [[Int32]] = [], racks: [Int32: String] = [:]) {
        for id in 1...nodes { image.replay(.registerNode(NodeRecord(id: NodeID(id), directory: 1, rack: racks[id], endpoints: []))) }
        image.replay(.placeShards(ShardPlacement(count: 4, replicas: (1...voters).map { NodeID($0) })))
        let records = partitions.enumerated().map {
            PartitionRecord(group: RaftGroupID(RaftGroupID.firstPartition.rawValue + UInt64($0)), replicas: $1.map { NodeID($0) })
        }
        if !records.isEmpty { image.replay(.createTopic(TopicRecord(name: "t", id: topicID, partitions: records, configs: [:]))) }
    }

    /// - Returns: the refusal.
    private mutating func set(_ state: NodeState, of node: Int32, consent: Bool = false) -> String? {
        var operations = [ConfigOperation(name: NodeState.setting, verb: .set, value: state.rawValue)]
        if consent { operations.append(ConfigOperation(name: NodeRemoval.consentSetting, verb: .set, value: "true")) }
        let alteration = ConfigAlteration(resource: .node(NodeID(node)), operations: operations, replacesAll: false)
        let decision = image.alterConfigs([alteration], node: NodeID(1), staticConfigs: [:], limits: MetadataLimits())
        for command in decision.commands { image.replay(command) }
        return decision.value[0]?.message
    }

    private mutating func plan(endingMoves: Bool = true) {
        for _ in 0..<10 {
            for command in image.plan(living: Set(image.nodes.keys)) { image.replay(command) }
            if endingMoves { image.replay(.endMoves(image.moves.keys.sorted())) }
        }
    }

    private var voters: [Int32] { image.shards?.replicas.map(\.rawValue) ?? [] }

    @Test(arguments: [false, true]) mutating func aRemovalThatCannotFinishIsRefusedEvenWithConsent(consent: Bool) {
        form(nodes: 3, voters: 3, partitions: [[1, 2, 3]])
        let refusal = set(.leaving, of: 3, consent: consent)
        #expect(refusal?.contains("2 nodes would remain, fewer than the replication factor of t (3)") == true)
        #expect(image.brokerConfigs.isEmpty)
    }

    @Test mutating func drainingDoesNotUndoARemoval() {
        form(nodes: 4, voters: 3)
        let refusals = [set(.leaving, of: 4), set(.drained, of: 4)]
        #expect(refusals[0] == nil && refusals[1]?.contains("is being decommissioned") == true)
        image.replay(.unregisterNode(NodeID(4)))
        let removed = set(.drained, of: 4)
        #expect(removed?.contains("is not part of the cluster") == true)
        #expect(image.wasRemoved(NodeID(4)))
    }

    @Test mutating func theLastNodeCannotLeave() {
        form(nodes: 1, voters: 1)
        let refusal = set(.leaving, of: 1, consent: true)
        #expect(refusal?.contains("no other node would remain") == true)
    }

    @Test mutating func nodesThatAreAlreadyLeavingDoNotCountAsRemaining() {
        form(nodes: 4, voters: 3, partitions: [[1, 2, 3]])
        let refusals = [set(.leaving, of: 4), set(.leaving, of: 3)]
        #expect(refusals[0] == nil && refusals[1] != nil)
    }

    @Test(arguments: [(2, 1, false), (2, 2, false), (3, 3, true), (4, 3, false), (4, 4, false), (5, 5, false), (6, 5, false)])
    mutating func consentIsNeededExactlyWhenNoFailureWouldBeTolerated(nodes: Int32, voters: Int32, needsConsent: Bool) {
        form(nodes: nodes, voters: voters)
        let refusal = set(.leaving, of: 1)
        #expect((refusal?.contains("--allow-lower-fault-tolerance") ?? false) == needsConsent)
        let second = set(.leaving, of: 1, consent: needsConsent)
        plan()
        #expect(second == nil && image.holdings(of: NodeID(1)) == 0)
    }

    @Test mutating func consentEndsWithTheRemoval() {
        form(nodes: 3, voters: 3)
        let refusals = [set(.leaving, of: 3, consent: true), set(.active, of: 3), set(.leaving, of: 3)]
        #expect(refusals.map { $0 != nil } == [false, false, true])
    }

    /// A node of an earlier release accepts the state without any check.
    @Test(arguments: [3, 4] as [Int32]) mutating func aRemovalThatCannotFinishNeverShrinksTheVoters(nodes: Int32) {
        form(nodes: nodes, voters: nodes, partitions: [Array(1...nodes)])
        let changes = [
            ConfigUpdate(name: NodeState.setting, value: "leaving"), ConfigUpdate(name: NodeRemoval.consentSetting, value: "true"),
        ]
        image.replay(.setBrokerConfigs(node: NodeID(3), changes))
        plan()
        #expect(voters == Array(1...nodes))
    }

    @Test mutating func theVotersShrinkOnlyAfterThePartitionsHaveArrived() {
        form(nodes: 3, voters: 3, partitions: [[3]])
        let refusal = set(.leaving, of: 3, consent: true)
        plan(endingMoves: false)
        #expect(refusal == nil && image.moves.count == 1 && voters == [1, 2, 3])
        plan()
        #expect(voters == [1, 2])
    }

    @Test mutating func aLeavingNodeGetsNoNewReplicas() {
        form(nodes: 4, voters: 3, partitions: [[1, 2, 3], [4, 1, 2]])
        let refusal = set(.leaving, of: 4)
        let moves: [(Int32, [Int32])] = [(0, [1, 2, 4]), (1, [4, 1, 2, 3]), (1, [1, 4, 2])]
        let decision = image.movePartitions(moves.map { PartitionMove(topic: "t", partition: $0, replicas: $1.map { NodeID($0) }) })
        #expect(refusal == nil && decision.value.map { $0?.kind } == [.invalidAssignment, .invalidAssignment, nil])
    }

    @Test mutating func aReplicaMovesToARackThatThePartitionDoesNotUse() {
        form(nodes: 5, voters: 3, partitions: [[1, 2, 3], [5]], racks: [1: "a", 2: "b", 3: "c", 4: "a", 5: "c"])
        let refusal = set(.leaving, of: 3)
        plan()
        #expect(refusal == nil && image.partition("t", 0)?.replicas.map(\.rawValue) == [1, 2, 5])
    }

    @Test mutating func aNodeIsNotUnregisteredWhileItHoldsTransactionCoordinators() {
        form(nodes: 4, voters: 3)
        image.replay(
            .placeTransactionShards(ShardPlacement(count: 4, replicas: [1, 2, 4].map { NodeID($0) }, first: .firstOfTransactions)))
        #expect(image.unregister(NodeID(4)).value?.kind == .invalidRequest)
    }

    @Test mutating func theArrivalOfAnEarlierMoveDoesNotEndALaterOne() {
        form(nodes: 3, voters: 3, partitions: [[1]])
        image.replay(.moveReplicas(topic: topicID, [ReplicaMove(partition: 0, replicas: [NodeID(2)])]))
        let arrival = [RaftGroupID.firstPartition: [NodeID(2)]]
        #expect(image.endMoves(arrivedAt: arrival).commands.count == 1)
        image.replay(.moveReplicas(topic: topicID, [ReplicaMove(partition: 0, replicas: [NodeID(1)])]))
        #expect(image.endMoves(arrivedAt: arrival).commands.isEmpty)
    }

    @Test mutating func aSingleReplicaMovesToANodeThatServesClients() {
        form(nodes: 4, voters: 3, partitions: [[4]])
        for id: Int32 in 1...4 {
            image.replay(.registerSecurity(NodeID(id), NodeSecurity(listeners: [], exemptions: id == 1 ? nil : AclExemptions())))
        }
        let refusal = set(.leaving, of: 4)
        plan()
        #expect(refusal == nil && image.partition("t", 0)?.replicas == [NodeID(2)])
    }
}
