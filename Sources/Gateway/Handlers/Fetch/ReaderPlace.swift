import ClusterMetadata
import Environment
import KafkaMessages

/// Where a client that fetches says that it stands, and which replicas are near it (KIP-392).
struct ReaderPlace {
    /// What `replica.selector.class` is where clients are sent to the replicas in their rack.
    static let rackSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

    /// nil: it does not say.
    private let rack: String?
    private let listener: String

    init(_ message: FetchRequest, _ request: Request) {
        rack = request.version >= 11 && !message.rackId.isEmpty ? message.rackId : nil
        listener = request.connection.listener.rawValue
    }

    /// Whether it reads from replicas that follow. Others are told who leads: they mean to ask the leader.
    var mayFollow: Bool { rack != nil }

    /// The nodes in the client's rack with a replica of a partition, as far as it can reach them; none if this one stands there itself, or sends nobody away.
    func nodes(near partition: PartitionRecord, _ image: MetadataImage, _ node: GatewayShared) -> [NodeID] {
        guard let rack, BrokerConfigs.replicaSelectorClass.value(in: node.staticConfigs) == Self.rackSelector,
            image.nodes[node.node]?.rack != rack
        else {
            return []
        }
        return partition.replicas.filter { replica in
            guard replica != node.node, let record = image.nodes[replica] else { return false }
            return record.rack == rack && record.endpoint(listener: listener) != nil
        }
    }
}
