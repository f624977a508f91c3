import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

struct ConsumerMembershipTests {
    private let coordinator = TestCoordinator.withTopic()

    @Test func theFirstMemberGetsEverythingInItsJoin() {
        let a = TestConsumer(coordinator, "a")
        #expect(a.join().value?.heartbeatIntervalMs == 5000)
        #expect(a.epoch == 2 && a.partitions == [0, 1, 2, 3])
        #expect(coordinator.describeConsumerGroup().groupState == "Stable")
        let records = coordinator.log.count
        #expect(a.send().value?.assignment == nil)
        #expect(coordinator.log.count == records && !coordinator.confirmedLeadership)
        #expect(a.sendFull().value?.assignment != nil)
    }

    @Test func aPartitionMovesOnlyAfterItsOwnerHasRevokedIt() {
        let coordinator = TestCoordinator.withTopic()
        let (a, b) = (coordinator.stableConsumers("a")[0], TestConsumer(coordinator, "b"))
        b.join()
        a.send()
        #expect(a.epoch == 2 && a.partitions == [0, 1])
        b.send()
        #expect(b.partitions.isEmpty)
        a.acknowledge()
        b.send()
        #expect(a.epoch == 3 && b.epoch == 3)
        #expect(b.partitions == [2, 3])
    }

    @Test func theNextOwnerHasAHigherEpoch() {
        let members = TestCoordinator.withTopic().stableConsumers("a", "b")
        members[0].leave()
        members[1].send()
        #expect(members[1].partitions == [0, 1, 2, 3])
        #expect(members[1].epoch == 4)
    }

    @Test func invalidRequestsCreateNoGroup() {
        let a = TestConsumer(coordinator, "a")
        let changes: [(ErrorCode, (inout ConsumerGroupHeartbeatRequest) -> Void)] = [
            (.invalidRequest, { $0.groupId = " " }), (.invalidRequest, { $0.memberId = "" }), (.invalidRequest, { $0.instanceId = "" }),
            (.invalidRequest, { $0.rackId = "" }), (.invalidRequest, { $0.rebalanceTimeoutMs = -1 }),
            (.invalidRequest, { $0.topicPartitions = nil }), (.invalidRequest, { $0.subscribedTopicNames = nil }),
            (.invalidRequest, { $0.memberEpoch = -2 }), (.invalidRequest, { $0.memberEpoch = -3 }),
            (.unsupportedAssignor, { $0.serverAssignor = "sticky" }), (.invalidRegularExpression, { $0.subscribedTopicRegex = "(" }),
            (.unknownMemberId, { $0.memberEpoch = 5 }), (.groupIdNotFound, { $0.memberEpoch = -1 }),
        ]
        for (code, change) in changes { #expect(a.sendFull(change).value?.errorCode == code) }
        #expect(coordinator.log.isEmpty)
    }

    @Test func inVersionZeroTheCoordinatorMakesTheMemberID() throws {
        let id = try #require(TestConsumer(coordinator, "").sendFull(version: 0).value?.memberId)
        #expect(!id.isEmpty && coordinator.consumerGroup?.members[id] != nil)
    }

    // KAFKA-19233
    @Test func aFencedMemberStaysAndMayJoinAgainAnyNumberOfTimes() {
        let a = coordinator.stableConsumers("a", "b")[0]
        #expect(a.send { $0.memberEpoch = 9 }.value?.errorCode == .fencedMemberEpoch)
        let records = coordinator.log.count
        for _ in 0..<3 { #expect(a.join().value?.errorCode == ErrorCode.none) }
        #expect(a.epoch == 3 && a.partitions == [0, 1] && coordinator.log.count == records)
    }

    @Test func aLostEpochIsRepeatedToARequestWithoutPartitions() {
        let members = coordinator.stableConsumers("a", "b")
        let a = members[0]
        members[1].leave()
        a.isDeaf = true
        a.send()
        // The group moves on meanwhile. The member must still get the step that it has missed first.
        TestConsumer(coordinator, "c").join()
        a.send()
        a.isDeaf = false
        #expect(a.send().value?.errorCode == ErrorCode.none)
        #expect(a.epoch == 4 && a.partitions == [0, 1, 2, 3])
    }

    @Test(arguments: [false, true]) func aLostRevocationIsRepeatedOnANewConnection(changesLeader: Bool) {
        let a = coordinator.stableConsumers("a")[0]
        TestConsumer(coordinator, "b").join()
        a.isDeaf = true
        a.send()
        a.isDeaf = false
        if changesLeader { coordinator.changeLeader() }
        a.reconnect()
        a.send()
        #expect(a.partitions == [0, 1])
    }

    @Test(arguments: [false, true]) func onlyALibraryMustAcknowledgeBeforeItsStepOnANewConnection(isLibrary: Bool) {
        let a = TestConsumer(coordinator, "a")
        a.client.reusesConnections = isLibrary
        a.join()
        TestConsumer(coordinator, "b").join()
        a.reconnect()
        a.send()
        #expect(a.partitions.count == (isLibrary ? 4 : 2))
    }

    @Test func aRepeatedAcknowledgementGetsTheGainThatWasLost() {
        let (a, b) = (coordinator.stableConsumers("a")[0], TestConsumer(coordinator, "b"))
        b.join()
        coordinator.settle([a])
        b.isDeaf = true
        b.acknowledge()
        b.isDeaf = false
        b.reconnect()
        b.acknowledge()
        #expect(b.partitions == [2, 3])
    }

    @Test func aJoinThatWasOvertakenOnAnOlderConnectionFreesNothing() {
        let (a, b) = (TestConsumer(coordinator, "a"), TestConsumer(coordinator, "b"))
        let late = TestConsumer(coordinator, "a")
        a.reconnect()
        a.join()
        b.join()
        late.join()
        b.send()
        #expect(a.partitions == [0, 1, 2, 3] && b.partitions.isEmpty)
    }

    @Test func aSilentMemberIsRemovedWhenItsSessionEnds() {
        let members = coordinator.stableConsumers("a", "b")
        coordinator.advance(.seconds(44))
        members[1].send()
        #expect(members[1].partitions == [2, 3])
        coordinator.advance(.seconds(2))
        members[1].send()
        #expect(members[1].partitions == [0, 1, 2, 3])
        #expect(members[0].send().value?.errorCode == .unknownMemberId)
        #expect(coordinator.consumerGroup?.history.last?.causes.map(\.kind) == [.sessionExpired])
    }

    @Test(arguments: [false, true]) func aMemberThatDoesNotRevokeInTimeIsRemoved(changesLeader: Bool) {
        let (a, b) = (coordinator.stableConsumers("a")[0], TestConsumer(coordinator, "b"))
        b.join()
        a.send()
        if changesLeader { coordinator.changeLeader() }
        coordinator.advance(.seconds(29))
        #expect(a.send().value?.errorCode == ErrorCode.none)
        coordinator.advance(.seconds(2))
        #expect(a.send().value?.errorCode == .unknownMemberId)
        b.sendFull()
        #expect(b.partitions == [0, 1, 2, 3])
        #expect(coordinator.consumerGroup?.history.last?.causes.map(\.kind) == [.notRevoked])
    }

    @Test func aNewCoordinatorKeepsEveryOwnerAndEpoch() {
        let (a, b) = (coordinator.stableConsumers("a")[0], TestConsumer(coordinator, "b"))
        b.join()
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(30))
        b.sendFull()
        #expect(b.epoch == 3 && b.partitions.isEmpty)
        coordinator.advance(.seconds(30))
        #expect(a.commit([3]) == ErrorCode.none)
        coordinator.settle([a, b])
        #expect(a.partitions == [0, 1] && b.partitions == [2, 3])
    }

    @Test(arguments: [false, true]) func afterTheFirstMemberReachesANewCoordinatorTheOthersHaveOneSessionTimeout(isNewcomer: Bool) {
        let members = coordinator.stableConsumers("a", "dead")
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(2))
        if isNewcomer { TestConsumer(coordinator, "new").join() } else { members[0].acknowledge() }
        coordinator.advance(.seconds(44))
        #expect(members[0].acknowledge().value?.errorCode == ErrorCode.none && coordinator.consumerGroup?.members["dead"] != nil)
        coordinator.advance(.seconds(1))
        coordinator.settle([members[0]])
        #expect(members[0].partitions == [0, 1, 2, 3])
    }

    // KAFKA-20442
    @Test func anEmptiedGroupHasACurrentTargetAndCountsOn() {
        let a = coordinator.stableConsumers("a")[0]
        a.leave()
        let described = coordinator.describeConsumerGroup()
        #expect(described.groupState == "Empty" && described.groupEpoch == 3 && described.assignmentEpoch == 3)
        #expect(a.leave() == .unknownMemberId)
        a.join()
        #expect(a.epoch == 4)
    }

    // KAFKA-19431
    @Test func anUnsubscribedTopicIsTakenAwayAtOnceEvenWhileTheTargetIsOutdated() {
        coordinator.metadata.create("u", partitions: 2)
        let a = TestConsumer(coordinator, "a")
        a.topics = ["t", "u"]
        a.join()
        coordinator.metadata.change { $0.timing.assignmentInterval = .seconds(10) }
        TestConsumer(coordinator, "b").join()
        a.send()
        #expect(a.assignedTopics == ["t", "u"] && coordinator.consumerGroup?.members["a"]?.progress.revoking.count == 2)
        a.send { $0.subscribedTopicNames = ["t"] }
        #expect(a.assignedTopics == ["t"] && coordinator.describeConsumerGroup().groupState == "Assigning")
    }

    // KAFKA-20431
    @Test func partitionsThatAreBeingRevokedAreDescribedAndExplained() throws {
        let a = coordinator.stableConsumers("a")[0]
        let b = TestConsumer(coordinator, "b")
        b.join()
        a.send()
        let member = try #require(coordinator.describeConsumerGroup().members.first)
        #expect(member.assignment.topicPartitions.map(\.partitions) == [[0, 1, 2, 3]])
        #expect(member.targetAssignment.topicPartitions.map(\.partitions) == [[0, 1]])
        func explained() -> DescribeGroupsResponse.Rebalance? {
            let response = Answer<DescribeGroupsResponse.DescribedGroup>()
            coordinator.perform { $0.describeExplained("g", version: 6, reply: response.reply, &$1) }
            return response.value?.rebalances.last
        }
        #expect(explained()?.waitsFor == ["a"] && explained()?.causes.map(\.memberId) == ["b"] && explained()?.syncMs == -1)
        coordinator.advance(.milliseconds(70))
        coordinator.settle([a, b])
        #expect(explained()?.waitsFor == [] && explained()?.syncMs == 70 && explained()?.lastToJoin == "b")
        #expect(coordinator.describe("g").errorCode == .groupIdNotFound)
        #expect(coordinator.logic.report(coordinator.committed).tallies["g"]?.rebalances == [.memberJoined: 2])
    }

    @Test func groupsAreListedByTypeAndState() {
        _ = coordinator.stableConsumers("a")
        TestConsumer(coordinator, "b").join()
        func list(_ states: [String], _ types: [String]) -> [String] {
            let response = Answer<[ListGroupsResponse.ListedGroup]>()
            coordinator.perform { $0.list(states: states, types: types, reply: response.reply, &$1) }
            return (response.value ?? []).map(\.groupId)
        }
        #expect(list(["reconciling"], ["Consumer"]) == ["g"] && list(["stable"], []) == [] && list([], ["classic"]) == [])
    }

    // MARK: - Offsets

    @Test func anOldEpochMayCommitOnlyWhatItHasHeldSince() {
        let coordinator = TestCoordinator.withTopic()
        let members = coordinator.stableConsumers("a", "b")
        let a = members[0]
        members[1].leave()
        a.send()
        #expect(a.epoch == 4 && a.commit([0, 1], epoch: 2) == ErrorCode.none && a.commit([2]) == ErrorCode.none)
        #expect(a.commit([1, 2], epoch: 3) == .staleMemberEpoch)
        #expect(a.commit([0], epoch: 5) == .staleMemberEpoch && a.commit([0], version: 8) == .unsupportedVersion)
        #expect(members[1].commit([2]) == .unknownMemberId && coordinator.commit([0], member: "", epoch: -1) == .unknownMemberId)
        a.leave()
        #expect(coordinator.commit([0], member: "", epoch: -1) == ErrorCode.none)
    }

    @Test func transactionalCommitsAndFetchesAreFencedByTheMemberEpoch() {
        let a = coordinator.stableConsumers("a", "b")[0]
        let memberships = coordinator.logic.offsets.memberships
        func commit(_ member: String, _ epoch: Int32, _ partition: Int32) -> ErrorCode? {
            let committer = Committer(member: member, instance: nil, generation: epoch, client: a.client)
            return memberships.validateTransactionalCommit(to: "g", by: committer, at: coordinator.now) {
                [GroupPartition(topic: "t", partition: partition)]
            }
        }
        #expect(commit("a", 2, 0) == nil && commit("a", 2, 3) == .staleMemberEpoch && commit("", -1, 3) == nil)
        #expect(memberships.validateFetch(from: "g", member: "a", epoch: 3) == nil)
        #expect(memberships.validateFetch(from: "g", member: nil, epoch: -1) == nil)
        #expect(memberships.validateFetch(from: "g", member: "a", epoch: 1) == .staleMemberEpoch)
        #expect(memberships.validateFetch(from: "g", member: "x", epoch: 3) == .unknownMemberId)
    }

    @Test func offsetsOfSubscribedTopicsExpireOnlyAfterTheLastMemberHasLeft() {
        coordinator.logic.settings.offsetsRetentionMilliseconds = 60_000
        coordinator.metadata.change { $0.timing.sessionTimeout = .seconds(10_000) }
        let a = TestConsumer(coordinator, "a")
        (a.topics, a.expression) = ([], "t|u")
        a.join()
        #expect(a.commit([0]) == ErrorCode.none)
        coordinator.advance(.seconds(2000))
        #expect(coordinator.committed.groups["g"]?.offsets.count == 1)
        a.leave()
        coordinator.advance(.seconds(2000))
        #expect(coordinator.committed.groups["g"] == nil)
    }

    // MARK: - Static members

    // KAFKA-20601
    @Test func aStaticMemberReturnsToAFullGroupAndDisturbsNobody() {
        coordinator.metadata.change { $0.settings.membersMax = 2 }
        let a = coordinator.stableConsumers("a", "b", isStatic: true)[0]
        let successor = TestConsumer(coordinator, "c", instance: "i-a")
        #expect(TestConsumer(coordinator, "d").join().value?.errorCode == .groupMaxSizeReached)
        #expect(successor.join().value?.errorCode == .coordinatorLoadInProgress)
        coordinator.advance(.seconds(1))
        a.send()
        #expect(successor.join().value?.errorCode == .unreleasedInstanceId)
        a.leave(epoch: -2)
        #expect(coordinator.describeConsumerGroup().members.map(\.memberEpoch) == [-2, 3])
        successor.join()
        #expect(successor.epoch == 3 && successor.partitions == [0, 1] && coordinator.consumerGroup?.isStable == true)
        #expect(a.leave() == .fencedInstanceId)
    }

    @Test func aFencedStaticMemberJoinsAgainWithItsOwnIDs() {
        let a = coordinator.stableConsumers("a", isStatic: true)[0]
        #expect(a.join().value?.errorCode == ErrorCode.none && a.partitions == [0, 1, 2, 3])
    }

    // KAFKA-20747
    @Test func aMemberThatChangesItsInstanceIDReleasesTheOldOne() {
        let a = coordinator.stableConsumers("a", isStatic: true)[0]
        a.instance = "other"
        a.join()
        #expect(TestConsumer(coordinator, "b", instance: "i-a").join().value?.errorCode == ErrorCode.none)
        #expect(coordinator.consumerGroup?.members.count == 2)
    }

    @Test func theRestartOfACrashedStaticMemberWaitsAndThenTakesOver() {
        let a = coordinator.stableConsumers("a", traits: .toleratesShortIntervals, isStatic: true)[0]
        let restarted = TestConsumer(coordinator, "b", instance: "i-a")
        a.sendFull()
        a.disconnect(isGone: true)
        #expect(restarted.join().value?.errorCode == .coordinatorLoadInProgress)
        coordinator.advance(.seconds(4))
        #expect(coordinator.consumerGroup?.members["a"] != nil)
        restarted.join()
        #expect(restarted.epoch == 2 && restarted.partitions == [0, 1, 2, 3])
    }

    @Test(arguments: [(true, 12), (false, 45)]) func anImmediateRestartOfAStaticMemberIsNeverFatal(isClosed: Bool, seconds: Int) {
        let a = coordinator.stableConsumers("a", isStatic: true)[0]
        let restarted = TestConsumer(coordinator, "b", instance: "i-a")
        if isClosed { a.close() }
        for _ in 0..<seconds {
            #expect(restarted.join().value?.errorCode == .coordinatorLoadInProgress)
            coordinator.advance(.seconds(1))
        }
        restarted.join()
        #expect(restarted.partitions == [0, 1, 2, 3])
    }
}
