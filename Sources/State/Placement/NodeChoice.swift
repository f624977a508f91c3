/// The one rule by which a replica gets a node.
struct NodeChoice {
    /// The replicas of the topic that is being planned.
    var shares: Shares

    init(_ topology: Topology) { shares = .ofReplicas(topology) }

    /// Prefers, in this order: a running node, a rack with few of the partition's replicas, a disk that is not filling, a node with less
    /// than its share of the topic, and a node with a low load.
    /// - Parameter first: of equal nodes, the first from this position on is chosen.
    func best(for slot: Int, in assignment: Assignment, from first: Int = 0, where isAllowed: (Int) -> Bool) -> Int? {
        let topology = assignment.topology
        let partition = assignment.partitionOfSlot[slot]
        var best: (node: Int, rank: (Int, Int, Int, Double, Double))?
        for step in 0..<topology.count {
            let node = (first + step) % topology.count
            guard assignment.slot(of: node, in: partition) == nil, isAllowed(node) else { continue }
            let unfitness = (topology.nodes[node].isUp ? 0 : 1) + (assignment.wouldHide(slot, on: node) ? 2 : 0)
            let rank = (
                unfitness, assignment.rackMates(of: node, in: slot), topology.nodes[node].disk?.isFilling == true ? 1 : 0,
                shares.level(of: node, adding: 1), assignment.relativeLoad(of: node)
            )
            if best.map({ rank < $0.rank }) ?? true { best = (node, rank) }
        }
        return best?.node
    }

    /// The best node that can receive a copy now.
    func target(for slot: Int, in assignment: Assignment, _ need: Assignment.Need) -> Int? {
        best(for: slot, in: assignment) { shares.isMember[$0] && assignment.fits(slot, on: $0, need) }
    }

    /// The replica that a partition can best do without.
    func worstSlot(among slots: some Sequence<Int>, in assignment: Assignment) -> Int? {
        func rank(_ slot: Int) -> (Int, Int, Int, Double, Double) {
            let node = assignment.nodeOfSlot[slot]
            let isLeader = slot == assignment.slots(of: assignment.partitionOfSlot[slot]).lowerBound
            return (
                shares.isMember[node] ? 0 : 1, assignment.rackMates(of: node, in: slot), isLeader ? 0 : 1, shares.level(of: node),
                assignment.relativeLoad(of: node)
            )
        }
        return slots.filter { assignment.nodeOfSlot[$0] != Assignment.vacant }.max { rank($0) < rank($1) }
    }

    /// - Parameter node: may be `Assignment.vacant`.
    mutating func move(_ slot: Int, to node: Int, in assignment: inout Assignment, because reason: MoveReason) {
        if assignment.nodeOfSlot[slot] != Assignment.vacant { shares.counts[assignment.nodeOfSlot[slot]] -= 1 }
        if node != Assignment.vacant { shares.counts[node] += 1 }
        assignment.move(slot, to: node, because: reason)
    }
}
