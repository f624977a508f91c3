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

    /// Stands in the core's list of groups to be looked at.
    var isDirty = false
    /// Stands among the core's groups that tick.
    var isTicking = false
    /// Committed and not applied, because the disk was full.
    var stalled: [LogEntry] = []
    /// The log has been told that applying waits for space.
    var hasToldOfStall = false
    /// The log has been told that a checkpoint failed, and none has ended well since.
    var hasToldOfCheckpoint = false
    /// Ticks since it last applied anything.
    var idleTicks = 0
    /// The term of the last applied entry: a leader serves once it is its own.
    var appliedTerm = Term.zero
    /// Terms whose leader has become known here, and the newest of them; for people who look for a fault.
    private(set) var elections: UInt64 = 0
    private var ledTerm = Term.zero
    /// Since when this replica has known no leader; nil: it knows one.
    private(set) var leaderlessSince: Instant?
    /// An entry on its way to being committed, and since when: one at a time tells how long it takes.
    private var timed: (index: LogIndex, since: Instant)?
    /// What the machine was last told.
    var announcedRole = GroupRole.follower(leader: nil)
    /// Who gave the leadership to this node, and when.
    var giver: (node: NodeID, at: Instant)?
    /// Until when the replicas on other nodes count as damaged.
    var damagedUntil: [NodeID: Instant] = [:]
    /// A checkpoint's work is on the background lane.
    var checkpointing = false
    /// The mark of the newest checkpoint in force.
    var checkpointed: SnapshotMark
    /// A snapshot on its way here.
    var fetch: SnapshotFetch?
    /// The journal does not have the mark of an installed snapshot yet: until then no checkpoint is recorded in it.
    var awaitsInstalled = false
    /// The hand-over to the journal that carries that mark.
    var installedToken: PersistToken?

    /// What of this group the core has counted as kept in memory.
    var countedLogBytes = 0
    /// Stands among the groups that can give memory back.
    var isKeeper = false

    private var reads: [UInt64: (Bool) -> Void] = [:]
    private var nextRead: UInt64 = 1

    /// Nothing else may write a checkpoint now.
    var isBusyWithSnapshot: Bool { awaitsInstalled || fetch?.isInstalling == true }

    init(group: RaftGroupID, machine: any StateMachine, raft: RaftGroup, checkpointed: SnapshotMark, core: ReplicationCore) {
        self.group = group
        self.machine = machine
        self.raft = raft
        self.checkpointed = checkpointed
        self.core = core
        leaderlessSince = core.environment.clock.now
    }

    /// The node that this replica stands on.
    public var node: NodeID { raft.id.node }
    public var term: Term { raft.term }
    public var leader: VoterID? { raft.leader }
    public var applied: LogIndex { raft.applied }
    /// The last applied entry, and the members in force there.
    public var appliedMark: SnapshotMark? { raft.mark(at: raft.applied) }
    public var hasCheckpoint: Bool { checkpointed.index > .zero }
    public var configuration: Configuration { raft.configuration }
    /// The cluster's, as far as this node has heard: says in which version records and images are written (``FormatVersions``).
    public var featureLevel: Int16 { core.featureLevel }
    public var members: [ReplicaStatus] { raft.replicas }
    /// The other voters that lack next to nothing and have healthy disks, as the leader knows them; none elsewhere.
    public var membersInSync: [ReplicaStatus] {
        raft.replicas.filter { $0.isVoter && core.isClose($0, in: self) && !core.slowDisks.slow.contains($0.id.node) }
    }
    /// Whether this node's disk is much slower than those of the other nodes.
    public var hasSlowDisk: Bool { core.slowDisks.slow.contains(node) }
    /// Whether the journal has committed entries that a checkpoint, now or later, will release.
    public var awaitsCheckpoint: Bool { checkpointing || raft.applied > checkpointed.index || !stalled.isEmpty }
    /// Whether the last checkpoint includes the whole log.
    public var isCoveredByCheckpoint: Bool { hasCheckpoint && raft.last.index == checkpointed.index }
    /// Whether the last checkpoint failed, or could not remove its obsolete files.
    public var hasFailedCheckpoint: Bool { hasToldOfCheckpoint }
    /// It is so far behind that it gets a snapshot.
    public var isFetchingSnapshot: Bool { fetch != nil }
    /// The last entry of the log, committed or not.
    public var last: LogIndex { raft.last.index }
    /// An entry that is still in memory.
    public func entry(at index: LogIndex) -> LogEntry? { raft.entry(at: index) }

    /// Appends to the group's log; the machine sees it in ``StateMachine/replay(_:at:)`` when it is committed.
    /// - Parameter onFullDisk: also when the disk is below its reserve: for small commands that give space back.
    public func propose(_ payload: ByteBuffer, onFullDisk: Bool = false) throws(ProposalRefused) -> LogIndex {
        guard onFullDisk || core.hasSpace(for: payload.readableBytes) else { throw .diskFull }
        guard core.hasMemory(for: self) else { throw .raft(.uncommittedBytesLimit) }
        do throws(ProposeError) {
            let index = try raft.propose(payload)
            if timed == nil { timed = (index, core.environment.clock.now) }
            core.markDirty(self)
            return index
        } catch {
            throw .raft(error)
        }
    }

    /// Whether ``propose(_:onFullDisk:)`` would take an entry of this size now: asked before a decision is made that cannot be taken back cheaply.
    /// - Parameter onFullDisk: for what is small: it may use three quarters of the reserve. The rest is for what makes space.
    public func canPropose(bytes: Int, onFullDisk: Bool) throws(ProposalRefused) {
        guard onFullDisk ? core.hasSpaceForSmall(bytes) : core.hasSpace(for: bytes) else { throw .diskFull }
        guard core.hasMemory(for: self) else { throw .raft(.uncommittedBytesLimit) }
        do throws(ProposeError) { try raft.canPropose(bytes: bytes) } catch { throw .raft(error) }
    }

    /// Stands for election now: for the member that shall lead when all is well. Where another leads, nothing comes of it.
    public func campaign() {
        // One that is alone has begun already.
        guard raft.role == .follower else { return }
        raft.campaign(prompt: true)
        core.markDirty(self)
    }

    /// Asks for a turn of the core, when the machine has a deadline that it did not have before.
    public func wakeCore() { core.environment.cores.wake(core: core.index) }

    /// Asks whether this node still leads. `done` gets true when a quorum has confirmed it after this call and everything committed before is
    /// applied here; false when leadership was lost. A group with one voter answers at once.
    public func confirmLeadership(_ done: @escaping (Bool) -> Void) {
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

    /// Entries through here are committed and applied.
    /// - Returns: how long the one that was timed took, if it is among them.
    func finishTimed(through index: LogIndex) -> Duration? {
        guard let (timedIndex, since) = timed, timedIndex <= index else { return nil }
        timed = nil
        return core.environment.clock.now - since
    }

    /// Looks at who leads now.
    func noteLeader(_ raft: RaftGroup.Look) {
        leaderlessSince = raft.leader == nil ? leaderlessSince ?? core.environment.clock.now : nil
        guard raft.leader != nil, raft.term != ledTerm else { return }
        ledTerm = raft.term
        elections += 1
        // What was proposed in another term may never be committed.
        timed = nil
    }

    func finishRead(_ result: ReadResult) {
        reads.removeValue(forKey: result.token)?(result.index != nil)
    }
}

/// Why nothing of a proposal is in the log.
public enum ProposalRefused: Error, Sendable {
    case raft(ProposeError)
    /// The disk is below its reserve. Retriable once there is space.
    case diskFull
}
