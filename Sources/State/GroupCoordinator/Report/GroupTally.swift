import Environment

/// A group's counters for metrics, since this node became its coordinator.
package struct GroupTally: Sendable {
    /// The number of committed offsets. A commit counts once for each partition.
    package var offsetsCommitted: UInt64 = 0
    /// The number of generations formed, or of target assignments computed, by the cause that triggered the rebalance.
    package var rebalances: [RebalanceCause.Kind: UInt64] = [:]

    mutating func note(_ change: GroupRecord.Change) {
        switch change {
        case .offsets(let changes, _), .transactionalOffsets(let changes, _, _): offsetsCommitted &+= UInt64(changes.count)
        case .history, .offsetOrigin: break
        case .generation(let generation):
            // A rebalance without a recorded cause counts as a coordinator move.
            rebalances[generation.fact.causes.first?.kind ?? .coordinatorMoved, default: 0] += 1
        case .consumer(.target(let target)):
            if let fact = target.fact { rebalances[fact.causes.first?.kind ?? .coordinatorMoved, default: 0] += 1 }
        case .streams(.target(_, let fact)): rebalances[fact.causes.first?.kind ?? .coordinatorMoved, default: 0] += 1
        case .consumer, .share, .streams, .holdAbandoned: break
        case .assignment, .membersRemoved, .memberReplaced, .offsetsRemoved, .deleted, .transactionEnded, .latestPendingOffsets: break
        }
    }
}
