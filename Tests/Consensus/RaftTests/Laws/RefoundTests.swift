import Environment
import NIOCore
import Raft
import Testing

/// A group whose majority is lost for good goes on with one member, in a later term, and nothing of it counts before it is on disk.
@Suite struct RefoundTests {
    private static let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }
    private static let newcomer = VoterID(node: NodeID(2), directory: 2)

    private static func group(_ id: VoterID, _ recovered: Recovered) throws -> RaftGroup {
        try RaftGroup(id: id, recovered: recovered, limits: RaftLimits(), random: SeededRandom(seed: 1))
    }

    private static func recovered(_ entries: Int) -> Recovered {
        Recovered(
            hardState: HardState(term: Term(4), vote: nil), mark: .initial(Configuration(voters: voters)),
            entries: (0..<entries).map {
                LogEntry(index: LogIndex(UInt64($0 + 1)), term: Term(3), kind: .normal, payload: ByteBuffer(string: "\($0)"))
            })
    }

    /// Journals and applies until nothing is left to do.
    private static func settle(_ group: inout RaftGroup) -> [LogEntry] {
        var ready = Ready()
        var applied: [LogEntry] = []
        while group.hasReady {
            group.takeReady(into: &ready)
            if let token = ready.token { group.persisted(token) }
            applied += ready.committed
        }
        return applied
    }

    @Test func theLastMemberCommitsAllThatItHas() throws {
        var group = try Self.group(Self.voters[0], Self.recovered(3))
        group.refound(after: Term(90))
        #expect(group.role != .leader && group.commit == .zero, "nothing is on disk yet")
        let applied = Self.settle(&group)
        #expect(group.role == .leader && group.term > Term(90))
        #expect(group.configuration == Configuration(voters: [Self.voters[0]]))
        #expect(applied.prefix(3).map(\.payload) == (0..<3).map { ByteBuffer(string: "\($0)") })
    }

    @Test func anEmptyReplicaRestartsTheGroupThoughItNeverVoted() throws {
        var group = try Self.group(Self.newcomer, Self.recovered(0))
        group.campaign()
        #expect(group.role == .follower)
        group.refound(after: Term(90))
        _ = Self.settle(&group)
        #expect(group.role == .leader && group.configuration == Configuration(voters: [Self.newcomer]))
    }

    @Test func aLeaderIsNotRefounded() throws {
        var group = try Self.group(
            Self.voters[0], Recovered(hardState: .initial, mark: .initial(Configuration(voters: [Self.voters[0]])), entries: []))
        _ = Self.settle(&group)
        let term = group.term
        group.refound(after: Term(90))
        #expect(group.role == .leader && group.term == term)
    }
}

/// What an unclean election makes of the entries that damaged journals have left.
@Suite struct SalvagedEntriesTests {
    /// `5.2` is entry 5 of term 2, and `5.2e` is the empty entry with which that term began. `5.2c` makes one member the only voter.
    private func log(_ text: String) -> [LogEntry] {
        text.split(separator: " ").map { word in
            let numbers = word.split { !$0.isNumber }.compactMap { UInt64($0) }
            let kind: LogEntry.Kind = word.last == "e" ? .empty : word.last == "c" ? .configuration : .normal
            var entry = LogEntry(index: LogIndex(numbers[0]), term: Term(numbers[1]), kind: kind, payload: .init())
            if kind == .configuration { Configuration(voters: [VoterID(node: NodeID(1), directory: 1)]).encode(into: &entry.payload) }
            return entry
        }
    }

    @Test(arguments: [
        ("3.1", ["5.1 6.1"], "3.1 5.1 6.1"),
        ("3.1", ["5.1 7.1", "4.1 6.1", "1.1 2.1 3.1"], "3.1 4.1 5.1 6.1 7.1"),
        // A later leader has replaced this member's entries, or those of the damaged log.
        ("3.1 4.1 5.1 6.1", ["4.2e 5.2"], "3.1 4.2e 5.2"),
        ("3.1 4.2e", ["4.1 5.1 6.1"], "3.1 4.2e"),
        ("3.1", ["5.1 6.1 7.1", "4.2e 6.2"], "3.1 4.2e 6.2"),
        // Term 2 began at 4 or before, so 4.1 was never committed. Only an unclean election begins a term with other entries.
        ("3.1 4.1", ["5.2"], "3.1 5.2"),
        ("3.1", ["4.1", "5.2 6.2"], "3.1 5.2 6.2"),
        ("3.1 4.1", ["5.2e 6.2"], "3.1 4.1 5.2e 6.2"),
        ("3.1 4.1", ["5.9 6.9c 7.10e"], "3.1 4.1 5.9 6.9c 7.10e"),
        // Figure 8 of the Raft paper: term 3 has committed an entry of term 1 in the place of one of term 2.
        ("3.1 4.3e", ["3.2e 4.2 5.2"], "3.1 4.3e"),
        ("3.2e", ["3.1 4.3e"], "3.1 4.3e"),
        // Left over from before an earlier unclean election.
        ("", ["3.0 4.0"], ""),
    ])
    func theMostUpToDateHistoryWins(own: String, salvaged: [String], expected: String) {
        let applied = LogPosition(index: LogIndex(2), term: Term(1))
        #expect(log(own).completed(with: salvaged.map(log), after: applied) == log(expected))
        #expect(log(own).completed(with: salvaged.reversed().map(log), after: applied) == log(expected))
    }
}
