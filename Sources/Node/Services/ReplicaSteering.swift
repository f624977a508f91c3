import ClusterMetadata
import Environment
import Gateway
import Raft
import Replication

/// Moves the members and the leadership of the Raft groups that this core leads toward the assignment in the metadata.
///
/// Each round ends with the core's own replicas: it removes those that have moved away, and opens those that are missing.
final class ReplicaSteering: CoreService {
    private static let interval: Duration = .seconds(1)
    /// Leadership transfers per core and round, so that a restarted node gets its share gradually.
    private static let handOversMax = 16

    private let context: CoreContext
    private let partitions: PartitionHost
    private let movedReplicas: MovedReplicaRemover
    private var laggingReplicas = LaggingReplicaAnnouncer()
    private var next: Instant
    /// The ``ReplicationCore/presenceVersion`` of the last round.
    private var steeredPresence = 0
    /// The node is about to stop, and gives up its leaderships.
    private var isResigning = false

    init(_ context: CoreContext, partitions: PartitionHost, movedReplicas: MovedReplicaRemover, at now: Instant) {
        self.context = context
        self.partitions = partitions
        self.movedReplicas = movedReplicas
        next = now
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.nodesChanged { next = context.environment.clock.now }
    }

    func turn(at now: Instant) -> Instant? {
        let image = context.gateway.metadata
        guard image.nodes.count > 1 || context.node.founders.count > 1 || (context.isHome && !context.node.acquaintances.isEmpty) else {
            return nil
        }
        let isPresenceNew = steeredPresence != context.replication.presenceVersion
        guard isPresenceNew || next <= now, !isResigning else {
            if !isResigning, hasTakenOverDegradedGroup { steerGroups(image, onlyReports: true, at: now) }
            return max(next, now + Self.interval)
        }
        next = now + Self.interval
        steeredPresence = context.replication.presenceVersion
        steerGroups(image, onlyReports: false, at: now)
        return next
    }

    /// A Raft group counts as fully replicated until its leader reports otherwise, so this report cannot wait for the next round.
    private var hasTakenOverDegradedGroup: Bool {
        guard !context.replication.newlyLed.isEmpty, context.node.configuration.mutant != .takeoverHidesLaggingReplicas else {
            return false
        }
        let reported = context.node.gateway.sync.view
        return context.replication.newlyLed.contains { group in
            // An unclean election leaves one voter.
            reported.mentions(group) || context.replication.replica(group)?.configuration.voters.count == 1
        }
    }

    /// - Parameter onlyReports: whether to report the lagging replicas and change nothing.
    private func steerGroups(_ image: MetadataImage, onlyReports: Bool, at now: Instant) {
        context.replication.forgetLacking()
        let renewed = Set(context.node.acquaintances.filter { image.voter(on: $0.node) != $0 }.map(\.node))
        var handOvers = 0
        var arrived: [RaftGroupID: [NodeID]] = [:]
        func steer(_ group: RaftGroupID, toward wanted: @autoclosure () -> WantedMembers?) {
            guard context.replication.isLed(group), let wanted = wanted() else { return }
            context.replication.look(for: wanted.voters, of: group, renewed: renewed)
            guard !onlyReports, handOvers < Self.handOversMax else { return }
            switch context.replication.steer(group, toward: wanted, renewed: renewed) {
            case .onTheWay: break
            case .handingOver: handOvers += 1
            case .arrived: if image.moves[group] != nil { arrived[group] = wanted.voters.map(\.node) }
            }
        }
        // A drained node does not wait for a preferred leader whose disk is slow.
        let isActive = image.state(of: context.nodeID) == .active
        let servesAllClients = image.servesAllClients(context.nodeID)
        func leader(_ preferred: NodeID?, _ replicas: [NodeID]) -> NodeID? {
            // A node that some clients cannot use does not wait for a preferred leader that is down.
            guard servesAllClients else {
                let living = context.node.nodes.living
                let candidates = ((preferred.map { [$0] } ?? []) + replicas).filter(living.contains)
                return image.betterLeader(than: context.nodeID, among: candidates) ?? preferred
            }
            guard let preferred, !isActive else { return preferred }
            return SlowDiskAvoidance(context.replication).firstCandidate(among: [preferred] + image.leaderCandidates(among: replicas))
        }
        // Admin clients must reach the controller.
        let controller = servesAllClients ? nil : leader(nil, image.shards?.replicas ?? [])
        if context.isHome { steer(.metadata, toward: metadataMembers(image, leader: controller)) }
        for shards in image.coordinators {
            for group in shards.groups where context.owns(group) {
                steer(group, toward: members(shards.replicas, leader: leader(image.preferredLeader(of: group), shards.replicas), image))
            }
        }
        let own = ownPartitions(image)
        for partition in own.led {
            let wanted = leader(image.leader(among: partition.replicas), partition.replicas)
            steer(partition.group, toward: members(partition.replicas, leader: wanted, image))
        }
        if !arrived.isEmpty { reportArrivals(arrived) }
        laggingReplicas.announce(context.replication.lacking, context, at: now)
        guard !onlyReports else { return }
        if context.isHome { carryOutPlan(image) }
        movedReplicas.removeUnneeded(image)
        for (partition, topic) in own.missing { partitions.openMissing(partition, of: topic, image) }
    }

    /// This core's partitions that are led here, and those that are assigned here but not open. Sorted, so that simulations repeat.
    private func ownPartitions(_ image: MetadataImage) -> (led: [PartitionRecord], missing: [(PartitionRecord, topic: String)]) {
        var led: [PartitionRecord] = []
        var missing: [(PartitionRecord, topic: String)] = []
        for topic in image.topics.values {
            for partition in topic.partitions where context.owns(partition.group) {
                if context.replication.isLed(partition.group) {
                    led.append(partition)
                } else if partitions.isMissing(partition) {
                    missing.append((partition, topic.name))
                }
            }
        }
        return (led.sorted { $0.group < $1.group }, missing.sorted { $0.0.group < $1.0.group })
    }

    /// Reports finished reassignments to the controller. A lost report is repeated in the next round.
    private func reportArrivals(_ arrived: [RaftGroupID: [NodeID]]) {
        context.node.inboxes[context.node.home].post { core in
            core.gateway.controller?.perform({ $0.endMoves(arrivedAt: arrived) }, done: { _ in })
        }
    }

    /// On the controller, proposes the reassignments that the cluster plans by itself.
    private func carryOutPlan(_ image: MetadataImage) {
        guard let controller = context.gateway.controller, controller.isLeading else { return }
        let living = Set(context.node.nodes.living + [context.nodeID])
        guard !image.plan(living: living).isEmpty else { return }
        controller.perform({ image in MetadataDecision(image.plan(living: living), ()) }, done: { _ in })
    }

    /// - Returns: nil if one of the nodes is not registered. The Raft group is then left as it is.
    private func members(_ replicas: [NodeID], leader: NodeID?, _ image: MetadataImage) -> WantedMembers? {
        let voters = replicas.compactMap { image.voter(on: $0) }
        return voters.count == replicas.count ? WantedMembers(voters: voters, leader: leader) : nil
    }

    /// The voters of the coordinator shards also vote in the metadata quorum. All other nodes are learners.
    private func metadataMembers(_ image: MetadataImage, leader: NodeID?) -> WantedMembers? {
        guard let shards = image.shards, let wanted = members(shards.replicas, leader: nil, image) else { return nil }
        let others = image.nodesInOrder.compactMap { image.voter(on: $0.id) } + context.node.acquaintances
        return WantedMembers(
            voters: wanted.voters, learners: others.filter { !wanted.voters.contains($0) && $0 != context.node.identity.voter },
            leader: leader)
    }

    /// Transfers this core's leaderships, because the node is about to stop.
    /// - Returns: the number of Raft groups that still wait for another leader.
    func resign() -> Int {
        isResigning = true
        return context.replication.resign()
    }
}
