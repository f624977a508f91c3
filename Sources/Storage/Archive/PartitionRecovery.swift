import Environment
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

    /// The objects that a read has not found since the last audit.
    package var missedByReads: [ArchivedName] { partition.leadership?.missedObjects ?? [] }

    package func takeMissedByReads() -> [ArchivedName] {
        defer { partition.leadership?.missedObjects = [] }
        return missedByReads
    }

    func noteMissedByRead(_ object: ArchivedName) {
        if !missedByReads.contains(object) { partition.leadership?.missedObjects.append(object) }
    }

    /// Sets what the partition's status says about missing objects; nil if none is missing.
    package func noteMissingObjects(_ text: String?) { partition.leadership?.missingObjects = text }

    package func has(_ object: ArchivedName) -> Bool { partition.image.archive.segment(holding: object.baseOffset)?.name == object }
}
