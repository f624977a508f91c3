import Environment
package import KafkaClient

extension ClusterView {
    /// Whether this view comes from a single-address listener, which presents the whole cluster as one broker.
    var isSingleAddress: Bool { brokers.count == 1 && brokers[0].id == NodeID.singleAddress.rawValue }

    /// For commands that must reach each node, or must know which node leads.
    package func requireDirectListener() throws(KafkaClientError) {
        guard isSingleAddress else { return }
        throw .invalid(
            "\(brokers[0].address) is a single-address listener, which hides the nodes. This command needs a listener on which each node "
                + "advertises its own address")
    }
}
