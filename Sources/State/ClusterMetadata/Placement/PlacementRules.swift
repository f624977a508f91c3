package import Environment
package import Placement

/// The setting `auto.balance.mode`: what the controller does without being asked.
package enum BalanceMode: String, CaseIterable, Sendable {
    case off, heal, balance

    package init(_ settings: BrokerSettings, in image: MetadataImage) {
        self = settings[BrokerConfigs.autoBalanceMode] ?? (image.placement.healsByDefault ? .heal : .off)
    }
}

/// Decides what the planner may do to a cluster now. A decommission always proceeds. Everything else waits for a safe moment.
///
/// A node that was merely started may be a trial, or not yet reachable. It gets existing replicas and votes only in the scope `balance`,
/// which an operator asks for, or to fill a gap: a dead or leaving node, or fewer than three voters.
package struct PlacementRules: Sendable {
    package let image: MetadataImage
    package let conditions: NodeConditions
    package private(set) var nodes: [PlacementNode]
    package private(set) var scope = ReplicaPlanner.Scope.departures
    /// Why the scope is narrower than the mode asks for.
    package private(set) var pause: String?
    /// Why nodes that have long been down are not replaced.
    package private(set) var healingPause: String?
    private let heals: Bool
    /// Whether an operator has asked for balancing, even if it is paused.
    let balances: Bool

    /// - Parameter mode: a requested run counts as `balance`.
    package init(_ image: MetadataImage, _ conditions: NodeConditions, mode: BalanceMode) {
        self.image = image
        self.conditions = conditions
        nodes = conditions.nodes(of: image)
        let mode = image.placement.isBalanceRequested ? .balance : mode
        heals = mode != .off
        balances = mode == .balance
        guard heals else { return }
        let longDown = nodes.indices.filter { nodes[$0].fate == .stays && conditions.outages[nodes[$0].id] == .dead }
        let reasons = longDown.map { upgrade ?? reasonToAwait(nodes[$0]) }
        for (index, reason) in zip(longDown, reasons) where reason == nil { nodes[index].fate = .dead }
        healingPause =
            zip(longDown, reasons).compactMap { index, reason in reason.map { "node \(nodes[index].id) is not replaced: \($0)" } }.first
        pause = upgrade ?? unsettledNode
        guard pause == nil else { return }
        if mode == .balance { pause = uncheckedAddress }
        scope = mode == .balance && pause == nil ? .balance : .racks
    }

    private var staying: [PlacementNode] { nodes.filter { $0.fate == .stays } }

    /// A dead node without replicas may never be upgraded, so its release does not count.
    private var upgrade: String? {
        let counted = nodes.filter { conditions.outages[$0.id] != .dead || hasPartitions($0) }
        let releases = Set(counted.compactMap { image.nodes[$0.id]?.features.upperBound })
        return releases.count <= 1 ? nil : "not all nodes run the same release"
    }

    private func reasonToAwait(_ node: PlacementNode) -> String? {
        if image.state(of: node.id) == .drained {
            return "it is drained for maintenance. If it will not return soon, run `martlet cluster activate \(node.id)`"
        }
        return hasPartitions(node) ? outage(around: node) : nil
    }

    private func hasPartitions(_ node: PlacementNode) -> Bool { image.placement.totals.replicas(on: node.id) > 0 }

    /// Many nodes that are down together will probably return, and their replicas would fill the others' disks.
    private func outage(around node: PlacementNode) -> String? {
        let staying = staying.filter { $0.isUp || hasPartitions($0) }
        guard staying.count(where: \.isUp) > staying.count / 2 else { return "at least half of the nodes are down" }
        let neighbours = staying.filter { $0.rack == node.rack }
        guard let rack = node.rack, neighbours.count > 1, !neighbours.contains(where: \.isUp) else { return nil }
        return "the whole rack \(rack) is down"
    }

    private var unsettledNode: String? {
        let staying = staying
        if let node = staying.first(where: { !$0.isUp }) { return "node \(node.id) is down" }
        if let node = staying.first(where: { image.state(of: $0.id) == .drained }) { return "node \(node.id) is drained" }
        if let node = staying.first(where: { $0.disk == nil }) { return "node \(node.id) has not reported its disk yet" }
        guard staying.contains(where: { $0.rack != nil }), let node = staying.first(where: { $0.rack == nil }) else { return nil }
        return "node \(node.id) has no rack (broker.rack), although other nodes have one"
    }

    /// Balancing gives a node leaderships and single replicas, so clients must be able to reach it.
    private var uncheckedAddress: String? {
        wrongAddress ?? awaitedNodes.first.map { "node \($0) has not passed the address check yet" }
    }

    private var awaitedNodes: [NodeID] {
        guard conditions.canCheckAddresses(in: image) else { return [] }
        return nodes.filter { $0.acceptsReplicas && conditions.addressState(of: $0.id, in: image) != .reached }.map(\.id)
    }

    private var wrongAddress: String? {
        awaitedNodes.first { conditions.addressState(of: $0, in: image) == .unreachable }.map {
            "node \($0) cannot be reached at its advertised address (correct `advertised`, or cordon the node)"
        }
    }

    /// The pause as a health problem. Without a requested run, only a wrong address is one.
    package var reportedPause: String? {
        guard let pause else { return nil }
        if image.placement.isBalanceRequested { return "the requested balancing waits: \(pause)" }
        return pause == wrongAddress ? "balancing waits: \(pause)" : nil
    }

    /// False if a plan would certainly be empty. It does not look at the partitions.
    package var mayNeedMoves: Bool {
        if scope == .balance || nodes.contains(where: { $0.fate != .stays && hasPartitions($0) }) {
            return true
        }
        if nodes.contains(where: { $0.fate != .stays && image.shards?.replicas.contains($0.id) == true }) { return true }
        if !image.moves.isEmpty, !image.placement.homes.isEmpty || nodes.contains(where: refusesCopies) { return true }
        let racks = nodes.compactMap(\.rack)
        let distinct = Set(racks).count
        return scope == .racks && (distinct > 2 && distinct < racks.count || !image.placement.homes.isEmpty)
    }

    /// Whether the controller's moves to the node are cancelled.
    package func refusesCopies(_ node: PlacementNode) -> Bool {
        conditions.outages[node.id] ?? .down >= .absent || node.disk?.isNearlyFull == true
    }
}

// The changes that need no look at the partitions. The controller makes them every second.
extension PlacementRules {
    /// The next commands toward the best voters.
    package func upkeep() -> [MetadataCommand] {
        var commands: [MetadataCommand] = []
        if let shards = image.shards {
            let voters = voters
            let home = home(ofVoters: shards.replicas, becoming: voters)
            if home != voterHome { commands.append(.placement(.setHomes([PartitionRecord(group: .metadata, replicas: home ?? [])]))) }
            if voters != shards.replicas { commands.append(.placeShards(ShardPlacement(count: shards.count, replicas: voters))) }
        }
        if let placement = image.nextTransactionShards { commands.append(.placeTransactionShards(placement)) }
        return commands + InternalTopics.growth(in: image, among: nodes)
    }

    /// The voters that the metadata and the coordinator shards should have.
    package var voters: [NodeID] {
        guard let current = image.shards?.replicas else { return [] }
        // Losing a voter is the last step of a removal, so a removal that cannot finish never takes it.
        func mayShrink(_ leaving: [NodeID]) -> Bool { leaving.allSatisfy { image.partitionsHeld(by: $0) == 0 } }
        let planner = VoterPlanner(nodes)
        let needed = planner.voters(after: current, improves: false, mayShrink: mayShrink)
        guard heals, needed == current else { return needed }
        let home = voterHome ?? current
        let restored = planner.voters(after: current, returningTo: home, keepsRacks: balances || current.count < home.count)
        guard scope >= .racks, restored == current else { return restored }
        let admitted = current + home + (current.count < home.count ? healed(home, by: planner) : [])
        let candidates = scope == .balance ? nodes : nodes.filter { admitted.contains($0.id) }
        return VoterPlanner(candidates).voters(after: current, improves: true, mayShrink: mayShrink)
    }

    /// These voters with other nodes in place of the dead ones; empty unless all can be replaced.
    private func healed(_ voters: [NodeID], by planner: VoterPlanner) -> [NodeID] {
        let next = planner.voters(after: voters.filter { image.nodes[$0] != nil }, improves: false) { _ in false }
        return nodes.count { $0.isUp && next.contains($0.id) } == voters.count ? next : []
    }

    /// The voters before healing.
    private var voterHome: [NodeID]? { image.placement.homes[.metadata] }

    /// The voters to return to. A dead voter's claim ends when it votes again or is decommissioned, or when balancing adds voters.
    private func home(ofVoters current: [NodeID], becoming next: [NodeID]) -> [NodeID]? {
        let dropsDeadVoter = nodes.contains { $0.fate == .dead && current.contains($0.id) && !next.contains($0.id) }
        guard let home = voterHome ?? (dropsDeadVoter ? current : nil), home.count >= current.count else { return nil }
        return home.contains { image.nodes[$0] != nil && !(current.contains($0) && next.contains($0)) } ? home : nil
    }
}

extension MetadataImage {
    /// The placement that puts the transaction coordinator's shards on the same nodes as the group coordinator's; nil if they are there
    /// already, or cannot be created yet.
    package var nextTransactionShards: ShardPlacement? {
        guard let shards, shards.replicas != transactionShards?.replicas else { return nil }
        if var placement = transactionShards {
            placement.replicas = shards.replicas
            return placement
        }
        let founders = shards.replicas.compactMap(voter)
        guard founders.count == shards.replicas.count else { return nil }
        return ShardPlacement(count: shards.count, replicas: shards.replicas, first: .firstOfTransactions, founders: founders)
    }
}
