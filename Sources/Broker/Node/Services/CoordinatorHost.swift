import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import Raft
import Replication
import TransactionCoordinator

/// Runs this core's shards of the group coordinator and of the transaction coordinator: opens them, and passes time and metadata changes
/// on to them.
final class CoordinatorHost: CoreService {
    /// The rebalance metrics of all consumer groups that this core has coordinated.
    let rebalances: RebalanceMeter
    private let heartbeatLoad = HeartbeatLoad()
    private let context: CoreContext
    private let node: Node
    private let opener: ReplicaOpener
    private let cluster: CoreClusterContext
    private let deletedTopics: DeletedTopicFinder

    private var gateway: GatewayCore { context.gateway }

    init(_ context: CoreContext, node: Node, opener: ReplicaOpener) {
        self.context = context
        self.node = node
        self.opener = opener
        rebalances = RebalanceMeter { [environment = context.environment] in environment.log(.info, $0) }
        cluster = CoreClusterContext(context, nodes: node.nodes)
        deletedTopics = DeletedTopicFinder(context.gateway)
    }

    func turn(at now: Instant) -> Instant? {
        Instant.earliest(gateway.coordinators.timePassed(at: now), gateway.transactions.timePassed(at: now))
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.shardsPlaced {
            do throws(StartError) {
                try openShards(of: image, after: delta.formerShardReplicas)
            } catch {
                node.environment.crash("coordinator shards: \(error)")
            }
        }
        if delta.brokersConfigured {
            let groupSettings = groupSettings(image)
            let transactionSettings = transactionSettings(image)
            for shard in gateway.coordinators.all { shard.logic.settings = groupSettings }
            for shard in gateway.transactions.all { shard.logic.settings = transactionSettings }
        }
        // A snapshot of the metadata reports removed partitions, but no deleted topics.
        if !delta.topicsDeleted.isEmpty || !delta.removed.isEmpty {
            for shard in gateway.coordinators.all { shard.submit { groups, _ in groups.offsets.origins.scheduleScan() } }
        }
        if !delta.topicsDeleted.isEmpty { deletedTopics.topicsDeleted(Set(delta.topicsDeleted), image) }
    }

    // MARK: - Opening shards

    /// Opens the shards that belong on this core and are not open yet.
    /// - Parameter former: the previous replicas of shards that have just moved, by the first Raft group of their placement.
    func openShards(of image: MetadataImage, after former: [RaftGroupID: [NodeID]] = [:]) throws(StartError) {
        let groupSettings = groupSettings(image)
        let transactionSettings = transactionSettings(image)
        for placement in image.coordinators {
            let founders = placement.founders.isEmpty ? node.founders : placement.founders
            let hasLeft = image.coordinatorsLeft[placement.first]?.contains(node.configuration.id) ?? false
            let isNewcomer =
                hasLeft || former[placement.first].map { !$0.contains(node.configuration.id) } ?? !founders.contains(node.identity.voter)
            for group in placement.groups
            where context.owns(group) && context.replication.replica(group) == nil && opener.isHere(group, placement.replicas) {
                let isNewcomer = isNewcomer || opener.wasPostponedAsNewcomer(group)
                if opener.postpones(group, isNewcomer: isNewcomer) { continue }
                let first = Configuration(voters: founders)
                // A removed replica leaves its checkpoint behind, in which this node still votes. After a loss, it may be the only copy.
                let mayHaveLostLog = node.history.isRecovering && node.history.loss(of: group) == .proven
                let startsEmpty = hasLeft && !opener.hasLog(group) && !mayHaveLostLog
                if placement.first == .firstOfTransactions {
                    try openTransactionShard(group, first, transactionSettings, isNewcomer: isNewcomer, startsEmpty: startsEmpty)
                } else {
                    try openGroupShard(group, first, groupSettings, isNewcomer: isNewcomer, startsEmpty: startsEmpty)
                }
                if image.preferredLeader(of: group) == node.configuration.id { context.replication.replica(group)?.campaign() }
            }
        }
    }

    private func openGroupShard(
        _ group: RaftGroupID, _ first: Configuration, _ settings: GroupSettings, isNewcomer: Bool, startsEmpty: Bool
    ) throws(StartError) {
        let checkpoint = startsEmpty ? nil : try checkpoint(of: group, GroupShard.self)
        let logic = ConsumerGroups(
            settings: settings, limits: node.configuration.limits.groups, random: node.environment.random(for: "groups \(group)"),
            exportsOffsets: node.environment.archive != nil, meter: rebalances, load: heartbeatLoad,
            memory: .limited(for: "a consumer group", by: node.groupBudget, on: node),
            catalog: { [state = gateway.cluster] in state.groupCatalog })
        let shard = GroupShard(
            group: group, logic: logic, image: checkpoint?.image ?? GroupsImage(), cluster: cluster,
            performer: GroupEffectPerformer(deletedTopics: deletedTopics, runtime: gateway.runtime, gateway: gateway),
            environment: node.environment)
        shard.replica = try opener.add(
            group, GroupMachine(shard), checkpoint?.mark ?? .initial(first), in: GroupShard.directory(of: group), isNewcomer: isNewcomer)
        gateway.coordinators.insert(shard)
    }

    private func openTransactionShard(
        _ group: RaftGroupID, _ first: Configuration, _ settings: TransactionSettings, isNewcomer: Bool, startsEmpty: Bool
    ) throws(StartError) {
        let checkpoint = startsEmpty ? nil : try checkpoint(of: group, TransactionShard.self)
        let logic = Transactions(
            settings: settings, producerIDs: CoreProducerIDs(gateway: gateway),
            memory: .limited(for: "a transactional id", by: node.transactionBudget, on: node))
        logic.recoveryFence.restoredAt = node.restores.restoredAt
        let shard = TransactionShard(
            group: group, logic: logic, image: checkpoint?.image ?? TransactionsImage(), cluster: cluster,
            performer: TransactionMarkerSender(context), environment: node.environment)
        shard.replica = try opener.add(
            group, TransactionMachine(shard), checkpoint?.mark ?? .initial(first), in: TransactionShard.directory(of: group),
            isNewcomer: isNewcomer)
        gateway.transactions.insert(shard)
    }

    /// A shard's newest checkpoint; nil if it has none.
    private func checkpoint<Logic: CoordinatorLogic>(
        of group: RaftGroupID, _ kind: CoordinatorShard<Logic>.Type
    ) throws(StartError) -> (mark: SnapshotMark, image: Logic.Image)? {
        try node.history.readCheckpoint { () throws(ImageCheckpointError) in try kind.readCheckpoint(of: group, from: node.environment.disk)
        }
    }

    // MARK: - Settings

    private func groupSettings(_ image: MetadataImage) -> GroupSettings { GroupSettings(node.configuration.brokerSettings(in: image)) }

    private func transactionSettings(_ image: MetadataImage) -> TransactionSettings {
        TransactionSettings(node.configuration.brokerSettings(in: image), firstEpoch: node.configuration.firstProducerEpoch)
    }
}

/// Does the work outside a shard that the group coordinator asks for.
private struct GroupEffectPerformer: EffectPerformer {
    typealias Logic = ConsumerGroups

    let deletedTopics: DeletedTopicFinder
    let runtime: CoreRuntime
    /// Weak, because the gateway owns the shards.
    weak var gateway: GatewayCore?

    func perform(_ effect: GroupEffect, of shard: GroupShard) {
        switch effect {
        case .findDeletedTopics(let topics, let time): deletedTopics.find(among: topics, at: time, for: shard)
        case .assign(let job):
            runtime.runOnLane(runtime.environment.assignmentLane) { _ in
                job.run()
            } done: { [weak shard, clock = runtime.environment.clock] result in
                shard?.logic.consumer.planner.finished(result, at: clock.now)
                // The shard reads its next deadline after each decision.
                shard?.submit { _, _ in }
            }
        default: for part in gateway?.featureParts ?? [] { part.perform(effect, of: shard) }
        }
    }
}

/// The cluster as the coordinators of one core see it.
private final class CoreClusterContext: ClusterContext {
    /// Weak, because the gateway owns the shards.
    private weak var gateway: GatewayCore?
    private let nodes: PeerTable
    private let environment: any NodeEnvironment

    init(_ context: CoreContext, nodes: PeerTable) {
        gateway = context.gateway
        self.nodes = nodes
        environment = context.environment
    }

    func hasTopic(_ name: String) -> Bool { gateway.map { $0.metadata.topics[name] != nil } ?? true }

    var hasSilentPeer: Bool { nodes.hasUnresponsive(at: environment.clock.now) }
}

/// The block of producer ids that the core has reserved.
private struct CoreProducerIDs: ProducerIDSource {
    /// Weak, because the gateway owns the shards.
    weak var gateway: GatewayCore?

    func takeProducerID() -> Int64? { gateway?.producerIDs.take() }
}
