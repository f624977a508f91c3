import Environment
import NIOCore
import Raft
import Testing

@testable import Replication

/// What a core keeps for those who fetch it, at its limit.
@Suite struct SnapshotHeadsTests {
    private static func mark(_ index: UInt64) -> SnapshotMark {
        let members = Configuration(voters: [VoterID(node: NodeID(1), directory: 1)])
        return SnapshotMark(index: LogIndex(index), term: Term(1), configuration: members)
    }

    private static func heads(max: Int) -> SnapshotHeads {
        var limits = SnapshotLimits()
        (limits.headsMax, limits.pieceBytesMax) = (max, 4)
        return SnapshotHeads(limits)
    }

    /// What a member does that gets the head of a group: asks for its next part, or for the first again when it is gone.
    private struct Fetcher {
        let group: RaftGroupID
        var here = 0
        var isDone = false

        mutating func ask(_ heads: inout SnapshotHeads, total: Int, at now: Instant) {
            let response: SnapshotMessage.Answer
            if here > 0 {
                response = heads.part(of: group, at: mark(group.rawValue).position, from: here, now: now) ?? .gone
            } else if let known = heads.firstPart(of: group, atLeast: .zero, now: now) {
                response = known
            } else if heads.makePlace() {
                heads.insert(ByteBuffer(repeating: 1, count: total), of: group, at: mark(group.rawValue), now: now)
                response = heads.firstPart(of: group, atLeast: .zero, now: now) ?? .behind
            } else {
                response = .behind
            }
            switch response {
            case .head(_, let from, _, let bytes): here = from + bytes.readableBytes
            case .gone: here = 0
            default: break
            }
            isDone = here == total
        }
    }

    /// There are more followers than places. If they evicted each other's heads, none would ever finish.
    @Test(arguments: 1...4)
    func everyFollowerGetsACompleteHeadHoweverFewAreKept(max: Int) {
        var heads = Self.heads(max: max)
        var fetchers = (1...6 as ClosedRange<UInt64>).map { Fetcher(group: RaftGroupID($0)) }
        var now = Instant.origin
        for _ in 0..<100 {
            for place in fetchers.indices where !fetchers[place].isDone {
                now = now + .milliseconds(1)
                fetchers[place].ask(&heads, total: 20, at: now)
            }
        }
        let unfinished = fetchers.filter { !$0.isDone }.map(\.group)
        #expect(unfinished.isEmpty)
    }

    @Test func aHeadWhoseFetcherIsGoneMakesPlace() {
        var heads = Self.heads(max: 1)
        var now = Instant.origin
        var stopped = Fetcher(group: RaftGroupID(1))
        stopped.ask(&heads, total: 20, at: now)
        now = now + .seconds(1)
        var next = Fetcher(group: RaftGroupID(2))
        next.ask(&heads, total: 20, at: now)
        #expect(next.here == 0)
        now = now + .seconds(60)
        next.ask(&heads, total: 20, at: now)
        #expect(next.here == 4)
    }

    @Test func memoryForOthersIsBounded() {
        var heads = Self.heads(max: 2)
        for number in 1...5 as ClosedRange<UInt64> {
            var fetcher = Fetcher(group: RaftGroupID(number))
            fetcher.ask(&heads, total: 4, at: Instant(nanoseconds: Int64(number)))
            #expect(fetcher.isDone)
        }
        let now = Instant(nanoseconds: 6)
        let kept = (1...5 as ClosedRange<UInt64>).filter { heads.firstPart(of: RaftGroupID($0), atLeast: .zero, now: now) != nil }
        #expect(kept == [4, 5])
        heads.tidy(at: now + .seconds(60))
        #expect(heads.isEmpty)
    }

    @Test func anAskWithoutSenseGetsNothing() {
        var heads = Self.heads(max: 1)
        heads.insert(ByteBuffer(repeating: 1, count: 8), of: RaftGroupID(1), at: Self.mark(1), now: .origin)
        for from in [-1, 8, 9, Int.max, Int.min] {
            let part = heads.part(of: RaftGroupID(1), at: Self.mark(1).position, from: from, now: .origin)
            #expect(part == nil)
        }
        let other = heads.part(of: RaftGroupID(1), at: Self.mark(2).position, from: 0, now: .origin)
        #expect(other == nil)
    }
}
