import Environment
import NIOCore
import Raft
import Testing

@Suite struct InstallTests {
    private static let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }
    private static let members = Configuration(voters: voters)
    private static let mark = SnapshotMark(index: LogIndex(2), term: Term(2), configuration: members)

    private static func entry(_ index: UInt64, _ term: UInt64) -> LogEntry {
        LogEntry(index: LogIndex(index), term: Term(term), kind: .normal, payload: ByteBuffer(string: "x"))
    }

    /// A follower in term 2 that has five entries of term 1 in its journal.
    private static func follower(_ entries: [LogEntry]) throws -> RaftGroup {
        let old = (1...5 as ClosedRange<UInt64>).map { entry($0, 1) }
        var group = try RaftGroup(
            id: voters[0],
            recovered: Recovered(hardState: HardState(term: Term(1), vote: nil), mark: .initial(members), entries: old),
            limits: RaftLimits(), random: SeededRandom(seed: 1))
        group.step(
            RaftMessage(
                from: voters[1], to: voters[0], term: Term(2), kind: .append(Append(previous: .zero, commit: .zero, entries: entries))))
        return group
    }

    private static func journal(_ group: inout RaftGroup) -> Ready {
        var ready = Ready()
        group.takeReady(into: &ready)
        if let token = ready.token { group.persisted(token) }
        return ready
    }

    @Test func aSnapshotVoidsTheConflictingJournalSuffix() throws {
        var group = try Self.follower([Self.entry(1, 2), Self.entry(2, 2)])
        let isInstalled = group.installSnapshot(Self.mark)
        #expect(isInstalled)
        let ready = Self.journal(&group)
        // Entries 3...5 of term 1 still stand in the journal: kept behind a mark of term 2, they would be read again at the next start.
        #expect(ready.installed?.mark == Self.mark && ready.installed?.keepsSuffix == false)
        #expect(ready.entries.isEmpty && group.last == Self.mark.position)
    }

    @Test func journalEntriesAfterASnapshotMarkStay() throws {
        var group = try Self.follower([Self.entry(1, 2), Self.entry(2, 2), Self.entry(3, 2)])
        let before = Self.journal(&group)
        #expect(before.entries.count == 3)
        let isInstalled = group.installSnapshot(Self.mark)
        #expect(isInstalled)
        let ready = Self.journal(&group)
        #expect(ready.installed?.mark == Self.mark && ready.installed?.keepsSuffix == true)
        #expect(group.last == LogPosition(index: LogIndex(3), term: Term(2)))
    }

    @Test func aNodeThatInstallsASnapshotDoesNotCampaign() throws {
        var group = try Self.follower([])
        let early = group.beginInstall(Self.mark)
        #expect(!early, "its new term is not on disk yet")
        _ = Self.journal(&group)
        let begun = group.beginInstall(Self.mark)
        #expect(begun)
        group.forgetLeader()
        group.campaign()
        for _ in 0..<100 { group.tick() }
        #expect(group.role == .follower)
        group.abandonInstall()
        group.campaign()
        #expect(group.role == .preCandidate)
        let late = group.beginInstall(Self.mark)
        #expect(!late, "who campaigns may come to lead")
    }
}
