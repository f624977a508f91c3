package import Environment
package import Storage

extension PartitionState {
    package var archive: PartitionArchive { section(PartitionArchive.self) }

    /// - Returns: nil if a page of the list cannot be read. That is reported.
    func lookUp<Found>(_ find: (PartitionArchive) throws -> Found) -> Found? {
        do {
            return try find(archive)
        } catch {
            noteUnreadablePage(error)
            return nil
        }
    }

    /// The first offset that is not archived yet.
    var archiveEnd: Int64 { archivedOffsets?.upperBound ?? logStart }
    var uploadsRecords: Bool { settings.archive?.takesRecords ?? false }

    /// Whether the partition has objects in the archive, or will have.
    var hasArchive: Bool { settings.isArchived || archivedOffsets != nil || leadingArchiver?.mayHaveLeftovers == true }

    /// A leader that has archived objects always has one.
    var leadingArchiver: PartitionArchiver? { leaderAttachment.flatMap { $0 as? PartitionArchiver } }

    /// nil while no records wait for the archive.
    var unarchived: UnarchivedRecords? { attachments[.archive] as? UnarchivedRecords }
}

/// Since when records have been waiting for the archive. Followers note that too, so a new leader knows the age of the backlog.
final class UnarchivedRecords {
    var times = BacklogTimes()
}

extension Partition {
    /// Created when it is first needed; nil if the partition does not use tiered storage.
    package var archiver: PartitionArchiver? {
        if roleAttachment == nil, state.hasArchive, let log = state.logArchive as? ArchivedLog {
            roleAttachment = PartitionArchiver(ArchiveSource(state, aborts: abortIndexer), store: log.store)
        }
        return roleAttachment as? PartitionArchiver
    }

    /// As ``archiver``, but also nil unless this replica leads.
    package var leadingArchiver: PartitionArchiver? { isLeading ? archiver : nil }

    /// nil if the partition does not use tiered storage.
    package var archiveReport: ArchiveReport? { state.hasArchive ? archiver?.report : nil }

    /// Notes since when records have been waiting for the archive. Call it on every replica, once a second.
    package func noteUnarchived(at now: Instant) {
        let end = state.leadingArchiver?.manifestEnd ?? state.archiveEnd
        let waiting = end < highWatermark && state.uploadsRecords ? state.unarchived ?? UnarchivedRecords() : nil
        waiting?.times.note(end: highWatermark, copiedEnd: end, at: now)
        if waiting != nil || !state.attachments.isEmpty { state.attachments[.archive] = waiting }
    }
}

extension EmbeddedEngine {
    /// The partitions that use tiered storage, sorted by Raft group id.
    package var archived: [Partition] { partitions(where: \.state.hasArchive) }
}
