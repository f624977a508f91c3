import Environment

/// What has happened to a group since this node began to coordinate it; for metrics.
public struct GroupTally: Sendable {
    /// Offsets committed: one a partition and commit.
    public var offsetsCommitted: UInt64 = 0
    /// Generations formed, by what began the rebalance.
    public var rebalances: [RebalanceCause.Kind: UInt64] = [:]

    mutating func note(_ change: GroupRecord.Change) {
        switch change {
        case .offsets(let changes, _), .transactionalOffsets(let changes, _, _): offsetsCommitted &+= UInt64(changes.count)
        case .generation(let generation):
            // A rebalance has a cause; should none be noted, it was under way when this node began to lead.
            rebalances[generation.fact.causes.first?.kind ?? .coordinatorMoved, default: 0] += 1
        case .assignment, .membersRemoved, .memberReplaced, .offsetsRemoved, .deleted, .transactionEnded, .latestPendingOffsets: break
        }
    }
}
