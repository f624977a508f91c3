import ArchiveFormat
package import Environment
import RecordLog
import Replication
package import Storage

/// Decides which archived records a partition deletes, and which of their local copies.
package struct ArchiveRetention {
    private let partition: PartitionState

    private var log: PartitionLog { partition.log }

    package init(_ partition: PartitionState) { self.partition = partition }

    /// Applies retention to the archive and the local log as if they were one log.
    /// - Returns: nil if nothing is to be deleted.
    func newLogStart(by retention: PartitionLog.Retention, at now: WallTime) -> Int64? {
        let archived = partition.archive.segments.prefix { $0.endOffset <= log.startOffset }.map {
            PartitionLog.Retention.Span(endOffset: $0.endOffset, size: $0.size, maxTimestamp: $0.maxTimestamp, isEmpty: $0.isEmpty)
        }
        return log.retentionCandidate(at: now, retention, after: archived).flatMap { $0 > partition.logStart ? $0 : nil }
    }

    /// Deletes local copies of archived records only, and all of them if the disk is nearly full.
    func enforceLocally(_ retention: PartitionLog.Retention, at now: WallTime, isPressed: Bool) {
        guard let end = partition.archivedOffsets?.upperBound else { return }
        guard let archive = partition.settings.archive else { return leaveArchive() }
        guard partition.leadingArchiver?.permitsLocalDeletion(isPressed: isPressed) == true else { return }
        var local = retention
        local.endMax = end
        local.bytes = isPressed ? 0 : archive.localBytes
        local.time = archive.localMilliseconds.map { .milliseconds($0) }
        if let start = log.retentionCandidate(at: now, local) { partition.proposeQuietly(ArchivingCommand.advanceLocalStart(start)) }
    }

    /// Deletes the records that only the archive has, after the topic has disabled tiered storage (`remote.log.delete.on.disable`).
    private func leaveArchive() {
        if partition.replica.featureLevel >= FeatureLevel.compactedArchive {
            partition.proposeQuietly(ArchivingCommand.advanceLocalStart(log.startOffset))
            partition.proposeQuietly(ArchivingCommand.leaveArchive)
        } else if partition.logStart < log.startOffset {
            LocalLog(partition).proposeLogStart(log.startOffset)
        }
    }

    /// Deletes a follower's copies of archived records, because its disk is nearly full.
    ///
    /// This deletion is not logged: a follower without space cannot receive the entry. It changes nothing that a client
    /// can read, because the follower serves these records from the archive.
    package func dropLocalCopies(at now: WallTime) {
        guard !partition.isLeading, partition.settings.archive != nil, !partition.replica.isBusyWithSnapshot else { return }
        // Only a snapshot can tell this replica what has been archived since its disk filled up.
        LocalLog(partition).requestSpaceFreeingSnapshot()
        guard let end = partition.archive.endOffset else { return }
        var everything = PartitionLog.Retention(time: nil, bytes: 0)
        everything.endMax = end
        if let start = log.retentionCandidate(at: now, everything) { log.advanceLogStart(to: start, epochStart: partition.logStart) }
    }
}
