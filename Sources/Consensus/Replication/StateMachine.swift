public import Environment
public import NIOCore
public import Raft

/// What a Raft group replicates. Confined to the core that drives the group.
///
/// Only ``replay(_:at:)`` changes the image, and it reads only the entries and the image. The same entries therefore produce the same image
/// on every node and after every restart.
public protocol StateMachine: AnyObject {
    /// Applies committed entries in order and without gaps, and completes the requests that wait for them. Empty and configuration entries
    /// are included, but do not change the image.
    /// - Returns: how many were applied. A smaller count means that the disk is full, unless the machine has called
    ///   ``Replica/halt(at:because:isCausedByEntry:)``. The journal keeps the remaining entries, and they are passed again later.
    func replay(_ entries: [LogEntry], at now: Instant) -> Int

    /// Called when the operator has given up the next entry, which ``replay(_:at:)`` therefore does not get.
    func noteSkippedEntry()

    /// Called with all entries on their way to the journal. They replace the entries from the first one's index on.
    /// - Returns: where ``replay(_:at:)`` will write them, so that they may bypass the journal; nil if that is unknown or not worthwhile.
    func planWrite(of entries: [LogEntry]) -> PlannedWrite?

    /// Called when this node's role changes. A new leader is notified once an entry of its term is applied, and may then serve. A former
    /// leader must complete all waiting requests with an unknown outcome.
    func roleChanged(_ role: GroupRole, at now: Instant)

    /// Captures the state that must be durable before the journal can release the entries applied so far.
    /// - Parameter mark: the last applied entry and the configuration at that entry. It is stored in the checkpoint.
    /// - Returns: nil if the checkpoint cannot start now, after logging the reason. It is retried later.
    func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint?

    /// Called when the checkpoint's work has run. The checkpoint is valid if `outcome.isDurable`.
    func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome)

    /// The checkpoint on the disk is damaged, so the next one must not build on it.
    func noteDamagedCheckpoint()

    /// Encodes the current state for a lagging member. This is the snapshot's head: all of the state except stored records.
    ///
    /// The same state must give the same bytes. Other releases read them, so they start with a version.
    /// - Parameter mark: the last applied entry and the configuration at that entry. It is sent separately, so the bytes need not include
    ///   it.
    func snapshot(at mark: SnapshotMark) -> ByteBuffer

    /// Like ``snapshot(at:)``, for a state that may be too large to encode in one turn.
    /// - Returns: what encodes the state on a worker thread; nil if ``snapshot(at:)`` is quick.
    func captureSnapshot() -> (@Sendable () -> ByteBuffer)?

    /// The snapshot's records: complete batches from `range.lowerBound` on that end within `range`, and at least one if any exists. A
    /// compacted log may have gaps between the batches.
    func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords

    /// The offset after the records of a piece. Nil if it is empty or cannot be decoded.
    func endOffset(ofSnapshotPiece piece: ByteBuffer) -> Int64?

    /// Starts to receive a snapshot, given the result of another member's ``snapshot(at:)``.
    /// - Parameter previous: an unfinished intake whose records may be reused.
    /// - Returns: nil if the bytes cannot be decoded (the machine has logged why), or if the machine is not ready. The head is then
    ///   requested again.
    func receiveSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?) -> (any SnapshotIntake)?

    /// Like ``receiveSnapshot(_:_:after:)``, for a head that may be too large to decode in one turn.
    /// - Parameter done: called on this core, at once or later, when the head is decoded.
    func decodeSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, done: @escaping (IntakeStart) -> Void)

    /// The last applied entry that is valid only for the members of its time. The Raft log is truncated through it, so a member that joins
    /// later gets a snapshot in its place.
    var snapshotOnlyThrough: LogIndex { get }

    /// Called on the leader before it adds members.
    /// - Returns: false while an entry that is valid only for the current members is not yet applied. The leader tries again later.
    func prepareToAdd(_ members: [VoterID]) -> Bool

    /// An entry that an unclean election logs before the group serves again, so that the machine learns that committed entries may be lost.
    /// - Returns: nil if the machine need not know.
    func noticeOfUncleanElection() -> ByteBuffer?

    /// Makes the entries that were salvaged from damaged journals safe to replay, before an unclean election logs them again.
    /// - Parameter entries: all that follow the applied ones, in order. A gap in their indexes stands for lost entries.
    /// - Returns: the entries to log. It may add and drop some, and need not number them.
    func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry]

    /// Whether this replica is known to have damaged data that is not repaired yet.
    var isDamaged: Bool { get }

    /// The intake that was saved before the restart, if any. Called once, when the group is opened.
    func resumeSnapshot() -> (any SnapshotIntake)?

    /// Called when the group is removed from this node. Completes all waiting requests.
    func remove(at now: Instant)

    /// Removes the group's files on the background thread. Called after ``remove(at:)``, once the removal from the journal is durable.
    /// - Parameter then: called on any thread when the files are gone.
    func removeFiles(then: @escaping @Sendable () -> Void)
}

extension StateMachine {
    /// A machine without files of its own.
    public func removeFiles(then: @escaping @Sendable () -> Void) { then() }

    /// A machine whose entries are valid for any member.
    public var snapshotOnlyThrough: LogIndex { .zero }
    public func prepareToAdd(_ members: [VoterID]) -> Bool { true }

    public func noticeOfUncleanElection() -> ByteBuffer? { nil }

    /// A machine whose entries may mean something else without their predecessors.
    public func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] { entries.prefix(consecutiveAfter: applied) }

    /// A machine without records.
    public func noteSkippedEntry() {}
    public func planWrite(of entries: [LogEntry]) -> PlannedWrite? { nil }
    public func noteDamagedCheckpoint() {}
    public func captureSnapshot() -> (@Sendable () -> ByteBuffer)? { nil }
    public func decodeSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, done: @escaping (IntakeStart) -> Void) {
        done(IntakeStart { [self] in receiveSnapshot(mark, head, after: $0) })
    }
    public func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords { .gone }
    public func endOffset(ofSnapshotPiece piece: ByteBuffer) -> Int64? { nil }
    public var isDamaged: Bool { false }

    /// A machine that restarts an interrupted snapshot from the beginning.
    public func resumeSnapshot() -> (any SnapshotIntake)? { nil }
}

public enum GroupRole: Equatable, Sendable {
    /// This node leads, and has applied an entry of this term.
    case leader(term: Term)
    case follower(leader: VoterID?)
    /// The group has lost its majority, and this member serves the records that it knows to be committed, read-only. Partitions only.
    /// - term: the newest term known to have had a leader. The next leader will have a later term.
    case readOnly(term: Term)

    var readOnlyTerm: Term? { if case .readOnly(let term) = self { term } else { nil } }
}

/// A checkpoint in progress.
public struct Checkpoint: Sendable {
    public enum Progress: Sendable {
        case continues(Checkpoint)
        case finished(CheckpointOutcome)
    }

    /// Does the next part of syncing the files and writing the manifest. Runs on the background thread.
    let step: @Sendable () -> Progress

    /// Checkpoints that begin together take their steps in turns.
    public init(step: @escaping @Sendable () -> Progress) { self.step = step }

    /// A checkpoint of a single step.
    public init(work: @escaping @Sendable () -> CheckpointOutcome) { step = { .finished(work()) } }

    /// Runs all remaining steps.
    public func work() -> CheckpointOutcome {
        switch step() {
        case .continues(let rest): rest.work()
        case .finished(let outcome): outcome
        }
    }
}

/// The result of a checkpoint's work.
public struct CheckpointOutcome: Sendable {
    /// Whether the journal may release the entries that the checkpoint covers.
    public var isDurable: Bool
    /// A failed sync stops the node. After any other failure the old checkpoint stays valid or, if `isDurable`, obsolete files remain.
    public var failure: DiskError?
    /// After a failure, the disk may hold either the old or the new state. The node stops, because only recovery can tell which.
    public var isUndecided = false
    /// Data that only the state machine interprets.
    public var detail: (any Sendable)?

    public init(isDurable: Bool, failure: DiskError? = nil, detail: (any Sendable)? = nil) {
        self.isDurable = isDurable
        self.failure = failure
        self.detail = detail
    }

    /// Runs work that is durable when it returns.
    public init(_ work: () throws(DiskError) -> Void) {
        do throws(DiskError) {
            try work()
            self.init(isDurable: true)
        } catch {
            self.init(isDurable: false, failure: error)
        }
    }
}

/// The result of a state machine's lookup of snapshot records for a lagging replica.
public enum SnapshotRecords: Sendable {
    /// Records from memory. Empty if compaction has removed all records in the range.
    case bytes(ByteBuffer)
    /// Reads the records from disk, and must run on a worker thread. An empty result means the same as for `bytes`.
    case read(@Sendable () throws(DiskError) -> ByteBuffer)
    /// The records were deleted. A newer head reflects that.
    case gone
    /// This replica does not have them yet.
    case behind
}
