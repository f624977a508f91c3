import ArchiveFormat
import Environment

/// Keeps a command from taking the archive away from a running cluster.
struct OwnerCheck {
    static let interval: Duration = .milliseconds(500)
    /// Only a greater age proves anything, because two machines' clocks may differ. S3 rejects requests beyond this difference.
    private static let clockErrorMax: Duration = .seconds(900)

    /// How long an owner that has announced its stop gets to come back, as it does in a restart.
    private static let restartTimeMax: Duration = .seconds(5)

    private let owner: ArchiveOwner
    private let advice: String
    private let context: RestoreContext
    private var watch: HeartbeatWatch

    /// - Parameter advice: what to do instead of `--take-over`.
    /// - Returns: nil if the owner stopped long ago.
    /// - Throws: if the owner may be running, and watching it cannot tell.
    init?(of owner: ArchiveOwner, advice: String, _ context: RestoreContext) throws {
        let heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: context.store)
        var lastWrite = heartbeat?.writtenAt
        if heartbeat == nil, case .intact(let body, _) = try RecoveryPoint.file(ownerEpoch: owner.epoch).read(in: context.store) {
            lastWrite = WallTime(milliseconds: try RecoveryPoint(decoding: body).takenAt)
        }
        self.owner = owner
        self.advice = advice
        self.context = context
        watch = HeartbeatWatch(heartbeat, at: context.clock.now, silenceMin: Self.restartTimeMax)
        let oldest = context.clock.wallTime.milliseconds - (Self.clockErrorMax + watch.silence).milliseconds
        guard let lastWrite, lastWrite.milliseconds > oldest else { return nil }
        // Release 0.3.0 wrote no heartbeat.
        guard heartbeat != nil else { throw refusal("has written to it recently and may be running") }
        context.report(
            "checking for \(watch.silence.components.seconds) s that the archive's owner, cluster \(owner.clusterID), has stopped")
    }

    /// Reads the heartbeat again.
    /// - Returns: false if it is too early to tell.
    /// - Throws: if the owner is running.
    mutating func hasStopped() throws -> Bool {
        let heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: context.store)
        watch.see(heartbeat, at: context.clock.now)
        // A command can be repeated, so it need not wait for a second change.
        guard watch.changes == 0 else { throw refusal("is running") }
        return watch.hasOwnerStopped
    }

    private func refusal(_ state: String) -> ArchiveProblem {
        ArchiveProblem(
            "nothing was changed: the archive's owner, cluster \(owner.clusterID), \(state). \(advice), "
                + "or add --take-over to end that cluster's archiving")
    }
}
