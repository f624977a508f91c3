package import Environment
package import Placement

/// What one node knows about all nodes beyond the metadata. A node without an entry is up, and its disk is unknown.
package struct NodeConditions: Sendable {
    package enum Outage: Sendable, Comparable {
        case down
        /// For longer than a restart takes. Moves to it are cancelled.
        case absent
        /// For `MetadataLimits.healDelay`.
        case dead
    }

    package var outages: [NodeID: Outage] = [:]
    package var disks: [NodeID: DiskSpace] = [:]
    /// The nodes that report `cordoned.log.dirs`, which may be in their configuration files.
    package var cordoned: Set<NodeID> = []

    package init(down: Set<NodeID> = []) {
        for node in down { outages[node] = .down }
    }

    /// Whether the node must get no new replicas. It has one directory, so any entry of the setting names that.
    package func isCordoned(_ node: NodeID, in image: MetadataImage) -> Bool {
        let dynamic = BrokerConfigs.cordonedLogDirs.parse(image.brokerConfigs[node]?[BrokerConfigs.cordonedLogDirs.name])
        return dynamic.map { !$0.isEmpty } ?? cordoned.contains(node)
    }

    /// The registered nodes, and voters that are no longer registered. None counts as dead.
    func nodes(of image: MetadataImage) -> [PlacementNode] {
        Set(image.nodes.keys).union(image.shards?.replicas ?? []).sorted().map { id in
            var node = PlacementNode(id, rack: image.nodes[id]?.rack)
            if image.nodes[id] == nil || image.state(of: id) == .leaving {
                node.fate = .leaves(acceptsFewerRacks: image.nodes[id] == nil || image.allowsLowerFaultTolerance(id))
            }
            node.isUp = image.nodes[id] != nil && outages[id] == nil
            node.isCordoned = isCordoned(id, in: image)
            node.servesAllClients = image.servesAllClients(id)
            node.disk = disks[id]
            return node
        }
    }
}
