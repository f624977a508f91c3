import ArchiveFormat
import Environment
import Gateway
import Node
import Storage
import TieredStorage

/// Checks that the objects of the partitions that this core leads are still in the store, and reports those that are not.
///
/// It checks one partition at a time: soon after it has become its leader, then at the audit interval, and at once when a read has missed
/// an object. It lists the partition's objects, and requests by name only those that the listing lacks. Each partition keeps its own
/// results for as long as it is led here.
final class ArchiveAuditor: CoreService {
    private static let interval: Duration = .seconds(1)
    /// The wait before a leader's first audit, and after one that could not reach the store.
    private static let firstPause: Duration = .seconds(60)
    /// The wait between audits while objects are missing.
    private static let missingPause: Duration = .seconds(10)
    /// How many of the following partitions an audit considers when it ends. The others wait for the next turn.
    private static let lookAhead = 100

    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let features: PartitionFeatures
    private var next = Instant.origin
    private var isRunning = false
    private var reported: String?

    init(_ context: CoreContext, status: ArchiveStanding, features: PartitionFeatures) {
        self.context = context
        self.status = status
        watch = context.environment.watchArchiveUpkeep(patience: Self.firstPause * 5)
        self.features = features
    }

    private var auditInterval: Duration { context.limits.archive.auditInterval }

    func turn(at now: Instant) -> Instant? {
        guard features.usesArchive || reported != nil || !watch.failedGroups.isEmpty, let store = status.store else { return nil }
        guard now >= next else { return next }
        next = now + Self.interval
        // In an archive that the cluster does not own, objects are expected to go, and ``ArchiveOwnerWatch`` has the remedy.
        let isBarred = store.standing.isBarred
        let wanted = context.engine.partitions {
            $0.usesArchive && !isBarred && (isDue($0, at: now) || $0.leadingArchiver?.audit.hasAbsentObjects == true)
        }
        report(wanted)
        watch.forgetGroups { !isBarred && context.engine.partition($0).map { $0.usesArchive && $0.isLeading } == true }
        startNext(of: wanted[...], in: store.base)
        return next
    }

    private func isDue(_ partition: Partition, at now: Instant) -> Bool {
        guard let archiver = partition.leadingArchiver, !archiver.isRefilling else { return false }
        let audit = archiver.audit
        let last = audit.lastAudit(at: now)
        let pause = audit.hasAbsentObjects && last.isComplete ? Self.missingPause : last.isComplete ? auditInterval : Self.firstPause
        return audit.hasMissedReads || now - last.at >= min(pause, auditInterval)
    }

    /// Audits the partitions that are due, one after another.
    private func startNext(of partitions: ArraySlice<Partition>, in store: any ObjectStore) {
        let now = context.environment.clock.now
        let rest = partitions.drop { !isDue($0, at: now) }
        guard !isRunning, let partition = rest.first, let audit = partition.leadingArchiver?.audit else { return }
        let group = partition.group
        let place = partition.settings.place
        let objects = audit.objects
        let suspects = audit.takeSuspects()
        let later = rest.dropFirst().prefix(Self.lookAhead).map(\.group)
        isRunning = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> Result<[ArchivedName], any Error> in
            Result {
                // A listing may also show an object that is gone.
                let listed = objects.isEmpty ? [] : Set(try place.listObjects(in: store)).subtracting(suspects)
                return try place.findMissing(among: objects.objects().map(\.name).filter { !listed.contains($0) }, in: store)
            }
        } done: { [weak self] result in
            guard let self else { return }
            isRunning = false
            note(result, of: group, place)
            startNext(of: later.compactMap { self.context.engine.partition($0) }[...], in: store)
        }
    }

    private func note(_ result: Result<[ArchivedName], any Error>, of group: RaftGroupID, _ place: ArchivePlace) {
        let now = context.environment.clock.now
        let audit = context.engine.partition(group)?.leadingArchiver?.audit
        switch result {
        case .success(let missing):
            watch.noteSuccess(of: .group(group))
            audit?.noteAudit(absent: missing, at: now)
        case .failure(let error):
            let text = "cannot check that the objects under \(place.prefix) exist: \(error)"
            context.environment.log(.warning, text)
            watch.noteFailure(of: .group(group), text)
            audit?.noteAudit(absent: nil, at: now)
        }
    }

    private func report(_ partitions: [Partition]) {
        let texts = partitions.compactMap { $0.leadingArchiver?.audit.reportAbsentObjects() }
        let text = texts.first.map { $0 + (texts.count > 1 ? ", and \(texts.count - 1) more partitions lack objects" : "") }
        guard text != reported else { return }
        reported = text
        if let text { context.environment.log(.error, text) }
        let remedy = "run `martlet archive verify`, and put the objects back or delete the records up to the end of the gap"
        context.problems.set("archive objects \(context.index)", text.map { NodeProblem(.archiveIncomplete, $0, remedy: remedy) })
    }
}
