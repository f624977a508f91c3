import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// KIP-345.
@Suite struct StaticMemberTests {
    let coordinator = TestCoordinator()

    private func member(_ instance: String, connection: UInt64 = 1) -> TestMember {
        TestMember(coordinator, client: "c", connection: connection, instance: instance)
    }

    @Test func aRestartInAStableGroupIsNoRebalance() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        #expect(coordinator.stable([a, b]) == [[1], [2]])
        let restarted = member("i2", connection: 3)
        let join = restarted.sendJoin()
        #expect(restarted.enter(join) && restarted.id != b.id && restarted.generation == a.generation)
        #expect(join.value?.members.isEmpty == true && join.value?.leader == a.id)
        #expect(restarted.sync().value?.assignment.readableBytesView.map { $0 } == [2])
        #expect(a.beat() == ErrorCode.none && coordinator.state("g") == "Stable")
    }

    @Test func theOldClientIsFenced() {
        let a = member("i1")
        coordinator.stable([a])
        let b = member("i1", connection: 2)
        b.enter(b.sendJoin())
        #expect(a.beat() == .fencedInstanceId)
        #expect(a.commitRefusal() == .fencedInstanceId)
        #expect(a.sync().value?.errorCode == .fencedInstanceId)
        #expect(a.sendJoin().value?.errorCode == .fencedInstanceId)
        #expect(a.leave() == .fencedInstanceId)
        a.instance = nil
        #expect(a.beat() == .unknownMemberId)
        #expect(b.beat() == ErrorCode.none && b.commitRefusal() == nil)
    }

    @Test func aRestartedLeaderSkipsTheAssignment() {
        for version: Int16 in [5, 7, 8, 9] {
            let coordinator = TestCoordinator()
            let a = TestMember(coordinator, instance: "i1")
            coordinator.stable([a])
            let b = TestMember(coordinator, instance: "i1")
            b.version = version
            b.protocols = [("range", [7, 7])]
            let response = b.sendJoin().value
            #expect(response?.generationId == 1 && response?.skipAssignment == (version == 9))
            #expect(response?.leader == (version == 9 ? response?.memberId : a.id))
            #expect(response?.members.count == (version == 9 ? 1 : 0))
            #expect(coordinator.group("g")?.leader == response?.memberId)
        }
    }

    @Test func aRestartThatChangesTheVoteIsARebalance() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        for member in [a, b] { member.protocols = [("range", [1]), ("sticky", [1])] }
        coordinator.stable([a, b])
        let restarted = member("i2", connection: 3)
        restarted.protocols = [("sticky", [1])]
        let join = restarted.sendJoin()
        #expect(join.isOpen && a.beat() == .rebalanceInProgress)
        a.enter(a.sendJoin())
        #expect(join.value?.protocolName == "sticky" && a.generation == 2)
    }

    @Test func aRestartWhileTheLeaderAssignsIsARebalance() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        let joins = [a.sendJoin(), b.sendJoin()]
        coordinator.advance(.milliseconds(10))
        a.enter(joins[0])
        b.enter(joins[1])
        let waiting = b.sync()
        let restarted = member("i2", connection: 3)
        let join = restarted.sendJoin()
        #expect(waiting.value?.errorCode == .fencedInstanceId)
        a.enter(a.sendJoin())
        restarted.enter(join)
        #expect(coordinator.assign([a, restarted]) == [[1], [2]])
    }

    @Test func aRestartDuringAJoinPhaseTakesItsPlace() {
        let a = member("i1")
        coordinator.stable([a])
        let (b, c) = (member("i2", connection: 2), member("i2", connection: 3))
        let first = b.sendJoin()
        let second = c.sendJoin()
        #expect(first.value?.errorCode == .fencedInstanceId && second.isOpen)
        a.enter(a.sendJoin())
        c.enter(second)
        #expect(coordinator.assign([a, c]) == [[1], [2]])
        #expect(coordinator.group("g")?.members.count == 2)
    }

    @Test func aMemberReplacedDuringAJoinPhaseCanLeave() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        coordinator.stable([a, b])
        a.sendJoin()
        let c = member("i2", connection: 3)
        let join = c.sendJoin()
        c.enter(join)
        #expect(coordinator.group("g")?.members.count == 2)
        #expect(c.leave() == ErrorCode.none)
        #expect(coordinator.group("g")?.members.values.map(\.instanceID) == ["i1"])
    }

    @Test func anAdminRemovesByInstanceID() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        coordinator.stable([a, b])
        var request = LeaveGroupRequest()
        request.groupId = "g"
        for (id, instance) in [(a.id, "i2"), ("", "i3"), ("who-1", "i1"), ("", "i2"), (a.id, nil), ("", "i2"), (a.id, "i1")] {
            var entry = LeaveGroupRequest.MemberIdentity()
            (entry.memberId, entry.groupInstanceId) = (id, instance)
            request.members.append(entry)
        }
        let response = Answer<LeaveGroupResponse>()
        let admin = GroupClient(connection: ConnectionID(core: 0, serial: 9), clientID: "admin", host: "/")
        coordinator.perform { $0.classic.leave(request, version: 3, from: admin, reply: response.reply, &$1) }
        #expect(response.value?.members.map(\.errorCode.rawValue) == [82, 25, 82, 0, 0, 25, 25])
        #expect(coordinator.state("g") == "Empty")
    }

    @Test func aStaticMemberStaysUntilItsSessionEnds() {
        let (a, b) = (member("i1"), member("i2", connection: 2))
        (a.rebalance, b.rebalance, b.session) = (2000, 2000, 10_000)
        coordinator.stable([a, b])
        b.disconnect()
        let join = a.sendJoin()
        // The others wait no longer than the rebalance timeout, but it keeps its place.
        coordinator.advance(.milliseconds(2100))
        #expect(a.enter(join) && coordinator.group("g")?.members.count == 2)
        #expect(join.value?.members.count == 2)
    }

    @Test func anExpiredStaticMembersInstanceIsFree() {
        let a = member("i1")
        a.session = 1000
        coordinator.stable([a])
        coordinator.advance(.milliseconds(1500))
        #expect(a.beat() == .unknownMemberId && a.sendJoin().value?.errorCode == .unknownMemberId)
        let b = member("i1", connection: 2)
        coordinator.stable([b])
        #expect(b.generation == 3)
    }

    @Test func anInstanceMustBelongToTheMemberID() {
        let a = member("i1")
        coordinator.stable([a])
        let b = member("i2", connection: 2)
        b.id = a.id
        #expect(b.sendJoin().value?.errorCode == .unknownMemberId)
        (b.id, b.instance) = ("who-1", "i1")
        #expect(b.sendJoin().value?.errorCode == .fencedInstanceId)
        // The id alone is enough, and the instance stays.
        (b.id, b.instance) = (a.id, nil)
        #expect(b.sendJoin().value?.members.first?.groupInstanceId == "i1")
    }
}
