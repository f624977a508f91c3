import Algorithms
import DequeModule
import Environment

/// The ranges past the end of a segment that the journal may write, or refer to.
struct ReservedFile {
    /// The place of one Raft entry's batch.
    struct Reservation {
        let index: UInt64
        let range: Range<Int64>
        /// Nil after a restart. The file may not be the one that the journal wrote, so the batch is written again.
        let plan: PlannedWrite?
    }

    /// What a batch finds at its position.
    enum Place {
        case free
        /// The journal has written this batch there.
        case written
        /// The bytes belong to another entry.
        case occupied
    }

    let id: SegmentID
    /// In the order of both indexes and positions.
    private var reservations: Deque<Reservation> = []
    /// The file may have bytes up to this position.
    private(set) var end: Int64 = 0
    /// Once a checkpoint covers this entry, the journal neither writes to the file nor needs it.
    private(set) var lastIndex: UInt64 = 0
    /// False for a file that was created after the last checkpoint before a restart, until the log reaches its offset again.
    var isInLog: Bool

    init(_ id: SegmentID, isInLog: Bool = true) {
        self.id = id
        self.isInLog = isInLog
    }

    /// The position from which further ranges can be reserved.
    var reservedEnd: Int64 { reservations.last?.range.upperBound ?? 0 }

    mutating func add(_ reservation: Reservation) {
        reservations.append(reservation)
        end = max(end, reservation.range.upperBound)
        lastIndex = max(lastIndex, reservation.index)
    }

    /// Frees the ranges of replaced entries. Their replacements are applied only when the journal has dropped the old references.
    mutating func cancel(from index: UInt64) {
        while let last = reservations.last, last.index >= index { reservations.removeLast() }
        // Only a checkpoint of the first replacement proves that the journal has dropped them.
        lastIndex = min(lastIndex, index)
    }

    func place(of index: UInt64, at range: Range<Int64>) -> Place {
        let next = reservations.partitioningIndex { $0.range.upperBound > range.lowerBound }
        guard next < reservations.endIndex, reservations[next].range.overlaps(range) else { return .free }
        let reservation = reservations[next]
        guard reservation.index == index, reservation.range == range else { return .occupied }
        return reservation.plan?.isDone == true ? .written : .free
    }

    /// Whether a write that this process has planned begins before a position.
    func overlaps(below size: Int64) -> Bool { reservations.contains { $0.plan != nil && $0.range.lowerBound < size } }

    /// Forgets the ranges that have become part of the segment.
    mutating func forget(below size: Int64) {
        while let first = reservations.first, first.range.upperBound <= size { reservations.removeFirst() }
    }
}
