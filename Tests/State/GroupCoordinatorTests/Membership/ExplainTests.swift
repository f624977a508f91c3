import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

@Suite struct ExplainTests {
    let coordinator = TestCoordinator()

    private func explain() -> ClassicMembership? {
        coordinator.logic.classic.reporter.explain("g", at: GroupDecision(now: coordinator.now, wallTime: coordinator.wallTime))
    }

    @Test func aRebalanceReportsItsCauseAndTimeline() throws {
        let (a, b) = (TestMember(coordinator, client: "a"), TestMember(coordinator, client: "b", connection: 2))
        coordinator.stable([a])
        let join = b.join()
        coordinator.advance(.milliseconds(120))
        a.enter(a.sendJoin())
        b.enter(join)
        coordinator.advance(.milliseconds(30))
        coordinator.assign([a, b])
        let fact = try #require(explain()?.history.last)
        #expect(fact.generation == 2 && fact.members == 2 && fact.lastToJoin == a.id)
        #expect(fact.joinMilliseconds == 120 && fact.syncMilliseconds == 30)
        #expect(fact.causes == [RebalanceCause(.memberJoined, member: b.id, clientID: "b")])
    }

    @Test func aRunningRebalanceIsListedLast() throws {
        let (a, b) = (TestMember(coordinator, client: "a"), TestMember(coordinator, client: "b", connection: 2))
        coordinator.stable([a])
        b.join()
        coordinator.advance(.milliseconds(70))
        let group = try #require(explain())
        #expect(group.phase == .preparing && group.generation == 1 && group.history.map(\.generation) == [1, 2])
        #expect(group.history.last?.joinMilliseconds == 70)
        #expect(explain()?.history.count == 2 && coordinator.group("g")?.history.count == 1)
    }

    @Test func theReasonWhyTheLastMembersLeftIsReported() throws {
        let (a, b) = (TestMember(coordinator, client: "a"), TestMember(coordinator, client: "b", connection: 2))
        coordinator.stable([a, b])
        b.leave()
        a.leave(version: 5, reason: "closed")
        let left = try #require(explain())
        #expect(left.phase == .empty && left.members.isEmpty && left.protocolType == "consumer")
        // Kafka's numbers: the next with members is two above the last that had some.
        #expect(left.generation == 2)
        let fact = try #require(left.history.last)
        #expect(fact.generation == 2 && fact.members == 0 && fact.lastToJoin == nil)
        #expect(fact.causes.map(\.kind) == [.memberLeft, .memberLeft] && fact.causes.last?.detail == "closed")
        a.id = ""
        coordinator.stable([a])
        #expect(explain()?.generation == 3)
        coordinator.advance(.seconds(60))
        #expect(explain()?.history.last?.causes.map(\.kind) == [.sessionExpired])
        #expect(explain()?.history.last?.members == 0)
    }

    @Test func aClientsReasonIsCut() throws {
        let a = TestMember(coordinator, client: "a")
        let b = TestMember(coordinator, client: "b", connection: 2)
        coordinator.stable([a, b])
        b.leave(version: 5, reason: String(repeating: "é", count: 1000))
        let cause = try #require(explain()?.history.last?.causes.first)
        #expect(cause.kind == .memberLeft && cause.detail == String(repeating: "é", count: 128))
    }

    @Test func theHistoryIsBounded() throws {
        let members = (0..<2).map { TestMember(coordinator, client: "c\($0)", connection: UInt64($0)) }
        for _ in 0..<40 {
            members[0].id = ""
            coordinator.stable([members[0]])
            members[0].leave()
        }
        #expect(explain()?.history.count == ClassicMembership.historyMax)
    }
}
