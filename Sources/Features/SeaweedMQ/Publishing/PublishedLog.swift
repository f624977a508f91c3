import Environment

/// Tracks which of a partition's records have been read, sent to another system, and stored there.
struct PublishedLog {
    /// Records that were sent together, and are not acknowledged yet.
    private struct Piece {
        var end: Int64
        var bytes: Int
    }

    /// The offset to be read next.
    private(set) var next: Int64
    private var pieces: [Piece] = []
    private var bytes = 0
    /// The offset after the last record that was sent; nil if none was.
    private var sentEnd: Int64?
    private var storedEnd: Int64
    /// The ranges of offsets that were deleted before they were read, and that ``skippedEarlier`` does not count yet.
    private var gaps: [Range<Int64>] = []
    private var skippedEarlier: Int64
    var isReading = false

    /// The maximum number of bytes in flight. It is enough for a fast network.
    private static let bytesMax = 4 << 20

    /// - Parameter skipped: the number of earlier offsets that were deleted before they were published.
    init(from offset: Int64, skipped: Int64 = 0) {
        next = offset
        storedEnd = offset
        skippedEarlier = skipped
    }

    /// - Parameter share: this partition's share of the node's memory, in bytes.
    func hasRoom(within share: Int) -> Bool { bytes < min(share, Self.bytesMax) }

    /// Records below this offset need not be sent again. Once all sent records are stored, it also skips the markers and aborted records
    /// after them.
    var stored: Int64 { storedEnd >= sentEnd ?? storedEnd ? next : storedEnd }

    /// The number of offsets below ``stored`` that were deleted before they were published.
    var skipped: Int64 { gaps.reduce(skippedEarlier) { $0 + ($1.upperBound <= stored ? Int64($1.count) : 0) } }

    /// Continues at the log start offset, if the next records are deleted.
    mutating func skip(to logStart: Int64) {
        guard logStart > next else { return }
        gaps.append(next..<logStart)
        next = logStart
    }

    /// Records that the log has been read up to `next`, and its records sent.
    /// - Parameter end: the offset after the last record sent; nil if the read had none.
    mutating func advance(to next: Int64, sent end: Int64?, bytes: Int) {
        self.next = next
        guard let end else { return }
        sentEnd = end
        pieces.append(Piece(end: end, bytes: bytes))
        self.bytes += bytes
    }

    mutating func take(before offset: Int64) {
        let count = pieces.prefix { $0.end <= offset }.count
        bytes -= pieces.prefix(count).reduce(0) { $0 + $1.bytes }
        pieces.removeFirst(count)
        invariant(bytes == 0 || !pieces.isEmpty, "only records that are in flight may count against the limit")
    }

    mutating func store(before offset: Int64) {
        storedEnd = max(storedEnd, offset)
        while let gap = gaps.first, gap.upperBound <= storedEnd { skippedEarlier += Int64(gaps.removeFirst().count) }
    }
}
