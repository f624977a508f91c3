import Environment
import Foundation
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// What many members, large groups and stalled rebalances cost a coordinator, and how it reports them.
struct ConsumerLoadTests {
    private static func interval(crowd: Int) -> Int32 {
        var pace = HeartbeatPace()
        pace.noteHeartbeat(of: .toleratesShortIntervals, isReconnected: false, crowd: crowd, TestCatalog().timing, GroupLimits())
        return pace.advertise()
    }

    @Test func theIntervalBoundsTheHeartbeatRateUpToTheConfiguredInterval() {
        #expect([1, 360, 362, 1000, 5000, 50_000].map { Self.interval(crowd: $0) } == [300, 300, 600, 1200, 4800, 5000])
    }

    @Test func librdkafkaHasTheWholeConfiguredIntervalToReceiveAResponse() {
        let coordinator = TestCoordinator.withTopic()
        let member = coordinator.stableConsumers("a")[0]
        #expect(member.send().value?.heartbeatIntervalMs == 5000)
    }

    @Test func aLargeGroupDoesNotSlowASmallOneAndStopsCountingWhenItsCoordinatorResigns() {
        var limits = GroupLimits()
        limits.heartbeatRateMax = 20
        let coordinator = TestCoordinator.withTopic(limits: limits)
        coordinator.comparesImages = false
        let members = (0..<40).map { TestConsumer(coordinator, "m\($0)", traits: .toleratesShortIntervals) }
        let intervals = members.map { $0.join().value?.heartbeatIntervalMs }
        let small = TestConsumer(coordinator, "small", traits: .toleratesShortIntervals).sendFull { $0.groupId = "other" }
        #expect(intervals.first == 300 && intervals.last == 4800 && small.value?.heartbeatIntervalMs == 300)
        let load = coordinator.logic.consumer.table.load
        for member in members.suffix(10) { member.leave() }
        #expect([1, 100].map(load.members(sharingWithGroupOf:)) == [31, 0])
        coordinator.changeLeader()
        #expect([1, 100].map(load.members(sharingWithGroupOf:)) == [0, 0])
        #expect(coordinator.logic.consumer.table.load.members(sharingWithGroupOf: 1) == 31)
    }

    @Test(arguments: [30, 150]) func javaGetsPartitionsThatAreFreedTogetherInOneResponse(gap: Int) {
        let coordinator = TestCoordinator.withTopic(partitions: 6)
        let owners = coordinator.stableConsumers("a", "b")
        let newcomer = TestConsumer(coordinator, "c", traits: .toleratesShortIntervals)
        // With this assignor, each owner gives up one partition.
        newcomer.assignor = "uniform"
        newcomer.join()
        let held = newcomer.acknowledge()
        for owner in owners { owner.send() }
        owners[0].acknowledge()
        coordinator.advance(.milliseconds(gap))
        #expect(held.isOpen == (gap < 100))
        owners[1].acknowledge()
        coordinator.advance(.zero)
        #expect(newcomer.partitions.count == (gap < 100 ? 2 : 1))
    }

    // MARK: - Large groups

    /// With `MARTLET_MEASURE=1` the group has 10,000 members and 100,000 partitions, and the test prints the longest turn.
    @Test func aLargeAssignmentReachesItsMembersInShortTurns() {
        let measures = ProcessInfo.processInfo.environment["MARTLET_MEASURE"] != nil
        let count = measures ? 10_000 : 300
        let coordinator = TestCoordinator.withTopic(partitions: Int32(count * 10))
        coordinator.comparesImages = false
        let members = (0..<count).map { TestConsumer(coordinator, "m\($0)") }
        for member in members { member.join() }
        // The first result is for the first member alone, and is dropped.
        coordinator.runJobs()
        #expect(coordinator.jobs.count == 1 && coordinator.consumerGroup?.state == .assigning)
        for job in coordinator.jobs { coordinator.logic.consumer.planner.finished(job.run(), at: coordinator.now) }
        var turns: [(records: Int, took: Duration)] = []
        while let due = coordinator.logic.nextDeadline, due <= coordinator.now {
            let before = coordinator.log.count
            let took = ContinuousClock().measure { coordinator.perform { $0.timePassed(topics: TestCluster(), &$1) } }
            turns.append((coordinator.log.count - before, took))
        }
        #expect(members.allSatisfy { $0.assigned.count == 10 } && coordinator.consumerGroup?.state == .stable)
        #expect(turns.allSatisfy { $0.records <= ServerAssignedGroups.timersPerTurn + 1 })
        guard measures else { return }
        let times = turns.map(\.took).sorted()
        print("\(turns.count) turns: median \(times[times.count / 2]), longest \(times[times.count - 1])")
    }

    @Test(arguments: [false, true]) func partitionsThatDoNotFitWaitWhileTheGroupGoesOn(byExpression: Bool) {
        let coordinator = TestCoordinator.withTopic(bytesMax: 100_000)
        let members = ["a", "b"].map { TestConsumer(coordinator, $0) }
        for member in members {
            (member.topics, member.expression) = byExpression ? ([], ".*") : (["t", "u"], nil)
            member.join()
        }
        coordinator.settle(members)
        coordinator.logic.state.memory.shard.countSpare(60_000)
        coordinator.metadata.create("u", partitions: 300)
        members[1].leave()
        members[0].send()
        coordinator.advance(.zero)
        coordinator.settle([members[0]])
        #expect(members[0].assignedTopics == ["t"] && members[0].assigned.count == 4)
        coordinator.logic.state.memory.shard.countSpare(-60_000)
        coordinator.advance(.seconds(5))
        members[0].send()
        #expect(members[0].assigned.count == 304)
    }

    @Test func anExpressionNeedsNoMemoryForTopicsThatItDoesNotMatch() {
        let coordinator = TestCoordinator.withTopic(bytesMax: 40_000)
        coordinator.metadata.create("large", partitions: 1000)
        let member = TestConsumer(coordinator, "a")
        (member.topics, member.expression) = ([], "t")
        member.join()
        #expect(member.partitions == [0, 1, 2, 3])
    }

    // MARK: - Costly expressions

    /// It reaches a new state with almost every character of the names that `createVariedTopics` makes.
    private static let costlyExpression = "t|.*a.{30}"

    private func createVariedTopics(in coordinator: TestCoordinator) {
        coordinator.logic.consumer.planner.matchingStepsMax = 50_000
        var random = SeededRandom(seed: 1)
        for _ in 0..<100 { coordinator.metadata.create(String((0..<40).map { _ in random.chance(0.5) ? "a" : "b" }), partitions: 1) }
    }

    @Test func aCostlyExpressionIsRejectedAndTheOtherMembersGoOn() {
        let coordinator = TestCoordinator.withTopic()
        createVariedTopics(in: coordinator)
        let members = ["costly", "plain"].map { TestConsumer(coordinator, $0) }
        for (member, expression) in zip(members, [Self.costlyExpression, ".*t"]) {
            (member.topics, member.expression) = ([], expression)
            member.join()
        }
        coordinator.runJobs()
        coordinator.advance(.seconds(1))
        #expect(members[0].send().value?.errorCode == .invalidRegularExpression)
        coordinator.runJobs()
        coordinator.advance(.seconds(1))
        members[1].send()
        #expect(members[1].partitions == [0, 1, 2, 3] && coordinator.consumerGroup?.members.count == 1)
        #expect(coordinator.logic.consumer.groupsWithCostlyExpressions.isEmpty)
    }

    @Test func anExpressionThatBecomesCostlyKeepsItsTopicsAndIsReported() {
        let coordinator = TestCoordinator.withTopic()
        let member = TestConsumer(coordinator, "a")
        (member.topics, member.expression) = ([], Self.costlyExpression)
        member.join()
        createVariedTopics(in: coordinator)
        member.send()
        coordinator.runJobs()
        #expect(member.send().value?.errorCode == ErrorCode.none && member.epoch == 2 && member.assignedTopics == ["t"])
        #expect(coordinator.logic.consumer.groupsWithCostlyExpressions == ["g"])
        coordinator.metadata.change { $0.topics = $0.topics.filter { $0.key == "t" } }
        member.send()
        #expect(coordinator.logic.consumer.groupsWithCostlyExpressions.isEmpty)
    }

    // MARK: - Stalled rebalances

    private static var impatient: GroupLimits {
        var limits = GroupLimits()
        limits.rebalanceStallMax = .seconds(20)
        return limits
    }

    private func stalls(_ coordinator: TestCoordinator, after seconds: Int) -> [StalledRebalance.Cause] {
        coordinator.advance(.seconds(seconds))
        return coordinator.logic.consumer.stalledRebalances(at: coordinator.now).map(\.cause)
    }

    @Test func aGroupWithoutATargetIsReported() {
        let coordinator = TestCoordinator.withTopic(partitions: 5000, limits: Self.impatient)
        TestConsumer(coordinator, "a").join()
        #expect(stalls(coordinator, after: 19).isEmpty)
        TestConsumer(coordinator, "b").join()
        #expect(stalls(coordinator, after: 1) == [.noTarget])
    }

    @Test func aMemberThatDoesNotRevokeIsReportedEvenIfNewTargetsFollow() {
        let coordinator = TestCoordinator.withTopic(limits: Self.impatient)
        let members = coordinator.stableConsumers("a") + [TestConsumer(coordinator, "b"), TestConsumer(coordinator, "c")]
        members[1].join()
        members[0].send()
        #expect(stalls(coordinator, after: 19).isEmpty)
        members[2].join()
        #expect(stalls(coordinator, after: 1) == [.notRevoked(member: "a")])
        coordinator.settle(members)
        #expect(stalls(coordinator, after: 30).isEmpty)
    }

    @Test func aNewCoordinatorReportsAMemberThatDoesNotReachItsTarget() {
        let coordinator = TestCoordinator.withTopic(limits: Self.impatient)
        _ = coordinator.stableConsumers("a")
        TestConsumer(coordinator, "b").join()
        coordinator.changeLeader()
        #expect(stalls(coordinator, after: 20) == [.notReconciled(member: "a")])
    }

    @Test func aStaticMemberThatIsAwayIsNoStall() {
        let coordinator = TestCoordinator.withTopic(limits: Self.impatient)
        coordinator.stableConsumers("a", "b", isStatic: true)[0].leave(epoch: -2)
        #expect(stalls(coordinator, after: 30).isEmpty && coordinator.consumerGroup?.state == .reconciling)
    }
}
