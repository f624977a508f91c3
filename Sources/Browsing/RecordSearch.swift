public import KafkaClient
import KafkaRecords
import NIOCore

/// Reads one page of a topic's records, forwards or backwards, from several partitions in the order of their times.
public struct RecordSearch: Sendable {
    public struct Page: Sendable, Encodable {
        public var records: [BrowsedRecord] = []
        /// Where the next page begins, for each partition that was asked for; nil: there is no more.
        public var next: [Int64]?
        /// Records that were looked at.
        public var searched = 0
    }

    /// What was read of one partition.
    private struct Stretch {
        /// In the order of the search.
        var records: [BrowsedRecord] = []
        /// Up to here, or down to here, nothing else was found.
        var edge: Int64
    }

    /// What may still be read of one partition, and what was.
    private struct Effort {
        var bytesLeft: Int
        var searched = 0
    }

    /// Bytes that are read for a page, of all partitions together; but at least a batch of each. Then the page ends with what was found.
    private static let pageBytesMax = 32 << 20
    /// What each key, value and header's name counts beside its bytes: many empty ones take time, too.
    private static let fieldBytesMin = 32
    private static let fetchBytes: Int32 = 128 << 10
    /// How often a fetch is sent that a quota leaves without records. Then the page fails.
    private static let attemptsMax = 5
    /// Bytes that a batch may become when it is decompressed; a larger one fails the page.
    private static let batchBytesMax = 32 << 20

    /// Newest first.
    public var isBackwards = true
    /// Only records that have it in key, value or a header.
    public var needle: Needle?
    /// Records of a page.
    public var count = 50
    /// Longer keys and values are cut.
    public var shownBytesMax = 8 << 10
    private let topic: String
    private let client: KafkaClient

    public init(_ topic: String, _ client: KafkaClient) {
        self.topic = topic
        self.client = client
    }

    /// - Parameter ranges: the offsets that are left to be searched in each partition.
    public func page(of ranges: [(partition: Int32, offsets: Range<Int64>)]) async throws -> Page {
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

    /// No sort: each partition keeps the order of its offsets whatever its times say, so that the next page can go on from one offset.
    private func merged(_ one: [BrowsedRecord], _ other: [BrowsedRecord]) -> [BrowsedRecord] {
        var (one, other, all) = (one[...], other[...], [BrowsedRecord]())
        while let a = one.first, let b = other.first {
            let isFirst = isBackwards ? a.timestamp >= b.timestamp : a.timestamp <= b.timestamp
            all.append(isFirst ? one.removeFirst() : other.removeFirst())
        }
        return Array((all + one + other).prefix(count))
    }

    // Both directions keep one record more than a page has: it says where the next page begins.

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

    /// A log is read only forwards. So this reads windows that begin ever earlier, and grow since compaction may have left few records in them.
    private func readBack(_ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) async throws -> Stretch {
        var stretch = Stretch(edge: offsets.upperBound)
        var span: Int64 = 1
        while stretch.edge > offsets.lowerBound, stretch.records.count < count {
            var position = max(offsets.lowerBound, stretch.edge - span)
            var window = Stretch(edge: position)
            var batches: ArraySlice<RecordBatch> = []
            let before = effort
            while position < stretch.edge {
                // Half a window would leave a gap before what was found already.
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
            // A fetch that may wait comes back empty while its records are on their way from the archive. One that may not is answered with them.
            let answers = try await client.fetch(topic, from: [partition: offset], wait: .zero, bytesMax: Self.fetchBytes)
            if let fetched = try answers[partition]?.get() {
                return try RecordBatch.all(in: fetched.bytes).drop { $0.header.nextOffset <= offset }
            }
            // The viewer is beyond a quota, and the node reads the next request after a rest. At that pace a whole page could take minutes.
            effort.bytesLeft = 0
        }
        throw KafkaClientError.refused(.throttlingQuotaExceeded, about: "partition \(partition) of \(topic)", detail: nil)
    }

    /// In the order of the search.
    private func matches(in batch: RecordBatch, _ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) throws
        -> [BrowsedRecord]
    {
        guard batch.hasValidChecksum else {
            throw KafkaClientError.invalid("the batch at offset \(batch.header.baseOffset) of partition \(partition) fails its checksum")
        }
        // Only what may be shown is copied: a small batch can have millions of records or headers.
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
