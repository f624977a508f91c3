import ClusterMetadata
import Environment
import KafkaProtocol
import Testing

@Suite struct ConfigSizeTests {
    private static let list = "leader.replication.throttled.replicas"

    /// A valid value of ``list`` with 10 bytes for each number.
    private static func value(_ numbers: Range<Int>) -> String { numbers.map { "\(1_000_000 + $0):1" }.joined(separator: ",") }

    private final class Cluster {
        var image = MetadataImage()
        var limits = MetadataLimits()

        init() {
            image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: nil, endpoints: [])))
            (limits.configValueBytesMax, limits.largeTopicConfigBytesMax) = (4000, 5000)
        }

        func create(_ name: String, _ value: String) -> OperationError.Kind? {
            let id = KafkaUUID(high: 1, low: image.version)
            let topic = TopicCreation(name: name, id: id, configs: [ConfigUpdate(name: list, value: value)])
            let decision = image.createTopics([topic], defaults: TopicDefaults(partitions: 1, replicationFactor: 1), limits: limits)
            for command in decision.commands { image.replay(command) }
            guard case .failure(let error) = decision.value[0] else { return nil }
            return error.kind
        }

        func alter(_ resource: ConfigTarget, _ operation: ConfigOperation) -> OperationError.Kind? {
            let alteration = ConfigAlteration(resource: resource, operations: [operation], replacesAll: false)
            let decision = image.alterConfigs([alteration], node: NodeID(1), staticConfigs: [:], limits: limits)
            for command in decision.commands { image.replay(command) }
            return decision.value[0]?.kind
        }
    }

    @Test func aValueIsLimitedAtCreationAndAfterAnAppend() {
        let cluster = Cluster()
        #expect(cluster.create("a", Self.value(0..<401)) == .invalidConfig)
        #expect(cluster.create("a", Self.value(0..<300)) == nil)
        #expect(cluster.alter(.topic("a"), ConfigOperation(name: Self.list, verb: .append, value: Self.value(300..<401))) == .invalidConfig)
    }

    @Test func largeTopicSettingsAreLimitedInTotalAndSmallOnesAreNot() {
        let cluster = Cluster()
        #expect(["a", "b", "c"].map { cluster.create($0, Self.value(0..<300)) } == [nil, nil, .limitExceeded])
        #expect(cluster.create("c", Self.value(0..<100)) == nil)
        let growing = ConfigOperation(name: Self.list, verb: .set, value: Self.value(0..<300))
        #expect(cluster.alter(.topic("c"), growing) == .limitExceeded)
        for command in cluster.image.deleteTopics([.name("a")]).commands { cluster.image.replay(command) }
        #expect(cluster.alter(.topic("c"), growing) == nil)
    }

    @Test func aGroupsNameAndSettingsAreLimited() {
        let (cluster, operation) = (Cluster(), ConfigOperation(name: "share.auto.offset.reset", verb: .set, value: "earliest"))
        #expect(cluster.alter(.group("g"), operation) == nil)
        #expect(cluster.alter(.group(String(repeating: "g", count: 5000)), operation) == .limitExceeded)
    }
}
