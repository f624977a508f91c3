import Environment
import Testing

@testable import GroupCoordinator

struct RebalanceNewsTests {
    private func fact(_ second: Int64) -> RebalanceFact {
        RebalanceFact(
            generation: 7, begunAt: WallTime(milliseconds: second * 1000), causes: [RebalanceCause(.sessionExpired, member: "m-1")],
            joinMilliseconds: 320, lastToJoin: nil, members: 2)
    }

    @Test func eachRebalanceIsALineAndAFloodOfThemAFew() throws {
        var news = RebalanceNews()
        let lines = (0..<50).compactMap { _ in news.line("g", fact(5)) }
        #expect(lines == Array(repeating: "group g rebalanced after sessionExpired m-1: generation 7, 2 members, 320 ms", count: 10))
        #expect(news.line("h", fact(6))?.hasSuffix("; 40 earlier rebalances were not logged") == true)
        #expect(news.line("h", fact(6))?.hasSuffix("320 ms") == true)
    }
}
