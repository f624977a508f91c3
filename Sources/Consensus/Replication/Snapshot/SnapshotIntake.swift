public import NIOCore
public import Raft

/// A snapshot that a state machine is receiving from another member. ``StateMachine/receiveSnapshot(_:_:after:)`` creates it from the head.
/// Its records then arrive piece by piece, and finally it is installed. The state machine's state does not change until then.
///
/// Confined to its group's core. The ``Checkpoint``s that it returns run on the background thread, one at a time.
public protocol SnapshotIntake: AnyObject {
    /// The snapshot's position in the log.
    var mark: SnapshotMark { get }

    /// The range of records that is still missing. Nil once all have arrived, and always for an image.
    var needs: Range<Int64>? { get }

    /// About how many bytes are still missing; nil unless installing the snapshot would free more than that.
    var bytesToFreeSpace: Int? { get }

    /// Adds records that start at `needs.lowerBound`. An empty buffer means that the rest of `needs` has none. If it throws, nothing is
    /// added.
    func take(_ records: ByteBuffer) throws(SnapshotRefused)

    /// Captures the data received so far for saving, so that ``StateMachine/resumeSnapshot()`` finds it after a restart.
    /// - Returns: nil if too little has arrived since the last save.
    func beginSaving() -> Checkpoint?
    func finishSaving(_ outcome: CheckpointOutcome)

    /// Captures everything that must be durable for the snapshot to take effect. The state machine applies nothing until then.
    /// - Throws: if the installation cannot start now. It is retried later.
    func beginInstall() throws(SnapshotHeldUp) -> Checkpoint

    /// Called when the installation is durable. The snapshot becomes the state machine's state.
    func finishInstall(_ outcome: CheckpointOutcome)

    /// Abandons the snapshot.
    /// - Returns: the work that removes its files, or nil if it has none.
    func discard() -> Checkpoint?
}

/// Why a snapshot cannot be installed now.
public struct SnapshotHeldUp: Error, Sendable {
    public var reason: String

    public init(_ reason: String) { self.reason = reason }
}

/// Why a piece of a snapshot was rejected.
public enum SnapshotRefused: Error, Sendable {
    case diskFull
    /// The piece is corrupt, or is not the requested one. The text gives the details.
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

extension SnapshotIntake {
    public var bytesToFreeSpace: Int? { nil }
}

/// Starts the intake of a decoded head, as ``StateMachine/receiveSnapshot(_:_:after:)`` does.
public struct IntakeStart {
    let run: (_ previous: (any SnapshotIntake)?) -> (any SnapshotIntake)?

    public init(_ run: @escaping (_ previous: (any SnapshotIntake)?) -> (any SnapshotIntake)?) { self.run = run }
}
