import Environment

/// Gives the records of one partition in SeaweedMQ their Kafka offsets.
///
/// The offsets follow from the files alone, so every node computes the same ones, and a partition's log end says exactly what it has
/// imported. They are SeaweedMQ's own offsets, plus a *shift*. A broker that has crashed may assign offsets again, and the shift then grows
/// by their number. The shift serves as the leader epoch, so a mirror's check of the source's history notices if the numbering has changed.
///
/// A partition that has earlier generations consists of several *parts*, one for each directory. Each part after the first raises the
/// shift by the offsets before it, but the epoch only by one.
struct ImportIndex {
    struct Span: Equatable {
        var chunk: ImportFile.Chunk
        var file: String
        /// In SeaweedMQ. The chunk has at most this many entries.
        var offsets: ClosedRange<Int64>
        /// Those of its entries. A running broker keeps them rising, whatever its clock does.
        var times: ClosedRange<Int64> = 0...0
        var part = 0
        /// It then stands for consecutive chunks that have not been read, and `chunk` is the first of them.
        var isSkipped = false
        var shift: Int64 = 0
        var epoch: Int32 = 0

        var base: Int64 { offsets.lowerBound + shift }
        var end: Int64 { offsets.upperBound + 1 + shift }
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
        guard let last = spans.last, last.part == span.part else { return span.offsets.lowerBound == 0 }
        return span.offsets.lowerBound == last.offsets.upperBound + 1 && span.chunk.writtenAt >= last.chunk.writtenAt
    }

    mutating func append(_ span: Span) {
        var span = span
        // Since 4.57, retention deletes a generation's first files, which must not change the offsets of the others.
        let startsAtZero = spans.last?.part != span.part && PartitionFileName(span.file) == .fencedLog
        span.shift = max(spans.last?.shift ?? 0, end - (startsAtZero ? 0 : span.offsets.lowerBound))
        if let last = spans.last {
            span.epoch = Int32(clamping: Int64(last.epoch) + (last.part == span.part ? span.shift - last.shift : 1))
        }
        spans.append(span)
        ids.insert(span.chunk.id)
    }

    /// Whether all records of an earlier index have the same offsets here. That index may have skipped other chunks.
    /// Retention may have deleted any chunk but the last.
    func keepsNumbering(of former: ImportIndex) -> Bool {
        former.spans.allSatisfy { old in
            guard !old.isSkipped else { return true }
            guard let new = span(from: old.base) else { return false }
            return new == old || new.base >= old.end && old != former.spans.last
        }
    }

    /// The span that holds an offset, or else the next one.
    func span(from offset: Int64) -> Span? { spans.dropFirst(position(of: offset)).first }

    /// The chunks whose records a span may repeat. When a leader dies, its follower writes the last seconds of records from its memory,
    /// without leaving out those that the leader has flushed.
    func overlapping(_ span: Span) -> [Span] {
        spans[..<position(of: span.base)].suffix(Self.overlapsMax).filter { $0.part == span.part && $0.times.overlaps(span.times) }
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
    func translate(_ committed: Int64, in part: Int = 0) -> Int64? {
        guard let span = spans.first(where: { $0.part > part || $0.part == part && committed <= $0.offsets.upperBound + 1 }) else {
            return nil
        }
        return span.part == part ? max(committed, span.offsets.lowerBound) + span.shift : span.base
    }
}
