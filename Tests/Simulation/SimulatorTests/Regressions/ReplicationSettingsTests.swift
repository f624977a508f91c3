import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import Raft
import Replication
import SimulatedDisk
import Storage
import Testing

@testable import Simulator

/// `min.insync.replicas`, and partitions with two replicas. The third node always keeps the metadata's majority.
struct ReplicationSettingsTests {
    private func cluster(replicas: [Int], minimum: Int? = nil) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.run(until: "the feature level is the newest") {
            cluster.nodeIDs.allSatisfy { cluster.metadata(on: $0)?.featureLevel == FeatureLevel.known.upperBound }
        }
        try cluster.createPartition(on: replicas, configs: minimum.map { ["min.insync.replicas": "\($0)"] } ?? [:])
        #expect(try cluster.append(.record(), on: replicas[0]) == .success(0))
        try cluster.run(for: .seconds(3))
        return cluster
    }

    private func voters(_ cluster: ScriptedCluster, on id: Int) -> [Int] {
        cluster.replica(on: id)?.replica.configuration.voters.map { Int($0.node.rawValue) } ?? []
    }

    private func awaitLoneVoter(_ id: Int, in cluster: ScriptedCluster) throws {
        try cluster.run(until: "node \(id) leads alone") { cluster.leader(among: [id]) == id && voters(cluster, on: id) == [id] }
    }

    private func awaitBothVoters(in cluster: ScriptedCluster, end: Int64) throws {
        let both = cluster.world.nodes.prefix(2).map(\.voter)
        try cluster.run(until: "both replicas vote, and have all records") {
            [1, 2].allSatisfy { id in cluster.replica(on: id).map { $0.replica.partner == both[2 - id] && $0.highWatermark == end } == true
            }
                && cluster.leader(among: [1, 2]) != nil
        }
    }

    /// Node 1 has acknowledged offset 1 alone, and has stopped too.
    private func stopBoth(in cluster: ScriptedCluster, meanwhile: () throws -> Void = {}) throws {
        cluster.kill(2)
        try awaitLoneVoter(1, in: cluster)
        #expect(try cluster.append(.record(), on: 1) == .success(1))
        try meanwhile()
        try cluster.run(for: .seconds(3))
        cluster.kill(1)
        try cluster.run(for: .seconds(1))
    }

    private func expectNoLeader(in cluster: ScriptedCluster) throws {
        let elections = cluster.world.committed(cluster.partition).electionCount
        try cluster.run(for: .seconds(20))
        try #require(cluster.node(2)?.gateway.leaders.leader(of: .metadata) != nil, "a controller could have granted")
        try #require(voters(cluster, on: 2) == [1, 2], "node 2 does not know that it was left out")
        #expect(cluster.world.committed(cluster.partition).electionCount == elections)
    }

    private func problems(_ cluster: ScriptedCluster, on id: Int) throws -> Set<String> {
        Set(HealthVerdict(try #require(cluster.node(id)).gateway.health.facts).problems.map(\.kind.rawValue))
    }

    // MARK: - A minimum above the majority

    @Test func aMinimumOfThreeRejectsBatchesAndMarkersWhileAReplicaIsDown() throws {
        let cluster = try cluster(replicas: [1, 2, 3], minimum: 3)
        cluster.kill(3)
        try cluster.run(for: .seconds(2))
        #expect(try cluster.append(.record(), on: 1) == .failure(.tooFewInSync))
        let end = TransactionEnd(producerID: 9, producerEpoch: 0, commits: true, serial: 1, coordinatorEpoch: 0)
        let marker = try cluster.perform(on: 1) { $0.engine.endTransaction(end, in: cluster.partition, done: $1) }
        #expect(throws: StorageError.tooFewInSync) { try marker.get() }
        #expect(try problems(cluster, on: 2).contains("under_min_isr"))
        var forLeaderOnly = try AppendBatch.record()
        forLeaderOnly.awaitsCopies = false
        #expect(try cluster.append(forLeaderOnly, on: 1) == .success(1))
        cluster.start(3)
        try cluster.run(for: .seconds(3))
        #expect(try cluster.append(.record(), on: 1) == .success(2))
    }

    @Test func aCommittedBatchAndItsRetryWaitForTheThirdCopy() throws {
        let cluster = try cluster(replicas: [1, 2, 3], minimum: 3)
        cluster.world.nodes[2].slowdown.begin(until: cluster.world.queue.now + 400_000_000)
        let first = try cluster.beginAppend(.record(sequence: 0), on: 1)
        try cluster.run(until: "the batch is committed") { cluster.replica(on: 1)?.highWatermark == 2 }
        let retry = try cluster.beginAppend(.record(sequence: 0), on: 1)
        try cluster.run(for: .milliseconds(200))
        #expect(first.result == nil && retry.result == nil)
        try cluster.run(for: .milliseconds(400))
        #expect(first.result?.map(\.baseOffset) == .success(1) && retry.result?.map(\.baseOffset) == .success(1))
    }

    @Test func aBatchWhoseThirdReplicaFailsAfterTheAppendGetsKafkasError() throws {
        let cluster = try cluster(replicas: [1, 2, 3], minimum: 3)
        cluster.world.nodes[2].slowdown.begin(until: cluster.world.queue.now + 400_000_000)
        let pending = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(until: "the batch is committed") { cluster.replica(on: 1)?.highWatermark == 2 }
        cluster.kill(3)
        try cluster.run(for: .seconds(1))
        #expect(pending.result == .failure(.tooFewCopies))
    }

    @Test func theMinimumIsCappedAtTheReplicasAndRisesWithThem() throws {
        let cluster = try cluster(replicas: [1], minimum: 3)
        try cluster.reassignPartition(to: [1, 2, 3])
        #expect(try cluster.append(.record(), on: 1) == .success(1), "the new replicas do not count yet")
        try cluster.run(until: "the reassignment has ended") { cluster.metadata(on: 1)?.moves.isEmpty == true }
        cluster.kill(3)
        try cluster.run(for: .seconds(2))
        #expect(try cluster.append(.record(), on: 1) == .failure(.tooFewInSync))
    }

    // MARK: - Two replicas

    @Test func eachOfTwoReplicasContinuesWithinTwoSecondsOfTheOthersKill() throws {
        let cluster = try cluster(replicas: [1, 2])
        #expect(try problems(cluster, on: 3).isEmpty)
        for (round, victim) in [1, 2, 2, 1].enumerated() {
            let began = cluster.world.queue.now
            cluster.kill(victim)
            try awaitLoneVoter(3 - victim, in: cluster)
            #expect(try cluster.append(.record(), on: 3 - victim) == .success(Int64(round + 1)))
            #expect(cluster.world.queue.now - began < 2_000_000_000)
            try cluster.run(for: .seconds(2))
            #expect(try problems(cluster, on: 3) == ["node_down", "under_replicated"])
            cluster.start(victim)
            try awaitBothVoters(in: cluster, end: Int64(round + 2))
        }
    }

    @Test func onlyOneEndOfABrokenLinkContinues() throws {
        let cluster = try cluster(replicas: [1, 2])
        cluster.world.network.cut(from: 0, to: 1)
        cluster.world.network.cut(from: 1, to: 0)
        try cluster.run(for: .seconds(10))
        let leader = try #require(cluster.leader(among: [1, 2]))
        #expect(voters(cluster, on: leader) == [leader] && cluster.leader(among: [3 - leader]) == nil)
        #expect(try cluster.append(.record(), on: leader) == .success(1))
        cluster.healNetwork()
        try awaitBothVoters(in: cluster, end: 2)
    }

    @Test(arguments: [1, 2])
    func theOtherReplicaContinuesWhileADiskHangs(victim: Int) throws {
        let cluster = try cluster(replicas: [1, 2])
        cluster.world.nodes[victim - 1].slowdown.begin(until: cluster.world.queue.now + 20_000_000_000)
        _ = try cluster.beginAppend(.record(), on: 1)
        let began = cluster.world.queue.now
        try awaitLoneVoter(3 - victim, in: cluster)
        #expect(cluster.world.queue.now - began < 7_000_000_000)
        try awaitBothVoters(in: cluster, end: 2)
    }

    @Test func aReplicaThatWasLeftOutWaitsForTheLoneVoter() throws {
        let cluster = try cluster(replicas: [1, 2])
        try stopBoth(in: cluster)
        cluster.start(2)
        try expectNoLeader(in: cluster)
        cluster.start(1)
        try awaitBothVoters(in: cluster, end: 2)
    }

    @Test func aRecoveryOfTheMetadataLetsNoReplicaThatWasLeftOutLead() throws {
        let cluster = try cluster(replicas: [1, 2])
        try stopBoth(in: cluster) { try cluster.commit(.noteUncleanElection) }
        cluster.start(2)
        try expectNoLeader(in: cluster)
        try #require(cluster.metadata(on: 2)?.loneVoters[cluster.partition] == nil, "the grant is lost")
        cluster.start(1)
        try cluster.run(until: "the leader has confirmed both voters") { cluster.metadata(on: 2)?.loneVoters[cluster.partition] != nil }
        cluster.kill(1)
        try awaitLoneVoter(2, in: cluster)
        #expect(try cluster.append(.record(), on: 2) == .success(2))
    }

    @Test func aLoneVoterThatIsRolledBackNeedsAnOperator() throws {
        let cluster = try cluster(replicas: [1, 2])
        let disk = cluster.world.nodes[0].disk.snapshot()
        try stopBoth(in: cluster)
        HistoryFaults.rollBack(cluster.world.nodes[0], to: disk, in: cluster.world)
        cluster.start(1)
        cluster.start(2)
        try expectNoLeader(in: cluster)
        #expect(cluster.core(1)?.replication.quarantine.verdict(of: cluster.partition) == .needsRecovery)
    }

    @Test func withAMinimumOfTwoTheWritesStop() throws {
        let cluster = try cluster(replicas: [1, 2], minimum: 2)
        #expect(try problems(cluster, on: 3) == ["too_few_voters"])
        cluster.kill(2)
        try cluster.run(for: .seconds(10))
        #expect(try cluster.append(.record(), on: 1) == .failure(.noMajority))
        try cluster.commit(.setTopicConfigs(topic: cluster.world.topics[0].id, [ConfigUpdate(name: "min.insync.replicas", value: "1")]))
        try awaitLoneVoter(1, in: cluster)
        #expect(try cluster.append(.record(), on: 1) == .success(1))
    }

    @Test(arguments: [1, 2], [1, 2])
    func aReplacedDiskIsRebuiltFromTheOtherReplica(victim: Int, minimum: Int) throws {
        let cluster = try cluster(replicas: [1, 2], minimum: minimum)
        cluster.kill(victim)
        cluster.world.nodes[victim - 1].replaceDisk(seed: 5, directory: 77, faults: DiskFaults())
        cluster.start(victim)
        try awaitLoneVoter(3 - victim, in: cluster)
        var forLeaderOnly = try AppendBatch.record()
        forLeaderOnly.awaitsCopies = false
        #expect(try cluster.append(forLeaderOnly, on: 3 - victim) == (minimum == 1 ? .success(1) : .failure(.tooFewInSync)))
        try awaitBothVoters(in: cluster, end: minimum == 1 ? 2 : 1)
    }

    @Test func aGrantExpiresWhenItsVoterReachesItsTerm() throws {
        let cluster = try cluster(replicas: [1, 2])
        let term = try #require(cluster.replica(on: 2)).replica.term
        try cluster.commit(.grantLoneVoters([(cluster.partition, LoneVoterGrant(voter: cluster.world.nodes[1].voter, term: term))]))
        try cluster.run(for: .seconds(3))
        #expect(cluster.replica(on: 2)?.replica.term == term && voters(cluster, on: 2) == [1, 2])
    }

    @Test(arguments: [[1], [1, 2, 3]])
    func twoVotersChangeOnlyThroughAJointConfiguration(target: [Int]) throws {
        let cluster = try cluster(replicas: [1, 2])
        var sawJoint = false
        try cluster.reassignPartition(to: target)
        try cluster.run(until: "the reassignment has ended") {
            if cluster.replica(on: 2)?.replica.configuration.isJoint == true { sawJoint = true }
            return cluster.metadata(on: 1)?.moves.isEmpty == true
        }
        #expect(sawJoint)
    }

    /// The former sole voter may have lost that entry in a crash, and have committed more since.
    @Test(arguments: [false, true])
    func aVoterHasAPartnerOnlyWhenItsPromotionIsCommitted(isCommitted: Bool) throws {
        let voters = [1, 2].map { VoterID(node: NodeID($0), directory: 1) }
        var payload = ByteBuffer()
        Configuration(voters: voters).encode(into: &payload)
        var recovered = Recovered(
            hardState: HardState(term: Term(1), vote: nil),
            mark: SnapshotMark(index: .zero, term: .zero, configuration: Configuration(voters: [voters[0]], learners: [voters[1]])),
            entries: [LogEntry(index: LogIndex(1), term: Term(1), kind: .configuration, payload: payload)])
        recovered.commit = LogIndex(isCommitted ? 1 : 0)
        let group = try RaftGroup(id: voters[1], recovered: recovered, limits: RaftLimits(), random: SeededRandom(seed: 1))
        #expect(group.partner == (isCommitted ? voters[0] : nil))
    }

    // MARK: - Catching up

    @Test func aStartedNodeProvesOnlyTheReplicasThatItHad() throws {
        let cluster = try cluster(replicas: [1, 2, 3])
        let check = InSyncCheck(try #require(cluster.node(3)))
        try #require(!check.prove(), "the first poll has no responses yet")
        var random = SeededRandom(seed: 1)
        let isProven = try (1...20).contains { number in
            let group = try #require(cluster.metadata(on: 1)).nextGroup
            let partitions = [PartitionRecord(group: group, replicas: [1, 2, 3].map { NodeID($0) })]
            try cluster.commit(
                .createTopic(TopicRecord(name: "job-\(number)", id: .random(using: &random), partitions: partitions, configs: [:])))
            try cluster.run(for: .milliseconds(200))
            return check.prove()
        }
        #expect(isProven)
    }
}
