import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

struct GroupMigrationTests {
    private let coordinator = TestCoordinator.withTopic()

    /// The only member of a stable classic group. It sorts after the consumers `a` and `b`.
    private func classicOwner(
        in coordinator: TestCoordinator, instance: String? = nil, protocolName: String = "range", userData: Bytes? = nil
    ) -> TestMember {
        let member = TestMember(coordinator, instance: instance)
        member.subscribe(protocolName: protocolName)
        let join = member.join()
        coordinator.advance(.seconds(1))
        member.enter(join)
        member.sync([member.id: TestMember.assignment([0, 1, 2, 3], userData: userData)])
        return member
    }

    /// A consumer group in which `a` has partitions 0 and 1, and a classic member 2 and 3.
    private func mixed() -> (consumer: TestConsumer, classic: TestMember) {
        let (classic, a) = (classicOwner(in: coordinator), TestConsumer(coordinator, "a"))
        a.join()
        classic.rejoin()
        coordinator.settle([a])
        return (a, classic)
    }

    @Test func anUpgradeKeepsOwnersOffsetsAndCommits() {
        let coordinator = TestCoordinator.withTopic()
        let (classic, a) = (classicOwner(in: coordinator), TestConsumer(coordinator, "a"))
        #expect(coordinator.commit([0], member: classic.id, epoch: 1, version: 7) == ErrorCode.none)
        let held = classic.heartbeat(holdFor: .seconds(2))
        a.join()
        #expect(a.epoch == 2 && a.partitions.isEmpty && held.value?.errorCode == .rebalanceInProgress)
        #expect(
            classic.beat() == .rebalanceInProgress && coordinator.commit([1], member: classic.id, epoch: 1, version: 7) == ErrorCode.none)
        #expect(classic.rejoin() == [2, 3] && classic.beat() == ErrorCode.none)
        a.send()
        #expect(a.partitions == [0, 1] && coordinator.committed.groups["g"]?.offsets.count == 2)
        #expect(coordinator.consumerGroup?.history.last?.causes.map(\.kind) == [.memberJoined, .protocolChanged])
    }

    @Test(arguments: [true, false]) func anUpgradeRemembersWhoHasHungUpOnAHeldHeartbeat(hangsUp: Bool) {
        let classic = classicOwner(in: coordinator)
        #expect(classic.heartbeat(holdFor: .seconds(2)).isOpen)
        if hangsUp { classic.client.connection = ConnectionID(core: 0, serial: 99) }
        #expect(classic.beat() == ErrorCode.none)
        TestConsumer(coordinator, "a").join()
        #expect(classic.rejoin() == [2, 3])
        #expect(classic.heartbeat(holdFor: .seconds(2)).isOpen == !hangsUp)
    }

    @Test func aCooperativeMemberRevokesInTwoRounds() {
        let (classic, a) = (classicOwner(in: coordinator), TestConsumer(coordinator, "a"))
        a.join()
        #expect(classic.rejoin(owning: [0, 1, 2, 3]) == [2, 3] && classic.generation == 1 && classic.beat() == .rebalanceInProgress)
        a.send()
        #expect(a.partitions.isEmpty)
        #expect(classic.rejoin(owning: [2, 3]) == [2, 3] && classic.generation == 2)
        a.send()
        #expect(a.partitions == [0, 1])
    }

    @Test func anUpgradeDuringARebalanceRespectsWhatMembersClaim() {
        let classic = classicOwner(in: coordinator)
        classic.subscribe(owning: [0, 1, 2, 3])
        classic.enter(classic.join())
        // A new coordinator knows no earlier assignment of a group that is completing a rebalance.
        coordinator.changeLeader()
        let newcomer = TestMember(coordinator, client: "d", connection: 2)
        newcomer.subscribe()
        let parked = newcomer.join()
        let a = TestConsumer(coordinator, "a")
        a.join()
        #expect(a.partitions.isEmpty && parked.value?.errorCode == .rebalanceInProgress)
        #expect(classic.sync().value?.errorCode == .rebalanceInProgress && newcomer.rejoin() == [])
    }

    @Test func anUpgradeWaitsUntilANewCoordinatorKnowsTheTopics() {
        _ = classicOwner(in: coordinator)
        coordinator.metadata.catalog = TestCatalog()
        coordinator.changeLeader()
        #expect(TestConsumer(coordinator, "a").join().value?.errorCode == .coordinatorLoadInProgress && coordinator.state("g") == "Stable")
    }

    @Test func someGroupsCannotBeUpgraded() {
        func refusal(_ prepare: (TestCoordinator) -> Void) -> ErrorCode? {
            let coordinator = TestCoordinator.withTopic()
            prepare(coordinator)
            let code = TestConsumer(coordinator, "a").join().value?.errorCode
            #expect((coordinator.consumerGroup == nil) == (code != ErrorCode.none))
            return code
        }
        #expect(refusal { $0.stable([TestMember($0)]) } == .groupIdNotFound)
        #expect(refusal { _ = classicOwner(in: $0, protocolName: "stream", userData: [1]) } == .groupIdNotFound)
        #expect(refusal { _ = classicOwner(in: $0, protocolName: "cooperative-sticky", userData: [1]) } == ErrorCode.none)
        for isEmpty in [false, true] {
            let code = refusal { coordinator in
                coordinator.metadata.change { $0.settings.allowsUpgrade = false }
                let member = classicOwner(in: coordinator)
                if isEmpty { member.leave() }
            }
            #expect(code == (isEmpty ? ErrorCode.none : .groupIdNotFound))
        }
    }

    @Test func aWaitingClassicMemberMustRejoinWhenItsPartitionsAreFree() {
        let (a, classic) = (coordinator.stableConsumers("a")[0], TestMember(coordinator))
        #expect(classic.rejoin() == [])
        let held = classic.heartbeat(holdFor: .seconds(2))
        a.send()
        #expect(held.isOpen)
        a.acknowledge()
        coordinator.advance(.zero)
        #expect(held.value?.errorCode == .rebalanceInProgress && classic.rejoin() == [2, 3])
    }

    @Test func aClassicMemberThatDoesNotSyncOrRejoinIsRemoved() {
        let (a, classic) = (coordinator.stableConsumers("a")[0], TestMember(coordinator))
        classic.rebalance = 2000
        classic.subscribe()
        classic.enter(classic.join())
        coordinator.advance(.seconds(2))
        #expect(classic.beat() == .unknownMemberId)
        classic.rejoin()
        coordinator.settle([a])
        #expect(classic.beat() == .rebalanceInProgress)
        coordinator.advance(.seconds(2))
        #expect(classic.beat() == .unknownMemberId)
    }

    @Test func aRemovedClassicMemberLearnsThatItsPartitionsAreLost() {
        let classic = mixed().classic
        classic.leave()
        classic.subscribe(owning: [2, 3])
        #expect(classic.join().value?.errorCode == .unknownMemberId)
        // A client that keeps its claims must still get in with a new id.
        classic.id = ""
        #expect(classic.join().value?.errorCode == ErrorCode.none)
    }

    // KAFKA-20640, KAFKA-20662
    @Test func aClassicMemberThatDoesNotFitIsRejected() {
        _ = coordinator.stableConsumers("a")
        let member = TestMember(coordinator)
        #expect(member.join().value?.errorCode == .inconsistentGroupProtocol)
        member.subscribe()
        coordinator.metadata.change { ($0.settings.allowsUpgrade, $0.settings.allowsDowngrade) = (false, false) }
        #expect(member.join().value?.errorCode == .inconsistentGroupProtocol)
    }

    @Test func aClassicMemberGetsItsIDBeforeItsSubscriptionIsRead() {
        _ = coordinator.stableConsumers("a")
        let member = TestMember(coordinator)
        member.protocols = [("range", [])]
        #expect(member.join().value?.errorCode == .inconsistentGroupProtocol && !member.id.isEmpty)
    }

    // KAFKA-19546
    @Test(arguments: [false, true]) func theGroupRebalancesAsAClassicGroupWhenTheLastConsumerLeaves(changesLeader: Bool) {
        let (a, classic) = mixed()
        #expect(a.commit([0]) == ErrorCode.none)
        let epoch = a.epoch
        a.leave()
        if changesLeader { coordinator.changeLeader() }
        #expect(coordinator.state("g") == "PreparingRebalance" && classic.beat() == .rebalanceInProgress)
        #expect(coordinator.commit([2], member: classic.id, epoch: classic.generation, version: 7) == ErrorCode.none)
        #expect(classic.enter(classic.join()) && classic.generation == 3 && coordinator.committed.groups["g"]?.offsets.count == 2)
        // Kafka's GROUP_ID_NOT_FOUND would be fatal to a member whose session has ended.
        #expect(a.send { $0.memberEpoch = epoch }.value?.errorCode == .unknownMemberId)
    }

    // KAFKA-20273
    @Test func aDowngradeWaitsForClassicMembersThatAreAtAnOlderEpoch() {
        let (classic, a) = (classicOwner(in: coordinator), TestConsumer(coordinator, "a"))
        a.join()
        a.leave()
        #expect(coordinator.consumerGroup != nil && classic.beat() == .rebalanceInProgress)
        #expect(coordinator.commit([0], member: classic.id, epoch: 1, version: 7) == ErrorCode.none)
        #expect(classic.rejoin() == [0, 1, 2, 3])
        #expect(coordinator.state("g") == "PreparingRebalance" && classic.beat() == .rebalanceInProgress)
    }

    @Test func aDowngradeDoesNotWaitForClassicMembersToGetTheirPartitions() {
        let (a, classic) = (coordinator.stableConsumers("a")[0], TestMember(coordinator))
        #expect(classic.rejoin() == [])
        a.leave()
        #expect(coordinator.state("g") == "PreparingRebalance" && classic.beat() == .rebalanceInProgress)
        #expect(classic.join().value?.leader == classic.id)
    }

    @Test func aDowngradeDoesNotWaitForTheNextTarget() {
        coordinator.metadata.change { $0.timing.assignmentInterval = .seconds(10) }
        let (a, classic) = (coordinator.stableConsumers("a")[0], TestMember(coordinator))
        #expect(classic.rejoin() == [] && coordinator.consumerGroup?.hasCurrentTarget == false)
        a.leave()
        #expect(coordinator.state("g") == "PreparingRebalance" && classic.beat() == .rebalanceInProgress)
        #expect(coordinator.commit([0], member: classic.id, epoch: classic.generation, version: 7) == ErrorCode.none)
    }

    @Test(arguments: [["t"], ["t", "u"]]) func aClassicSuccessorOfTheLastStaticConsumerBecomesTheGroupLeader(topics: [String]) {
        coordinator.stableConsumers("a", isStatic: true)[0].send { $0.serverAssignor = "uniform" }
        let successor = TestMember(coordinator, instance: "i-a")
        successor.subscribe(to: topics)
        successor.enter(successor.join())
        #expect(coordinator.state("g") == "PreparingRebalance" && successor.sync().value?.errorCode == .rebalanceInProgress)
        #expect(successor.beat() == .rebalanceInProgress)
        #expect(successor.join().value?.leader == successor.id)
    }

    @Test func aStaticConsumerReplacesItsClassicPredecessorAtOnce() {
        let (classic, a) = (classicOwner(in: coordinator, instance: "i"), TestConsumer(coordinator, "a", instance: "i"))
        a.join()
        #expect(a.partitions == [0, 1, 2, 3] && classic.beat() == .fencedInstanceId)
    }

    @Test func thePolicyCanKeepAGroupFromBecomingClassic() {
        coordinator.metadata.change { $0.settings.allowsDowngrade = false }
        let (a, classic) = mixed()
        a.leave()
        #expect(classic.beat() == .rebalanceInProgress && classic.rejoin() == [0, 1, 2, 3] && coordinator.consumerGroup?.isStable == true)
    }

    @Test func aGroupThatIsTooLargeForTheClassicProtocolStaysAConsumerGroup() {
        let a = coordinator.stableConsumers("a")[0]
        coordinator.logic.settings.membersMax = 1
        let members = [TestMember(coordinator, connection: 1), TestMember(coordinator, client: "d", connection: 2)]
        for member in members { member.rejoin() }
        a.leave()
        for _ in 0..<2 { for member in members { member.rejoin() } }
        #expect(coordinator.consumerGroup?.isStable == true && members.allSatisfy { $0.beat() == ErrorCode.none })
        members[0].leave()
        #expect(coordinator.state("g") == "PreparingRebalance")
    }

    @Test func anEmptyGroupChangesItsProtocolAndKeepsItsOffsets() {
        let a = coordinator.stableConsumers("a")[0]
        #expect(a.commit([0]) == ErrorCode.none)
        a.leave()
        let classic = classicOwner(in: coordinator)
        #expect(classic.generation == 1 && coordinator.state("g") == "Stable" && coordinator.committed.groups["g"]?.offsets.count == 1)
        #expect(coordinator.group("g")?.history.map(\.generation) == [1])
    }

    // KAFKA-20845
    @Test func classicMembersMustFitTheLogEntryOfADowngrade() {
        var limits = GroupLimits()
        limits.groupMetadataBytesMax = 40
        let coordinator = TestCoordinator.withTopic(limits: limits)
        _ = coordinator.stableConsumers("a")
        let codes = (1...2).map { number in
            let member = TestMember(coordinator, connection: UInt64(number))
            member.subscribe()
            return member.join().value?.errorCode
        }
        #expect(codes == [ErrorCode.none, .groupMaxSizeReached])
    }

    @Test func aRejectedUpgradeHasKafkasMessage() {
        let coordinator = TestCoordinator.withTopic()
        _ = classicOwner(in: coordinator, protocolName: "stream", userData: [1])
        let message = TestConsumer(coordinator, "a").join().value?.errorMessage
        #expect(message?.hasPrefix("Cannot upgrade classic group g to consumer group because an unsupported custom assignor") == true)
    }
}
