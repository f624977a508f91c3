import Environment
import NIOCore
import Raft
import Testing

/// Hosts answer for an entry by its index alone: they may, since nothing that replaces it is given out as committed before they have heard
/// that they do not lead any more.
@Suite struct DeposedTests {
    private static let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }

    private static func take(_ group: inout RaftGroup) -> Ready {
        var ready = Ready()
        group.takeReady(into: &ready)
        return ready
    }

    /// Who leads in term 1, with one entry of its own that nobody else has.
    private static func leader() throws -> RaftGroup {
        var group = try RaftGroup(
            id: voters[0],
            recovered: Recovered(hardState: .initial, mark: .initial(Configuration(voters: voters)), entries: []), limits: RaftLimits(),
            random: SeededRandom(seed: 1))
        group.campaign()
        for _ in 0..<4 {
            let ready = journal(&group)
            for message in ready.messages + ready.messagesAfterPersist where message.to == voters[1] {
                let response: RaftMessage.Kind
                switch message.kind {
                case .preVote: response = .preVoteResponse(granted: true)
                case .vote: response = .voteResponse(granted: true)
                default: continue
                }
                group.step(RaftMessage(from: voters[1], to: voters[0], term: message.term, kind: response))
            }
        }
        #expect(group.role == .leader)
        _ = try group.propose(ByteBuffer(string: "lost"))
        _ = journal(&group)
        return group
    }

    private static func journal(_ group: inout RaftGroup) -> Ready {
        let ready = take(&group)
        if let token = ready.token { group.persisted(token) }
        return ready
    }

    @Test func replacementEntriesAreDeliveredAfterTheLossOfLeadership() throws {
        var group = try Self.leader()
        let others = (1...2 as ClosedRange<UInt64>).map {
            LogEntry(index: LogIndex($0), term: Term(2), kind: .normal, payload: ByteBuffer(string: "other"))
        }
        // All at once, as to a process that stood still: a new leader, what it has put in the place of ours, and that it is committed.
        group.step(
            RaftMessage(
                from: Self.voters[1], to: Self.voters[0], term: Term(2),
                kind: .append(Append(previous: .zero, commit: LogIndex(2), entries: others))))
        let first = Self.take(&group)
        #expect(group.role == .follower && group.commit == LogIndex(2))
        #expect(first.committed.isEmpty)
        group.persisted(try #require(first.token))
        #expect(Self.take(&group).committed == others)
    }
}
