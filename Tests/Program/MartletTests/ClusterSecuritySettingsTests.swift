import Authentication
import ClusterMetadata
import Environment
import Foundation
import Gateway
import Node
import Testing

@testable import ClusterTools
@testable import NodeConfig

/// What a node registers of its settings, and the command that `add-node` builds from them.
struct ClusterSecuritySettingsTests {
    private static let authorizer = "authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer"

    private func options(_ text: String) throws -> ServeOptions { try ServeOptions(places: [try ConfigFile.parse(text, path: "m.yaml")]) }

    @Test(arguments: [
        ("PLAINTEXT://127.0.0.1:1,SASL_SSL://:2", "none", false), ("PLAINTEXT://:1", "none", true), ("SSL://127.0.0.1:1", "none", true),
        ("SSL://:1", "requested", true), ("SSL://:1", "required", false),
    ])
    func anonymousAsSuperUserIsUnsafeUnlessOnlyThisMachineCanBeAnonymous(listen: String, clientAuth: String, isUnsafe: Bool) throws {
        let options = try options(
            "listen: \(listen)\ntls: {certificate: a, ca: b}\nssl.client.auth: \(clientAuth)\n\(Self.authorizer)\nsuper.users: User:ANONYMOUS"
        )
        #expect(options.warnings.contains { $0.hasPrefix("UNSAFE: User:ANONYMOUS") } == isUnsafe)
    }

    @Test func aLoopbackListenerIsNotOneOfAClusterOfSeveralMachines() throws {
        let options = try options("listen: PLAINTEXT://127.0.0.1:1,SSL://:2\ntls: {certificate: a, ca: b}\npeers: 1@a:3,2@b:3")
        #expect(options.node.security?.listeners.map(\.isShared) == [false, true])
    }

    @Test func theListenerForALostPasswordIsLocal() throws {
        let options = try options(
            """
            peers: 1@a:3,2@b:3
            listen: SASL_SSL://0.0.0.0:9093,PLAINTEXT://127.0.0.1:9092
            advertised: SASL_SSL://a:9093,PLAINTEXT://127.0.0.1:9092
            tls: {certificate: a, ca: b}
            \(Self.authorizer)
            super.users: User:admin;User:ANONYMOUS
            """)
        #expect(options.listeners.map { $0.advertisedAddress(hostName: "never").address.description } == ["a:9093", "127.0.0.1:9092"])
        #expect(options.node.security?.listeners.map(\.isLoopback) == [true, false])
        #expect(!options.warnings.contains { $0.hasPrefix("UNSAFE") })
    }

    @Test func aSuperUserOfAnotherTypeThanUserGetsAWarning() throws {
        let options = try options("\(Self.authorizer)\nsuper.users: user:admin;User:root;Group:ops")
        let warnings: [String] = options.warnings.filter { $0.contains("matches no client") }
        #expect(warnings.map { String($0.prefix { $0 != " " }) } == ["user:admin", "Group:ops"])
    }

    @Test func theDowngradeSettingHasNoPlaceInTheFile() {
        #expect(throws: ConfigurationError.self) { try options("security.downgrade.enable: true") }
    }

    @Test func theFirstUserNeedsANameAndAReadablePassword() {
        let name = Setting(key: "first-user.name", value: "admin", source: .flag("--set"))
        let file = Setting(key: "first-user.password-file", value: "/nonexistent/password", source: .flag("--set"))
        for given in [[name], [file], [name, file]] { #expect(throws: ConfigurationError.self) { try FirstUser.read(given) } }
    }

    @Test func aNewNodeGetsTheListenersAndSettingsOfAnotherButNoSecret() throws {
        let options = try options(
            """
            node.id: 2
            peers: 1@one:9094,2@two:9094
            listen: LOCAL://127.0.0.1:9092,SASL_SSL://0.0.0.0:9093
            advertised: SASL_SSL://two:19093
            listener.security.protocol.map: LOCAL:PLAINTEXT
            tls: {certificate: /etc/node-2.pem, key: /etc/node-2.key, ca: /etc/ca.pem}
            sasl.enabled.mechanisms: PLAIN
            listener.name.sasl_ssl.plain.sasl.jaas.config: org.apache.kafka.common.security.plain.PlainLoginModule required user_a="pw";
            super.users: User:a;User:b
            """)
        let settings = options.node.settings.merging(options.describedSettings) { own, _ in own }
        let command = try NewNodeCommand(
            node: 3, peers: "1@one:9094,2@two:9094", like: 2, settings: settings.mapValues { $0.isEmpty ? nil : $0 })
        let expected = [
            "martlet serve --node-id 3 --peers 1@one:9094,2@two:9094 --peer-listen HOST:9094",
            "--listen LOCAL://127.0.0.1:9092,SASL_SSL://0.0.0.0:9093 --advertised SASL_SSL://HOST:19093 --data-dir DIRECTORY --join-only",
            "--set listener.security.protocol.map=LOCAL:PLAINTEXT --set sasl.enabled.mechanisms=PLAIN",
            "--tls-certificate /etc/node-3.pem --tls-ca /etc/ca.pem --set 'super.users=User:a;User:b' --tls-key /etc/node-3.key",
            "--config SECRETS",
        ]
        #expect(command.text == expected.joined(separator: " "))
        #expect(command.secrets == ["listener.name.sasl_ssl.plain.sasl.jaas.config"])
    }

    @Test(arguments: [("two:8081", "HOST:8081"), ("0.0.0.0:8081", "0.0.0.0:8081"), ("127.0.0.1:8081", "127.0.0.1:8081")])
    func aNewNodeServesTheSchemaRegistryLikeTheOthers(address: String, expected: String) throws {
        let settings = try options("schema-registry.listen: \(address)").describedSettings
        let command = try NewNodeCommand(node: 3, peers: "2@two:9094", like: 2, settings: settings.mapValues { $0 })
        #expect(command.text.hasSuffix("--schema-registry-listen \(expected)"))
    }

    @Test func theSettingsOfOneNodeProtectTheWholeCluster() throws {
        var image = MetadataImage()
        for id in [NodeID(1), NodeID(2)] { image.replay(.registerNode(NodeRecord(id: id, directory: 1, rack: nil, endpoints: []))) }
        func register(_ node: Int32, _ text: String) throws -> [Bool] {
            image.replay(.registerSecurity(NodeID(node), try #require(try options(text).node.security)))
            let settings = ClusterWideSettings(image)
            return [settings.servesRegistry, settings.hasArchive, !settings.allowsTopicDeletion]
        }
        _ = try register(1, "schema-registry.listen: 127.0.0.1:8081\narchive: s3://records/a\ndelete.topic.enable: false")
        let withPlainNode = try register(2, "num.partitions: 1")
        #expect(withPlainNode == [true, true, true])
        #expect(SecurityFindings(image).problems(of: NodeID(1)).isEmpty)
        let allPlain = try register(1, "num.partitions: 1")
        #expect(allPlain == [false, false, false])
    }

    @Test func aNewNodeAdvertisesTheSameSingleAddress() throws {
        let settings = [
            "listeners": "INSIDE://one:9092,OUTSIDE://one:9096", "advertised.listeners": "OUTSIDE://kafka.example.com:9096",
            "single.address.listeners": "outside",
        ]
        let command = try NewNodeCommand(node: 2, peers: "1@one:9094", like: 1, settings: settings)
        #expect(command.text.contains("--listen INSIDE://HOST:9092,OUTSIDE://HOST:9096 --advertised OUTSIDE://kafka.example.com:9096"))
    }

    @Test func theAddressPlaceholderDiffersFromListenerNames() throws {
        let command = try NewNodeCommand(node: 2, peers: "1@one:9094", like: 1, settings: ["listeners": "HOST://one:9092"])
        #expect(command.text.contains("--peer-listen NEW_ADDRESS:9094 --listen HOST://NEW_ADDRESS:9092"))
    }

    @Test func trialModeAndDelegationTokensAreCompared() throws {
        let plain = try options("node.id: 1").node.security?.settings
        let other = try options("\(Self.authorizer)\nauthorizer.trial: true\ndelegation.token.secret.key: 0123456789abcdef").node.security
        #expect(plain?["authorizer.trial"] == "false" && other?.settings["authorizer.trial"] == "true")
        #expect(plain?["delegation.token.secret.key"] == "unset" && other?.settings["delegation.token.secret.key"] == "set")
    }

    @Test func theFirstUsersSaltIsAsLongAsThatOfOtherUsers() throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("password-\(UUID())")
        try Data("secret\n".utf8).write(to: file)
        let user = try FirstUser.read([
            Setting(key: "first-user.name", value: "admin", source: .flag("--set")),
            Setting(key: "first-user.password-file", value: file.path, source: .flag("--set")),
        ])
        try FileManager.default.removeItem(at: file)
        #expect(user?.credentials.values.map(\.salt.count) == [24, 24])
    }
}
