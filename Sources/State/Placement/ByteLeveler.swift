/// Evens out the nodes' bytes without making any topic less even. It moves a replica where the topic's counts allow that, and otherwise
/// exchanges two replicas of one topic.
///
/// Most exchanges only revise which partition the plan moves, and so cost nothing. One that copies more bytes than it shifts comes last.
struct ByteLeveler {
    private struct Exchange {
        /// The slot that leaves the heavy node.
        var give: SlotIndex
        /// The slot that comes back.
        var take: SlotIndex?
        var shifted: Int64
        /// What it adds to the plan's copying, beyond `shifted`.
        var waste: Int64
    }

    /// A node that is further than this from its share of the bytes is a reason to move replicas.
    private static let deviationMax = 0.12
    /// A plan that moves replicas anyway aims for this.
    private static let deviationWanted = 0.05
    /// An exchange that wastes copying must shift this much of a node's share.
    private static let gainMin = 0.01
    /// Nodes with more replicas try only a few of the possible pairs.
    private static let exhaustiveSlotsMax = 500

    private let shares: Shares
    /// Each node's slots, in order, which groups them by topic.
    private var held: [[SlotIndex]]
    private var topicOfPartition: [Int] = []
    /// The replicas of each topic that there are to share.
    private var topicTotals: [Int] = []
    private let hasOtherMoves: Bool

    init(_ assignment: Assignment, hasOtherMoves: Bool) {
        self.hasOtherMoves = hasOtherMoves
        var shares = Shares.ofReplicas(assignment.topology)
        for (topic, partitions) in assignment.topics.enumerated() {
            assignment.countReplicas(of: partitions, in: &shares)
            topicTotals.append(shares.total)
            topicOfPartition += repeatElement(topic, count: partitions.count)
        }
        self.shares = shares
        held = Array(repeating: [], count: assignment.topology.count)
        for (slot, node) in assignment.nodeOfSlot.enumerated() { held[node].append(slot) }
    }

    /// Levels all nodes, and then those of each rack: if racks differ in size, the replicas may be unable to leave theirs.
    /// - Returns: whether anything has moved.
    mutating func level(_ assignment: inout Assignment) -> Bool {
        let racks = assignment.topology.racks
        let byRack = Set(racks.compactMap(\.self)).sorted().map { rack in shares.members.filter { racks[$0] == rack } }
        var hasMoved = false
        for nodes in [shares.members] + byRack where nodes.count > 1 {
            if level(nodes, in: &assignment) { hasMoved = true }
        }
        return hasMoved
    }

    /// Ends, because each exchange lowers the sum of the squared loads.
    private mutating func level(_ nodes: [NodeIndex], in assignment: inout Assignment) -> Bool {
        let mean = nodes.reduce(0) { $0 + Double(assignment.loads[$1]) } / nodes.reduce(0) { $0 + assignment.topology.weights[$1] }
        guard mean > 0 else { return false }
        var tried: Set<Attempt> = []
        var hasMoved = false
        // Whether a node has any replica that may move to a rack. Most cannot leave theirs.
        var canReach: [[Int?]: Bool] = [:]
        while let attempt = nextAttempt(among: nodes, mean: mean, in: assignment, except: tried) {
            let route = [attempt.heavy, assignment.topology.racks[attempt.light]]
            if canReach[route] == nil {
                canReach[route] = held[attempt.heavy].contains { assignment.keepsRacksApart($0, movingTo: attempt.light) }
            }
            if canReach[route] == true, exchange(attempt, mean: mean, in: &assignment) {
                hasMoved = true
                tried = tried.filter { ![attempt.heavy, attempt.light].contains(where: $0.involves) }
            } else {
                tried.insert(attempt)
            }
        }
        return hasMoved
    }

    private struct Attempt: Hashable {
        var heavy: NodeIndex
        var light: NodeIndex
        var allowsWaste: Bool

        func involves(_ node: NodeIndex) -> Bool { node == heavy || node == light }
    }

    private func nextAttempt(among nodes: [NodeIndex], mean: Double, in assignment: Assignment, except tried: Set<Attempt>) -> Attempt? {
        let deviations = nodes.map { (node: $0, value: assignment.relativeLoad(of: $0) / mean - 1) }.sorted { $0.value < $1.value }
        for allowsWaste in [false, true] {
            let tolerance = hasOtherMoves && !allowsWaste ? Self.deviationWanted : Self.deviationMax
            for heavy in deviations.reversed() where heavy.value > 0 {
                for light in deviations where light.value < 0 && max(heavy.value, -light.value) > tolerance {
                    let attempt = Attempt(heavy: heavy.node, light: light.node, allowsWaste: allowsWaste)
                    if !tried.contains(attempt) { return attempt }
                }
            }
        }
        return nil
    }

    /// - Returns: whether anything has moved.
    private mutating func exchange(_ attempt: Attempt, mean: Double, in assignment: inout Assignment) -> Bool {
        let heavy = attempt.heavy
        let light = attempt.light
        let weights = assignment.topology.weights
        // Shifting this much would leave the two as uneven as they are.
        let gap = 2 * (assignment.relativeLoad(of: heavy) - assignment.relativeLoad(of: light)) / (1 / weights[heavy] + 1 / weights[light])
        let gainMin = mean * min(weights[heavy], weights[light]) * Self.gainMin
        let useful = exchanges(from: heavy, to: light, in: assignment).filter {
            Double($0.shifted) < gap * 0.9 && ($0.waste <= 0 || attempt.allowsWaste && Double($0.shifted) >= gainMin)
        }
        func worth(_ exchange: Exchange) -> Double {
            min(Double(exchange.shifted), gap - Double(exchange.shifted)) - Double(max(0, exchange.waste)) / 2
        }
        guard let best = useful.max(by: { worth($0) < worth($1) }) else { return false }
        let wanted = min(Double(assignment.loads[heavy]) - mean * weights[heavy], mean * weights[light] - Double(assignment.loads[light]))
        let small = useful.filter { $0.waste <= 0 && Double($0.shifted) <= wanted }.sorted { $0.shifted > $1.shifted }
        carryOut(small.isEmpty ? [best] : small, upTo: small.isEmpty ? .infinity : wanted, attempt, in: &assignment)
        let slots = (held[heavy] + held[light]).sorted()
        held[heavy] = slots.filter { assignment.nodeOfSlot[$0] == heavy }
        held[light] = slots.filter { assignment.nodeOfSlot[$0] == light }
        return true
    }

    /// Skips the exchanges that earlier ones have made impossible.
    private func carryOut(_ exchanges: [Exchange], upTo amount: Double, _ attempt: Attempt, in assignment: inout Assignment) {
        var left = amount
        var shiftedTopics: Set<Int> = []
        for exchange in exchanges where Double(exchange.shifted) <= left {
            guard assignment.nodeOfSlot[exchange.give] == attempt.heavy, assignment.mayMove(exchange.give, to: attempt.light) else {
                continue
            }
            if let take = exchange.take {
                guard assignment.nodeOfSlot[take] == attempt.light, assignment.mayMove(take, to: attempt.heavy) else { continue }
                assignment.move(take, to: attempt.heavy, because: .bytes)
            } else {
                guard shiftedTopics.insert(topic(of: exchange.give, in: assignment)).inserted else { continue }
            }
            assignment.move(exchange.give, to: attempt.light, because: .bytes)
            left -= Double(exchange.shifted)
        }
    }

    private func topic(of slot: SlotIndex, in assignment: Assignment) -> Int { topicOfPartition[assignment.partitionOfSlot[slot]] }

    private func exchanges(from heavy: NodeIndex, to light: NodeIndex, in assignment: Assignment) -> [Exchange] {
        /// What moving the replica adds to the plan's copying.
        func copying(_ slot: SlotIndex, to node: NodeIndex) -> Int64 {
            let partition = assignment.partitionOfSlot[slot]
            let before = assignment.had(partition, on: assignment.nodeOfSlot[slot]) ? 0 : assignment.weight(of: slot)
            return (assignment.had(partition, on: node) ? 0 : assignment.weight(of: slot)) - before
        }
        var found: [Exchange] = []
        func add(_ give: SlotIndex, _ take: SlotIndex?) {
            let shifted = assignment.weight(of: give) - (take.map(assignment.weight) ?? 0)
            guard shifted > 0 else { return }
            let copied = copying(give, to: light) + (take.map { copying($0, to: heavy) } ?? 0)
            found.append(Exchange(give: give, take: take, shifted: shifted, waste: copied - shifted))
        }
        var heavyRest = held[heavy][...]
        var lightRest = held[light][...]
        while let first = heavyRest.first {
            let topic = topic(of: first, in: assignment)
            let onHeavy = heavyRest.prefix { self.topic(of: $0, in: assignment) == topic }
            heavyRest = heavyRest.dropFirst(onHeavy.count)
            lightRest = lightRest.drop { self.topic(of: $0, in: assignment) < topic }
            let onLight = lightRest.prefix { self.topic(of: $0, in: assignment) == topic }
            let gives = onHeavy.filter { assignment.mayMove($0, to: light) }
            guard !gives.isEmpty else { continue }
            let levelBefore = shares.level(ofItem: onHeavy.count, on: heavy, among: topicTotals[topic])
            if shares.level(ofItem: onLight.count + 1, on: light, among: topicTotals[topic]) <= levelBefore {
                for give in gives { add(give, nil) }
            }
            let takes = onLight.filter { assignment.mayMove($0, to: heavy) }
            if held[heavy].count <= Self.exhaustiveSlotsMax {
                for give in gives { for take in takes { add(give, take) } }
            } else {
                let largestFirst = gives.sorted { assignment.weight(of: $0) > assignment.weight(of: $1) }
                for (give, take) in zip(largestFirst, takes.sorted { assignment.weight(of: $0) < assignment.weight(of: $1) }) {
                    add(give, take)
                }
            }
        }
        return found
    }
}
