import Environment
import Testing

@testable import Replication

struct ObservedRankTests {
    @Test func aNodeHasItsWorstRankAndAFullDiskIsWorseThanAWrongAddress() {
        var ranking = LeaderRanking()
        ranking.observed = [.wrongClock: [NodeID(2), NodeID(3)], .lacksListener: [NodeID(3), NodeID(4)]]
        ranking.sick[NodeID(4)] = .cannotWrite
        let ranks = (Int32(1)...4).map { ranking.rank(of: NodeID($0)) }
        #expect(ranks == [.suited, .wrongClock, .lacksListener, .cannotWrite])
    }
}
