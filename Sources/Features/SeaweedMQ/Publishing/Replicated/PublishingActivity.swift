import DequeModule
package import Environment
import Storage

/// What one replica has published since the node started. It outlives leaderships, so that the counters only rise.
package final class PublishingActivity {
    package struct Counts: Hashable, Sendable {
        package var sent: Int64 = 0
        package var stored: Int64 = 0
        /// The part of `sent` that this replica had sent to the same destination before.
        package var resent: Int64 = 0
        package var skipped: Int64 = 0
        /// The part of `sent` whose values could not be decoded into columns.
        package var undecoded: Int64 = 0
    }

    var counts = Counts()
    /// Whether a ``PublishingPosition`` is proposed and not yet applied. The end of a leadership completes its proposal.
    var isMovingPosition = false
    var arrivals = BacklogTimes()
    /// The offsets that the current stream has sent, and that are not stored yet.
    private var unstored = Deque<Range<Int64>>()
    private var destination: (name: String, generation: Int64?) = ("", nil)
    /// The offset after the highest one that was sent to `destination`.
    private var sentEnd: Int64 = 0

    package func noteStream(from position: PublishingPosition) {
        unstored.removeAll()
        if destination != (position.destination, position.generation) { sentEnd = 0 }
        destination = (position.destination, position.generation)
    }

    package func noteSent(_ records: [PublishedRecord], undecoded: Int) {
        counts.undecoded += Int64(undecoded)
        counts.sent += Int64(records.count)
        for offset in records.lazy.map(\.offset) {
            if offset < sentEnd { counts.resent += 1 } else { sentEnd = offset + 1 }
            let start = unstored.last?.upperBound == offset ? unstored.removeLast().lowerBound : offset
            unstored.append(start..<offset + 1)
        }
    }

    package func noteStored(before end: Int64) {
        while let first = unstored.first, first.lowerBound < end {
            counts.stored += min(end, first.upperBound) - first.lowerBound
            unstored.removeFirst()
            if end < first.upperBound { unstored.prepend(end..<first.upperBound) }
        }
    }
}

/// The metrics of a replica whose topic is published.
package struct PublishingReport: Sendable {
    var topic: String
    package var counts: PublishingActivity.Counts
    /// The number of records that the destination is not known to have stored; nil if this node does not publish the partition.
    package var waiting: Int64?
    /// For how long this replica has had the first of those.
    package var oldestWaiting = Duration.zero
}
