public import Environment
public import Raft

/// Why a replica applies no more entries.
public struct ReplicaHalt: Equatable, Sendable {
    /// The committed entry that cannot be applied.
    public var index: LogIndex
    public var reason: String
    /// False if the cause is this node's files. Such an entry is never skipped.
    public var isCausedByEntry: Bool
}

/// The replicas of one core that have met an entry which they cannot apply. Confined to its core. See the README, "Halted replicas".
public final class HaltedReplicas {
    private static let interval: Duration = .milliseconds(200)
    /// A replica that can apply the entry would have been elected within this time.
    private static let leaderlessMin: Duration = .seconds(5)

    private unowned let core: ReplicationCore
    private var due: Instant?
    /// The last skipped entry of each replica, until a checkpoint covers it. A restart before that would halt there again.
    private var skipped: [RaftGroupID: LogIndex] = [:]
    /// For the replicas that may skip their entry: since when all voters have been online, and none has led or sent a snapshot.
    private var stuckSince: [RaftGroupID: Instant] = [:]
    /// Those that have given their whole log to all voters.
    private var replicated: Set<RaftGroupID> = []
    private var snapshotRequests: [RaftGroupID: Int] = [:]
    /// Sorted.
    public private(set) var groups: [RaftGroupID] = []
    /// Whether the operator has agreed to skip such entries. That covers only those which a replica had when it was opened.
    public var acceptsLoss = false

    init(_ core: ReplicationCore) { self.core = core }

    fileprivate func add(_ group: RaftGroupID) {
        if !groups.contains(group) { groups = (groups + [group]).sorted() }
        stuckSince[group] = nil
        due = .origin
    }

    /// - Returns: when the next turn is due; nil if no replica is halted.
    public func turn(at now: Instant) -> Instant? {
        guard let next = due, next <= now else { return due }
        due = now + Self.interval
        for group in groups {
            if let replica = core.replica(group), let halt = replica.halt { attend(replica, halt, at: now) }
        }
        groups.removeAll { core.replica($0)?.halt == nil }
        skipped = skipped.filter { group, index in core.replica(group).map { $0.checkpointed.index < index } ?? false }
        // The journal then needs only the entries from a halt on.
        core.checkpoint(groups + skipped.keys.sorted())
        if groups.isEmpty, skipped.isEmpty { due = nil }
        return due.map { max($0, now) }
    }

    private func attend(_ replica: Replica, _ halt: ReplicaHalt, at now: Instant) {
        guard replica.applied < halt.index else { return resume(replica) }
        let group = replica.group
        let hasWaited = stuckSince[group].map { now - $0 >= Self.leaderlessMin } ?? false
        if hasWaited, replica.raft.role == .leader { return lead(replica, halt, at: now) }
        let hasConsent = acceptsLoss && halt.isCausedByEntry && halt.index <= replica.lastAtOpening
        stuckSince[group] = hasConsent && isStuck(replica) ? stuckSince[group] ?? now : nil
        if hasWaited, stuckSince[group] != nil {
            allowCampaigns(of: replica)
        } else if !replica.raft.abstains {
            replica.raft.abstain(in: .zero)
            core.markDirty(replica)
        }
        // No successor replaces a leader that has halted too, so this node would go on advertising it.
        if replica.leader == nil, let former = core.leaders.leader(of: group) { core.leaders.resign(group, from: former.node) }
        if halt.isCausedByEntry { requestSnapshot(for: replica, including: halt.index) }
    }

    /// The first leadership only makes the logs equal. A voter that can apply the entry then wins the election that follows.
    private func lead(_ replica: Replica, _ halt: ReplicaHalt, at now: Instant) {
        let others = replica.members.filter(\.isVoter)
        guard others.allSatisfy({ $0.match == replica.last }) else { return }
        if others.isEmpty || replicated.contains(replica.group) { return skip(halt, in: replica, at: now) }
        replicated.insert(replica.group)
        stuckSince[replica.group] = nil
    }

    /// Skipping an entry that another replica applies would make the two differ.
    private func isStuck(_ replica: Replica) -> Bool {
        replica.leader == nil && (replica.fetch?.intake?.mark.index ?? .zero) <= replica.applied
            && replica.configuration.voters.allSatisfy { core.presence.isHere($0.node) }
    }

    /// Without a leader it tries the voters in turn, because a healthy one with a shorter log cannot be elected.
    private func requestSnapshot(for replica: Replica, including index: LogIndex) {
        let others = replica.configuration.voters.filter { $0.node != replica.node && core.presence.isHere($0.node) }
        guard !others.isEmpty, replica.fetch?.source == nil else { return }
        let count = snapshotRequests[replica.group] ?? 0
        snapshotRequests[replica.group] = count + 1
        if replica.fetch == nil { core.beginFetch(SnapshotFetch(), for: replica) }
        replica.fetch?.source = replica.leader ?? others[count % others.count]
        replica.fetch?.wanted = index
        core.wantsFetchRound = true
        core.scheduleNextTurn()
    }

    private func resume(_ replica: Replica) {
        replica.halt = nil
        stuckSince[replica.group] = nil
        replicated.remove(replica.group)
        snapshotRequests[replica.group] = nil
        allowCampaigns(of: replica)
    }

    private func allowCampaigns(of replica: Replica) {
        if !core.quarantine.contains(replica.group) { replica.raft.abstains = false }
        core.markDirty(replica)
    }

    /// Only a leader skips an entry. The others get the result as a snapshot.
    private func skip(_ halt: ReplicaHalt, in replica: Replica, at now: Instant) {
        guard let entry = replica.stalled.first, entry.index == halt.index else { violated("a replica must halt at its next entry") }
        core.environment.log(.error, "Raft group \(replica.group): skipped entry \(entry.index), whose data is lost (--accept-data-loss)")
        let rest = Array(replica.stalled.dropFirst())
        replica.stalled = []
        resume(replica)
        replica.machine.noteSkippedEntry()
        core.didApply(through: entry.position, replica)
        replica.raft.compact(to: entry.index)
        if !rest.isEmpty { core.apply(rest, to: replica, at: now) }
        skipped[replica.group] = entry.index
    }
}

extension Replica {
    /// Takes the replica out of service. For ``StateMachine/replay(_:at:)``, which has applied the entries before this one and nothing of
    /// it, and now returns.
    public func halt(at index: LogIndex, because reason: String, isCausedByEntry: Bool = true) {
        halt = ReplicaHalt(index: index, reason: reason, isCausedByEntry: isCausedByEntry)
        core.halted.add(group)
    }
}
