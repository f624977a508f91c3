package import Environment

/// Chooses the voters of the metadata and of the coordinator shards, by the rules of ``ReplicaPlanner``. Pure.
package struct VoterPlanner: Sendable {
    /// The smallest group that survives a failure.
    private static let votersMin = 3
    /// More voters would slow every commit, and partitions rarely have more replicas.
    private static let votersMax = 5

    private let nodes: [PlacementNode]
    private let planner: ReplicaPlanner

    /// - Parameter nodes: they include all present voters.
    package init(_ nodes: [PlacementNode]) {
        // The coordinators take little space, and an outage costs more than a full disk.
        self.nodes = nodes.map { node in
            var node = node
            node.disk = nil
            return node
        }
        planner = ReplicaPlanner(self.nodes)
    }

    /// - Parameters:
    ///   - improves: whether to add or exchange voters so that the cluster survives more.
    ///   - mayShrink: whether these leaving voters may go although no node replaces them.
    package func voters(after current: [NodeID], improves: Bool, mayShrink: ([NodeID]) -> Bool) -> [NodeID] {
        var next = planner.plan([[PlacedPartition(current)]], scope: .departures).moves.first?.replicas ?? current
        let leaving = nodes.filter { next.contains($0.id) && $0.fate != .stays && $0.fate != .dead }
        if !leaving.isEmpty {
            guard canLose(leaving, of: next), mayShrink(leaving.map(\.id)) else { return next }
            next.removeAll { voter in leaving.contains { $0.id == voter } }
        }
        // Three voters may survive a rack that four or five would not.
        if next != current, tolerance(of: current).survivesRack, !tolerance(of: next).survivesRack {
            guard let fewer = reshaped(next, to: Self.votersMin), tolerance(of: fewer).survivesRack else { return next }
            return fewer
        }
        if next.count < Self.votersMin { return reshaped(next, to: Self.votersMin) ?? next }
        guard improves, nodes.allSatisfy({ $0.isUp || $0.fate == .dead || !next.contains($0.id) }) else { return next }
        let present = tolerance(of: next)
        let options = [max(Self.votersMax, next.count), next.count, Self.votersMin].lazy.compactMap { reshaped(next, to: $0) }
        return options.first { tolerance(of: $0).covers(present) && tolerance(of: $0) != present } ?? next
    }

    /// Gives nodes that are back the votes of those that have replaced them.
    /// - Parameters:
    ///   - home: the voters before healing.
    ///   - keepsRacks: whether a replacement keeps its vote if the cluster would otherwise survive less.
    package func voters(after current: [NodeID], returningTo home: [NodeID], keepsRacks: Bool) -> [NodeID] {
        var next = current
        for node in nodes where node.isUp && node.acceptsReplicas && home.contains(node.id) && !current.contains(node.id) {
            let standIns = nodes.filter { next.contains($0.id) && !home.contains($0.id) }
            let options = (standIns.filter { !$0.isUp } + standIns.filter(\.isUp)).map { standIn in
                next.map { $0 == standIn.id ? node.id : $0 }
            }
            next = options.first { tolerance(of: $0).covers(tolerance(of: next)) } ?? (keepsRacks ? nil : options.first) ?? next
        }
        return next
    }

    /// What the best voters would survive; nil if that is no more than the present ones do.
    package func improvement(over current: [NodeID]) -> FaultTolerance? {
        let best = tolerance(of: voters(after: current, improves: true) { _ in false })
        return tolerance(of: current).covers(best) ? nil : best
    }

    /// Why a leaving voter can be neither replaced nor dropped; nil if there is no such voter.
    package func obstacle(for current: [NodeID]) -> PlacementObstacle? {
        let next = voters(after: current, improves: false) { _ in true }
        let leaving = nodes.filter { $0.fate != .stays && $0.fate != .dead }.map(\.id)
        return planner.plan([[PlacedPartition(next)]], scope: .departures).obstacles.first { leaving.contains($0.node) }
    }

    /// Below three voters only if the cluster has no other node, and with an operator's consent if a failure then stops it.
    private func canLose(_ leaving: [PlacementNode], of voters: [NodeID]) -> Bool {
        let remaining = voters.count - leaving.count
        guard remaining < Self.votersMin else { return true }
        guard remaining > 0, nodes.allSatisfy({ $0.fate != .stays || voters.contains($0.id) }) else { return false }
        return voters.count < Self.votersMin || leaving.contains { $0.fate == .leaves(acceptsFewerRacks: true) }
    }

    /// The best group of this size, with as many of the present voters as possible; nil if too few nodes are running.
    private func reshaped(_ voters: [NodeID], to count: Int) -> [NodeID]? {
        guard let resized = planner.resize([voters], to: count).first, resized.count == count,
            nodes.allSatisfy({ $0.isUp || voters.contains($0.id) || !resized.contains($0.id) })
        else { return nil }
        let separated = planner.plan([[PlacedPartition(resized)]], scope: .racks).moves.first?.replicas ?? resized
        return voters.filter(separated.contains) + separated.filter { !voters.contains($0) }
    }

    /// A dead voter does not count.
    private func tolerance(of voters: [NodeID]) -> FaultTolerance {
        FaultTolerance(voters: voters.count, working: nodes.filter { voters.contains($0.id) && $0.fate != .dead }.map(\.rack))
    }
}
