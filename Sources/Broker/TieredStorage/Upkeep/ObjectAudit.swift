package import Environment
package import RecordLog

/// What a partition's leader contributes to recovery points, and to the search for missing objects.
package struct PartitionRecovery {
    let partition: PartitionState

    /// nil unless this replica leads and serves.
    package var ends: (highWatermark: Int64, stableOffset: Int64)? {
        partition.isLeading && !partition.isToBeRestored ? (partition.highWatermark, partition.lastStableOffset) : nil
    }

    /// Records that a recovery point with this last stable offset is in the archive.
    package func notePublished(stableOffset: Int64) {
        guard let leadership = partition.leadership else { return }
        leadership.recoveryStableOffset = max(leadership.recoveryStableOffset, stableOffset)
    }

    /// The archive may be compacted only below this offset. A restore drops or aborts the transactions from there on, so their records
    /// must not have replaced any.
    var compactionLimit: Int64 {
        guard partition.usesManifest, partition.uploadsRecords, partition.mutant != .compactionPassesRecoveryPoint,
            partition.image.producers.states.contains(where: { $0.outcomes > 0 || $0.transactionStart != nil })
        else { return .max }
        return partition.leadership?.recoveryStableOffset ?? 0
    }

    /// The objects that must exist; empty if the partition only reads those of another topic, whose owner may delete them.
    package var objects: [ArchivedName] { partition.mayChangeArchive ? partition.image.archive.segments.map(\.name) : [] }

    /// When the last audit ended, and whether it reached the store. The first call of a leadership counts as one that did not.
    package func lastAudit(at now: Instant) -> (at: Instant, isComplete: Bool) {
        let last = partition.leadership?.lastAudit ?? (now, false)
        partition.leadership?.lastAudit = last
        return last
    }

    /// The refiller is about to upload absent objects again, so an audit would report them too early.
    package var isRefilling: Bool { partition.leadership?.archiveCheck == .refilling }

    package var hasAbsentObjects: Bool { partition.leadership?.absentObjects.isEmpty == false }

    /// Whether a read has missed an object since the last audit.
    package var hasMissedReads: Bool { partition.leadership?.missedObjects.isEmpty == false }

    /// The objects that an audit must request by name, even if the store lists them.
    package func takeSuspects() -> Set<ArchivedName> {
        defer { partition.leadership?.missedObjects = [] }
        return Set(partition.leadership.map { $0.missedObjects + $0.absentObjects } ?? [])
    }

    /// - Parameter absent: nil if the audit could not reach the store.
    package func noteAudit(absent: [ArchivedName]?, at now: Instant) {
        partition.leadership?.lastAudit = (now, absent != nil)
        if let absent { partition.leadership?.absentObjects = absent }
        if absent?.isEmpty == true { partition.leadership?.missingObjects = nil }
    }

    func noteMissedByRead(_ object: ArchivedName) {
        if partition.leadership?.missedObjects.contains(object) == false { partition.leadership?.missedObjects.append(object) }
    }

    /// Brings the partition's status up to date with its absent objects.
    /// - Returns: what it says about them; nil if there is none.
    package func reportAbsentObjects() -> String? {
        guard let leadership = partition.leadership else { return nil }
        // Retention or compaction may have removed an object since.
        leadership.absentObjects.removeAll { partition.image.archive.segment(holding: $0.baseOffset)?.name != $0 }
        leadership.missingObjects = leadership.absentObjects.first.map { first in
            "\(partition.name) lacks \(leadership.absentObjects.count) of its archived objects, beginning with "
                + partition.settings.place.name(of: first)
        }
        return leadership.missingObjects
    }
}
