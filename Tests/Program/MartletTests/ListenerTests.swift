import Environment
import Gateway
import Testing
import TransportSecurity

@testable import NodeConfig

struct ListenerTests {
    private func options(_ text: String) throws -> ServeOptions { try ServeOptions(places: [try ConfigFile.parse(text, path: "m.yaml")]) }

    @Test func severalListenersHaveTheirOwnAddressesAndSecurity() throws {
        let options = try options(
            """
            listeners: PLAINTEXT://127.0.0.1:9092, SSL://0.0.0.0:9093,CLIENTS://[::1]:9094
            advertised.listeners: SSL://broker.example.com:19093,CLIENTS://inside.example.com
            listener.security.protocol.map: CLIENTS:SSL
            tls.certificate: node.pem
            tls.ca: ca.pem
            listener.name.clients.ssl.client.auth: required
            listener.name.clients.ssl.keystore.location: other.pem
            """)
        #expect(options.listeners.map(\.name) == ["PLAINTEXT", "SSL", "CLIENTS"])
        #expect(options.listeners.map(\.address.description) == ["127.0.0.1:9092", "0.0.0.0:9093", "[::1]:9094"])
        let reported = options.listeners.map { $0.advertisedAddress(hostName: "never").address.description }
        #expect(reported == ["127.0.0.1:9092", "broker.example.com:19093", "inside.example.com:9094"])
        #expect(options.listeners[0].security == .plaintext)
        var expected = TLSOptions(files: TLSFiles(certificate: "node.pem", key: "node.pem", authorities: "ca.pem"))
        #expect(options.listeners[1].security == .tls(expected))
        expected.files.certificate = "other.pem"
        expected.files.key = "other.pem"
        expected.policy.peerCertificate = .required
        #expect(options.listeners[2].security == .tls(expected))
    }

    @Test func anIPv6AddressNeedsNoBracketsBeforeItsPort() throws {
        let value = "A://fd00::5:9092,B://:::9092,C://fd00::5,fd00::1:5,::1:19092"
        let addresses = try ListenAddress.list(Setting(key: "advertised", value: value, source: .flag("--advertised")), portNeeded: false)
        #expect(addresses.map(\.address.description) == ["[fd00::5]:9092", "[::]:9092", "[fd00::5]:0", "[fd00::1:5]:0", "[::1]:19092"])
    }

    @Test func theProxyProtocolIsExpectedOnlyOnTheNamedListeners() throws {
        let listen = "listen: PLAINTEXT://0.0.0.0:1,SSL://0.0.0.0:2\ntls.certificate: a\n"
        let open = try options(listen + "proxy.protocol.listeners: ssl")
        #expect(open.listeners.map { $0.trustedProxies?.count } == [nil, 1])
        #expect(open.warnings.contains { $0.contains("can claim any address") })
        let guarded = try options(listen + "proxy.protocol.listeners: SSL\nproxy.protocol.trusted.addresses: 10.0.0.0/8,10.1.1.1")
        #expect(guarded.listeners.map { $0.trustedProxies?.count } == [nil, 2])
        #expect(!guarded.warnings.contains { $0.contains("can claim any address") })
        let wrong = [
            "proxy.protocol.listeners: OTHER", "proxy.protocol.trusted.addresses: 10.0.0.1",
            "proxy.protocol.listeners: SSL\nproxy.protocol.trusted.addresses: balancer.example.com",
        ]
        for settings in wrong { #expect(throws: ConfigurationError.self) { try options(listen + settings) } }
    }

    @Test func oneHostIsAdvertisedForAllListenersEachWithItsPort() throws {
        let options = try options("listen: PLAINTEXT://:1,SSL://:2\nadvertised: here\ntls.certificate: a")
        #expect(options.listeners.map { $0.advertisedAddress(hostName: "never").address.description } == ["here:1", "here:2"])
    }

    @Test func versionsFollowFromTheSuitesAsInJava() throws {
        func policy(_ more: String) throws -> TLSPolicy? {
            guard case .tls(let tls) = try options("listen: SSL://:1\ntls.certificate: a\n\(more)").listeners[0].security else {
                return nil
            }
            return tls.policy
        }
        #expect(try policy("ssl.enabled.protocols: TLSv1.3")?.versions == .tls13 ... .tls13)
        #expect(try policy("ssl.enabled.protocols: TLSv1.3,TLSv1.2") == TLSPolicy())
        let old = try policy("ssl.cipher.suites: TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA")
        #expect(old?.versions == .tls12 ... .tls12)
        #expect(old?.suites == [.rsaAES128CBC])
        let new = try policy("ssl.cipher.suites: [TLS_AES_128_GCM_SHA256, TLS_AES_256_GCM_SHA384, TLS_CHACHA20_POLY1305_SHA256]")
        #expect(new?.versions == .tls13 ... .tls13)
    }

    private func tls(_ listener: ListenerOptions) -> TLSOptions? { if case .tls(let tls) = listener.security { tls } else { nil } }

    @Test func aListOfSuitesEnablesNoOthers() throws {
        let suites = "TLS_AES_256_GCM_SHA384,TLS_DHE_RSA_WITH_AES_256_GCM_SHA384"
        let read = try options("listen: SSL://:1\ntls.certificate: a\nssl.cipher.suites: \(suites)")
        let policy = try #require(tls(read.listeners[0])).policy
        #expect(policy.tls13Suites == [.aes256] && policy.versions.lowerBound == .tls13)
        #expect(read.warnings.contains { $0.hasSuffix("never enabled: TLS_DHE_RSA_WITH_AES_256_GCM_SHA384") })
    }

    @Test func pemTextsReplaceFilesAndStaySecret() throws {
        let read = try options(
            """
            listen: SSL://:1
            peers: 1@a:2,2@b:2
            ssl.keystore.certificate.chain: hush-chain
            ssl.keystore.key: hush-key
            tls.ca: nodes.pem
            listener.name.ssl.ssl.truststore.certificates: hush-ca
            """)
        let files = try #require(tls(read.listeners[0])).files
        let texts = [files.certificate, files.key, files.authorities ?? ""].map { String(decoding: files.texts[$0] ?? [], as: UTF8.self) }
        #expect(texts == ["hush-chain", "hush-key", "hush-ca"])
        #expect(read.peerTLS?.files.authorities == "nodes.pem" && read.peerTLS?.files.texts.count == 2)
        #expect(!"\(read.warnings) \(read.given.map(\.shownValue)) \(read.describedSettings) \(read.node.settings)".contains("hush"))
    }

    @Test(arguments: [nil, "none", "required"] as [String?])
    func aSASLListenerRequiresCertificatesUntilTheOperatorChooses(choice: String?) throws {
        let key = "listener.name.sasl_ssl.ssl.client.auth"
        let general = "listen: SSL://:1,SASL_SSL://:2\ntls: {certificate: a, ca: b}\nssl.client.auth: required\n"
        let read = try options(general + "sasl.enabled.mechanisms: SCRAM-SHA-512\n" + (choice.map { "\(key): \($0)" } ?? ""))
        #expect(read.listeners.map { tls($0)?.policy.peerCertificate == .required } == [true, choice != "none"])
        #expect(read.warnings.contains { $0.contains("set \(key) to none") } == (choice == nil))
        #expect(read.listeners.map { $0.clientAuthProblem != nil } == [false, choice == nil])
    }

    @Test func peersUsePlaintextOnlyOnOneMachineOrWhenConfigured() throws {
        #expect(try options("peers: 1@127.0.0.1:1,2@localhost:2").peerTLS == nil)
        #expect(try options("peers: 1@10.0.0.1:1,2@10.0.0.2:1\npeer-security: plaintext").peerTLS == nil)
        let tls = try options("peers: 1@10.0.0.1:1,2@10.0.0.2:1\ntls.certificate: a\ntls.ca: b").peerTLS
        #expect(tls?.policy.peerCertificate == .required)
    }

    @Test(arguments: [
        ("listen: 0.0.0.0:1,0.0.0.0:2", "one address, or several with names"),
        ("listen: A://:1,B://:2", "listener A has no security protocol"),
        (
            "listen: A://:1\nlistener.security.protocol.map: A:TLS",
            "unknown security protocol TLS: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"
        ),
        ("listen: SASL_SSL://:1", "needs a certificate: set tls.certificate"),
        ("listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: GSSAPI", "SCRAM-SHA-512, SCRAM-SHA-256, OAUTHBEARER, PLAIN"),
        ("listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: PLAIN", "listener.name.sasl_plaintext.plain.sasl.jaas.config="),
        (
            "listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: PLAIN\nlistener.name.sasl_plaintext.plain.sasl.jaas.config: a.B required;",
            "has no users"
        ),
        ("listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: OAUTHBEARER", "OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url"),
        ("\(tokens)keys.json", "expected an address like https://"),
        ("\(tokens)ftp://a/b", "expected an address like https://"),
        ("\(tokens)https://a/b\n\(module)unsecuredValidatorRequiredScope=x;", "for unsigned tokens"),
        (
            "\(tokens)https://a/b\nlistener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class: com.example.Validator",
            "com.example.Validator is not supported"
        ),
        ("listen: SSL://:1", "needs a certificate: set tls.certificate"),
        ("listen: PLAINTEXT://:1,plaintext://:2", "two listeners named PLAINTEXT"),
        ("listen: PLAINTEXT://:1,SSL://:1\ntls.certificate: a", "both at 0.0.0.0:1"),
        ("advertised: SSL://a:1", "names SSL, but the listeners are PLAINTEXT"),
        ("listen: PLAINTEXT://:1,SSL://:2\nadvertised: a:3\ntls.certificate: a", "a host for all listeners"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.client.auth: required", "needs the CAs that issue clients' certificates"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.client.auth: maybe", "expected one of none, requested, required"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.keystore.type: PKCS11", "expected PEM, PKCS12 or JKS"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.cipher.suites: DES", "expected a list of TLS_AES_128_GCM_SHA256"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.cipher.suites: TLS_RSA_WITH_AES_128_GCM_SHA256", "expected a list of"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.cipher.suites: TLS_AES_128_GCM_SHA256,TLS_AES", "expected a list of"),
        ("listen: SSL://:1\ntls.certificate: a\ntls.ca: b\nssl.truststore.certificates: c", "are alternatives"),
        ("listen: SSL://:1\ntls.certificate: a\nssl.principal.mapping.rules: RULE:x", "RULE:PATTERN/REPLACEMENT/"),
        ("listen: SSL://:1\ntls.certificate: a\ntls.principal: name", "expected subject, host, email, uri"),
        ("peers: 1@10.0.0.1:1,2@10.0.0.2:1", "nodes on different machines use TLS between them: set tls.certificate"),
        ("peers: 1@127.0.0.1:1\npeer-listen: 0.0.0.0:1", "or set peer-security=plaintext"),
        ("listener.name.ssl.ssl.client.auth: none", "is for a listener that does not exist"),
        ("listener.name.plaintext.num.partitions: 1", "is not a listener setting"),
    ])
    func anInvalidListenerIsReportedWithItsSettingAndTheAllowedValues(text: String, message: String) throws {
        let error = try #require(throws: ConfigurationError.self) { _ = try options(text) }
        #expect(error.description.hasPrefix("m.yaml: "))
        #expect(error.description.contains(message), "\(error.description)")
    }

    private static let tokens = "listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url: "
    private static let module =
        "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config: org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "

    @Test func whereKeysOfTokensAreIsReadAsInKafka() throws {
        func place(_ address: String) throws -> TokenKeyOptions.Place? {
            let read = try options("\(Self.tokens)\(address)\n\(Self.module)ssl.truststore.location=/ca.pem ssl.truststore.type=PEM;")
            #expect(
                read.node.logins[ListenerName("SASL_PLAINTEXT")]?.tokens != nil && read.warnings.isEmpty == !address.contains("http://a"))
            #expect(read.listeners.first?.tokenKeys?.authorities == "/ca.pem")
            return read.listeners.first?.tokenKeys?.place
        }
        #expect(try place("file:///etc/keys%20here.json") == .file("/etc/keys here.json"))
        #expect(try place("https://idp.example.com") == .server(HostPort(host: "idp.example.com", port: 443), path: "/", isSecure: true))
        #expect(try place("http://a:81/k%20s?x=1") == .server(HostPort(host: "a", port: 81), path: "/k%20s?x=1", isSecure: false))
        #expect(try place("https://[::1]:8443/k") == .server(HostPort(host: "::1", port: 8443), path: "/k", isSecure: true))
    }

    @Test func aTokenSettingWithTheMechanismsNameTakesPrecedence() throws {
        let own = "listener.name.sasl_plaintext.oauthbearer.sasl.oauthbearer.jwks.endpoint.url: file:///own.json"
        let read = try options("\(Self.tokens)file:///all.json\n\(own)\n\(Self.module)unsecuredLoginStringClaim_sub=unused;")
        #expect(read.listeners.first?.tokenKeys?.place == .file("/own.json") && read.warnings.isEmpty)
    }

    /// A line as it stands in Kafka's manual.
    @Test func usersOfPlainAreReadAsInKafka() throws {
        let options = try options(
            """
            listeners: CLIENTS://:1,PLAINTEXT://:2
            listener.security.protocol.map: CLIENTS:SASL_PLAINTEXT
            sasl.enabled.mechanisms: PLAIN,SCRAM-SHA-512
            listener.name.clients.connections.max.reauth.ms: 60000
            listener.name.clients.plain.sasl.jaas.config: >-
              org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="admin-secret"
              user_admin="admin-secret" user_alice='a \"b\" c;d' user_bob=plain;
            """)
        #expect(options.listeners.map { $0.login != nil } == [true, false])
        let rules = try #require(options.node.logins[ListenerName("CLIENTS")])
        #expect(rules.mechanisms.map(\.name) == ["PLAIN", "SCRAM-SHA-512"] && rules.sessionMax == .seconds(60))
        for (user, password) in [("admin", "admin-secret"), ("alice", "a \"b\" c;d"), ("bob", "plain")] {
            #expect(try rules.passwords.user(provenBy: Array("\0\(user)\0\(password)".utf8)) == user)
        }
        let secret = options.given.first { $0.key.hasSuffix("jaas.config") }
        #expect(secret?.shownValue == "[hidden]" && !options.node.settings.values.contains { $0.contains("admin-secret") })
    }

    /// A file of Kafka's may speak of logins on listeners that this node does not have, and of mechanisms that are not served.
    @Test func settingsForLoginsElsewhereDoNotKeepANodeFromStarting() throws {
        let idle = try options("sasl.enabled.mechanisms: GSSAPI\nlistener.name.sasl_ssl.plain.sasl.jaas.config: 'x required;'")
        #expect(idle.node.logins.isEmpty && idle.warnings.contains { $0.hasPrefix("without effect in Martlet: listener.name.sasl_ssl") })
        let some = try options("listen: SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms: GSSAPI,SCRAM-SHA-512")
        #expect(some.node.logins[ListenerName("SASL_PLAINTEXT")]?.mechanisms.count == 1)
        #expect(some.warnings.contains { $0.contains("supports only SCRAM-SHA-512") })
    }

    @Test func anUnusedCertificateIsReported() throws {
        #expect(try options("tls.certificate: a").warnings.count == 1)
        #expect(try options("listen: SSL://:1\ntls.certificate: a").warnings.isEmpty)
    }
}
