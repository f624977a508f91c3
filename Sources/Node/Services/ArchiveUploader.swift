import ClusterMetadata
import Environment
import RecordLog
import Storage

/// Uploads the segments of the partitions that this core leads to tiered storage, and removes the objects of deleted partitions.
///
/// It uploads a few objects at a time, and begins with the partition that has waited longest.
final class ArchiveUploader: CoreService {
    /// The removal of the first of ``deleted``.
    private enum Removal {
        case allowed(from: Instant)
        case running
    }

    private static let interval: Duration = .seconds(1)
    /// The wait after a failed attempt to remove objects.
    private static let removalBackoff: Duration = .seconds(60)

    private let context: CoreContext
    private let features: PartitionFeatures
    private var next = Instant.origin
    /// A report visits every object of every partition, so it is not repeated after each upload.
    private var nextReport = Instant.origin
    private var uploadCount = 0
    /// Deleted partitions whose objects are still in the archive.
    private var deleted: [ArchivePlace] = []
    private var removal = Removal.allowed(from: .origin)

    init(_ context: CoreContext, features: PartitionFeatures) {
        self.context = context
        self.features = features
    }

    func turn(at now: Instant) -> Instant? {
        guard features.usesArchive || !deleted.isEmpty else { return nil }
        guard now >= next else { return next }
        next = now + Self.interval
        let archived = context.engine.archived
        features.usesArchive = !archived.isEmpty
        if now >= nextReport || archived.isEmpty {
            nextReport = next
            report(archived)
        }
        guard let store = context.environment.archive else { return next }
        removeNextDeleted(from: store, at: now)
        startUploads(of: archived, to: store, at: now)
        return next
    }

    /// Schedules the removal of a deleted partition's objects. Every replica does this, because any node may fail before it has finished.
    func removeObjects(of partition: Partition) {
        if partition.hasArchive { deleted.append(partition.settings.place) }
    }

    private func report(_ partitions: [Partition]) {
        let reports = partitions.filter(\.isLeading).compactMap { partition in
            partition.archiveReport.map { (topic: partition.settings.place.topic, report: $0) }
        }
        context.node.gateway.archive.note(reports, ofCore: context.index)
    }

    private func startUploads(of partitions: [Partition], to store: any ObjectStore, at now: Instant) {
        var due = partitions.compactMap { partition in partition.archiver?.urgency(at: now).map { (partition, $0) } }
        due.sort { ($1.1, $0.0.group) < ($0.1, $1.0.group) }
        for (partition, _) in due.prefix(max(0, context.node.configuration.limits.archive.uploadsMax - uploadCount)) {
            guard let archiver = partition.archiver else { continue }
            uploadCount += 1
            archiver.runNextJob(in: store) { [weak self] in self?.finishUpload() }
        }
    }

    private func finishUpload() {
        uploadCount -= 1
        // The last partition may have left the archive, and failed to remove its objects.
        features.usesArchive = true
        next = context.environment.clock.now
        context.wake()
    }

    private func removeNextDeleted(from store: any ObjectStore, at now: Instant) {
        guard case .allowed(let start) = removal, now >= start, let place = deleted.first else { return }
        removal = .running
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ in
            PartitionArchiver.removeObjects(of: place, from: store) { _ in true }
        } done: { [weak self] failure in
            guard let self else { return }
            if let failure {
                context.environment.log(
                    .warning, "cannot remove \(place.prefix) of a deleted topic from the archive, will retry: \(failure)")
                removal = .allowed(from: context.environment.clock.now + Self.removalBackoff)
            } else {
                deleted.removeFirst()
                (removal, next) = (.allowed(from: .origin), .origin)
                context.wake()
            }
        }
    }
}
