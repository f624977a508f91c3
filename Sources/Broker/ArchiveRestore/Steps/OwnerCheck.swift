import ArchiveFormat
import Environment

/// Keeps a command from taking the archive away from a running cluster.
struct OwnerCheck {
    let store: any ObjectStore
    let clock: any Environment.Clock
    let report: (String) -> Void

    /// - Parameter advice: what to do instead of `--take-over`.
    func requireStopped(_ owner: ArchiveOwner, advice: String) async throws {
        var heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: store)
        var lastWrite: WallTime?
        if heartbeat == nil, case .intact(let body, _) = try RecoveryPoint.file(ownerEpoch: owner.epoch).read(in: store) {
            lastWrite = WallTime(milliseconds: try RecoveryPoint(decoding: body).takenAt)
        }
        let (liveness, began) = (OwnerLiveness(heartbeat, lastWrite: lastWrite, at: clock.wallTime), clock.now)
        var verdict = liveness.verdict(seeing: heartbeat, after: .zero)
        if verdict == .undecided {
            report(
                "checking for \(liveness.silence.components.seconds) s that the archive's owner, cluster \(owner.clusterID), has stopped")
        }
        while verdict == .undecided {
            try await Task.sleep(for: .milliseconds(500))
            let waited = clock.now - began
            heartbeat = try OwnerHeartbeat.read(ownerEpoch: owner.epoch, in: store)
            verdict = liveness.verdict(seeing: heartbeat, after: waited)
        }
        guard verdict != .stopped else { return }
        let state = verdict == .running ? "is running" : "has written to it recently and may be running"
        throw ArchiveProblem(
            "nothing was changed: the archive's owner, cluster \(owner.clusterID), \(state). \(advice), "
                + "or add --take-over to end that cluster's archiving")
    }
}
