import Environment
import KafkaProtocol
import Testing

@testable import ClusterMetadata

struct ConfigTests {
    @Test("every default is valid by its own rule, and every setting is explained")
    func defaults() throws {
        let image = MetadataImage()
        let all =
            TopicConfigs.all.map(\.config) + BrokerConfigs.all + GroupConfigs.all(in: image, node: NodeID(1), staticConfigs: [:])
        for definition in all {
            #expect(!definition.documentation.isEmpty)
            guard let value = definition.defaultValue else { continue }
            #expect(try definition.normalized(value) == value, "\(definition.name)")
        }
        #expect(TopicConfigs.all.count == 49)
        #expect(TopicConfigs.all.allSatisfy { topic in topic.brokerName.map { BrokerConfigs.definition($0) != nil } ?? true })
    }

    @Test(
        "values of the wrong kind or beyond the bounds are refused in words that name them",
        arguments: [
            ("retention.ms", "abc"), ("retention.ms", ""), ("retention.ms", "-2"), ("retention.ms", "9223372036854775808"),
            ("segment.bytes", "1048575"), ("segment.bytes", "2147483648"), ("cleanup.policy", "nonsense"), ("cleanup.policy", "delete,x"),
            ("compression.type", "GZIP"), ("compression.gzip.level", "0"), ("compression.lz4.level", "18"), ("preallocate", "yes"),
            ("min.cleanable.dirty.ratio", "1.5"), ("min.cleanable.dirty.ratio", "nan"), ("min.insync.replicas", "0"),
            ("leader.replication.throttled.replicas", "1:x"), ("leader.replication.throttled.replicas", "*,1:1"),
            ("message.timestamp.type", "createtime"), ("seaweedmq.reset", "7"), ("seaweedmq.reset", "7:0=-1"),
        ])
    func refused(name: String, value: String) throws {
        let problem = try #require(TopicConfigs.validate(key: name, value: value))
        #expect(problem.message.contains(name))
        #expect(problem.message.contains("is not valid: expected "))
    }

    @Test func ofAListTheWrongEntryIsNamed() {
        #expect(TopicConfigs.validate(key: "cleanup.policy", value: "compact, x")?.answer.hasPrefix("Invalid value x for") ?? false)
    }

    @Test(
        "values are kept in one plain form",
        arguments: [
            ("retention.ms", " 5 ", "5"), ("retention.ms", "+5", "5"), ("retention.ms", "-1", "-1"), ("preallocate", "TRUE", "true"),
            ("cleanup.policy", " compact , delete ", "compact,delete"), ("cleanup.policy", "", ""),
            ("compression.gzip.level", "-1", "-1"), ("min.cleanable.dirty.ratio", "0.25", "0.25"),
            ("leader.replication.throttled.replicas", "0:1, 1:2", "0:1,1:2"), ("leader.replication.throttled.replicas", "*", "*"),
        ])
    func plain(name: String, value: String, expected: String) throws {
        #expect(try TopicConfigs.normalized(name, value) == expected)
    }

    @Test(
        "addresses with a limit of their own are addresses or host names, each with a number",
        arguments: [
            ("10.0.0.1:200", true), ("::1:200", true), ("fe80::1:0", true), ("10.0.0.1", false), ("host.example.com:3", true),
            ("a b:3", false),
            ("10.0.0.1:-1", false), ("10.0.0.256:1", false), (":1", false), ("10.0.0.1:many", false),
        ])
    func addresses(text: String, isValid: Bool) {
        #expect((BrokerConfigs.validate(key: "max.connections.per.ip.overrides", value: text) == nil) == isValid)
    }

    @Test("a node's own setting counts before the cluster's, that before the file's, that before the default")
    func precedence() {
        var image = MetadataImage()
        let statics = ["num.partitions": "2"]
        func value(on node: Int32 = 1) -> Int32 {
            BrokerSettings(of: NodeID(node), in: image, staticConfigs: statics)[BrokerConfigs.numPartitions]
        }
        #expect(BrokerSettings(staticConfigs: [:])[BrokerConfigs.numPartitions] == 1)
        #expect(value() == 2)
        image.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: "num.partitions", value: "3")]))
        #expect(value() == 3)
        image.replay(.setBrokerConfigs(node: NodeID(1), [ConfigUpdate(name: "num.partitions", value: "4")]))
        #expect(value() == 4)
        #expect(value(on: 2) == 3)
        image.replay(.setBrokerConfigs(node: NodeID(1), [ConfigUpdate(name: "num.partitions", value: nil)]))
        #expect(value() == 3)
    }

    @Test("retention may be given in hours and minutes; the finer unit counts")
    func coarserUnits() throws {
        let retention = try #require(TopicConfigs.definition("retention.ms"))
        func value(_ statics: [String: String]) -> String? {
            BrokerSettings(staticConfigs: statics).topicDefault(retention)
        }
        #expect(value([:]) == "604800000")
        #expect(value(["log.retention.hours": "2"]) == "7200000")
        #expect(value(["log.retention.hours": "2", "log.retention.minutes": "1"]) == "60000")
        #expect(value(["log.retention.hours": "2", "log.retention.ms": "5"]) == "5")
        #expect(value(["log.retention.hours": "-1"]) == "-1")
    }

    @Test("a default that is reported in hours equals the topic's default in milliseconds")
    func coarserDefaults() {
        #expect(Int64(BrokerConfigs.logRetentionHours.defaultValue) * 3_600_000 == TopicConfigs.retentionMilliseconds.defaultValue)
        #expect(Int64(BrokerConfigs.logRollHours.defaultValue) * 3_600_000 == TopicConfigs.segmentMilliseconds.defaultValue)
    }

    @Test("a key converts its unit, and falls back to its default")
    func keys() {
        #expect(BrokerConfigs.offsetsRetention.value(of: "2") == .seconds(120))
        #expect(BrokerConfigs.quotaWindowSize.value(of: "2") == .seconds(2))
        #expect(BrokerConfigs.logCleanerBackoff.value(of: "2") == .milliseconds(2))
        #expect(BrokerConfigs.logCleanerBackoff.value(of: "soon") == .seconds(15))
        #expect(BrokerConfigs.defaultReplicationFactor.value(of: nil) == nil)
        #expect(BrokerConfigs.defaultReplicationFactor.value(of: "2") == 2)
    }

    @Test("what a topic resolves to is what its log is told")
    func resolved() {
        var image = MetadataImage()
        let topic = TopicRecord(
            name: "a", id: KafkaUUID(high: 1, low: 2), partitions: [],
            configs: ["cleanup.policy": "compact,delete", "retention.ms": "-1", "max.message.bytes": "10"])
        image.replay(.createTopic(topic))
        let settings = image.settings(of: topic, node: NodeID(1), staticConfigs: ["log.segment.bytes": "2000000"])
        #expect(settings.cleanup == .compactAndDelete)
        #expect(settings.retentionMilliseconds == nil)
        #expect(settings.messageBytesMax == 10)
        #expect(settings.segmentBytes == 2_000_000)
    }

    @Test("a setting that Kafka does not list is told where it is set, and counts everywhere")
    func anUnlistedSettingIsDescribedOnlyWhereItIsSet() throws {
        let (name, node) = ("max.decompressed.message.bytes", NodeID(1))
        var image = MetadataImage()
        // Of a topic, and of the node.
        func isTold(of own: [String: String]) -> [Bool] {
            [
                image.describe(topicConfigs: own, node: node, staticConfigs: [:]),
                image.describe(brokerConfigsOf: node, staticConfigs: [:]),
            ].map { values in values.contains { $0.definition.name == name } }
        }
        #expect(isTold(of: [:]) == [false, false])
        #expect(isTold(of: [name: "5"]) == [true, false])
        image.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: name, value: "7")]))
        #expect(isTold(of: [:]) == [false, true])
        let topic = TopicRecord(name: "a", id: KafkaUUID(high: 1, low: 2), partitions: [], configs: [:])
        #expect(image.settings(of: topic, node: node, staticConfigs: [:]).decompressedRecordBytesMax == 7)
    }

    // MARK: - Altering

    private static func imageWithTopic(_ configs: [String: String] = [:]) -> MetadataImage {
        var image = MetadataImage()
        image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: nil, endpoints: [])))
        image.replay(.createTopic(TopicRecord(name: "a", id: KafkaUUID(high: 1, low: 2), partitions: [], configs: configs)))
        return image
    }

    private func alter(
        _ image: inout MetadataImage, of resource: ConfigTarget = .topic("a"), replacesAll: Bool = false, validateOnly: Bool = false,
        _ operations: ConfigOperation...
    ) -> OperationError.Kind? {
        let alteration = ConfigAlteration(resource: resource, operations: operations, replacesAll: replacesAll)
        let decision = image.alterConfigs(
            [alteration], node: NodeID(1), staticConfigs: [:], limits: MetadataLimits(), validateOnly: validateOnly)
        for command in decision.commands { image.replay(command) }
        return decision.value[0]?.kind
    }

    private func set(_ name: String, _ value: String?) -> ConfigOperation { ConfigOperation(name: name, verb: .set, value: value) }

    @Test func theBalanceModeCannotDependOnWhichNodeIsTheController() {
        var image = MetadataImage()
        image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: nil, endpoints: [])))
        #expect(alter(&image, of: .node(NodeID(1)), set("auto.balance.mode", "off")) == .invalidRequest)
        #expect(alter(&image, of: .clusterDefaults, set("auto.balance.mode", "off")) == nil)
    }

    @Test("incremental changes leave the rest; full ones do not")
    func replacing() {
        var image = Self.imageWithTopic(["retention.ms": "5"])
        #expect(alter(&image, set("segment.ms", "7")) == nil)
        #expect(image.topics["a"]?.configs == ["retention.ms": "5", "segment.ms": "7"])
        #expect(alter(&image, replacesAll: true, set("segment.ms", "8")) == nil)
        #expect(image.topics["a"]?.configs == ["segment.ms": "8"])
        #expect(alter(&image, replacesAll: true) == nil)
        #expect(image.topics["a"]?.configs == [:])
    }

    @Test func aDestinationKeepsToRawValuesOrToRows() {
        var image = Self.imageWithTopic(["seaweedmq.topic": "kafka/a"])
        let (envelope, other) = (set("seaweedmq.format", "envelope"), set("seaweedmq.topic", "kafka/b"))
        #expect(alter(&image, envelope) == .invalidConfig)
        #expect(alter(&image, envelope, other) == nil)
        #expect(alter(&image, set("seaweedmq.format", "columns")) == nil)
        #expect(alter(&image, replacesAll: true, other) == .invalidConfig)
    }

    @Test func aNewPublicationOutsideTheGatewaysNamespaceGetsTheEnvelopeAndAnExistingOneKeepsItsFormat() {
        var image = Self.imageWithTopic()
        var format: String? { image.topics["a"]?.configs["seaweedmq.format"] }
        #expect(alter(&image, set("seaweedmq.topic", "shop/a")) == nil && format == "envelope")
        // As release 0.8.0 has stored it.
        let id = image.topics["a"]?.id ?? .zero
        image.replay(.setTopicConfigs(topic: id, [ConfigUpdate(name: "seaweedmq.format", value: nil)]))
        #expect(alter(&image, set("segment.ms", "7")) == nil && format == nil)
        #expect(alter(&image, replacesAll: true, set("seaweedmq.topic", "shop/a")) == nil && format == nil)
        #expect(alter(&image, set("seaweedmq.topic", "")) == nil)
        #expect(alter(&image, set("seaweedmq.topic", "shop/a")) == nil && format == "raw")

        #expect(alter(&image, replacesAll: true, set("seaweedmq.topic", "kafka/a")) == nil && format == nil)
        #expect(alter(&image, set("seaweedmq.topic", "shop/b")) == nil && format == "envelope")
        #expect(alter(&image, replacesAll: true, set("seaweedmq.topic", "shop/b")) == nil && format == "envelope")
        #expect(alter(&image, set("seaweedmq.topic", "shop/c"), set("seaweedmq.format", "raw")) == nil && format == "raw")
    }

    @Test("who replaces all settings of a node leaves its state alone")
    func keepingState() {
        var image = Self.imageWithTopic()
        let node = ConfigTarget.node(NodeID(1))
        #expect(alter(&image, of: node, set("node.state", "drained"), set("num.partitions", "3")) == nil)
        #expect(alter(&image, of: node, replacesAll: true, set("message.max.bytes", "9")) == nil)
        #expect(image.brokerConfigs[NodeID(1)] == ["node.state": "drained", "message.max.bytes": "9"])
        #expect(image.state(of: NodeID(1)) == .drained)
        #expect(alter(&image, of: node, ConfigOperation(name: "node.state", verb: .delete, value: nil)) == nil)
        #expect(image.state(of: NodeID(1)) == .active)
    }

    @Test("lists grow and shrink by elements, from the default if they were not set")
    func lists() {
        var image = Self.imageWithTopic()
        #expect(alter(&image, ConfigOperation(name: "cleanup.policy", verb: .append, value: "compact")) == nil)
        #expect(image.topics["a"]?.configs == ["cleanup.policy": "delete,compact"])
        #expect(alter(&image, ConfigOperation(name: "cleanup.policy", verb: .append, value: "compact")) == nil)
        #expect(alter(&image, ConfigOperation(name: "cleanup.policy", verb: .subtract, value: "delete")) == nil)
        #expect(image.topics["a"]?.configs == ["cleanup.policy": "compact"])
        #expect(alter(&image, ConfigOperation(name: "cleanup.policy", verb: .append, value: "x")) == .invalidConfig)
        #expect(alter(&image, ConfigOperation(name: "retention.ms", verb: .append, value: "1")) == .invalidConfig)
        #expect(alter(&image, ConfigOperation(name: "cleanup.policy", verb: .delete, value: nil)) == nil)
        #expect(image.topics["a"]?.configs == [:])
    }

    @Test("a refused change, a mere validation and one that changes nothing leave no command")
    func noCommands() {
        var image = Self.imageWithTopic(["retention.ms": "5"])
        let before = image.version
        #expect(alter(&image, set("segment.ms", "7"), set("no.such", "1")) == .invalidConfig)
        #expect(alter(&image, set("segment.ms", "7"), set("segment.ms", "8")) == .invalidRequest)
        #expect(alter(&image, set("segment.ms", nil)) == .invalidRequest)
        #expect(alter(&image, of: .topic("b"), set("segment.ms", "7")) == .unknownTopic)
        #expect(alter(&image, of: .topic(""), set("segment.ms", "7")) == .invalidRequest)
        #expect(alter(&image, of: .node(NodeID(9)), set("num.partitions", "7")) == .invalidRequest)
        #expect(alter(&image, of: .node(NodeID(1)), set("node.id", "7")) == .invalidRequest)
        #expect(
            alter(&image, of: .clusterDefaults, set("group.min.session.timeout.ms", "9"), set("group.max.session.timeout.ms", "8"))
                == .invalidRequest)
        #expect(alter(&image, of: .clusterDefaults, set("node.state", "drained")) == .invalidRequest)
        #expect(alter(&image, set("min.compaction.lag.ms", "9"), set("max.compaction.lag.ms", "8")) == .invalidConfig)
        #expect(
            alter(&image, set("leader.replication.throttled.replicas", String(repeating: "1:1,", count: 20000) + "1:1")) == .invalidConfig)
        #expect(alter(&image, validateOnly: true, set("segment.ms", "7")) == nil)
        #expect(alter(&image, set("retention.ms", " 5 ")) == nil)
        #expect(alter(&image, ConfigOperation(name: "no.such", verb: .delete, value: nil)) == nil)
        #expect(image.version == before)
    }

    @Test("a group's settings keep within the nodes' bounds")
    func groups() {
        var image = Self.imageWithTopic()
        #expect(alter(&image, of: .group("g"), set("consumer.session.timeout.ms", "50000")) == nil)
        #expect(image.groupConfigs["g"] == ["consumer.session.timeout.ms": "50000"])
        #expect(alter(&image, of: .group("g"), set("consumer.session.timeout.ms", "1")) == .invalidConfig)
        #expect(alter(&image, of: .group("g"), set("retention.ms", "1")) == .invalidConfig)
        #expect(alter(&image, of: .group(""), set("consumer.session.timeout.ms", "50000")) == .invalidRequest)
        #expect(alter(&image, of: .group("g"), ConfigOperation(name: "consumer.session.timeout.ms", verb: .delete, value: nil)) == nil)
        #expect(image.groupConfigs.isEmpty)
    }

    @Test func groupSettingsAreLimitedByTheirBytesAndDeletingSomeMakesRoom() {
        var image = Self.imageWithTopic()
        let name = "consumer.session.timeout.ms"
        for number in 0..<10_000 { image.replay(.setGroupConfigs(group: "run-\(number)", [ConfigUpdate(name: name, value: "50000")])) }
        #expect(alter(&image, of: .group("run-10000"), set(name, "50000")) == nil)
        let large = String(repeating: "x", count: MetadataLimits().allGroupConfigBytesMax - image.groupConfigBytes - 300)
        image.replay(.setGroupConfigs(group: "large", [ConfigUpdate(name: name, value: large)]))
        #expect(alter(&image, of: .group("next"), set(name, "50000")) == .limitExceeded)
        #expect(alter(&image, of: .group("run-1"), set(name, "55000")) == nil)
        #expect(alter(&image, of: .group("run-1"), ConfigOperation(name: name, verb: .delete, value: nil)) == nil)
        #expect(alter(&image, of: .group("next"), set(name, "50000")) == nil)
    }

    @Test("groups with canonically equivalent names have their own settings")
    func groupsByBytes() {
        var image = Self.imageWithTopic()
        #expect(alter(&image, of: .group("caf\u{E9}"), set("consumer.session.timeout.ms", "50000")) == nil)
        #expect(alter(&image, of: .group("cafe\u{301}"), set("consumer.session.timeout.ms", "55000")) == nil)
        #expect(image.groupConfigs.inOrder.map { $0.value["consumer.session.timeout.ms"] } == ["55000", "50000"])
    }

    @Test("what is described names every source in order of precedence")
    func synonyms() throws {
        var image = Self.imageWithTopic(["segment.bytes": "3000000"])
        image.replay(.setBrokerConfigs(node: NodeID(1), [ConfigUpdate(name: "log.segment.bytes", value: "2000000")]))
        let described = image.describe(
            topicConfigs: image.topics["a"]?.configs ?? [:], node: NodeID(1), staticConfigs: ["log.segment.bytes": "1500000"])
        let segment = try #require(described.first { $0.definition.name == "segment.bytes" })
        #expect(segment.source == .topic)
        #expect(segment.synonyms.map(\.source) == [.topic, .node, .static, .default])
        #expect(segment.synonyms.map(\.value) == ["3000000", "2000000", "1500000", "1073741824"])
        let retention = image.describe(topicConfigs: [:], node: NodeID(1), staticConfigs: ["log.retention.hours": "2"])
            .first { $0.definition.name == "retention.ms" }
        #expect(retention?.source == .static)
        #expect(retention?.value == "7200000")
        #expect(retention?.synonyms.isEmpty == true)
        #expect(described.map(\.definition.name) == described.map(\.definition.name).sorted())
    }
}
