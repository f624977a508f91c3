public import Environment
public import Raft

/// The replicas of one core that may have lost entries or votes. Confined to its core.
///
/// Such a replica ignores all Raft messages until a ``QuarantineVerdict`` lets it rejoin. It then follows a leader, but does not campaign
/// or vote for a shorter log until its own has reached the verdict's floor.
public final class Quarantine {
    private struct Entry {
        let replica: Replica
        var loss: HistoryLoss
        /// The latest verdict.
        var verdict: QuarantineVerdict?
        /// Nil until the replica has rejoined.
        var floor: LogPosition?
        var formerLast: LogPosition?
        /// The journal has entries that do not continue the replica's checkpoint. They stay on disk until the replica rejoins.
        var hasDetachedJournal = false
    }

    private unowned let core: ReplicationCore
    private var entries: [RaftGroupID: Entry] = [:]
    /// Nil unless sole voters are held back.
    private var heldSoleVoters: [RaftGroupID]?
    /// Called with the evidence when a leader shows that this node has lost entries. Without it, the node stops.
    public var onLoss: ((String) -> Void)?

    init(_ core: ReplicationCore) { self.core = core }

    public var count: Int { entries.count }
    public var groups: [RaftGroupID] { entries.keys.sorted() }
    public func contains(_ group: RaftGroupID) -> Bool { entries[group] != nil }
    public func verdict(of group: RaftGroupID) -> QuarantineVerdict? { entries[group]?.verdict }

    // MARK: - Entering

    /// Call this for every replica that is opened. Without a loss, it only holds back a sole voter.
    /// - Parameters:
    ///   - formerLast: the last entry that the replica had before the loss, if that is known.
    ///   - isDetached: the replica was opened without its checkpoint, and so without its log.
    public func add(_ group: RaftGroupID, _ loss: HistoryLoss, formerLast: LogPosition? = nil, isDetached: Bool = false) {
        guard loss != .intact || heldSoleVoters != nil, let replica = core.replica(group) else { return }
        if loss == .intact {
            guard replica.configuration.voters == [core.voter] else { return }
            heldSoleVoters?.append(group)
        } else {
            let wasDetached = entries[group].map { $0.replica === replica && $0.hasDetachedJournal } ?? false
            entries[group] = Entry(replica: replica, loss: loss, formerLast: formerLast, hasDetachedJournal: isDetached || wasDetached)
        }
        replica.raft.abstain(in: .zero)
        core.markDirty(replica)
    }

    /// Adds all replicas of the core, after a proven loss.
    public func addAll() { for group in core.groups { add(group, .proven) } }

    /// Keeps Raft groups with one voter from leading. They need no peer for that, so none could tell them of a rollback in time.
    public func holdSoleVoters() { heldSoleVoters = [] }

    public func releaseSoleVoters() {
        for group in heldSoleVoters ?? [] where !contains(group) {
            core.replica(group)?.raft.neverCampaigns = false
            core.replica(group)?.campaign()
        }
        heldSoleVoters = nil
    }

    /// Handles a replica that Raft has halted.
    func handle(_ violation: Violation, of group: RaftGroupID) {
        if case .commitBeyondLog(let commit, let last) = violation, let onLoss {
            addAll()
            return onLoss("it acknowledged entry \(commit) of Raft group \(group), but its log ends at entry \(last)")
        }
        core.environment.crash(
            "Raft group \(group): this node detected a violation of a Raft invariant: \(violation). Its history differs from the "
                + "leader's: keep a copy of its data directory, and start it with an empty one if the other nodes are healthy")
    }

    // MARK: - Messages

    /// Whether the replica may get this message.
    func admits(_ message: inout RaftMessage, for replica: Replica) -> Bool {
        guard !entries.isEmpty, let entry = entries[replica.group], entry.replica === replica else { return true }
        guard let floor = entry.floor else { return false }
        switch message.kind {
        case .preVote(let last), .vote(let last, _): return last.isAtLeastAsUpToDate(as: floor)
        case .heartbeat(let heartbeat) where !replica.raft.last.isAtLeastAsUpToDate(as: floor):
            // A delayed heartbeat may rely on a forgotten acknowledgement.
            message.kind = .heartbeat(Heartbeat(commit: .zero, readRound: heartbeat.readRound, quiesce: false))
            return true
        default: return true
        }
    }

    /// Nil if the group has no open replica on this core.
    public func history(of group: RaftGroupID) -> ReplicaHistory? {
        core.replica(group)?.peek { raft in
            ReplicaHistory(
                group: group, member: raft.id, term: raft.term, last: raft.last, voters: raft.configuration.voters,
                outgoing: raft.configuration.outgoing, isLeader: raft.role == .leader, loss: entries[group]?.loss ?? .intact)
        }
    }

    /// Stops relying on a member that is in quarantine on another node, as a follower and as a leader.
    public func distrust(_ member: VoterID, in group: RaftGroupID) {
        core.leaders.resign(group, from: member.node)
        guard let replica = core.replica(group) else { return }
        if replica.leader == member {
            // A learner holds no election, but must forget the leader too.
            replica.raft.forgetLeader()
            core.elect(replica)
        }
        replica.raft.forgetProgress(of: member)
        core.markDirty(replica)
    }

    // MARK: - Leaving

    /// A replica without a leader needs a new verdict even after it has rejoined, because the floor's only copy may be gone.
    public func needsVerdict(_ group: RaftGroupID) -> Bool {
        guard let entry = entries[group] else { return false }
        return entry.floor.map { entry.replica.leader == nil && !entry.replica.raft.last.isAtLeastAsUpToDate(as: $0) } ?? true
    }

    /// - Parameter grants: nil while the node's metadata may be outdated. A partition with two replicas gets no verdict until then.
    public func decide(
        _ group: RaftGroupID, others: [ReplicaHistory], responded: Set<NodeID>, grants: ((RaftGroupID) -> LoneVoterGrant?)?
    ) {
        guard needsVerdict(group), var entry = entries[group], let own = history(of: group) else { return }
        let joining = group.isPartition && own.voters == [own.member] ? entry.replica.configuration.learners : []
        let mayHaveGrant = group.isPartition && (!joining.isEmpty || ([own] + others).contains { $0.voters.count == 2 })
        guard grants != nil || !mayHaveGrant else { return }
        entry.verdict = QuarantineVerdict(
            own: own, others: others, responded: responded, formerLast: entry.formerLast, grant: grants?(group), joining: joining)
        if case .rejoin(let floor, let term) = entry.verdict {
            if entry.floor == nil { entry.replica.raft.abstain(in: term) }
            entry.floor = floor
            dropDetachedJournal(&entry)
            core.markDirty(entry.replica)
        }
        entries[group] = entry
    }

    /// Ends the quarantine of a replica that has durably caught up, or was removed.
    public func releaseIfCaughtUp(_ group: RaftGroupID) {
        guard let entry = entries[group] else { return }
        guard core.replica(group) === entry.replica else { return entries[group] = nil }
        guard let floor = entry.floor, entry.replica.peek({ $0.isDurable(through: floor) }) else { return }
        entries[group] = nil
        entry.replica.raft.neverCampaigns = false
        if entry.replica.leader == nil { core.elect(entry.replica) }
    }

    /// Ends the quarantine for an unclean election.
    /// - Returns: false for metadata without its checkpoint. A cluster that continued from it would forget all its topics.
    func releaseForRecovery(_ group: RaftGroupID) -> Bool {
        guard var entry = entries[group] else { return true }
        if group == .metadata, entry.hasDetachedJournal {
            core.environment.log(.error, "no node has an intact checkpoint of the metadata: restore a backup, or restore from the archive")
            return false
        }
        dropDetachedJournal(&entry)
        entries[group] = nil
        entry.replica.raft.neverCampaigns = false
        return true
    }

    private func dropDetachedJournal(_ entry: inout Entry) {
        if entry.hasDetachedJournal { core.submissions.restart(entry.replica.group, after: entry.replica.checkpointed.position) }
        entry.hasDetachedJournal = false
    }
}
