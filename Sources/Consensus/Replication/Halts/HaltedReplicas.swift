public import Environment
import Journal
public import Raft

/// Why a replica applies no more entries.
public struct ReplicaHalt: Equatable, Sendable {
    /// The committed entry that cannot be applied.
    public var index: LogIndex
    public var reason: String
    /// False if the cause is this node's files. Such an entry is never skipped.
    public var isCausedByEntry: Bool
    /// The replica could apply the entry, but its checkpoints keep failing. It resumes when one succeeds.
    public var awaitsCheckpoint = false
}

/// The replicas of one core that have met an entry which they cannot apply, or whose checkpoints keep failing. Confined to its core. See
/// the README, "Halted replicas".
public final class HaltedReplicas {
    private static let interval: Duration = .milliseconds(200)
    /// A replica that can apply the entry would have been elected within this time.
    private static let leaderlessMin: Duration = .seconds(5)
    /// A replica that may not skip its entry waits this long for the voters to take its log, from when it was first stuck.
    private static let replicationMax: Duration = .seconds(30)
    /// A replica halts when this many of its checkpoints have failed in a row.
    private static let checkpointFailuresMax = 3
    private static let checkpointRetry: Duration = .seconds(1)

    private unowned let core: ReplicationCore
    private var due: Instant?
    /// The last skipped entry of each replica, until a checkpoint covers it. A restart before that would halt there again.
    private var skipped: [RaftGroupID: LogIndex] = [:]
    /// For the replicas that may campaign: since when all voters have been online, and none has led or sent a snapshot.
    private var stuckSince: [RaftGroupID: Instant] = [:]
    /// Those that have given their whole log to all voters.
    private var replicated: Set<RaftGroupID> = []
    /// Those whose log a voter did not take. They try again once a voter has been offline, because its restart may remove the cause.
    private var gaveUp: Set<RaftGroupID> = []
    private var snapshotRequests: [RaftGroupID: Int] = [:]
    /// The replicas whose last checkpoints have failed: how many, and when the next one is due.
    private var failing: [RaftGroupID: (count: Int, retry: Instant)] = [:]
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

    /// What a replica did during an earlier halt must not count for the next.
    fileprivate func forgetLeaderships(of group: RaftGroupID) {
        replicated.remove(group)
        gaveUp.remove(group)
    }

    /// Halts a replica whose checkpoints keep failing, because its entries would keep all later ones in the journal. The metadata cannot
    /// halt, so the journal only moves its entries out of the way.
    func noteFailedCheckpoint(of replica: Replica, _ failure: DiskError) {
        let group = replica.group
        let count = (failing[group]?.count ?? 0) + 1
        failing[group] = (count, core.environment.clock.now + Self.checkpointRetry)
        due = due ?? .origin
        core.scheduleNextTurn()
        guard count >= Self.checkpointFailuresMax, replica.halt == nil else { return }
        guard group != .metadata else { return core.journal.setOffline(group, true) }
        replica.halt = ReplicaHalt(index: replica.applied.next, reason: "\(failure)", isCausedByEntry: false, awaitsCheckpoint: true)
        add(group)
    }

    func noteDurableCheckpoint(of replica: Replica) {
        guard failing.removeValue(forKey: replica.group) != nil else { return }
        if replica.group == .metadata { core.journal.setOffline(.metadata, false) }
        guard replica.halt?.awaitsCheckpoint == true else { return }
        core.environment.log(.info, "Raft group \(replica.group): a checkpoint has succeeded, and the replica is online again")
        retry(replica)
    }

    fileprivate func retry(_ replica: Replica) {
        let waiting = exchange(&replica.stalled, with: [])
        resume(replica)
        if !waiting.isEmpty { core.apply(waiting, to: replica, at: core.environment.clock.now) }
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
        // A snapshot makes the checkpoint unnecessary.
        for group in failing.keys.sorted() {
            guard let replica = core.replica(group) else {
                failing[group] = nil
                continue
            }
            if replica.applied <= replica.checkpointed.index { noteDurableCheckpoint(of: replica) }
        }
        // The journal then needs only the entries from a halt on.
        let wanted = Set(groups).union(skipped.keys).union(failing.keys)
        core.checkpoint(wanted.filter { failing[$0]?.retry ?? now <= now }.sorted())
        if wanted.isEmpty { due = nil }
        return due.map { max($0, now) }
    }

    private func attend(_ replica: Replica, _ halt: ReplicaHalt, at now: Instant) {
        guard replica.applied < halt.index else { return resume(replica) }
        let group = replica.group
        let waited = now - (stuckSince[group] ?? now)
        let hasWaited = waited >= Self.leaderlessMin
        if hasWaited, replica.raft.role == .leader { return lead(replica, halt, waited: waited, at: now) }
        if !areVotersOnline(of: replica) { gaveUp.remove(group) }
        let hasLed = replicated.contains(group) || gaveUp.contains(group)
        let hasLogToGive = halt.isCausedByEntry && replica.configuration.voters.count > 1 && !hasLed
        let mayCampaign = hasLogToGive || maySkip(halt, in: replica)
        stuckSince[group] = mayCampaign && isStuck(replica) ? stuckSince[group] ?? now : nil
        if hasWaited, stuckSince[group] != nil {
            allowCampaigns(of: replica)
        } else if !replica.raft.neverCampaigns {
            replica.raft.abstain(in: .zero)
            core.markDirty(replica)
        }
        // No successor replaces a leader that has halted too, so this node would go on advertising it.
        if replica.leader == nil, let former = core.leaders.leader(of: group) { core.leaders.resign(group, from: former.node) }
        if halt.isCausedByEntry { requestSnapshot(for: replica, including: halt.index) }
    }

    /// The first leadership only makes the logs equal, so it needs no consent. A voter with a shorter log can neither be elected nor learn
    /// that the entry is committed. Afterwards it halts too, or applies the entry and wins the election that follows.
    private func lead(_ replica: Replica, _ halt: ReplicaHalt, waited: Duration, at now: Instant) {
        let others = replica.members.filter(\.isVoter)
        let hasConsent = maySkip(halt, in: replica)
        if others.allSatisfy({ $0.match == replica.last }) {
            if hasConsent, others.isEmpty || replicated.contains(replica.group) { return skip(halt, in: replica, at: now) }
            replicated.insert(replica.group)
        } else {
            guard !hasConsent, waited >= Self.replicationMax else { return }
            gaveUp.insert(replica.group)
        }
        stuckSince[replica.group] = nil
    }

    private func maySkip(_ halt: ReplicaHalt, in replica: Replica) -> Bool {
        acceptsLoss && halt.isCausedByEntry && halt.index <= replica.lastAtOpening
    }

    /// Skipping an entry that another replica applies would make the two differ.
    private func isStuck(_ replica: Replica) -> Bool {
        replica.leader == nil && (replica.fetch?.intake?.mark.index ?? .zero) <= replica.applied && areVotersOnline(of: replica)
    }

    private func areVotersOnline(of replica: Replica) -> Bool { replica.configuration.voters.allSatisfy { core.presence.isHere($0.node) } }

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
        forgetLeaderships(of: replica.group)
        snapshotRequests[replica.group] = nil
        allowCampaigns(of: replica)
    }

    private func allowCampaigns(of replica: Replica) {
        if !core.quarantine.contains(replica.group) { replica.raft.neverCampaigns = false }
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
        if halt?.index != index { core.halted.forgetLeaderships(of: group) }
        halt = ReplicaHalt(index: index, reason: reason, isCausedByEntry: isCausedByEntry)
        core.halted.add(group)
    }

    /// Tries the entry again at which this node's files have halted the replica. Not for ``StateMachine/replay(_:at:)``.
    public func resumeAfterRepair() {
        if let halt, !halt.isCausedByEntry, !halt.awaitsCheckpoint { core.halted.retry(self) }
    }
}
