package import KafkaClient
package import KafkaRecords
import NIOCore
import RecordFormats

/// Reads one page of a topic's records, forwards or backwards, merging several partitions by timestamp.
package struct RecordSearch: Sendable {
    package struct Page: Sendable, Encodable {
        package var records: [BrowsedRecord] = []
        /// The offset at which the next page begins, for each requested partition; nil on the last page.
        package var next: [Int64]?
        /// The number of records examined.
        package var searched = 0
        /// How many of them the filter rejected because they could not be decoded, and the reason for the first.
        package var undecoded = 0
        package var undecodedReason: String?
        /// Messages that explain why data is missing.
        package var notes: [String] = []
    }

    /// The matches found in one partition.
    private struct Stretch {
        /// In search order.
        var records: [BrowsedRecord] = []
        /// The offset that the search has reached, upwards or downwards.
        var edge: Int64
    }

    /// What has been examined so far.
    private struct Tally {
        var searched = 0
        var undecoded = 0
        var undecodedReason: String?
    }

    /// The state of a search.
    private struct Effort {
        /// The remaining read budget of the current partition.
        var bytesLeft = 0
        var tally = Tally()
        var decoder: PageDecoder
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
    package var filter = RecordFilter()
    package var decoder: PageDecoder
    /// The maximum number of records per page.
    package var count = 50
    /// Longer keys and values are truncated.
    package var shownBytesMax = 8 << 10
    private let topic: String
    private let client: KafkaClient

    package init(_ topic: String, _ client: KafkaClient) {
        self.topic = topic
        self.client = client
        decoder = PageDecoder(topic: topic, registry: nil)
    }

    /// - Parameter ranges: the offsets that remain to be searched in each partition.
    package func page(of ranges: [(partition: Int32, offsets: Range<Int64>)]) async throws -> Page {
        var page = Page()
        var found: [(offsets: [Int64], edge: Int64)] = []
        let share = Self.pageBytesMax / max(1, ranges.count { !$0.offsets.isEmpty })
        var effort = Effort(decoder: decoder)
        for (partition, offsets) in ranges {
            effort.bytesLeft = share
            let stretch = isBackwards ? try await readBack(offsets, partition, &effort) : try await read(offsets, partition, &effort)
            page.records = merged(page.records, stretch.records)
            found.append((stretch.records.map(\.offset), stretch.edge))
        }
        let next = zip(ranges, found).map { range, found -> Int64 in
            let shown = page.records.count { $0.partition == range.partition }
            return shown < found.offsets.count ? found.offsets[shown] + (isBackwards ? 1 : 0) : found.edge
        }
        if next != ranges.map({ isBackwards ? $0.offsets.lowerBound : $0.offsets.upperBound }) { page.next = next }
        page.searched = effort.tally.searched
        page.undecoded = effort.tally.undecoded
        page.undecodedReason = effort.tally.undecodedReason
        await effort.decoder.decode(&page.records, bytesMax: shownBytesMax)
        await markTransactions(&page)
        if page.records.isEmpty, let hint = filter.hint { page.notes.append(hint) }
        return page
    }

    /// Passes the record at an offset to `body` without truncation, if it still exists.
    package func withRecord(at offset: Int64, in partition: Int32, _ body: (RecordView, [RecordHeader]) throws -> Void) async throws {
        var effort = Effort(decoder: decoder)
        guard let batch = try await fetch(partition, from: offset, &effort).first else { return }
        try forEachRecord(in: batch, partition) { record in
            guard record.offset == offset else { return }
            var headers: [RecordHeader] = []
            try record.forEachHeader { headers.append(RecordHeader(name: ByteBuffer(bytes: $0), value: $1.map { ByteBuffer(bytes: $0) })) }
            try body(record, headers)
        }
    }

    private func markTransactions(_ page: inout Page) async {
        let partitions = Set(page.records.filter { $0.transaction != nil }.map(\.partition))
        guard !partitions.isEmpty else { return }
        do {
            for partition in try await client.topic(topic).partitions where partitions.contains(partition.index) {
                var lookup = TransactionLookup(
                    place: TopicPartition(topic, partition.index), leader: partition.leader, client: client,
                    bytesLeft: Self.pageBytesMax / partitions.count)
                try await lookup.mark(&page.records)
            }
        } catch {
            page.notes.append("it is not known whether some transactions were committed: \(error)")
        }
    }

    /// Merges by timestamp without sorting. Each partition stays in offset order, so that the next page can resume from a single offset.
    private func merged(_ one: [BrowsedRecord], _ other: [BrowsedRecord]) -> [BrowsedRecord] {
        var one = one[...]
        var other = other[...]
        var all: [BrowsedRecord] = []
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
            stretch.records += try await matches(in: batch, offsets, partition, &effort)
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
            let before = effort.tally
            while position < stretch.edge {
                // Discard a partly read window: it would leave a gap before the records already found.
                guard effort.bytesLeft > 0 else {
                    effort.tally = before
                    return stretch
                }
                if batches.isEmpty { batches = try await fetch(partition, from: position, &effort) }
                guard let batch = batches.popFirst(), batch.header.baseOffset < stretch.edge else { break }
                let found = try await matches(in: batch, offsets.lowerBound..<stretch.edge, partition, &effort)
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
            let responses = try await client.fetch(topic, from: [partition: offset], wait: .zero, bytesMax: Self.fetchBytes)
            if let fetched = try responses[partition]?.get() {
                return try RecordBatch.all(in: fetched.bytes).drop { $0.header.nextOffset <= offset }
            }
            // The user is throttled, so the node delays the next request. End the page early, because a full one could take minutes.
            effort.bytesLeft = 0
        }
        throw KafkaClientError.refused(.throttlingQuotaExceeded, about: "partition \(partition) of \(topic)", detail: nil)
    }

    /// The matching records of a batch, in search order.
    private func matches(in batch: RecordBatch, _ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) async throws
        -> [BrowsedRecord]
    {
        let bytesLeft = effort.bytesLeft
        let tally = effort.tally
        let work = effort.decoder.work
        while true {
            let found = try scan(batch, offsets, partition, &effort)
            guard await effort.decoder.loadMissing(earlierWork: work) else { return found }
            effort.bytesLeft = bytesLeft
            effort.tally = tally
        }
    }

    private func scan(_ batch: RecordBatch, _ offsets: Range<Int64>, _ partition: Int32, _ effort: inout Effort) throws -> [BrowsedRecord] {
        // Copy only the records that may be shown: a small batch can contain millions of records or headers.
        var found = CircularBuffer<BrowsedRecord>()
        var bytes = 0
        let work = effort.decoder.work
        try forEachRecord(in: batch, partition) { record in
            bytes += 2 * Self.fieldBytesMin + (record.key?.count ?? 0) + (record.value?.count ?? 0)
            try record.forEachHeader { name, value in bytes += 2 * Self.fieldBytesMin + name.count + (value?.count ?? 0) }
            guard offsets.contains(record.offset) else { return }
            effort.tally.searched += 1
            guard isBackwards || found.count <= count else { return }
            let verdict = try filter.verdict(on: record) { isKey in
                guard let field = try effort.decoder.field(of: record, isKey: isKey) else { return nil }
                return effort.decoder.decode(field)
            }
            switch verdict {
            case .mismatch: break
            case .undecoded(let error):
                effort.tally.undecoded += 1
                effort.tally.undecodedReason = effort.tally.undecodedReason ?? error.description
            case .match:
                if found.count > count { found.removeFirst() }
                found.append(try BrowsedRecord(record, in: batch.header, partition: partition, bytesMax: shownBytesMax, effort.decoder))
            }
        }
        effort.bytesLeft -= max(bytes, batch.header.sizeInBytes) + effort.decoder.work - work
        return isBackwards ? Array(found.reversed()) : Array(found)
    }

    /// Skips transaction markers.
    private func forEachRecord(in batch: RecordBatch, _ partition: Int32, _ visit: (RecordView) throws -> Void) throws {
        guard batch.hasValidChecksum else {
            throw KafkaClientError.invalid("the batch at offset \(batch.header.baseOffset) of partition \(partition) fails its checksum")
        }
        guard !batch.header.isControl else { return }
        var failure: (any Error)?
        try batch.forEachRecord(limit: Self.batchBytesMax) { record in
            do { try visit(record) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
    }
}
