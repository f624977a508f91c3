package import Environment
package import KafkaProtocol
package import NIOCore

/// The group settings that a ``Dispatcher`` applies.
package struct DeliveryRules: Equatable, Sendable {
    package var lockDuration: Duration = .seconds(30)
    package var deliveryCountLimit = 5
    package var locksMax = Int.max
    package var allowsRenewal = true
    package var backoff = Duration.zero
    package var backoffMax: Duration = .seconds(900)
    package var ordersByKey = false
    package var readsCommitted = false
    package var writesDeadLetters = false
    /// From this many ranges of parked records on, further ones go into ``StoredBacklogs``.
    package var parkedRangesMax = Int.max

    package init() {}

    /// A member may hold this many records even if others have used up `locksMax`, so that stuck workers do not stop the partition.
    var guaranteedLocks: Int { max(1, min(500, locksMax / 4)) }

    /// The wait after a delivery, in milliseconds.
    /// - Parameter jitter: from 0 to 1. It only lengthens the wait, by up to a fifth.
    func wait(afterDelivery count: Int16, jitter: Double) -> Int64 {
        let plain = min(backoff.milliseconds << Int64(min(max(count - 1, 0), 30)), max(backoff, backoffMax).milliseconds)
        return plain + Int64(Double(plain) * jitter / 5)
    }
}

/// The time on both of a node's clocks. Due times are stored by the wall clock, and awaited by the monotonic one.
package struct DeliveryTime: Sendable {
    package var instant: Instant
    var milliseconds: Int64

    package init(_ instant: Instant, _ wall: WallTime) {
        self.instant = instant
        milliseconds = wall.milliseconds
    }
}

/// A member, and the number of the share session through which it acquires records.
package struct LockHolder: Hashable, Sendable {
    package var member: Name
    package var session: UInt64

    package init(member: Name, session: UInt64) {
        self.member = member
        self.session = session
    }
}

/// A part of the log in memory.
package struct RecordWindow: Sendable {
    package var offsets: Range<Int64>
    /// In order. Offsets that no batch has are not delivered: markers, aborted records, and batches that compaction has removed.
    package var batches: [(offsets: Range<Int64>, bytes: ByteBuffer)] = []

    package init(offsets: Range<Int64>) { self.offsets = offsets }
}

/// What a fetch may still acquire, in all its partitions together.
package struct FetchAllowance: Sendable {
    package var records: Int
    package var bytes: Int
    /// `record_limit` (KIP-1206). Otherwise `records` is rounded up to the end of a batch, as far as ``WorkerPaces`` allows.
    package var isStrict: Bool
    /// The size from which an acquired range is not extended by a further batch.
    package var rangeSize: Int
    /// A record that is due for its last delivery is only reserved, because the member may have records from other nodes.
    package var reservesLastDelivery = false
    /// The first batch is sent even if it exceeds `bytes`.
    package var hasAcquired: Bool { acquiredCount > 0 }
    private(set) var acquiredCount = 0
    /// The fetch has suspect records, and gets no others.
    private var isExclusive = false

    package init(records: Int, bytes: Int, isStrict: Bool = false, rangeSize: Int = .max) {
        self.records = records
        self.bytes = bytes
        self.isStrict = isStrict
        self.rangeSize = rangeSize
    }

    package var isUsedUp: Bool { records <= 0 || hasAcquired && bytes <= 0 }

    /// Charges records that another node has acquired.
    /// - Parameter isAlone: they must not share a response with others.
    /// - Returns: how many of them the fetch may keep.
    package mutating func charge(records count: Int, bytes size: Int, isAlone: Bool) -> Int {
        let fits = !hasAcquired || size <= bytes && !isAlone && !isExclusive
        let kept = isStrict ? min(count, records) : count
        guard fits, kept > 0 else { return 0 }
        take(kept, isExclusive: isAlone)
        bytes -= size
        return kept
    }

    mutating func take(_ count: Int, isExclusive: Bool) {
        acquiredCount += count
        records = isExclusive ? 0 : records - count
        self.isExclusive = isExclusive
    }
}

/// The records that one fetch has acquired in one partition.
package struct Acquisition: Sendable {
    package var ranges: [(offsets: Range<Int64>, deliveryCount: Int16)] = []
    package var batches: [ByteBuffer] = []
    /// See ``FetchAllowance/reservesLastDelivery``. Nothing is acquired then.
    package var reserved: Int64?

    package init() {}

    package var recordCount: Int { ranges.reduce(0) { $0 + $1.offsets.count } }
    package var byteCount: Int { batches.reduce(0) { $0 + $1.readableBytes } }

    /// Keeps only the first records.
    /// - Returns: the offsets of the others.
    package mutating func keep(_ count: Int) -> [Range<Int64>] {
        var left = count
        var dropped = [Range<Int64>]()
        ranges = ranges.compactMap { offsets, deliveryCount in
            let kept = offsets.prefix(left)
            left -= kept.count
            if kept != offsets { dropped.append(offsets.dropFirst(kept.count)) }
            return kept.isEmpty ? nil : (kept, deliveryCount)
        }
        return dropped
    }
}

package struct RecordAcknowledgement: Equatable, Sendable {
    /// The raw values are those of the protocol.
    package enum Kind: Int8, Sendable {
        case gap, accept, release, reject, renew
        /// The records never reached the member, so the delivery does not count. Only nodes send this.
        case undelivered = 100
    }

    package var offsets: Range<Int64>
    package var kind: Kind

    package init(_ offsets: Range<Int64>, _ kind: Kind) {
        self.offsets = offsets
        self.kind = kind
    }
}

package enum AcknowledgementError: Error, Equatable, Sendable {
    case notAcquired(offset: Int64)
    case renewalDisabled
}

/// Counts records by what has happened to them.
package struct DeliveryTally: Equatable, Sendable {
    package var delivered: Int64 = 0
    package var accepted: Int64 = 0
    package var released: Int64 = 0
    package var abandoned: Int64 = 0
    package var failed: Int64 = 0

    package init() {}
}
