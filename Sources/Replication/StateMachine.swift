public import Environment
public import NIOCore
public import Raft

/// What a Raft group replicates. Confined to the core that drives the group.
///
/// ``replay(_:at:)`` is the only thing that changes the image, and it reads only the entries and the image: the same entries give the same image
/// on every node and after every restart.
public protocol StateMachine: AnyObject {
    /// Applies committed entries, in order, without gaps (also empty ones and configurations, which carry nothing for the image), and answers
    /// those who wait for them.
    /// - Returns: how many were applied. Fewer than given means that the disk refused the next (disk full): it is offered again later, and the
    ///   group's journal keeps it.
    func replay(_ entries: [LogEntry], at now: Instant) -> Int

    /// This node began or ceased to lead the group. As a leader it may serve once an entry of its term is applied, which is when this is called.
    /// Ceasing, it answers everybody who waits that the outcome is unknown.
    func roleChanged(_ role: GroupRole, at now: Instant)

    /// Captures what must become durable so that the journal may forget all entries applied so far.
    /// - Parameter mark: the last applied entry and the members in force there; stands in the checkpoint.
    /// - Returns: nil if it cannot be begun now (the machine has logged why); it is asked again later.
    func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint?

    /// The checkpoint's work has run. It is in force if `outcome.isDurable`.
    func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome)

    /// The replicated state as it is now, for a member that is behind: all of it as bytes, or, if it keeps records, all but those.
    ///
    /// The same state gives the same bytes. Members of other versions read it, so it begins with a version.
    /// - Parameter mark: the last applied entry and the members in force there. Travels beside the bytes; need not stand in them.
    func snapshot(at mark: SnapshotMark) -> ByteBuffer

    /// Records of the snapshot: whole batches from `range.lowerBound` on that do not reach beyond its end; at least one if there is any.
    /// Batches of a compacted log may be missing between them.
    func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords

    /// Another member's ``snapshot(at:)`` has come.
    /// - Parameter previous: an intake that was begun and not finished, with the records it has.
    /// - Returns: nil if the bytes cannot be decoded (the machine has logged why), or if the machine is not ready. The head is then requested again.
    func receiveSnapshot(_ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?) -> (any SnapshotIntake)?

    /// The last applied entry that is valid only for the members of its time. The Raft log is truncated through it, so a member that joins later gets a
    /// snapshot in its place.
    var snapshotOnlyThrough: LogIndex { get }

    /// Called on the leader before it adds members.
    /// - Returns: false while an entry that is valid only for the current members is not yet applied. The leader tries again later.
    func prepareToAdd(_ members: [VoterID]) -> Bool

    /// Whether this replica is known to have damaged data that is not repaired yet.
    var isDamaged: Bool { get }

    /// An intake that was saved before the node stopped; asked once, when the group is opened.
    func resumeSnapshot() -> (any SnapshotIntake)?

    /// The group is gone from this node: answers everybody who waits.
    func remove(at now: Instant)

    /// After ``remove(at:)``, once the journal has durably forgotten the group: removes its files (on the background lane).
    /// - Parameter then: called when they are gone, on any thread.
    func removeFiles(then: @escaping @Sendable () -> Void)
}

extension StateMachine {
    /// A machine without files of its own.
    public func removeFiles(then: @escaping @Sendable () -> Void) { then() }

    /// A machine whose entries are valid for any member.
    public var snapshotOnlyThrough: LogIndex { .zero }
    public func prepareToAdd(_ members: [VoterID]) -> Bool { true }

    /// A machine without records.
    public func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords { .gone }
    public var isDamaged: Bool { false }

    /// A machine that begins anew after a restart.
    public func resumeSnapshot() -> (any SnapshotIntake)? { nil }
}

public enum GroupRole: Equatable, Sendable {
    /// Leads, and an entry of this term is applied.
    case leader(term: Term)
    case follower(leader: VoterID?)
    /// Nobody can lead, since the majority is gone: this member tells readers what it knows to be committed. Partitions only.
    /// - term: the newest in which anybody led, as far as is known here. Whoever leads next does so in a later one.
    case caretaker(term: Term)

    var termAsCaretaker: Term? { if case .caretaker(let term) = self { term } else { nil } }
}

/// A checkpoint under way.
public struct Checkpoint: Sendable {
    /// Syncs files and writes the manifest. Runs on the background lane.
    public var work: @Sendable () -> CheckpointOutcome

    public init(work: @escaping @Sendable () -> CheckpointOutcome) { self.work = work }
}

/// How a checkpoint's work went.
public struct CheckpointOutcome: Sendable {
    /// The journal may forget what it covers.
    public var isDurable: Bool
    /// After a failed sync the node stops; another failure leaves the old checkpoint in force, or (if durable all the same) files to be removed.
    public var failure: DiskError?
    /// After a failure: the disk may hold the old or the new. The node stops, since only a start tells.
    public var isUndecided = false
    /// For the machine alone.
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
