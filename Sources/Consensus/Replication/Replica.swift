public import Environment
import Journal
public import NIOCore
public import Raft

/// One group on this node: its Raft member and its state machine. Confined to the core that drives it.
public final class Replica {
    public let group: RaftGroupID
    public let machine: any StateMachine
    var raft: RaftGroup
    unowned let core: ReplicationCore

    /// Whether the replica is in the core's list of replicas to process.
    var isDirty = false
    /// The ``Ticker``'s queue that holds the replica; nil while it sleeps.
    var tickQueue: Ticker.Queue?
    /// Counts the changes of `tickQueue`.
    var tickSerial: UInt32 = 0
    /// Committed entries that are not applied yet, because the disk is full, a snapshot is being installed, or the replica has halted.
    public internal(set) var stalled: [LogEntry] = []
    /// Nil unless the replica is one of the ``HaltedReplicas``.
    public internal(set) var halt: ReplicaHalt?
    /// The last entry that the log had when the replica was opened.
    let lastAtOpening: LogIndex
    /// Whether the stall for lack of disk space has been logged.
    var hasLoggedStall = false
    /// Whether a checkpoint failure has been logged, and no checkpoint has succeeded since.
    var hasLoggedCheckpointFailure = false
    /// The ``Ticker``'s round in which the replica last applied an entry.
    var idleSinceRound = 0
    /// The last proposal followed a pause, so the partition sleeps again as soon as all members have it.
    var isRarelyWritten = false
    /// When the last sampled proposal was applied.
    private var lastSampleAt = Instant.origin
    /// The term of the last applied entry. A leader serves once this is its own term.
    var appliedTerm = Term.zero
    /// For diagnostics: how many terms' leaders this replica has known. `lastTermWithLeader` is the newest such term.
    private(set) var elections: UInt64 = 0
    private var lastTermWithLeader = Term.zero
    /// Since when this replica has known no leader. Nil if it knows one.
    private(set) var leaderlessSince: Instant?
    /// The proposal that is sampled for commit latency, and when it was proposed. Only one is sampled at a time.
    private var latencySample: (index: LogIndex, since: Instant)?
    /// Nil unless the ``ProgressWatch`` has the replica on its list.
    var waits: ReplicaWaits?
    /// The role last reported to the state machine.
    var announcedRole = GroupRole.follower(leader: nil)
    /// The node that transferred the leadership to this one, and when.
    var transferredFrom: (node: NodeID, at: Instant)?
    /// Until when the replicas on other nodes count as damaged.
    var damagedUntil: [NodeID: Instant] = [:]
    /// Whether a checkpoint is running on the background thread.
    var checkpointing = false
    /// The mark of the newest durable checkpoint.
    var checkpointed: SnapshotMark
    /// The snapshot that is being fetched, if any.
    var fetch: SnapshotFetch?
    /// The last entry of the latest append that was dropped for lack of disk space.
    var droppedThrough = LogIndex.zero
    /// The mark of an installed snapshot is not durable in the journal yet. No checkpoint may be recorded until it is.
    var awaitsInstalled = false
    /// The journal write that carries that mark.
    var installedToken: PersistToken?
    /// The responses that wait for more copies of their entries. The limits on unanswered requests bound them.
    var copyWaits: [CopyWait] = []

    /// The log bytes that ``EntryMemory`` has counted for this group.
    var countedLogBytes = 0
    /// Whether the replica is in ``EntryMemory``'s queue of groups that can free memory.
    var isQueuedToFreeMemory = false

    /// The payload bytes that this replica has proposed since it was opened.
    public private(set) var proposedBytes = 0

    private var isRemoved = false
    private var reads: [UInt64: (Bool) -> Void] = [:]
    private var nextRead: UInt64 = 1

    /// While true, no checkpoint may be written.
    public var isBusyWithSnapshot: Bool { awaitsInstalled || fetch?.isInstalling == true }

    init(group: RaftGroupID, machine: any StateMachine, raft: RaftGroup, checkpointed: SnapshotMark, core: ReplicationCore) {
        self.group = group
        self.machine = machine
        self.raft = raft
        self.checkpointed = checkpointed
        self.core = core
        lastAtOpening = raft.last.index
        leaderlessSince = core.environment.clock.now
    }

    /// Reads from the Raft member in a pass over many replicas. Reading `raft` directly copies all of it.
    func peek<Value>(_ read: (inout RaftGroup) -> Value) -> Value { read(&raft) }

    /// The node that hosts this replica.
    public var node: NodeID { raft.id.node }
    public var term: Term { raft.term }
    public var leader: VoterID? { raft.leader }
    public var applied: LogIndex { raft.applied }
    /// The last applied entry, and the configuration at that entry.
    public var appliedMark: SnapshotMark? { raft.mark(at: raft.applied) }
    public var hasCheckpoint: Bool { checkpointed.index > .zero }
    /// The last entry that a durable checkpoint covers.
    public var checkpointedIndex: LogIndex { checkpointed.index }
    public var configuration: Configuration { peek { $0.configuration } }
    /// The cluster's feature level, as far as this node knows. It selects the version of records and images (``FormatVersions``).
    public var featureLevel: FeatureLevel { core.featureLevel }
    public var members: [ReplicaStatus] { peek { $0.replicas } }
    /// The other voters that are in sync and have healthy disks. Empty unless this replica is the leader.
    public var membersInSync: [ReplicaStatus] {
        raft.replicas.filter { $0.isVoter && isInSync($0) && core.ranking.sick[$0.id.node] == nil }
    }
    /// Whether this node's disk is much slower than those of the other nodes, or cannot be written.
    public var hasSickDisk: Bool { core.ranking.sick[node] != nil }
    /// Whether this node hears a majority of the voters.
    public var hearsMajority: Bool { configuration.hasMajority { core.presence.isHere($0.node) } }
    /// Whether the journal has committed entries that a checkpoint, now or later, will release.
    public var awaitsCheckpoint: Bool { checkpointing || raft.applied > checkpointed.index || !stalled.isEmpty && halt == nil }
    /// Whether the last checkpoint includes the whole log.
    public var isCoveredByCheckpoint: Bool { hasCheckpoint && raft.last.index == checkpointed.index }
    /// Whether the last checkpoint failed, or could not remove its obsolete files.
    public var hasFailedCheckpoint: Bool { hasLoggedCheckpointFailure }
    /// Whether the replica is so far behind that it is fetching a snapshot.
    public var isFetchingSnapshot: Bool { fetch != nil }
    /// The last entry of the log, committed or not.
    public var last: LogIndex { peek { $0.last.index } }
    /// An entry that is still in memory.
    public func entry(at index: LogIndex) -> LogEntry? { raft.entry(at: index) }

    /// What to add to a wait for responses from these nodes.
    public func roundTrip(to nodes: [NodeID]) -> Duration { core.nodes.roundTrips.allowance(for: nodes) }

    /// Appends to the group's log. The state machine receives the entry in ``StateMachine/replay(_:at:)`` once it is committed.
    /// - Parameter onFullDisk: propose even if the disk is below its reserve. For small commands that free space.
    /// - Parameter onFullMemory: propose even if the core holds too many entries. For small commands that waiting batches must not starve.
    /// - Parameter isAdmitted: skips Raft's limit on uncommitted bytes. For an entry whose work has already passed that limit.
    public func propose(_ payload: ByteBuffer, onFullDisk: Bool = false, onFullMemory: Bool = false, isAdmitted: Bool = false)
        throws(ProposalRefused) -> LogIndex
    {
        guard onFullDisk || core.hasSpace(for: payload.readableBytes) else {
            core.progress.noteRejected(by: self)
            throw .diskFull
        }
        guard onFullMemory || core.hasMemory(for: self) else { throw .raft(.uncommittedBytesLimit) }
        do throws(ProposeError) {
            let index = try raft.propose(payload, isAdmitted: isAdmitted)
            proposedBytes &+= payload.readableBytes
            noteProposal(index)
            core.markDirty(self)
            return index
        } catch {
            throw .raft(error)
        }
    }

    /// Starts to measure the proposal's commit latency, unless the last sampled one is still uncommitted. Also notes whether the
    /// partition is rarely written, which lets it sleep sooner.
    private func noteProposal(_ index: LogIndex) {
        isRarelyWritten = false
        guard latencySample == nil else { return }
        let now = core.environment.clock.now
        isRarelyWritten = group.isPartition && now - lastSampleAt >= Ticker.rareWritePause
        latencySample = (index, now)
    }

    /// Throws if an entry of this size would be rejected now. Call it before a decision that is expensive to undo.
    /// - Parameter onFullDisk: lets a small entry use three quarters of the reserve. The last quarter is for commands that free space.
    public func canPropose(bytes: Int, onFullDisk: Bool) throws(ProposalRefused) {
        guard onFullDisk ? core.hasSpaceForSmall(bytes) : core.hasSpace(for: bytes) else { throw .diskFull }
        guard core.hasMemory(for: self) else { throw .raft(.uncommittedBytesLimit) }
        do throws(ProposeError) { try raft.canPropose(bytes: bytes) } catch { throw .raft(error) }
    }

    /// Why an entry of this size would be rejected now, apart from a full disk; nil if it would be accepted.
    public func obstacle(toProposing bytes: Int) -> ProposeError? {
        do throws(ProposeError) { try raft.canPropose(bytes: bytes) } catch { return error }
        return core.hasMemory(for: self) ? nil : .uncommittedBytesLimit
    }

    /// Campaigns now. Called on the preferred leader. A leader that works stays, because its followers reject the pre-vote.
    public func campaign() {
        // A sole voter is already campaigning.
        guard raft.role == .follower else { return }
        raft.campaign(prompt: true)
        core.markDirty(self)
    }

    /// Requests a turn of the core. Call it when the state machine has a new deadline.
    public func wakeCore() { core.environment.cores.wake(core: core.index) }

    /// Requests a checkpoint, even if nothing new is applied. It begins in a later turn, so replay may call this.
    public func requestCheckpoint() { core.inbox.post { [group] in $0.checkpoint([group], always: true) } }

    /// Confirms that this node still leads. `done` gets true once a quorum has confirmed that after this call, or false if leadership was
    /// lost. It does not wait for committed entries to be applied. A group with one voter needs no round trip.
    public func confirmLeadership(_ done: @escaping (Bool) -> Void) {
        guard !isRemoved else { return done(false) }
        let token = nextRead
        nextRead += 1
        do throws(ReadError) {
            try raft.readIndex(token: token)
        } catch {
            done(false)
            return
        }
        reads[token] = done
        core.markDirty(self)
    }

    /// Reports that the entries through `index` are committed and applied.
    /// - Returns: the latency of the sampled proposal, if it is among them.
    func finishLatencySample(through index: LogIndex) -> Duration? {
        guard let (sampledIndex, since) = latencySample, sampledIndex <= index else { return nil }
        latencySample = nil
        lastSampleAt = core.environment.clock.now
        return lastSampleAt - since
    }

    /// Updates `leaderlessSince` and the election count.
    func noteLeader(_ raft: RaftGroup.Look) {
        leaderlessSince = raft.leader == nil ? leaderlessSince ?? core.environment.clock.now : nil
        guard raft.leader != nil, raft.term != lastTermWithLeader else { return }
        lastTermWithLeader = raft.term
        elections += 1
        // A proposal from an earlier term may never be committed.
        latencySample = nil
    }

    /// Stops the state machine, and fails the leadership confirmations that are pending.
    func remove(at now: Instant) {
        isRemoved = true
        machine.remove(at: now)
        let pending = reads.sorted { $0.key < $1.key }
        reads = [:]
        for (_, done) in pending { done(false) }
        for wait in exchange(&copyWaits, with: []) { wait.done(.leadershipLost) }
    }

    func finishRead(_ result: ReadResult) {
        reads.removeValue(forKey: result.token)?(result.index != nil)
    }
}

/// Why a proposal was rejected. Nothing was appended to the log.
public enum ProposalRefused: Error, Sendable {
    case raft(ProposeError)
    /// The disk is below its reserve. Retriable once there is space.
    case diskFull
}

extension Replica {
    /// Lets the core own a callback, so that a queue which the callback refers to can hold it without a reference cycle.
    /// - Returns: a function that runs the callback once.
    public func ownedByCore(_ callback: @escaping () -> Void) -> () -> Void {
        let ticket = core.callbacks.issue { (_: Bool) in callback() }
        return { [unowned core] in core.callbacks.redeem(ticket)?(true) }
    }

    /// Runs the callback on this core, after the work that is waiting. The replica may have been removed by then.
    public func runInNextTurn(_ callback: @escaping () -> Void) {
        let ticket = core.callbacks.issue { (_: Bool) in callback() }
        core.inbox.post { $0.callbacks.redeem(ticket)?(true) }
    }

    /// Runs blocking disk work on a worker thread, by default the one for reads. `done` receives the result on this core, even if the
    /// replica has been removed by then. The partition may have changed in any way meanwhile.
    public func runOnWorker<Value: Sendable>(
        on lane: (any Lane)? = nil, _ work: @escaping @Sendable () -> Value, done: @escaping (Value) -> Void
    ) {
        let ticket = core.callbacks.issue(done)
        let inbox = core.inbox
        (lane ?? core.environment.readLane).run {
            let value = work()
            inbox.post { $0.callbacks.redeem(ticket)?(value) }
        }
    }
}
