import Environment
import RecordLog
import Replication
import Storage

/// Removes deleted records from the partition files of one core: from obsolete segments, from the start of a segment that the log start
/// offset has moved into, and from local copies of archived segments. Confined to its core.
final class SegmentEraser: CoreService {
    private let node: Node
    private let replication: ReplicationCore
    private let engine: EmbeddedEngine
    private let times: ErasureTimes
    private var next: Instant
    private var lookedAt: Instant
    /// The deleted prefix of each partition that needs no more work.
    private var erased: [RaftGroupID: DeletedPrefix] = [:]
    /// Partitions whose first segment must be rewritten, and the earliest time at which their records were deleted.
    private var waiting: [RaftGroupID: Instant] = [:]
    /// The same for partitions whose obsolete files cannot be removed.
    private var failing: [RaftGroupID: Instant] = [:]
    /// Partitions that were tried since the last check. One that fails must not keep the others waiting.
    private var tried: Set<RaftGroupID> = []
    /// Waiting partitions whose failure has been logged.
    private var reported: Set<RaftGroupID> = []
    private var isRewriting = false
    private var isFirstLook = true
    private var isOverdue = false

    init(_ context: CoreContext, at now: Instant) {
        (node, replication, engine) = (context.node, context.replication, context.engine)
        times = ErasureTimes(limit: node.configuration.limits.disk.erasureMax)
        (next, lookedAt) = (now + times.interval, now)
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return next }
        // The age of what a previous process deleted is unknown, so it does not wait.
        let since = isFirstLook ? lookedAt + (.zero - times.delay) : lookedAt
        let partitions = engine.all
        var (stillErased, stillWaiting, stillFailing) = ([RaftGroupID: DeletedPrefix](), [RaftGroupID: Instant](), [RaftGroupID: Instant]())
        for partition in partitions {
            let group = partition.group
            if let prefix = partition.retention.deletedPrefix {
                if erased[group] == prefix { stillErased[group] = prefix } else { stillWaiting[group] = waiting[group] ?? since }
            }
            if partition.hasFilesToRemove, partition.replica.hasFailedCheckpoint { stillFailing[group] = failing[group] ?? since }
        }
        (erased, waiting, failing, tried) = (stillErased, stillWaiting, stillFailing, [])
        reported.formIntersection(waiting.keys)
        replication.checkpoint(partitions.filter(\.hasFilesToRemove).map(\.group), always: true)
        engine.dropDeletedCopies()
        rewriteNext(at: now)
        noteOverdue([waiting, failing].contains { $0.values.contains { now - $0 > times.limit } })
        (isFirstLook, lookedAt, next) = (false, now, now + times.interval)
        return next
    }

    /// Rewrites one segment at a time, the one that has waited longest first.
    private func rewriteNext(at now: Instant) {
        guard !isRewriting else { return }
        let due = waiting.filter { now - $0.value >= times.delay && !tried.contains($0.key) }
        for (group, _) in due.sorted(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
            tried.insert(group)
            let freeBytesMin = 2 * node.configuration.limits.journal.freeBytesReserve
            isRewriting =
                engine.partition(group)?.retention.eraseDeletedPrefix(freeBytesMin: freeBytesMin) { [weak self] in self?.finish(group, $0) }
                ?? false
            if isRewriting { return }
        }
    }

    private func finish(_ group: RaftGroupID, _ result: Result<DeletedPrefix?, RecordLogError>) {
        isRewriting = false
        switch result {
        case .success(let prefix):
            (erased[group], waiting[group]) = (prefix, nil)
            if engine.partition(group)?.hasFilesToRemove == true { replication.checkpoint([group], always: true) }
        case .failure(let error):
            guard reported.insert(group).inserted else { break }
            node.environment.log(.warning, "Raft group \(group): cannot erase deleted records from its first segment: \(error)")
        }
        rewriteNext(at: node.environment.clock.now)
    }

    private func noteOverdue(_ isOverdue: Bool) {
        guard isOverdue != self.isOverdue else { return }
        self.isOverdue = isOverdue
        let problem = isOverdue ? times.problem("segment files") : nil
        node.problems.set("erasure of segments on core \(replication.index)", problem)
        node.environment.log(isOverdue ? .warning : .info, problem?.text ?? "the erasure of segment files has caught up")
    }
}
