import Environment
import RecordLog
import Replication
import Storage

/// Removes deleted records from the partition files of one core: from obsolete segments, from the start of a segment that the log start
/// offset has moved into, and from local copies of archived segments. Confined to its core.
final class SegmentEraser: CoreService {
    /// A check of all partitions that is in progress.
    private struct Check {
        var slices: SlicedPass
        let began: Instant
        /// The earliest time of the deletions that it finds.
        let since: Instant
    }

    private let context: CoreContext
    private let replication: ReplicationCore
    private let engine: EmbeddedEngine
    private let times: ErasureTimes
    private let watch: JobWatch
    private var next: Instant
    private var lookedAt: Instant
    private var check: Check?
    /// The deleted prefix of each partition that needs no more work.
    private var erased: [RaftGroupID: DeletedPrefix] = [:]
    /// Partitions whose first segment must be rewritten, and the earliest time at which their records were deleted.
    private var waiting: [RaftGroupID: Instant] = [:]
    /// Partitions that were tried since the last check. One that fails must not keep the others waiting.
    private var tried: Set<RaftGroupID> = []
    /// Waiting partitions whose failure has been logged.
    private var reported: Set<RaftGroupID> = []
    private var isRewriting = false
    private var isFirstLook = true

    init(_ context: CoreContext, at now: Instant) {
        self.context = context
        replication = context.replication
        engine = context.engine
        times = ErasureTimes(limit: context.limits.disk.erasureMax)
        watch = times.makeWatch(in: context.environment)
        next = now + times.interval
        lookedAt = now
    }

    func turn(at now: Instant) -> Instant? {
        if check == nil {
            guard now >= next else { return next }
            // The age of what a previous process deleted is unknown, so it does not wait.
            check = Check(
                slices: SlicedPass(context, at: now), began: now, since: isFirstLook ? lookedAt + (.zero - times.delay) : lookedAt)
        }
        guard var current = check.take() else { return next }
        let since = current.since
        guard current.slices.step(at: now, { visit($0, deletedSince: since) }) else {
            check = current
            return current.slices.next
        }
        endCheck(at: now)
        isFirstLook = false
        lookedAt = current.began
        next = current.began + times.interval
        return next
    }

    private func visit(_ groups: ArraySlice<RaftGroupID>, deletedSince since: Instant) {
        var withFiles: [RaftGroupID] = []
        for group in groups {
            guard let partition = engine.partition(group) else { continue }
            let prefix = partition.retention.deletedPrefix
            if erased[group] != prefix { erased[group] = nil }
            waiting[group] = prefix == erased[group] ? nil : waiting[group] ?? since
            if partition.hasFilesToRemove { withFiles.append(group) }
            if waiting[group] != nil || withFiles.last == group && partition.replica.hasFailedCheckpoint {
                watch.noteWork(on: .group(group), since: since)
            } else {
                watch.noteSuccess(of: .group(group))
            }
        }
        replication.checkpoint(withFiles, always: true)
    }

    private func endCheck(at now: Instant) {
        erased = erased.filter { engine.partition($0.key) != nil }
        waiting = waiting.filter { engine.partition($0.key) != nil }
        watch.forgetGroups { engine.partition($0) != nil }
        tried = []
        reported.formIntersection(waiting.keys)
        engine.dropDeletedCopies()
        rewriteNext(at: now)
    }

    /// Rewrites one segment at a time, the one that has waited longest first.
    private func rewriteNext(at now: Instant) {
        guard !isRewriting else { return }
        let due = waiting.filter { now - $0.value >= times.delay && !tried.contains($0.key) }
        for (group, _) in due.sorted(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
            tried.insert(group)
            let freeBytesMin = 2 * context.limits.journal.freeBytesReserve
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
            erased[group] = prefix
            waiting[group] = nil
            if engine.partition(group)?.replica.hasFailedCheckpoint != true { watch.noteSuccess(of: .group(group)) }
            if engine.partition(group)?.hasFilesToRemove == true { replication.checkpoint([group], always: true) }
        case .failure(let error):
            watch.noteFailure(of: .group(group), "\(error)")
            guard reported.insert(group).inserted else { break }
            context.environment.log(.warning, "Raft group \(group): cannot erase deleted records from its first segment: \(error)")
        }
        rewriteNext(at: context.environment.clock.now)
    }
}
