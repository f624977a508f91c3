import ClusterMetadata
import Environment
import Testing

struct AdvertisedAddressTests {
    private var image = MetadataImage()
    private let record = NodeRecord(
        id: NodeID(1), directory: 1, rack: nil, endpoints: ["A", "B", Endpoint.peers].map { Endpoint(listener: $0, host: "old", port: 1) },
        features: FeatureLevel.known)

    init() { image.replay(.registerNode(record)) }

    /// - Returns: the refusal.
    private mutating func set(_ value: String?) -> String? {
        let operation = ConfigOperation(name: BrokerConfigs.advertisedListeners.name, verb: value == nil ? .delete : .set, value: value)
        let alteration = ConfigAlteration(resource: .node(record.id), operations: [operation], replacesAll: false)
        let decision = image.alterConfigs([alteration], node: record.id, staticConfigs: [:], limits: MetadataLimits())
        for command in decision.commands { image.replay(command) }
        if let error = decision.value[0] { #expect(error.kind == .invalidRequest) }
        return decision.value[0]?.message
    }

    private var addresses: [String] { image.nodes[record.id]?.endpoints.map { "\($0.host) \($0.port)" } ?? [] }

    @Test mutating func aNewAddressIsRegisteredWithTheSettingAndTheNodeKeepsItUntilItIsDeleted() {
        let refusal = set("b://[::1]:2")
        #expect(refusal == nil && addresses == ["old 1", "::1 2", "old 1"])
        #expect(record.registration(in: image).isEmpty)
        _ = set(nil)
        for command in record.registration(in: image) { image.replay(command) }
        #expect(image.nodes[record.id] == record)
    }

    @Test(arguments: [
        "", "h:1", "A://h", "A://h:0", "A://h:65536", "A://:1", "A://0.0.0.0:1", "A://[::]:1", "A://::1:1", "A://a b:1", "C://h:1",
        "PEERS://h:1", "A://h:1,A://h:2", "A://h:1,",
    ])
    mutating func anAddressThatClientsCannotUseIsRejected(value: String) {
        let refusal = set(value)
        #expect(refusal?.contains("(A, B)") == true && image.nodes[record.id] == record && image.brokerConfigs.isEmpty)
    }
}
