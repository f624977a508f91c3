import Algorithms
import ClusterMetadata
import Environment
import Gateway
import Raft
import Replication
import Storage

/// Moves the members and the leadership of the Raft groups that this core leads toward the assignment in the metadata.
///
/// A round visits the partitions in slices, one per turn (``SteeringAgenda``). It ends with the core's own replicas: it removes those that
/// have moved away, and opens those that are missing.
final class ReplicaSteering: CoreService {
    private static let interval: Duration = .seconds(1)
    /// The pause between two slices, in which the core serves its clients.
    private static let slicePause: Duration = .milliseconds(1)
    /// The pause after a round grows by `interval` for every so many slices, which bounds the share of the core that steering takes.
    private static let slicesPerInterval = 10
    /// A round transfers this many leaderships, or one for every `groupsPerHandOver` groups of the core if that is more. A restarted node
    /// so gets its share gradually.
    private static let handOversMin = 16
    private static let groupsPerHandOver = 25

    /// What the leaders' targets depend on. A change calls for a full round.
    private struct Circumstances: Equatable {
        var metadataVersion: UInt64
        var presenceVersion: Int
        /// The nodes that have returned with a new data directory, which the metadata does not reflect yet.
        var renewed: Set<NodeID>
    }

    private let context: CoreContext
    private let partitions: PartitionHost
    private let movedReplicas: MovedReplicaRemover
    private let sliceSize: Int
    private let hasOtherFounders: Bool
    private var agenda: SteeringAgenda
    private var laggingReplicas: LaggingReplicaAnnouncer
    private var returns: LeaderReturns
    private var next: Instant
    /// Those of the last round.
    private var circumstances: Circumstances?
    /// The transfers that the current round may still begin.
    private var handOversLeft = 0
    /// Whether the last check found exactly the assigned replicas on this core, and no full round has begun since.
    private var hasAssignedReplicas = false
    /// While the node is about to stop: the Raft groups that it may still lead, last first.
    private var resigning: [RaftGroupID]?

    init(
        _ context: CoreContext, partitions: PartitionHost, movedReplicas: MovedReplicaRemover, laggingReplicas: LaggingReplicaAnnouncer,
        at now: Instant
    ) {
        self.context = context
        self.partitions = partitions
        self.movedReplicas = movedReplicas
        self.laggingReplicas = laggingReplicas
        sliceSize = max(1, context.limits.raft.groupsPerTurn)
        hasOtherFounders = context.founders.count > 1
        agenda = SteeringAgenda(sliceSize: sliceSize)
        returns = LeaderReturns(context)
        next = now
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        agenda.watchAll()
        if delta.nodesChanged { next = context.environment.clock.now }
    }

    func turn(at now: Instant) -> Instant? {
        guard resigning == nil, hasOtherNodes else { return nil }
        for group in context.replication.newlyLed where group.isPartition { agenda.watch(group) }
        for group in context.replication.newlyLed {
            returns.noteTakeover(of: group, preferred: wantedMembers(of: group, context.gateway.metadata)?.leader, at: now)
        }
        let isPresenceNew = circumstances?.presenceVersion != context.replication.presenceVersion
        if hasTakenOverDegradedGroup { reportTakeovers(context.gateway.metadata, at: now) }
        guard next <= now || isPresenceNew && !agenda.isInRound else { return next }
        let image = context.gateway.metadata
        returns.observe()
        let renewed = renewedNodes(image)
        let controlGroups = agenda.isInRound ? [] : beginRound(image, renewed: renewed)
        steer(controlGroups + agenda.takeSlice(), image, renewed: renewed, onlyReports: false)
        if agenda.isInRound {
            next = context.environment.clock.now + Self.slicePause
        } else {
            endRound(image, at: now)
            next = now + Self.interval * max(1, agenda.roundSize / sliceSize / Self.slicesPerInterval)
        }
        return next
    }

    /// Every turn asks, so this copies neither the configuration nor the metadata.
    private var hasOtherNodes: Bool {
        hasOtherFounders || context.gateway.cluster.nodeCount > 1 || (context.isHome && !context.acquaintances.isEmpty)
    }

    /// Returns those of the Raft groups that this core leads to their preferred leaders, in the next rounds.
    func electPreferredLeaders(of groups: [RaftGroupID]) {
        for group in groups where context.replication.isLed(group) {
            returns.requestElection(in: group, at: context.environment.clock.now)
            if group.isPartition { agenda.watch(group) }
        }
    }

    /// Moves the leaderships away from these nodes in the next rounds, and back to those that are no longer among them.
    func adopt(_ rank: LeaderRank, for nodes: Set<NodeID>) {
        LeaderChoice(context.replication).adopt(rank, for: nodes)
        agenda.watchAll()
    }

    private func renewedNodes(_ image: MetadataImage) -> Set<NodeID> {
        Set(context.acquaintances.filter { image.voter(on: $0.node) != $0 }.map(\.node))
    }

    /// - Returns: the metadata group and the coordinator shards of this core. Every round visits them.
    private func beginRound(_ image: MetadataImage, renewed: Set<NodeID>) -> [RaftGroupID] {
        let current = Circumstances(metadataVersion: image.version, presenceVersion: context.replication.presenceVersion, renewed: renewed)
        if current != circumstances { agenda.watchAll() }
        // Which replicas belong here does not depend on which nodes are up.
        let isOnlyPresenceNew = current.metadataVersion == circumstances?.metadataVersion && current != circumstances
        circumstances = current
        let groups = context.replication.groups
        // The ids of the partitions lie between those of the two kinds of shards.
        let own = groups.trimming { !$0.isPartition }
        if agenda.begin(all: own, active: context.replication.activeLeaderships), !isOnlyPresenceNew { hasAssignedReplicas = false }
        handOversLeft = max(Self.handOversMin, own.count / Self.groupsPerHandOver)
        return Array(groups[..<own.startIndex] + groups[own.endIndex...])
    }

    private func endRound(_ image: MetadataImage, at now: Instant) {
        laggingReplicas.announce(context.replication.lacking, context, at: now)
        returns.forgetExpiredRequests(at: now)
        guard !hasAssignedReplicas else { return }
        let hasSurplus = movedReplicas.removeUnneeded(image)
        let lacksReplicas = partitions.openMissing(of: image)
        hasAssignedReplicas = !hasSurplus && !lacksReplicas
    }

    private var hasTakenOverDegradedGroup: Bool {
        guard !context.replication.newlyLed.isEmpty else { return false }
        let reported = context.liveCluster.sync
        return context.replication.newlyLed.contains { group in
            // An unclean election leaves one voter.
            reported.mentions(group) || context.replication.replica(group)?.configuration.voters.count == 1
        }
    }

    /// A Raft group counts as fully replicated until its leader reports otherwise, so this report cannot wait for the next round. A report
    /// that lists more than a slice does wait, because repeating it after every turn would take quadratic time.
    private func reportTakeovers(_ image: MetadataImage, at now: Instant) {
        guard context.replication.lacking.count <= max(sliceSize, RaftLimits().groupsPerTurn) else { return }
        steer(context.replication.newlyLed, image, renewed: renewedNodes(image), onlyReports: true)
        laggingReplicas.announce(context.replication.lacking, context, at: now)
    }

    /// - Parameter onlyReports: whether to record the lagging replicas and change nothing.
    private func steer(_ groups: [RaftGroupID], _ image: MetadataImage, renewed: Set<NodeID>, onlyReports: Bool) {
        let replication = context.replication
        let living = context.liveCluster.living
        let now = context.environment.clock.now
        let reported = context.liveCluster.sync
        var arrived: [RaftGroupID: [NodeID]] = [:]
        for group in groups {
            replication.forgetLacking(of: group)
            guard replication.isLed(group) else { continue }
            var isSettled = false
            defer { if !isSettled, group.isPartition { agenda.watch(group) } }
            guard let wanted = wantedMembers(of: group, image) else { continue }
            noteMembers(of: group, wanted: wanted.voters, image, renewed: renewed, reported: reported)
            // A reassignment does not wait for a leadership transfer. That follows in a later round.
            guard !onlyReports, handOversLeft > 0 || image.moves[group] != nil else { continue }
            var target = wanted
            if let leader = wanted.leader, handOversLeft <= 0 || !returns.allows(group, to: leader, at: now) { target.leader = nil }
            switch replication.steer(group, toward: target, renewed: renewed) {
            case .onTheWay: break
            case .handingOver: handOversLeft -= 1
            case .arrived where image.moves[group] != nil: arrived[group] = wanted.voters.map(\.node)
            // A preferred leader that is up may still have to catch up. So may a lagging replica, and its group may then fall asleep
            // before any round has seen it awake.
            case .arrived:
                let awaitsLeader = returns.isExpected(of: group) && wanted.leader.map(living.contains) ?? false
                isSettled = !awaitsLeader && replication.lacking[group] == nil
            }
        }
        if !arrived.isEmpty { reportArrivals(arrived) }
    }

    /// Records the real members of a Raft group for the next report. A voter that is being removed counts until it is gone.
    private func noteMembers(
        of group: RaftGroupID, wanted: [VoterID], _ image: MetadataImage, renewed: Set<NodeID>, reported: SyncTable.View
    ) {
        guard let replica = context.replication.replica(group) else { return }
        let voters = replica.configuration.voters
        // A node with a new data directory is another voter, so it is reported as lacking its replica.
        let leaving = voters.filter { voter in !wanted.contains { $0.node == voter.node } }.map { image.voter(on: $0.node) ?? $0 }
        context.replication.look(for: wanted + leaving, of: group, renewed: renewed, reported: reported)
        let isChanging = group.isPartition ? image.moves[group] != nil : voters != wanted.sorted()
        let earlier = laggingReplicas.changing[group]
        laggingReplicas.changing[group] = isChanging ? ChangingMembers(ledBy: replica, toward: wanted, after: earlier) : nil
    }

    /// - Returns: nil if the Raft group must be left as it is.
    private func wantedMembers(of group: RaftGroupID, _ image: MetadataImage) -> WantedMembers? {
        if group.isPartition {
            guard let partition = partitions.record(of: group, in: image) else { return nil }
            return members(partition.replicas, leader: image.leader(among: partition.replicas), image)
        }
        if group == .metadata { return metadataMembers(image) }
        guard let shards = image.coordinators.first(where: { $0.contains(group) }) else { return nil }
        return members(shards.replicas, leader: image.preferredLeader(of: group), image)
    }

    /// Reports finished reassignments to the controller. A lost report is repeated in the next round.
    private func reportArrivals(_ arrived: [RaftGroupID: [NodeID]]) {
        context.inboxes[context.home].post { core in
            core.gateway.controller?.perform({ $0.endMoves(arrivedAt: arrived) }, done: { _ in })
        }
    }

    /// - Returns: nil if one of the nodes is not registered. The Raft group is then left as it is.
    private func members(_ replicas: [NodeID], leader: NodeID?, _ image: MetadataImage) -> WantedMembers? {
        let voters = replicas.compactMap { image.voter(on: $0) }
        return voters.count == replicas.count ? WantedMembers(voters: voters, leader: leader) : nil
    }

    /// The voters of the coordinator shards also vote in the metadata quorum. All other nodes are learners.
    private func metadataMembers(_ image: MetadataImage) -> WantedMembers? {
        guard let shards = image.shards, let wanted = members(shards.replicas, leader: nil, image) else { return nil }
        let others = image.nodesInOrder.compactMap { image.voter(on: $0.id) } + context.acquaintances
        return WantedMembers(
            voters: wanted.voters, learners: others.filter { !wanted.voters.contains($0) && $0 != context.voter })
    }

    /// Transfers this core's leaderships, because the node is about to stop. At most a slice of transfers is in progress at a time.
    /// - Returns: the number of Raft groups that may still wait for another leader.
    func resign() -> Int {
        // The last calls check all groups, because the node may have won an election meanwhile.
        var left = resigning.flatMap { $0.count > sliceSize ? $0 : nil } ?? context.replication.groups.reversed()
        var transferring: [RaftGroupID] = []
        while transferring.count < sliceSize, let group = left.popLast() {
            if LeaderChoice(context.replication).resign(from: group) { transferring.append(group) }
        }
        resigning = left + transferring.reversed()
        return left.count + transferring.count
    }
}
