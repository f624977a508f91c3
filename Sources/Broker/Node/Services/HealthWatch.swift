import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Replication

/// Checks a core's Raft groups for the health status. Its findings also show that the core is not blocked. Confined to its core.
final class HealthWatch: CoreService {
    private static let interval: Duration = .seconds(1)
    /// It uses turns that happen anyway, unless there is none for so long.
    private static let idleMax = CoreHealth.coreSilenceMax / 2

    private let context: CoreContext
    private let health: CoreHealth
    private var next = Instant.origin
    private var moves = MoveWatch()

    init(_ context: CoreContext, health: CoreHealth) {
        self.context = context
        self.health = health
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return next + Self.idleMax }
        let replication = context.replication
        let gateway = context.gateway
        next = now + Self.interval
        context.problems.limits.set("coordinators-\(context.index)", CoordinatorLimits.usages(of: gateway, context.limits.groups))
        let findings = CoreHealth.Findings(
            stalledMoves: moves.stalled(among: Self.moves(replication, gateway), on: context.nodeID, at: now),
            stalledRebalances: gateway.coordinators.all.flatMap {
                $0.logic.consumer.stalledRebalances(at: now) + $0.logic.streams.reporter.stalledRebalances(at: now)
            },
            groupsWithCostlyExpressions: gateway.coordinators.all.flatMap { $0.logic.consumer.groupsWithCostlyExpressions })
        health.note(findings, ofCore: gateway.runtime.index, at: now)
        return next + Self.idleMax
    }

    private static func moves(_ replication: ReplicationCore, _ gateway: GatewayCore) -> [MoveWatch.Move] {
        let image = gateway.metadata
        guard !image.moves.isEmpty else { return [] }
        let moves = image.partitions { image.moves[$0] != nil && gateway.shared.owner(of: $0) == gateway.runtime.index }.map { partition in
            let group = partition.record.group
            return MoveWatch.Move(
                group: group, name: partition.name, from: image.moves[group] ?? [], to: partition.record.replicas,
                snapshot: replication.snapshotProgress(of: group))
        }
        return moves.sorted { $0.group < $1.group }
    }
}
