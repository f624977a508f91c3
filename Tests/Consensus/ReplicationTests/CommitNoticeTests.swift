import Environment
import NIOCore
import Raft
import SimulatedDisk
import Testing

@testable import Replication

@Suite struct CommitNoticeTests {
    private let world = TestWorld(disk: SimulatedDisk(seed: 1))
    private var outbound = Outbound(RaftLimits())
    private let interval = RaftLimits().commitNoticeInterval
    private let partition = RaftGroupID(5000)

    private func append(commit: UInt64, to node: Int32 = 2, hasEntry: Bool = false) -> RaftMessage {
        let entry = LogEntry(index: LogIndex(commit + 1), term: Term(1), kind: .normal, payload: ByteBuffer(integer: commit))
        let append = Append(
            previous: LogPosition(index: LogIndex(commit), term: Term(1)), commit: LogIndex(commit), entries: hasEntry ? [entry] : [])
        return RaftMessage(
            from: VoterID(node: NodeID(1), directory: 1), to: VoterID(node: NodeID(node), directory: 1), term: Term(1),
            kind: .append(append))
    }

    /// Ends a turn in which the group sent these messages.
    private mutating func turn(_ messages: RaftMessage..., of group: RaftGroupID? = nil) -> (sent: [RaftMessage], due: Instant?) {
        for message in messages { outbound.add(message, of: group ?? partition) }
        let due = outbound.send(by: world, at: world.now)
        return (world.takeSent().flatMap(\.frame.messages).map(\.message), due)
    }

    @Test mutating func aNoticeWaitsOnlyIfAnotherWasSentWithinTheInterval() {
        let first = turn(append(commit: 1))
        #expect(first.sent == [append(commit: 1)] && first.due == nil)
        let second = turn(append(commit: 2))
        #expect(second.sent.isEmpty && second.due == world.now + interval)
        world.advance(by: interval)
        let third = turn(append(commit: 3))
        #expect(third.sent == [append(commit: 3)] && third.due == nil)
    }

    @Test mutating func anAppendWithEntriesNeverWaitsAndReplacesOnlyItsOwnMembersNotice() {
        _ = turn(append(commit: 1))
        let busy = turn(append(commit: 2), append(commit: 2, to: 3), append(commit: 2, hasEntry: true))
        #expect(busy.sent == [append(commit: 2, hasEntry: true)])
        world.advance(by: interval)
        let later = turn()
        #expect(later.sent == [append(commit: 2, to: 3)])
    }

    @Test mutating func noNoticeFollowsTheHeartbeatThatPutsItsMemberToSleep() {
        _ = turn(append(commit: 1))
        var goodNight = append(commit: 2)
        goodNight.kind = .heartbeat(Heartbeat(commit: LogIndex(2), readRound: 0, quiesce: true))
        let last = turn(append(commit: 2), goodNight)
        #expect(last.sent == [goodNight] && last.due == nil)
    }

    @Test mutating func noticesOfCoordinatorShardsWaitFiveIntervals() {
        _ = turn(append(commit: 1), of: RaftGroupID(1))
        let held = turn(append(commit: 2), of: RaftGroupID(1))
        #expect(held.sent.isEmpty && held.due == world.now + interval * 5)
        world.advance(by: interval * 5)
        let later = turn()
        #expect(later.sent == [append(commit: 2)])
    }

    @Test mutating func noticesOfTheMetadataNeverWait() {
        _ = turn(append(commit: 1), of: RaftGroupID(1))
        let metadata = turn(append(commit: 2), of: .metadata)
        #expect(metadata.sent == [append(commit: 2)])
    }

    @Test mutating func heldNoticesAreDueAtTheSameTimeOnAllCores() {
        world.advance(by: interval / 3)
        _ = turn(append(commit: 1))
        let second = turn(append(commit: 2))
        #expect(second.due == Instant.origin + interval)
    }
}
