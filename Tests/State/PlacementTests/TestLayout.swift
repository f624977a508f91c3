import Environment
import Placement

/// A cluster for the planner's tests, on which plans are carried out at once.
struct TestLayout {
    var nodes: [PlacementNode] = []
    var topics: [[PlacedPartition]] = []

    /// One node for each letter, which is its rack. `-` is none.
    init(_ racks: String) { add(racks) }

    mutating func add(_ racks: String) {
        for rack in racks { nodes.append(PlacementNode(NodeID(Int32(nodes.count + 1)), rack: rack == "-" ? nil : "\(rack)")) }
    }

    subscript(node: Int) -> PlacementNode {
        get { nodes[node - 1] }
        set { nodes[node - 1] = newValue }
    }

    mutating func addTopic(sizes: [Int64], factor: Int = 3) {
        var totals = ReplicaTotals()
        for partition in topics.joined() { totals.add(partition.replicas) }
        let placed = ReplicaPlanner(nodes).resize(sizes.map { _ in [] }, to: factor, totals: totals, position: topics.joined().count)
        topics.append(zip(placed, sizes).map { PlacedPartition($0, bytes: $1) })
    }

    mutating func addTopic(_ replicas: [[Int32]], bytes: Int64 = 0, manual: ManualPlacement? = nil) {
        topics.append(replicas.map { PlacedPartition($0.map { NodeID($0) }, bytes: bytes, manual: manual) })
    }

    func plan(_ scope: ReplicaPlanner.Scope = .balance) -> PlacementPlan { ReplicaPlanner(nodes).plan(topics, scope: scope) }

    /// - Returns: the bytes that were copied.
    @discardableResult
    mutating func carryOut(_ scope: ReplicaPlanner.Scope = .balance) -> Int64 {
        var copied: Int64 = 0
        for move in plan(scope).moves {
            let partition = topics[move.topic][move.partition]
            copied += partition.bytes * Int64(move.replicas.count { !partition.replicas.contains($0) })
            topics[move.topic][move.partition].replicas = move.replicas
        }
        return copied
    }

    func replicas(_ topic: Int = 0) -> [[Int32]] { topics[topic].map { $0.replicas.map(\.rawValue) } }

    func replicaCounts(_ topic: Int = 0) -> [Int] { nodes.map { node in topics[topic].count { $0.replicas.contains(node.id) } } }

    func leaderCounts(_ topic: Int = 0) -> [Int] { nodes.map { node in topics[topic].count { $0.replicas.first == node.id } } }

    var bytes: [Int64] { nodes.map { node in topics.joined().filter { $0.replicas.contains(node.id) }.reduce(0) { $0 + $1.bytes } } }

    var survivesRack: Bool {
        topics.joined().allSatisfy { partition in
            FaultTolerance(voters: partition.replicas.count, working: partition.replicas.map { self[Int($0.rawValue)].rack }).survivesRack
        }
    }
}

extension [Int] {
    var spread: Int { (self.max() ?? 0) - (self.min() ?? 0) }
}
