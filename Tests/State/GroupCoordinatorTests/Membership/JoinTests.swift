import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

@Suite struct JoinTests {
    let coordinator = TestCoordinator()

    private func members(_ count: Int) -> [TestMember] {
        (0..<count).map { TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1)) }
    }

    @Test func oldClientsAreNeverAskedForAMemberID() {
        for version in Int16(0)...3 {
            let member = TestMember(coordinator, group: "g\(version)")
            member.version = version
            let join = member.sendJoin()
            coordinator.advance(.milliseconds(10))
            #expect(join.value?.errorCode == ErrorCode.none)
        }
    }

    @Test func anIDIsTheClientIDAndAUUID() throws {
        let member = TestMember(coordinator, client: "shop")
        let id = try #require(member.sendJoin().value?.memberId)
        let parts = id.split(separator: "-")
        #expect(parts.map(\.count) == [4, 8, 4, 4, 4, 12] && parts[0] == "shop")
    }

    @Test func equalClientIDsAreDifferentMembers() {
        let twins = (0..<3).map { TestMember(coordinator, client: "same", connection: UInt64($0)) }
        #expect(coordinator.stable(twins) == [[1], [2], [3]])
        #expect(Set(twins.map(\.id)).count == 3)
    }

    @Test func anEmptyGroupGathersMembersThatJoinTogether() {
        let all = members(3)
        let first = all[0].join()
        #expect(first.isOpen)
        coordinator.advance(.milliseconds(4))
        let rest = all[1...].map { $0.join() }
        coordinator.advance(.milliseconds(4))
        #expect(first.isOpen)
        coordinator.advance(.milliseconds(2))
        #expect(([first] + rest).allSatisfy { $0.value?.generationId == 1 })
        #expect(coordinator.group("g")?.members.count == 3)
    }

    @Test func gatheringEndsThoughMembersGoOnComing() {
        let first = members(1)[0].join()
        var steps = 0
        while first.isOpen, steps < 100 {
            TestMember(coordinator, client: "x\(steps)").join()
            coordinator.advance(.milliseconds(4))
            steps += 1
        }
        #expect((20...26).contains(steps))
    }

    @Test func theLeaderHearsOfAllMembersAndFollowersOfNone() {
        let all = members(3)
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        #expect(joins.map { $0.value?.members.count } == [3, 0, 0])
        #expect(Set(joins.map { $0.value?.leader }) == [joins[0].value?.memberId])
    }

    @Test func theProtocolThatMostMembersPreferIsChosen() {
        let all = members(3)
        all[0].protocols = [("p1", [1]), ("p2", [2])]
        all[1].protocols = [("p2", [3]), ("p1", [4])]
        all[2].protocols = [("only mine", [9]), ("p2", [5]), ("p1", [6])]
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        #expect(joins[0].value?.protocolName == "p2")
        #expect(joins[0].value?.members.map { Bytes($0.metadata.readableBytesView) } == [[2], [3], [5]])
    }

    @Test func aMemberOfTheCompletingGenerationHearsOfItAgain() {
        let all = members(2)
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        let again = all.map { $0.sendJoin() }
        #expect(again.map { $0.value?.generationId } == [1, 1])
        #expect(again.map { $0.value?.members.count } == [2, 0])
    }

    @Test func aLateJoinerIsNeverOrphaned() {
        let all = members(3)
        let joins = all[..<2].map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        let waiting = all[1].sync()
        // Between the leader's view of the members and its assignment.
        let late = all[2].join()
        #expect(waiting.value?.errorCode == .rebalanceInProgress)
        #expect(all[0].sync([all[0].id: [1], all[1].id: [2]]).value?.errorCode == .rebalanceInProgress)
        let again = all[..<2].map { $0.sendJoin() }
        for (member, join) in zip(all, again + [late]) { #expect(member.enter(join)) }
        #expect(all.map(\.generation) == [2, 2, 2])
        #expect(coordinator.assign(all) == [[1], [2], [3]])
    }

    @Test func aMemberThatRequestsAnIDIsAwaitedBriefly() {
        let all = members(3)
        coordinator.stable([all[0]])
        let asked = all[2].sendJoin()
        #expect(asked.value?.errorCode == .memberIdRequired)
        let second = all[1].join()
        let first = all[0].sendJoin()
        #expect(first.isOpen && second.isOpen)
        all[2].id = asked.value?.memberId ?? ""
        let third = all[2].sendJoin()
        #expect([first, second, third].map { $0.value?.generationId } == [2, 2, 2])
    }

    @Test func anUnusedMemberIDIsNotAwaitedLong() {
        let all = members(2)
        coordinator.stable([all[0]])
        TestMember(coordinator, client: "gone").sendJoin()
        let (second, first) = (all[1].join(), all[0].sendJoin())
        coordinator.advance(.milliseconds(1100))
        #expect(first.value?.generationId == 2 && second.value?.generationId == 2)
        #expect(coordinator.group("g")?.history.last?.causes.map(\.kind) == [.memberJoined, .pendingExpired])
    }

    @Test func anUnusedIDIsForgottenWithItsGroup() {
        let member = TestMember(coordinator)
        member.session = 2000
        let id = member.sendJoin().value?.memberId ?? ""
        #expect(coordinator.state("g") == "Empty")
        coordinator.advance(.milliseconds(2100))
        #expect(coordinator.state("g") == "Dead")
        member.id = id
        #expect(member.sendJoin().value?.errorCode == .unknownMemberId)
        #expect(coordinator.log.isEmpty)
    }

    @Test func sessionTimeoutsOutsideTheBoundsAreRefused() {
        for (timeout, code) in [
            (999, ErrorCode.invalidSessionTimeout), (1000, .none), (1_800_000, .none), (1_800_001, .invalidSessionTimeout),
        ] {
            let member = TestMember(coordinator, group: "g\(timeout)")
            member.session = Int32(timeout)
            let join = member.join()
            coordinator.advance(.milliseconds(10))
            #expect(join.value?.errorCode == code)
        }
    }

    @Test func aGroupTakesNoMoreMembersThanAllowed() {
        coordinator.logic.settings.membersMax = 2
        let all = members(3)
        coordinator.stable(Array(all[..<2]))
        all[2].version = 3
        let refused = all[2].sendJoin()
        #expect(refused.value?.errorCode == .groupMaxSizeReached && refused.value?.memberId == "")
        #expect(all[0].beat() == ErrorCode.none)
        all[1].leave()
        let (new, old) = (all[2].sendJoin(), all[0].sendJoin())
        #expect([new, old].map { $0.value?.errorCode } == [ErrorCode.none, ErrorCode.none])
    }

    @Test func largeMetadataIsRefused() {
        let member = TestMember(coordinator)
        member.protocols = [("range", Bytes(repeating: 1, count: 1 << 20))]
        #expect(member.sendJoin().value?.errorCode == .invalidRequest)
        var limits = GroupLimits()
        limits.groupMetadataBytesMax = 100
        let small = TestCoordinator(limits: limits)
        let all = (0..<3).map { TestMember(small, client: "c\($0)") }
        for member in all {
            member.version = 3
            member.protocols = [("range", Bytes(repeating: 1, count: 40))]
        }
        #expect(all.map { $0.sendJoin().value?.errorCode } == [nil, nil, .groupMaxSizeReached])
    }

    @Test func aMemberThatAsksTwiceIsAnsweredTwice() {
        let all = members(2)
        coordinator.stable(all)
        all[1].protocols = [("range", [1])]
        let (first, second) = (all[1].sendJoin(), all[1].sendJoin())
        #expect(first.value?.errorCode == .rebalanceInProgress && second.isOpen)
        all[0].sendJoin()
        #expect(second.value?.generationId == 2)
    }

    @Test func generationsCountOnThroughAnEmptyGroup() {
        let all = members(3)
        coordinator.stable([all[0]])
        all[0].leave()
        coordinator.stable([all[1]])
        #expect(all[1].generation == 3)
        all[1].leave()
        coordinator.perform { $0.delete("g", reply: Answer<ErrorCode>().reply, &$1) }
        coordinator.stable([all[2]])
        #expect(all[2].generation == 1)
    }

    @Test func aRefusedJoinMakesNoGroup() {
        let member = TestMember(coordinator)
        member.protocols = []
        #expect(member.sendJoin().value?.errorCode == .inconsistentGroupProtocol)
        #expect(coordinator.state("g") == "Dead" && coordinator.logic.classic.table.live.isEmpty)
    }

    @Test func groupsAreLimited() {
        var limits = GroupLimits()
        limits.groupsMax = 2
        let small = TestCoordinator(limits: limits)
        #expect(
            (0..<3).map { TestMember(small, group: "g\($0)").sendJoin().value?.errorCode } == [
                .memberIdRequired, .memberIdRequired, .coordinatorNotAvailable,
            ])
    }
}
