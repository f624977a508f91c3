import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// Sessions, rebalance timeouts, disconnects, heartbeats held open.
@Suite struct LivenessTests {
    let coordinator = TestCoordinator()

    private func members(_ count: Int, session: Int32 = 10_000, rebalance: Int32 = 30_000) -> [TestMember] {
        (0..<count).map {
            let member = TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1))
            (member.session, member.rebalance) = (session, rebalance)
            return member
        }
    }

    private func causes() -> [RebalanceCause.Kind] { coordinator.group("g")?.history.last?.causes.map(\.kind) ?? [] }

    @Test func aSilentMemberIsRemovedAndTheOthersAreNotified() {
        let all = members(2)
        coordinator.stable(all)
        for _ in 0..<4 {
            coordinator.advance(.seconds(3))
            #expect(all[0].beat() != .unknownMemberId)
        }
        #expect(all[0].beat() == .rebalanceInProgress && all[1].beat() == .unknownMemberId)
        let join = all[0].sendJoin()
        #expect(join.value?.members.count == 1 && causes() == [.sessionExpired])
        #expect(coordinator.group("g")?.history.last?.causes.first?.milliseconds == 10_000)
    }

    @Test func onlyAHeartbeatThatRejectsItsMemberWaitsForAQuorum() {
        let all = members(2)
        coordinator.stable(all)
        #expect(all[0].beat() == ErrorCode.none && !coordinator.confirmedLeadership)
        for _ in 0..<4 {
            coordinator.advance(.seconds(3))
            _ = all[0].beat()
        }
        #expect(all[0].beat() == .rebalanceInProgress && !coordinator.confirmedLeadership)
        #expect(all[1].beat() == .unknownMemberId && coordinator.confirmedLeadership)
    }

    @Test func heartbeatsKeepAMemberForEver() {
        let all = members(2)
        coordinator.stable(all)
        for _ in 0..<100 {
            coordinator.advance(.milliseconds(9900))
            for member in all { #expect(member.beat() == ErrorCode.none) }
        }
    }

    @Test func aCommitRenewsTheSession() {
        let all = members(1)
        coordinator.stable(all)
        for _ in 0..<5 {
            coordinator.advance(.seconds(9))
            #expect(all[0].commitRefusal() == nil)
        }
    }

    @Test func aMemberThatWaitsForTheOthersDoesNotExpire() {
        let all = members(2, session: 2000, rebalance: 10_000)
        coordinator.stable([all[0]])
        let join = all[1].join()
        for _ in 0..<7 {
            coordinator.advance(.seconds(1))
            #expect(all[0].beat() == .rebalanceInProgress && join.isOpen)
        }
        all[0].sendJoin()
        #expect(join.value?.errorCode == ErrorCode.none)
    }

    @Test func aMemberThatDoesNotRejoinInTimeIsRemoved() {
        let all = members(3, session: 6000, rebalance: 1000)
        coordinator.stable(Array(all[..<2]))
        let join = all[2].join()
        coordinator.advance(.milliseconds(950))
        #expect(join.isOpen)
        coordinator.advance(.milliseconds(100))
        #expect(join.value?.members.map(\.memberId) == [join.value?.memberId ?? ""] && join.value?.generationId == 2)
        #expect(all[0].beat() == .unknownMemberId && all[1].sendJoin().value?.errorCode == .unknownMemberId)
        #expect(causes() == [.memberJoined, .notRejoined, .notRejoined])
    }

    @Test func aLeaderThatNeverAssignsIsDropped() {
        let all = members(2, session: 30_000, rebalance: 3000)
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        let waiting = all[1].sync()
        coordinator.advance(.milliseconds(3100))
        #expect(waiting.value?.errorCode == .rebalanceInProgress)
        #expect(all[0].beat() == .unknownMemberId)
        all[1].enter(all[1].sendJoin())
        #expect(coordinator.assign([all[1]]) == [[1]] && causes() == [.notSynced])
    }

    @Test func aFollowerThatNeverFetchesItsAssignmentIsDropped() {
        let all = members(2, session: 30_000, rebalance: 3000)
        let joins = all.map { $0.join() }
        coordinator.advance(.milliseconds(10))
        for (member, join) in zip(all, joins) { member.enter(join) }
        all[0].sync()
        #expect(coordinator.state("g") == "Stable")
        coordinator.advance(.milliseconds(3100))
        #expect(all[0].beat() == .rebalanceInProgress && all[1].beat() == .unknownMemberId)
    }

    @Test func theLastMembersExpiryEmptiesTheGroup() {
        let all = members(2, session: 1000)
        coordinator.stable(all)
        coordinator.advance(.milliseconds(1500))
        #expect(coordinator.state("g") == "Empty" && coordinator.group("g")?.members.isEmpty == true)
        #expect(coordinator.logic.classic.table.live.isEmpty)
        // What was armed fires once and is forgotten.
        coordinator.advance(.seconds(60))
        #expect(coordinator.logic.classic.table.deadlines.next == nil)
    }

    @Test func aClientThatGivesUpBeforeItKnowsItsIDIsNoMember() {
        let all = members(2)
        all[1].version = 3
        coordinator.stable([all[0]])
        all[1].sendJoin()
        // Its connection is all that names it.
        all[1].disconnect()
        let again = all[0].sendJoin()
        #expect(again.value?.members.count == 1)
    }

    @Test func aHeldHeartbeatIsAnsweredTheMomentARebalanceBegins() {
        let all = members(3)
        coordinator.stable(Array(all[..<2]))
        let held = all[0].heartbeat(holdFor: .seconds(2))
        coordinator.advance(.seconds(1))
        #expect(held.isOpen)
        let join = all[2].join()
        #expect(held.value?.errorCode == .rebalanceInProgress && join.isOpen)
    }

    @Test func aHeldHeartbeatIsAnsweredInTime() {
        let all = members(1, session: 6000)
        coordinator.stable(all)
        // Three tenths of the session, nearly all of the interval: the least counts.
        for (interval, hold) in [(nil, 1800), (3000, 1800), (1000, 950), (100, 95)] {
            if let interval {
                _ = all[0].heartbeat()
                coordinator.advance(.milliseconds(interval))
            }
            let held = all[0].heartbeat(holdFor: .seconds(2))
            coordinator.advance(.milliseconds(hold - 1))
            #expect(held.isOpen)
            coordinator.advance(.milliseconds(1))
            #expect(held.value?.errorCode == ErrorCode.none)
        }
    }

    @Test func aRebalanceSaysNothingAboutTheIntervalOfHeartbeats() {
        let all = members(1, session: 30_000)
        coordinator.stable(all)
        _ = all[0].heartbeat()
        coordinator.advance(.milliseconds(1000))
        _ = all[0].heartbeat()
        coordinator.advance(.milliseconds(100))
        all[0].enter(all[0].sendJoin())
        coordinator.assign(all)
        let held = all[0].heartbeat(holdFor: .seconds(2))
        coordinator.advance(.milliseconds(949))
        #expect(held.isOpen)
        coordinator.advance(.milliseconds(1))
        #expect(!held.isOpen)
    }

    @Test func aSessionCountsFromTheArrivalOfAHeldHeartbeat() {
        let all = members(1, session: 4000)
        coordinator.stable(all)
        coordinator.advance(.seconds(2))
        _ = all[0].heartbeat(holdFor: .seconds(2))
        coordinator.advance(.milliseconds(3990))
        #expect(coordinator.state("g") == "Stable")
        coordinator.advance(.milliseconds(20))
        #expect(coordinator.state("g") == "Empty")
    }

    @Test func anotherRequestReleasesAHeldHeartbeat() {
        let all = members(1)
        coordinator.stable(all)
        let held = all[0].heartbeat(holdFor: .seconds(2))
        coordinator.perform { $0.classic.releaseHeartbeat(of: all[0].id, in: "g", &$1) }
        #expect(held.value?.errorCode == ErrorCode.none)
        coordinator.advance(.seconds(3))
        let older = all[0].heartbeat(holdFor: .seconds(2))
        let newer = all[0].heartbeat(holdFor: .seconds(2))
        #expect(older.value?.errorCode == ErrorCode.none && newer.value?.errorCode == ErrorCode.none)
    }

    @Test func workInOneTurnIsBounded() {
        var limits = GroupLimits()
        limits.deadlinesPerTurn = 10
        let coordinator = TestCoordinator(limits: limits)
        let all = (0..<100).map { TestMember(coordinator, client: "c\($0)") }
        for member in all { member.session = 1000 }
        coordinator.stable(all)
        coordinator.perform { logic, decision in
            var late = GroupDecision(now: decision.now + .seconds(5), wallTime: decision.wallTime)
            logic.timePassed(topics: TestCluster(), &late)
            #expect(late.records.count <= 10 && (logic.classic.table.deadlines.next ?? .distantFuture) <= late.now)
            for record in late.records { decision.log(record) }
        }
    }

    @Test func heartbeatsDoNotGrowTheHeap() {
        let all = members(2)
        coordinator.stable(all)
        for step in 0..<2000 {
            coordinator.advance(.seconds(1))
            for member in all { _ = member.heartbeat(holdFor: step % 2 == 0 ? .seconds(2) : nil) }
        }
        #expect(coordinator.logic.classic.table.deadlines.count < 150)
    }

    @Test func theInitialRebalanceDelayRestartsWithEachJoin() {
        coordinator.logic.settings.initialRebalanceDelay = .seconds(3)
        let all = members(2)
        let first = all[0].join()
        coordinator.advance(.seconds(2))
        _ = all[1].join()
        coordinator.advance(.seconds(2))
        #expect(first.isOpen)
        coordinator.advance(.seconds(1))
        #expect(first.value?.members.count == 2)
    }
}
