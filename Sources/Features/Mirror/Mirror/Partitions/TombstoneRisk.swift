import Environment
import Storage

/// Whether a compacted partition lags so much that the source may remove a tombstone before it is copied.
///
/// A tombstone lasts `delete.retention.ms` after it was written, and as long after the source removed the record that it deletes.
enum TombstoneRisk {
    case absent
    /// Half of the time has passed, so the copy ignores the link's rate until it has caught up.
    case near
    /// Any gap may hide a tombstone.
    case reached

    /// - Parameter completeAt: the log has everything that the source had at this wall time.
    init(of partition: MirroredPartition, completeAt: Int64) {
        let log = partition.log
        guard let retention = log.tombstoneMilliseconds, let progress = log.progress, progress.isCopying, log.endOffset > log.startOffset
        else {
            self = .absent
            return
        }
        let isFirstCopy = !progress.isDemoted && completeAt <= progress.begunAt
        let lagMax = max(retention, isFirstCopy ? partition.host.pacing.firstCopyMin.milliseconds : 0)
        let lag = partition.wallTime - completeAt
        self = lag > lagMax ? .reached : lag > lagMax / 2 ? .near : .absent
    }
}
