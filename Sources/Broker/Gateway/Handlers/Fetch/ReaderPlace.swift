import ClusterMetadata
import Environment
import KafkaMessages

/// The rack of a fetching client, and the replicas in that rack (KIP-392).
struct ReaderPlace {
    /// The value of `replica.selector.class` that redirects clients to a replica in their rack.
    static let rackSelector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"

    /// Nil if the request has no rack id.
    private let rack: String?
    private let listener: String
    /// Whether the client fetches all partitions from this node, through a single-address listener.
    let isSingleAddress: Bool

    init(_ message: FetchRequest, _ request: Request) {
        isSingleAddress = request.connection.forwarding != nil
        rack = !isSingleAddress && request.version >= 11 && !message.rackId.isEmpty ? message.rackId : nil
        listener = request.connection.listener.rawValue
    }

    /// Whether the client may fetch from a follower. A client without a rack id is redirected to the leader.
    var mayFollow: Bool { rack != nil || isSingleAddress }

    /// The nodes in the client's rack that have a replica of the partition and the client's listener. Empty if this node is in that rack,
    /// or if the rack-aware selector is off.
    func nodes(near partition: PartitionRecord, _ image: MetadataImage, _ node: LocalNode) -> [NodeID] {
        guard let rack, BrokerConfigs.replicaSelectorClass.value(in: node.staticConfigs) == Self.rackSelector,
            image.nodes[node.id]?.rack != rack
        else {
            return []
        }
        return partition.replicas.filter { replica in
            guard replica != node.id, let record = image.nodes[replica] else { return false }
            return record.rack == rack && record.endpoint(listener: listener) != nil
        }
    }
}
