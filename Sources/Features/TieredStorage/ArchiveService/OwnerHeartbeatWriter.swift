import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import TieredStorage

/// Writes the `OwnerHeartbeat` while this node is the controller of the archive's owner. Runs on the home core.
final class OwnerHeartbeatWriter: CoreService {
    private static let subject = JobSubject.named("the owner's heartbeat")

    private let context: CoreContext
    private let watch: JobWatch
    private let store: OwnedArchive
    private let interval: Duration
    /// nil while a write is running.
    private var due: Instant? = .origin
    private var failures = 0
    /// The owner epoch of the latest attempt.
    private var ownerEpoch: UInt32?

    init(_ context: CoreContext, store: OwnedArchive) {
        self.context = context
        self.store = store
        interval = context.limits.archive.heartbeatInterval
        // Five more attempts.
        watch = context.environment.watchArchiveUpkeep(patience: interval * 5 / 4)
    }

    func turn(at now: Instant) -> Instant? {
        guard let due, now >= due || isNewEpoch else { return due }
        guard context.gateway.controller?.isLeading == true, case .owned(let epoch) = store.standing else {
            note(failure: nil)
            ownerEpoch = nil
            self.due = now + .milliseconds(250)
            return self.due
        }
        self.due = nil
        ownerEpoch = epoch
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { [store, interval] environment -> ObjectStoreError? in
            do throws(ObjectStoreError) {
                try OwnerHeartbeat(writtenAt: environment.clock.wallTime, interval: interval).write(ownerEpoch: epoch, to: store)
                return nil
            } catch {
                return error
            }
        } done: { [weak self] (failure: ObjectStoreError?) in
            guard let self else { return }
            note(failure: failure)
            self.due = now + (failure == nil ? interval : interval / 4)
            context.wake()
        }
        return nil
    }

    /// A copy of the cluster does not wait in an owner epoch without a heartbeat.
    private var isNewEpoch: Bool { ownerEpoch.map { store.standing != .owned(epoch: $0) } ?? false }

    private func note(failure: ObjectStoreError?) {
        guard failure != nil || failures > 0 else { return }
        failures = failure == nil ? 0 : failures + 1
        let text = failure.map { "cannot write the archive's heartbeat, so a restore or a copy would not notice this cluster: \($0)" }
        if let text, failures == 1 { context.environment.log(.warning, text) }
        watch.noteOutcome(of: Self.subject, failure: text)
    }
}
