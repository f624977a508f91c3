import ClusterHealth
import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import ShareGroups
import Testing

@testable import Replication

@Suite struct LostMajorityTests {
    /// Runs the survey of every node, as the server does.
    private func survey(_ cluster: ClusterFixture) throws -> [Int32: LostMajority] {
        var surveys = cluster.members.sorted { $0.key < $1.key }.map { RecoverySurvey($0.value.node) }
        for _ in 0..<8 {
            for index in surveys.indices { surveys[index].step() }
            try cluster.advance(by: .seconds(1))
        }
        return cluster.members.compactMapValues(\.node.gateway.recovery.lostMajority)
    }

    @Test func everyNodeNamesTheSurvivorAndTheRecovery() throws {
        let cluster = try ClusterFixture(nodes: 3)
        for id in [1, 3] as [Int32] { try cluster.stop(id) }
        for id in [1, 3] as [Int32] { try cluster.startEmpty(id) }
        let found = try survey(cluster)
        #expect(found.count == 3 && found.values.allSatisfy { $0.survivor == NodeID(2) && $0.emptied.map(\.node.rawValue) == [1, 3] })
        let emptied = try #require(cluster.members[1]).node
        #expect(emptied.obstacle()?.contains("martlet cluster recover") == true)

        emptied.gateway.recovery.restrict(true)
        let request = DescribeQuorumRequest.with {
            $0.topics = [.with { ($0.topicName, $0.partitions) = ("__cluster_metadata", [.with { $0.partitionIndex = 0 }]) }]
        }
        let response: DescribeQuorumResponse = try cluster.send(request, version: 2)
        #expect(response.nodes.map(\.nodeId) == [2] && response.nodes.first?.listeners.map(\.host) == ["node-2"])
    }

    @Test func aRestartedNodeServesNothingUntilItHasReachedAMajority() throws {
        let cluster = try ClusterFixture(nodes: 3)
        for id in [1, 2, 3] as [Int32] { try cluster.stop(id) }
        try cluster.start(1)
        try cluster.advance(by: .seconds(6))
        let node = try #require(cluster.members[1]).node
        let obstacle = try #require(node.obstacle(needsLeaders: false))
        #expect(obstacle == node.majorityObstacle && obstacle.hasSuffix("It cannot reach nodes 2, 3"))

        node.gateway.recovery.obstacle = obstacle
        node.gateway.recovery.restrict(true)
        let response: DescribeQuorumResponse = try cluster.send(DescribeQuorumRequest(), version: 2)
        #expect(response.errorCode == .leaderNotAvailable && response.errorMessage == obstacle)
        #expect(try cluster.closesConnection(on: MetadataRequest(), version: 12))

        try cluster.start(2)
        try cluster.run(until: "node 1 is ready") { node.isReady }
    }

    @Test func aSleepingLearnerWakesWhenItLosesItsLeader() throws {
        let cluster = try ClusterFixture(nodes: 3) { $0.endpoints.append(Endpoint(listener: Endpoint.peers, host: "peer", port: 9094)) }
        try cluster.start(4)
        try cluster.run(until: "node 4 joins") { cluster.members[4]?.node.isReady == true }
        try cluster.advance(by: .seconds(10))
        let learner = try #require(cluster.members[4])
        let leader = try #require(learner.node.gateway.leaders.leader(of: .metadata)).node
        let core = try #require(learner.cores.first { $0.replication.replica(.metadata) != nil }).replication
        try #require(core.replica(.metadata)?.raft.isQuiescent == true)
        core.peerLost(leader)
        #expect(core.replica(.metadata)?.raft.isQuiescent == false)
        try cluster.advance(by: .seconds(10))
        #expect(learner.node.gateway.leaders.leader(of: .metadata)?.node == leader, "after a false alarm, it finds the leader again")
    }

    @Test func aRecoveredShardIsUnderReplicatedAsSoonAsItHasALeader() throws {
        let cluster = try ClusterFixture(nodes: 3)
        for id in [2, 3] as [Int32] { try cluster.stop(id) }
        for id in [2, 3] as [Int32] { try cluster.startEmpty(id) }
        try cluster.advance(by: .seconds(3))
        let survivor = try #require(cluster.members[1])
        func recover(_ group: RaftGroupID) throws {
            for core in survivor.cores { core.replication.refound(group, after: Term(100)) }
            try cluster.run(until: "the Raft group has a leader") { survivor.cores.contains { $0.replication.isLed(group) } }
        }
        func underReplicatedShards() -> [Int] { cluster.members.values.map(\.node.gateway.health.facts.shardsUnderReplicated) }
        try recover(.metadata)
        try cluster.advance(by: .milliseconds(10_300))
        try #require(underReplicatedShards() == [0, 0, 0])

        try recover(RaftGroupID(1))
        #expect(underReplicatedShards() == [1, 1, 1])
        try cluster.run(until: "the shard has its replicas again") { underReplicatedShards() == [0, 0, 0] }
    }

    /// Without a timeout to wait in, the election must still not be called unnecessary.
    @Test(arguments: [(20_000, ErrorCode.none), (100, .eligibleLeadersNotAvailable)] as [(Int32, ErrorCode)])
    func anUncleanElectionWaitsForALeaderThatHasNotNoticedTheLoss(timeout: Int32, expected: ErrorCode) throws {
        let cluster = try ClusterFixture(nodes: 3)
        try cluster.setState("drained", ofNodes: [2, 3])
        try cluster.advance(by: .seconds(3))
        // The leader would step down if it had a turn before it hears both nodes again.
        cluster.paused = [1]
        for id in [2, 3] as [Int32] { try cluster.stop(id) }
        for id in [2, 3] as [Int32] { try cluster.startEmpty(id) }
        for id in [2, 3] as [Int32] { cluster.run(id) }
        cluster.paused = []
        cluster.deliver()
        try cluster.advance(by: .milliseconds(200))
        try #require(cluster.members[1]?.node.gateway.leaders.leader(of: .metadata)?.node == NodeID(1))
        let request = ElectLeadersRequest.with {
            ($0.electionType, $0.timeoutMs, $0.topicPartitions) = (1, timeout, [.with { $0.topic = "__cluster_metadata" }])
        }
        let response: ElectLeadersResponse = try cluster.send(request, version: 2)
        #expect(response.replicaElectionResults.flatMap(\.partitionResult).map(\.errorCode) == [expected])
    }

    /// The request goes to node 1, which has no replica.
    @Test func anUncleanElectionSucceedsOnANodeThatStillBelievesInTheFormerLeader() throws {
        // At the next level, the remaining replica continues by itself.
        let cluster = try ClusterFixture(nodes: 3) { $0.features = FeatureLevel.known.lowerBound...FeatureLevel.loneVoters.previous }
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("t", -1, -1) }
        topic.assignments = [.with { $0.brokerIds = [2, 3] }]
        let creation = CreateTopicsRequest.with { ($0.topics, $0.timeoutMs) = ([topic], 10_000) }
        let created: CreateTopicsResponse = try cluster.send(creation, version: 5)
        try #require(created.topics.map(\.errorCode) == [ErrorCode.none])
        try cluster.advance(by: .seconds(3))
        try cluster.stop(3)
        try cluster.startEmpty(3)
        try cluster.advance(by: .seconds(8))
        let gateway = try #require(cluster.members[1]).node.gateway
        let group = try #require(gateway.metadata.current.partition("t", 0)).group
        try #require(gateway.leaders.leader(of: group)?.node == NodeID(2))
        var request = ElectLeadersRequest.with { ($0.electionType, $0.timeoutMs) = (1, 20_000) }
        request.topicPartitions = [.with { ($0.topic, $0.partitions) = ("t", [0]) }]
        let response: ElectLeadersResponse = try cluster.send(request, version: 2)
        #expect(response.replicaElectionResults.flatMap(\.partitionResult).map(\.errorCode) == [ErrorCode.none])
    }

    @Test func aPartitionWithoutAReplicaRestartsEmptyOnlyWithConsent() throws {
        let cluster = try ClusterFixture(nodes: 3)
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("t", -1, -1) }
        topic.assignments = [.with { $0.brokerIds = [3] }]
        let creation = CreateTopicsRequest.with { ($0.topics, $0.timeoutMs) = ([topic], 10_000) }
        let created: CreateTopicsResponse = try cluster.send(creation, version: 5)
        try #require(created.topics.map(\.errorCode) == [ErrorCode.none])
        try cluster.stop(3)
        try cluster.startEmpty(3)
        try cluster.advance(by: .seconds(5))
        func elect(refusesEmptyRestart: Bool) throws -> ElectLeadersResponse.PartitionResult {
            var request = ElectLeadersRequest.with { ($0.electionType, $0.timeoutMs, $0.topicPartitions) = (1, 20_000, nil) }
            (request.reportsLoss, request.refusesEmptyRestart) = (true, refusesEmptyRestart)
            let response: ElectLeadersResponse = try cluster.send(request, version: 2)
            return try #require(response.replicaElectionResults.first?.partitionResult.first)
        }
        let refused = try elect(refusesEmptyRestart: true)
        #expect(refused.errorCode == .eligibleLeadersNotAvailable && refused.restartsEmpty)
        try cluster.advance(by: .seconds(1))
        func notices(after delay: Int64 = 0) -> Int {
            cluster.members.values.count { member in
                let time = WallTime(milliseconds: member.node.environment.clock.wallTime.milliseconds + delay)
                return member.node.gateway.liveCluster.hasJustRecovered(at: time)
            }
        }
        #expect(notices() == 0)
        let accepted = try elect(refusesEmptyRestart: false)
        #expect(accepted.errorCode.isNone && accepted.restartsEmpty)
        let gateway = try #require(cluster.members[1]).node.gateway
        let partition = try #require(gateway.metadata.current.partition("t", 0))
        let epoch = try #require(gateway.leaders.leader(of: partition.group)).term.leaderEpoch
        #expect((0..<epoch).contains(accepted.lostEpoch))
        try cluster.run(until: "every node notices the recovery") { notices() == 3 }
        #expect(notices(after: 600_000) == 0)
    }

    /// The requests go to node 1. If that has the replica, only the other nodes remember its epoch, until they restart.
    @Test(arguments: [1, 3] as [Int32], [false, true])
    func aSecondRecoveryWithinAMinuteExceedsTheEpochsOfTheFirst(holder: Int32, restartsAll: Bool) throws {
        let cluster = try ClusterFixture(nodes: 3)
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("t", -1, -1) }
        topic.assignments = [.with { $0.brokerIds = [holder] }]
        let creation = CreateTopicsRequest.with { ($0.topics, $0.timeoutMs) = ([topic], 10_000) }
        let created: CreateTopicsResponse = try cluster.send(creation, version: 5)
        try #require(created.topics.map(\.errorCode) == [ErrorCode.none])
        func recoverEmpty(directory: UInt64) throws -> (lost: Int32, new: Int32) {
            try cluster.advance(by: .seconds(1))
            try cluster.stop(holder)
            let restarted: [Int32] = restartsAll ? cluster.members.keys.sorted() : []
            for id in restarted { try cluster.stop(id) }
            for id in restarted { try cluster.start(id) }
            try cluster.startEmpty(holder, directory: directory)
            try cluster.advance(by: .seconds(8))
            let witness = try #require(cluster.members[2]).node.gateway
            let group = try #require(witness.metadata.current.partition("t", 0)).group
            let isForgotten: Bool = witness.leaders.highestTerm(of: group) == .zero
            try #require(isForgotten == restartsAll)
            var request = ElectLeadersRequest.with { ($0.electionType, $0.timeoutMs, $0.topicPartitions) = (1, 20_000, nil) }
            request.reportsLoss = true
            let response: ElectLeadersResponse = try cluster.send(request, version: 2)
            let result = try #require(response.replicaElectionResults.first?.partitionResult.first)
            try #require(result.errorCode.isNone && result.restartsEmpty)
            try cluster.run(until: "node 2 knows the leader") { witness.leaders.leader(of: group) != nil }
            return (result.lostEpoch, try #require(witness.leaders.leader(of: group)).term.leaderEpoch)
        }
        let first = try recoverEmpty(directory: 200)
        let second = try recoverEmpty(directory: 300)
        // The margin is for the elections that the remaining nodes may have missed.
        #expect(second.lost >= first.new + 50)
        #expect(second.new > second.lost)
    }

    @Test func aShareGroupWithoutAStartOffsetStartsAtTheFirstRecordAfterAnUncleanElection() throws {
        let cluster = try ClusterFixture(nodes: 3)
        let topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("t", 1, 3) }
        let creation = CreateTopicsRequest.with { ($0.topics, $0.timeoutMs) = ([topic], 10_000) }
        let created: CreateTopicsResponse = try cluster.send(creation, version: 5)
        try #require(created.topics.map(\.errorCode) == [ErrorCode.none])
        let survivor = try #require(cluster.members[1])
        let partition = try #require(survivor.node.gateway.metadata.current.partition("t", 0)).group
        func startOffset(after operation: ShareStateOperation) throws -> Int64 {
            let requests = [operation, .describe(from: 0, rangesMax: 0)].map {
                ShareStateRequest(group: "workers", partition: partition, operation: $0)
            }
            var outcomes: [ShareStateClient.Outcome] = []
            for request in requests {
                outcomes = []
                survivor.cores[0].gateway.shareStates.perform([request]) { outcomes = $0 }
                try cluster.run(until: "the leader responds") { !outcomes.isEmpty }
            }
            return try outcomes[0].get().startOffset
        }
        let before = try startOffset(after: .initialize(epoch: 1, startOffset: -1))
        #expect(before == -1)
        try cluster.advance(by: .seconds(1))
        for id in [2, 3] as [Int32] { try cluster.stop(id) }
        for id in [2, 3] as [Int32] { try cluster.startEmpty(id) }
        try cluster.advance(by: .seconds(3))
        try cluster.run(until: "the partition has a leader") {
            for core in survivor.cores { core.replication.refound(partition, after: Term(100)) }
            return survivor.node.gateway.leaders.leader(of: partition).map { $0.term > Term(100) } ?? false
        }
        let after = try startOffset(after: .initialize(epoch: 2, startOffset: -1))
        #expect(after == 0)
    }

    @Test func aNodeThatIsOnlyDownIsNotLost() throws {
        let cluster = try ClusterFixture(nodes: 3)
        try cluster.stop(2)
        try cluster.stop(3)
        try cluster.advance(by: .seconds(3))
        try cluster.startEmpty(3)
        #expect(try survey(cluster).isEmpty)
        #expect(cluster.members[1]?.node.gateway.leaders.leader(of: .metadata) == nil)
    }
}
