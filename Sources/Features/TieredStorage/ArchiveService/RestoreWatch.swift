import ClusterMetadata
import Environment
import Gateway
import Node
import RecordLog

/// Reports a `PendingRestore`, and whether this node can use its archive. Runs on the home core.
///
/// The restore waits for every node's report before it takes the archive over or creates a topic.
final class RestoreWatch: CoreService {
    private static let retryPause: Duration = .seconds(1)

    private let context: CoreContext
    private var restore: PendingRestore?
    private var hasMetadataChanged = true
    /// nil unless a check of the archive is waiting to begin.
    private var due: Instant?

    init(_ context: CoreContext) { self.context = context }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { hasMetadataChanged = true }

    func turn(at now: Instant) -> Instant? {
        if hasMetadataChanged, case let current = PendingRestore(in: context.gateway.metadata), current != restore {
            restore = current
            due = current == nil ? nil : now
            report(isPending: false, obstacle: nil)
        }
        hasMetadataChanged = false
        guard let restore, let due, now >= due else { return due }
        self.due = nil
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { environment -> PendingRestore.Obstacle? in
            guard let store = environment.archive else { return PendingRestore.Obstacle("it has no `archive` setting") }
            return restore.obstacle(in: store)
        } done: { [weak self] (obstacle: PendingRestore.Obstacle?) in
            guard let self, self.restore == restore else { return }
            report(isPending: true, obstacle: obstacle)
            if obstacle != nil { self.due = context.environment.clock.now + Self.retryPause }
            context.wake()
        }
        return nil
    }

    private func report(isPending: Bool, obstacle: PendingRestore.Obstacle?) {
        // The obstacle comes first, so that the restore never sees the report without it.
        let unusable = obstacle.map {
            NodeProblem(
                .archiveMisplaced, "it cannot use the archive that is being restored: \($0.cause)",
                remedy: $0.isUnavailable
                    ? "check that the node can reach the object store, and run `martlet archive restore` again"
                    : "correct the node's archive settings or credentials, and run `martlet archive restore` again")
        }
        context.problems.set("restored archive", unusable)
        let pending = NodeProblem(
            .restoreIncomplete, "a restore from the archive has not finished, so consumers of its topics wait for their offsets",
            remedy: "if it was interrupted, run the same `martlet archive restore` again; to let consumers start without their offsets, "
                + "run `martlet cluster configure --delete \(BrokerConfigs.archiveRestore.name)`")
        context.problems.set("restore", isPending ? pending : nil)
    }
}
