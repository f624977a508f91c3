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
        var news = RebalanceLog()
        let lines = (0..<50).compactMap { _ in news.line("g", fact(5)) }
        #expect(lines == Array(repeating: "group g rebalanced after sessionExpired m-1: generation 7, 2 members, 320 ms", count: 10))
        #expect(news.line("h", fact(6))?.hasSuffix("; 40 earlier rebalances were not logged") == true)
        #expect(news.line("h", fact(6))?.hasSuffix("320 ms") == true)
    }
}
