package import KafkaClient
import KafkaRecords
import NIOCore

/// Reads one page of a topic's records, forwards or backwards, merging several partitions by timestamp.
package struct RecordSearch: Sendable {
    package struct Page: Sendable, Encodable {
        package var records: [BrowsedRecord] = []
        /// The offset at which the next page begins, for each requested partition; nil on the last page.
        package var next: [Int64]?
        /// The number of records examined.
        package var searched = 0
    }

    /// The matches found in one partition.
    private struct Stretch {
        /// In search order.
        var records: [BrowsedRecord] = []
        /// The offset that the search has reached, upwards or downwards.
        var edge: Int64
    }

    /// The remaining read budget of one partition, and the number of records examined.
    private struct Effort {
        var bytesLeft: Int
        var searched = 0
    }

    /// The read budget of a page over all partitions. At least one batch of each is read. When the budget is spent, the page ends with the
    /// matches found so far.
    private static let pageBytesMax = 32 << 20
    /// The fixed cost that each key, value and header name adds to its size, because many empty fields take time too.
    private static let fieldBytesMin = 32
    private static let fetchBytes: Int32 = 128 << 10
    /// How many times a fetch is sent while throttling leaves the response empty. After that the page fails.
    private static let attemptsMax = 5
    /// The maximum size of a decompressed batch in bytes. A larger batch fails the page.
    private static let batchBytesMax = 32 << 20

    /// Whether the newest records come first.
    package var isBackwards = true
    /// If set, only records that contain it in the key, the value or a header are returned.
    package var needle: Needle?
    /// The maximum number of records per page.
    package var count = 50
    /// Longer keys and values are truncated.
    package var shownBytesMax = 8 << 10
    private let topic: String
    private let client: KafkaClient

    package init(_ topic: String, _ client: KafkaClient) {
        self.topic = topic
        self.client = client
    }

    /// - Parameter ranges: the offsets that remain to be searched in each partition.
    package func page(of ranges: [(partition: Int32, offsets: Range<Int64>)]) async throws -> Page {
        var page = Page()
        var found: [(offsets: [Int64], edge: Int64)] = []
        let share = Self.pageBytesMax / max(1, ranges.count { !$0.offsets.isEmpty })
        for (partition, offsets) in ranges {
            var effort = Effort(bytesLeft: share)
            let stretch = isBackwards ? try await readBack(offsets, partition, &effort) : try await read(offsets, partition, &effort)
            page.records = merged(page.records, stretch.records)
            page.searched += effort.searched
            found.append((stretch.records.map(\.offset), stretch.edge))
        }
        let next = zip(ranges, found).map { range, found -> Int64 in
            let shown = page.records.count { $0.partition == range.partition }
            return shown < found.offsets.count ? found.offsets[shown] + (isBackwards ? 1 : 0) : found.edge
        }
        if next != ranges.map({ isBackwards ? $0.offsets.lowerBound : $0.offsets.upperBound }) { page.next = next }
        return page
    }

    /// Merges by timestamp without sorting. Each partition stays in offset order, so that the next page can resume from a single offset.
    private func merged(_ one: [BrowsedRecord], _ other: [BrowsedRecord]) -> [BrowsedRecord] {
        var (one, other, all) = (one[...], other[...], [BrowsedRecord]())
        while let a = one.first, let b = other.first {
            let isFirst = isBackwards ? a.timestamp >= b.timestamp : a.timestamp <= b.timestamp
            all.append(isFirst ? one.removeFirst() : other.removeFirst())
        }
        return Array((all + one + other).prefix(count))
    }

    // Both directions keep one record more than fits on a page. It marks where the next page begins.

    private func read(_ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) async throws -> Stretch {
        var stretch = Stretch(edge: offsets.lowerBound)
        var batches: ArraySlice<RecordBatch> = []
        while stretch.edge < offsets.upperBound, stretch.records.count < count, effort.bytesLeft > 0 {
            if batches.isEmpty { batches = try await fetch(partition, from: stretch.edge, &effort) }
            guard let batch = batches.popFirst() else { return Stretch(records: stretch.records, edge: offsets.upperBound) }
            stretch.records += try matches(in: batch, offsets, partition, &effort)
            stretch.edge = min(batch.header.nextOffset, offsets.upperBound)
        }
        return stretch
    }

    /// A log can only be read forwards, so this reads successively earlier windows. The windows grow, because compaction may have left few
    /// records in them.
    private func readBack(_ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) async throws -> Stretch {
        var stretch = Stretch(edge: offsets.upperBound)
        var span: Int64 = 1
        while stretch.edge > offsets.lowerBound, stretch.records.count < count {
            var position = max(offsets.lowerBound, stretch.edge - span)
            var window = Stretch(edge: position)
            var batches: ArraySlice<RecordBatch> = []
            let before = effort
            while position < stretch.edge {
                // Discard a partly read window: it would leave a gap before the records already found.
                guard effort.bytesLeft > 0 else {
                    effort.searched = before.searched
                    return stretch
                }
                if batches.isEmpty { batches = try await fetch(partition, from: position, &effort) }
                guard let batch = batches.popFirst(), batch.header.baseOffset < stretch.edge else { break }
                let found = try matches(in: batch, offsets.lowerBound..<stretch.edge, partition, &effort)
                window.records = Array((found + window.records).prefix(count + 1))
                window.edge = max(offsets.lowerBound, min(window.edge, batch.header.baseOffset))
                position = batch.header.nextOffset
            }
            stretch = Stretch(records: stretch.records + window.records, edge: window.edge)
            span = min(span * 4, offsets.upperBound)
        }
        return stretch
    }

    private func fetch(_ partition: Int32, from offset: Int64, _ effort: inout Effort) async throws -> ArraySlice<RecordBatch> {
        for _ in 0..<Self.attemptsMax {
            try Task.checkCancellation()
            // Do not wait: a fetch with a wait returns empty while its records are being downloaded from tiered storage. A fetch without
            // one returns them.
            let answers = try await client.fetch(topic, from: [partition: offset], wait: .zero, bytesMax: Self.fetchBytes)
            if let fetched = try answers[partition]?.get() {
                return try RecordBatch.all(in: fetched.bytes).drop { $0.header.nextOffset <= offset }
            }
            // The user is throttled, so the node delays the next request. End the page early, because a full one could take minutes.
            effort.bytesLeft = 0
        }
        throw KafkaClientError.refused(.throttlingQuotaExceeded, about: "partition \(partition) of \(topic)", detail: nil)
    }

    /// The matching records of a batch, in search order.
    private func matches(in batch: RecordBatch, _ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) throws
        -> [BrowsedRecord]
    {
        guard batch.hasValidChecksum else {
            throw KafkaClientError.invalid("the batch at offset \(batch.header.baseOffset) of partition \(partition) fails its checksum")
        }
        // Copy only the records that may be shown: a small batch can contain millions of records or headers.
        var found = CircularBuffer<BrowsedRecord>()
        var bytes = 0
        func visit(_ record: RecordView) throws {
            var isMatch = needle == nil
            func look(_ field: UnsafeRawBufferPointer?) {
                bytes += Self.fieldBytesMin + (field?.count ?? 0)
                if !isMatch, let field, let needle { isMatch = needle.isIn(bytes: field) }
            }
            look(record.key)
            look(record.value)
            try record.forEachHeader { name, value in
                look(name)
                look(value)
            }
            guard offsets.contains(record.offset) else { return }
            effort.searched += 1
            guard isMatch, isBackwards || found.count <= count else { return }
            if found.count > count { found.removeFirst() }
            found.append(
                try BrowsedRecord(record, partition: partition, isTransactional: batch.header.isTransactional, bytesMax: shownBytesMax))
        }
        if !batch.header.isControl {
            var failure: (any Error)?
            try batch.forEachRecord(limit: Self.batchBytesMax) { record in
                do { try visit(record) } catch { failure = error }
                return failure == nil
            }
            if let failure { throw failure }
        }
        effort.bytesLeft -= max(bytes, batch.header.sizeInBytes)
        return isBackwards ? Array(found.reversed()) : Array(found)
    }
}
