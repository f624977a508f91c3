package import Environment

/// What holds for one member between any two calls of its host.
package enum RaftInvariants {
    package static func check(_ group: RaftGroup, _ audit: inout InvariantAudit) {
        // Such a member has halted in the middle of a step, and reports that itself.
        guard group.violation == nil else { return }
        let log = group.log
        audit.check(log.last.term <= group.term, "no entry may be of a later term than its member")
        audit.check(log.start.index <= group.applied, "only applied entries may be compacted")
        audit.check(log.byteCount == log.cost(from: .zero, through: log.last.index), "the log's size must be the sum of its entries")
        let indexes = log.start.index.rawValue..<log.last.index.rawValue
        audit.check(
            indexes.allSatisfy { log.term(at: LogIndex($0)) ?? .limit <= log.term(at: LogIndex($0 + 1)) ?? .zero },
            "terms must never decrease along the log")
        audit.check((group.role == .leader) == (group.leader == group.id), "a member must name itself as the leader exactly while it leads")
        if group.role == .candidate || group.role == .leader {
            audit.check(group.vote == group.id, "a candidate or leader must have voted for itself")
        }
        if group.role == .leader { return checkLeader(group, &audit) }
        audit.check(group.leaderState.progress.isEmpty && group.leaderState.reads.isEmpty, "only a leader may track members and reads")
    }

    private static func checkLeader(_ group: RaftGroup, _ audit: inout InvariantAudit) {
        let leaderState = group.leaderState
        let last = group.log.last
        audit.check(last.term == group.term, "a leader's log must end with an entry of its own term")
        audit.check(!group.isInstalling, "a leader must not install a snapshot")
        audit.check(
            leaderState.uncommittedBytes == group.log.cost(from: group.commit.next, through: last.index),
            "a leader's uncommitted bytes must be the sum of its uncommitted entries")
        audit.check(
            group.membership.current.members.allSatisfy { $0 == group.id || leaderState.progressIndex($0) != nil },
            "a leader must track every other member")
        for progress in leaderState.progress {
            audit.check(progress.match <= last.index, "a member cannot match more entries than the leader has")
            audit.check(progress.match < progress.next, "a leader must not send entries that a member has acknowledged")
            audit.check(progress.readRound <= leaderState.readRound, "a member cannot confirm a read round that has not begun")
            audit.check(progress.state == .replicate || progress.inFlight.isEmpty, "appends may be pipelined only in the replicate state")
        }
    }
}
