package import Environment
package import Placement

/// Whether other nodes reach a node at an address that it advertises to clients.
package enum AddressState: Sendable {
    case unchecked, reached, unreachable
}

/// What one node knows about all nodes beyond the metadata. A node without an entry is up, and its disk is unknown.
package struct NodeConditions: Sendable {
    package enum Outage: Sendable, Comparable {
        case down
        /// For longer than a restart takes. Moves to it are cancelled.
        case absent
        /// For `MetadataLimits.healDelay`.
        case dead
    }

    /// The results of other nodes' attempts to connect to each node's advertised addresses.
    package var addresses: [NodeID: AddressState] = [:]
    /// For the nodes that were reached: whether that worked on each listener, by name. Releases up to 0.7.0 do not report it.
    package var listeners: [NodeID: [String: Bool]] = [:]
    /// Whether this node's own first check is in progress, so that results are about to arrive. A simulated node makes none.
    package var isCheckingAddress = false
    package var outages: [NodeID: Outage] = [:]
    package var disks: [NodeID: DiskSpace] = [:]
    /// The nodes that report `cordoned.log.dirs`, which may be in their configuration files.
    package var cordoned: Set<NodeID> = []
    /// For the partitions that healing moves: the voters that their leaders report as in sync.
    package var inSync: [RaftGroupID: [NodeID]] = [:]

    package init(down: Set<NodeID> = []) {
        for node in down { outages[node] = .down }
    }

    /// The result of the address check. A listener that fails counts against a node if it works on most of the other voters, or on
    /// all other founders: the nodes that a single one gains vote at once.
    func addressState(of node: NodeID, in image: MetadataImage) -> AddressState {
        guard addresses[node] == .reached else { return addresses[node] ?? .unchecked }
        let voters = (image.shards?.replicas ?? []).filter { $0 != node }
        let founders = (image.transactionShards?.founders ?? []).map(\.node).filter { $0 != node }
        let lacksListener = (listeners[node] ?? [:]).contains { name, isWorking in
            func works(on other: NodeID) -> Bool { listeners[other]?[name] == true }
            return !isWorking && (voters.count(where: works) > voters.count / 2 || !founders.isEmpty && founders.allSatisfy(works))
        }
        return lacksListener ? .unreachable : .reached
    }

    /// The nodes that clients probably cannot reach. If all nodes fail the check, their addresses are meant for another network.
    package func wronglyAdvertised(in image: MetadataImage) -> Set<NodeID> {
        let unreachable = image.nodes.keys.filter { addressState(of: $0, in: image) == .unreachable }
        return image.nodes.keys.contains { addresses[$0] == .reached } ? Set(unreachable) : []
    }

    /// Whether a new node can pass the address check. The voters serve clients already, so it cannot if most of them fail, as behind NAT.
    func canCheckAddresses(in image: MetadataImage) -> Bool {
        let results = (image.shards?.replicas ?? []).filter { outages[$0] != .dead }.compactMap { addresses[$0] }
        let failures = results.count { $0 == .unreachable }
        // No voter has a result right after a start, or when a single node gets its first peer.
        let expectsResults = isCheckingAddress && failures == 0 && image.nodes.count > 1
        return results.count { $0 == .reached } > failures || expectsResults
    }

    /// Whether the node must get no new replicas. Only the node knows its directory, so a path counts once the node has reported it.
    package func isCordoned(_ node: NodeID, in image: MetadataImage) -> Bool {
        let dynamic = BrokerConfigs.cordonedLogDirs.parse(image.brokerConfigs[node]?[BrokerConfigs.cordonedLogDirs.name])
        return dynamic?.contains("*") == true || dynamic != [] && cordoned.contains(node)
    }

    /// The registered nodes, and voters that are no longer registered. None counts as dead.
    func nodes(of image: MetadataImage) -> [PlacementNode] {
        let unreachable = wronglyAdvertised(in: image)
        return Set(image.nodes.keys).union(image.shards?.replicas ?? []).sorted().map { id in
            var node = PlacementNode(id, rack: image.nodes[id]?.rack)
            if image.nodes[id] == nil || image.state(of: id) == .leaving {
                node.fate = .leaves(acceptsFewerRacks: image.nodes[id] == nil || image.allowsLowerFaultTolerance(id))
            }
            node.isUp = image.nodes[id] != nil && outages[id] == nil
            node.isCordoned = isCordoned(id, in: image)
            node.servesAllClients = image.servesAllClients(id) && !unreachable.contains(id)
            node.firstGroup = image.directories[id]?.first?.since ?? .firstPartition
            node.disk = disks[id]
            return node
        }
    }
}
