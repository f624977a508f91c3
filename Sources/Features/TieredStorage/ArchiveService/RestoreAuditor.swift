import ArchiveFormat
import ArchiveRestore
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import TieredStorage

/// Checks on the controller that a restore could read the archive. Runs on the home core.
///
/// Uploads use no listing and read little, so they succeed in a store from which nothing can be restored. The audit therefore runs a
/// restore's own first steps: it reads the owner, the recovery points and the cluster manifest, and lists the records and the offset files.
final class RestoreAuditor: CoreService {
    /// The wait before a controller's first audit, and after one that has failed.
    private static let pause: Duration = .seconds(60)
    /// Several attempts, because a new owner needs time for its first manifest.
    private static let failuresTolerated = 5
    private static let subject = JobSubject.named("a restore from the archive")

    private let context: CoreContext
    private let store: OwnedArchive
    private let watch: JobWatch
    /// nil unless this node is the controller of a cluster that owns the archive.
    private var due: Instant?
    private var isRunning = false
    private var lastFailure: String?

    init(_ context: CoreContext, store: OwnedArchive) {
        self.context = context
        self.store = store
        let patience = min(Self.pause, context.limits.archive.auditInterval) * Self.failuresTolerated
        watch = context.environment.watch(.archiveUpkeep, patience: patience) { subject, cause in
            NodeProblem(
                .archiveNotRestorable, "\(subject) would fail" + (cause.map { ": \($0)" } ?? ""),
                remedy: "remove that cause, and check with `martlet archive verify`; if the cluster manifest is lost, restart this node")
        }
    }

    private var auditInterval: Duration { context.limits.archive.auditInterval }

    func turn(at now: Instant) -> Instant? {
        // ``ArchiveOwnerWatch`` reports an archive that the cluster does not own.
        guard context.gateway.controller?.isLeading == true, case .owned = store.standing else {
            if due.take() != nil { note(failure: nil) }
            return nil
        }
        let next = due ?? now + min(Self.pause, auditInterval)
        due = next
        guard !isRunning else { return nil }
        guard now >= next else { return next }
        audit()
        return nil
    }

    private func audit() {
        let store = store.base
        isRunning = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> String? in
            do {
                let inventory = try ArchiveInventory(reading: store, keepsListing: false)
                // ``OffsetExporter`` repairs lost files and indexes, and reports them.
                _ = try ArchivedOffsets.findFiles(of: inventory, in: store)
                return inventory.manifestLoss
            } catch {
                return "\(error)"
            }
        } done: { [weak self] (failure: String?) in
            guard let self else { return }
            isRunning = false
            guard due != nil else { return }
            due = context.environment.clock.now + (failure == nil ? auditInterval : min(Self.pause, auditInterval))
            note(failure: failure)
            context.wake()
        }
    }

    private func note(failure: String?) {
        if let failure, lastFailure == nil { context.environment.log(.warning, "a restore from the archive would fail: \(failure)") }
        lastFailure = failure
        watch.noteOutcome(of: Self.subject, failure: failure)
    }
}
