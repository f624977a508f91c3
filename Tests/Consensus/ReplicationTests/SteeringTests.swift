import Environment
import Raft
import Testing

@testable import Replication

/// How a group comes to the members that it shall have.
@Suite struct SteeringTests {
    /// A group of three whose nodes hear each other.
    private func group(responding: Int = 3) throws -> (leader: TestNode, others: [TestNode]) {
        let first = Configuration(voters: (1...3).map { VoterID(node: NodeID($0), directory: UInt64($0)) })
        let nodes = try (1...3).map { try TestNode($0, first: first, limits: Limits(), seed: UInt64($0)) }
        for node in nodes {
            for other in nodes where other !== node { _ = node.core?.nodes.heard(other.id.node, at: .origin) }
            node.core?.presenceChanged()
        }
        let leader = nodes[0]
        let replica = try #require(leader.replica)
        replica.raft.campaign(prompt: true)
        leader.core?.markDirty(replica)
        run(Array(nodes.prefix(responding)), turns: 100) { leader.core?.isLed(TestNode.group) == true }
        #expect(leader.core?.isLed(TestNode.group) == true)
        if responding == nodes.count { run(nodes, turns: 20) }
        return (leader, nodes.filter { $0 !== leader })
    }

    private func run(_ nodes: [TestNode], turns: Int, until done: () -> Bool = { false }) {
        for _ in 0..<turns where !done() {
            for node in nodes { node.turn() }
            for node in nodes {
                for (to, frame) in node.world.takeSent() { nodes.first { $0.id.node == to }?.core?.receive(frame) }
            }
        }
    }

    @Test func theVotersOfACandidateThatIsLostElectAnotherAtOnce() throws {
        let first = Configuration(voters: (1...5).map { VoterID(node: NodeID($0), directory: UInt64($0)) })
        let nodes = try (1...5).map { try TestNode($0, first: first, limits: Limits(), seed: UInt64($0)) }
        for node in nodes {
            for other in nodes where other !== node { _ = node.core?.nodes.heard(other.id.node, at: .origin) }
            node.core?.presenceChanged()
        }
        let candidate = nodes[0]
        let voters = Array(nodes.dropFirst())
        let replica = try #require(candidate.replica)
        replica.raft.campaign(prompt: true)
        candidate.core?.markDirty(replica)
        run(nodes, turns: 100) { voters.allSatisfy { $0.replica?.raft.hardState.vote == candidate.id } }
        try #require(voters.allSatisfy { $0.replica?.raft.leader == nil && $0.replica?.raft.hardState.vote == candidate.id })
        for voter in voters {
            _ = voter.core?.nodes.lose(candidate.id.node, at: voter.world.now)
            voter.core?.peerLost(candidate.id.node)
        }
        // Less than an election timeout.
        run(voters, turns: 30)
        #expect(voters.contains { $0.core?.isLed(TestNode.group) == true })
    }

    @Test func aReplicaOfANewGroupIsInSyncUntilItsFirstResponseIsOverdue() throws {
        let (leader, others) = try group(responding: 2)
        let core = try #require(leader.core)
        func lacking() -> [NodeID]? {
            core.look(for: [leader.id] + others.map(\.id), of: TestNode.group, renewed: [], reported: SyncTable().view)
            return core.lacking[TestNode.group]
        }
        #expect(lacking() == nil)
        let end = leader.world.now + .seconds(3)
        run([leader, others[0]], turns: 10_000) { leader.world.now >= end }
        #expect(lacking() == [others[1].id.node])
    }

    @Test(arguments: [false, true]) func aTransferChangesNoReplicasStateUntilItsResponseIsOverdue(wasLagging: Bool) throws {
        let (former, others) = try group()
        let (successor, slow) = (others[0], others[1])
        let core = try #require(successor.core)
        let replica = try #require(former.replica)
        try replica.raft.transferLeadership(to: successor.id)
        former.core?.markDirty(replica)
        run([former, successor], turns: 100) { core.isLed(TestNode.group) }
        try #require(core.isLed(TestNode.group))
        let sync = SyncTable()
        if wasLagging { sync.note([TestNode.group: [slow.id.node]], changing: [:], from: former.id.node, core: 0) }
        func lacking() -> [NodeID] {
            core.look(for: [former.id, successor.id, slow.id], of: TestNode.group, renewed: [], reported: sync.view)
            return core.lacking[TestNode.group] ?? []
        }
        #expect(lacking() == (wasLagging ? [slow.id.node] : []))
        run([former, successor], turns: 300)
        #expect(lacking() == [slow.id.node])
    }

    @Test func aGroupDoesNotComeToVotersThatAreAway() throws {
        let (leader, others) = try group()
        let core = try #require(leader.core)
        let (away, here) = (others[0], others[1])
        _ = core.nodes.lose(away.id.node, at: .origin)
        core.presenceChanged()
        // Two voters, one of them away: nothing could be committed any more.
        _ = core.steer(TestNode.group, toward: WantedMembers(voters: [leader.id, away.id]), renewed: [])
        #expect(leader.replica?.raft.configuration.voters.count == 3)
        // Back, but with an empty disk: not who votes.
        _ = core.nodes.heard(away.id.node, at: leader.world.now)
        core.presenceChanged()
        _ = core.steer(TestNode.group, toward: WantedMembers(voters: [leader.id, away.id]), renewed: [away.id.node])
        #expect(leader.replica?.raft.configuration.voters.count == 3)
        // Who is away can be done without.
        _ = core.nodes.lose(away.id.node, at: .origin)
        core.presenceChanged()
        _ = core.steer(TestNode.group, toward: WantedMembers(voters: [leader.id, here.id]), renewed: [])
        #expect(leader.replica?.raft.configuration.voters == [leader.id, here.id].sorted())
    }
}
