import Environment
import Gateway
import Testing
import TransportSecurity

@testable import NodeConfig

/// The smallest forms of what real `server.properties` files contain, and Kafka starts with.
struct KafkaPropertiesTests {
    private func options(_ lines: String) throws -> ServeOptions {
        let single = """
            node.id=1
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@broker:9093
            listeners=CLIENT://:9092,CONTROLLER://:9093,
            inter.broker.listener.name=CLIENT
            listener.security.protocol.map=CLIENT:PLAINTEXT, CONTROLLER: PLAINTEXT,

            """
        return try ServeOptions(places: [try ConfigFile.parse(single + lines, path: "server.properties")])
    }

    private static let tls = "listener.security.protocol.map=CLIENT:SSL\nssl.keystore.location=store.p12\n"

    @Test(arguments: [
        "", "broker.id=1", "broker.id=-1", "port=9092\nhost.name=a", "max.request.size=5", "rsm.config.chunk.size=4",
        "listener.name.client.max.connections=5", "listener.name.client.num.network.threads=6",
        tls + "ssl.keystore.type=pkcs12\nlistener.name.client.ssl.endpoint.identification.algorithm=",
    ])
    func aSingleVoterStartsAloneWithoutAPortForPeers(lines: String) throws {
        let read = try options(lines)
        #expect(try read.peerAddresses() == nil && read.node.id == NodeID(1))
        #expect(read.listeners.map(\.address.description) == ["0.0.0.0:9092"])
    }

    @Test(arguments: [
        ("", false), ("join-only=true", true), ("peer-listen=localhost:1", true), ("peers=1@localhost:1", true),
        ("peers=1@localhost:1,2@localhost:2", true), ("peers=1@localhost:1,2@localhost:2\njoin-only=false", false),
        ("peers=1@localhost:1,2@localhost:2\nephemeral=true", false), ("controller.quorum.voters=1@localhost:1", false),
        ("controller.quorum.voters=1@localhost:1,2@localhost:2", true),
    ])
    func aNodeThatOthersCanReachOnlyJoins(lines: String, joinsOnly: Bool) throws {
        let settings = try ConfigFile.parse("node.id=1\n" + lines, path: "server.properties")
        #expect(try ServeOptions(places: [settings]).joinsOnly == joinsOnly)
    }

    @Test func aListenerHasItsOwnConnectionLimit() throws {
        #expect(try options("listener.name.client.max.connections=5").listeners[0].connectionsMax == 5)
        #expect(try options("max.connections=5").listeners[0].connectionsMax == nil)
        #expect(throws: ConfigurationError.self) { try options("listener.name.client.max.connections=many") }
    }

    @Test func localVotersStayPlaintextButSaySo() throws {
        let read = try options(
            "controller.quorum.voters=1@localhost:1,2@localhost:2\nlistener.security.protocol.map=CLIENT:SASL_PLAINTEXT")
        #expect(read.peerTLS == nil && read.warnings.contains { $0.contains("unlike Kafka's listener CLIENT") })
    }

    @Test func logDirsOverridesLogDir() throws { #expect(try options("log.dirs=/b\nlog.dir=/a").dataDirectory == "/b") }

    @Test(arguments: ["", "0.0.0.0"])
    func aWildcardIsAdvertisedAsTheHostName(host: String) throws {
        let listener = try options("advertised.listeners=CLIENT://\(host):7").listeners[0]
        #expect(listener.advertisedAddress(hostName: "here").address == HostPort(host: "here", port: 7))
    }

    @Test func oldTLSVersionsAreListedButNeverEnabled() throws {
        let read = try options(Self.tls + "ssl.enabled.protocols=TLSv1.2,TLSv1.1,TLSv1")
        var expected = TLSOptions(files: TLSFiles(certificate: "store.p12", key: "store.p12"))
        expected.policy.versions = .tls12 ... .tls12
        #expect(read.listeners[0].security == .tls(expected) && read.warnings.contains { $0.hasSuffix("not TLSv1.1, TLSv1") })
        #expect(throws: ConfigurationError.self) { try options(Self.tls + "ssl.enabled.protocols=TLSv1.1") }
    }

    @Test func votersWithCertificatesKeepTLSBetweenThem() throws {
        let read = try options("controller.quorum.voters=1@a:1,2@b:1\nssl.keystore.location=a\nssl.truststore.location=b")
        #expect(read.peerTLS?.policy.peerCertificate == .required)
        #expect(throws: ConfigurationError.self) { try options(Self.tls + "controller.quorum.voters=1@a:1,2@b:1") }
    }

    @Test func theSettingsOfPlugInsAreNotShown() throws {
        let ldap = "ldap.java.naming.security.credentials=hush"
        let read = try options("rsm.config.storage.aws.secret.access.key=hush\n\(ldap)\nlistener.name.client.\(ldap)")
        #expect(!"\(read.warnings) \(read.given.map(\.shownValue))".contains("hush"))
    }
}
