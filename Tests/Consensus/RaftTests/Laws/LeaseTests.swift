import Environment
import Raft
import Testing

/// A follower that has just heard from its leader refuses to help other members campaign.
@Suite struct LeaseTests {
    private let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }

    /// The response of member 1, which follows member 2 in term 8.
    private func response(to request: RaftMessage.Kind, from sender: Int, term: UInt64) throws -> RaftMessage.Kind? {
        let recovered = Recovered(
            hardState: HardState(term: Term(8), vote: nil), mark: .initial(Configuration(voters: voters)), entries: [])
        var follower = try RaftGroup(
            id: voters[0], recovered: recovered, limits: RaftLimits(), random: SeededRandom(seed: 1))
        follower.step(
            RaftMessage(
                from: voters[1], to: voters[0], term: Term(8), kind: .heartbeat(Heartbeat(commit: .zero, readRound: 0, quiesce: false))))
        try #require(follower.leader == voters[1])
        var ready = Ready()
        follower.takeReady(into: &ready)
        follower.step(RaftMessage(from: voters[sender - 1], to: voters[0], term: Term(term), kind: request))
        var sent: [RaftMessage] = []
        while follower.hasReady {
            follower.takeReady(into: &ready)
            sent += ready.messages + ready.messagesAfterPersist
            if let token = ready.token { follower.persisted(token) }
        }
        return sent.last?.kind
    }

    /// The leader was deposed by a member whose disk then hung, so that this follower heard nothing of it.
    @Test func theLeaseDoesNotHoldAgainstTheLeaderItself() throws {
        let last = LogPosition(index: LogIndex(1), term: Term(8))
        #expect(try response(to: .preVote(last: last), from: 2, term: 10) == .preVoteResponse(granted: true))
        #expect(try response(to: .vote(last: last, transfer: false), from: 2, term: 10) == .voteResponse(granted: true))
        #expect(try response(to: .preVote(last: last), from: 3, term: 10) == .preVoteResponse(granted: false))
        #expect(try response(to: .vote(last: last, transfer: false), from: 3, term: 10) == nil)
        #expect(try response(to: .preVote(last: last), from: 2, term: 8) == .preVoteResponse(granted: false), "delayed since its election")
    }
}
