import Algorithms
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
        let localStart = log.startOffset
        let start = partition.lookUp { archive -> Int64? in
            let objects = archive.segments
            var failure: (any Error)?
            let pages = objects.pages(upTo: localStart)
            let summaries = pages.lazy.map { page in
                PartitionLog.Retention.Span(endOffset: page.endOffset, size: page.size, maxTimestamp: page.isTimed ? page.maxTimestamp : -1)
                {
                    do {
                        return failure == nil ? try page.objects().map(Self.span(of:)) : []
                    } catch {
                        failure = error
                        return []
                    }
                }
            }
            let rest = try objects.objects(from: pages.last?.endOffset ?? .min, upTo: localStart).map(Self.span(of:))
            let start = log.retentionCandidate(at: now, retention, after: chain(summaries, rest), of: try objects.size(upTo: localStart))
            if let failure { throw failure }
            return start
        }
        guard case let start?? = start, start > partition.logStart else { return nil }
        return start
    }

    private static func span(of object: ArchivedSegment) -> PartitionLog.Retention.Span {
        .init(endOffset: object.endOffset, size: object.size, maxTimestamp: object.maxTimestamp, isEmpty: object.isEmpty)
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
        partition.proposeQuietly(ArchivingCommand.advanceLocalStart(log.startOffset))
        partition.proposeQuietly(ArchivingCommand.leaveArchive)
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
