import Environment
import Raft

/// The operations that this node proposed as the controller, and that were not committed when it lost the leadership.
///
/// The log settles each of them. Terms never fall along a log, so the first entry of a later term shows which proposals were dropped.
struct UnsettledProposals {
    struct Proposal {
        var operation: Delegation.Operation
        var term: Term
        var indexes: ClosedRange<LogIndex>
        /// Nil while it is open.
        var fate: Fate?
    }

    enum Fate {
        case committed
        /// None of its commands will ever be committed, so the operation may run again.
        case dropped
        /// It was committed in part, a snapshot has hidden the result, or its time is up.
        case unknown
    }

    private var proposals: [Proposal] = []

    var isEmpty: Bool { proposals.isEmpty }

    mutating func add(_ proposal: Proposal) { proposals.append(proposal) }

    /// Call for each committed entry, in order.
    mutating func noteCommitted(_ entry: LogPosition) {
        for (place, proposal) in proposals.enumerated() where proposal.fate == nil {
            if entry.term > proposal.term {
                proposals[place].fate = entry.index <= proposal.indexes.lowerBound ? .dropped : .unknown
            } else if entry.term == proposal.term, entry.index == proposal.indexes.upperBound {
                proposals[place].fate = .committed
            }
        }
    }

    /// Gives up the open proposals whose operations meet the condition.
    mutating func abandon(where isHopeless: (Delegation.Operation) -> Bool) {
        for (place, proposal) in proposals.enumerated() where proposal.fate == nil && isHopeless(proposal.operation) {
            proposals[place].fate = .unknown
        }
    }

    mutating func takeSettled() -> [(operation: Delegation.Operation, fate: Fate)] {
        defer { proposals.removeAll { $0.fate != nil } }
        return proposals.compactMap { proposal in proposal.fate.map { (proposal.operation, $0) } }
    }
}
