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

    @Test mutating func aHeartbeatIntervalMustBeBelowTheDefaultSessionTimeout() {
        let message = set(
            "streams.heartbeat.interval.ms", "50000", of: .group("g"), statics: ["group.streams.max.heartbeat.interval.ms": "55000"])
        #expect(message == "streams.session.timeout.ms must be greater than streams.heartbeat.interval.ms")
    }
}
