/// Evens out the replicas or the leaderships of one topic at a time.
///
/// It moves an item from the node that is furthest above its share to the one that is furthest below. If no item can make that move, it
/// looks for a chain of nodes that each pass one on.
struct TopicLeveler {
    enum Item {
        case replica, leadership
    }

    /// How far a node is above its share. Earlier fields decide first.
    private typealias ShareLevel = (inTopic: Double, overall: Double)
    private typealias LoadedLevel = (inTopic: Double, overall: Double, load: Double)

    private struct Step {
        var slot: SlotIndex
        var from: NodeIndex
        var to: NodeIndex
    }

    private let item: Item
    private var shares: Shares
    /// The leaderships of all topics. They decide between nodes that are level in this one.
    private var totals: Shares
    /// The slots of the topic's items on each node. An entry is stale if its slot has another node by now.
    private var held: [[SlotIndex]]
    /// For each pair of nodes, the first entry of `held` that may still be able to move from the one to the other.
    private var cursors: [Int]
    /// The same for each node and rack.
    private var rackCursors: [Int]

    /// - Parameter leaderships: of each node, over all topics; nil to level replicas.
    init(_ topology: Topology, leaderships: [Int]? = nil) {
        item = leaderships == nil ? .replica : .leadership
        shares = leaderships == nil ? .ofReplicas(topology) : .ofLeaderships(topology)
        totals = shares
        if let leaderships {
            totals.counts = leaderships
            totals.total = shares.members.reduce(0) { $0 + leaderships[$1] }
        }
        held = Array(repeating: [], count: topology.count)
        cursors = Array(repeating: 0, count: topology.count * topology.count)
        rackCursors = cursors
    }

    /// - Returns: whether anything has moved.
    @discardableResult
    mutating func levelAllTopics(in assignment: inout Assignment) -> Bool {
        var hasMoved = false
        for partitions in assignment.topics {
            count(partitions, in: assignment)
            // A move can free an item that was passed over before.
            while isUneven, level(partitions, in: &assignment) { hasMoved = true }
        }
        return hasMoved
    }

    private mutating func count(_ partitions: Range<PartitionIndex>, in assignment: Assignment) {
        guard item == .leadership else { return assignment.countReplicas(of: partitions, in: &shares) }
        shares.clear()
        for partition in partitions {
            guard let first = assignment.slots(of: partition).first, let leader = assignment.node(in: first) else { continue }
            shares.counts[leader] += 1
            if shares.isMember[leader] { shares.total += 1 }
        }
    }

    private func rank(of node: NodeIndex, adding extra: Int = 0) -> ShareLevel {
        (shares.level(of: node, adding: extra), item == .leadership ? totals.level(of: node, adding: extra) : 0)
    }

    private var isUneven: Bool {
        var highest: ShareLevel = (inTopic: -.infinity, overall: 0)
        for node in shares.members where shares.counts[node] > 0 && rank(of: node) > highest { highest = rank(of: node) }
        return shares.members.contains { rank(of: $0, adding: 1) < highest }
    }

    private mutating func level(_ partitions: Range<PartitionIndex>, in assignment: inout Assignment) -> Bool {
        gather(partitions, in: assignment)
        var isStuck = Array(repeating: false, count: held.count)
        var hasMoved = false
        while let source = fullest(in: assignment, except: isStuck) {
            for step in chain(from: source, in: assignment, marking: &isStuck) {
                take(step, in: &assignment)
                hasMoved = true
            }
        }
        return hasMoved
    }

    private mutating func gather(_ partitions: Range<PartitionIndex>, in assignment: Assignment) {
        for node in held.indices where !held[node].isEmpty { held[node].removeAll(keepingCapacity: true) }
        for partition in partitions where assignment.isFree[partition] {
            for slot in assignment.slots(of: partition).prefix(item == .replica ? .max : 1) {
                if let node = assignment.node(in: slot) { hold(slot, on: node) }
            }
        }
        // If all nodes began with the same partition, all its replicas would move, and the new nodes would share no partition with the old.
        for node in held.indices where held[node].count > 1 {
            let first = held[node].count * (node * 618 % 1000) / 1000
            held[node] = Array(held[node][first...] + held[node][..<first])
        }
    }

    private mutating func hold(_ slot: SlotIndex, on node: NodeIndex) {
        if held[node].isEmpty {
            for cursor in node * held.count..<(node + 1) * held.count {
                cursors[cursor] = 0
                rackCursors[cursor] = 0
            }
        }
        held[node].append(slot)
    }

    private func fullest(in assignment: Assignment, except isStuck: [Bool]) -> NodeIndex? {
        var best: (node: NodeIndex, rank: LoadedLevel)?
        for node in shares.members where !isStuck[node] && !held[node].isEmpty {
            let (level, total) = rank(of: node)
            let rank: LoadedLevel = (level, total, assignment.relativeLoad(of: node))
            if best.map({ rank > $0.rank }) ?? true { best = (node, rank) }
        }
        return best?.node
    }

    /// The shortest chain of moves that ends on a node below the source, last move first.
    /// - Parameter isStuck: if there is none, the nodes that were reached are marked. No chain starts at any of them either.
    private mutating func chain(from source: NodeIndex, in assignment: Assignment, marking isStuck: inout [Bool]) -> [Step] {
        let ceiling = rank(of: source)
        var isSeen = isStuck
        isSeen[source] = true
        var reached: [(node: NodeIndex, steps: [Step])] = [(source, [])]
        var next = 0
        while next < reached.count {
            let (node, steps) = reached[next]
            next += 1
            guard !held[node].isEmpty else { continue }
            if let last = lastStep(from: node, below: ceiling, after: steps, in: assignment) { return [last] + steps }
            for target in shares.members where !isSeen[target] && !held[target].isEmpty {
                guard let step = step(from: node, to: target, after: steps, in: assignment) else { continue }
                isSeen[target] = true
                reached.append((target, [step] + steps))
            }
        }
        isStuck = isSeen
        return []
    }

    private mutating func lastStep(from node: NodeIndex, below ceiling: ShareLevel, after steps: [Step], in assignment: Assignment) -> Step?
    {
        var best: (step: Step, rank: LoadedLevel)?
        for target in shares.members {
            let (level, total) = rank(of: target, adding: 1)
            guard (level, total) < ceiling else { continue }
            let rank: LoadedLevel = (level, total, assignment.relativeLoad(of: target))
            guard best.map({ rank < $0.rank }) ?? true, !steps.contains(where: { $0.from == target }),
                let step = step(from: node, to: target, after: steps, in: assignment)
            else { continue }
            best = (step, rank)
        }
        return best?.step
    }

    /// A chain changes each partition at most once, because its moves are checked one by one.
    private mutating func step(from node: NodeIndex, to target: NodeIndex, after steps: [Step], in assignment: Assignment) -> Step? {
        guard target != node else { return nil }
        let cursor = node * held.count + target
        if item == .replica { cursors[cursor] = max(cursors[cursor], firstReplica(on: node, forRackOf: target, in: assignment)) }
        for index in cursors[cursor]..<held[node].count {
            let slot = held[node][index]
            let partition = assignment.partitionOfSlot[slot]
            let canMove =
                assignment.nodeOfSlot[slot] == node
                && (item == .replica ? assignment.mayMove(slot, to: target) : assignment.slot(of: target, in: partition) != nil)
            if !canMove {
                if cursors[cursor] == index { cursors[cursor] += 1 }
            } else if !steps.contains(where: { assignment.partitionOfSlot[$0.slot] == partition }) {
                return Step(slot: slot, from: node, to: target)
            }
        }
        return nil
    }

    /// Most replicas cannot leave their rack. This finds that out once for all nodes of another.
    private mutating func firstReplica(on node: NodeIndex, forRackOf target: NodeIndex, in assignment: Assignment) -> Int {
        guard let rack = assignment.topology.racks[target] else { return 0 }
        let cursor = node * held.count + rack
        while rackCursors[cursor] < held[node].count, !assignment.keepsRacksApart(held[node][rackCursors[cursor]], movingTo: target) {
            rackCursors[cursor] += 1
        }
        return rackCursors[cursor]
    }

    private mutating func take(_ step: Step, in assignment: inout Assignment) {
        if item == .replica {
            assignment.move(step.slot, to: step.to, because: .replicas)
        } else if let slot = assignment.slot(of: step.to, in: assignment.partitionOfSlot[step.slot]) {
            assignment.promote(slot)
        }
        shares.counts[step.from] -= 1
        shares.counts[step.to] += 1
        totals.counts[step.from] -= 1
        totals.counts[step.to] += 1
        hold(step.slot, on: step.to)
    }
}
