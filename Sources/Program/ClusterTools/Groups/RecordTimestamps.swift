import KafkaClient

/// Looks up the timestamps of single records.
enum RecordTimestamps {
    /// Records that are further apart are fetched separately.
    private static let gapMax: Int64 = 1000

    /// - Parameter offsets: the partition must have them.
    static func read(at offsets: Set<Int64>, of place: TopicPartition, _ client: KafkaClient) async throws -> [Int64: Int64] {
        var options = ConsumerOptions()
        options.readsCommitted = false
        options.retryTimeout = client.options.retryTimeout
        options.toleratesOutages = true
        var found: [Int64: Int64] = [:]
        for span in spans(of: offsets) {
            let range = ReadRange(start: span.lowerBound, end: span.upperBound, logEnd: span.upperBound)
            let stalled = try await RangeReader(client, [place: range], options: options).read(following: nil) { runs in
                for record in runs.flatMap(\.records) where offsets.contains(record.offset) { found[record.offset] = record.timestamp }
                return true
            }
            if let outage = PartitionOutage(stalled) { throw KafkaClientError.invalid("records cannot be read: \(outage)") }
        }
        return found
    }

    private static func spans(of offsets: Set<Int64>) -> [Range<Int64>] {
        var spans: [Range<Int64>] = []
        for offset in offsets.sorted() {
            if let last = spans.last, offset - last.upperBound < gapMax {
                spans[spans.count - 1] = last.lowerBound..<offset + 1
            } else {
                spans.append(offset..<offset + 1)
            }
        }
        return spans
    }
}
