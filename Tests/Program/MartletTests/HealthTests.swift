import AdminAPI
import HTTPFetch
import Logging
import Platform
import TestTraits
import Testing

@testable import NodeConfig
@testable import martlet

@Suite(.realTime) struct HealthTests {
    @Test func aWildcardListenerIsFoundOnThisMachine() {
        #expect(HostPort(host: "0.0.0.0", port: 1).dialled == HostPort(host: "127.0.0.1", port: 1))
        #expect(HostPort(host: "::", port: 1).dialled == HostPort(host: "127.0.0.1", port: 1))
        #expect(HostPort(host: "10.0.0.1", port: 1).dialled == HostPort(host: "10.0.0.1", port: 1))
    }

    @Test func theAddressIsThatOfTheNodesOwnSettings() throws {
        let environment = ["MARTLET_ADMIN_LISTEN": "0.0.0.0:19095", "MARTLET_ADMIN_SECURITY": "open"]
        let given = try ServeOptions.gather(config: nil, flags: [], environment: environment)
        #expect(given.admin.listen == HostPort(host: "0.0.0.0", port: 19095))
        #expect(try ServeOptions.gather(config: nil, flags: [], environment: [:]).admin.listen == HostPort(host: "127.0.0.1", port: 9095))
    }

    @Test func aNodeThatStartsIsNotReadyAndSaysWhy() async throws {
        let server = try await AdminServer.start(
            AdminServer.Configuration(
                host: "127.0.0.1", port: 0, version: "test", logLevel: LogThreshold(.info), reported: MetricRegistry()),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let response = try await HTTPCall("/ready", host: "127.0.0.1", port: server.port, timeout: .seconds(10)).send()
        #expect(response.status == 503 && response.text.hasPrefix("not ready: ") && !response.text.hasSuffix("\n"))
        #expect(try await HTTPCall("/live", host: "127.0.0.1", port: server.port, timeout: .seconds(10)).send().status == 200)
        try await server.close()
        do {
            _ = try await HTTPCall("/ready", host: "127.0.0.1", port: server.port, timeout: .seconds(10)).send()
            Issue.record("nobody is there, and an answer came")
        } catch {
            #expect(error.description.contains("connection refused"))
        }
    }
}
