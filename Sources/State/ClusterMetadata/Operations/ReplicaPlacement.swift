package import Environment

/// Places the replicas of new partitions round-robin, so that leaders and replicas spread evenly. Racks alternate in the round, so that a
/// partition's replicas are in as many racks as possible.
package struct ReplicaPlacement: Sendable {
    /// The nodes in the order of the round, and each one's rack.
    private let round: [(node: NodeID, rack: String?)]

    /// - Parameter nodes: the nodes that may get replicas.
    package init(_ nodes: [NodeRecord]) {
        var byRack: [String: [NodeRecord]] = [:]
        for node in nodes.sorted(by: { $0.id < $1.id }) { byRack[node.rack ?? "", default: []].append(node) }
        let racks = byRack.keys.sorted().compactMap { byRack[$0] }
        let longest = racks.map(\.count).max() ?? 0
        round = (0..<longest).flatMap { place in
            racks.compactMap { place < $0.count ? (node: $0[place].id, rack: $0[place].rack) : nil }
        }
    }

    package var nodeCount: Int { round.count }

    /// The replicas of the partition at `position`, counted over all topics. The first is the preferred leader.
    ///
    /// After each full round, the followers shift one place further from their leader. The load of a failed node then spreads over all
    /// other nodes.
    /// - Parameter offline: these nodes are replaced, but only as far as the partition needs that to elect a leader.
    /// - Returns: empty if there are fewer nodes than `count`.
    package func replicas(_ count: Int, position: Int, offline: Set<NodeID> = []) -> [NodeID] {
        var chosen = striped(count, position: position)
        guard !offline.isEmpty else { return chosen }
        for spare in striped(round.count, position: position).dropFirst(count) where !offline.contains(spare) {
            guard chosen.count(where: offline.contains) > (count - 1) / 2, let index = chosen.firstIndex(where: offline.contains) else {
                break
            }
            chosen[index] = spare
        }
        return chosen
    }

    private func striped(_ count: Int, position: Int) -> [NodeID] {
        guard count > 0, count <= round.count else { return [] }
        let leader = position % round.count
        let others = round.count - 1
        let shift = others > 0 ? (position / round.count) % others : 0
        let candidates = (0..<others).map { round[(leader + 1 + (shift + $0) % others) % round.count] }
        var chosen = [round[leader]]
        // Prefer nodes in racks that are not used yet. Then fill up in order.
        for candidate in candidates where chosen.count < count && candidate.rack != nil {
            if !chosen.contains(where: { $0.rack == candidate.rack }) { chosen.append(candidate) }
        }
        for candidate in candidates where chosen.count < count {
            if !chosen.contains(where: { $0.node == candidate.node }) { chosen.append(candidate) }
        }
        return chosen.map(\.node)
    }
}
