import Environment
import NIOCore
import Raft
import Testing

/// Who left a group and comes again has forgotten whom it voted for and what it has acknowledged. It has no say before it has the group's
/// log.
@Suite struct NewcomerTests {
    private static let founders = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }
    private static let leader = VoterID(node: NodeID(4), directory: 1)
    private var group: RaftGroup

    init() throws {
        var recovered = Recovered(
            hardState: HardState(term: Term(8), vote: nil), mark: .initial(Configuration(voters: Self.founders)), entries: [])
        recovered.isNewcomer = true
        group = try RaftGroup(id: Self.founders[0], recovered: recovered, limits: RaftLimits(), random: SeededRandom(seed: 1))
    }

    private mutating func hear(_ kind: RaftMessage.Kind, from sender: VoterID, in term: UInt64) -> [RaftMessage.Kind] {
        group.step(RaftMessage(from: sender, to: Self.founders[0], term: Term(term), kind: kind))
        var ready = Ready()
        var responses: [RaftMessage.Kind] = []
        while group.hasReady {
            group.takeReady(into: &ready)
            if let token = ready.token { group.persisted(token) }
            responses += (ready.messages + ready.messagesAfterPersist).map(\.kind)
        }
        return responses
    }

    private static func append(after previous: UInt64, to last: UInt64, commit: UInt64) -> RaftMessage.Kind {
        let entries =
            previous < last
            ? (previous + 1...last).map { LogEntry(index: LogIndex($0), term: Term(9), kind: .normal, payload: ByteBuffer()) } : []
        let term = previous == 0 ? Term.zero : Term(9)
        return .append(Append(previous: LogPosition(index: LogIndex(previous), term: term), commit: LogIndex(commit), entries: entries))
    }

    @Test mutating func itVotesForNobodyBeforeALeaderHasSpoken() {
        let stale = LogPosition(index: LogIndex(1000), term: Term(7))
        #expect(hear(.preVote(last: stale), from: Self.founders[2], in: 9) == [.preVoteResponse(granted: false)])
        #expect(hear(.vote(last: stale, transfer: false), from: Self.founders[2], in: 9) == [.voteResponse(granted: false)])
        group.campaign()
        #expect(group.role == .follower)
    }

    @Test mutating func itAcknowledgesNothingToALeaderOfItsPreviousIncarnation() {
        let responses = hear(Self.append(after: 0, to: 3, commit: 0), from: Self.founders[2], in: 7)
        #expect(responses == [.appendResponse(.rejected(previous: .zero, hint: .zero))] && group.last.index == .zero)
    }

    @Test mutating func whileCatchingUpItVotesOnlyForCandidatesWithTheEntriesCommittedBeforeItJoined() {
        _ = hear(Self.append(after: 0, to: 3, commit: 5), from: Self.leader, in: 9)
        group.forgetLeader()
        let short = LogPosition(index: LogIndex(4), term: Term(9))
        #expect(hear(.preVote(last: short), from: Self.founders[2], in: 10) == [.preVoteResponse(granted: false)])
        let whole = LogPosition(index: LogIndex(5), term: Term(9))
        #expect(hear(.preVote(last: whole), from: Self.leader, in: 10) == [.preVoteResponse(granted: true)])
        group.campaign()
        #expect(group.role == .follower)
    }

    @Test mutating func withTheLogItIsAMemberAsAnyOther() {
        _ = hear(Self.append(after: 0, to: 3, commit: 5), from: Self.leader, in: 9)
        _ = hear(Self.append(after: 3, to: 5, commit: 5), from: Self.leader, in: 9)
        group.forgetLeader()
        group.campaign()
        #expect(group.role == .preCandidate)
    }
}
