import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import Raft

/// Runs the coordinator shards that this core owns.
final class CoordinatorHost: CoreService {
    let context: CoreContext
    let opener: ReplicaOpener
    let rebalances: RebalanceMeter

    var node: Node { context.node }
    var gateway: GatewayCore { context.gateway }

    init(_ context: CoreContext, opener: ReplicaOpener) {
        self.context = context
        self.opener = opener
        rebalances = RebalanceMeter { [environment = context.environment] in environment.log(.info, $0) }
    }

    func turn(at now: Instant) -> Instant? {
        Instant.earliest(gateway.coordinators.timePassed(at: now), gateway.transactions.timePassed(at: now))
    }

    /// - Parameter former: the replicas that shards had before, by the first of their groups, if they had others.
    func openShards(of image: MetadataImage, after former: [RaftGroupID: [NodeID]] = [:]) throws(StartError) {
        let (groupSettings, transactionSettings) = (groupSettings(image), transactionSettings(image))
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
                if placement.first == .firstOfTransactions {
                    try openTransactionShard(group, first, transactionSettings, isNewcomer: isNewcomer)
                } else {
                    try openShard(group, first, groupSettings, isNewcomer: isNewcomer)
                }
                if image.preferredLeader(of: group) == node.configuration.id { context.replication.replica(group)?.campaign() }
            }
        }
    }

    /// What a shard had at its newest checkpoint; nil: there is none.
    func checkpoint<Logic: CoordinatorLogic>(
        of group: RaftGroupID, _ kind: CoordinatorShard<Logic>.Type
    ) throws(StartError) -> (mark: SnapshotMark, image: Logic.Image)? {
        do throws(ImageCheckpointError) {
            return try kind.readCheckpoint(of: group, from: node.environment.disk)
        } catch {
            throw .checkpoint(error)
        }
    }

    /// Who has been silent for longer has no clients that still wait for it.
    private static let silenceRemembered: Duration = .seconds(-30)
    /// Nodes give a sign of life every 100 ms.
    private static let lateness: Duration = .milliseconds(-250)

    private func openShard(
        _ group: RaftGroupID, _ first: Configuration, _ settings: GroupSettings, isNewcomer: Bool
    ) throws(StartError) {
        let checkpoint = try checkpoint(of: group, GroupShard.self)
        let logic = ConsumerGroups(
            settings: settings, limits: node.configuration.limits.groups, random: node.environment.random(for: "groups \(group)"),
            mutant: node.configuration.mutant, meter: rebalances,
            memory: .limited(for: "a consumer group", by: gateway.shared, budget: node.coordinatorBudget))
        logic.copiesOffsets = node.environment.archive != nil
        logic.knowsTopic = { [weak gateway] name in gateway.map { $0.metadata.topics[name] != nil } ?? true }
        logic.hasSilentPeer = { [nodes = node.nodes, environment = node.environment] in
            let now = environment.clock.now
            return nodes.hasSilent(since: now + Self.silenceRemembered, unheardSince: now + Self.lateness)
        }
        let shard = GroupShard(
            group: group, logic: logic, image: checkpoint?.image ?? GroupsImage(), environment: node.environment,
            mutant: node.configuration.mutant)
        logic.findDeleted = { [weak self, weak shard] topics, askedAt in
            self?.gateway.controllerClient.perform { image in
                MetadataDecision([], image.ends(ofDeleted: topics, at: askedAt))
            } done: { result in
                // Whoever cannot be asked now is asked again when offsets are looked at next.
                guard case .success(let ends) = result else { return }
                shard?.tell { groups, decision in groups.topicsDeleted(ends, &decision) }
            }
        }
        shard.replica = try opener.add(
            group, GroupMachine(shard), checkpoint?.mark ?? .initial(first), in: GroupShard.directory(of: group), isNewcomer: isNewcomer)
        gateway.coordinators.insert(shard)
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
            let (groupSettings, transactionSettings) = (groupSettings(image), transactionSettings(image))
            for shard in gateway.coordinators.all { shard.logic.settings = groupSettings }
            for shard in gateway.transactions.all { shard.logic.settings = transactionSettings }
        }
        if !delta.topicsDeleted.isEmpty {
            forgetOffsets(of: Set(delta.topicsDeleted), image)
        }
    }

    /// Topics were deleted. This node may hear of it late, when consumers have already committed offsets to new topics of the same names.
    private func forgetOffsets(of topics: Set<String>, _ image: MetadataImage) {
        let now = node.environment.clock.wallTime
        let known = topics.filter { image.topics[$0] != nil }
        forget(known, image.ends(ofDeleted: known, at: now), at: now)
        let others = topics.subtracting(known)
        guard gateway.coordinators.all.contains(where: { $0.logic.hasOffsets(ofAny: others) }) else { return }
        // Perhaps it is only this node that has not heard of new ones.
        gateway.controllerClient.perform { image in
            MetadataDecision([], image.ends(ofDeleted: others, at: now))
        } done: { [weak self] result in
            let ends = if case .success(let ends) = result { ends } else { [String: WallTime]() }
            self?.forget(others, ends, at: now)
        }
    }

    /// - Parameter ends: where it is not known when a new topic was made, all goes that was committed up to `now`: an old offset on a new topic would have
    ///   consumers skip records.
    private func forget(_ topics: Set<String>, _ ends: [String: WallTime], at now: WallTime) {
        let ends = Dictionary(topics.map { ($0, ends[$0] ?? now) }, uniquingKeysWith: { $1 })
        for shard in gateway.coordinators.all { shard.tell { groups, decision in groups.topicsDeleted(ends, &decision) } }
    }

    private func groupSettings(_ image: MetadataImage) -> GroupSettings {
        GroupSettings(node.configuration.brokerSettings(in: image))
    }
}
