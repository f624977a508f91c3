import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// Members whose connections are closed without LeaveGroup: who speaks again at its next heartbeat keeps its place, who has died is
/// replaced soon.
@Suite struct DisconnectTests {
    let coordinator = TestCoordinator()

    private func members(_ count: Int, session: Int32 = 45_000) -> [TestMember] {
        (0..<count).map {
            let member = TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1))
            member.session = session
            return member
        }
    }

    private func causes() -> [RebalanceCause.Kind] { coordinator.group("g")?.history.last?.causes.map(\.kind) ?? [] }

    private func connectAgain(_ member: TestMember) { member.client.connection = ConnectionID(core: 0, serial: 99) }

    /// Neither removed nor made to join anew, whenever between two heartbeats its connection is dropped, however long they are apart, and
    /// whether others hear of a rebalance at once or late.
    @Test(arguments: [500, 3000, 10_000, 20_000], [0.01, 0.5, 0.99]) func aMemberThatSendsItsNextHeartbeatStays(
        interval: Int, phase: Double
    ) {
        for knownBeats in 1...4 {
            let coordinator = TestCoordinator()
            let all = (0..<2).map { TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1)) }
            for member in all { member.session = 300_000 }
            coordinator.stable(all)
            let interval = Duration.milliseconds(interval)
            all[1].beat(every: interval, times: knownBeats)
            coordinator.advance(interval * phase)
            all[1].disconnect()
            // It counts from the last heartbeat, or from the loss of one that was on its way.
            coordinator.advance((knownBeats % 2 == 0 ? interval : interval * (1 - phase)) + .milliseconds(900))
            connectAgain(all[1])
            #expect(all[1].beat() == ErrorCode.none && all[0].beat() == ErrorCode.none, "after \(knownBeats) heartbeats")
        }
    }

    @Test func aMemberThatMissesItsNextHeartbeatIsReplaced() {
        for (interval, left) in [(3, 12), (20, 21)] {
            let coordinator = TestCoordinator()
            let all = (0..<2).map { TestMember(coordinator, client: "c\($0)", connection: UInt64($0 + 1)) }
            for member in all { member.session = 300_000 }
            coordinator.stable(all)
            all[1].beat(every: .seconds(interval))
            all[1].disconnect()
            coordinator.advance(.seconds(left) - .milliseconds(10))
            #expect(all[0].beat() == ErrorCode.none)
            coordinator.advance(.milliseconds(20))
            #expect(all[0].beat() == .rebalanceInProgress)
            all[0].sendJoin()
            #expect(coordinator.group("g")?.history.last?.causes.map(\.kind) == [.disconnected])
        }
    }

    @Test func anEarlyHeartbeatDoesNotShortenTheTimeToTheNext() {
        let all = members(2)
        coordinator.stable(all)
        all[1].beat(every: .seconds(10))
        // It has lost its connection, found its coordinator again, and said so at once.
        coordinator.advance(.seconds(1))
        connectAgain(all[1])
        _ = all[1].beat()
        all[1].disconnect()
        coordinator.advance(.seconds(10))
        #expect(all[0].beat() == ErrorCode.none && all[1].beat() == ErrorCode.none)
    }

    @Test func aDeadClientWithAnUnknownHeartbeatIntervalIsReplacedAfterTheGracePeriod() {
        let all = members(2)
        coordinator.stable(all)
        all[0].client.traits.insert(.toleratesHeldHeartbeats)
        _ = all[0].heartbeat(holdFor: .seconds(2))
        _ = all[1].beat()
        all[1].disconnect()
        all[1].disconnect(isGone: true)
        coordinator.advance(.milliseconds(3900))
        #expect(all[0].beat() == ErrorCode.none)
        coordinator.advance(.milliseconds(200))
        #expect(all[0].beat() == .rebalanceInProgress)
        all[0].sendJoin()
        #expect(causes() == [.disconnected])
    }

    @Test func aMemberWithALateHeartbeatIsNotifiedDuringTheGracePeriod() {
        let all = members(3)
        coordinator.stable(all)
        all[2].beat(every: .seconds(3))
        coordinator.advance(.seconds(2))
        all[2].disconnect()
        coordinator.advance(.milliseconds(900))
        #expect(all[0].beat() == ErrorCode.none)
        all[2].disconnect(isGone: true)
        coordinator.advance(.milliseconds(10))
        #expect(all[0].beat() == .rebalanceInProgress && all[1].beat() == .rebalanceInProgress)
        let joins = all[..<2].map { $0.sendJoin() }
        coordinator.advance(.milliseconds(2000))
        // The lost member may still come back.
        #expect(joins[0].isOpen && joins[1].isOpen)
        coordinator.advance(.milliseconds(1000))
        #expect(joins[0].value?.members.count == 2 && causes() == [.disconnected])
    }

    /// kafka-go closes its connection when it learns of a rebalance, which may be within a second of the crash.
    @Test(arguments: [500, 2000]) func membersThatRejoinOnNewConnectionsDoNotDelayARemoval(milliseconds: Int) {
        let all = members(3)
        coordinator.stable(all)
        _ = all[2].beat()
        all[2].disconnect(isGone: true)
        coordinator.advance(.milliseconds(milliseconds))
        for (serial, member) in zip((10 as UInt64)..., all.prefix(2)) {
            #expect(member.beat() == .rebalanceInProgress)
            member.disconnect()
            member.client.connection = ConnectionID(core: 0, serial: serial)
            member.client.connectedAt = coordinator.now
        }
        let joins = all.prefix(2).map { $0.sendJoin() }
        #expect(joins[0].isOpen)
        coordinator.advance(.seconds(4))
        #expect(joins[0].value?.members.count == 2)
    }

    /// kafka-go before 0.4 does so, and is silent for a heartbeat's interval after it has synced.
    @Test func aMemberThatJoinsAndHeartbeatsOnDifferentConnectionsIsNotRemovedBetweenThem() {
        let all = members(3)
        for round in 1...2 as ClosedRange<UInt64> {
            coordinator.stable(all)
            let generation = coordinator.group("g")?.generation
            for (number, member) in zip((0 as UInt64)..., all) {
                member.disconnect(isGone: true)
                member.client.connection = ConnectionID(core: 0, serial: round * 10 + number)
            }
            coordinator.advance(.seconds(10))
            #expect(all.allSatisfy { $0.beat() == ErrorCode.none } && coordinator.group("g")?.generation == generation)
        }
        // The connection that it lives on counts.
        all[2].disconnect(isGone: true)
        coordinator.advance(.milliseconds(10))
        #expect(all[0].beat() == .rebalanceInProgress)
    }

    @Test func aConnectionKeptThroughARebalanceIsWatchedAtOnceAfterTheNext() {
        let all = members(2)
        coordinator.stable(all)
        _ = all[1].beat()
        let joins = all.map { $0.sendJoin() }
        for (member, join) in zip(all, joins) { member.enter(join) }
        coordinator.assign(all)
        all[1].disconnect(isGone: true)
        coordinator.advance(.milliseconds(10))
        #expect(all[0].beat() == .rebalanceInProgress)
    }

    @Test func aMemberThatReconnectsWithinTheGracePeriodStays() {
        let all = members(2)
        coordinator.stable(all)
        _ = all[1].beat()
        all[1].disconnect(isGone: true)
        coordinator.advance(.seconds(1))
        connectAgain(all[1])
        #expect(all[1].beat() == .rebalanceInProgress)
        let joins = all.map { $0.sendJoin() }
        #expect(joins[0].value?.members.count == 2 && joins[1].value?.memberId == all[1].id)
    }

    @Test func anyRequestTakesTheGraceBack() {
        let all = members(2)
        coordinator.stable(all)
        all[1].beat(every: .seconds(3))
        all[1].disconnect()
        coordinator.advance(.milliseconds(500))
        connectAgain(all[1])
        #expect(all[1].beat() == ErrorCode.none)
        coordinator.advance(.seconds(30))
        #expect(coordinator.group("g")?.members.count == 2)
    }

    @Test func theCloseOfAConnectionLeftEarlierSaysNothing() {
        let all = members(1)
        coordinator.stable(all)
        let old = all[0].client.connection
        connectAgain(all[0])
        all[0].beat(every: .seconds(3))
        coordinator.perform { [now = coordinator.now] in
            $0.classic.liveness.disconnected(old, member: all[0].id, of: "g", closedAt: now, isGone: true, &$1)
        }
        coordinator.advance(.seconds(10))
        #expect(coordinator.group("g")?.members.count == 1)
    }

    /// A process that dies again and again, each time before its heartbeats are known, would else leave a member behind with each life.
    @Test func aClientThatStartsOverGivesUpItsFormerMembership() {
        let first = members(1)[0]
        coordinator.stable([first])
        _ = first.beat()
        first.disconnect()
        coordinator.advance(.seconds(1))
        let again = TestMember(coordinator, client: "c0", connection: 7)
        let join = again.join()
        #expect(join.isOpen)
        coordinator.advance(.seconds(4))
        #expect(join.value?.members.map(\.memberId) == [again.id])
    }

    @Test(arguments: [(1, 1), (3, 3), (3, 2)]) func anOutageOfThePathRemovesNobodyBeforeTheSessionEnds(count: Int, cut: Int) {
        let all = members(count)
        coordinator.stable(all)
        for member in all { _ = member.beat() }
        for member in all.prefix(cut) { member.disconnect() }
        for member in all.prefix(cut) { member.disconnect(isGone: true) }
        for _ in 0..<44 {
            coordinator.advance(.seconds(1))
            for member in all.dropFirst(cut) { #expect(member.beat() == ErrorCode.none) }
        }
        #expect(coordinator.group("g")?.members.count == count)
        coordinator.advance(.seconds(2))
        #expect(coordinator.group("g")?.members.count == count - cut)
    }
}
