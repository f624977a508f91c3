import Environment
import Gateway
import KafkaMessages
import NIOCore
import Storage
import Testing

/// Turns are asked for when they are needed, and only then: each costs a trip through the event loop.
struct TurnTests {
    @Test func anAnswerWithinATurnLeavesInIt() {
        let fixture = ConnectionsFixture()
        let (connection, output) = fixture.connect()
        connection.received(Frames.request(1), at: .origin)
        fixture.settle()
        let cores = fixture.environment.scriptedCores
        let before = cores.wakes

        fixture.connections.beginTurn()
        fixture.server.requests[0].respond(frame: Frames.response(1))
        #expect(cores.wakes == before, "the turn's end sends it")
        fixture.turn()
        #expect(Frames.correlationIDs(output.sent) == [1])

        connection.received(Frames.request(2), at: .origin)
        #expect(cores.wakes == before, "a request alone is no reason for a turn")
        fixture.server.requests[1].respond(frame: Frames.response(2))
        #expect(cores.wakes == before + 1, "outside a turn somebody must send it")
        fixture.turn()
        #expect(Frames.correlationIDs(output.sent) == [1, 2])
    }

    @Test func aConnectionThatPausesAgainGetsAnotherTurn() {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = 1
        let fixture = ConnectionsFixture(limits)
        let (connection, _) = fixture.connect()
        connection.received(Frames.stream((0..<3).map { Frames.request($0) }), at: .origin)
        let cores = fixture.environment.scriptedCores
        for served in 0..<3 {
            #expect(fixture.server.requests.count == served + 1)
            let before = cores.wakes
            fixture.server.requests[served].respondNothing()
            #expect(cores.wakes > before)
            fixture.turn()
        }
    }

    @Test func onlyATimerBeforeAllOthersAsksForATurn() throws {
        let fixture = GatewayFixture(partitions: 2)
        let cores = fixture.environment.scriptedCores
        let clients = [fixture.connect(), fixture.connect(), fixture.connect()]
        fixture.settle()
        func wait(_ milliseconds: Int32, on client: Int) throws -> Int {
            let before = cores.wakes(of: 0)
            // Partition 0 lies on core 0, as the connections do.
            let fetch = GatewayFixture.fetch([0: 0]) { $0.maxWaitMs = milliseconds }
            try fixture.receive(fetch, version: 11, on: clients[client].connection)
            return cores.wakes(of: 0) - before
        }
        #expect(try wait(500, on: 0) == 1, "earlier than any deadline the core has told")
        #expect(try wait(800, on: 1) == 0)
        #expect(try wait(100, on: 2) == 1)
        fixture.settle()
        fixture.advance(by: .milliseconds(100))
        #expect(try fixture.answers(clients[2].output, version: 11, as: FetchResponse.self).count == 1)
        fixture.advance(by: .milliseconds(400))
        #expect(try fixture.answers(clients[0].output, version: 11, as: FetchResponse.self).count == 1)
        #expect(try fixture.answers(clients[1].output, version: 11, as: FetchResponse.self).isEmpty)
    }
}
