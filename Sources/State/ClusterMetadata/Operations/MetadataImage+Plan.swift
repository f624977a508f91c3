package import Environment

// The changes that the controller makes on its own. It plans repeatedly, until no command results.

extension MetadataImage {
    /// The limit of concurrent reassignments up to which a plan starts new ones. Each copies a partition.
    private static let movesMax = 20

    /// The next commands towards the desired state: the highest feature level that all nodes support, coordinator shards on three nodes if
    /// there are that many, and no replicas on nodes that are leaving.
    /// - Parameter living: the nodes that are responsive. Other nodes get no new replicas.
    package func plan(living: Set<NodeID>) -> [MetadataCommand] {
        let targets = nodesForReplicas.map(\.id).filter(living.contains)
        var commands = nextFeatureLevel.map { [MetadataCommand.raiseFeatureLevel($0)] } ?? []
        if let placement = shards {
            let replicas = coordinators(placement.replicas, targets)
            if replicas != placement.replicas { commands.append(.placeShards(ShardPlacement(count: placement.count, replicas: replicas))) }
        }
        if let placement = nextTransactionShards { commands.append(.placeTransactionShards(placement)) }
        return commands + RegistryTopic.growth(in: self, onto: targets) + departures(targets)
    }

    /// The placement that puts the transaction coordinator's shards on the same nodes as the group coordinator's; nil if they are there
    /// already, or cannot be created yet.
    package var nextTransactionShards: ShardPlacement? {
        guard featureLevel >= FeatureLevel.transactions, let shards, shards.replicas != transactionShards?.replicas else { return nil }
        if var placement = transactionShards {
            placement.replicas = shards.replicas
            return placement
        }
        let founders = shards.replicas.compactMap(voter)
        guard founders.count == shards.replicas.count else { return nil }
        return ShardPlacement(count: shards.count, replicas: shards.replicas, first: .firstOfTransactions, founders: founders)
    }

    /// The next replicas of the coordinator shards. A step replaces or removes at most one node, so that the Raft groups can follow.
    private func coordinators(_ current: [NodeID], _ targets: [NodeID]) -> [NodeID] {
        let others = targets.filter { !current.contains($0) }
        let leaving = current.filter { nodes[$0] == nil || state(of: $0) == .leaving }
        // A node without consent goes first: the consent is for the last step down, and ends with its node's removal.
        if let next = leaving.first(where: { !allowsLowerFaultTolerance($0) }) ?? leaving.first {
            if let other = others.first { return current.map { $0 == next ? other : $0 } }
            return mayShrink(current, leaving: leaving) ? current.filter { $0 != next } : current
        }
        return current.count < 3 && current.count + others.count >= 3 ? current + others.prefix(3 - current.count) : current
    }

    /// Whether the metadata and the coordinators may lose a voter that no other node replaces. This is the last step of a removal, so a
    /// removal that cannot finish never takes it.
    private func mayShrink(_ current: [NodeID], leaving: [NodeID]) -> Bool {
        // Go below three voters only if the cluster has no other node. Wait for a node that is temporarily unavailable.
        let isLast = nodesForReplicas.allSatisfy { current.contains($0.id) }
        guard current.count > (isLast ? leaving.count : 3), leaving.allSatisfy({ partitionsHeld(by: $0) == 0 }) else { return false }
        let lowersTolerance =
            NodeRemoval.failuresTolerated(byVoters: current.count - 1) < NodeRemoval.failuresTolerated(byVoters: current.count)
        return !lowersTolerance || leaving.contains { nodes[$0] == nil || allowsLowerFaultTolerance($0) }
    }

    /// The node that takes over a replica: in a rack that the partition's other replicas do not use if possible, and with the fewest
    /// replicas.
    func successor(of leaving: NodeID?, in replicas: [NodeID], among targets: [NodeID], _ load: [NodeID: Int]) -> NodeID? {
        let racks = Set(replicas.filter { $0 != leaving }.compactMap { nodes[$0]?.rack })
        func rank(_ node: NodeID) -> (Int, Int, NodeID) {
            (nodes[node]?.rack.map(racks.contains) ?? false ? 1 : 0, load[node] ?? 0, node)
        }
        let others = targets.filter { !replicas.contains($0) }
        // A single replica leads, so it goes to a node that all clients can use.
        let usable = replicas.count == 1 ? others.filter { servesAllClients($0) } : []
        return (usable.isEmpty ? others : usable).min { rank($0) < rank($1) }
    }

    private func departures(_ targets: [NodeID]) -> [MetadataCommand] {
        let leaving = Set(nodes.keys.filter { state(of: $0) == .leaving })
        guard !leaving.isEmpty, moves.count < Self.movesMax else { return [] }
        var load: [NodeID: Int] = [:]
        for topic in topics.values { for partition in topic.partitions { for node in partition.replicas { load[node, default: 0] += 1 } } }
        var commands: [MetadataCommand] = []
        for name in topicNamesInOrder {
            guard let topic = topics[name] else { continue }
            var begun: [ReplicaMove] = []
            for (index, partition) in topic.partitions.enumerated() where moves[partition.group] == nil {
                guard moves.count + commands.count + begun.count < Self.movesMax,
                    let place = partition.replicas.firstIndex(where: leaving.contains),
                    let other = successor(of: partition.replicas[place], in: partition.replicas, among: targets, load)
                else { continue }
                var replicas = partition.replicas
                replicas[place] = other
                load[other, default: 0] += 1
                begun.append(ReplicaMove(partition: Int32(index), replicas: replicas))
            }
            if !begun.isEmpty { commands.append(.moveReplicas(topic: topic.id, begun)) }
        }
        return commands
    }
}
