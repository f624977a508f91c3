import DequeModule
package import Environment
import Raft

/// What holds for the leader of a coordinator shard between two turns of its core.
package enum ShardInvariants {
    package static func check<Logic: CoordinatorLogic>(_ shard: CoordinatorShard<Logic>, _ audit: inout InvariantAudit) {
        guard let leadership = shard.leadership else { return }
        audit.checkOrder(of: leadership.proposed, "a shard's proposals must be in log order") { $0.index < $1.index }
        audit.checkOrder(of: leadership.waiting, "a shard's held responses must be in log order") { $0.index <= $1.index }
        audit.check(leadership.waiting.allSatisfy { $0.index <= leadership.lastProposed }, "a response may wait only for a proposed entry")
        audit.check(leadership.waiting.allSatisfy { $0.index > shard.replayed }, "a response must be released when its entry is replayed")
        audit.check(leadership.proposed.allSatisfy { $0.index > shard.replayed }, "a replayed entry must not count as proposed")
    }
}
