import ClusterMetadata
import Environment
import Gateway
import Raft
import Replication
import Storage

// Where the replicas of groups stand, and who leads them: this node's leaders bring about what the metadata says.

extension NodeCore {
    private static let steerInterval: Duration = .seconds(1)
    /// Leaderships handed over by one core at an interval: a node that comes back gets its share bit by bit.
    private static let handOversMax = 16

    /// - Returns: when it is to be called again; nil: never, there is nobody else.
    func steerGroups(at now: Instant) -> Instant? {
        let image = gateway.metadata
        guard image.nodes.count > 1 || node.founders.count > 1 || (isHome && !node.acquaintances.isEmpty) else { return nil }
        let isPresenceNew = steeredPresence != replication.presenceVersion
        guard isPresenceNew || nextSteering <= now, !isResigning else { return max(nextSteering, now + Self.steerInterval) }
        nextSteering = now + Self.steerInterval
        steeredPresence = replication.presenceVersion
        replication.forgetLacking()
        let renewed = Set(node.acquaintances.filter { image.voter(on: $0.node) != $0 }.map(\.node))
        var handOvers = 0
        var arrived: [RaftGroupID: [NodeID]] = [:]
        func steer(_ group: RaftGroupID, toward wanted: @autoclosure () -> WantedMembers?) {
            guard replication.isLed(group), let wanted = wanted() else { return }
            replication.look(for: wanted.voters, of: group, renewed: renewed)
            guard handOvers < Self.handOversMax else { return }
            switch replication.steer(group, toward: wanted, renewed: renewed) {
            case .onTheWay: break
            case .handingOver: handOvers += 1
            case .arrived: if image.moves[group] != nil { arrived[group] = wanted.voters.map(\.node) }
            }
        }
        // A drained node does not wait for a preferred leader whose disk is slow.
        let isActive = image.state(of: node.configuration.id) == .active
        let servesAllClients = image.servesAllClients(node.configuration.id)
        func leader(_ preferred: NodeID?, _ replicas: [NodeID]) -> NodeID? {
            // A node that some clients cannot use does not wait for a preferred leader that is down.
            guard servesAllClients else {
                let living = node.nodes.living
                let candidates = ((preferred.map { [$0] } ?? []) + replicas).filter(living.contains)
                return image.betterLeader(than: node.configuration.id, among: candidates) ?? preferred
            }
            guard let preferred, !isActive else { return preferred }
            return SlowDiskAvoidance(replication).firstCandidate(among: [preferred] + image.leaderCandidates(among: replicas))
        }
        // Admin clients must reach the controller.
        let controller = servesAllClients ? nil : leader(nil, image.shards?.replicas ?? [])
        if isHome { steer(.metadata, toward: metadataMembers(image, leader: controller)) }
        for shards in image.coordinators {
            for group in shards.groups where owns(group) {
                steer(group, toward: members(shards.replicas, leader: leader(image.preferredLeader(of: group), shards.replicas), image))
            }
        }
        let own = ownPartitions(image)
        for partition in own.led {
            let wanted = leader(image.leader(among: partition.replicas), partition.replicas)
            steer(partition.group, toward: members(partition.replicas, leader: wanted, image))
        }
        if !arrived.isEmpty { tell(arrived) }
        tell(replication.lacking, at: now)
        if isHome { carryOutPlan(image) }
        leaveGroups(image)
        for (partition, topic) in own.missing { openMissing(partition, of: topic, image) }
        return nextSteering
    }

    /// Those of this core that are led here, and those that are not here and shall be. In order of group: the simulator's runs repeat.
    private func ownPartitions(_ image: MetadataImage) -> (led: [PartitionRecord], missing: [(PartitionRecord, topic: String)]) {
        var led: [PartitionRecord] = []
        var missing: [(PartitionRecord, topic: String)] = []
        for topic in image.topics.values {
            for partition in topic.partitions where owns(partition.group) {
                if replication.isLed(partition.group) {
                    led.append(partition)
                } else if isMissing(partition) {
                    missing.append((partition, topic.name))
                }
            }
        }
        return (led.sorted { $0.group < $1.group }, missing.sorted { $0.0.group < $1.0.group })
    }

    /// Has the controller know that partitions have come to their new replicas. Told again with the next step, should it not get there.
    private func tell(_ arrived: [RaftGroupID: [NodeID]]) {
        node.inboxes[node.home].post { core in core.gateway.controller?.perform({ $0.endMoves(arrivedAt: arrived) }, done: { _ in }) }
    }

    /// What the controller does by itself.
    private func carryOutPlan(_ image: MetadataImage) {
        guard let controller = gateway.controller, controller.isLeading else { return }
        let living = Set(node.nodes.living + [node.configuration.id])
        guard !image.plan(living: living).isEmpty else { return }
        controller.perform({ image in MetadataDecision(image.plan(living: living), ()) }, done: { _ in })
    }

    /// nil if one of the nodes is not registered (any more): nothing is changed then.
    private func members(_ replicas: [NodeID], leader: NodeID?, _ image: MetadataImage) -> WantedMembers? {
        let voters = replicas.compactMap { image.voter(on: $0) }
        return voters.count == replicas.count ? WantedMembers(voters: voters, leader: leader) : nil
    }

    /// Those that vote in the coordinator shards vote here too; everybody else learns.
    private func metadataMembers(_ image: MetadataImage, leader: NodeID?) -> WantedMembers? {
        guard let shards = image.shards, let wanted = members(shards.replicas, leader: nil, image) else { return nil }
        let others = image.nodesInOrder.compactMap { image.voter(on: $0.id) } + node.acquaintances
        return WantedMembers(
            voters: wanted.voters, learners: others.filter { !wanted.voters.contains($0) && $0 != node.identity.voter }, leader: leader)
    }

    /// Hands over what this core leads, since the node is about to stop.
    /// - Returns: how many groups are still to be taken over.
    public func resign() -> Int {
        isResigning = true
        return replication.resign()
    }

    // MARK: - Leaving

    /// Drops replicas that shall stand elsewhere, once their groups no longer count on them.
    private func leaveGroups(_ image: MetadataImage) {
        guard hasLookedForLeftovers else { return }
        let id = node.configuration.id
        let isHasty = node.configuration.mutant == .replicaDeletedDuringReassignment
        let kept = isHasty ? Set(image.groups(on: id)) : image.groupsKept(by: id)
        var removed: [RaftGroupID] = []
        var suspects: [MemberReport] = []
        for group in replication.groups where group != .metadata && !kept.contains(group) {
            let (isDispensable, isIgnored) = (replication.isDispensable(group), replication.isIgnoredByLeader(group))
            guard isDispensable || isIgnored, let replica = replication.memberReport(of: group) else { continue }
            if node.configuration.mutant == .movedReplicaKept, !isDispensable { continue }
            // Only for a partition does the metadata prove that the reassignment has ended. A shard that is moving may still need this vote.
            let wasRemovedWhileDown = group.isPartition && image.moves[group] == nil && node.hasCaughtUp && isIgnored
            let knowsOfRemoval = replication.replica(group)?.configuration.isMember(replica.member) == false
            if wasRemovedWhileDown || (isDispensable && (knowsOfRemoval || isHasty)) {
                removed.append(group)
            } else {
                suspects.append(replica)
            }
        }
        for group in removed + departures.confirm(suspects, on: node).sorted() {
            node.environment.log(.info, "Raft group \(group) has moved to other nodes: removing its replica from this node")
            engine.remove(group)
            gateway.coordinators.remove(group)
            gateway.transactions.remove(group)
            replication.remove(group, livesOn: true, at: node.environment.clock.now)
        }
    }
}
