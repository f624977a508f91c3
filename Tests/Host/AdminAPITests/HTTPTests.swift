import Environment
import Logging
import NIOCore
import Platform
import TestTraits
import Testing

@testable import AdminAPI

@Suite(.realTime) struct HTTPTests {
    /// A server that knows of no node, for the time of a test.
    private func withServer(
        _ change: (inout AdminServer.Configuration) -> Void = { _ in }, _ test: (_ port: Int) async throws -> Void
    ) async throws {
        var configuration = AdminServer.Configuration(
            host: "127.0.0.1", port: 0, version: "1", logLevel: LogThreshold(.info), reported: MetricRegistry())
        change(&configuration)
        let server = try await AdminServer.start(configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        try await test(server.port)
        try await server.close()
    }

    @Test func requestsOnOneConnectionAreAnsweredInOrder() async throws {
        try await withServer { port in
            let client = try await RawClient.connect(port)
            try await client.send("GET /live?x=1 HTTP/1.1\r\nHost: n\r\n\r\nGET /ready HTTP/1.1\r\nHost: n\r\n\r\n")
            let responses = try await client.received("loading its data from disk\n")
            #expect(responses.hasPrefix("HTTP/1.1 200 OK\r\n"))
            #expect(responses.contains("\r\n\r\nthe node is starting\nHTTP/1.1 503 "))
            #expect(client.isOpen)
            try await client.close()
        }
    }

    @Test func aRequestMayComeByteByByte() async throws {
        try await withServer { port in
            let client = try await RawClient.connect(port)
            for character in "PUT /log-level HTTP/1.1\r\nHost: n\r\nContent-Length: 5\r\n\r\ndebug" {
                try await client.send(String(character))
            }
            #expect(try await client.received("\r\n\r\ndebug\n").hasPrefix("HTTP/1.1 200 OK\r\n"))
            try await client.close()
        }
    }

    @Test func headHasTheLengthAndNoBody() async throws {
        try await withServer { port in
            let client = try await RawClient.connect(port)
            try await client.send("HEAD /live HTTP/1.1\r\nHost: n\r\nConnection: close\r\n\r\n")
            let response = try await client.receivedToTheEnd()
            #expect(response.lowercased().contains("content-length: 21\r\n"))
            #expect(response.hasSuffix("\r\n\r\n"))
        }
    }

    // MARK: Limits

    private func expectRefusal(_ status: String, _ port: Int, _ request: String) async throws {
        let client = try await RawClient.connect(port)
        try await client.send(request)
        let response = try await client.receivedToTheEnd()
        #expect(response.hasPrefix("HTTP/1.1 \(status)"), "\(response)")
    }

    @Test func longTargetsAndHeadersAreRefused() async throws {
        try await withServer {
            $0.limits.headerBytesMax = 100
            $0.limits.headBytesMax = 150
            $0.limits.headersMax = 4
        } _: { port in
            let long = String(repeating: "x", count: 101)
            try await expectRefusal("400", port, "GET /\(long) HTTP/1.1\r\n\r\n")
            try await expectRefusal("400", port, "GET / HTTP/1.1\r\nA: \(long)\r\n\r\n")
            // Before it has come to an end, too.
            try await expectRefusal("400", port, "GET / HTTP/1.1\r\nA: \(long)")
            let half = String(repeating: "x", count: 80)
            try await expectRefusal("400", port, "GET / HTTP/1.1\r\nA: \(half)\r\nB: \(half)\r\n\r\n")
            try await expectRefusal("400", port, "GET / HTTP/1.1\r\na: 1\r\nb: 1\r\nc: 1\r\nd: 1\r\ne: 1\r\n\r\n")
        }
    }

    @Test func invalidHTTPIsRejected() async throws {
        try await withServer { port in
            try await expectRefusal("400", port, "\u{0}\u{0}\u{0}\u{10}\u{0}\u{12}")
            try await expectRefusal("400", port, "GET / HTTP/1.1\r\nContent-Length: x\r\n\r\n")
        }
    }

    @Test func longBodiesAreRefused() async throws {
        try await withServer {
            $0.limits.bodyBytesMax = 10
        } _: { port in
            let head = "PUT /log-level HTTP/1.1\r\nConnection: close\r\n"
            try await expectRefusal("413", port, "\(head)Content-Length: 11\r\n\r\n12345678901")
            try await expectRefusal("413", port, "\(head)Transfer-Encoding: chunked\r\n\r\n6\r\n123456\r\n6\r\n123456\r\n0\r\n\r\n")
        }
    }

    @Test func aClientThatStallsItsRequestOrResponseIsClosed() async throws {
        try await withServer {
            $0.limits.idleMax = .seconds(1)
        } _: { port in
            let silent = try await RawClient.connect(port)
            #expect(try await silent.receivedToTheEnd() == "")
            let slow = try await RawClient.connect(port)
            try await slow.send("GET /live HT")
            #expect(try await slow.receivedToTheEnd() == "")
            // Far more answers than the sockets between the two can hold.
            let deaf = try await RawClient.connect(port, reads: false)
            let count = 50_000
            do {
                try await deaf.send(String(repeating: "GET /nothing HTTP/1.1\r\n\r\n", count: count))
                // It never reads. The node closes with requests unread, which resets the connection.
            } catch is ChannelError {
                // It was closed while it sent.
            }
            #expect(try await deaf.receivedToTheEnd().ranges(of: "HTTP/1.1 404").count < count)
        }
    }

    @Test(arguments: ["", "GET /live HT", "GET /live HTTP/1.1\r\n\r\n", "PUT /log-level HTTP/1.1\r\nContent-Length: 9\r\n\r\nd"])
    func idleAndSlowConnectionsGiveWayToProbes(sent: String) async throws {
        try await withServer {
            $0.limits.connectionsMax = 3
            $0.limits.idleMax = .seconds(3600)
        } _: { port in
            var idle: [RawClient] = []
            for _ in 0..<3 {
                let client = try await RawClient.connect(port)
                if !sent.isEmpty { try await client.send(sent) }
                if sent.hasSuffix("\n") { _ = try await client.received("starting") }
                idle.append(client)
            }
            let probe = try await RawClient.connect(port)
            try await probe.send("GET /live HTTP/1.1\r\n\r\nGET /ready HTTP/1.1\r\n\r\n")
            #expect(try await probe.received("not ready").hasPrefix("HTTP/1.1 200"))
            _ = try await idle[0].receivedToTheEnd()
            #expect(idle[1].isOpen && idle[2].isOpen)
        }
    }

    /// Works until it is cancelled, and tells how far it is.
    private struct SlowConsole: ConsoleBackend {
        let steps: AsyncStream<String>.Continuation

        func respond(_ request: ConsoleRequest) async -> ConsoleResponse {
            steps.yield("begun")
            do { try await Task.sleep(for: .seconds(20)) } catch { steps.yield("cancelled") }
            steps.finish()
            return .json(ByteBuffer())
        }
    }

    @Test func workOnAPageOfTheConsoleEndsWhenTheBrowserLeaves() async throws {
        let (steps, continuation) = AsyncStream.makeStream(of: String.self)
        try await withServer {
            $0.console = SlowConsole(steps: continuation)
        } _: { port in
            let client = try await RawClient.connect(port)
            try await client.send("GET /console/api/records HTTP/1.1\r\n\r\n")
            var reported: [String] = []
            for await step in steps {
                reported.append(step)
                if step == "begun" { try await client.close() }
            }
            #expect(reported == ["begun", "cancelled"])
        }
    }

    @Test func aPortInUseIsReportedWithARemedy() async throws {
        try await withServer { port in
            var configuration = AdminServer.Configuration(
                host: "127.0.0.1", port: port, version: "1", logLevel: LogThreshold(.info), reported: MetricRegistry())
            configuration.limits = AdminLimits()
            let error = await #expect(throws: ListenError.self) {
                _ = try await AdminServer.start(configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            }
            #expect(error?.description.contains("--admin-listen") == true)
        }
    }
}
