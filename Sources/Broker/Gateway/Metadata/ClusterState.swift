package import ClusterMetadata
package import Environment
package import GroupCoordinator
import Quotas
package import Replication

/// What one core knows of the cluster: the newest metadata, its topics' settings, and which nodes clients can reach. Confined to its core.
package final class ClusterState {
    /// The ids under which a single-address listener presents the cluster. Only the first leads and coordinates. A client
    /// connects to two or three others while it recovers from a failure, and some must remain unused.
    package static let singleAddressIDs = (0..<8 as Range<Int32>).map { NodeID(NodeID.singleAddress.rawValue + $0) }

    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let metadataCell: MetadataCell
    private let meter: QuotaMeter
    private var image: MetadataImage
    private var policies: TopicPolicies
    private var catalog: MetadataCatalog?
    /// Whether `group.coordinator.rebalance.protocols` includes the consumer protocol (KIP-848).
    let enablesConsumerProtocol: Bool
    /// The same for streams groups (KIP-1071).
    package let enablesStreamsProtocol: Bool

    init(localNode: LocalNode, liveCluster: LiveCluster, metadataCell: MetadataCell, meter: QuotaMeter, featureParts: [any SharedPart]) {
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.metadataCell = metadataCell
        self.meter = meter
        policies = TopicPolicies(featureParts: featureParts)
        image = metadataCell.current
        let protocols = BrokerConfigs.groupCoordinatorRebalanceProtocols.value(in: localNode.staticConfigs)
        enablesConsumerProtocol = protocols.contains("consumer")
        enablesStreamsProtocol = protocols.contains("streams")
    }

    /// The newest published metadata.
    package var metadata: MetadataImage {
        if metadataCell.version != image.version {
            image = metadataCell.current
            meter.adopt(image.quotas, version: image.quotasVersion, at: localNode.environment.clock.now)
        }
        return image
    }

    /// The version of ``metadata``. It does not copy the image.
    var metadataVersion: UInt64 { metadataCell.version }

    /// The number of registered nodes. It does not copy the image.
    package var nodeCount: Int { metadataCell.version == image.version ? image.nodes.count : metadata.nodes.count }

    /// Whether another node is registered. It does not copy the image.
    package func hasNode(otherThan own: NodeID) -> Bool {
        let nodes = metadataCell.version == image.version ? image.nodes : metadata.nodes
        return nodes.keys.contains { $0 != own }
    }

    /// Whether the cluster has links to other clusters. It does not copy the image.
    package var hasLinks: Bool { metadataCell.version == image.version ? image.mirrors.hasLinks : metadata.mirrors.hasLinks }

    /// The broker settings that are in force on this node.
    package var settings: BrokerSettings { localNode.settings(in: metadata) }

    /// Whether `delete.topic.enable` is true on every node. This node's own value counts even before it is registered.
    package var allowsTopicDeletion: Bool { settings[BrokerConfigs.deleteTopicEnable] && ClusterWideSettings(metadata).allowsTopicDeletion }

    /// The newest published metadata, as consumer groups read it.
    package var groupCatalog: any GroupCatalog {
        if let catalog, catalog.version == metadataCell.version { return catalog }
        let image = metadata
        let newest = MetadataCatalog(image, localNode.settings(in: image), authorization: localNode.authorization(in: image))
        catalog = newest
        return newest
    }

    package func policy(of topic: TopicRecord) -> TopicPolicies.Policy {
        policies.policy(of: topic, in: metadata, node: localNode.id, staticConfigs: localNode.staticConfigs)
    }

    // MARK: - Nodes

    /// A snapshot of which other nodes this node hears from.
    package var presence: Presence { liveCluster.presence }
    package var conditions: NodeConditions { liveCluster.conditions(in: metadata, at: localNode.environment.clock.now) }

    /// Whether this node is in a minority, and nodes that it does not hear from may have elected leaders among these replicas. It cannot
    /// know such leaders. Nodes that have stopped lead nothing, so the last running node is not cut off.
    func isCutOff(from replicas: [[NodeID]]) -> Bool {
        let presence = presence
        return presence.lacksMajority(metadata.nodes.keys) && replicas.contains(where: presence.mayBeLedElsewhere)
    }

    /// Whether the cluster may have a controller that this node cannot reach.
    var isCutOffFromController: Bool {
        guard let voters = metadata.shards?.replicas else { return false }
        return isCutOff(from: [voters]) && presence.lacksMajority(voters)
    }

    /// Whether any other node would serve a new client better.
    var isOfNoUse: Bool { isCutOffFromController && !liveCluster.servesAnyGroup }

    /// The nodes that responses must not list: those that have long been unresponsive, and those that serve no client.
    var unlistedNodes: Set<NodeID> { metadata.nodesServingNoClient.union(liveCluster.absent) }

    /// The same for one client. A consumer of any library tolerates early unlisting, which makes librdkafka look for its coordinator.
    func nodes(unlistedFor request: Request, keepsSilent: Bool = false) -> Set<NodeID> {
        let traits = request.connection.traits
        let isEarly = !keepsSilent && (request.connection.fetches.hasFetched || traits.contains(.toleratesEarlyUnlisting))
        let absent = isEarly ? unlistedNodes : metadata.nodesServingNoClient.union(liveCluster.longAbsent)
        return traits.contains(.skipsStoppedNodes) ? absent.union(presence.gone) : absent
    }

    /// The controller's id for a response; -1 if there is no controller among the listed nodes.
    package func controller(listedFor request: Request) -> Int32 {
        if localNode.isSingleAddress(request.context.listener) { return NodeID.singleAddress.rawValue }
        let unlisted = nodes(unlistedFor: request)
        guard let node = liveCluster.reportedController(in: metadata, unlisted: unlisted), !unlisted.contains(node) else { return -1 }
        return node.rawValue
    }

    /// Whether the client may see all of ``singleAddressIDs``. Fewer than three nodes survive no failure anyway.
    package func mayListSpareBrokers(for request: Request) -> Bool {
        localNode.isSingleAddress(request.context.listener) && metadata.nodes.count >= 3
            && !request.connection.traits.contains(.toleratesOneBroker)
    }

    /// Whether a client that wants this broker has reached the right node.
    func serves(_ broker: NodeID, for request: Request) -> Bool { broker == localNode.id || meansWholeCluster([broker], in: request) }

    /// Whether these are all brokers of the request's single-address listener. An assignment to them lets the cluster choose.
    package func meansWholeCluster(_ brokers: [NodeID], in request: Request) -> Bool {
        localNode.isSingleAddress(request.context.listener) && !brokers.isEmpty && Set(brokers).count == brokers.count
            && brokers.allSatisfy { Self.singleAddressIDs.contains($0) && metadata.nodes[$0] == nil }
    }

    /// The broker that leads and coordinates everything on a single-address listener, at this node's advertised address.
    /// Nil on other listeners.
    func singleBroker(for request: Request) -> ListedNode? {
        guard localNode.isSingleAddress(request.context.listener), var record = metadata.nodes[localNode.id],
            let endpoint = record.endpoint(listener: request.context.listener.rawValue)
        else { return nil }
        record.id = .singleAddress
        record.rack = nil
        return ListedNode(record: record, endpoint: endpoint, isAbsent: false)
    }

    /// The nodes that have the request's listener, in order of id.
    /// - Parameters:
    ///   - withAbsent: whether to include nodes that would not respond, as administrators need.
    ///   - keepsSilent: whether to include an unresponsive node for as long as Kafka does, whatever the client.
    ///   - withSpares: whether the client might discard the only broker of a single-address listener.
    package func nodes(
        listedFor request: Request, withAbsent: Bool = false, keepsSilent: Bool = false, withSpares: Bool = false
    ) -> [ListedNode] {
        if let broker = singleBroker(for: request) {
            guard withSpares, mayListSpareBrokers(for: request) else { return [broker] }
            return Self.singleAddressIDs.map { id in
                var listed = broker
                listed.record.id = id
                return listed
            }
        }
        let absent = nodes(unlistedFor: request, keepsSilent: keepsSilent)
        let listener = request.context.listener.rawValue
        return metadata.nodesInOrder.compactMap { node in
            let isAbsent = absent.contains(node.id)
            guard withAbsent || !isAbsent, let endpoint = node.endpoint(listener: listener) else { return nil }
            return ListedNode(record: node, endpoint: endpoint, isAbsent: isAbsent)
        }
    }
}

/// A node as a response describes it.
package struct ListedNode {
    package var record: NodeRecord
    /// Where the requesting client can reach the node.
    package var endpoint: Endpoint
    /// The node has not been heard from for long, or serves no client.
    package var isAbsent: Bool
}

extension Request {
    /// Closes the connection, which is the only way to send every client library to another node. librdkafka keeps using the same node
    /// while that responds, and would never learn the leaders that the other nodes know.
    func turnAway() {
        // [cut_off] Clients reach this node, but it cannot reach most other nodes, so it disconnects them. Remedy: Check the network
        // between the nodes, and their certificates.
        connection.close(.server("this node is cut off from the majority of its cluster, and does not know the current leaders [cut_off]"))
    }
}
