import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import Testing

@testable import Gateway

@Suite struct HalfCloseTests {
    private func produces(_ ids: Range<Int32>) -> ByteBuffer {
        Frames.stream(ids.map { Frames.request($0, apiKey: ApiKey.produce.rawValue) })
    }

    private func fixture(requestsInFlightMax: Int) -> ConnectionsFixture {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = requestsInFlightMax
        return ConnectionsFixture(limits)
    }

    @Test(arguments: [1, 4, 256]) func everyCompleteRequestBeforeTheEndGetsItsResponse(requestsInFlightMax: Int) {
        let fixture = fixture(requestsInFlightMax: requestsInFlightMax)
        let (connection, output) = fixture.connect()
        connection.received(Frames.stream([produces(0..<10), ByteBuffer(bytes: [0, 0, 4, 0, 1, 2])]), at: .origin)
        connection.receivedEnd(at: .origin)
        for id in 0..<10 {
            fixture.settle()
            #expect(connection.isOpen)
            fixture.server.requests[id].respond(frame: Frames.response(Int32(id)))
        }
        fixture.settle()
        #expect(Frames.correlationIDs(output.sent) == Array(0..<10))
        #expect(output.closes == [true] && fixture.server.closed.map(\.reason) == [.peer])
        #expect(fixture.budget.bytesUsed == 0)
    }

    @Test func aThrottledConnectionWithoutFurtherRequestsClosesAtOnce() {
        let fixture = ConnectionsFixture()
        fixture.server.onServe = { request in
            request.connection.quotas.throttle(until: .origin + .seconds(60))
            request.respondNothing()
        }
        let (connection, output) = fixture.connect()
        connection.received(produces(0..<1), at: .origin)
        fixture.settle()
        #expect(!output.isReading)
        connection.receivedEnd(at: .origin)
        #expect(!connection.isOpen)
    }

    @Test func requestsWithoutAcknowledgementStayChargedAfterAReset() {
        let fixture = ConnectionsFixture()
        fixture.server.onServe = { $0.connection.servesAfterClose = true }
        let (connection, output) = fixture.connect()
        connection.received(produces(0..<3), at: .origin)
        let charged = fixture.budget.bytesUsed
        connection.closedByPeer(broken: "timed out")
        fixture.settle()
        #expect(fixture.budget.bytesUsed == charged && output.closes.isEmpty)
        for request in fixture.server.requests { request.respondNothing() }
        #expect(fixture.budget.bytesUsed == 0 && output.closes.count == 1)
        #expect(fixture.server.closed.map(\.reason) == [.transport("timed out")])
    }

    @Test func theWaitsOfAPausedConnectionEndBeforeItsLastBytesAreRead() {
        let fixture = fixture(requestsInFlightMax: 2)
        let connection = fixture.connect().connection
        connection.received(produces(0..<5), at: .origin)
        fixture.settle()
        #expect(fixture.server.waitsEnded.isEmpty)
        connection.peerHungUp(unreachable: nil)
        fixture.settle()
        #expect(fixture.server.waitsEnded == [connection.id] && connection.isOpen && !connection.isAwaited)
    }

    @Test func aLongPollEndsWithAResponse() throws {
        let fixture = GatewayFixture(partitions: 2)
        for isWaiting in [false, true] {
            let client = fixture.connect()
            try fixture.receive(GatewayFixture.fetch([0: 0, 1: 0]) { $0.maxWaitMs = .max }, version: 12, on: client.connection)
            if isWaiting { fixture.settle() }
            client.connection.receivedEnd(at: .origin)
            fixture.settle()
            #expect(try fixture.answers(client.output, version: 12, as: FetchResponse.self).count == 1)
            #expect(!client.connection.isOpen && fixture.cores[0].fetchWaits.isEmpty)
        }
    }

    @Test(arguments: [(false, 0, true), (false, 50, false), (true, 0, false)])
    func aMemberThatStopsWaitingIsReportedAtOnce(isLibrary: Bool, quietMilliseconds: Int, isHalfClose: Bool) {
        let fixture = ConnectionsFixture()
        let connection = fixture.connect().connection
        if isLibrary { connection.clientSoftware = ClientSoftware(name: "librdkafka", version: "2.12.1") }
        connection.received(Frames.request(1, apiKey: ApiKey.heartbeat.rawValue), at: .origin)
        connection.receivedEnd(at: .origin + .milliseconds(quietMilliseconds))
        #expect(connection.isOpen == isHalfClose)
        // A rebalance may take minutes, and the client may be gone after all.
        fixture.now = .origin + fixture.limits.lingerMax + .seconds(1)
        fixture.settle()
        #expect(fixture.server.closed.map(\.reason) == [.peer])
    }

    @Test func aHeldHeartbeatOfAPausedConnectionIsReleased() throws {
        let fixture = try NodeFixture()
        var member = SimulatedMember(fixture, group: "g")
        member.client.connection.clientSoftware = ClientSoftware(name: "librdkafka", version: "2.12.1")
        #expect(try member.joinAlone() == .none)
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        member.client.connection.quotas.throttle(until: .distantFuture)
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        #expect(try fixture.answers(member.client, version: 4, as: HeartbeatResponse.self).isEmpty)
        member.client.connection.peerHungUp(unreachable: nil)
        fixture.settle()
        #expect(try fixture.answers(member.client, version: 4, as: HeartbeatResponse.self).map(\.errorCode) == [.none])
    }

    /// The client may have closed the connection, and sent newer requests through another node.
    @Test(arguments: [false, true]) func aForwardedRequestIsServedButNotRetried(losesLeader: Bool) throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let client = try nodes.connect(to: entry)
        if losesLeader { try nodes.cluster.stop(leader) }
        let list = ListOffsetsRequest.with { $0.topics = [.with { ($0.name, $0.partitions) = ("wide", [.with { $0.timestamp = -1 }]) }] }
        let pending = try client.submit(list, version: 7)
        client.connection.receivedEnd(at: client.connection.lastReceived)
        #expect(try client.receive(pending).topics[0].partitions[0].errorCode == (losesLeader ? .notLeaderOrFollower : .none))
        #expect(!client.connection.isOpen)
    }
}
