import Authentication
import Environment
import Foundation
import Gateway
import Testing
import TransportSecurity

@testable import NodeConfig

/// The variables, files and volumes of the Apache, Confluent and Bitnami images, given to Martlet's image.
final class KafkaImageTests {
    private let root = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-image-\(UUID().uuidString)").path
    private static let plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    private static let kraft = """
        KAFKA_NODE_ID=3
        KAFKA_PROCESS_ROLES=broker,controller
        KAFKA_CONTROLLER_QUORUM_VOTERS=3@broker:9093
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_LISTENERS=IN://:19092,CONTROLLER://:9093,HOST_SIDE://:9092
        KAFKA_ADVERTISED_LISTENERS=IN://broker:19092,HOST_SIDE://localhost:9092
        KAFKA_INTER_BROKER_LISTENER_NAME=IN
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,IN:PLAINTEXT,HOST_SIDE:PLAINTEXT
        """
    private static let sasl = "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:SASL_PLAINTEXT,HOST_SIDE:SASL_PLAINTEXT"
    private static let three = "KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093,3@broker:9093"

    /// Uses the file that the image ships.
    init() throws {
        let shipped = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../../docker/martlet.yaml")
        try write(try String(contentsOf: shipped, encoding: .utf8).replacing("root: /\n", with: "root: \(root)\n"), to: "/martlet.yaml")
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: root) } catch { print("left behind: \(root): \(error)") }
    }

    private func write(_ text: String, to path: String) throws {
        let file = URL(fileURLWithPath: root + path)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try text.write(to: file, atomically: true, encoding: .utf8)
    }

    /// - Parameter lines: `NAME=VALUE`; the last value of a name counts.
    private func options(_ lines: String..., more: [String: String] = [:]) throws -> ServeOptions {
        var environment = more
        for line in lines.joined(separator: "\n").split(separator: "\n") {
            let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            environment[String(parts[0])] = String(parts[1])
        }
        return try ServeOptions.gather(config: root + "/martlet.yaml", flags: [], environment: environment)
    }

    @Test func variablesMayDeclareAndUseConfigProviders() throws {
        let providers =
            "KAFKA_CONFIG_PROVIDERS=env\nKAFKA_CONFIG_PROVIDERS_ENV_CLASS=org.apache.kafka.common.config.provider.EnvVarConfigProvider"
        let read = try options(Self.kraft, providers, "KAFKA_ADVERTISED_LISTENERS=IN://${env:POD}:1,HOST_SIDE://localhost:2\nPOD=pod-0")
        #expect(addresses(read).first == "IN 0.0.0.0:19092 pod-0:1")
    }

    private func addresses(_ options: ServeOptions) -> [String] {
        options.listeners.map { "\($0.name) \($0.address) \($0.advertisedAddress(hostName: "here").address)" }
    }

    private func accepts(_ options: ServeOptions, on listener: String, _ user: String, _ password: String) throws -> Bool {
        let passwords = try #require(options.node.logins[ListenerName(listener)]).passwords
        do { return try passwords.user(provenBy: Array("\0\(user)\0\(password)".utf8)) == user } catch { return false }
    }

    private func tls(_ listener: ListenerOptions) -> TLSOptions? { if case .tls(let tls) = listener.security { tls } else { nil } }

    @Test func aSingleKRaftNodeKeepsItsListenersAndOpensNoPortForPeers() throws {
        let read = try options(Self.kraft, "KAFKA_NUM_PARTITIONS=6", "KAFKA_HEAP_OPTS=-Xmx1g", "CLUSTER_ID=abc", "KAFKA_BROKER_RACK=")
        #expect(addresses(read) == ["IN 0.0.0.0:19092 broker:19092", "HOST_SIDE 0.0.0.0:9092 localhost:9092"])
        #expect(try read.peerAddresses() == nil && read.node.id == NodeID(3) && read.node.settings["num.partitions"] == "6")
        #expect(read.warnings.contains("variables without effect in Martlet: CLUSTER_ID, KAFKA_HEAP_OPTS"))
        #expect(read.given.first { $0.key == "num.partitions" }?.source == .environment("KAFKA_NUM_PARTITIONS"))
    }

    @Test(arguments: [
        ("", "PLAINTEXT 0.0.0.0:9092 127.0.0.1:9092"),
        ("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092", "PLAINTEXT 0.0.0.0:29092 kafka:29092"),
        ("KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092", "PLAINTEXT 0.0.0.0:9092 localhost:29092"),
        ("KAFKA_CFG_LISTENERS=PLAINTEXT://:9094", "PLAINTEXT 0.0.0.0:9094 here:9094"),
        ("KAFKA_CFG_LISTENERS=PLAINTEXT://:1\nKAFKA_LISTENERS=PLAINTEXT://:2", "PLAINTEXT 0.0.0.0:2 here:2"),
        ("KAFKA_CFG_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_PORT=1", "PLAINTEXT 0.0.0.0:9092 here:9092"),
        ("KAFKA_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_ADVERTISED_HOST_NAME=kafka\nKAFKA_PORT=9094", "PLAINTEXT 0.0.0.0:9094 kafka:9094"),
        ("\(kraft)\nMARTLET_LISTEN=0.0.0.0:7", "PLAINTEXT 0.0.0.0:7 127.0.0.1:7"),
        ("\(kraft)\nMARTLET_ADVERTISED=mine:7", "PLAINTEXT 0.0.0.0:9092 mine:7"),
    ])
    func theAddressesAreThoseOfKafkasImages(variables: String, expected: String) throws {
        #expect(addresses(try options(variables)) == [expected])
    }

    @Test func martletsOwnSettingsWinAndTheLogSaysSo() throws {
        let read = try options(Self.kraft, "KAFKA_CFG_NUM_PARTITIONS=6", "MARTLET_SET_num_partitions=2", "MARTLET_NODE_ID=3")
        #expect(read.node.settings["num.partitions"] == "2")
        #expect(read.warnings.contains("Martlet's own settings override num.partitions from environment variable KAFKA_CFG_NUM_PARTITIONS"))
    }

    @Test func variablesDoNotWeakenMartletsOwnListener() throws {
        let own = "MARTLET_LISTEN=SSL://0.0.0.0:1\nMARTLET_TLS_CERTIFICATE=a\nMARTLET_TLS_CA=b\nMARTLET_SET_ssl_client_auth=required"
        for variable in [
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SSL:PLAINTEXT", "KAFKA_LISTENER_NAME_SSL_SSL_CLIENT_AUTH=none",
            "KAFKA_TLS_SSL_CLIENT_AUTH=none", "KAFKA_LISTENER_NAME_SSL_SSL_TRUSTSTORE_LOCATION=c",
        ] {
            let found = tls(try options(own, "KAFKA_BROKER_ID=1", variable).listeners[0])
            #expect(found?.policy.peerCertificate == .required && found?.files.authorities == "b", "\(variable)")
        }
    }

    @Test func martletsOwnCertificateKeepsBitnamisDefaultAndSecuresPeers() throws {
        let own = "MARTLET_TLS_CERTIFICATE=a\nMARTLET_TLS_CA=b"
        #expect(tls(try options(own, "KAFKA_CFG_LISTENERS=SSL://:1").listeners[0])?.policy.peerCertificate == .required)
        #expect(try options(own, Self.kraft, Self.three).peerTLS?.policy.peerCertificate == .required)
    }

    @Test func kafkasVariablesNeedNoInit() throws {
        #expect(try !options(Self.kraft, Self.three).joinsOnly)
        #expect(try !options("KAFKA_ZOOKEEPER_CONNECT=zk:2181\nKAFKA_BROKER_ID=2\nMARTLET_PEERS=1@localhost:1,2@localhost:2").joinsOnly)
        #expect(try options(Self.kraft, Self.three, "MARTLET_JOIN_ONLY=true").joinsOnly)
        #expect(try options("MARTLET_PEERS=1@localhost:1,2@localhost:2").joinsOnly)
    }

    @Test func brokersThatWouldEachBeAClusterAreRejectedUnlessTheyRanThatWay() throws {
        let zooKeeper = "KAFKA_ZOOKEEPER_CONNECT=zk:2181\nMARTLET_DATA_DIR=\(root)/data"
        for id in [0, 1] { #expect(try options(zooKeeper, "KAFKA_BROKER_ID=\(id)").node.id == NodeID(Int32(id))) }
        let second = "\(zooKeeper)\nKAFKA_BROKER_ID=2\nKAFKA_DEFAULT_REPLICATION_FACTOR=3"
        let error = try #require(throws: ConfigurationError.self) { try self.options(second) }
        #expect(error.description.contains("broker.id=2 suggests several brokers"))
        #expect(try options(second, "MARTLET_PEERS=1@localhost:1,2@localhost:2").node.id == NodeID(2))
        try write("martlet-directory 1\nnode 1\ndirectory ab\n", to: "/data/identity")
        let upgraded = try options(second)
        #expect(upgraded.node.id == NodeID(1) && upgraded.node.settings["default.replication.factor"] == nil)
    }

    @Test(arguments: [("num.partitions: 2", "0.0.0.0:9092 127.0.0.1:9092"), ("listen: 0.0.0.0:7", "0.0.0.0:7 here:7")])
    func aMountedFileKeepsTheImagesAddressesUnlessItHasAListener(text: String, expected: String) throws {
        try FileManager.default.moveItem(atPath: root + "/martlet.yaml", toPath: root + "/container.yaml")
        try write(text, to: "/martlet.yaml")
        #expect(addresses(try options("MARTLET_CONTAINER_DEFAULTS=\(root)/container.yaml")) == ["PLAINTEXT \(expected)"])
    }

    @Test func aStartScriptsPropertiesFileKeepsTheDataOnTheVolume() throws {
        try write("listeners=PLAINTEXT://:9092\n", to: "/server.properties")
        try write("2 1 8:1 /volumes/x /tmp/kafka-logs rw - ext4 /dev/sda rw\n", to: "/proc/self/mountinfo")
        let environment = ["MARTLET_CONTAINER_DEFAULTS": root + "/martlet.yaml"]
        let read = try ServeOptions.gather(config: root + "/server.properties", flags: [], environment: environment)
        #expect(read.dataDirectory == root + "/tmp/kafka-logs")
        #expect(read.replacesKafka)
    }

    @Test func bitnamisMountedJaasFileEnablesPlain() throws {
        try write("KafkaServer { \(Self.plainModule) user_a=\"b\"; };", to: "/opt/bitnami/kafka/config/kafka_jaas.conf")
        let read = try options("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092")
        #expect(try accepts(read, on: "SASL_PLAINTEXT", "a", "b") && !accepts(read, on: "SASL_PLAINTEXT", "a", "c"))
    }

    @Test func aJaasFileWithASystemPropertyIsRejected() throws {
        try write("KafkaServer { \(Self.plainModule) user_a=\"${secret}\"; };", to: "/jaas.conf")
        let file = "KAFKA_SASL_ENABLED_MECHANISMS=PLAIN\nKAFKA_OPTS=-Djava.security.auth.login.config=\(root)/jaas.conf"
        let error = try #require(throws: ConfigurationError.self) { try self.options(Self.kraft, Self.sasl, file) }
        #expect(error.description.contains("Java system property"))
    }

    @Test(arguments: ["/opt/bitnami/kafka/config", "/etc/kafka", "/opt/kafka/config/kraft"])
    func aMountedFileThatAsksForLoginsIsFollowed(directory: String) throws {
        try write("listeners=SASL_PLAINTEXT://:9092\n", to: directory + "/server.properties")
        #expect(try options().listeners.map { $0.login != nil } == [true])
    }

    @Test func variablesOfKubernetesAndOfClientsChangeNothing() throws {
        let kubernetes = """
            KAFKA_PORT=tcp://10.0.0.1:9092
            KAFKA_PORT_9092_TCP_ADDR=10.0.0.1
            KAFKA_SERVICE_HOST=10.0.0.1
            KAFKA_SERVICE_PORT_CLIENT=9092
            KAFKA_CFG_SERVICE_PORT=1
            KAFKA_ADVERTISED_PORT=tcp://10.0.0.2:1
            MARTLET_SERVICE_HOST=10.0.0.3
            """
        let clients = """
            KAFKA_BROKERS=a:1
            KAFKA_PEERS=a:1
            KAFKA_PORT=9094
            KAFKA_LISTENERS=true
            KAFKA_COMPRESSION_TYPE=none
            KAFKA_MESSAGE_MAX_BYTES=1000
            KAFKA_LOG_DIR=/var/log
            KAFKA_NUM_PARTITIONS=many
            KAFKA_SSL_KEYSTORE_LOCATION=/missing
            KAFKA_SASL_JAAS_CONFIG=hush
            KAFKA_ZOOKEEPER_CONNECT=zk:2181
            KAFKA_OPTS=-Djava.security.auth.login.config=/missing
            """
        #expect(try options(kubernetes).warnings.isEmpty)
        #expect(try options(kubernetes, clients).given == options().given)
        #expect(try options(clients).warnings.first?.contains("meant for a client: KAFKA_COMPRESSION_TYPE, KAFKA_LISTENERS") == true)
        #expect(try options(Self.kraft, kubernetes, "KAFKA_BROKERS=a:1", "KAFKA_CORES=7").given == options(Self.kraft).given)
    }

    @Test func anAuthorizerIsFollowedEvenAlone() throws {
        #expect(try options("KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer").node.authorization != nil)
    }

    @Test func plainUsersComeFromAListenersVariableOrTheJaasFile() throws {
        try write(
            """
            // For the brokers
            Client { a.Module required password="zk"; };
            KafkaServer{ org.apache.kafka.common.security.scram.ScramLoginModule required;
              \(Self.plainModule) /* users */ user_all = "one" // of all listeners
            ;};
            in.KafkaServer { \(Self.plainModule) user_in="two//"; };
            """, to: "/jaas.conf")
        let shared = "\(Self.kraft)\n\(Self.sasl)\nKAFKA_SASL_ENABLED_MECHANISMS=PLAIN\n"
        let file = "KAFKA_OPTS=-Xss1m -Djava.security.auth.login.config=\(root)/jaas.conf -Dx=y"
        let read = try options(shared, file)
        #expect(try accepts(read, on: "HOST_SIDE", "all", "one") && accepts(read, on: "IN", "in", "two//"))
        #expect(try !accepts(read, on: "IN", "all", "one"))
        for name in ["HOST_SIDE", "HOST__SIDE"] {
            let own = try options(
                shared, file, more: ["KAFKA_LISTENER_NAME_\(name)_PLAIN_SASL_JAAS_CONFIG": "\\\n\(Self.plainModule)\nuser_a=\"b\";\n"])
            #expect(try accepts(own, on: "HOST_SIDE", "a", "b") && !accepts(own, on: "HOST_SIDE", "all", "one"))
        }
    }

    @Test(arguments: ["SCRAM___SHA___512", "SCRAM-SHA-512", "SCRAM_SHA_512"])
    func aMechanismsNameMayBeSpeltInAnyWay(mechanism: String) throws {
        let read = try options(Self.kraft, Self.sasl, "KAFKA_LISTENER_NAME_IN_\(mechanism)_CONNECTIONS_MAX_REAUTH_MS=5000")
        #expect(read.listeners.map { $0.login?.sessionMax } == [.seconds(5), nil])
    }

    @Test(arguments: [("SASL://:1", "sasl.oauthbearer"), ("SASL://:1,SASL_OAUTHBEARER://:2", "sasl_oauthbearer")])
    func aListenerWhoseNameEndsWithAMechanismKeepsItsSettings(listeners: String, prefix: String) {
        let names = VariableNames(listenersIn: ["KAFKA_LISTENERS": listeners])
        let key = names.key("LISTENER_NAME_SASL_OAUTHBEARER_SASL_OAUTHBEARER_EXPECTED_AUDIENCE")
        #expect(key == "listener.name.\(prefix).sasl.oauthbearer.expected.audience")
    }

    @Test func bitnamisUsersWorkForPlainAndScram() throws {
        try write("one;t\"w\\o\n", to: "/passwords")
        let read = try options(
            Self.kraft, Self.sasl, "KAFKA_CLIENT_USERS=a,b", "KAFKA_CLIENT_PASSWORDS_FILE=\(root)/passwords", "KAFKA_INTER_BROKER_USER=i",
            "KAFKA_INTER_BROKER_PASSWORD=three")
        #expect(read.node.firstUsers.map(\.name) == ["a", "b"])
        #expect(try accepts(read, on: "HOST_SIDE", "b", "t\"w\\o") && accepts(read, on: "IN", "i", "three"))
        #expect(try !accepts(read, on: "HOST_SIDE", "i", "three") && !accepts(read, on: "IN", "user", "bitnami"))
        #expect(!"\(read.warnings) \(read.given.map(\.shownValue)) \(read.describedSettings) \(read.node.settings)".contains("three"))
    }

    @Test func storesAndTheirPasswordsAreInTheSecretsDirectory() throws {
        for name in ["key", "store", "trust"] { try write("\(name)-hush\n", to: "/etc/kafka/secrets/\(name)") }
        let read = try options(
            """
            KAFKA_ADVERTISED_LISTENERS=SSL://kafka:1,SASL_SSL://kafka:2
            KAFKA_CFG_NUM_PARTITIONS=2
            KAFKA_SSL_KEYSTORE_FILENAME=k.jks
            KAFKA_SSL_TRUSTSTORE_FILENAME=t.jks
            KAFKA_SSL_KEY_CREDENTIALS=key
            KAFKA_SSL_KEYSTORE_CREDENTIALS=store
            KAFKA_SSL_TRUSTSTORE_CREDENTIALS=trust
            KAFKA_SSL_CLIENT_AUTH=requested
            """)
        let files = try #require(tls(read.listeners[0])).files
        #expect([files.certificate, files.authorities] == ["\(root)/etc/kafka/secrets/k.jks", "\(root)/etc/kafka/secrets/t.jks"])
        #expect([files.keyPassword, files.storePassword, files.authoritiesPassword] == ["key-hush", "store-hush", "trust-hush"])
        #expect(read.listeners.map { tls($0)?.policy.peerCertificate } == [.requested, TLSPolicy.PeerCertificate.none])
        #expect(!"\(read.warnings) \(read.given.map(\.shownValue)) \(read.describedSettings)".contains("hush"))
        #expect(try options(Self.kraft, "KAFKA_SSL_KEYSTORE_LOCATION=/unused").files.isEmpty)
    }

    @Test func bitnamiFindsItsCertificatesAndRequiresThoseOfClients() throws {
        let certs = "/opt/bitnami/kafka/config/certs/kafka."
        for name in ["keystore.jks", "truststore.jks", "keystore.pem", "keystore.key", "truststore.pem"] { try write("", to: certs + name) }
        let listeners = "KAFKA_CFG_LISTENERS=SSL://:1"
        let stores = try #require(tls(try options(listeners, "KAFKA_CERTIFICATE_PASSWORD=p").listeners[0]))
        #expect(stores.files.certificate == root + certs + "keystore.jks" && stores.files.authoritiesPassword == "p")
        #expect(stores.policy.peerCertificate == .required)
        let pem = try #require(tls(try options(listeners, "KAFKA_TLS_TYPE=PEM", "KAFKA_TLS_SSL_CLIENT_AUTH=requested").listeners[0]))
        #expect(pem.files.key == root + certs + "keystore.key" && pem.policy.peerCertificate == .requested)
    }

    @Test func aPlaintextQuorumFormsAPlaintextCluster() throws {
        let initial =
            "KAFKA_CONTROLLER_QUORUM_VOTERS=\nKAFKA_INITIAL_CONTROLLERS=1@a:9093:AAAAAAAAAAAAAAAAAAAA-A,3@broker:9093:BBBBBBBBBBBBBBBBBBBB_A"
        for voters in [Self.three, initial] {
            let read = try options(Self.kraft, voters)
            let addresses = try #require(try read.peerAddresses())
            #expect("\(addresses.listen) \(addresses.advertised)" == "0.0.0.0:9093 broker:9093" && read.peerTLS == nil)
            #expect(read.warnings.contains { $0.hasPrefix("nodes use plaintext between them") })
        }
    }

    @Test(arguments: [
        ("\(three)\n\(sasl)", "Kafka's nodes use SASL_PLAINTEXT between them (listener IN)"),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:1,3@localhost:3\n\(sasl)", "Kafka's nodes use SASL_PLAINTEXT between them"),
        ("\(sasl)\nMARTLET_ADVERTISED=mine:7", "a host for all listeners"),
        ("KAFKA_CLIENT_PASSWORDS_FILE=hush", "cannot be read"),
        ("KAFKA_AUTHORIZER_CLASS_NAME=com.example.Rules", "com.example.Rules is not supported"),
        ("KAFKA_AUTHORISER_CLASS_NAME=x", "did you mean authorizer.class.name?"),
        ("KAFKA_CFG_SSL_CLIENT_AUTHENTICATION=required", "did you mean ssl.client.auth?"),
        ("\(sasl)\nKAFKA_SASL_ENABLED_MECHANISMS=GSSAPI", "expected at least one of"),
        ("\(sasl)\nKAFKA_CFG_SASL_ENABLED_MECHANISMS=PLAIN", "PLAIN needs users"),
        ("\(sasl)\nKAFKA_SASL_ENABLED_MECHANISMS=PLAIN\nKAFKA_OPTS=-Djava.security.auth.login.config=/no", "JAAS file /no cannot be read"),
        ("\(sasl)\nKAFKA_CLIENT_USERS=a,b\nKAFKA_CLIENT_PASSWORDS=hush", "give each user a password"),
        ("KAFKA_LISTENER_NAME_IN_PLAIN_SASL_SERVER_CALLBACK_HANDLER_CLASS=com.example.Ldap", "is Java code"),
        ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=IN:SSL,HOST_SIDE:SSL\nKAFKA_SSL_KEY_CREDENTIALS=hush", "must name a readable file"),
        ("KAFKA_NODE_ID_COMMAND=hostname", "runs no shell commands"),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS=\nKAFKA_ZOOKEEPER_CONNECT=zk\nKAFKA_DEFAULT_REPLICATION_FACTOR=3", "list them in MARTLET_PEERS"),
    ])
    func settingsThatWouldBeLessSafeThanInKafkaAreRejected(variables: String, message: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try self.options(Self.kraft, variables) }
        #expect(error.description.contains(message) && !error.description.contains("hush"), "\(error)")
    }

    @Test func mountedPropertiesRankAsInTheirImages() throws {
        try write("num.partitions=2\nlisteners=PLAINTEXT://:9095\n", to: "/mnt/shared/config/server.properties")
        #expect(try options().admin.listen.port == 9096 && addresses(options()) == ["PLAINTEXT 0.0.0.0:9095 here:9095"])
        #expect(try options("KAFKA_NUM_PARTITIONS=3").node.settings["num.partitions"] == "3")
        try write("num.partitions=4\n", to: "/bitnami/kafka/config/server.properties")
        #expect(try options("KAFKA_NUM_PARTITIONS=3").node.settings["num.partitions"] == "4")
    }

    @Test(
        arguments: [
            ("/var/lib/kafka/data", "/var/lib/kafka/data"), ("/bitnami", "/bitnami/kafka/data"), ("/bitnami/kafka/config", nil),
            ("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"), ("/tmp/kafka-logs", "/tmp/kafka-logs"), ("/tmp", nil),
        ] as [(String, String?)])
    func theDataIsOnTheMountedVolume(mount: String, directory: String?) throws {
        try write("1 0 0:1 / / rw - overlay overlay rw\n2 1 8:1 /volumes/x \(mount) rw - ext4 /dev/sda rw\n", to: "/proc/self/mountinfo")
        #expect(try options(Self.kraft).dataDirectory == directory.map { root + $0 } ?? NodeDefaults.dataDirectory)
        #expect(try options(Self.kraft, "KAFKA_LOG_DIRS=/tmp/logs").dataDirectory == "/tmp/logs")
    }

    @Test func aSingleNodeThatRanAsNodeOneStaysNodeOne() throws {
        try write("martlet-directory 1\nnode 1\ndirectory ab\n", to: "/data/identity")
        for variables in [Self.kraft, "MARTLET_NODE_ID=3"] {
            let read = try options(variables, "MARTLET_DATA_DIR=\(root)/data")
            #expect(read.node.id == NodeID(1) && read.warnings.contains { $0.contains("belongs to node 1") })
        }
        let other = try options(Self.kraft, "MARTLET_SET_node_id=1", "MARTLET_DATA_DIR=\(root)/data")
        #expect(try other.peerAddresses() == nil)
        #expect(try options(Self.kraft, Self.three, "MARTLET_DATA_DIR=\(root)/data").node.id == NodeID(3))
    }

    @Test func aVariableMayLeaveOutSet() throws {
        let read = try options("MARTLET_NODE_ID=2", "MARTLET_NUM_PARTITIONS=3", "MARTLET_SET_num_partitions=4", "MARTLET_LOG_DIR=/var/log")
        #expect(
            read.node.id == NodeID(2) && read.node.settings["num.partitions"] == "4" && read.dataDirectory == NodeDefaults.dataDirectory)
        #expect(try options("MARTLET_NODEID=2").warnings.first?.hasSuffix("did you mean MARTLET_NODE_ID?") == true)
    }

    @Test func aDamagedJaasFileIsReadOrRejected() {
        let sample = Array("/* a */ KafkaServer { \(Self.plainModule) user_a = \"b\\\"\" // c\n d=e; };")
        var random = SeededRandom(seed: 18)
        var rejected = 0
        for _ in 0..<500 {
            var text = sample
            text[Int.random(in: text.indices, using: &random)] = sample[Int.random(in: sample.indices, using: &random)]
            do { _ = try JaasText.sections(String(text.prefix(Int.random(in: 1...200, using: &random)))) } catch { rejected += 1 }
        }
        #expect((1..<500).contains(rejected))
    }
}
