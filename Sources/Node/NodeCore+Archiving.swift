import ClusterMetadata
import Environment
import RecordLog
import Storage

// What the partitions that this core leads send to the archive, a few objects at a time, and first what waits the longest.

struct ArchivingSchedule {
    /// Whether any partition here has to do with the archive.
    var isNeeded = false
    var next = Instant.origin
    /// Reports go through all objects of all partitions, so they are not made after each one that is sent.
    var nextReport = Instant.origin
    /// Objects on their way.
    var busy = 0
    /// Deleted partitions, whose objects go, too.
    var discarded: [ArchivePlace] = []
    var pausedUntil = Instant.origin

    static let interval: Duration = .seconds(1)
    /// After an attempt to remove objects that failed.
    static let pause: Duration = .seconds(60)
}

extension NodeCore {
    /// - Returns: when it is to be looked at next; nil: nothing is archived here.
    func archiveLogs(at now: Instant) -> Instant? {
        guard archiving.isNeeded || !archiving.discarded.isEmpty else { return nil }
        guard now >= archiving.next else { return archiving.next }
        archiving.next = now + ArchivingSchedule.interval
        let archived = engine.archived
        archiving.isNeeded = !archived.isEmpty
        if now >= archiving.nextReport || archived.isEmpty {
            archiving.nextReport = archiving.next
            let reports = archived.filter(\.isLeading).compactMap { partition in
                partition.archiveReport.map { (topic: partition.settings.place.topic, report: $0) }
            }
            node.gateway.archive.note(reports, ofCore: index)
        }
        guard let store = node.environment.archive else { return archiving.next }
        discardArchives(from: store, at: now)
        var due = archived.compactMap { partition in partition.archivingUrgency(at: now).map { (partition, $0) } }
        due.sort { ($1.1, $0.0.group) < ($0.1, $1.0.group) }
        for (partition, _) in due.prefix(max(0, node.configuration.limits.archive.uploadsMax - archiving.busy)) {
            archiving.busy += 1
            partition.archive(in: store) { [weak self] in
                guard let self else { return }
                archiving.busy -= 1
                // The last partition may have left the archive, and failed to remove its objects.
                archiving.isNeeded = true
                archiving.next = node.environment.clock.now
                node.environment.cores.wake(core: index)
            }
        }
        return archiving.next
    }

    /// The topic was deleted: each node that has a replica removes what the archive holds of it, since any of them may be gone before it is done.
    func discardArchive(of group: RaftGroupID) {
        guard let partition = engine.partition(group), partition.hasArchive else { return }
        archiving.discarded.append(partition.settings.place)
    }

    private func discardArchives(from store: any ObjectStore, at now: Instant) {
        guard now >= archiving.pausedUntil, let place = archiving.discarded.first else { return }
        archiving.pausedUntil = .distantFuture
        gateway.runtime.runOnLane(node.environment.archivingLane) { _ in
            Partition.remove(place, from: store) { _ in true }
        } done: { [weak self] failure in
            guard let self else { return }
            if let failure {
                node.environment.log(.warning, "cannot remove \(place.prefix) of a deleted topic from the archive, will retry: \(failure)")
                archiving.pausedUntil = node.environment.clock.now + ArchivingSchedule.pause
            } else {
                archiving.discarded.removeFirst()
                (archiving.pausedUntil, archiving.next) = (.origin, .origin)
                node.environment.cores.wake(core: index)
            }
        }
    }
}
