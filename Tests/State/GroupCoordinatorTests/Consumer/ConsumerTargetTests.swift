import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import TestTraits
import Testing

@testable import GroupCoordinator

struct ConsumerTargetTests {
    private let coordinator = TestCoordinator.withTopic()

    private static var onWorker: GroupLimits {
        var limits = GroupLimits()
        limits.inlineAssignmentMax = 0
        return limits
    }

    @Test func anExpressionMatchesATopicAsSoonAsItAppears() {
        let coordinator = TestCoordinator.withTopic()
        let a = TestConsumer(coordinator, "a")
        (a.topics, a.expression) = ([], "t.?")
        a.join()
        #expect(a.assignedTopics == ["t"])
        coordinator.metadata.create("unrelated", partitions: 1)
        a.send()
        #expect(a.epoch == 2)
        coordinator.metadata.create("t2", partitions: 1)
        a.send()
        #expect(a.assignedTopics == ["t", "t2"])
    }

    @Test func anExpressionMatchesOnlyWhatItsOwnMemberMayDescribe() {
        coordinator.metadata.create("t-secret", partitions: 2)
        coordinator.metadata.change { $0.hidden["User:bob"] = ["t-secret"] }
        let members = ["User:alice", "User:bob"].map { name in
            let member = TestConsumer(coordinator, name)
            (member.topics, member.expression, member.client.principal) = ([], "t.*", name)
            member.join()
            return member
        }
        coordinator.settle(members)
        #expect(members.map(\.assignedTopics) == [["t", "t-secret"], ["t"]])
        coordinator.metadata.change { $0.hidden = ["User:alice": ["t-secret"]] }
        coordinator.settle(members)
        #expect(members.map(\.assignedTopics) == [["t"], ["t", "t-secret"]])
    }

    @Test func aGroupHasALimitedNumberOfExpressions() {
        var limits = GroupLimits()
        limits.expressionsMax = 1
        let coordinator = TestCoordinator.withTopic(limits: limits)
        let codes = [("a", "t"), ("b", "t"), ("c", "u")].map { id, expression in
            TestConsumer(coordinator, id).sendFull { $0.subscribedTopicRegex = expression }.value?.errorCode
        }
        #expect(codes == [ErrorCode.none, ErrorCode.none, .groupMaxSizeReached])
    }

    @Test func aMemberMayReplaceItsOwnExpressionAtTheLimit() {
        var limits = GroupLimits()
        limits.expressionsMax = 1
        let a = TestConsumer(TestCoordinator.withTopic(limits: limits), "a")
        for expression in ["t", "u"] { #expect(a.sendFull { $0.subscribedTopicRegex = expression }.value?.errorCode == ErrorCode.none) }
    }

    @Test func aMemberWithAnExpressionHearsOfNoNewerTargetWhileItRevokes() {
        let a = TestConsumer(coordinator, "a")
        (a.topics, a.expression) = ([], "t")
        a.join()
        for id in ["b", "c", "d"] {
            TestConsumer(coordinator, id).join()
            a.send()
        }
        #expect(a.partitions == [0, 1])
    }

    @Test func newPartitionsAndARecreatedTopicAreAssigned() throws {
        let a = coordinator.stableConsumers("a")[0]
        coordinator.metadata.change { $0.topics["t"]?.partitionCount = 5 }
        a.send()
        #expect(a.epoch == 3 && a.partitions == [0, 1, 2, 3, 4])
        #expect(coordinator.consumerGroup?.history.last?.causes == [RebalanceCause(.topicsChanged, detail: "t")])
        coordinator.metadata.create("t", partitions: 1)
        coordinator.settle([a])
        let id = try #require(coordinator.metadata.catalog.topics["t"]?.id)
        #expect(a.assigned == [GroupTopicPartition(topic: id, partition: 0)])
    }

    @Test func aNewCoordinatorWithOlderMetadataTakesNothingAway() {
        let a = coordinator.stableConsumers("a")[0]
        let current = coordinator.metadata.catalog
        coordinator.metadata.catalog = TestCatalog()
        coordinator.changeLeader()
        a.sendFull()
        #expect(a.partitions == [0, 1, 2, 3])
        coordinator.metadata.catalog = current
        a.send()
        #expect(a.epoch == 2)
    }

    // KAFKA-20434
    @Test func anotherAssignorMakesANewTarget() {
        let a = coordinator.stableConsumers("a")[0]
        a.send { $0.serverAssignor = "uniform" }
        #expect(a.epoch == 3 && coordinator.consumerGroup?.assignor == "uniform")
        #expect(coordinator.consumerGroup?.history.last?.causes.map(\.kind) == [.assignorChanged])
    }

    @Test func membersGetThePartitionsInTheirRacks() {
        coordinator.metadata.change { ($0.racks, $0.placements["t"]) = (["east", "west"], [2, 1, 2, 1]) }
        let members = ["east", "west"].map { rack in
            let member = TestConsumer(coordinator, rack)
            (member.rack, member.assignor) = (rack, "uniform")
            member.join()
            return member
        }
        coordinator.settle(members)
        #expect(members.map(\.partitions) == [[1, 3], [0, 2]])
    }

    @Test func targetsKeepTheAssignmentInterval() {
        coordinator.metadata.change { $0.timing.assignmentInterval = .seconds(1) }
        _ = coordinator.stableConsumers("a")
        let b = TestConsumer(coordinator, "b")
        b.join()
        #expect(b.epoch == 2)
        coordinator.advance(.seconds(1))
        b.send()
        #expect(b.epoch == 3)
    }

    @Test func aTopicIsUnsubscribedBeforeTheNextTarget() throws {
        coordinator.metadata.change { $0.timing.assignmentInterval = .seconds(10) }
        coordinator.stableConsumers("a")[0].send { $0.subscribedTopicNames = [] }
        let group = try #require(coordinator.consumerGroup)
        #expect(!group.hasCurrentTarget && !group.subscription.includes("t"))
    }

    @Test func aBurstOfJoinsSharesItsAssignments() {
        coordinator.comparesImages = false
        let members = (100..<200).map { TestConsumer(coordinator, "m\($0)") }
        for member in members { member.join() }
        coordinator.advance(.milliseconds(2))
        #expect(coordinator.consumerGroup?.assignmentEpoch == 101)
        #expect(coordinator.consumerGroup?.history.suffix(2).map(\.members) == [65, 100])
    }

    @Test func aLargeGroupIsAssignedOnAWorkerWhileItsJoinWaits() {
        let coordinator = TestCoordinator.withTopic(partitions: 5000)
        let a = TestConsumer(coordinator, "a")
        let join = a.join()
        #expect(join.isOpen && coordinator.jobs.count == 1 && coordinator.describeConsumerGroup().groupState == "Assigning")
        coordinator.runJobs()
        #expect(a.epoch == 2 && a.assigned.count == 5000)
    }

    @Test func aResultForAnOldEpochIsDropped() {
        let coordinator = TestCoordinator.withTopic(limits: Self.onWorker)
        let (a, b) = (TestConsumer(coordinator, "a"), TestConsumer(coordinator, "b"))
        a.join()
        b.join()
        #expect(coordinator.jobs.count == 1)
        coordinator.runJobs()
        #expect(coordinator.consumerGroup?.assignmentEpoch == 1)
        coordinator.runJobs()
        #expect(b.partitions == [2, 3])
    }

    @Test func aResultWithAReplacedMembersIDIsDropped() {
        let coordinator = TestCoordinator.withTopic(limits: Self.onWorker)
        let (a, successor) = (TestConsumer(coordinator, "a", instance: "i"), TestConsumer(coordinator, "b", instance: "i"))
        a.join()
        a.leave(epoch: -2)
        successor.join()
        coordinator.runJobs()
        coordinator.runJobs()
        #expect(successor.partitions == [0, 1, 2, 3])
    }

    @Test func constantJoinsDoNotKeepAGroupWithoutAnAssignment() {
        let coordinator = TestCoordinator.withTopic(limits: Self.onWorker)
        let members = (0..<5).map { TestConsumer(coordinator, "m\($0)") }
        members[0].join()
        for member in members.dropFirst() {
            member.join()
            coordinator.runJobs()
        }
        #expect(members[0].partitions == [0] && coordinator.consumerGroup?.hasCurrentTarget == false)
        coordinator.runJobs()
        #expect(coordinator.consumerGroup?.hasCurrentTarget == true)
    }

    @Test func aResultThatOutlivesItsLeadershipIsIgnored() {
        let coordinator = TestCoordinator.withTopic(limits: Self.onWorker)
        let a = TestConsumer(coordinator, "a")
        let join = a.join()
        coordinator.logic.resign(.outcomeUnknown)
        coordinator.logic.lead(coordinator.committed, at: coordinator.now, in: TestCluster())
        coordinator.runJobs()
        #expect(!join.isOpen && join.value == nil && coordinator.consumerGroup?.assignmentEpoch == 1)
        a.join()
        coordinator.runJobs()
        #expect(a.partitions == [0, 1, 2, 3])
    }

    // MARK: - Held heartbeats

    @Test func aHoldEndsWithinTheIntervalThatTheClientKnows() {
        let a = TestConsumer(coordinator, "a", traits: .toleratesShortIntervals)
        #expect(a.join().value?.heartbeatIntervalMs == 300)
        let held = a.acknowledge()
        coordinator.advance(.milliseconds(199))
        #expect(held.isOpen)
        coordinator.advance(.milliseconds(71))
        #expect(held.value?.heartbeatIntervalMs == 300 && held.value?.assignment == nil)
    }

    @Test func heldMembersHearOfAJoinAndALeaveWithoutDelay() {
        let a = coordinator.stableConsumers("a", traits: .toleratesShortIntervals)[0]
        let b = TestConsumer(coordinator, "b", traits: .toleratesShortIntervals)
        a.send()
        b.join()
        let held = b.acknowledge()
        coordinator.advance(.zero)
        #expect(a.partitions == [0, 1] && held.isOpen)
        a.acknowledge()
        coordinator.advance(.zero)
        #expect(b.partitions == [2, 3])
        b.acknowledge()
        a.leave()
        coordinator.advance(.zero)
        #expect(b.partitions == [0, 1, 2, 3])
    }

    @Test func aMemberThatOwesAnAcknowledgementIsNotHeld() {
        let a = TestConsumer(coordinator, "a", traits: .toleratesShortIntervals)
        a.join()
        #expect(!a.send().isOpen && a.acknowledge().isOpen)
        TestConsumer(coordinator, "b").join()
        coordinator.advance(.zero)
        #expect(a.partitions == [0, 1] && !a.send().isOpen)
    }

    @Test func aReleasedHeartbeatKeepsTheEpochOfTheCommitBehindIt() {
        let a = coordinator.stableConsumers("a", traits: .toleratesShortIntervals)[0]
        let held = a.send()
        TestConsumer(coordinator, "b").sendFull { $0.subscribedTopicNames = ["other"] }
        coordinator.perform { $0.releaseHeartbeat(of: "a", in: "g", &$1) }
        #expect(held.value?.memberEpoch == 2)
    }

    // MARK: - Closed connections

    @Test(arguments: [(true, 3), (false, 12)]) func aDisconnectedMemberIsReplacedEarly(isGone: Bool, seconds: Int) {
        let members = coordinator.stableConsumers("a", "b", traits: .toleratesShortIntervals)
        members[0].sendFull()
        members[0].disconnect(isGone: isGone)
        coordinator.advance(.seconds(seconds) - .milliseconds(100))
        members[1].send()
        #expect(members[1].partitions == [2, 3])
        coordinator.advance(.milliseconds(100))
        #expect(members[1].partitions == [0, 1, 2, 3])
        #expect(coordinator.consumerGroup?.history.last?.causes.map(\.kind) == [.disconnected])
    }

    @Test(arguments: ["together", "proxied", "no witness"]) func aCloseWithoutGoodEvidenceLeavesTheSessionAlone(doubt: String) {
        let members = coordinator.stableConsumers("a", "b", "c")
        members[0].close(isProxied: doubt == "proxied")
        for member in members.prefix(doubt == "together" ? 2 : 1) { member.disconnect(isGone: true) }
        for _ in 0..<44 {
            coordinator.advance(.seconds(1))
            if doubt != "no witness" { members[2].send() }
        }
        #expect(coordinator.consumerGroup?.members.count == 3)
        coordinator.advance(.seconds(2))
        #expect(coordinator.consumerGroup?.members["a"] == nil)
    }

    @Test func aMemberThatReconnectsKeepsItsPlace() {
        let a = coordinator.stableConsumers("a")[0]
        let old = TestConsumer(coordinator, "a")
        a.disconnect(isGone: false)
        // Another process with the same client id and host says nothing about the member.
        let twin = TestConsumer(coordinator, "b")
        twin.client.clientID = a.client.clientID
        twin.sendFull { $0.subscribedTopicNames = [] }
        coordinator.advance(.seconds(10))
        a.reconnect()
        a.sendFull()
        old.disconnect(isGone: true)
        coordinator.advance(.seconds(30))
        #expect(a.send().value?.errorCode == ErrorCode.none && a.epoch == 2)
    }

    // MARK: - Memory

    @Test func memoryIsCountedLimitedAndGivenBack() {
        let coordinator = TestCoordinator.withTopic(bytesMax: 40_000)
        let members = (0..<40).map { TestConsumer(coordinator, "m\($0)") }
        let admitted = members.filter { $0.join().value?.errorCode == ErrorCode.none }
        #expect((2..<40).contains(admitted.count) && members[39].join().value?.errorCode == .coordinatorLoadInProgress)
        coordinator.settle(admitted)
        let counted = coordinator.logic.state.memory.shard["g"]
        coordinator.changeLeader()
        #expect(coordinator.logic.state.memory.shard["g"] == counted && admitted[0].sendFull().value?.errorCode == ErrorCode.none)
        for member in admitted { member.leave() }
        coordinator.perform { $0.delete("g", reply: { _ in }, &$1) }
        #expect(coordinator.logic.state.memory.shard["g"] == nil)
    }

    @Test(.slow) func tenThousandMembersAreCountedAsLessThanSixtyMegabytes() throws {
        var group = ConsumerMembership(epoch: 2, emptySince: nil, history: [])
        let names = (0..<100).map { Name("orders.payments.accepted-\($0)") }
        var info = ConsumerMemberInfo(clientID: "billing-service-consumer", subscription: TopicSubscription(names: names, pattern: nil))
        info.clientHost = "/10.0.0.1"
        for number in 0..<Int32(10_000) {
            let target = (0..<10).map { GroupTopicPartition(topic: KafkaUUID(high: 1, low: 2), partition: number * 10 + $0) }
            let progress = Reconciliation<GroupTopicPartition>(epoch: 2, assigned: target.map { .init(item: $0, since: 2) })
            group.insert(ConsumerMember(id: "member-\(number)", info: info, progress: progress, target: target))
        }
        #expect(group.isStable && group.index.subscriptions.count == 1)
        #expect(GroupMembership.consumer(group).membersFootprint < 60_000_000)
    }
}
