import DequeModule
package import Environment
import RecordLog

/// Divides a node's memory for the newest records among the partitions that are being written. There is one instance per core.
///
/// A partition gets a share with its first append. If memory is scarce, an idle partition loses its share and its cache.
package final class TailShares {
    private struct Holder {
        weak var partition: PartitionState?
        /// The partition is idle if it still has this log end offset at `checkAt`.
        let endOffset: Int64
        let checkAt: Instant
    }

    private static let idleTime: Duration = .seconds(30)
    /// Partitions often become idle together. The writes of their delayed batches must not reach the disk as a burst.
    private static let writePause: Duration = .milliseconds(10)

    private let limits: RecordLogLimits
    /// In the order of their checks.
    private var holders = Deque<Holder>()
    private var count: NodeTotal.Part
    /// The bytes that each holder may keep in memory.
    private var share: Int
    private var pausedUntil = Instant.origin

    /// Whether appends may wait in the cache for a larger write.
    package var delaysWrites = false {
        didSet { if delaysWrites != oldValue { limitHolders() } }
    }

    /// - Parameter holders: shared by the node's cores.
    package init(_ limits: RecordLogLimits, holders: NodeTotal) {
        self.limits = limits
        count = NodeTotal.Part(of: holders)
        share = min(limits.tailBytesMax, limits.nodeTailBytesMax)
    }

    /// Call it before the append of a partition that has no share.
    func add(_ partition: PartitionState) {
        partition.hasTailShare = true
        enqueue(partition, at: partition.environment.clock.now)
        limit(partition)
        // A restart replays the appends of all partitions before the next turn.
        divide()
    }

    /// Takes the shares of idle partitions, and follows the changes on other cores.
    /// - Returns: when the next check is due.
    package func turn(at now: Instant) -> Instant? {
        divide()
        while share < limits.tailBytesMax, let first = holders.first {
            let due = max(first.checkAt, pausedUntil)
            if now < due { return due }
            holders.removeFirst()
            if let partition = first.partition {
                if partition.log.endOffset == first.endOffset { release(partition, at: now) } else { enqueue(partition, at: now) }
            }
            divide()
        }
        return nil
    }

    private func enqueue(_ partition: PartitionState, at now: Instant) {
        holders.append(Holder(partition: partition, endOffset: partition.log.endOffset, checkAt: now + Self.idleTime))
    }

    private func release(_ partition: PartitionState, at now: Instant) {
        if DelayedWrites(partition.log).byteCount > 0 { pausedUntil = now + Self.writePause }
        partition.hasTailShare = false
        partition.writeDelayedBatches()
        partition.log.trimTail(to: 0)
    }

    private func divide() {
        count.set(holders.count)
        let exact = min(limits.tailBytesMax, limits.nodeTailBytesMax / max(1, count.total))
        // Rounded down to four significant bits, so that not every new holder changes the share of all others.
        let dropped = max(0, Int.bitWidth - exact.leadingZeroBitCount - 4)
        let rounded = exact == limits.tailBytesMax ? exact : (exact >> dropped) << dropped
        guard rounded != share else { return }
        share = rounded
        limitHolders()
    }

    private func limitHolders() {
        for holder in holders {
            if let partition = holder.partition { limit(partition) }
        }
    }

    private func limit(_ partition: PartitionState) {
        let log = partition.log
        log.configuration.limits.tailBytesMax = share
        DelayedWrites(log).limit(to: delaysWrites && share >= limits.delayingShareBytesMin ? share : 0)
        log.trimTail(to: share)
        if log.tailByteCount > share { partition.writeDelayedBatches() }
    }
}
