import ArchiveFormat
import Environment

/// Keeps a command from taking the archive away from a running cluster.
struct OwnerCheck {
    static let interval: Duration = .milliseconds(500)

    private let owner: ArchiveOwner
    private let advice: String
    private let context: RestoreContext
    private let liveness: OwnerLiveness
    private let began: Instant

    /// - Parameter advice: what to do instead of `--take-over`.
    /// - Returns: nil if the owner stopped long ago.
    /// - Throws: if the owner may be running, and watching it cannot tell.
    init?(of owner: ArchiveOwner, advice: String, _ context: RestoreContext) throws {
        let heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: context.store)
        var lastWrite: WallTime?
        if heartbeat == nil, case .intact(let body, _) = try RecoveryPoint.file(ownerEpoch: owner.epoch).read(in: context.store) {
            lastWrite = WallTime(milliseconds: try RecoveryPoint(decoding: body).takenAt)
        }
        self.owner = owner
        self.advice = advice
        self.context = context
        liveness = OwnerLiveness(heartbeat, lastWrite: lastWrite, at: context.clock.wallTime)
        began = context.clock.now
        if try isStopped(liveness.verdict(seeing: heartbeat, after: .zero)) { return nil }
        context.report(
            "checking for \(liveness.silence.components.seconds) s that the archive's owner, cluster \(owner.clusterID), has stopped")
    }

    /// Reads the heartbeat again.
    /// - Returns: false if it is too early to tell.
    /// - Throws: if the owner is running.
    func hasStopped() throws -> Bool {
        let waited = context.clock.now - began
        return try isStopped(liveness.verdict(seeing: OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: context.store), after: waited))
    }

    private func isStopped(_ verdict: OwnerLiveness.Verdict) throws -> Bool {
        guard verdict == .running || verdict == .unknowable else { return verdict == .stopped }
        let state = verdict == .running ? "is running" : "has written to it recently and may be running"
        throw ArchiveProblem(
            "nothing was changed: the archive's owner, cluster \(owner.clusterID), \(state). \(advice), "
                + "or add --take-over to end that cluster's archiving")
    }
}
