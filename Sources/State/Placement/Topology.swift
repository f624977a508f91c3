import Environment

/// The nodes in arrays. The planner names a node by its position here.
struct Topology: Sendable {
    /// A volume that is at most this much larger than another counts as equal to it.
    private static let equalVolumeRatio = 1.2

    /// In order of id.
    let nodes: [PlacementNode]
    /// The number of each node's rack; nil if it has none.
    let racks: [Int?]
    let hasRacks: Bool
    /// The size of each node's volume, in units of the smallest.
    let weights: [Double]
    private let positions: [NodeID: Int]

    init(_ unsorted: [PlacementNode]) {
        let nodes = unsorted.sorted { $0.id < $1.id }
        self.nodes = nodes
        racks = nodes.map { node in node.rack.flatMap { rack in nodes.firstIndex { $0.rack == rack } } }
        hasRacks = nodes.contains { $0.rack != nil }
        weights = Self.weights(of: nodes.map { $0.disk.map { Double(max(1, $0.volumeBytes)) } })
        positions = Dictionary(nodes.indices.map { (nodes[$0].id, $0) }) { first, _ in first }
    }

    var count: Int { nodes.count }

    func position(of node: NodeID) -> NodeIndex? { positions[node] }

    /// A node whose disk is unknown counts as a typical one.
    private static func weights(of volumes: [Double?]) -> [Double] {
        let known = volumes.compactMap(\.self).sorted()
        guard let smallest = known.first else { return volumes.map { _ in 1 } }
        var sizes = [smallest]
        for volume in known where volume > sizes[sizes.count - 1] * equalVolumeRatio { sizes.append(volume) }
        return volumes.map { volume in (sizes.last { $0 <= volume ?? known[known.count / 2] } ?? smallest) / smallest }
    }
}

/// Compares what each node has of some replicas or leaderships with its share of them.
struct Shares {
    /// The nodes that have a share.
    let members: [NodeIndex]
    let isMember: [Bool]
    var counts: [Int]
    /// What there is to share.
    var total = 0
    private let inverseWeights: [Double]
    private let fractions: [Double]

    private init(weights: [Double], isMember: [Bool]) {
        let members = isMember.indices.filter { isMember[$0] }
        let sum = members.reduce(0) { $0 + weights[$1] }
        self.isMember = isMember
        self.members = members
        inverseWeights = weights.map { 1 / $0 }
        fractions = isMember.indices.map { isMember[$0] ? weights[$0] / sum : 0 }
        counts = Array(repeating: 0, count: weights.count)
    }

    static func ofReplicas(_ topology: Topology) -> Shares {
        Shares(weights: topology.weights, isMember: topology.nodes.map { $0.acceptsReplicas && $0.isUp })
    }

    /// The shares are equal, because leading takes no disk space. A node that is down keeps its share, which waits for it at no cost.
    static func ofLeaderships(_ topology: Topology) -> Shares {
        Shares(weights: topology.nodes.map { _ in 1 }, isMember: topology.nodes.map { $0.acceptsReplicas && $0.servesAllClients })
    }

    mutating func clear() {
        for node in counts.indices { counts[node] = 0 }
        total = 0
    }

    /// How far the node's last item is above its share. Moving an item to a node where its level is lower makes the spread more even.
    func level(of node: NodeIndex, adding extra: Int = 0) -> Double { level(ofItem: counts[node] + extra, on: node, among: total) }

    /// The item that rounds a share up has level 0 on every node, so that small topics do not all go to the largest disk.
    func level(ofItem number: Int, on node: NodeIndex, among total: Int) -> Double {
        Double(number - 1 - Int(Double(total) * fractions[node] + 1e-9)) * inverseWeights[node]
    }
}
