import Coordination
import Environment
import Testing

/// A leader that was paused does not know that it was deposed.
@Suite struct DeposedLeaderTests {
    @Test func aResponseThatLogsNothingWaitsUntilLeadershipIsConfirmed() throws {
        let cluster = try ShardCluster(3)
        let old = try #require(cluster.elect())
        cluster.settle()
        old.isCut = true
        let new = try #require(cluster.elect())
        let (written, stale, current) = (ShardTests.Answers(), ShardTests.Answers(), ShardTests.Answers())
        new.shard.submit { $0.add(1, to: "a", reply: written.reply, &$1) }
        cluster.settle()
        #expect(written.values == [1] && old.shard.isLeading)
        for (node, responses) in [(old, stale), (new, current)] {
            node.shard.submit { registers, decision in decision.respond(responses.reply, registers.image.values["a", default: 0]) }
        }
        old.isCut = false
        cluster.advance(by: .seconds(1))
        #expect(stale.all == [.failure(.outcomeUnknown)])
        #expect(current.values == [1])
    }
}
