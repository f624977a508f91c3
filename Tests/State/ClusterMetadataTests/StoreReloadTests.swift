import ClusterMetadata
import Environment
import Testing

struct StoreReloadTests {
    private func isAccepted(_ key: String, _ path: String?, for resource: ConfigTarget = .node(NodeID(1))) -> Bool {
        var image = MetadataImage()
        image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: nil, endpoints: [], features: FeatureLevel.known)))
        let statics = ["ssl.keystore.location": "/keys", "listener.name.b.tls.certificate": "/own", "listener.name.b.tls.ca": "/trust"]
        let operation = ConfigOperation(name: "listener.name.\(key)", verb: .set, value: path)
        let alteration = ConfigAlteration(resource: resource, operations: [operation], replacesAll: false)
        let decision = image.alterConfigs([alteration], node: NodeID(1), staticConfigs: statics, limits: MetadataLimits())
        #expect(decision.commands.isEmpty)
        return decision.value[0] == nil
    }

    @Test func settingAStoresCurrentPathSucceedsAndStoresNothing() {
        #expect(isAccepted("a.ssl.keystore.location", "/keys"))
        #expect(isAccepted("b.ssl.keystore.location", "/own"))
        #expect(isAccepted("b.ssl.truststore.location", "/trust"))
    }

    @Test func aPathThatTheNodeDoesNotWatchIsRejected() {
        #expect(!isAccepted("a.ssl.keystore.location", "/new"))
        #expect(!isAccepted("b.ssl.keystore.location", "/keys"))
        #expect(!isAccepted("a.ssl.truststore.location", nil))
        #expect(!isAccepted("a.ssl.keystore.location", "/keys", for: .clusterDefaults))
    }
}
