import Environment
import Raft
import Testing

@testable import Storage

/// While leaders change, some of a producer's batches are refused and the next are not: it brings the refused ones again.
@Suite struct PartitionLeadershipTests {
    private static func leadership(tookOver: Instant?) -> PartitionLeadership {
        PartitionLeadership(term: Term(2), tookOver: tookOver, nextOffset: 5, at: .origin)
    }

    @Test func aGapMayBeClosedForAWhileAfterAChangeOfLeaders() {
        let leadership = Self.leadership(tookOver: .origin)
        #expect(leadership.awaitsEarlier(than: 8, expected: 5, at: .origin + .seconds(29)))
        #expect(!leadership.awaitsEarlier(than: 8, expected: 5, at: .origin + .seconds(30)))
        // After the largest sequence comes 0.
        #expect(leadership.awaitsEarlier(than: 1, expected: .max, at: .origin))
    }

    @Test func anEarlierSequenceIsNoGap() {
        #expect(!Self.leadership(tookOver: .origin).awaitsEarlier(than: 3, expected: 5, at: .origin))
    }

    @Test func aPartitionsFirstLeaderHasRefusedNothing() {
        #expect(!Self.leadership(tookOver: nil).awaitsEarlier(than: 8, expected: 5, at: .origin))
    }
}
