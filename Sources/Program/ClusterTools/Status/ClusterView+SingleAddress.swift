import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol

extension ClusterView {
    /// Whether this view comes from a single-address listener, which presents the whole cluster as one broker.
    package var isSingleAddress: Bool { brokers.count == 1 && brokers[0].id == NodeID.singleAddress.rawValue }

    /// The node that a log directory of such a broker belongs to. The broker names them as in `node-2:/var/lib/martlet`.
    package static func node(ofSingleAddressDirectory path: String) -> Int32? {
        Int32(path.trimmingPrefix("node-").prefix { $0 != ":" })
    }

    /// The whole cluster, as the health verdict needs it: a single-address listener's broker does not hide what has no leader.
    static func surveyed(by client: KafkaClient) async throws(KafkaClientError) -> ClusterView {
        try await client.retrying { () async throws(KafkaClientError) in
            var view = try await client.wholeCluster()
            if view.isSingleAddress { view.reveal(try await client.send(DescribeQuorumRequest.ofMetadata, to: .any)) }
            return view
        }
    }

    /// Puts the real controller in place of the single broker, and takes the broker from partitions that have no leader behind it.
    /// - Parameter quorum: describes nothing if the user lacks Describe on the cluster. The broker then stays the controller.
    mutating func reveal(_ quorum: DescribeQuorumResponse) {
        if let metadata = quorum.topics.first?.partitions.first { controller = metadata.errorCode.isNone ? metadata.leaderId : nil }
        for topic in topics.indices {
            for index in topics[topic].partitions.indices where topics[topic].partitions[index].inSync.isEmpty {
                topics[topic].partitions[index].leader = -1
            }
        }
    }

    /// The reports of the nodes to which new connections to a single-address listener lead. Empty on other listeners.
    func accountsBehindSingleAddress(_ options: ClientOptions) async -> [NodeAccount] {
        guard isSingleAddress else { return [] }
        return await Examination(addresses: [], options: options).visitNodes(behind: brokers[0].address).compactMap(\.answer?.account)
    }

    /// For commands that must reach each node, or must know which node leads.
    package func requireDirectListener() throws(KafkaClientError) {
        guard isSingleAddress else { return }
        throw .invalid(
            "\(brokers[0].address) is a single-address listener, which hides the nodes. This command needs a listener on which each node "
                + "advertises its own address")
    }
}
