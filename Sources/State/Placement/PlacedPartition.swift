package import Environment

/// A partition as the planner sees it.
package struct PlacedPartition: Sendable {
    /// The first is the preferred leader. During a reassignment, these are its target.
    package var replicas: [NodeID]
    /// The replicas before the reassignment in progress; nil if there is none.
    package var former: [NodeID]?
    /// The size of one replica.
    package var bytes: Int64
    package var manual: ManualPlacement?
    /// The replicas before healing replaced some of them; nil if it has not.
    package var home: [NodeID]?
    /// Nil if any node may count as older than the partition.
    package var group: RaftGroupID?
    /// The replica that may lead without the other of two.
    package var loneVoter: NodeID?

    package init(
        _ replicas: [NodeID], former: [NodeID]? = nil, bytes: Int64 = 0, manual: ManualPlacement? = nil, home: [NodeID]? = nil,
        group: RaftGroupID? = nil
    ) {
        self.group = group
        self.home = home
        self.replicas = replicas
        self.former = former
        self.bytes = bytes
        self.manual = manual
    }

    func isOlder(than node: PlacementNode) -> Bool { group.map { $0 < node.firstGroup } ?? false }
}

/// What an operator has chosen for a partition. The numbers are stored.
package enum ManualPlacement: UInt8, Sendable {
    /// Balancing leaves the partition alone. Healing may replace its replicas.
    case leader = 1
    /// Its replicas leave only dead and decommissioned nodes.
    case replicas = 2
}

/// How many replicas and preferred leaderships each node has, over all topics.
package struct ReplicaTotals: Sendable {
    private var byNode: [NodeID: (replicas: Int, leaderships: Int)] = [:]

    package init() {}

    package mutating func add(_ replicas: [NodeID]) { count(replicas, 1) }

    package mutating func remove(_ replicas: [NodeID]) { count(replicas, -1) }

    package func replicas(on node: NodeID) -> Int { byNode[node]?.replicas ?? 0 }

    func leaderships(of node: NodeID) -> Int { byNode[node]?.leaderships ?? 0 }

    private mutating func count(_ replicas: [NodeID], _ change: Int) {
        for node in replicas { byNode[node, default: (0, 0)].replicas += change }
        if let leader = replicas.first { byNode[leader, default: (0, 0)].leaderships += change }
    }
}
