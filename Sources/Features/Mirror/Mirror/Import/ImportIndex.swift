import Environment

/// Gives the records of one partition in SeaweedMQ their Kafka offsets.
///
/// The offsets follow from the files alone, so every node computes the same ones, and a partition's log end says exactly what it has
/// imported. They are SeaweedMQ's own offsets, plus a *shift*. A broker that has crashed may assign offsets again, and the shift then grows
/// by their number. The shift serves as the leader epoch, so a mirror's check of the source's history notices if the numbering has changed.
struct ImportIndex {
    struct Span: Equatable {
        var chunk: ImportFile.Chunk
        var file: String
        /// In SeaweedMQ. The chunk has at most this many entries.
        var offsets: ClosedRange<Int64>
        /// Those of its entries. A running broker keeps them rising, whatever its clock does.
        var times: ClosedRange<Int64> = 0...0
        var shift: Int64 = 0

        var base: Int64 { offsets.lowerBound + shift }
        var end: Int64 { offsets.upperBound + 1 + shift }
        var epoch: Int32 { Int32(clamping: shift) }
    }

    /// A follower's chunk covers five seconds, and a leader flushes at most once a second unless its buffer is full.
    private static let overlapsMax = 16

    /// In the order in which they were written.
    private(set) var spans: [Span] = []
    private var ids: Set<String> = []

    var end: Int64 { spans.last?.end ?? 0 }

    /// Whether offsets that were read from a file can be those of one chunk. Larger ones would overflow.
    static func isPlausible(_ offsets: ClosedRange<Int64>) -> Bool {
        offsets.lowerBound >= 0 && offsets.upperBound < MirroredBatches.offsetMax && offsets.upperBound - offsets.lowerBound < Int32.max
    }

    func contains(_ chunk: ImportFile.Chunk) -> Bool { ids.contains(chunk.id) }

    /// Whether no chunk can be missing between the last one and this one.
    func continues(with span: Span) -> Bool {
        guard let last = spans.last else { return span.offsets.lowerBound == 0 }
        return span.offsets.lowerBound == last.offsets.upperBound + 1 && span.chunk.writtenAt >= last.chunk.writtenAt
    }

    mutating func append(_ span: Span) {
        var span = span
        span.shift = max(spans.last?.shift ?? 0, end - span.offsets.lowerBound)
        spans.append(span)
        ids.insert(span.chunk.id)
    }

    /// The span that holds an offset, or else the next one.
    func span(from offset: Int64) -> Span? { spans.dropFirst(position(of: offset)).first }

    /// The chunks whose records a span may repeat. When a leader dies, its follower writes the last seconds of records from its memory,
    /// without leaving out those that the leader has flushed.
    func overlapping(_ span: Span) -> [ImportFile.Chunk] {
        spans[..<position(of: span.base)].suffix(Self.overlapsMax).filter { $0.times.overlaps(span.times) }.map(\.chunk)
    }

    private func position(of offset: Int64) -> Int {
        var low = 0
        var high = spans.count
        while low < high {
            let middle = (low + high) / 2
            if spans[middle].end <= offset { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func end(ofEpoch epoch: Int32) -> Int64? { spans.last { $0.epoch == epoch }?.end }

    /// Translates an offset that a group has committed in SeaweedMQ. One that was assigned twice means the earlier record, so that the
    /// group skips nothing.
    /// - Returns: nil if it is past the records in the files.
    func translate(_ committed: Int64) -> Int64? {
        spans.first { committed <= $0.offsets.upperBound + 1 }.map { max(committed, $0.offsets.lowerBound) + $0.shift }
    }
}
