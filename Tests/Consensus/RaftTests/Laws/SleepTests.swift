import Environment
import NIOCore
import Raft
import Testing

/// A group sleeps only while somebody leads it: nobody else would wake it.
@Suite struct SleepTests {
    private static let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }

    /// Answers as the two others would, until the group leads and sleeps.
    private static func sleepingLeader(learners: [VoterID] = []) throws -> RaftGroup {
        var group = try RaftGroup(
            id: voters[0],
            recovered: Recovered(hardState: .initial, mark: .initial(Configuration(voters: voters, learners: learners)), entries: []),
            limits: RaftLimits(),
            random: SeededRandom(seed: 1))
        group.campaign()
        var ready = Ready()
        while group.hasReady {
            group.takeReady(into: &ready)
            if let token = ready.token { group.persisted(token) }
            if let last = ready.committed.last { group.applied(through: last.index) }
            for message in ready.messages + ready.messagesAfterPersist {
                let response: RaftMessage.Kind
                switch message.kind {
                case .preVote: response = .preVoteResponse(granted: true)
                case .vote: response = .voteResponse(granted: true)
                case .append(let append):
                    response = .appendResponse(.accepted(match: append.entries.last?.index ?? append.previous.index))
                default: continue
                }
                group.step(RaftMessage(from: message.to, to: voters[0], term: message.term, kind: response))
            }
        }
        group.quiesce()
        #expect(group.role == .leader && group.isQuiescent)
        return group
    }

    /// A learner cannot campaign, so it has to ask. Otherwise a node that does not vote on the metadata would never find the controller.
    @Test func aLearnerThatMissedItsLeadersSleepWakesIt() throws {
        let learner = VoterID(node: NodeID(4), directory: 1)
        var leader = try Self.sleepingLeader(learners: [learner])
        let mark = SnapshotMark.initial(Configuration(voters: Self.voters, learners: [learner]))
        var group = try RaftGroup(
            id: learner, recovered: Recovered(hardState: HardState(term: leader.term, vote: nil), mark: mark, entries: []),
            limits: RaftLimits(), random: SeededRandom(seed: 1))
        for _ in 0..<100 { group.tick() }
        var ready = Ready()
        // The heartbeat that announces the sleep is lost.
        leader.takeReady(into: &ready)
        group.takeReady(into: &ready)
        for message in ready.messages where message.to == leader.id { leader.step(message) }
        #expect(!leader.isQuiescent && leader.role == .leader)
        leader.takeReady(into: &ready)
        for message in ready.messages where message.to == learner { group.step(message) }
        #expect(group.leader == leader.id)
    }

    @Test func aLeaderSparesHeartbeatsOnlyWhileItsMembersHaveTheWholeLog() throws {
        var group = try Self.sleepingLeader()
        var ready = Ready()
        group.wake()
        group.takeReady(into: &ready)
        func beats() -> Bool {
            group.tick(sparesHeartbeats: true)
            group.takeReady(into: &ready)
            return ready.messages.contains { if case .heartbeat = $0.kind { true } else { false } }
        }
        let settled = [beats(), beats(), beats()]
        #expect(settled == [false, false, true])
        _ = try group.propose(ByteBuffer(string: "never acknowledged"))
        let waiting = [beats(), beats()]
        #expect(waiting == [true, true])
    }

    /// A stopping node hands its groups only to active members, and a sleeping leader does not ask them again.
    @Test func aLeaderThatSparesHeartbeatsKnowsAfterEveryTickThatItsMembersAreActive() throws {
        var group = try Self.sleepingLeader()
        var ready = Ready()
        group.wake()
        for tick in 1...20 {
            group.tick(sparesHeartbeats: true)
            group.takeReady(into: &ready)
            for message in ready.messages {
                group.step(RaftMessage(from: message.to, to: message.from, term: message.term, kind: .heartbeatResponse(readRound: 0)))
            }
            let inactive = group.replicas.filter { !$0.isActive }
            #expect(inactive.isEmpty, "tick \(tick)")
        }
    }

    @Test func aLeaderThatIsDeposedInItsSleepAwakes() throws {
        var group = try Self.sleepingLeader()
        // What it said before it fell asleep reached a candidate.
        group.step(
            RaftMessage(
                from: Self.voters[1], to: Self.voters[0], term: group.term.next,
                kind: .appendResponse(.rejected(previous: .zero, hint: .zero))))
        #expect(group.role == .follower && group.needsTicks)
    }
}
