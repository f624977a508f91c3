import Environment
import KafkaProtocol
import Testing

@testable import ClusterMetadata

/// Descriptions and messages that Kafka's tools and integration tests rely on.
struct KafkaParityTests {
    private let node = NodeID(1)
    private var image = MetadataImage()

    init() {
        for id: Int32 in [1, 2] { image.replay(.registerNode(NodeRecord(id: NodeID(id), directory: 1, rack: nil, endpoints: []))) }
        let partition = PartitionRecord(group: .firstPartition, replicas: [node])
        image.replay(.createTopic(TopicRecord(name: "a", id: KafkaUUID(high: 1, low: 2), partitions: [partition], configs: [:])))
    }

    /// - Returns: the error message; nil if the change is applied.
    @discardableResult
    private mutating func set(_ name: String, _ value: String?, of resource: ConfigTarget, statics: [String: String] = [:]) -> String? {
        let operation = ConfigOperation(name: name, verb: .set, value: value)
        let alteration = ConfigAlteration(resource: resource, operations: [operation], replacesAll: false)
        let decision = image.alterConfigs([alteration], node: node, staticConfigs: statics, limits: MetadataLimits())
        for command in decision.commands { image.replay(command) }
        return decision.value[0]?.message
    }

    private func described(_ name: String) -> String? {
        EffectiveConfigs(image, node: node, staticConfigs: [:]).describeNode().first { $0.definition.name == name }?.value
    }

    @Test(arguments: [
        "leader.replication.throttled.rate", "follower.replication.throttled.rate", "replica.alter.log.dirs.io.max.bytes.per.second",
    ])
    mutating func aThrottleIsListedOnlyWhenItIsSet(name: String) {
        #expect(described(name) == nil)
        set(name, "123", of: .node(node))
        #expect(described(name) == "123")
    }

    /// A new setting without a default fails this until it is listed here, or `EffectiveConfigs` computes its value.
    @Test mutating func onlySettingsThatAreOffAreDescribedAsNull() {
        let endpoints = [
            Endpoint(listener: "PLAINTEXT", host: "one", port: 9092), Endpoint(listener: "SSL", host: "::1", port: 9094),
            Endpoint(listener: Endpoint.peers, host: "one", port: 9093),
        ]
        image.replay(.registerNode(NodeRecord(id: node, directory: 1, rack: nil, endpoints: endpoints)))
        let configs = EffectiveConfigs(image, node: node, staticConfigs: ["log.dirs": "/data"]).describeNode()
        let values = Dictionary(uniqueKeysWithValues: configs.map { ($0.definition.name, $0.value) })
        #expect(values["advertised.listeners"] == "PLAINTEXT://one:9092,SSL://[::1]:9094" && values["log.dir"] == "/data")
        let unset = configs.filter { $0.value == nil && $0.definition.effect == .honoured }.map(\.definition.name)
        let off = [
            "broker.rack", "delegation.token.secret.key", "replica.selector.class", "sasl.oauthbearer.expected.audience",
            "sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.jwks.endpoint.token.file", "sasl.oauthbearer.jwks.endpoint.url",
            "single.address.listeners", "ssl.cipher.suites", "ssl.key.password", "ssl.keystore.location", "ssl.keystore.password",
            "ssl.truststore.location", "ssl.truststore.password",
        ]
        // As in Kafka, the same setting in hours has the value.
        let finerUnits = ["log.retention.minutes", "log.retention.ms", "log.roll.ms"]
        #expect(unset == (off + finerUnits).sorted())
    }

    @Test func theBrokerIDIsTheNodeID() { #expect(described("broker.id") == "1") }

    @Test func theMinimumSessionTimeoutMayBeZero() {
        #expect(BrokerConfigs.validate(key: "group.min.session.timeout.ms", value: "0") == nil)
    }

    @Test(arguments: [
        "share.delivery.count.limit", "share.partition.max.record.locks", "share.renew.acknowledge.enable", "share.assignment.interval.ms",
    ])
    func aGroupListsTheSettingsOfKafka(name: String) {
        #expect(image.describe(groupConfigsOf: "g", node: node, staticConfigs: [:]).contains { $0.definition.name == name })
    }

    @Test(arguments: ["consumer", "share", "streams"])
    mutating func aGroupSettingHasTheBrokersValuesAsSynonyms(kind: String) throws {
        let name = "\(kind).assignment.interval.ms"
        set(name, "1", of: .group("g"))
        set("group.\(name)", "2", of: .node(node))
        set("group.\(name)", "3", of: .clusterDefaults)
        let all = image.describe(groupConfigsOf: "g", node: node, staticConfigs: ["group.\(name)": "4"])
        let synonyms = try #require(all.first { $0.definition.name == name }).synonyms
        #expect(synonyms.map(\.value) == ["1", "2", "3", "4", "0"])
        #expect(synonyms.map(\.source) == [.group, .node, .clusterDefault, .static, .default])
        #expect(synonyms.dropFirst().allSatisfy { $0.name == "group.\(name)" })
    }

    @Test(arguments: [
        ("streams.session.timeout.ms", "1", "greater than or equal to group.streams.min.session.timeout.ms"),
        ("streams.num.standby.replicas", "3", "less than or equal to group.streams.max.standby.replicas"),
    ])
    mutating func aRejectedGroupSettingNamesItsBound(name: String, value: String, bound: String) {
        let message = set(name, value, of: .group("g"))
        #expect(message == "\(name) must be \(bound)")
    }

    @Test(arguments: ["consumer", "share", "streams"])
    mutating func aNewHeartbeatIntervalMustBeBelowTheDefaultSessionTimeout(kind: String) {
        let name = "\(kind).heartbeat.interval.ms"
        let message = set(name, "50000", of: .group("g"), statics: ["group.\(kind).max.heartbeat.interval.ms": "55000"])
        #expect(message == "\(kind).session.timeout.ms must be greater than \(name)")
    }

    @Test(
        arguments: [
            ("streams.assignor.name", "sticky", "custom"), ("streams.num.warmup.replicas", "3", "-1"),
            ("streams.acceptable.recovery.lag", "5000000000", "-1"), ("streams.task.offset.interval.ms", "30000", "0"),
            ("streams.rack.aware.assignment.tags", "zone,rack", nil),
        ] as [(String, String, String?)])
    mutating func theStreamsSettingsOfKafka44AreAccepted(name: String, valid: String, invalid: String?) {
        let message = set(name, valid, of: .group("g"))
        let described = image.describe(groupConfigsOf: "g", node: node, staticConfigs: [:])
        #expect(message == nil && described.first { $0.definition.name == name }?.value == valid)
        guard let invalid else { return }
        let rejection = set(name, invalid, of: .group("g"))
        #expect(rejection?.hasPrefix("Invalid value \(invalid)") == true)
    }

    @Test mutating func aStoredHeartbeatIntervalBlocksNoOtherChange() {
        image.replay(.setGroupConfigs(group: "g", [ConfigUpdate(name: "streams.heartbeat.interval.ms", value: "50000")]))
        let message = set("streams.num.standby.replicas", "1", of: .group("g"))
        #expect(message == nil)
    }

    @Test(arguments: [
        ("min.cleanable.dirty.ratio", "1.1", "Value must be no more than 1"), ("retention.ms", "-2", "Value must be at least -1"),
        ("compression.type", "zip", "String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer"),
    ])
    mutating func aRejectedValueHasKafkasReason(name: String, value: String, reason: String) {
        let message = set(name, value, of: .topic("a"))
        #expect(message == "Invalid value \(value) for configuration \(name): \(reason)")
    }

    @Test func invalidOperationsHaveKafkasMessages() {
        let append = ConfigOperation(name: "compression.type", verb: .append, value: "gzip")
        let delete = ConfigOperation(name: "retention.ms", verb: .delete, value: nil)
        let null = ConfigOperation(name: "retention.bytes", verb: .set, value: nil)
        let wanted = [[append], [delete, delete], [null]].map {
            ConfigAlteration(resource: .topic("a"), operations: $0, replacesAll: false)
        }
        let errors = image.alterConfigs(wanted, node: node, staticConfigs: [:], limits: MetadataLimits()).value
        #expect(errors[0]?.message == "Can't APPEND to key compression.type because its type is not LIST.")
        #expect(errors[1]?.message == "Error due to duplicate config keys")
        #expect(errors[2]?.message == "Null value not supported for : retention.bytes")
    }

    @Test(arguments: [("num.partitions", "many"), ("max.connections.per.ip", "0")])
    func anInvalidValueOfABrokerSettingIsAnInvalidRequest(name: String, value: String) {
        let operation = ConfigOperation(name: name, verb: .set, value: value)
        let alteration = ConfigAlteration(resource: .node(node), operations: [operation], replacesAll: false)
        let errors = image.alterConfigs([alteration], node: node, staticConfigs: [:], limits: MetadataLimits()).value
        #expect(errors[0]?.kind == .invalidRequest)
    }

    @Test(arguments: ["security.inter.broker.protocol", "listener.name.internal.ssl.truststore.type"])
    mutating func aStaticBrokerSettingIsRejectedInKafkasWords(name: String) {
        let message = set(name, "PLAINTEXT", of: .node(node))
        #expect(message?.hasPrefix("Cannot update these configs dynamically: [\(name)]") == true)
    }

    @Test func anUnknownFeatureCanOnlyBeTurnedOff() {
        #expect(image.updateFeature("eligible.leader.replicas.version", to: FeatureLevel(0)).value == nil)
        #expect(image.updateFeature("eligible.leader.replicas.version", to: FeatureLevel(1)).value?.kind == .invalidFeatureLevel)
    }

    private func failure<Value>(_ results: [Result<Value, OperationError>]) -> OperationError? {
        guard case .failure(let error) = results[0] else { return nil }
        return error
    }

    @Test func rejectedTopicsHaveKafkasErrors() {
        func create(_ name: String, _ configs: [ConfigUpdate] = []) -> OperationError? {
            let topic = TopicCreation(name: name, id: KafkaUUID(high: 3, low: 4), configs: configs)
            let defaults = TopicDefaults(partitions: 1, replicationFactor: 1)
            return failure(image.createTopics([topic], defaults: defaults, limits: MetadataLimits()).value)
        }
        #expect(create("a")?.message == "Topic 'a' already exists.")
        #expect(create("__cluster_metadata")?.kind == .invalidRequest)
        let null = ConfigUpdate(name: "retention.bytes", value: nil)
        #expect(create("b", [null])?.message == "Null value not supported for topic configs: retention.bytes")
    }

    @Test func rejectedPartitionsHaveKafkasMessages() {
        func grow(_ topic: String = "a", to count: Int32, on replicas: [Int32]) -> String? {
            let increase = PartitionIncrease(topic: topic, count: count, assignments: [replicas.map { NodeID($0) }])
            return failure(image.createPartitions([increase], limits: MetadataLimits()).value)?.message
        }
        #expect(grow("b", to: 2, on: [1]) == "This server does not host this topic-partition.")
        #expect(grow(to: 1, on: [1]) == "Topic already has 1 partition(s).")
        #expect(grow(to: 3, on: [1]) == "Attempted to add 2 additional partition(s), but only 1 assignment(s) were specified.")
        #expect(grow(to: 2, on: [1, 1]) == "The manual partition assignment includes the broker 1 more than once.")
        #expect(grow(to: 2, on: [12]) == "The manual partition assignment includes broker 12, but no such broker is registered.")
        #expect(grow(to: 2, on: [1, 2])?.hasSuffix("not consistent with previous partitions, which have 1 replica(s).") == true)
        let move = PartitionMove(topic: "a", partition: 0, replicas: [node, NodeID(2)])
        #expect(image.movePartitions([move], changesFactor: false).value[0]?.message == "The replication factor is changed from 1 to 2")
    }

    @Test mutating func aMovingPartitionHasTheReplicationFactorOfItsTarget() {
        image.replay(.moveReplicas(topic: KafkaUUID(high: 1, low: 2), [ReplicaMove(partition: 0, replicas: [node, NodeID(2)])]))
        let moves = [[NodeID(2), node], [node]].map { PartitionMove(topic: "a", partition: 0, replicas: $0) }
        let messages = image.movePartitions(moves, changesFactor: false).value.map { $0?.message }
        #expect(messages == [nil, "The replication factor is changed from 2 to 1"])
    }
}
