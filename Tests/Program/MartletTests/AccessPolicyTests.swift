import Testing

@testable import NodeConfig

struct AccessPolicyTests {
    private static let peers = "peers: 1@127.0.0.1:9094,2@127.0.0.1:9104"
    private static let protections = [
        "listen: SASL_PLAINTEXT://127.0.0.1:9092", "authorizer.class.name: \(AuthorizerClasses.standard)",
        """
        listen: SSL://127.0.0.1:9092
        listener.name.ssl: { tls.certificate: a, tls.ca: b, ssl.client.auth: required }
        """,
    ]

    private func options(_ lines: String...) throws -> ServeOptions {
        try ServeOptions(places: [try ConfigFile.parse(lines.joined(separator: "\n"), path: "m.yaml")])
    }

    @Test func aNodeWithoutProtectionsStaysOpen() throws {
        let open = try options(Self.peers, "proxy.protocol.listeners: PLAINTEXT", "schema-registry.listen: 0.0.0.0:8081")
        #expect(open.refusals.isEmpty && !open.admin.generatesToken)
    }

    @Test(arguments: protections) func eachProtectionClosesThePeerPort(protection: String) throws {
        #expect(try options(protection, Self.peers).refusals.map(\.remedy).first?.contains("peer-security=plaintext") == true)
        #expect(try options(protection).refusals.isEmpty)
        #expect(try options(protection, Self.peers, "peer-security: plaintext").refusals.isEmpty)
        #expect(try options(protection, Self.peers, "listener.name.peers.tls: { certificate: a, ca: b }").refusals.isEmpty)
    }

    @Test(arguments: protections) func eachProtectionClosesTheAdminPort(protection: String) throws {
        #expect(try options(protection).admin.generatesToken)
        #expect(try options(protection, "admin.security: open-metrics").admin.generatesToken)
        #expect(try !options(protection, "admin.security: open").admin.generatesToken)
        #expect(try !options(protection, "admin.token: s3cret").admin.generatesToken)
    }

    @Test func onlyTheAdminPortsOwnSettingLetsCertificatesOpenIt() throws {
        let tls = "admin-listen: SSL://0.0.0.0:1\nlisten: SSL://0.0.0.0:2\ntls: { certificate: a, ca: b }\nssl.client.auth: required"
        #expect(try options(tls).admin.generatesToken && !options(tls).admin.certificatesOpenPages)
        #expect(try !options(tls, "admin.token: s3cret").admin.certificatesOpenPages)
        let own = try options(tls, "listener.name.admin.ssl.client.auth: required").admin
        #expect(own.certificatesOpenPages && !own.generatesToken)
    }

    @Test func aLimitForOneDirectionOverridesTheTimestampDifferenceOfAnySource() throws {
        let difference = Setting(key: "log.message.timestamp.difference.max.ms", value: "5", source: .flag("--set"))
        let file = "log.message.timestamp: { before.max.ms: 7, after.max.ms: \(Int64.max) }"
        let settings = try ServeOptions(places: [[difference], try ConfigFile.parse(file, path: "m.yaml")]).node.settings
        #expect(settings["log.message.timestamp.before.max.ms"] == "7" && settings["log.message.timestamp.after.max.ms"] == "5")
    }

    @Test(arguments: [("PLAINTEXT", true), ("SASL_PLAINTEXT", false)])
    func aKafkaConfigurationConsentsThroughItsControllerListener(controller: String, starts: Bool) throws {
        let kafka = try options(
            "listeners: SASL_PLAINTEXT://:9092,CONTROLLER://:9093", "controller.listener.names: CONTROLLER",
            "listener.security.protocol.map: CONTROLLER:\(controller)", "controller.quorum.voters: 1@localhost:9093,2@localhost:9193")
        #expect(kafka.refusals.isEmpty == starts)
    }

    @Test func mechanismsNeedASASLListener() throws {
        #expect(try options("sasl.enabled.mechanisms: SCRAM-SHA-512").refusals.count == 1)
        #expect(try options("sasl.enabled.mechanisms: GSSAPI").refusals.isEmpty)
    }

    @Test func aRunningNodeIsJudgedByWhatItReports() throws {
        var reported: [String: String?] = [
            "listeners": "SASL_SSL://0.0.0.0:9093", "controller.quorum.voters": "1@a:9094,12@b:9094", "super.users": "",
        ]
        #expect(try AccessPolicy(of: 1, reported: reported).refusals.count == 1)
        #expect(try AccessPolicy(of: 2, reported: reported).refusals.isEmpty, "it has no peer port")
        reported["ssl.keystore.certificate.chain"] = .some(nil)
        #expect(try AccessPolicy(of: 1, reported: reported).refusals.isEmpty)
    }

    @Test(arguments: ["AUTHORISER", "SSL_CLIENT_AUTH_MODE", "SSL_CLIENTAUTH", "ADMIN_TOKENS", "ADMIN_TOKENFILE", "TLS_CRL_FILE"])
    func aVariableThatResemblesAProtectionIsRefused(name: String) throws {
        #expect(throws: ConfigurationError.self) { _ = try EnvironmentSettings.read(["MARTLET_\(name)": "x"]) }
        #expect(try EnvironmentSettings.read(["MARTLET_\(name)": ""]).settings.isEmpty)
    }

    @Test(arguments: ["ADMIN_PASSWORD", "ADMIN_PORT", "TLS_DIR", "TLS_CERT", "IMAGE", "AUTHOR", "ARCHIVE_BUCKET"])
    func anotherUnknownVariableIsOnlyNamed(name: String) throws {
        #expect(try EnvironmentSettings.read(["MARTLET_\(name)": "x"]).unknown == ["MARTLET_\(name)"])
    }
}
