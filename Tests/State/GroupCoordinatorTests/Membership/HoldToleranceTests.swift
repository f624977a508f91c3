import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// Members whose request timeout is shorter than the hold of a heartbeat.
@Suite struct HoldToleranceTests {
    private let coordinator = TestCoordinator.withTopic()

    private func classicMembers() -> [TestMember] {
        let members = (1...2).map { TestMember(coordinator, client: "c\($0)", connection: UInt64($0)) }
        for member in members { member.client.traits.insert(.toleratesHeldHeartbeats) }
        coordinator.stable(members)
        return members
    }

    private func isHeld(_ member: TestMember) -> Bool { member.heartbeat(holdFor: .seconds(3)).isOpen }

    /// - Parameter isCloseSeen: whether the coordinator learns of the close before the member is back.
    @Test(arguments: [50, 100, 250, 600, 1500, 2800], [true, false])
    func aClassicMemberThatHangsUpIsNeverHeldAgainAndKeepsItsGeneration(timeout: Int, isCloseSeen: Bool) {
        let members = classicMembers()
        let (impatient, other) = (members[0], members[1])
        let held = impatient.heartbeat(holdFor: .seconds(3))
        coordinator.advance(.milliseconds(timeout))
        #expect(held.isOpen)
        if isCloseSeen { impatient.disconnect() }
        impatient.client.connection = ConnectionID(core: 0, serial: 99)
        for _ in 0..<20 {
            #expect(impatient.heartbeat(holdFor: .seconds(3)).value?.errorCode == ErrorCode.none)
            #expect(isHeld(other))
            coordinator.advance(.seconds(3))
        }
        #expect(coordinator.group("g")?.history.count == 1)

        let joins = members.map { $0.sendJoin() }
        for (member, join) in zip(members, joins) { #expect(member.enter(join)) }
        coordinator.assign(members)
        #expect(!isHeld(impatient), "a rebalance does not change its timeout")
    }

    private func hangUp(_ member: TestMember) {
        #expect(isHeld(member))
        member.client.connection = ConnectionID(core: 0, serial: 99)
        #expect(!isHeld(member))
    }

    private var loggedHangUps: [GroupRecord] { coordinator.log.filter { if case .holdAbandoned = $0.change { true } else { false } } }

    @Test func noLaterCoordinatorHoldsAClassicMemberThatHasHungUp() throws {
        let members = classicMembers()
        hangUp(members[0])
        for _ in 0..<3 {
            coordinator.changeLeader()
            #expect(members[0].commitRefusal() == nil)
            #expect(coordinator.logic.classic.table.live["g"]?.members[members[0].id]?.hearsAtOnce == false)
            #expect(!isHeld(members[0]) && isHeld(members[1]))
        }
        #expect(loggedHangUps == [GroupRecord(group: "g", .holdAbandoned(member: members[0].id))])
        #expect(try loggedHangUps.map { try GroupRecord(encoded: $0.encoded) } == loggedHangUps)
        #expect(try GroupsImage(encoded: coordinator.committed.encoded).impatient.contains(members[0].id, of: "g"))

        coordinator.advance(.seconds(600))
        #expect(coordinator.committed.impatient == ImpatientMembers(), "the members have expired")
    }

    @Test(arguments: [true, false]) func noLaterCoordinatorHoldsAConsumerThatHasTimedOut(keepsConnection: Bool) {
        let member = coordinator.stableConsumers("a", traits: .toleratesShortIntervals)[0]
        #expect(member.send().isOpen)
        if keepsConnection { member.client.hasRepeatedHeartbeat = true } else { member.reconnect() }
        #expect(!member.acknowledge().isOpen)
        coordinator.changeLeader()
        member.client.hasRepeatedHeartbeat = false
        for _ in 0..<20 {
            #expect(member.acknowledge().value?.errorCode == ErrorCode.none)
            coordinator.advance(.milliseconds(300))
        }
        #expect(loggedHangUps.count == 1)

        coordinator.advance(.seconds(600))
        #expect(coordinator.committed.impatient == ImpatientMembers(), "the member has expired")
    }

    @Test func aCloseBetweenHoldsChangesNothing() {
        let member = classicMembers()[0]
        #expect(isHeld(member))
        coordinator.perform { $0.releaseHeartbeat(of: member.id, in: "g", &$1) }
        #expect(member.commitRefusal() == nil)
        member.disconnect()
        coordinator.advance(.seconds(3))
        member.client.connection = ConnectionID(core: 0, serial: 99)
        #expect(isHeld(member))
    }

    /// A transaction's offsets come on the producer's connection.
    @Test(arguments: [false, true]) func aCommitOnAnotherConnectionNeitherIsNorHidesAHangUp(hangsUp: Bool) {
        let member = classicMembers()[0]
        let own = member.client.connection
        #expect(isHeld(member))
        member.client.connection = ConnectionID(core: 0, serial: 50)
        #expect(member.commitRefusal() == nil)
        member.client.connection = own
        if hangsUp {
            member.disconnect()
            member.client.connection = ConnectionID(core: 0, serial: 99)
        }
        coordinator.advance(.seconds(3))
        #expect(isHeld(member) == !hangsUp)
    }

    @Test func aMemberThatIsNoLongerHeldLearnsOfADeathDuringTheGracePeriod() {
        let members = classicMembers()
        #expect(isHeld(members[0]))
        members[0].client.connection = ConnectionID(core: 0, serial: 99)
        #expect(!isHeld(members[0]))
        members[1].disconnect(isGone: true)
        coordinator.advance(.milliseconds(10))
        #expect(members[0].beat() == .rebalanceInProgress)
    }

    @Test(arguments: [(50, true), (50, false), (100, true), (190, true), (190, false)])
    func aConsumerThatHangsUpIsNeverHeldAgainAndKeepsItsPartitions(hangUp: (timeout: Int, isSeen: Bool)) {
        let member = coordinator.stableConsumers("a", traits: .toleratesShortIntervals)[0]
        let (epoch, held) = (member.epoch, member.send())
        coordinator.advance(.milliseconds(hangUp.timeout))
        #expect(held.isOpen)
        if hangUp.isSeen { member.disconnect(isGone: false) }
        member.reconnect()
        for _ in 0..<60 {
            #expect(member.acknowledge().value?.errorCode == ErrorCode.none)
            coordinator.advance(.milliseconds(300))
        }
        #expect(member.epoch == epoch && member.partitions == [0, 1, 2, 3])
    }

    @Test func aConsumerThatHangsUpWhileJoiningGetsItsPartitions() {
        let owner = coordinator.stableConsumers("a")[0]
        let newcomer = TestConsumer(coordinator, "b", traits: .toleratesShortIntervals)
        newcomer.join()
        #expect(newcomer.acknowledge().isOpen)
        newcomer.isDeaf = true
        coordinator.advance(.milliseconds(50))
        newcomer.disconnect(isGone: false)
        coordinator.perform { $0.releaseHeartbeat(of: "b", in: "g", &$1) }
        newcomer.isDeaf = false
        newcomer.reconnect()
        #expect(!newcomer.join().isOpen)
        coordinator.settle([owner, newcomer])
        #expect(newcomer.partitions == [2, 3] && !newcomer.send().isOpen)
    }
}
