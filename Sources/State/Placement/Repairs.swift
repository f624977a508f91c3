import Environment

/// The moves that a cluster needs: off dead and leaving nodes, back to returned ones, out of crowded racks, and off filling disks.
struct Repairs {
    /// A filling disk is relieved down to this share.
    private static let relievedShare = 0.75

    private(set) var obstacles: [PlacementObstacle] = []
    private var choice: NodeChoice
    private let topology: Topology

    init(_ topology: Topology) {
        self.topology = topology
        choice = NodeChoice(topology)
    }

    // MARK: - Dead and leaving nodes

    mutating func evacuate(_ assignment: inout Assignment) {
        guard topology.nodes.contains(where: { $0.fate != .stays }) else { return }
        for partitions in assignment.topics {
            assignment.countReplicas(of: partitions, in: &choice.shares)
            for slot in assignment.slots(of: partitions) {
                let node = topology.nodes[assignment.nodeOfSlot[slot]]
                guard node.fate != .stays, let cause = evacuate(slot, from: node, &assignment) else { continue }
                note(cause, for: slot, in: assignment)
            }
        }
    }

    /// - Returns: why the replica stays.
    private mutating func evacuate(_ slot: SlotIndex, from node: PlacementNode, _ assignment: inout Assignment) -> PlacementObstacle.Cause?
    {
        let partition = assignment.partitions[assignment.partitionOfSlot[slot]]
        // A decommission does not ask: after a recovery, a partition has a leader although most of its replicas are lost.
        let electorates = [partition.replicas, partition.former, partition.loneVoter.map { [$0] }].compactMap { $0 }
        if node.fate == .dead, !electorates.contains(where: hasMajority) { return .noMajority }
        func mates(_ candidate: NodeIndex) -> Int { assignment.rackMates(of: candidate, in: slot) }
        guard let ideal = idealNode(for: slot, in: assignment, includingDead: node.fate != .dead) else { return .noOtherNode }
        let matesMax = node.fate == .leaves(acceptsFewerRacks: false) ? max(mates(ideal), mates(assignment.nodeOfSlot[slot])) : .max
        let target = choice.target(for: slot, in: assignment, node.fate == .dead ? .optional : .necessary)
        guard let target, mates(target) <= matesMax else { return refusal(of: ideal) }
        choice.move(slot, to: target, in: &assignment, because: node.fate == .dead ? .deadNode(node.id) : .leavingNode(node.id))
        return nil
    }

    /// The node that would keep the racks furthest apart, whether or not it can take the replica now.
    private func idealNode(for slot: SlotIndex, in assignment: Assignment, includingDead: Bool) -> NodeIndex? {
        let others = topology.nodes.indices.filter { node in
            let fate = topology.nodes[node].fate
            return (fate == .stays || includingDead && fate == .dead)
                && assignment.slot(of: node, in: assignment.partitionOfSlot[slot]) == nil
        }
        return others.min { assignment.rackMates(of: $0, in: slot) < assignment.rackMates(of: $1, in: slot) }
    }

    private func refusal(of node: NodeIndex) -> PlacementObstacle.Cause {
        let wanted = topology.nodes[node]
        return !wanted.isUp ? .down(wanted.id) : wanted.isCordoned ? .cordoned(wanted.id) : .noSpace(wanted.id)
    }

    private func hasMajority(_ replicas: [NodeID]) -> Bool {
        replicas.count { topology.position(of: $0).map { topology.nodes[$0].isUp } ?? false } > replicas.count / 2
    }

    private mutating func note(_ cause: PlacementObstacle.Cause, for slot: SlotIndex, in assignment: Assignment) {
        let node = topology.nodes[assignment.nodeOfSlot[slot]].id
        let partition = assignment.partitionOfSlot[slot]
        if let known = obstacles.firstIndex(where: { $0.node == node && $0.cause == cause }) {
            obstacles[known].count += 1
        } else if let topic = assignment.topics.firstIndex(where: { $0.contains(partition) }) {
            let index = partition - assignment.topics[topic].lowerBound
            obstacles.append(PlacementObstacle(node: node, cause: cause, topic: topic, partition: index))
        }
    }

    // MARK: - Returned nodes

    /// Gives the nodes that are back the replicas that healing has taken from them.
    func restoreHomes(_ assignment: inout Assignment) {
        for (partition, placed) in assignment.partitions.enumerated() {
            let slots = assignment.slots(of: partition)
            guard let home = placed.home?.map(topology.position), placed.former == nil, assignment.reasons[partition] == nil,
                slots.allSatisfy({ topology.nodes[assignment.nodeOfSlot[$0]].isUp })
            else { continue }
            for case (let ownSlot, let node?) in zip(slots, home) where assignment.slot(of: node, in: partition) == nil {
                guard choice.shares.isMember[node] else { continue }
                // Its own slot comes first, which also restores the preferred leader.
                let slot = ([ownSlot] + slots).first { slot in
                    // A node that is newer than the partition may be a trial, so its rack does not count.
                    let isNew = placed.isOlder(than: topology.nodes[assignment.nodeOfSlot[slot]])
                    return !home.contains(assignment.nodeOfSlot[slot]) && (isNew || assignment.keepsRacksApart(slot, movingTo: node))
                        && assignment.fits(slot, on: node, assignment.relieves(slot, movingTo: node) ? .necessary : .optional)
                }
                guard let slot else { continue }
                assignment.move(slot, to: node, because: .returnedNode(topology.nodes[node].id))
                // If balancing diverted this move, the claim would remain, and every later plan would move the partition again.
                assignment.isFree[partition] = false
            }
        }
    }

    // MARK: - Racks

    /// Spreads the replicas of each partition that would not survive the loss of a rack, if it then survives that loss.
    /// - Parameter usesNewNodes: whether a node may get partitions that are older than it. Only an operator knows that it will stay.
    mutating func separateRacks(_ assignment: inout Assignment, usesNewNodes: Bool) {
        guard topology.hasRacks else { return }
        let rackSizes = Dictionary(grouping: topology.nodes.filter { $0.fate == .stays }.compactMap(\.rack)) { $0 }.values.map(\.count)
        for partitions in assignment.topics {
            assignment.countReplicas(of: partitions, in: &choice.shares)
            for partition in partitions {
                let slots = assignment.slots(of: partition)
                // No rack may have more than a minority of the replicas.
                guard rackSizes.reduce(0, { $0 + min($1, (slots.count - 1) / 2) }) >= slots.count else { continue }
                let before = slots.map { assignment.nodeOfSlot[$0] }
                while separate(partition, &assignment, usesNewNodes: usesNewNodes) {}
                guard let reason = assignment.reasons[partition], !assignment.faultTolerance(of: partition).survivesRack
                else { continue }
                for (slot, node) in zip(slots, before) { choice.move(slot, to: node, in: &assignment, because: reason) }
            }
        }
    }

    /// - Returns: whether a replica has moved.
    private mutating func separate(_ partition: PartitionIndex, _ assignment: inout Assignment, usesNewNodes: Bool) -> Bool {
        let slots = assignment.slots(of: partition)
        let crowded = slots.filter { assignment.rackMates(of: assignment.nodeOfSlot[$0], in: $0) > 0 }
        guard !crowded.isEmpty else { return false }
        let placed = assignment.partitions[partition]
        guard placed.manual != .replicas, placed.former == nil, slots.allSatisfy({ topology.nodes[assignment.nodeOfSlot[$0]].isUp }),
            !assignment.faultTolerance(of: partition).survivesRack
        else { return false }
        let movable = crowded.filter { placed.manual == nil || $0 != slots.lowerBound }
        guard let slot = choice.worstSlot(among: movable, in: assignment) else { return false }
        func isBetter(_ node: NodeIndex) -> Bool {
            (usesNewNodes || !placed.isOlder(than: topology.nodes[node]))
                && assignment.rackMates(of: node, in: slot) < assignment.rackMates(of: assignment.nodeOfSlot[slot], in: slot)
        }
        guard let target = choice.target(for: slot, in: assignment, .optional, where: isBetter) else {
            if let ideal = idealNode(for: slot, in: assignment, includingDead: false), isBetter(ideal) {
                note(refusal(of: ideal), for: slot, in: assignment)
            }
            return false
        }
        let rack = topology.nodes[assignment.nodeOfSlot[slot]].rack ?? ""
        choice.move(slot, to: target, in: &assignment, because: .rackMajority(rack))
        return true
    }

    // MARK: - Disks

    /// Moves the largest replicas off each filling disk.
    mutating func relieveDisks(_ assignment: inout Assignment) {
        choice.shares.clear()
        for (node, record) in topology.nodes.enumerated() {
            guard record.fate == .stays, let disk = record.disk, disk.isFilling else { continue }
            let own = assignment.nodeOfSlot.indices.filter { assignment.nodeOfSlot[$0] == node }
            func bytes(_ slot: SlotIndex) -> Int64 { assignment.weight(of: slot) - Assignment.replicaOverhead }
            // Replicas that are already leaving do not count.
            var excess = Double(own.reduce(0) { $0 + bytes($1) }) - disk.usableBytes * Self.relievedShare
            for slot in own.sorted(by: { bytes($0) > bytes($1) }) where excess > 0 && bytes(slot) > 0 {
                let target = choice.best(for: slot, in: assignment) { choice.shares.isMember[$0] && assignment.mayMove(slot, to: $0) }
                guard let target else { continue }
                excess -= Double(bytes(slot))
                assignment.move(slot, to: target, because: .fillingDisk(record.id))
            }
            guard excess > disk.usableBytes * (DiskSpace.fillingShare - Self.relievedShare) else { continue }
            for slot in own where assignment.nodeOfSlot[slot] == node && bytes(slot) > 0 {
                let isManual = assignment.partitions[assignment.partitionOfSlot[slot]].manual != nil
                note(isManual ? .placedManually : .noSpaceElsewhere, for: slot, in: assignment)
            }
        }
    }
}
