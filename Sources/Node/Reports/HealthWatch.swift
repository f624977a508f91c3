import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Replication

/// Looks at a core's Raft groups for the health verdict. It uses turns that happen anyway, at least one every 10 s. Confined to its core.
struct HealthWatch {
    private static let interval: Duration = .seconds(1)

    private var next = Instant.origin
    private var moves = MoveWatch()

    mutating func look(at now: Instant, _ replication: ReplicationCore, _ gateway: GatewayCore) {
        guard now >= next else { return }
        next = now + Self.interval
        let groupsMax = gateway.shared.limits.groups.groupsMax
        let findings = NodeHealth.CoreFindings(
            stalledMoves: moves.stalled(among: Self.moves(replication, gateway), on: gateway.shared.node, at: now),
            fullShards: gateway.coordinators.all.count { $0.isLeading && $0.logic.image.groups.count >= groupsMax })
        gateway.shared.health.note(findings, ofCore: gateway.runtime.index)
    }

    private static func moves(_ replication: ReplicationCore, _ gateway: GatewayCore) -> [MoveWatch.Move] {
        let image = gateway.metadata
        guard !image.moves.isEmpty else { return [] }
        var moves: [MoveWatch.Move] = []
        for topic in image.topics.values {
            for (index, partition) in topic.partitions.enumerated() where gateway.shared.owner(of: partition.group) == gateway.runtime.index
            {
                guard let before = image.moves[partition.group] else { continue }
                moves.append(
                    MoveWatch.Move(
                        group: partition.group, name: "\(topic.name)-\(index)", from: before, to: partition.replicas,
                        snapshot: replication.snapshotProgress(of: partition.group)))
            }
        }
        return moves.sorted { $0.group < $1.group }
    }
}
