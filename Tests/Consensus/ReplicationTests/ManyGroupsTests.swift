import Environment
import Raft
import Testing

@testable import Replication

/// A core with more partitions than its limits for one turn.
@Suite struct ManyGroupsTests {
    private let groups = (0..<40 as Range<UInt64>).map { RaftGroupID(RaftGroupID.firstPartition.rawValue + $0) }

    private func cluster(_ count: Int32, _ limits: Limits) throws -> [TestNode] {
        let first = Configuration(voters: (1...count).map { VoterID(node: NodeID($0), directory: UInt64($0)) })
        let nodes = try (1...count).map { try TestNode($0, first: first, limits: limits, seed: UInt64($0)) }
        for node in nodes {
            for other in nodes where other !== node { _ = node.core?.nodes.heard(other.id.node, at: .origin) }
            node.core?.presenceChanged()
            for group in groups { _ = try node.add(group) }
        }
        for group in groups { nodes[0].core?.replica(group)?.campaign() }
        run(nodes, turns: 100)
        return nodes
    }

    /// - Returns: the number of heartbeats of partitions that the first node sent.
    @discardableResult
    private func run(_ nodes: [TestNode], turns: Int) -> Int {
        var heartbeats = 0
        for _ in 0..<turns {
            for node in nodes { node.turn() }
            for node in nodes {
                for (to, frame) in node.world.takeSent() {
                    for message in frame.messages where message.group.isPartition && node === nodes[0] {
                        if case .heartbeat = message.message.kind { heartbeats += 1 }
                    }
                    nodes.first { $0.id.node == to }?.core?.receive(frame)
                }
            }
        }
        return heartbeats
    }

    @Test func stretchedTicksBoundTheHeartbeatsAndKeepTheLeaders() throws {
        var limits = Limits()
        (limits.raft.ticksMax, limits.raft.groupsPerTurn) = (4, 20)
        let nodes = try cluster(3, limits)
        let core = try #require(nodes[0].core)
        #expect(groups.allSatisfy(core.isLed))
        let terms = groups.map { core.replica($0)?.term }
        // Without its third node, no group may sleep.
        _ = core.nodes.lose(nodes[2].id.node, at: .origin)
        core.peerCame(nodes[1].id.node)
        let living = Array(nodes[..<2])
        run(living, turns: 20)
        // Fifteen seconds are 300 rounds, and longer than a stretched election timeout.
        let heartbeats = run(living, turns: 1500)
        #expect(heartbeats > 0 && heartbeats <= 301 * 4 * 2)
        #expect(core.activeLeaderships.sorted() == groups)
        #expect(groups.map { core.replica($0)?.term } == terms)

        _ = core.nodes.heard(nodes[2].id.node, at: nodes[0].world.now)
        core.peerCame(nodes[2].id.node)
        run(nodes, turns: 300)
        #expect(core.activeLeaderships.isEmpty && groups.allSatisfy(core.isLed))
        #expect(run(nodes, turns: 100) == 0)
    }

    @Test func leadershipsAreRepeatedOnlyToANodeWithoutReplicas() throws {
        var limits = Limits()
        limits.raft.groupsPerTurn = 4
        let nodes = try cluster(3, limits)
        let core = try #require(nodes[0].core)
        try #require(groups.allSatisfy(core.isLed))
        // Seven rounds of three seconds cover all shares.
        run(nodes, turns: 2500)
        #expect(core.announcements.unreached.isEmpty)

        let fourth = NodeID(4)
        _ = core.nodes.heard(fourth, at: nodes[0].world.now)
        core.peerCame(fourth)
        run(nodes, turns: 10)
        var repeated: Set<RaftGroupID> = []
        for _ in 0..<2500 {
            nodes[0].turn()
            for (to, frame) in nodes[0].world.takeSent() {
                for case .leaders(let notes) in frame.notes {
                    #expect(to == fourth)
                    repeated.formUnion(notes.map(\.group).filter(\.isPartition))
                }
            }
        }
        #expect(repeated.sorted() == groups)
    }

    @Test func leadershipsAreRepeatedToANodeWhoseReplicasWereRemoved() throws {
        var limits = Limits()
        limits.raft.groupsPerTurn = 4
        let nodes = try cluster(3, limits)
        let core = try #require(nodes[0].core)
        run(nodes, turns: 2500)
        try #require(core.announcements.unreached.isEmpty)

        let remaining = WantedMembers(voters: nodes[..<2].map(\.id))
        for _ in 0..<3 {
            for group in groups { _ = core.steer(group, toward: remaining, renewed: []) }
            run(nodes, turns: 50)
        }
        try #require(groups.allSatisfy { core.replica($0)?.raft.configuration.hasMember(on: nodes[2].id.node) == false })
        var repeated: Set<RaftGroupID> = []
        for _ in 0..<2500 {
            nodes[0].turn()
            for (to, frame) in nodes[0].world.takeSent() where to == nodes[2].id.node {
                for case .leaders(let notes) in frame.notes { repeated.formUnion(notes.map(\.group).filter(\.isPartition)) }
            }
        }
        #expect(repeated.sorted() == groups)
    }

    @Test func aReportCountsEveryGroupOnceAcrossItsSlices() throws {
        let core = try #require(try cluster(3, Limits())[0].core)
        var report = ReplicationReport(countersOf: core)
        for slice in [groups[..<7], groups[7...], [RaftGroupID(9999)]] { report.count(slice, of: core) }
        let counts = try #require(report.counts[.partition])
        #expect(counts.led == 40 && counts.electionsWon == 40)
        #expect(counts.followed + counts.leaderless + counts.underReplicated == 0)
    }

    @Test(arguments: [false, true])
    func checkpointsWaitForTheirTurnUntilTheDeadline(hasDeadline: Bool) throws {
        var limits = Limits()
        limits.disk.checkpointsMax = 4
        let node = try cluster(1, limits)[0]
        let core = try #require(node.core)
        #expect(core.groupsToCheckpoint.count { $0.isPartition } == 40)
        let world = node.world
        core.checkpointAll(until: hasDeadline ? world.now : .distantFuture) { world.log(.warning, "done") }
        #expect(groups.count { core.replica($0)?.checkpointing == true } == 4)
        run([node], turns: 30)
        #expect(world.logged.count { $0.contains("done") } == 1)
        #expect(core.groupsToCheckpoint.count { $0.isPartition } == (hasDeadline ? 36 : 0))
    }

    @Test func singleRequestsGatherWhileACheckpointIsInProgress() throws {
        let node = try cluster(1, Limits())[0]
        let core = try #require(node.core)
        for group in groups[..<6] { core.checkpoint([group]) }
        #expect(groups.count { core.replica($0)?.checkpointing == true } == 1)
        for group in groups[6..<12] { core.checkpoint([group]) }
        #expect(groups.count { core.replica($0)?.checkpointing == true } == 1 + CheckpointSet.membersMax)
        run([node], turns: 5)
        #expect(core.groupsToCheckpoint.filter(\.isPartition) == Array(groups[12...]))
    }
}
