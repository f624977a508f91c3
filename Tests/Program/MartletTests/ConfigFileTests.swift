import Environment
import Foundation
import Testing
import TextCoding

@testable import NodeConfig

/// Files of settings as people have them.
struct ConfigFileTests {
    private static let yaml = "# for all\nnum.partitions: 3\nlog.retention.hours: 48\n"

    private func options(_ bytes: some Sequence<UInt8>, path: String = "m.yaml") throws -> ServeOptions {
        try ServeOptions(places: [try ConfigFile.parse(WrittenText.decode(Array(bytes)), path: path)])
    }

    private func utf16(_ text: String) -> [UInt8] { ("\u{FEFF}" + text).utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] } }

    @Test func everySpellingOfAFileMeansTheSame() throws {
        let spellings: [[UInt8]] = [
            Array(Self.yaml.utf8), Array(("\u{FEFF}" + Self.yaml).utf8), utf16(Self.yaml),
            Array(Self.yaml.replacing("\n", with: "\r\n").utf8),
            Array(Self.yaml.replacing("\n", with: "\r").utf8), Array(Self.yaml.replacing(": ", with: ":\t").utf8),
            Array(Self.yaml.replacing(": ", with: "=").utf8), Array(Self.yaml.replacing(": ", with: " = ").utf8),
            utf16(Self.yaml.replacing(": ", with: "=").replacing("\n", with: "\r\n")),
            Array("# f".utf8) + [0xFC] + Array("r alle\r\n\(Self.yaml)".utf8),
            Array(Self.yaml.replacing(": ", with: ":\u{A0}").utf8),
            Array("num.partitions: \"3\"\nlog.retention.hours: '48'".utf8),
            Array("! Java's\nnum.partitions=\\\n  3\nlog.retention.\\\nhours=48 ".utf8),
        ]
        for (number, bytes) in spellings.enumerated() {
            let settings = try options(bytes).node.settings
            #expect(
                settings["num.partitions"] == "3" && settings["log.retention.hours"] == "48" && settings.count == 2, "spelling \(number)")
        }
    }

    @Test func javasPropertiesAreReadAsJavaReadsThem() throws {
        let text = "a=1\n  b : two words  \nc three\n#d=4\nlong = x,\\\n   y\nplain\\=key=\\u00e9\\t\\\\\na=5\nempty=\n"
        #expect(
            PropertiesText.entries(text).map { "\($0.line) \($0.key)|\($0.value)" } == [
                "8 a|5", "2 b|two words", "3 c|three", "5 long|x,y", "7 plain=key|\u{E9}\t\\", "9 empty|",
            ])
    }

    /// As Kafka 3.9 and 4.x install it.
    @Test func kafkasOwnFileStartsANode() throws {
        let options = try options(
            """
            # See kafka.server.KafkaConfig for additional details and defaults
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            inter.broker.listener.name=PLAINTEXT
            advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
            num.network.threads=3
            socket.request.max.bytes=104857600
            log.dirs=/tmp/kraft-combined-logs
            share.coordinator.state.topic.min.isr=1
            transaction.state.log.min.isr=1
            """.utf8, path: "server.properties")
        #expect(options.listeners.map(\.name) == ["PLAINTEXT"])
        #expect(options.listeners[0].advertised == HostPort(host: "localhost", port: 9092))
        #expect(options.peers.peers == [PeerList.Peer(node: NodeID(1), address: HostPort(host: "localhost", port: 9093))])
        #expect(options.dataDirectory == "/tmp/kraft-combined-logs")
        #expect(options.warnings.count == 1 && options.warnings[0].hasPrefix("without effect in Martlet: controller.listener.names, "))
    }

    @Test func aFileForZooKeeperStartsANodeAndSaysThatItIsAlone() throws {
        let text = "broker.id=0\nlog.dirs=/tmp/kafka-logs\nzookeeper.connect=localhost:2181\nzookeeper.connection.timeout.ms=18000\n"
        let alone = try options(text.utf8)
        #expect(alone.node.id == NodeID(0))
        #expect(
            alone.warnings == [
                "zookeeper.connect has no effect in Martlet: nodes find each other through the peers setting, for instance 1@host1:9094,2@host2:9094,3@host3:9094; "
                    + "without it this node is a single-node cluster", "without effect in Martlet: zookeeper.connection.timeout.ms",
            ])
        let peers = try options((text + "peers=0@127.0.0.1:1").utf8)
        #expect(peers.warnings == ["without effect in Martlet: zookeeper.connect, zookeeper.connection.timeout.ms"])
    }

    @Test(arguments: [
        ("authorizer.class.name=x", "x is not supported: set org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        (
            "controller.quorum.bootstrap.servers=a:1,b:1",
            "controller.quorum.bootstrap.servers is not supported: nodes find each other through the peers setting"
        ),
        ("advertised.host.name=x", "advertised.host.name is not supported: set advertised.listeners"),
        (
            "listeners=CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER",
            "listeners has only controller listeners, but every node"
        ),
        ("num.partitons=1", "num.partitons is not a known setting; did you mean num.partitions?"),
        ("log.dirs=/a,/b", "log.dirs=/a,/b is not valid: expected one directory: multiple log directories are not supported"),
    ])
    func anUnsupportedKafkaSettingIsRejectedWithAnAlternative(_ text: String, _ message: String) throws {
        let error = try #require(throws: ConfigurationError.self) { _ = try options(text.utf8, path: "server.properties") }
        #expect(error.description.hasPrefix("server.properties: \(message)"), "\(error)")
    }

    @Test func aMistakeIsReportedWithItsLine() throws {
        let umlaut: UInt8 = 0xFC
        for (bytes, message) in [
            (
                Array("a: 1\nbroker.rack: z".utf8) + [umlaut],
                "m.yaml: line 2: broker.rack has characters that cannot be decoded: save the file as UTF-8"
            ),
            (
                Array("broker.rack=z".utf8) + [umlaut],
                "m.yaml: line 1: broker.rack has characters that cannot be decoded: save the file as UTF-8"
            ),
            (Array("limits:\n\tx: 1".utf8), "m.yaml: line 2: it is indented with a tab, but YAML requires spaces"),
            (Array("a: 'x\nb: 1".utf8), "m.yaml: line 2: invalid YAML: found unexpected end of stream"),
        ] {
            let error = try #require(throws: ConfigurationError.self) { _ = try options(bytes) }
            #expect(error.description.hasPrefix(message), "\(error)")
        }
    }

    @Test func aSmallFileThatSaysEndlesslyMuchIsRefused() throws {
        let doubled = (1...40).map { "a\($0): &a\($0) {x: *a\($0 - 1), y: *a\($0 - 1)}\n" }.joined()
        let error = try #require(throws: ConfigurationError.self) { _ = try options(("a0: &a0 1\n" + doubled).utf8) }
        #expect(error.description == "m.yaml: its settings exceed 1MiB in total")
    }

    @Test func aDirectoryWithKafkasDataIsLeftAlone() throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-kafka-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        let options = try options("log.dirs=\(folder.path)".utf8)
        try options.check()
        try "version=1\n".write(to: folder.appendingPathComponent("meta.properties"), atomically: true, encoding: .utf8)
        let error = try #require(throws: ConfigurationError.self) { try options.check() }
        #expect(error.description.contains("holds Kafka's data"))
    }

    @Test func peersAreListedAsPeopleListThem() throws {
        let peers = try options("peers: 1@a:1,2@b:2\npeer-security: plaintext\nnode.id: 1".utf8).peers
        for list in ["'1@a:1; 2@b:2'", "[1@a:1, 2@b:2]", "|\n  1@a:1\n  2@b:2\n", "1@a:1, 2@b:2,"] {
            #expect(try options("peers: \(list)\npeer-security: plaintext\nnode.id: 1".utf8).peers == peers, "\(list)")
        }
    }

    @Test func variablesMeanWhatTheirFileSays() {
        let variables = Variables.meant([
            "MARTLET_LISTEN": "\"0.0.0.0:9092\"\r", "MARTLET_DATA_DIR": "'/data'", "MARTLET_CORES": "2", "HOME": "\"x\"",
        ])
        #expect(variables == ["MARTLET_LISTEN": "0.0.0.0:9092", "MARTLET_DATA_DIR": "/data", "MARTLET_CORES": "2", "HOME": "\"x\""])
    }

    @Test func aWorldReadableFileWithSecretsIsReported() throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-\(UUID().uuidString).yaml")
        try "admin.token: abcdefgh\n".write(to: file, atomically: true, encoding: .utf8)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: file) } }
        for (mode, isTold) in [(0o644, true), (0o640, false)] {
            try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file.path)
            let warnings = try ServeOptions.gather(config: file.path, flags: [], environment: [:]).warnings
            #expect(warnings.contains { $0.contains("chmod o-r") } == isTold, "\(warnings)")
        }
    }
}
