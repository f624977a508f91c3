import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import Node
import Replication
import ShareGroups
import Storage
import TransactionCoordinator

/// Checks the invariants that a real node does not assert. It changes nothing and draws no random numbers.
enum InvariantCheck {
    static func run(in world: SimulatedWorld) throws(SimulationFailure) {
        // A mutant is to be caught by the check that it was written for.
        guard world.mutant == nil else { return }
        for node in world.nodes {
            guard let alive = node.alive, alive.environment.crashReason == nil, let first = alive.cores.first else { continue }
            var journal = InvariantAudit()
            ReplicationInvariants.checkJournal(of: first.replication, &journal)
            try report(journal, of: "node \(node.index)")
            for core in alive.cores {
                for group in core.replication.groups {
                    try report(audit(group, on: core), of: "node \(node.index), group \(group)")
                    if !group.isPartition { try report(world.committed(group).audit, of: "the log of group \(group)") }
                }
            }
        }
    }

    private static func audit(_ group: RaftGroupID, on core: NodeCore) -> InvariantAudit {
        var audit = InvariantAudit()
        if let replica = core.replication.replica(group) { ReplicationInvariants.check(replica, &audit) }
        if group.isPartition {
            core.engine.partition(group)?.inspector.checkInvariants(&audit)
            core.gateway.shareLeaders.checkInvariants(in: group, &audit)
        } else if group == .metadata {
            MirrorInvariants.check(core.gateway.metadata.mirrors, &audit)
        } else if let shard = core.gateway.coordinators[group] {
            ShardInvariants.check(shard, &audit)
            GroupInvariants.check(shard.logic, &audit)
        } else if let shard = core.gateway.transactions[group] {
            ShardInvariants.check(shard, &audit)
            TransactionInvariants.check(shard.logic, &audit)
        }
        return audit
    }

    private static func report(_ audit: InvariantAudit, of place: @autoclosure () -> String) throws(SimulationFailure) {
        // The order of the violations may follow that of a dictionary.
        if let rule = audit.violations.min() { throw SimulationFailure(.safety, "\(place()): invariant violated: \(rule)") }
    }
}
