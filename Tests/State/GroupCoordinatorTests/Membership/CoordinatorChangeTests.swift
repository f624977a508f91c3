import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

@Suite struct CoordinatorChangeTests {
    let coordinator = TestCoordinator()

    private func members(_ count: Int, session: Int32 = 10_000) -> [TestMember] {
        (0..<count).map {
            let member = TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1))
            member.session = session
            return member
        }
    }

    @Test func aStableGroupStaysStable() {
        let all = members(3)
        coordinator.stable(all)
        coordinator.changeLeader()
        for _ in 0..<5 {
            coordinator.advance(.seconds(5))
            for member in all { #expect(member.beat() == ErrorCode.none && member.commitRefusal() == nil) }
        }
        #expect(all.map { $0.sync().value?.assignment.readableBytesView.map { $0 } } == [[1], [2], [3]])
        #expect(coordinator.group("g")?.generation == 1)
    }

    @Test func sessionTimeoutsRestart() {
        let all = members(2, session: 30_000)
        coordinator.stable(all)
        coordinator.advance(.seconds(29))
        coordinator.changeLeader()
        coordinator.advance(.milliseconds(29_900))
        #expect(all[0].beat() == ErrorCode.none)
        // The other died with the old coordinator.
        coordinator.advance(.milliseconds(200))
        #expect(all[0].beat() == .rebalanceInProgress)
    }

    /// The member sends a heartbeat now, and then one each second.
    /// - Returns: the seconds until it learns of a rebalance.
    private func secondsUntilRebalance(of member: TestMember) -> Int? {
        for second in 0..<100 {
            if member.beat() == .rebalanceInProgress { return second }
            coordinator.advance(.seconds(1))
        }
        return nil
    }

    /// A client may wait for an unresponsive node until two requests have timed out. Sarama retries a dead one until Metadata omits it.
    @Test(arguments: [(false, 21), (true, 64)]) func aGroupWaitsForItsFirstMemberBeyondTheSessionTimeout(isSilent: Bool, seconds: Int) {
        let all = members(2)
        coordinator.stable(all)
        coordinator.changeLeader(isSilent: isSilent)
        coordinator.advance(.seconds(seconds))
        #expect(all[0].beat() == ErrorCode.none)
        coordinator.advance(.seconds(1))
        #expect(all[0].beat() == .rebalanceInProgress && all[1].beat() == .unknownMemberId)
    }

    @Test(arguments: [false, true]) func afterTheFirstMemberReconnectsTheOthersHaveOneSessionTimeout(isSilent: Bool) {
        let all = members(2)
        coordinator.stable(all)
        coordinator.changeLeader(isSilent: isSilent)
        coordinator.advance(.seconds(2))
        #expect(secondsUntilRebalance(of: all[0]) == 10)
        #expect(all[1].beat() == .unknownMemberId)
    }

    @Test func aSecondMemberThatReconnectsGivesTheThirdNoMoreTime() {
        let all = members(3)
        coordinator.stable(all)
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(12))
        #expect(all[0].commitRefusal() == nil)
        coordinator.advance(.seconds(9))
        #expect(all[0].beat() == ErrorCode.none)
        #expect(secondsUntilRebalance(of: all[1]) == 1)
        #expect(all[0].beat() == .rebalanceInProgress && all[2].beat() == .unknownMemberId)
    }

    /// Members of kafka-python reconnect after one request timeout, or after two.
    @Test func aFirstMemberThatHasWaitedForARequestTimeoutDoesNotEndTheWait() {
        let all = members(3)
        coordinator.stable(all)
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(31))
        all[0].beat(every: .seconds(5), times: 7)
        #expect(secondsUntilRebalance(of: all[1]) == 4)
        #expect(all[0].beat() == .rebalanceInProgress && all[2].beat() == .unknownMemberId)
    }

    /// A Sarama member that commits finds its coordinator at once, and an idle one only after nearly its whole session timeout.
    @Test(arguments: [false, true]) func aSaramaMemberHas21SecondsEvenIfAnotherHasReconnected(hasDefaultClientID: Bool) {
        let all = members(2)
        if hasDefaultClientID { all[1].client.clientID = "sarama" } else { all[0].client.traits = [] }
        coordinator.stable(all)
        coordinator.changeLeader()
        #expect(secondsUntilRebalance(of: all[0]) == 22)
    }

    @Test func aMemberThatHasFoundItsCoordinatorHasItsOwnSessionTimeoutAgain() {
        let all = members(2)
        for member in all { member.client.traits = [] }
        coordinator.stable(all)
        coordinator.changeLeader()
        #expect(all[1].beat() == ErrorCode.none)
        #expect(secondsUntilRebalance(of: all[0]) == 10)
    }

    /// With Kafka, the failure of a node that is not the coordinator would cost these members nothing.
    @Test func onlyAnotherForwardedMemberEndsTheWaitForThoseOfAnUnresponsiveFormerCoordinator() {
        let all = members(3)
        coordinator.stable(all)
        for lost in all[1...] {
            coordinator.logic.formerCoordinatorLost(lost.client.connection, member: lost.id, of: "g", isSilent: true, at: coordinator.now)
        }
        all[0].beat(every: .seconds(5), times: 4)
        #expect(secondsUntilRebalance(of: all[1]) == 10)
        #expect(all[2].beat() == .unknownMemberId)
    }

    @Test func aRebalanceDoesNotWaitForMembersThatMayHaveDiedWithTheCoordinator() {
        let all = members(3)
        coordinator.stable(all)
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(18))
        #expect(all[0].beat() == ErrorCode.none && all[1].beat() == ErrorCode.none)
        let joins = all[..<2].map { $0.sendJoin() }
        coordinator.advance(.milliseconds(10))
        #expect(joins[0].value?.members.count == 2 && all[2].beat() == .unknownMemberId)
    }

    @Test func aMemberThatWaitsForAnAssignmentRetries() {
        let all = members(2)
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        let waiting = all[1].sync()
        coordinator.changeLeader()
        #expect(waiting.result != nil && waiting.value == nil)
        let again = all[1].sync()
        #expect(again.isOpen)
        #expect(all[0].sync([all[1].id: [2]]).value?.errorCode == ErrorCode.none)
        #expect(again.value?.assignment.readableBytesView.map { $0 } == [2])
    }

    @Test func aLeaderThatDiedWithTheCoordinatorIsDropped() {
        let all = members(2)
        for member in all { member.rebalance = 5000 }
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        coordinator.changeLeader()
        let waiting = all[1].sync()
        coordinator.advance(.milliseconds(5100))
        #expect(waiting.value?.errorCode == .rebalanceInProgress)
        all[1].enter(all[1].sendJoin())
        #expect(coordinator.assign([all[1]]) == [[1]])
    }

    @Test func aRebalanceUnderWayGoesOn() {
        let all = members(3)
        coordinator.stable(all)
        all[2].leave()
        let join = all[0].sendJoin()
        coordinator.changeLeader()
        #expect(join.result != nil)
        #expect(coordinator.state("g") == "PreparingRebalance")
        let again = all[..<2].map { $0.sendJoin() }
        for (member, join) in zip(all, again) { #expect(member.enter(join)) }
        #expect(coordinator.assign(Array(all[..<2])) == [[1], [2]])
        #expect(coordinator.group("g")?.history.last?.causes.map(\.kind) == [.coordinatorMoved])
    }

    @Test func aJoinThatWasNotLoggedIsForgotten() {
        let all = members(2)
        coordinator.stable([all[0]])
        let join = all[1].join()
        coordinator.changeLeader()
        #expect(join.result != nil && join.value == nil)
        #expect(all[0].beat() == ErrorCode.none && all[0].generation == 1)
        #expect(all[1].sendJoin().value?.errorCode == .unknownMemberId)
    }

    @Test func aMemberThatLeftStaysRemoved() {
        let all = members(2)
        coordinator.stable(all)
        all[1].leave()
        coordinator.changeLeader()
        #expect(all[1].beat() == .unknownMemberId)
        #expect(coordinator.group("g")?.members.count == 1)
    }

    @Test func everyParkedRequestFails() {
        let all = members(3)
        coordinator.stable(all)
        for member in all { _ = member.heartbeat() }
        coordinator.advance(.seconds(3))
        let beats = all.map { $0.heartbeat(holdFor: .seconds(2)) }
        coordinator.changeLeader()
        #expect(beats.allSatisfy { $0.result != nil && $0.value == nil })
    }
}
