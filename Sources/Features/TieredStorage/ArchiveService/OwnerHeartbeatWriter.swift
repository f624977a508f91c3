import Node
import TieredStorage
import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Replication

/// Writes the `OwnerHeartbeat` while this node is the controller of the archive's owner. Runs on the home core.
final class OwnerHeartbeatWriter: CoreService {
    private static let subject = JobSubject.named("the owner's heartbeat")

    private let context: CoreContext
    private let watch: JobWatch
    private let store: OwnedArchive
    private let interval: Duration
    /// nil while a write is running.
    private var due: Instant?
    private var failures = 0

    init(_ context: CoreContext, store: OwnedArchive) {
        self.context = context
        self.store = store
        interval = context.limits.archive.heartbeatInterval
        // Five more attempts.
        watch = context.environment.watchArchiveUpkeep(patience: interval * 5 / 4)
        // A cluster that was started from a backup needs a moment to find that out, and should write nothing until then.
        due = context.hadEarlierLife ? context.environment.clock.now + interval : .origin
    }

    func turn(at now: Instant) -> Instant? {
        guard let due, now >= due else { return due }
        guard context.gateway.controller?.isLeading == true, context.replication.featureLevel >= .restoreInProgress,
            case .owned(let epoch) = store.standing
        else {
            note(failure: nil)
            self.due = now + .milliseconds(250)
            return self.due
        }
        self.due = nil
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

    private func note(failure: ObjectStoreError?) {
        guard failure != nil || failures > 0 else { return }
        failures = failure == nil ? 0 : failures + 1
        let text = failure.map { "cannot write the archive's heartbeat, so a restore would not notice that this cluster is running: \($0)" }
        if let text, failures == 1 { context.environment.log(.warning, text) }
        watch.noteOutcome(of: Self.subject, failure: text)
    }
}
