import Environment
import KafkaProtocol
import NIOCore
import Synchronization
import Testing

@testable import Gateway

@Suite struct TurnBudgetTests {
    private func produces(_ count: Int) -> ByteBuffer {
        Frames.stream(Array(repeating: Frames.request(1, apiKey: ApiKey.produce.rawValue), count: count))
    }

    @Test func aTurnStartsABoundedNumberOfRequestsAndConnectionsTakeTurns() {
        let fixture = ConnectionsFixture()
        fixture.server.onServe = { $0.respondNothing() }
        let connections = (0..<20).map { _ in fixture.connect().connection }
        for connection in connections { connection.received(produces(100), at: .origin) }
        #expect(fixture.server.requests.count <= TurnBudget.requestsMax + connections.count)

        let newcomer = fixture.connect()
        newcomer.connection.received(produces(1), at: .origin)
        #expect(newcomer.connection.counters.requests == 1)

        let before = fixture.server.requests.count
        fixture.turn()
        #expect(fixture.server.requests.count - before <= TurnBudget.requestsMax)
        #expect(connections.allSatisfy { $0.counters.requests > 1 })
        #expect(newcomer.output.readingChanges == 0)
        fixture.settle()
        #expect(connections.allSatisfy { $0.counters.requests == 100 })
    }

    @Test func connectionsBeyondTheBudgetResumeFirstInTheNextTurn() {
        let fixture = ConnectionsFixture()
        fixture.server.onServe = { $0.respondNothing() }
        fixture.connect().connection.received(produces(TurnBudget.requestsMax), at: .origin)
        let connections = (0..<TurnBudget.requestsMax + 10).map { _ in fixture.connect().connection }
        let requests = produces(3)
        for connection in connections { connection.received(requests, at: .origin) }
        fixture.turn()
        #expect(connections.count { $0.counters.requests == 1 } == 10)
        fixture.turn()
        #expect(connections.allSatisfy { $0.counters.requests >= 2 })
        fixture.settle()
        #expect(connections.allSatisfy { $0.counters.requests == 3 })
    }

    /// A forwarded connection cannot stop its reads, and each of them is exactly one request.
    @Test func aReadThatArrivesBetweenTwoPausesDoesNotOvertakeEarlierOnes() {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = 1
        let fixture = ConnectionsFixture(limits)
        let connection = fixture.connect().connection
        for id in 0..<4 as Range<Int32> { connection.received(Frames.request(id), at: .origin) }
        for served in 0..<4 {
            fixture.server.requests[served].respondNothing()
            fixture.settle()
            connection.received(Frames.request(Int32(served) + 4), at: .origin)
        }
        #expect(fixture.server.requests.map(\.correlationID) == Array(0..<5))
    }

    @Test func expensiveRequestsEndTheTurnEarly() {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = 1
        let fixture = ConnectionsFixture(limits)
        for _ in 0..<10 { fixture.connect().connection.received(produces(2), at: .origin) }
        for request in fixture.server.requests { request.respondNothing() }
        fixture.server.onServe = { [environment = fixture.environment] _ in environment.time.withLock { $0 = $0 + .milliseconds(3) } }
        fixture.turn()
        #expect(fixture.server.requests.count == 12)
        fixture.settle()
        #expect(fixture.server.requests.count == 20)
    }
}
