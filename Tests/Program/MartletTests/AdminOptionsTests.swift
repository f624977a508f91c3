import Foundation
import Testing

@testable import NodeConfig

struct AdminOptionsTests {
    private func admin(_ text: String) throws -> AdminOptions {
        try ServeOptions(places: [try ConfigFile.parse(text, path: "m.yaml")]).admin
    }

    @Test(arguments: ["127.0.0.1:1", "localhost:1", "'[::1]:1'", "127.8.9.1:1"])
    func aLoopbackListenerNeedsNoSecret(address: String) throws {
        #expect(try admin("admin-listen: \(address)").token == nil)
    }

    @Test(arguments: ["0.0.0.0:1", "'[::]:1'", "10.0.0.1:1", "broker.example.com:1", "SSL://0.0.0.0:1"])
    func anExposedListenerNeedsASecret(address: String) throws {
        let tls = "\ntls.certificate: a\ntls.ca: b"
        let error = try #require(throws: ConfigurationError.self) { _ = try admin("admin-listen: \(address)\(tls)") }
        #expect(error.description.contains("set admin.token") && error.description.contains("admin.security=open"))
        #expect(try admin("admin-listen: \(address)\(tls)\nadmin.token: s3cret").token == "s3cret")
        #expect(try admin("admin-listen: \(address)\(tls)\nadmin.security: open").token == nil)
    }

    @Test func openMetricsDoNotReplaceTheToken() throws {
        let exposed = "admin-listen: 0.0.0.0:1\nadmin.security: open-metrics"
        #expect(throws: ConfigurationError.self) { _ = try admin(exposed) }
        #expect(try admin("\(exposed)\nadmin.token: s3cret").metricsAreOpen)
        #expect(try !admin("admin.security: open\nadmin.token: s3cret").metricsAreOpen)
    }

    @Test func anOpenConsoleOpensTheMetricsAndDoesNotReplaceTheToken() throws {
        let exposed = "admin-listen: 0.0.0.0:1\nadmin.security: open-console"
        #expect(throws: ConfigurationError.self) { _ = try admin(exposed) }
        let options = try admin("\(exposed)\nadmin.token: s3cret")
        #expect(options.consoleIsOpen && options.metricsAreOpen && !options.isOpen)
        #expect(try !admin("admin.security: open").consoleIsOpen)
    }

    @Test func clientCertificatesWillDoWithTLS() throws {
        let options = try admin(
            "admin-listen: SSL://0.0.0.0:1\ntls.certificate: a\ntls.ca: b\nlistener.name.admin.ssl.client.auth: required")
        #expect(options.tls?.policy.peerCertificate == .required)
    }

    @Test func theTokenMayStandInAFile() throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-token-\(UUID().uuidString)")
        try "s3cret\n".write(to: file, atomically: true, encoding: .utf8)
        defer { unlink(file.path) }
        #expect(try admin("admin.token-file: \(file.path)").token == "s3cret")
        let error = try #require(throws: ConfigurationError.self) { _ = try admin("admin.token-file: \(file.path)\nadmin.token: other") }
        #expect(error.description.contains("set only one of them"))
        #expect(throws: ConfigurationError.self) { _ = try admin("admin.token-file: /none") }
    }

    @Test func aTokenIsNeverShown() throws {
        let error = try #require(throws: ConfigurationError.self) { _ = try admin("admin.token: 'two words'") }
        #expect(!error.description.contains("two words"))
    }
}
