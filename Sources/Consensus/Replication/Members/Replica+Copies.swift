import Environment
public import Raft

// Lets a leader wait until more voters have an entry than its commit needs, for `min.insync.replicas`.

/// How a wait for the copies of an entry has ended.
public enum CopyOutcome: Sendable {
    case copied
    /// Too many voters are offline, or have lacked an entry for ``RaftLimits/lagTimeMax``.
    case tooFewVoters
    case leadershipLost
}

struct CopyWait {
    var index: LogIndex
    var count: Int
    var term: Term
    var done: (CopyOutcome) -> Void
}

extension Replica {
    /// Whether this leader can expect `count` voters, with itself, to store a new entry.
    public func hasVotersInSync(_ count: Int) -> Bool {
        // A leader has a majority, or is about to step down.
        count <= configuration.voters.count / 2 + 1 || count <= 1 + members.count { $0.isVoter && (isInSync($0) || isStarting($0.id)) }
    }

    public func hasCopies(_ count: Int, of index: LogIndex) -> Bool { peek { $0.copies(of: index) } >= count }

    /// Calls `done` once, when the entry is durable on `count` voters or that can no longer be expected. Call it only on the leader.
    public func awaitCopies(_ count: Int, of index: LogIndex, done: @escaping (CopyOutcome) -> Void) {
        copyWaits.append(CopyWait(index: index, count: count, term: term, done: done))
        core.markDirty(self)
    }

    /// A leader whose members lack entries stays awake, so this runs at least with every heartbeat.
    func settleCopyWaits() {
        let look = raft.look()
        // A voter that is being probed after a lost message is not in sync, but giving up on it would make producers write duplicates.
        let responsive = members.count { $0.isVoter && core.presence.isHere($0.id.node) && lagTime(of: $0) < core.limits.raft.lagTimeMax }
        for wait in exchange(&copyWaits, with: []) {
            if look.role != .leader || look.term != wait.term {
                wait.done(.leadershipLost)
            } else if hasCopies(wait.count, of: wait.index) {
                wait.done(.copied)
            } else if 1 + responsive < wait.count {
                wait.done(.tooFewVoters)
            } else {
                copyWaits.append(wait)
            }
        }
    }
}
