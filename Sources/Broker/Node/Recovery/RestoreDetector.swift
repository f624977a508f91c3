package import Environment
import Synchronization

/// Notices that the data directory is a copy, and writes the ``RestoreNotice`` unless a peer knows the node's history. Thread-safe.
///
/// The ``DirectoryFingerprint`` is renewed last, so a node that crashes before it has acted notices the copy again.
package final class RestoreDetector: Sendable {
    private enum Phase: Equatable {
        case original
        case awaitingConfirmation
        /// The notice is in effect, but is not on disk yet.
        case unsavedRestore(WallTime)
    }

    private struct State {
        var phase: Phase
        var restoredAt: WallTime?
        /// When the fingerprint was last due, and where the journal ended then.
        var renewal: (at: Instant, flush: UInt64)
        var hasFailed = false
    }

    /// A backup of a running node that is younger than this may be unpacked over the node's files unnoticed, if the node was killed.
    private static let renewalInterval: Duration = .seconds(60)
    private static let subject = JobSubject.named("the fingerprint of the data directory")

    private let history: NodeHistory
    private let environment: any NodeEnvironment
    private let watch: JobWatch
    /// Whether the operator has written a notice since the last start.
    private let isDeclared: Bool
    private let state: Mutex<State>
    /// Held during a write.
    private let writer = Mutex(())

    /// Call it before the ledger has the current start. Blocks, and writes nothing.
    init(restoredAt: WallTime?, history: NodeHistory, environment: any NodeEnvironment) {
        self.history = history
        self.environment = environment
        watch = environment.watchStateFile()
        isDeclared = UInt64(clamping: restoredAt?.milliseconds ?? 0) > history.ledger.current.starts.last?.run ?? 0
        let phase: Phase = DirectoryFingerprint.showsCopy(in: environment) ? .awaitingConfirmation : .original
        state = Mutex(State(phase: phase, restoredAt: restoredAt, renewal: (environment.clock.now, 0)))
    }

    /// When the data directory was last restored; nil if it never was.
    package var restoredAt: WallTime? { state.withLock { $0.restoredAt } }

    /// Whether the directory is a copy, and it is still open whether a peer knows its history. ``HistoryExchange`` finds that out.
    package var awaitsConfirmation: Bool { state.withLock { $0.phase == .awaitingConfirmation } }

    /// Call it when the journal is open, and before any replica is. Blocks.
    func start() {
        if awaitsConfirmation, history.mayHaveWitnesses, !isDeclared {
            return environment.log(.info, "the data directory is a copy: this node waits for another node to check its history")
        }
        if awaitsConfirmation { _ = assumeRestore() }
        renewFingerprint()
    }

    /// The peer remembers this node's history, so the usual check of its report finds any loss.
    func noteWitness(_ peer: NodeID) {
        environment.log(.info, "node \(peer) knows the history of this node, so the copied data directory is checked against it")
        state.withLock { $0.phase = .original }
        environment.backgroundLane.run { [self] in renewFingerprint() }
    }

    /// Puts a notice into effect. ``renewFingerprint()`` then saves it.
    /// - Returns: the time of the notice.
    func assumeRestore() -> WallTime {
        environment.log(
            .warning,
            "the data directory is a copy, and no other node confirms that it is the latest. It may be a backup, so this node fences "
                + "the transactional producers, raises the leader epochs and skips schema ids. No data is discarded")
        let run = history.ledger.update { ledger in
            // These memories are as old as the copy. They must not confirm a peer that starts later from its own backup.
            ledger.forgetPeers { _ in true }
            return ledger.starts.last?.run ?? 0
        }
        // The run is the time of this start. The next start would take a later time for a notice from the operator.
        let time = WallTime(milliseconds: Int64(clamping: run))
        state.withLock { state in
            state.phase = .unsavedRestore(time)
            state.restoredAt = time
        }
        return time
    }

    /// Makes a backup from before the latest writes differ from the files that it may overwrite. Blocks.
    func renewFingerprintIfDue(flush: UInt64) {
        let now = environment.clock.now
        let isDue = state.withLock { state in
            guard flush != state.renewal.flush || state.hasFailed, now - state.renewal.at >= Self.renewalInterval else { return false }
            state.renewal = (now, flush)
            return true
        }
        if isDue { renewFingerprint() }
    }

    /// Blocks. A node must run on a full disk, so a failure leaves the previous fingerprint until the next call.
    func renewFingerprint() {
        do throws(DiskError) {
            try writer.withLock { _ throws(DiskError) in try save() }
            state.withLock { $0.hasFailed = false }
            watch.noteSuccess(of: Self.subject)
        } catch {
            guard error.kind != .syncFailed else { return environment.crash(error.description) }
            state.withLock { $0.hasFailed = true }
            watch.noteOutcome(of: Self.subject, diskError: error)
            environment.log(.warning, "cannot renew the file `\(DirectoryFingerprint.path)`, and will retry: \(error)")
        }
    }

    private func save() throws(DiskError) {
        switch state.withLock({ $0.phase }) {
        case .awaitingConfirmation: return
        case .unsavedRestore(let time):
            try history.ledger.save()
            try RestoreNotice.write(at: time, to: environment.disk)
            state.withLock { $0.phase = .original }
        case .original: break
        }
        try DirectoryFingerprint.renew(on: environment.disk)
    }
}
