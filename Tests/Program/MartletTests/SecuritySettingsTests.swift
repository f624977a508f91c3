import Authentication
import Authorization
import Gateway
import Testing

@testable import NodeConfig
@testable import martlet

struct SecuritySettingsTests {
    private static let kafka = "org.apache.kafka.common.security."

    private func options(_ lines: String...) throws(ConfigurationError) -> ServeOptions {
        let listeners = ["listeners=CLIENTS://:1", "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,OTHER:SASL_SSL"]
        return try ServeOptions(places: [(listeners + lines).map(setting)])
    }

    private func setting(_ line: String) -> Setting {
        let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        return Setting(key: String(parts[0]), value: String(parts[1]), source: .flag("--set"))
    }

    @Test(
        arguments: [
            "principal.builder.class", "create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class",
            "sasl.server.callback.handler.class", "sasl.oauthbearer.jwt.validator.class", "ssl.engine.factory.class", "security.providers",
            "ssl.trustmanager.algorithm",
        ], ["", "listener.name.clients.", "listener.name.clients.plain."])
    func javaCodeIsRefused(key: String, prefix: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try options("\(prefix)\(key)=com.example.Guard") }
        #expect(error.description.contains("\(prefix)\(key) is not supported: com.example.Guard"))
    }

    @Test func aDefaultKeyStoreNeedsToExistOnlyIfItIsUsed() throws {
        func files(_ lines: [String]) throws -> [String] {
            let common = ["listeners=SSL://:1", "ssl.keystore.location=/default", "listener.name.ssl.ssl.keystore.location=/own"]
            return try ServeOptions(places: [(common + lines).map(setting)]).files.map(\.value).sorted()
        }
        #expect(try files([]) == ["/own"])
        #expect(try files(["admin-listen=SSL://127.0.0.1:2"]) == ["/default", "/own"])
    }

    @Test(arguments: [
        ("sasl.oauthbearer.expected.isuer", "did you mean sasl.oauthbearer.expected.issuer"),
        ("listener.name.clients.sasl.oauthbearer.expected.isuer", "did you mean sasl.oauthbearer.expected.issuer"),
        ("listener.name.clients.plain.sasl.oauthbearer.expected.issuer", "is not a listener setting"),
        ("listener.name.clients.scram-sha-512.connection.max.reauth.ms", "is not a listener setting"),
        ("listener.name.client.sasl.oauthbearer.expected.issuer", "is for a listener that does not exist"),
        ("listener.name.sasl_plaintext.sasl.oauthbearer.expected.issuer", "is for a listener that does not exist"),
        ("sasl.enabled.mechanism", "did you mean sasl.enabled.mechanisms"),
        ("delegation.token.max.liftime.ms", "did you mean delegation.token.max.lifetime.ms"),
    ])
    func aMisspeltNameIsRefused(key: String, message: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try options("\(key)=1") }
        #expect(error.description.contains(message))
    }

    @Test(arguments: [
        "principal.builder.class=\(kafka)authenticator.DefaultKafkaPrincipalBuilder", "create.topic.policy.class.name=",
        "client.quota.callback.class=null", "ssl.trustmanager.algorithm=PKIX", "sasl.kerberos.service.name=kafka",
        "sasl.mechanism.inter.broker.protocol=PLAIN", "delegation.token.expiry.check.interval.ms=1",
        "listener.name.clients.plain.sasl.server.callback.handler.class=\(kafka)plain.internals.PlainServerCallbackHandler",
        "listener.name.clients.oauthbearer.sasl.login.callback.handler.class=com.example.InterBroker",
        "listener.name.clients.gssapi.sasl.jaas.config=a.B required;", "listener.name.other.sasl.enabled.mechanisms=PLAIN",
    ])
    func harmlessSettingsAndKafkasDefaultsOnlyWarn(line: String) throws {
        #expect(try options(line).warnings == ["without effect in Martlet: \(setting(line).key)"])
    }

    @Test(arguments: [
        "delegation.token.secret.key=hush", "delegation.token.master.key=hush", "password.encoder.secret=hush", "ssl.key.password=hush",
        "sasl.oauthbearer.client.credentials.client.secret=hush", "sasl.oauthbearer.assertion.private.key.passphrase=hush",
        "ssl.keystore.key=hush", "confluent.basic.auth.user.info=me:hush", "sasl.oauthbearer.token.endpoint.url=https://me:hush@idp/token",
        "sasl.oauthbearer.jwks.endpoint.url=https://idp/keys?api_key=hush", "sasl.oauthbearer.jwks.endpoint.url=HTTP://idp/keys#hush",
        "archive.endpoint=https://idp?mail=a@b&key=hush", "archive.endpoint=https://me:hush?x@idp", "archive.endpoint=http://me:hush,/@idp",
        "archive=s3://me:hush@bucket",
    ])
    func secretsAreNotShown(line: String) {
        #expect(!setting(line).shownValue.contains("hush") && setting(line).shownValue.contains("[hidden]"))
        #expect(setting("peers=1@a:1,2@b:1").shownValue == "1@a:1,2@b:1")
        #expect(setting("archive.endpoint=https://me:x@idp:1/a?b=c").shownValue == "https://[hidden]@idp:1/a?[hidden]")
    }

    @Test func aListenerMayHaveItsOwnLimitsForAuthentication() throws {
        let read = try options(
            "listener.name.clients.sasl.server.max.receive.size=1000", "listener.name.clients.connection.failed.authentication.delay.ms=7")
        #expect(read.warnings.isEmpty && read.listeners[0].login?.frameBytesMax == 1000)
    }

    @Test func aBearerTokenIsNotSentOverPlainHTTP() throws {
        func read(_ url: String) throws(ConfigurationError) -> ServeOptions {
            try options(
                "sasl.enabled.mechanisms=OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url=\(url)",
                "sasl.oauthbearer.jwks.endpoint.token.file=/token")
        }
        let secure = try read("https://idp.example.com/keys")
        #expect(secure.listeners[0].tokenKeys?.bearerTokenFile == "/token" && secure.files.map(\.value) == ["/token"])
        let error = try #require(throws: ConfigurationError.self) { try read("http://idp.example.com/keys") }
        #expect(error.description.contains("needs an https URL"))
    }

    @Test func canonicallyEquivalentNamesAreDifferentUsers() throws {
        let users = "a.B required user_ren\u{E9}=\"one\" user_rene\u{301}=\"two\";"
        let read = try options("sasl.enabled.mechanisms=PLAIN", "listener.name.clients.plain.sasl.jaas.config=\(users)")
        let passwords = try #require(read.listeners[0].login).passwords
        #expect(throws: Never.self) { try passwords.user(provenBy: Array("\0ren\u{E9}\0one".utf8)) }
        #expect(throws: Never.self) { try passwords.user(provenBy: Array("\0rene\u{301}\0two".utf8)) }
        #expect(throws: LoginRefusal.wrongPassword) { try passwords.user(provenBy: Array("\0ren\u{E9}\0two".utf8)) }
        #expect(Authorizer.Settings.principals(in: "User:a\u{37E}b; User:c\u{A0}") == ["User:a\u{37E}b", "User:c\u{A0}"])
    }
}
