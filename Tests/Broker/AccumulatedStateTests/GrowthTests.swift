import Environment
import Node
import NodeFixtures
import TestTraits
import Testing

/// At ten times the state, the longest turn and the bytes of a checkpoint grow by at most half.
///
/// A turn's length is the number of objects that it allocates, retains and releases. The count covers the whole node, so it also finds a
/// pass that no test knows of.
@Suite(.serialized) struct GrowthTests {
    /// Several slices, so that the scans overlap as they do in a large table.
    private static let count = 2100

    private func costs(of kind: Leftover, count: Int) throws -> [(name: String, cost: UInt64)] {
        let node = try AgedNode(kind, count: count)
        var costs: [(name: String, cost: UInt64)] = []
        func measure(_ name: String, _ events: () throws -> Void) rethrows {
            node.longestTurn = 0
            try events()
            costs.append(("the longest turn \(name)", node.longestTurn ?? 0))
            node.longestTurn = nil
        }
        for _ in 0..<2 { node.wait(.seconds(10)) }
        try #require(node.remaining == count)
        node.checkpoint()
        var bytes = 0
        try measure("with requests, checkpoints and scrapes") {
            for _ in 0..<5 {
                // After a scrape, each request copies one chunk of the table. Only the other kinds' requests cost more than that.
                for batch in kind == .transactionalIDs ? Array(repeating: 1, count: 20) : [20] { try node.add(batch) }
                node.fixture.node.report { _ in }
                bytes += node.checkpoint()
            }
        }
        costs.append(("the bytes of a checkpoint", UInt64(bytes / 5)))
        if kind == .transactionalIDs || kind == .producers {
            try node.openTransaction()
            measure("with an open transaction") { node.wait(.seconds(10)) }
        }
        if kind == .segments { try measure("of a lookup by time") { try node.lookUpByTime() } }
        let known = node.remaining
        measure("of an idle hour") { for _ in 0..<2 { node.wait(.seconds(1900)) } }
        measure("of a failover") {
            node.failOver()
            node.wait(.seconds(10))
        }
        try #require(node.remaining == known)
        try measure("of a mass expiry") { try node.expireAll() }
        #expect(node.remaining == 0)
        return costs
    }

    @Test(.slow, arguments: Leftover.allCases) func tenTimesTheStateCostsAtMostHalfMore(kind: Leftover) throws {
        for (few, many) in zip(try costs(of: kind, count: Self.count), try costs(of: kind, count: 10 * Self.count)) {
            print("\(kind), \(few.name): \(few.cost), and \(many.cost) at ten times the state")
            #expect(few.cost > 0 && many.cost <= few.cost * 3 / 2, "\(few.name)")
        }
    }
}
