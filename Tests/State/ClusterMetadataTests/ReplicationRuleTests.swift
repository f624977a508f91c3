import Environment
import KafkaProtocol
import Placement
import Raft
import Replication
import Testing

@testable import ClusterMetadata

/// The metadata's rules for `min.insync.replicas`, lone voters and the default replication factor.
struct ReplicationRuleTests {
    private var image = MetadataImage()
    private var conditions = NodeConditions()

    private mutating func addNodes(_ ids: ClosedRange<Int32>, level: FeatureLevel = FeatureLevel.known.upperBound) throws {
        for id in ids.map({ NodeID($0) }) {
            image.replay(.registerNode(NodeRecord(id: id, directory: 1, rack: nil, endpoints: [], features: FeatureLevel.known)))
            conditions.disks[id] = DiskSpace(volumeBytes: 1 << 40, storedBytes: 0, roomBytes: 1 << 40)
        }
        try apply([.raiseFeatureLevel(level)])
    }

    /// Through the log's encoding, and then through a checkpoint's.
    private mutating func apply(_ commands: [MetadataCommand]) throws {
        for command in commands { image.replay(try MetadataCommand(decoding: command.encoded(at: image.featureLevel))) }
        image = try MetadataImage(decoding: image.encoded)
    }

    @discardableResult
    private mutating func create(_ name: String, replicas: Int16, minimum: Int? = nil, broker: [String: String] = [:]) throws -> RaftGroupID
    {
        let configs = minimum.map { [ConfigUpdate(name: "min.insync.replicas", value: "\($0)")] } ?? []
        let topic = TopicCreation(name: name, id: KafkaUUID(high: 1, low: image.version), replicationFactor: replicas, configs: configs)
        let decision = image.createTopics(
            [topic], defaults: image.topicDefaults(node: NodeID(1), staticConfigs: broker), limits: MetadataLimits())
        try apply(decision.commands)
        return try decision.value[0].get().partitions[0].group
    }

    private func reported(_ name: String, broker: [String: String] = [:]) throws -> String? {
        let configs = EffectiveConfigs(image, node: NodeID(1), staticConfigs: broker).describe(try #require(image.topics[name]))
        return configs.first { $0.definition.name == "min.insync.replicas" }?.value
    }

    private mutating func isGranted(_ group: RaftGroupID, to node: Int32, term: UInt64, lastTerm: UInt64) throws -> Bool {
        let grant = LoneVoterGrant(voter: VoterID(node: NodeID(node), directory: 1), term: Term(term))
        let commands = image.grant([LoneVoters.Request(group: group, grant: grant, lastTerm: Term(lastTerm))]).commands
        try apply(commands)
        return !commands.isEmpty && image.loneVoters[group] == grant
    }

    @Test mutating func onlyNewTopicsWithTwoReplicasDefaultToOneCopy() throws {
        try addNodes(1...3, level: FeatureLevel.loneVoters.previous)
        try create("old", replicas: 2)
        try create("chosen", replicas: 2, minimum: 1)
        try apply([.raiseFeatureLevel(.loneVoters)])
        try create("new", replicas: 2)
        try create("three", replicas: 3)
        let names = ["old", "chosen", "new", "three"]
        #expect(try names.map { try reported($0) } == ["2", "1", "1", "2"])
        #expect(try names.map { try reported($0, broker: ["min.insync.replicas": "1"]) } == ["2", "1", "1", "2"])
        #expect(try names.map { try reported($0, broker: ["min.insync.replicas": "3"]) } == ["2", "1", "2", "3"])
    }

    @Test mutating func theOtherVoterGetsAGrantOnlyWhenItsLogHasReachedTheLastOne() throws {
        try addNodes(1...3)
        let group = try create("t", replicas: 2)
        #expect(try isGranted(group, to: 1, term: 5, lastTerm: 4))
        #expect(try !isGranted(group, to: 2, term: 5, lastTerm: 4) && !isGranted(group, to: 2, term: 9, lastTerm: 4))
        #expect(try isGranted(group, to: 1, term: 7, lastTerm: 4), "its holder may renew it")
        #expect(try !isGranted(group, to: 1, term: 5, lastTerm: 4), "a late request does not lower it")
        #expect(try !isGranted(group, to: 2, term: 9, lastTerm: 6) && isGranted(group, to: 2, term: 9, lastTerm: 7))
        try apply([.deleteTopic(id: try #require(image.topics["t"]).id)])
        #expect(try image.loneVoters[group] == nil && !isGranted(group, to: 1, term: 12, lastTerm: 11))
    }

    @Test mutating func aPartitionOfAnEarlierLevelNeedsItsLeadersConfirmation() throws {
        try addNodes(1...3, level: FeatureLevel.loneVoters.previous)
        let group = try create("t", replicas: 2, minimum: 1)
        #expect(try !isGranted(group, to: 1, term: 5, lastTerm: 4) && !isGranted(group, to: 1, term: 4, lastTerm: 4))
        try apply([.raiseFeatureLevel(.loneVoters)])
        #expect(try !isGranted(group, to: 2, term: 5, lastTerm: 4))
        #expect(try isGranted(group, to: 1, term: 4, lastTerm: 4))
        #expect(try !isGranted(group, to: 2, term: 5, lastTerm: 3) && isGranted(group, to: 2, term: 5, lastTerm: 4))
    }

    @Test mutating func aConfirmationFromBeforeAnUncleanElectionProvesNothing() throws {
        try addNodes(1...3)
        let group = try create("t", replicas: 2)
        let grant = LoneVoterGrant(voter: VoterID(node: NodeID(1), directory: 1), term: Term(4))
        var confirmation = LoneVoters.Request(group: group, grant: grant, lastTerm: Term(4))
        image.loneVoters.replayUncleanElection(next: image.nextGroup)
        try apply([])
        #expect(!image.admits(confirmation))
        confirmation.uncleanElections = image.loneVoters.uncleanElections
        #expect(image.admits(confirmation))
    }

    @Test mutating func theVerdictKnowsTheMinimumOfAPartitionWithMoreReplicasThanTheFirst() throws {
        try addNodes(1...3)
        try create("t", replicas: 3, minimum: 3)
        try apply(image.createPartitions([PartitionIncrease(topic: "t", count: 2, assignments: nil)], limits: MetadataLimits()).commands)
        try apply(image.movePartitions([PartitionMove(topic: "t", partition: 0, replicas: [NodeID(1), NodeID(2)])]).commands)
        try apply([.endMoves(Array(image.moves.keys))])
        let topic = try #require(image.topics["t"])
        let rule = InSyncRule(of: topic, in: image, BrokerSettings(of: NodeID(1), in: image, staticConfigs: [:]))
        #expect(topic.partitions.map(\.replicas.count) == [2, 3] && rule.exception(for: topic, in: image) == 3)
    }

    @Test mutating func healingReplacesTheDeadPartnerOfALoneVoter() throws {
        try addNodes(1...3)
        let group = try create("t", replicas: 2)
        let replicas = try #require(image.partition("t", 0)).replicas
        conditions.outages[replicas[1]] = .dead
        #expect(MovePlan(PlacementRules(image, conditions, mode: .heal), sizes: [:]).moves.isEmpty)
        #expect(try isGranted(group, to: replicas[0].rawValue, term: 2, lastTerm: 1))
        #expect(MovePlan(PlacementRules(image, conditions, mode: .heal), sizes: [:]).moves.map(\.adding.count) == [1])
    }

    @Test mutating func balancingRaisesOnlyTheTopicsThatAskedForTheDefault() throws {
        func moves(_ mode: BalanceMode) -> [PlannedReassignment] {
            MovePlan(PlacementRules(image, conditions, mode: mode), sizes: [:]).moves.filter { $0.to.count != $0.from.count }
        }
        try addNodes(1...1)
        try create("default", replicas: -1)
        try create("one", replicas: 1)
        try create("configured", replicas: -1, broker: ["default.replication.factor": "1"])
        try create("reassigned", replicas: -1)
        try apply(
            image.createPartitions([PartitionIncrease(topic: "default", count: 2, assignments: nil)], limits: MetadataLimits()).commands)
        try addNodes(2...2)
        try apply(image.movePartitions([PartitionMove(topic: "reassigned", partition: 0, replicas: [NodeID(2)])]).commands)
        try apply([.endMoves(Array(image.moves.keys))])
        #expect(moves(.balance).isEmpty)
        try addNodes(3...3)
        #expect(moves(.heal).isEmpty)
        let growth = moves(.balance)
        #expect(growth.map(\.topic) == ["default", "default"] && growth.allSatisfy { Set($0.to).count == 3 })
        try apply(MoveQueue.begin(growth, in: image).commands)
        #expect(MovePlan(PlacementRules(image, conditions, mode: .balance), sizes: [:]).running.count == 2, "the run waits for them")
        #expect(moves(.balance).isEmpty)
    }
}
