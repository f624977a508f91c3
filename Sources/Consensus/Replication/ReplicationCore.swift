import DequeModule
public import Environment
public import Journal
import NIOCore
public import Raft

// How a proposal becomes durable and is applied: the host of the `RaftGroup`s.
//
// A node has thousands of Raft groups: one for the metadata, one for each coordinator shard and one for each partition. A sync and a
// network write for each would cost far too much. So the groups are divided among a few *cores* (event loops), and each core does the work
// of all its groups together, in a *turn*. One turn submits one batch to the node's journal for the partitions, one for the other groups,
// and usually sends one frame to each peer.
//
// A write, such as a record batch or an offset commit, takes this path:
//
// 1. The state machine calls `Replica.propose`, which appends the entry in memory and marks the replica *dirty*: it has work for the next
//    turn.
// 2. `turn` calls `process` for each dirty replica. That takes the group's `Ready`, queues its messages, and adds its entries to
//    `JournalSubmissions`. At the end of the turn, `submit` hands them to the journal, and the messages leave.
// 3. On each follower, `receive` passes the append to the group, and step 2 happens there too.
// 4. The journal syncs on its own thread, and `journaled` is then called. Only now does a follower send its acknowledgement, and only now
//    does the leader count its own copy.
// 5. Once a majority has the entry, a later `Ready` lists it as committed. `apply` passes it to `StateMachine.replay`, which responds to
//    the client. Applying may propose more entries, so a turn has a few rounds.
//
// The journal keeps an entry until a checkpoint has made the applied state durable: see `Checkpointer.swift`. When a node is lost,
// `peerLost` starts the elections, and `announceRole` tells each state machine that it leads.
//
// Invariants:
// - A group's journal writes are submitted in order, also while the disk is full.
// - A replica is in the list of dirty replicas at most once, and a removed replica never writes to the journal again.
// - Committed entries are applied in order and without gaps. Those that cannot be applied now wait in `Replica.stalled`.
// - A state machine is told that it leads only when it has applied an entry of the new term, and so all earlier entries.

/// Drives all Raft groups that one core of a node owns. Confined to that core. The top of this file describes its turn.
public final class ReplicationCore {
    public let index: Int
    public let environment: any NodeEnvironment
    public let inbox: Inbox<ReplicationCore>
    public let leaders: LeaderTable
    /// The liveness of the other nodes.
    public let nodes: PeerTable
    /// A copy of `nodes`, as of the last notification of a change.
    var presence: Presence
    /// Incremented whenever `presence` changes.
    public internal(set) var presenceVersion = 0
    /// Set by ``LeaderChoice``.
    var slowDisks = SlowDisks()
    var ranking = LeaderRanking()
    public let progress = ProgressWatch()
    /// Groups that were removed from this core, but whose files still exist.
    public var leaving: Set<RaftGroupID> = []
    /// Replicas that cannot be opened until they are repaired, with the last entry that the journal has of each.
    public var closedReplicas: [RaftGroupID: LogPosition] = [:]
    /// For the groups led here, the nodes that should have an in-sync replica but do not, as of the last steering pass.
    public internal(set) var lacking: SyncTable.Lacking = [:]
    /// The groups that this node has begun to lead in the current turn.
    public private(set) var newlyLed: [RaftGroupID] = []
    /// The cluster's feature level, set by the code that reads the metadata.
    public var featureLevel = FeatureLevel.known.lowerBound
    let limits: Limits
    public let voter: VoterID
    let journal: Journal
    private let peers: any PeerLinks
    private var random: SeededRandom

    private(set) var replicas: [RaftGroupID: Replica] = [:]
    /// Caches ``groups``.
    var sortedGroups: [RaftGroupID]?
    private var dirty = DirtyReplicas()
    let ticker: Ticker
    private var ready = Ready()
    var outbound: Outbound
    var announcements = LeaderAnnouncements()
    var submissions: JournalSubmissions
    let checkpointer: Checkpointer
    public private(set) lazy var quarantine = Quarantine(self)
    public private(set) lazy var halted = HaltedReplicas(self)
    private(set) lazy var windows = PeerWindows(self)
    private(set) lazy var snapshotServer = SnapshotServer(self)
    private let replayGuard: ReplayGuard
    public private(set) var entryMemory: EntryMemory
    /// For metrics.
    var tally = ReplicationTally()

    /// The replicas that are fetching a snapshot.
    var fetching: [RaftGroupID: Replica] = [:]
    /// Whether this turn should check the fetches that wait for a slot or have work to do.
    var wantsFetchRound = false
    /// The counter that numbers snapshot requests and fetches.
    var nextRequestNumber: UInt64 = 0
    public let throttle: CatchUpThrottle
    /// The callbacks of replicas that wait for work on another thread.
    var callbacks = Tickets()

    /// The maximum number of rounds per turn. Later rounds handle the entries that applying proposed.
    private static let roundsMax = 4
    /// No further round begins in a turn that has taken this long.
    private static let roundsTime: Duration = .milliseconds(15)
    /// How long to wait before retrying on a full disk.
    static let stallRetry: Duration = .milliseconds(200)
    /// When to retry the journal writes and the committed entries that wait for disk space.
    private var stalledUntil: Instant?
    var warnedOfFullDisk = false
    /// True while the current turn has yet to process the dirty groups. New work then needs no extra wake-up.
    private var willProcessInThisTurn = false

    /// Notified of what the groups do. Nil outside tests.
    public weak var observer: (any ReplicationObserver)?

    /// - Parameters:
    ///   - fetched: what all cores of the node have fetched in snapshots.
    ///   - entries: the memory for entries that all cores share; nil for a node with one core.
    public init(
        index: Int, voter: VoterID, environment: any NodeEnvironment, inbox: Inbox<ReplicationCore>, journal: Journal,
        peers: any PeerLinks, leaders: LeaderTable, nodes: PeerTable = PeerTable(), limits: Limits,
        fetched: ByteDebt = ByteDebt(), entries: SharedLimit? = nil
    ) {
        self.index = index
        self.voter = voter
        self.environment = environment
        self.journal = journal
        self.peers = peers
        self.leaders = leaders
        self.nodes = nodes
        self.presence = nodes.presence(seenBy: voter.node)
        self.limits = limits
        self.inbox = inbox
        self.random = environment.random(for: "replication-\(index)")
        self.outbound = Outbound(limits.raft)
        self.submissions = JournalSubmissions(core: index)
        self.checkpointer = Checkpointer(limits.disk, environment)
        self.replayGuard = ReplayGuard(environment.replayWitness)
        self.ticker = Ticker(limits.raft)
        self.throttle = CatchUpThrottle(limits.snapshots, debt: fetched, disk: environment.disk)
        self.entryMemory = EntryMemory(entries ?? SharedLimit(limits.memory.entries, cores: 1))
    }

    // MARK: - Groups

    /// Starts to drive a group.
    /// - Parameter restartsJournal: discard the group's journaled log, because it does not lead up to the mark of an installed snapshot.
    ///   The checkpoint at that mark must be durable, since it is all that remains of the group.
    /// - Throws: ``RecoveryError`` if the journal and the checkpoint are inconsistent.
    @discardableResult
    public func add(
        _ group: RaftGroupID, machine: any StateMachine, recovered: Recovered, restartsJournal: Bool = false
    ) throws(RecoveryError) -> Replica {
        invariant(replicas[group] == nil, "a Raft group must be added only once")
        let raft = try RaftGroup(id: voter, recovered: recovered, limits: limits.raft, random: random.fork())
        let replica = Replica(group: group, machine: machine, raft: raft, checkpointed: recovered.mark, core: self)
        replicas[group] = replica
        sortedGroups = nil
        adaptToSickDisk(replica)
        if restartsJournal { submissions.restart(group, after: recovered.mark.position) }
        resume(replica)
        ticker.update(replica, replica.raft.look())
        markDirty(replica)
        return replica
    }

    /// Stops driving a group and removes it from the journal.
    /// - Parameter livesOn: the group still exists on other nodes, so keep its leader in the table for clients.
    public func remove(_ group: RaftGroupID, livesOn: Bool = false, at now: Instant) {
        guard let replica = replicas.removeValue(forKey: group) else { return }
        sortedGroups = nil
        lacking[group] = nil
        ticker.remove(replica)
        entryMemory.forget(replica)
        releaseFetch(of: replica)
        snapshotServer.forget(group)
        if !livesOn { leaders.forget(group) }
        replica.remove(at: now)
        // Delete the files only after the journal has dropped the group. Otherwise a restart would find entries without their files.
        leaving.insert(group)
        submissions.remove(group) { [inbox] in
            replica.machine.removeFiles { inbox.post { $0.leaving.remove(group) } }
        }
        scheduleNextTurn()
    }

    /// Removes a group from the journal that does not run on this core and never will.
    /// - Parameter then: called once the removal is durable.
    public func discard(_ group: RaftGroupID, then: @escaping () -> Void) {
        invariant(replicas[group] == nil, "a running Raft group must be removed, not discarded")
        submissions.remove(group, then: then)
        scheduleNextTurn()
    }

    /// Queues the replica for processing. Call it after anything that may have given its Raft group work.
    func markDirty(_ replica: Replica) {
        guard !replica.isDirty else { return }
        replica.isDirty = true
        if dirty.isEmpty { scheduleNextTurn() }
        dirty.append(replica)
    }

    func scheduleNextTurn() {
        if !willProcessInThisTurn { environment.cores.wake(core: index) }
    }

    // MARK: - The turn

    /// Announces that ``turn(at:)`` will run later in the core's current turn. Optional: it only avoids wake-ups that would find no work.
    public func turnBegins() { willProcessInThisTurn = true }

    /// - Returns: when the next turn is due; nil if only an event can bring work.
    public func turn(at now: Instant) -> Instant? {
        willProcessInThisTurn = true
        if !newlyLed.isEmpty { newlyLed = [] }
        inbox.drain(for: self)
        ticker.turn(of: self, at: now)
        retryStalled(at: now)
        fetchSnapshots(at: now)
        for request in throttle.takeReleased(at: now) { receive(request, at: now) }
        for round in 0..<Self.roundsMax where !dirty.isEmpty {
            if round == 0 || environment.clock.now < now + Self.roundsTime { processDirty(at: now) }
        }
        let nextWindow = windows.turn(at: now)
        relieveMemory()
        submit(at: now)
        willProcessInThisTurn = false
        if !dirty.isEmpty { scheduleNextTurn() }
        ticker.resume(at: now)
        announceLeaders(at: now)
        let nextSend = Instant.earliest(outbound.send(by: peers, at: now), Instant.earliest(announcements.due, nextWindow))
        let nextRetry = Instant.earliest(Instant.earliest(stalledUntil, fetchDue), throttle.nextRelease)
        return Instant.earliest(Instant.earliest(ticker.next, nextSend), Instant.earliest(nextRetry, progress.turn(of: self, at: now)))
    }

    func relieveMemory() { entryMemory.relieve(replicas) }

    private func processDirty(at now: Instant) {
        for replica in dirty.take(partitionsMax: limits.raft.groupsPerTurn / Self.roundsMax) {
            invariant(replica.isDirty, "a replica must be in the list of dirty replicas at most once")
            replica.isDirty = false
            // A removed replica must not write to the journal again.
            guard replicas[replica.group] === replica else { continue }
            process(replica, at: now)
        }
    }

    /// Does the work in the group's `Ready`: sends, journals, applies, and reports a change of role.
    func process(_ replica: Replica, at now: Instant) {
        defer {
            if !replica.copyWaits.isEmpty { replica.settleCopyWaits() }
            entryMemory.count(replica)
        }
        adaptToSickDisk(replica)
        let before = replica.raft.look()
        guard before.hasReady else {
            ticker.update(replica, before)
            return announceRole(replica, before, at: now)
        }
        replica.raft.takeReady(into: &ready, gate: windows.gate(for: replica.group))
        if replica.waits == nil { progress.watch(replica) }
        if let violation = ready.violation { return quarantine.handle(violation, of: replica.group) }
        if let observer, let leadership = ready.leadership { observer.changed(leadership, of: replica.group) }
        route(&ready.messages, of: replica)
        if ready.installed != nil { replica.installedToken = ready.token }
        if let token = ready.token { submissions.add(replica, token: token, from: &ready) }
        if !ready.committed.isEmpty { apply(ready.committed, to: replica, at: now) }
        // A node that is no longer a member must learn the leader from announcements.
        if ready.committed.contains(where: { $0.kind == .configuration }) { announcements.unreached.insert(replica.group) }
        announceRole(replica, replica.raft.look(), at: now)
        for read in ready.reads { replica.finishRead(read) }
        if let offer = ready.offer, replica.halt?.isCausedByEntry != false { take(offer, for: replica, at: now) }
        if replica.isRarelyWritten { ticker.sleepAfterRareWrite(replica) }
        let after = replica.raft.look()
        ticker.update(replica, after)
        if after.hasReady { markDirty(replica) }
    }

    // MARK: - Applying

    /// Passes committed entries to the state machine. Those that it cannot apply now wait in `Replica.stalled`, and are retried.
    func apply(_ entries: [LogEntry], to replica: Replica, at now: Instant) {
        guard replica.stalled.isEmpty, replica.fetch?.isInstalling != true else {
            replica.stalled += entries
            return
        }
        let count = replayGuard.replay(entries, on: replica, at: now)
        if let observer, count > 0 { observer.applied(entries[..<count], of: replica.group) }
        if count > 0 { didApply(through: entries[count - 1].position, replica) }
        if count < entries.count {
            replica.stalled = Array(entries[count...])
            if let halt = replica.halt, replica.applied < halt.index { return }
            stalledUntil = now + Self.stallRetry
            if !replica.hasLoggedStall {
                environment.log(.error, "Raft group \(replica.group): its files cannot be written; committed entries wait in the journal")
            }
            replica.hasLoggedStall = true
        } else if replica.hasLoggedStall {
            replica.hasLoggedStall = false
            environment.log(
                .info, "Raft group \(replica.group): its files can be written again; the entries that waited in the journal are applied")
        }
    }

    /// Reports the applied entries to Raft, and drops those from memory that no member needs.
    func didApply(through position: LogPosition, _ replica: Replica) {
        replica.appliedTerm = position.term
        replica.idleSinceRound = ticker.round
        replica.raft.applied(through: position.index)
        replica.raft.compact(to: max(compactionPoint(of: replica), replica.machine.snapshotOnlyThrough))
        if let took = replica.finishLatencySample(through: position.index) {
            tally.commits[GroupKind(replica.group), default: DurationHistogram()].note(nanoseconds: took.nanosecondsSaturating)
        }
        noteApplied(by: replica)
    }

    private func retryStalled(at now: Instant) {
        guard let due = stalledUntil, due <= now else { return }
        stalledUntil = nil
        for group in groups {
            guard let replica = replicas[group], !replica.stalled.isEmpty, replica.fetch?.isInstalling != true else { continue }
            let entries = replica.stalled
            replica.stalled = []
            apply(entries, to: replica, at: now)
            markDirty(replica)
        }
    }

    // MARK: - Leadership

    /// The role that the state machine may act in. An elected leader is still a follower here until it has applied an entry of its term.
    private func role(of replica: Replica, _ raft: RaftGroup.Look) -> GroupRole {
        if raft.isEstablished && replica.appliedTerm == raft.term { return .leader(term: raft.term) }
        if raft.leader == nil, let term = readOnlyTerm(of: replica) { return .readOnly(term: term) }
        return .follower(leader: raft.leader)
    }

    /// Reports a changed role to the node's ``LeaderTable``, to the other nodes and to the state machine.
    private func announceRole(_ replica: Replica, _ raft: RaftGroup.Look, at now: Instant) {
        replica.noteLeader(raft)
        let role = role(of: replica, raft)
        guard role != replica.announcedRole else { return }
        replica.announcedRole = role
        if let observer { observer.took(role, in: replica.group) }
        leaders.setReadOnly(replica.group, since: role.readOnlyTerm)
        if let leader = raft.leader, raft.role != .leader || role == .leader(term: raft.term) {
            leaders.announce(replica.group, LeaderTable.Leader(node: leader.node, term: raft.term))
            if leader == voter {
                announcements.fresh.insert(replica.group)
                newlyLed.append(replica.group)
                tally.electionsWon[GroupKind(replica.group), default: 0] += 1
            }
        } else if raft.leader == nil {
            leaders.resign(replica.group, from: voter.node)
        }
        replica.machine.roleChanged(role, at: now)
    }

    // MARK: - Journal

    /// Hands this turn's writes to the journal. On a full disk they wait. Any other failure stops the node.
    private func submit(at now: Instant) {
        do throws(JournalError) {
            try submissions.submit(to: journal)
        } catch {
            environment.crash("journal: \(error)")
        }
        if submissions.isBlocked {
            stalledUntil = now + Self.stallRetry
            _ = hasSpace(for: 0)  // Logs the error once.
        }
    }

    /// Like ``hasSpace(for:)``, for small entries that keep clients working. They may use part of the reserve.
    func hasSpaceForSmall(_ bytes: Int) -> Bool { !submissions.isBlocked && journal.hasSpace(for: bytes, isSmall: true) }

    /// Whether the disk is so full that the journal has rejected admitted entries, or that committed entries cannot be applied.
    public var waitsForSpace: Bool { stalledUntil != nil }

    /// Called when the journal has synced these batches. Sends the votes and acknowledgements that waited for them, and tells the groups.
    public func journaled(_ batches: [UInt64]) {
        for batch in batches {
            submissions.complete(batch) { replica, token, messages in
                guard replicas[replica.group] === replica else { return }
                route(&messages, of: replica)
                replica.raft.persisted(token)
                if let installed = replica.installedToken, token >= installed {
                    replica.installedToken = nil
                    replica.awaitsInstalled = false
                }
                markDirty(replica)
            }
        }
    }

    // MARK: - Peers

    /// Passes a peer's messages to their Raft groups. Entries for which this node has no disk space or memory are dropped first.
    public func receive(_ frame: PeerFrame) {
        for message in frame.snapshots { receive(message, at: environment.clock.now) }
        for message in frame.messages {
            guard let replica = replicas[message.group] else { continue }
            var message = message.message
            adaptToSickDisk(replica)
            guard quarantine.admits(&message, for: replica) else { continue }
            if slowDisks.discards(message.kind, for: replica, hasMemory: hasMemory(for: replica)) { continue }
            if case .append(var append) = message.kind, !append.entries.isEmpty {
                // Drop entries that the journal has no space for. The leader sends them again.
                guard canJournal(append.entries, of: replica) else {
                    replica.droppedThrough = append.entries[append.entries.count - 1].index
                    continue
                }
                // Over the memory limit, still accept what the group needs to make progress.
                if !hasMemory(for: replica) { append.keepWhatIsNeededToCommit(in: message.term) }
                append.detach()
                message.kind = .append(append)
            }
            if case .timeoutNow = message.kind { replica.transferredFrom = (message.from.node, environment.clock.now) }
            let leadsSickSender = ranking.sick[message.from.node] != nil && replica.raft.role == .leader
            replica.raft.step(
                message, resends: replica.group == .metadata || !slowDisks.stalled.contains(message.from.node),
                isEager: replica.group == .metadata && slowDisks.slow.contains(message.from.node))
            if leadsSickSender { LeaderChoice(self).campaignIfDeposed(replica, by: message.from.node) }
            markDirty(replica)
        }
    }

    /// Queues messages for the end of the turn.
    private func route(_ messages: inout [RaftMessage], of replica: Replica) {
        // Drop messages to the voter that this node was before it lost its disk. That voter no longer exists.
        for message in messages where message.to.node != voter.node {
            outbound.add(message, of: replica.group, sleepsSoon: replica.isRarelyWritten)
        }
        messages.removeAll(keepingCapacity: true)
    }
}

// MARK: - Queries

extension ReplicationCore {
    /// Nil if the group does not run on this core.
    public func replica(_ group: RaftGroupID) -> Replica? { replicas[group] }

    /// All groups on this core, sorted.
    public var groups: [RaftGroupID] {
        let sorted = sortedGroups ?? replicas.keys.sorted()
        sortedGroups = sorted
        return sorted
    }

    /// The partitions that this node leads and that are not asleep.
    public var activeLeaderships: [RaftGroupID] {
        ticker.ledPartitions.compactMap { if case .leader = $0.announcedRole { $0.group } else { nil } }
    }

    /// The index through which applied entries are dropped from memory.
    ///
    /// Entries that all members have are dropped, so a sleeping group keeps none. A leader keeps the entries that online members lack
    /// (README, "Snapshots"), and only a short tail for offline members. A follower keeps the same short tail, because it may lead next.
    func compactionPoint(of replica: Replica) -> LogIndex {
        let applied = replica.raft.applied
        let count = limits.raft.appliedEntriesKept
        guard replica.raft.look().needsTicks else { return applied }
        let shortTail = replica.raft.cut(keepingApplied: count, bytesMax: limits.raft.appliedBytesKept)
        guard let matched = replica.raft.matched({ presence.isHere($0) }) else { return shortTail }
        // A snapshot takes several round trips, and the entries that were written meanwhile must still be here.
        let limit = replica.group.isPartition ? 16 * count * (1 + ticker.slackMax) : .max
        let neededByOnline = max(matched.byThoseHere, replica.raft.cut(keepingApplied: limit, bytesMax: .max))
        return min(applied, max(matched.byAll, min(shortTail, neededByOnline)))
    }
}

// MARK: - The turn's queues

/// The replicas of one core that have work to do, in the order in which they got it.
struct DirtyReplicas {
    /// The metadata and the coordinator shards. They never wait behind partitions.
    private var control: [Replica] = []
    private var partitions: Deque<Replica> = []

    var isEmpty: Bool { control.isEmpty && partitions.isEmpty }

    mutating func append(_ replica: Replica) {
        if replica.group.isPartition { partitions.append(replica) } else { control.append(replica) }
    }

    /// Removes and returns the replicas for one round of a turn.
    mutating func take(partitionsMax: Int) -> [Replica] {
        var taken: [Replica] = []
        let count = min(partitions.count, max(1, partitionsMax))
        taken.reserveCapacity(control.count + count)
        taken += control
        control.removeAll(keepingCapacity: true)
        for _ in 0..<count { taken.append(partitions.removeFirst()) }
        return taken
    }
}

/// Collects a core's journal writes during a turn, and tracks the submitted batches until they are durable.
///
/// Control entries (metadata, coordinators) get their own batch, so that the journal can sync them before bulk records. A group always uses
/// the same priority, which keeps its writes in order.
struct JournalSubmissions {
    /// A replica's journal write, and the messages that may leave only when it is durable.
    private struct Waiting {
        var replica: Replica
        var token: PersistToken
        var messages: [RaftMessage]
    }

    /// A batch that is being filled, and the replicas that wait for it.
    private struct Draft {
        var batch: JournalBatch
        var waiting: [Waiting] = []
        /// Callbacks to run once the batch's group removals are durable.
        var afterRemoval: [() -> Void] = []

        init(_ priority: JournalBatch.Priority, core: Int) { batch = JournalBatch(core: core, id: nil, priority: priority) }
    }

    private let core: Int
    private var control: Draft
    private var bulk: Draft
    private var submitted: [UInt64: (waiting: [Waiting], afterRemoval: [() -> Void])] = [:]
    private var nextID: UInt64 = 1
    /// Batches that the journal rejected because the disk is full, oldest first. They are resubmitted before any later batch.
    private var refused: [Draft] = []

    init(core: Int) {
        self.core = core
        control = Draft(.control, core: core)
        bulk = Draft(.bulk, core: core)
    }

    /// Whether batches wait for space on the disk.
    var isBlocked: Bool { !refused.isEmpty }

    mutating func add(_ replica: Replica, token: PersistToken, from ready: inout Ready) {
        let waiting = Waiting(replica: replica, token: token, messages: ready.messagesAfterPersist)
        ready.messagesAfterPersist.removeAll(keepingCapacity: true)
        let group = replica.group
        let installed = ready.installed
        let hardState = ready.hardState
        let entries = ready.entries
        let plan = entries.isEmpty ? nil : replica.machine.planWrite(of: entries)
        with(group) { draft in
            if let installed {
                if installed.keepsSuffix {
                    draft.batch.release(group, through: installed.mark.position)
                } else {
                    draft.batch.restart(group, after: installed.mark.position)
                }
            }
            if let hardState { draft.batch.setHardState(group, hardState) }
            draft.batch.append(group, entries, plan: plan)
            draft.waiting.append(waiting)
        }
    }

    /// - Parameter then: called when the group's removal from the journal is durable.
    mutating func remove(_ group: RaftGroupID, then: @escaping () -> Void) {
        with(group) {
            $0.batch.remove(group)
            $0.afterRemoval.append(then)
        }
    }

    /// Discards the group's journaled log and restarts it after `position`.
    mutating func restart(_ group: RaftGroupID, after position: LogPosition) { with(group) { $0.batch.restart(group, after: position) } }

    mutating func release(_ group: RaftGroupID, through position: LogPosition) {
        with(group) { $0.batch.release(group, through: position) }
    }

    private mutating func with(_ group: RaftGroupID, _ body: (inout Draft) -> Void) {
        if group.isPartition { body(&bulk) } else { body(&control) }
    }

    /// Submits the collected batches.
    /// - Throws: if the journal rejects a batch for any reason other than a full disk.
    mutating func submit(to journal: Journal) throws(JournalError) {
        var drafts = refused
        refused = []
        if !control.batch.isEmpty || !control.waiting.isEmpty {
            drafts.append(control)
            control = Draft(.control, core: core)
        }
        if !bulk.batch.isEmpty || !bulk.waiting.isEmpty {
            drafts.append(bulk)
            bulk = Draft(.bulk, core: core)
        }
        for draft in drafts { try submit(draft, to: journal) }
    }

    private mutating func submit(_ draft: Draft, to journal: Journal) throws(JournalError) {
        // Keep the order within a priority: no batch may overtake one that waits for space.
        guard !refused.contains(where: { $0.batch.priority == draft.batch.priority }) else { return refused.append(draft) }
        var batch = draft.batch
        batch.id = nextID
        // `Replica.propose` has already checked the proposals against the full reserve.
        batch.mayUseReserve = true
        do throws(JournalError) {
            try journal.submit(batch)
        } catch {
            guard case .noSpace = error else { throw error }
            return refused.append(draft)
        }
        submitted[nextID] = (draft.waiting, draft.afterRemoval)
        nextID += 1
    }

    /// Handles a batch that has become durable.
    mutating func complete(_ id: UInt64, _ each: (Replica, PersistToken, inout [RaftMessage]) -> Void) {
        guard let batch = submitted.removeValue(forKey: id) else { return }
        for var entry in batch.waiting { each(entry.replica, entry.token, &entry.messages) }
        for then in batch.afterRemoval { then() }
    }
}
