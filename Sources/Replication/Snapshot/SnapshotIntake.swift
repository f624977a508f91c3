public import NIOCore
public import Raft

/// A snapshot that a state machine is getting from another member. Made of its head by ``StateMachine/receiveSnapshot(_:_:after:)``; then its records
/// come, piece by piece; then it is put in place. Until that has happened nothing of it shows in the machine's state.
///
/// Confined to the core of its group; the ``Checkpoint``s it gives run on the background lane, one after another.
public protocol SnapshotIntake: AnyObject {
    /// Where the snapshot stands.
    var mark: SnapshotMark { get }

    /// The records that it needs next; nil once it has all (an image never needs any).
    var needs: Range<Int64>? { get }

    /// Records that begin at `needs.lowerBound`; none if there are none up to the end of `needs`. Nothing is taken if it throws.
    func take(_ records: ByteBuffer) throws(SnapshotRefused)

    /// Captures what came, to make it durable, so that ``StateMachine/resumeSnapshot()`` finds it after a restart.
    /// - Returns: nil if too little came since the last time.
    func beginSaving() -> Checkpoint?
    func finishSaving(_ outcome: CheckpointOutcome)

    /// Captures all that must become durable for the snapshot to be in force. The machine applies nothing until it is.
    /// - Throws: if it cannot be begun now; it is asked again later.
    func beginInstall() throws(SnapshotHeldUp) -> Checkpoint

    /// That is durable: the machine's state is the snapshot's from here on.
    func finishInstall(_ outcome: CheckpointOutcome)

    /// It is not wanted any more.
    /// - Returns: what removes its files; nil if it has none.
    func discard() -> Checkpoint?
}

/// Why a snapshot cannot be put in place now.
public struct SnapshotHeldUp: Error, Sendable {
    public var reason: String

    public init(_ reason: String) { self.reason = reason }
}

/// Why a piece of a snapshot was not taken.
public enum SnapshotRefused: Error, Sendable {
    case diskFull
    /// It is not what was asked for, or damaged. The text says how.
    case unusable(String)
}

extension SnapshotIntake {
    public var needs: Range<Int64>? { nil }
    public func take(_ records: ByteBuffer) throws(SnapshotRefused) {
        throw .unusable("received records for a state machine that stores none")
    }
    public func beginSaving() -> Checkpoint? { nil }
    public func finishSaving(_ outcome: CheckpointOutcome) {}
    public func discard() -> Checkpoint? { nil }
}
