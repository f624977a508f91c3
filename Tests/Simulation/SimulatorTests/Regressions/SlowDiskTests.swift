import ClusterMetadata
import Environment
import Raft
import Storage
import TestTraits
import Testing

@testable import Node
@testable import Replication
@testable import Simulator

/// Disks that hang or are slow while their nodes run.
@Suite(.slow) struct SlowDiskTests {
    private let everybody = [1, 2, 3]

    /// Node 1 leads the partition and the metadata.
    private func cluster(replicas: [Int] = [1, 2, 3]) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3) { $0.limits.disk.recovery = .seconds(3) }
        // With a minimum of 1, the healthy one of two replicas would continue alone.
        try cluster.createPartition(on: replicas, configs: replicas.count == 2 ? ["min.insync.replicas": "2"] : [:])
        try cluster.run(until: "the cluster has the newest feature level, and a transaction coordinator") {
            everybody.allSatisfy { cluster.metadata(on: $0)?.featureLevel == FeatureLevel.known.upperBound }
                && everybody.flatMap(cluster.ledGroups).contains(.firstOfTransactions)
        }
        try #require(cluster.core(1)?.replication.isLed(.metadata) == true)
        return cluster
    }

    @Test func otherNodesTakeOverFromAHangingDiskWithinTwoSeconds() throws {
        let cluster = try cluster()
        cluster.slowDown(1, for: .seconds(20))
        let stuck = try cluster.beginAppend(.record(sequence: 0), on: 1)
        try cluster.run(for: .milliseconds(1500))
        #expect(cluster.problems(on: 1) == [.slowDisk])
        #expect(cluster.ledGroups(on: 1).isEmpty)
        #expect(stuck.result != nil, "the producer is told to retry elsewhere")
        let start = cluster.world.queue.now
        let leader = try #require(cluster.leader(among: [2, 3]))
        #expect(try cluster.append(.record(sequence: 0), on: leader) == .success(0), "the retry is not a duplicate")
        #expect(try cluster.append(.record(sequence: 1), on: leader) == .success(1))

        // The slow node is asked to create the topic, and is its preferred leader.
        var topic = cluster.world.compacted
        let group = RaftGroupID(cluster.partition.rawValue + 1)
        topic.partitions = [PartitionRecord(group: group, replicas: everybody.map { NodeID(Int32($0)) })]
        try cluster.commit(.createTopic(topic), on: 1)
        try cluster.run(until: "the slow node knows the new partition's leader") {
            cluster.node(1)?.gateway.leaders.leader(of: group) != nil
        }
        #expect(cluster.world.queue.now - start < 500_000_000)
        #expect(cluster.ledGroups(on: 1).isEmpty)
    }

    /// Node 1 hangs and transfers the partition to node 3. Node 2 votes, and hears of the slow disk before it hears from node 3 again.
    /// - Parameter timesOut: node 2 then campaigns in any case, and only node 1 gets its pre-vote.
    @Test(arguments: [false, true])
    func aVoterDoesNotDeposeTheSuccessorOfAHangingDisk(timesOut: Bool) throws {
        let cluster = try cluster()
        let network = cluster.world.network
        let replicas = try everybody.map { try #require(cluster.core($0)?.replication.replica(cluster.partition)) }
        let term = replicas[0].raft.term.next
        cluster.slowDown(1, for: .seconds(20))
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .milliseconds(700))
        // Node 1 misses an acknowledgement from node 2, and therefore chooses node 3.
        network.cut(from: 1, to: 0)
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .milliseconds(20))
        network.cut(from: 0, to: 1)
        try cluster.run(until: "both nodes have the vote request") { replicas.allSatisfy { $0.raft.term == term } }
        try #require(replicas[1].raft.hardState.vote?.node == NodeID(3) && replicas[1].raft.leader == nil)
        for other in [0, 1] { network.cut(from: 2, to: other) }
        network.mend(from: 0, to: 1)
        network.mend(from: 1, to: 0)
        try cluster.run(until: "node 2 hears of the slow disk") { cluster.core(2)?.replication.slowDisks.slow.isEmpty == false }
        #expect(replicas[1].raft.role == .follower)
        if timesOut {
            replicas[1].raft.campaign(prompt: true)
            cluster.core(2)?.replication.markDirty(replicas[1])
        }
        try cluster.run(for: .milliseconds(120))
        cluster.healNetwork()
        try cluster.run(for: .milliseconds(200))
        #expect(cluster.leader(among: everybody) == 3 && replicas[2].raft.term == term)
    }

    @Test func aNodeLeadsAgainOnlyAfterItsDiskHasBeenHealthyForAWhile() throws {
        let cluster = try cluster()
        for recovery in [Duration.seconds(3), .seconds(6)] {
            cluster.slowDown(1, for: .seconds(5))
            _ = try cluster.beginAppend(.record(), on: 1)
            try cluster.run(for: .seconds(5) + recovery - .milliseconds(500))
            #expect(cluster.problems(on: 1) == [.slowDisk])
            #expect(cluster.ledGroups(on: 1).isEmpty)
            try cluster.run(for: .seconds(2))
            #expect(cluster.problems(on: 1).isEmpty)
            #expect(cluster.leader(among: everybody) == 1)
        }
    }

    /// The other disks take up to 2 ms.
    @Test func aDrainedNodeDoesNotKeepWhatASlowNodeGaveUp() throws {
        let cluster = try cluster()
        try cluster.commit(.setBrokerConfigs(node: NodeID(2), [ConfigUpdate(name: NodeState.setting, value: NodeState.drained.rawValue)]))
        cluster.slowDown(1, for: .seconds(60))
        try cluster.run(for: .seconds(15))
        #expect(cluster.leader(among: [1, 2, 3]) == 3)
    }

    @Test func aDiskThatIsAHundredTimesSlowerLosesItsLeaderships() throws {
        let cluster = try cluster()
        cluster.slowDown(1, for: .seconds(60), by: .milliseconds(100))
        let start = cluster.world.queue.now
        while cluster.replica(on: 1)?.isLeading == true, cluster.world.queue.now - start < 6_000_000_000 {
            _ = try cluster.append(.record(), on: 1)
        }
        try cluster.run(for: .seconds(5))
        #expect(cluster.problems(on: 1) == [.slowDisk])
        #expect(cluster.ledGroups(on: 1).isEmpty)
        let leader = try #require(cluster.leader(among: [2, 3]))
        #expect(cluster.replica(on: 1)?.highWatermark == cluster.replica(on: leader)?.highWatermark, "it still follows")
    }

    /// Only node 1 has something to write, so the others learn that their disks are slow only by probing them.
    @Test(arguments: [nil, Duration.milliseconds(300)])
    func nothingMovesWhenAllDisksAreSlow(delay: Duration?) throws {
        let cluster = try cluster(replicas: [1])
        let before = everybody.map(cluster.ledGroups)
        for id in everybody { cluster.slowDown(id, for: .seconds(6), by: delay) }
        for _ in 0..<16 {
            _ = try cluster.beginAppend(.record(), on: 1)
            try cluster.run(for: .milliseconds(500))
            #expect(everybody.flatMap(cluster.problems).isEmpty)
        }
        #expect(everybody.map(cluster.ledGroups) == before)
    }

    /// Node 1 is three times slower than the others for a while, and then all disks hang.
    @Test func aSharedStallAfterANoisyPeriodMovesNothing() throws {
        let cluster = try cluster(replicas: [1])
        let before = everybody.map(cluster.ledGroups)
        for id in everybody { cluster.slowDown(id, for: .seconds(60), by: .milliseconds(id == 1 ? 60 : 20)) }
        for _ in 0..<70 { _ = try cluster.append(.record(), on: 1) }
        for id in everybody { cluster.slowDown(id, for: .seconds(2)) }
        _ = try cluster.append(.record(), on: 1)
        try cluster.run(for: .seconds(1))
        #expect(everybody.flatMap(cluster.problems).isEmpty)
        #expect(everybody.map(cluster.ledGroups) == before)
    }

    @Test func idleNodesWithSlowDisksStopProbing() throws {
        let cluster = try cluster()
        for id in everybody { cluster.slowDown(id, for: .seconds(60), by: .milliseconds(300)) }
        _ = try cluster.append(.record(), on: 1)
        try cluster.run(for: .seconds(10))
        let before = cluster.world.nodes.map(\.disk.statistics)
        try cluster.run(for: .seconds(3))
        #expect(cluster.world.nodes.map(\.disk.statistics) == before)
    }

    @Test(arguments: [[1], [1, 2]])
    func aPartitionWithoutAHealthyMajorityKeepsItsLeader(replicas: [Int]) throws {
        let cluster = try cluster(replicas: replicas)
        // A flush that is already queued keeps its speed, and would take the append with it.
        try cluster.run(until: "the journal is idle") { cluster.node(1)?.journalWaitingBytes == 0 }
        cluster.slowDown(1, for: .seconds(4))
        let pending = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .seconds(3))
        #expect(cluster.problems(on: 1) == [.slowDisk])
        #expect(cluster.ledGroups(on: 1) == [cluster.partition])
        try cluster.run(for: .seconds(2))
        #expect(pending.result?.map(\.baseOffset) == .success(0))
    }

    @Test func aSlowNodeIsElectedWhenOnlyOneOtherIsLeft() throws {
        let cluster = try cluster()
        cluster.slowDown(1, for: .seconds(60), by: .milliseconds(300))
        for _ in 0..<20 where cluster.replica(on: 1)?.isLeading == true { _ = try cluster.append(.record(), on: 1) }
        try cluster.run(for: .seconds(1))
        // Only node 1 gets this record, so only node 1 can win the next election.
        let leader = try #require(cluster.leader(among: [2, 3]))
        cluster.kill(5 - leader)
        let offset = try cluster.append(.record(), on: leader).get()
        cluster.kill(leader)
        cluster.start(5 - leader)
        try cluster.run(until: "the partition has a leader") { cluster.leader(among: [1, 5 - leader]) != nil }
        #expect(cluster.problems(on: 1) == [.slowDisk])
        #expect(cluster.replica(on: 1)?.isLeading == true)
        #expect(cluster.replica(on: 1)?.highWatermark == offset + 1)
    }

    /// One core of the slow node handles nothing any more, as if it were blocked in a write. Its group is asleep, so no heartbeat is
    /// missed.
    @Test func followersReplaceASlowLeaderThatCannotTransfer() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.cores = 2 }
        try cluster.createPartition(on: everybody)
        var topic = cluster.world.compacted
        let group = RaftGroupID(cluster.partition.rawValue + 1)
        topic.partitions = [PartitionRecord(group: group, replicas: everybody.map { NodeID(Int32($0)) })]
        try cluster.commit(.createTopic(topic))
        try cluster.run(for: .seconds(3))
        func leads(_ id: Int) -> Bool { cluster.world.nodes[id - 1].alive?.cores[1].replication.isLed(group) ?? false }
        try #require(leads(1))
        cluster.node(1)?.replicationInboxes[1].close()
        cluster.slowDown(1, for: .seconds(20))
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .seconds(4))
        #expect(leads(2) || leads(3))
    }

    /// The process stops in the middle of a sync.
    @Test func aPausedProcessIsNotASlowDisk() throws {
        let cluster = try cluster(replicas: [1])
        for _ in 0..<3 {
            // The sync ends only after the node has seen how old it is.
            cluster.slowDown(1, for: .milliseconds(2150))
            _ = try cluster.beginAppend(.record(), on: 1)
            try cluster.run(until: "the journal has a write") { cluster.node(1)?.journalWaitingBytes ?? 0 > 0 }
            cluster.world.pause(cluster.world.nodes[0], for: 2_000_000_000)
            try cluster.run(for: .milliseconds(2500))
            #expect(cluster.problems(on: 1).isEmpty)
        }
    }

    @Test func aSingleNodeReportsAHangingDiskAndKeepsLeading() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        cluster.slowDown(1, for: .seconds(25))
        let pending = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .seconds(24))
        #expect(cluster.problems(on: 1) == [.slowDisk, .writesStalled])
        try cluster.run(for: .seconds(3))
        #expect(pending.result?.map(\.baseOffset) == .success(0))
        #expect(cluster.problems(on: 1).isEmpty)
    }

    @Test func aFollowerWithAHangingDiskDoesNotCollectEntries() throws {
        let cluster = try cluster()
        cluster.slowDown(3, for: .seconds(5))
        _ = try cluster.append(.record(), on: 1)
        try cluster.run(for: .seconds(2))
        let waiting = cluster.node(3)?.journalWaitingBytes
        for _ in 0..<20 { _ = try cluster.append(.record(), on: 1) }
        try cluster.run(for: .seconds(1))
        #expect(cluster.node(3)?.journalWaitingBytes == waiting)
        try cluster.run(until: "the follower catches up") { cluster.replica(on: 3)?.highWatermark == 21 }
    }
}

extension ScriptedCluster {
    /// - Parameter delay: added to each job of the disk; nil: the disk hangs.
    func slowDown(_ id: Int, for duration: Duration, by delay: Duration? = nil) {
        world.nodes[id - 1].slowdown.begin(
            until: world.queue.now + duration.nanosecondsSaturating, delay: delay?.nanosecondsSaturating ?? .max)
    }

    func problems(on id: Int) -> [NodeProblem.Kind] { node(id)?.problems.all.map(\.kind) ?? [] }

    func ledGroups(on id: Int) -> [RaftGroupID] { core(id).map { $0.replication.groups.filter($0.replication.isLed) } ?? [] }
}
