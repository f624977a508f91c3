/// The one rule by which a replica gets a node.
struct NodeChoice {
    /// The node with the lowest rank gets the replica. Earlier fields decide first.
    private typealias TargetRank = (unfitness: Int, rackMates: Int, fillingDisk: Int, topicLevel: Double, load: Double)
    /// The replica with the highest rank is removed.
    private typealias RemovalRank = (withoutShare: Int, rackMates: Int, follower: Int, topicLevel: Double, load: Double)

    /// The replicas of the topic that is being planned.
    var shares: Shares

    init(_ topology: Topology) { shares = .ofReplicas(topology) }

    /// Prefers, in this order: a running node, a rack with few of the partition's replicas, a disk that is not filling, a node with less
    /// than its share of the topic, and a node with a low load.
    /// - Parameter first: of equal nodes, the first from this position on is chosen.
    func best(for slot: SlotIndex, in assignment: Assignment, from first: NodeIndex = 0, where isAllowed: (NodeIndex) -> Bool) -> NodeIndex?
    {
        let topology = assignment.topology
        let partition = assignment.partitionOfSlot[slot]
        var best: (node: NodeIndex, rank: TargetRank)?
        for step in 0..<topology.count {
            let node = (first + step) % topology.count
            guard assignment.slot(of: node, in: partition) == nil, isAllowed(node) else { continue }
            let unfitness = (topology.nodes[node].isUp ? 0 : 1) + (assignment.wouldHide(slot, on: node) ? 2 : 0)
            let rank: TargetRank = (
                unfitness: unfitness, rackMates: assignment.rackMates(of: node, in: slot),
                fillingDisk: topology.nodes[node].disk?.isFilling == true ? 1 : 0,
                topicLevel: shares.level(of: node, adding: 1), load: assignment.relativeLoad(of: node)
            )
            if best.map({ rank < $0.rank }) ?? true { best = (node, rank) }
        }
        return best?.node
    }

    /// The best node that can receive a copy now.
    func target(
        for slot: SlotIndex, in assignment: Assignment, _ need: Assignment.Need, where isAllowed: (NodeIndex) -> Bool = { _ in true }
    ) -> NodeIndex? {
        best(for: slot, in: assignment) { shares.isMember[$0] && isAllowed($0) && assignment.fits(slot, on: $0, need) }
    }

    /// The replica that a partition can best do without.
    func worstSlot(among slots: some Sequence<SlotIndex>, in assignment: Assignment) -> SlotIndex? {
        func rank(_ slot: SlotIndex) -> RemovalRank {
            let node = assignment.nodeOfSlot[slot]
            let isLeader = slot == assignment.slots(of: assignment.partitionOfSlot[slot]).lowerBound
            return (
                withoutShare: shares.isMember[node] ? 0 : 1, rackMates: assignment.rackMates(of: node, in: slot),
                follower: isLeader ? 0 : 1, topicLevel: shares.level(of: node), load: assignment.relativeLoad(of: node)
            )
        }
        return slots.filter { assignment.node(in: $0) != nil }.max { rank($0) < rank($1) }
    }

    /// - Parameter node: nil vacates the slot.
    mutating func move(_ slot: SlotIndex, to node: NodeIndex?, in assignment: inout Assignment, because reason: MoveReason) {
        if let former = assignment.node(in: slot) { shares.counts[former] -= 1 }
        if let node { shares.counts[node] += 1 }
        assignment.move(slot, to: node, because: reason)
    }
}
