public import Environment
public import Raft

/// The intake for a state machine whose entire state is one image. The snapshot consists of its head alone.
public final class ImageIntake: SnapshotIntake {
    public let mark: SnapshotMark
    private let write: @Sendable () throws(DiskError) -> Void
    private let adopt: () -> Void

    /// - Parameters:
    ///   - write: durably replaces the state machine's checkpoint with the image. Runs on the background thread.
    ///   - adopt: makes the image the state machine's state. Runs on the core.
    public init(_ mark: SnapshotMark, write: @escaping @Sendable () throws(DiskError) -> Void, adopt: @escaping () -> Void) {
        self.mark = mark
        self.write = write
        self.adopt = adopt
    }

    public func beginInstall() throws(SnapshotHeldUp) -> Checkpoint {
        let write = write
        return Checkpoint(work: { CheckpointOutcome(write) })
    }

    public func finishInstall(_ outcome: CheckpointOutcome) { adopt() }
}
