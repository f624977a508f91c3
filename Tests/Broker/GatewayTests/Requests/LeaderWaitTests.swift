import Environment
import Raft
import Replication
import Testing

@testable import Gateway

/// Many requests wait for leaders when a node dies.
@Suite struct LeaderWaitTests {
    private let fixture = GatewayFixture(partitions: 1)
    private var core: GatewayCore { fixture.cores[0] }

    private final class Told {
        var order: [Int] = []
    }

    private func elect(_ group: Int, term: UInt64 = 1) {
        fixture.leaders.announce(RaftGroupID(UInt64(10_000 + group)), LeaderTable.Leader(node: NodeID(1), term: Term(term)))
    }

    private func wait(for groups: [Int], within timeout: Duration = .seconds(1), _ number: Int, _ reported: Told) {
        core.leaderWaits.whenLed(groups.map { RaftGroupID(UInt64(10_000 + $0)) }, within: timeout) { reported.order.append(number) }
    }

    @Test func aWaitEndsWithTheLastLeaderOrItsTime() {
        let reported = Told()
        wait(for: [1, 2], 1, reported)
        wait(for: [2], 2, reported)
        wait(for: [3, 1], within: .milliseconds(100), 3, reported)
        wait(for: [], 4, reported)
        #expect(reported.order == [4])
        elect(2)
        fixture.settle()
        #expect(reported.order == [4, 2])
        elect(1)
        fixture.settle()
        #expect(reported.order == [4, 2, 1])
        fixture.advance(by: .milliseconds(100))
        #expect(reported.order == [4, 2, 1, 3])
        elect(3)
        fixture.advance(by: .seconds(2))
        #expect(reported.order == [4, 2, 1, 3], "each is told once")
    }

    @Test func aLeaderThatIsLostAgainIsWaitedForAgain() {
        let reported = Told()
        wait(for: [1, 2], 1, reported)
        elect(1)
        fixture.settle()
        fixture.leaders.resign(RaftGroupID(10_001), from: NodeID(1))
        elect(2)
        fixture.settle()
        #expect(reported.order == [])
        elect(1, term: 2)
        fixture.settle()
        #expect(reported.order == [1])
    }

    @Test func aNodeThatIsHeardAgainLeadsWhatItLed() {
        let reported = Told()
        elect(1)
        fixture.leaders.note(NodeID(1), awaySince: .origin)
        wait(for: [1], 1, reported)
        fixture.settle()
        #expect(reported.order == [])
        fixture.leaders.note(NodeID(1), awaySince: nil)
        fixture.settle()
        #expect(reported.order == [1])
    }
}
