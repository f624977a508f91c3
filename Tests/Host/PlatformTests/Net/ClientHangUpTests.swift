import Environment
import KafkaProtocol
import NIOCore
import Platform
import TestTraits
import Testing

@testable import Gateway

/// Clients that close their side of a real socket.
@Suite(.realTime) struct ClientHangUpTests {
    private static func requests(_ count: Int32, bodyBytes: Int = 0) -> ByteBuffer {
        var bytes = ByteBuffer()
        for id in 0..<count {
            bytes.writeImmutableBuffer(BlockingClient.request(id, apiKey: .produce, body: Array(repeating: 0, count: bodyBytes)))
        }
        return bytes
    }

    private func wait(until condition: () async throws -> Bool) async throws {
        while try await !condition() { try await Task.sleep(for: .milliseconds(2)) }
    }

    @Test(arguments: [Int32(1), 1000]) func aClientThatHalfClosesGetsAllResponses(count: Int32) async throws {
        let node = try await TestNode(cores: 1) { request, core in
            core.later.append(request)
            core.environment.cores.wake(core: 0)
        }
        let ids = try await BlockingClient.onThread { [port = node.listener.port] in
            let client = try BlockingClient(port: port)
            try client.send(Self.requests(count))
            try client.halfClose()
            var ids: [Int32] = []
            while let id = try client.answer()?.getInteger(at: 0, as: Int32.self) { ids.append(id) }
            return ids
        }
        #expect(ids == Array(0..<count))
        #expect(try await node.onEachCore { $0.closed } == [[.peer]])
        try await node.stop()
    }

    /// The requests count as those with acks=0 do. The first one stays in flight until the test ends it.
    @Test(.timeLimit(.minutes(2)), arguments: [false, true], [Int32(3), 40])
    func requestsThatOutliveTheirClientKeepItsSlotAndAreNotReadAhead(isReset: Bool, count: Int32) async throws {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = 1
        let node = try await TestNode(cores: 1, limits) { request, core in
            request.connection.servesAfterClose = true
            if request.correlationID == 0 { core.kept = request } else { request.respondNothing() }
        }
        try await BlockingClient.onThread { [port = node.listener.port] in
            let client = try BlockingClient(port: port)
            try client.send(Self.requests(count, bodyBytes: count == 3 ? 0 : 700))
            if isReset { client.resetOnClose() }
        }
        try await wait { try await node.onEachCore { $0.waitsEndedCount > 0 && $0.kept != nil } == [true] }
        #expect(node.registry.count == 1)
        #expect(try await node.onEachCore { $0.kept?.connection.counters.bytesIn ?? .max }[0] < 20_000)
        _ = try await node.onEachCore { $0.kept?.respondNothing() }
        try await wait { node.registry.count == 0 }
        #expect(try await node.onEachCore { $0.requestCount } == [Int(count)])
        #expect(node.budget.bytesUsed == 0)
        try await node.stop()
    }

    @Test(.timeLimit(.minutes(2))) func aResetReleasesAPausedConnectionWhoseRequestsNeedResponses() async throws {
        var limits = ConnectionLimits()
        limits.requestsInFlightMax = 1
        let node = try await TestNode(cores: 1, limits) { _, _ in }
        try await BlockingClient.onThread { [port = node.listener.port] in
            let client = try BlockingClient(port: port)
            try client.send(Self.requests(40, bodyBytes: 700))
            client.resetOnClose()
        }
        try await wait { try await node.onEachCore { $0.closed } == [[.peer]] && node.registry.count == 0 }
        #expect(try await node.onEachCore { $0.requestCount } == [1])
        #expect(node.budget.bytesUsed == 0)
        try await node.stop()
    }
}
