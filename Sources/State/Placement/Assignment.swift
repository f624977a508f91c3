import Environment

/// A position in ``Topology/nodes``.
typealias NodeIndex = Int
/// A position in ``Assignment/nodeOfSlot``.
typealias SlotIndex = Int
/// A position in ``Assignment/partitions``, which holds the partitions of all topics.
typealias PartitionIndex = Int

/// The planner's working copy of where the replicas are. Each replica has a *slot*, and a partition's first slot is its preferred leader.
struct Assignment {
    /// How full a move may make a disk.
    enum Need: Double {
        /// Well below `DiskSpace.fillingShare`, which leaves room for growth. A full disk stops more than a missing replica does.
        case optional = 0.7
        /// For a decommission, and for a move that relieves a fuller disk.
        case necessary = 0.9
    }

    /// The node of a slot that has none.
    private static let vacant = -1
    /// What a replica weighs besides its bytes, so that empty ones are spread too.
    static let replicaOverhead: Int64 = 16 << 10

    let topology: Topology
    private(set) var partitions: [PlacedPartition] = []
    /// The partitions of each topic.
    private(set) var topics: [Range<PartitionIndex>] = []
    /// Use ``node(in:)`` for a slot that may be vacant. Only a change of the replica count has such slots.
    private(set) var nodeOfSlot: [NodeIndex] = []
    private(set) var partitionOfSlot: [PartitionIndex] = []
    /// Whether balancing may change the partition.
    var isFree: [Bool] = []
    /// Whether balancing may move only the replicas that this plan has added.
    var keepsOldReplicas = false
    /// The weight of each node's replicas.
    var loads: [Int64]
    private(set) var reasons: [MoveReason?] = []
    private var original: [NodeIndex] = []
    private var firstSlots = [0]
    /// The bytes that belong on each disk, also those that it is still copying after a loss. Those that leave still count, because they
    /// may leave last.
    private var settled: [Int64]
    /// The bytes that reassignments and this plan bring to each disk.
    private var arriving: [Int64]

    init(_ topology: Topology) {
        self.topology = topology
        loads = Array(repeating: 0, count: topology.count)
        settled = loads
        arriving = loads
    }

    /// A partition with a replica on an unknown node gets no slots, and so never changes.
    /// - Parameter slotsMin: pads the partitions without a manual placement with vacant slots.
    mutating func add(topic: [PlacedPartition], slotsMin: Int = 0) {
        topics.append(partitions.count..<partitions.count + topic.count)
        for partition in topic {
            var nodes = partition.replicas.compactMap(topology.position)
            if nodes.count < partition.replicas.count { nodes = [] }
            for node in nodes {
                loads[node] += partition.bytes + Self.replicaOverhead
                if partition.former?.contains(topology.nodes[node].id) == false {
                    arriving[node] += partition.bytes
                } else {
                    settled[node] += partition.bytes
                }
            }
            isFree.append(partition.manual == nil && partition.former == nil && nodes.allSatisfy { topology.nodes[$0].isUp })
            if partition.manual == nil, nodes.count == partition.replicas.count {
                nodes += repeatElement(Self.vacant, count: max(0, slotsMin - nodes.count))
            }
            nodeOfSlot += nodes
            original += nodes
            partitionOfSlot += repeatElement(partitions.count, count: nodes.count)
            firstSlots.append(nodeOfSlot.count)
            partitions.append(partition)
            reasons.append(nil)
        }
    }

    // MARK: - Reading

    func slots(of partition: PartitionIndex) -> Range<SlotIndex> { firstSlots[partition]..<firstSlots[partition + 1] }

    func slots(of partitions: Range<PartitionIndex>) -> Range<SlotIndex> {
        firstSlots[partitions.lowerBound]..<firstSlots[partitions.upperBound]
    }

    /// nil if the slot is vacant.
    func node(in slot: SlotIndex) -> NodeIndex? { nodeOfSlot[slot] == Self.vacant ? nil : nodeOfSlot[slot] }

    func weight(of slot: SlotIndex) -> Int64 { partitions[partitionOfSlot[slot]].bytes + Self.replicaOverhead }

    func relativeLoad(of node: NodeIndex) -> Double { Double(loads[node]) / topology.weights[node] }

    /// The node's slot in the partition.
    func slot(of node: NodeIndex, in partition: PartitionIndex) -> SlotIndex? { slots(of: partition).first { nodeOfSlot[$0] == node } }

    /// Whether the node had the partition before the plan, so that it needs no copy.
    func had(_ partition: PartitionIndex, on node: NodeIndex) -> Bool { slots(of: partition).contains { original[$0] == node } }

    func replicas(of partition: PartitionIndex) -> [NodeID] {
        guard !slots(of: partition).isEmpty else { return partitions[partition].replicas }
        return slots(of: partition).compactMap { nodeOfSlot[$0] == Self.vacant ? nil : topology.nodes[nodeOfSlot[$0]].id }
    }

    func hasChanged(_ partition: PartitionIndex) -> Bool {
        let slots = slots(of: partition)
        guard reasons[partition] != nil, let first = slots.first else { return false }
        return nodeOfSlot[first] != original[first] || slots.contains { !had(partition, on: nodeOfSlot[$0]) }
    }

    /// As if all nodes were up.
    func faultTolerance(of partition: PartitionIndex) -> FaultTolerance {
        let racks = slots(of: partition).filter { nodeOfSlot[$0] != Self.vacant }.map { topology.racks[nodeOfSlot[$0]] }
        return FaultTolerance(voters: racks.count, working: racks)
    }

    /// How many of the partition's other replicas would share a rack with the node in this slot. A node without a rack may share one
    /// with all of them.
    func rackMates(of node: NodeIndex, in slot: SlotIndex) -> Int {
        guard topology.hasRacks else { return 0 }
        let slots = slots(of: partitionOfSlot[slot])
        guard let rack = topology.racks[node] else { return slots.count - 1 }
        var mates = 0
        for other in slots where other != slot && nodeOfSlot[other] != Self.vacant && topology.racks[nodeOfSlot[other]] == rack {
            mates += 1
        }
        return mates
    }

    /// Whether the replica would share the node's rack with no more of the others than now. It is the same for all nodes of a rack.
    func keepsRacksApart(_ slot: SlotIndex, movingTo node: NodeIndex) -> Bool {
        let old = topology.racks[nodeOfSlot[slot]]
        let new = topology.racks[node]
        guard old != new, let old else { return true }
        guard let new else { return rackMates(of: node, in: slot) <= rackMates(of: nodeOfSlot[slot], in: slot) }
        var gain = 0
        for other in slots(of: partitionOfSlot[slot]) where other != slot && nodeOfSlot[other] != Self.vacant {
            guard let rack = topology.racks[nodeOfSlot[other]] else { continue }
            if rack == old { gain += 1 } else if rack == new { gain -= 1 }
        }
        return gain >= 0
    }

    /// A single replica leads, so it belongs on a node that all clients can use.
    func wouldHide(_ slot: SlotIndex, on node: NodeIndex) -> Bool {
        !topology.nodes[node].servesAllClients && slots(of: partitionOfSlot[slot]).count == 1
    }

    func fits(_ slot: SlotIndex, on node: NodeIndex, _ need: Need) -> Bool {
        guard let disk = topology.nodes[node].disk else { return true }
        guard need == .optional ? !disk.isFilling : !disk.isNearlyFull else { return false }
        let partition = partitionOfSlot[slot]
        let needed = Double(max(disk.storedBytes, settled[node])) + Double(arriving[node] + partitions[partition].bytes)
        return needed <= disk.usableBytes * need.rawValue || had(partition, on: node)
    }

    /// Whether the node's disk would be no fuller with the replica than the replica's present disk is now.
    func relieves(_ slot: SlotIndex, movingTo node: NodeIndex) -> Bool {
        let source = nodeOfSlot[slot]
        guard let from = topology.nodes[source].disk, let to = topology.nodes[node].disk else { return false }
        return Double(loads[node] + weight(of: slot)) * from.usableBytes <= Double(loads[source]) * to.usableBytes
    }

    /// Whether balancing may move the replica there. It never brings replicas closer together, and never fills a disk.
    func mayMove(_ slot: SlotIndex, to node: NodeIndex) -> Bool {
        let partition = partitionOfSlot[slot]
        return isFree[partition] && (!keepsOldReplicas || original[slot] == Self.vacant) && self.slot(of: node, in: partition) == nil
            && keepsRacksApart(slot, movingTo: node) && fits(slot, on: node, .optional)
            && !wouldHide(slot, on: node)
    }

    /// Counts a topic's replicas. Those that have no node yet, or must leave theirs, are shared out too.
    func countReplicas(of partitions: Range<PartitionIndex>, in shares: inout Shares) {
        shares.clear()
        for slot in slots(of: partitions) {
            let node = nodeOfSlot[slot]
            if node != Self.vacant { shares.counts[node] += 1 }
            if node == Self.vacant || shares.isMember[node] || topology.nodes[node].fate != .stays { shares.total += 1 }
        }
    }

    // MARK: - Changing

    mutating func move(_ slot: SlotIndex, to node: NodeIndex?, because reason: MoveReason) {
        book(slot, sign: -1)
        nodeOfSlot[slot] = node ?? Self.vacant
        book(slot, sign: 1)
        note(reason, for: partitionOfSlot[slot])
    }

    /// Makes the replica in this slot the preferred leader.
    mutating func promote(_ slot: SlotIndex) {
        let partition = partitionOfSlot[slot]
        nodeOfSlot.swapAt(slot, firstSlots[partition])
        note(.leaders, for: partition)
    }

    private mutating func book(_ slot: SlotIndex, sign: Int64) {
        let node = nodeOfSlot[slot]
        guard node != Self.vacant else { return }
        let partition = partitionOfSlot[slot]
        loads[node] += sign * weight(of: slot)
        if !had(partition, on: node) { arriving[node] += sign * partitions[partition].bytes }
    }

    /// A partition keeps its most urgent reason, unless its moves have been undone.
    private mutating func note(_ reason: MoveReason, for partition: PartitionIndex) {
        reasons[partition] = min(reason, reasons[partition] ?? reason)
        if !hasChanged(partition) { reasons[partition] = nil }
    }
}
