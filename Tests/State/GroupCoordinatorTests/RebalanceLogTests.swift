import Environment
import Testing

@testable import GroupCoordinator

struct RebalanceLogTests {
    private func fact(_ second: Int64) -> RebalanceFact {
        RebalanceFact(
            generation: 7, begunAt: WallTime(milliseconds: second * 1000), causes: [RebalanceCause(.sessionExpired, member: "m-1")],
            joinMilliseconds: 320, lastToJoin: nil, members: 2)
    }

    @Test func aGroupThatRebalancesWithoutPauseIsNamedOnceAndThenSilent() {
        var lines: [String] = []
        let meter = RebalanceMeter { lines.append($0) }
        for second in 0..<100 as Range<Int64> {
            for _ in 0..<5 { meter.logRebalance(of: "noisy", fact(second)) }
            if second % 2 == 0 { meter.logRebalance(of: "calm", fact(second)) }
        }
        #expect(lines.count { $0.hasPrefix("group noisy") } == 10 && lines.count { $0.contains("without pause") } == 1)
        #expect(lines.count { $0.hasPrefix("group calm") } == 50)
        meter.logRebalance(of: "noisy", fact(700))
        #expect(lines.last?.hasPrefix("group noisy") == true)
    }

    @Test func eachRebalanceIsALineAndAFloodOfThemAFew() throws {
        var lines: [String] = []
        let meter = RebalanceMeter { lines.append($0) }
        for group in 0..<50 { meter.logRebalance(of: "g\(group)", fact(5)) }
        #expect(lines == (0..<10).map { "group g\($0) rebalanced after sessionExpired m-1: generation 7, 2 members, 320 ms" })
        meter.logRebalance(of: "h", fact(6))
        #expect(lines.last?.hasSuffix("; 40 earlier rebalances were not logged") == true)
        meter.logRebalance(of: "h", fact(6))
        #expect(lines.last?.hasSuffix("320 ms") == true)
    }
}
