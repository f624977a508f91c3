import Coordination
import Environment
import Raft
import Replication
import SimulatedDisk
import Testing

@Suite struct ShardTests {
    /// The answers that one asker got, in order.
    final class Answers {
        var all: [Result<Int64, CoordinatorError>] = []
        var reply: Reply<Int64> { { self.all.append($0) } }
        var values: [Int64] { all.compactMap { if case .success(let value) = $0 { value } else { nil } } }
        var errors: [CoordinatorError] { all.compactMap { if case .failure(let error) = $0 { error } else { nil } } }
    }

    private func add(_ amount: Int64, to name: String = "a", at node: ShardCluster.Node, _ responses: Answers, onFullDisk: Bool = true) {
        node.shard.perform(onFullDisk: onFullDisk, reply: responses.reply) { $0.add(amount, to: name, reply: responses.reply, &$1) }
    }

    private func get(_ name: String = "a", at node: ShardCluster.Node, _ responses: Answers) {
        node.shard.perform(onFullDisk: true, reply: responses.reply) { $0.get(name, reply: responses.reply, &$1) }
    }

    @Test func anAnswerWaitsForTheCommitOfAllThatItSaw() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        let responses = Answers()
        add(2, at: leader, responses)
        add(3, at: leader, responses)
        // A read sees both, and has nothing of its own to wait for.
        get(at: leader, responses)
        cluster.turn()
        #expect(responses.all.isEmpty)
        #expect(leader.shard.logic.image.values == ["a": 5])
        #expect(leader.shard.image.values.isEmpty)
        cluster.settle()
        #expect(responses.values == [2, 5, 5])
        #expect(leader.shard.image == leader.shard.logic.image)
        #expect(leader.shard.proposedCount == 0)
    }

    @Test func followersHaveTheImageBeforeTheyAreElected() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        let responses = Answers()
        for amount in 1...20 { add(Int64(amount), to: "r\(amount % 3)", at: leader, responses) }
        cluster.settle()
        #expect(responses.values.count == 20)
        cluster.advance(by: .milliseconds(200))
        for node in cluster.nodes { #expect(node.shard.image == leader.shard.image) }
        leader.isCut = true
        let next = try #require(cluster.elect())
        #expect(next.shard.logic.image == leader.shard.image)
        let later = Answers()
        get("r1", at: next, later)
        cluster.settle()
        let added: [Int64] = (1...20).filter { (number: Int64) in number % 3 == 1 }
        let sum: Int64 = added.reduce(0, +)
        #expect(later.values == [sum])
    }

    @Test func pendingRequestsGetOneUnknownOutcomeWhenLeadershipIsLost() throws {
        let cluster = try ShardCluster(3)
        let old = try #require(cluster.elect())
        let (proposed, read, parked, late) = (Answers(), Answers(), Answers(), Answers())
        old.isCut = true
        add(7, at: old, proposed)
        get(at: old, read)
        old.shard.perform(onFullDisk: true, reply: parked.reply) { registers, _ in registers.park(parked.reply) }
        let new = try #require(cluster.elect())
        let responses = Answers()
        add(1, at: new, responses)
        cluster.settle()
        #expect(responses.values == [1])
        #expect(proposed.all.isEmpty)
        old.isCut = false
        cluster.advance(by: .seconds(1))
        #expect(proposed.errors == [.outcomeUnknown] && proposed.all.count == 1)
        #expect(read.errors == [.outcomeUnknown] && read.all.count == 1)
        #expect(parked.errors == [.outcomeUnknown] && parked.all.count == 1)
        #expect(old.shard.logic.resignations == [.outcomeUnknown])
        // What the old leader decided alone is nowhere.
        for node in cluster.nodes { #expect(node.shard.image.values == ["a": 1]) }
        add(1, at: old, late)
        #expect(late.errors == [.notCoordinator(leader: new.id)])
    }

    @Test func aTimerMayFillTheLogAndOnlyLaterRequestsAreRejected() throws {
        var limits = Limits()
        limits.raft.uncommittedBytesMax = 200
        let cluster = try ShardCluster(1, limits: limits)
        let leader = try #require(cluster.elect())
        let (first, later, name) = (Answers(), Answers(), String(repeating: "x", count: 300))
        add(1, at: leader, first)
        leader.shard.submit { registers, decision in registers.alarm = (decision.now, name) }
        #expect(leader.shard.timePassed(at: try #require(leader.shard.nextDeadline)) == nil)
        add(1, at: leader, later)
        cluster.settle()
        #expect(first.values == [1] && later.errors == [.overloaded])
        #expect(leader.shard.logic.resignations.isEmpty)
        #expect(leader.shard.image.values == ["a": 1, name: 1])
    }

    @Test func aDecisionThatTheLogRejectsIsRolledBack() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        let (first, second, parked) = (Answers(), Answers(), Answers())
        add(1, at: leader, first)
        leader.shard.perform(onFullDisk: true, reply: parked.reply) { registers, _ in registers.park(parked.reply) }
        leader.shard.submit { registers, decision in
            registers.add(5, to: "b", reply: second.reply, &decision)
            #expect(leader.shard.replica.renewLeadership(after: leader.shard.replica.term))
        }
        #expect(second.errors == [.notCoordinator(leader: nil)])
        #expect(parked.errors == second.errors)
        #expect(first.all.isEmpty)
        #expect(leader.shard.logic.image.values == ["a": 1])
        cluster.advance(by: .seconds(1))
        for node in cluster.nodes { #expect(node.shard.image.values == ["a": 1]) }
    }

    @Test func answersOfALargeDecisionLeaveInSlicesAndOthersPassBetween() throws {
        let cluster = try ShardCluster(1)
        let leader = try #require(cluster.elect())
        let (large, small) = (Answers(), Answers())
        leader.shard.perform(onFullDisk: true, reply: large.reply) { registers, decision in
            for _ in 1...300 { registers.add(1, to: "a", reply: large.reply, &decision) }
        }
        while large.all.isEmpty { cluster.settleOnce() }
        let first = large.all.count
        #expect(first > 0 && first < 100)
        // What is decided now does not wait for the rest.
        get("b", at: leader, small)
        cluster.turn()
        #expect(small.values == [0])
        #expect(large.all.count == first, "the next slice has its time")
        cluster.advance(by: .seconds(2))
        #expect(large.values == Array(1...300), "all of them, once, in order")
    }

    @Test func aCommittedRequestGetsItsResponseAlthoughLeadershipIsLost() throws {
        let cluster = try ShardCluster(3)
        let old = try #require(cluster.elect())
        let large = Answers()
        old.shard.perform(onFullDisk: true, reply: large.reply) { registers, decision in
            for _ in 1...300 { registers.add(1, to: "a", reply: large.reply, &decision) }
        }
        for _ in 0..<1000 where large.all.isEmpty { cluster.settleOnce() }
        #expect(!large.all.isEmpty && large.all.count < 300)
        old.isCut = true
        _ = try #require(cluster.elect())
        old.isCut = false
        cluster.advance(by: .seconds(1))
        #expect(large.values == Array(1...300))
    }

    @Test func onAFullDiskOnlySmallDecisionsAreMade() throws {
        // Just above the journal's reserve of 64 MiB.
        var faults = DiskFaults.none
        faults.capacity = 68 << 20
        let cluster = try ShardCluster(1, faults: faults)
        let leader = try #require(cluster.elect())
        let (large, small) = (Answers(), Answers())
        leader.shard.perform(bytes: 4 << 20, onFullDisk: false, reply: large.reply) { $0.add(1, to: "a", reply: large.reply, &$1) }
        #expect(large.errors == [.overloaded])
        #expect(leader.shard.logic.image.values.isEmpty)
        add(1, at: leader, small)
        cluster.settle()
        #expect(small.values == [1])
    }

    @Test func aDeadlineBringsADecisionAndATurn() throws {
        let cluster = try ShardCluster(1)
        let leader = try #require(cluster.elect())
        let wakes = leader.world.wakes.withLock { $0 }
        leader.shard.submit { registers, decision in registers.alarm = (decision.now + .milliseconds(70), "alarm") }
        #expect(leader.world.wakes.withLock { $0 } > wakes)
        cluster.advance(by: .milliseconds(50))
        #expect(leader.shard.image.values.isEmpty)
        cluster.advance(by: .milliseconds(50))
        #expect(leader.shard.image.values == ["alarm": 1])
    }

    @Test func aStoppingShardRespondsToParkedAndInFlightRequests() throws {
        let cluster = try ShardCluster(1)
        let leader = try #require(cluster.elect())
        let (proposed, parked, late) = (Answers(), Answers(), Answers())
        add(4, at: leader, proposed)
        leader.shard.perform(onFullDisk: true, reply: parked.reply) { registers, _ in registers.park(parked.reply) }
        leader.shard.stop()
        #expect(parked.errors == [.stopping])
        add(1, at: leader, late)
        #expect(late.errors == [.stopping])
        cluster.settle()
        #expect(proposed.values == [4])
        #expect(leader.shard.image.values == ["a": 4])
    }

    @Test(arguments: [false, true]) func aRestartBringsTheCommittedImage(isCheckpointed: Bool) throws {
        let cluster = try ShardCluster(1)
        let leader = try #require(cluster.elect())
        let responses = Answers()
        for amount in 1...10 { add(Int64(amount), to: "r\(amount)", at: leader, responses) }
        cluster.settle()
        if isCheckpointed {
            leader.core.checkpoint([ShardCluster.group])
            cluster.settle()
            #expect(leader.core.groupsToCheckpoint.isEmpty)
        }
        add(1, to: "r1", at: leader, responses)
        cluster.settle()
        let image = leader.shard.image
        try cluster.restart(0)
        let again = try #require(cluster.elect())
        #expect(again !== leader)
        #expect(again.shard.image == image)
        #expect(again.shard.logic.image == image)
    }

    @Test func aDecisionThatIsLostWasNotAcknowledged() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        leader.isCut = true
        let responses = Answers()
        add(2, at: leader, responses)
        let next = try #require(cluster.elect())
        try #require(next.shard.image.values.isEmpty)
        #expect(responses.values.isEmpty)
    }

    @Test func anEntryOfANewerFormatHaltsTheShard() throws {
        let cluster = try ShardCluster(1)
        let leader = try #require(cluster.elect())
        _ = try leader.shard.replica.propose(.init(bytes: [9, 9, 9]))
        cluster.settle()
        #expect(leader.shard.replica.halt != nil && leader.world.crashes.withLock { $0.isEmpty })
    }

    @Test func aDecisionThatKeepsTheDeadlineDoesNotMakeTheCorePollItsShards() throws {
        let cluster = try ShardCluster(3)
        let leader = try #require(cluster.elect())
        let responses = Answers()
        leader.shard.deadlines.haveChanged = false
        add(2, at: leader, responses)
        cluster.settle()
        #expect(responses.values == [2])
        #expect(!leader.shard.deadlines.haveChanged)
    }
}
