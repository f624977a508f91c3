import Algorithms
import KafkaRecords

/// The offset ranges of aborted transactions. Compaction removes their records.
package struct AbortedRanges: Sendable {
    /// The ranges of each producer, in ascending order.
    private var ranges: [Int64: [ClosedRange<Int64>]] = [:]

    package init() {}

    /// - Parameter spans: in the order of their markers.
    package init(_ spans: some Sequence<AbortedSpan>) {
        for span in spans { add(producer: span.producerID, span.firstOffset...span.markerOffset) }
    }

    /// A producer's ranges must be added in ascending order.
    package mutating func add(producer: Int64, _ offsets: ClosedRange<Int64>) { ranges[producer, default: []].append(offsets) }

    func contains(_ batch: RecordBatchHeader) -> Bool {
        guard batch.isTransactional, !batch.isControl, let ranges = ranges[batch.producerID] else { return false }
        let first = ranges.partitioningIndex { $0.upperBound >= batch.baseOffset }
        return ranges.indices.contains(first) && ranges[first].contains(batch.baseOffset)
    }
}
