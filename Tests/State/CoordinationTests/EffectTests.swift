import Coordination
import Environment
import Replication
import Testing

@Suite struct EffectTests {
    @Test func anEffectIsPerformedOnceAfterTheCommitAndOnlyByTheLeader() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        leader.shard.submit { registers, decision in
            registers.add(1, to: "a", reply: { _ in }, &decision)
            decision.emit("marker")
        }
        // This decision logs nothing, but has seen the uncommitted record of the first.
        leader.shard.submit { _, decision in decision.emit("retry") }
        for _ in 0..<50 where leader.shard.image.values.isEmpty {
            #expect(leader.shard.logic.performed.isEmpty)
            cluster.settleOnce()
        }
        cluster.advance(by: .seconds(1))
        for node in cluster.nodes {
            #expect(node.shard.image.values == ["a": 1])
            #expect(node.shard.logic.performed == (node === leader ? ["marker", "retry"] : []))
        }
    }

    @Test func effectsAndResponsesAreReleasedInTheOrderOfTheDecision() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        leader.shard.submit { registers, decision in
            decision.emit("1")
            decision.emit("2")
            registers.add(1, to: "a", reply: { _ in registers.performed.append("response") }, &decision)
            decision.emit("3")
        }
        cluster.settle()
        #expect(leader.shard.logic.performed == ["1", "2", "response", "3"])
    }

    @Test(arguments: [true, false]) func anEffectIsDroppedIfLeadershipIsLostFirst(logsRecord: Bool) throws {
        let cluster = try ShardCluster(3)
        let old = try #require(cluster.elect())
        cluster.settle()
        old.isCut = true
        let new = try #require(cluster.elect())
        #expect(old.shard.isLeading, "the old leader does not know yet that it was deposed")
        old.shard.submit { registers, decision in
            if logsRecord { registers.add(1, to: "lost", reply: { _ in }, &decision) }
            decision.emit("marker")
            decision.emitImmediately("query")
        }
        #expect(old.shard.logic.performed == ["query"])
        // The new leader commits an entry at the index that the effect waits for.
        new.shard.submit { $0.add(1, to: "a", reply: { _ in }, &$1) }
        old.isCut = false
        cluster.advance(by: .seconds(1))
        #expect(!old.shard.isLeading && old.shard.image.values == ["a": 1])
        #expect(cluster.nodes.flatMap(\.shard.logic.performed) == ["query"])
    }

    @Test func anEffectIsDroppedIfTheLogRejectsItsDecision() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        let responses = ShardTests.Answers()
        leader.shard.submit { registers, decision in
            #expect(leader.shard.replica.renewLeadership(after: leader.shard.replica.term))
            registers.add(1, to: "a", reply: responses.reply, &decision)
            decision.emit("marker")
        }
        cluster.settle()
        #expect(responses.errors == [.notCoordinator(leader: nil)] && leader.shard.logic.performed.isEmpty)
    }
}
