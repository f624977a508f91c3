package import Browsing
package import KafkaClient

/// Finds the newest records of several partitions. Offsets alone cannot tell, because compaction and transactions leave gaps.
package struct LastRecords {
    /// The search keeps the offsets and timestamps of this many records for each partition.
    package static let countMax = 100_000

    private typealias Mark = (offset: Int64, time: Int64)

    let count: Int
    let client: KafkaClient
    let options: ConsumerOptions
    let selector: RecordSelector?

    /// - Parameter selector: if present, only the records that it selects count.
    package init(count: Int, matching selector: RecordSelector?, client: KafkaClient, options: ConsumerOptions) {
        self.count = count
        self.selector = selector
        self.client = client
        self.options = options
    }

    /// Moves the starts of the ranges forward, so that together they hold the newest `count` records.
    package func narrow(_ ranges: [TopicPartition: ReadRange]) async throws -> [TopicPartition: ReadRange] {
        var candidates: [(time: Int64, place: TopicPartition, offset: Int64)] = []
        for (place, marks) in try await tails(of: ranges) {
            // A record counts as no newer than its successors, so that the chosen records of a partition are consecutive.
            var time = Int64.max
            for mark in marks.reversed() {
                time = min(time, mark.time)
                candidates.append((time, place, mark.offset))
            }
        }
        // Any record that the filter cannot decode might have filled the gap, so the reader must see and report them all.
        if selector != nil, candidates.count < count { return ranges }
        var narrowed = ranges.mapValues { ReadRange(start: max($0.start, $0.end), end: $0.end, logEnd: $0.logEnd) }
        for candidate in candidates.sorted(by: >).prefix(count) { narrowed[candidate.place]?.start = candidate.offset }
        return narrowed
    }

    /// Merges partitions by timestamp, and keeps the order within each.
    package static func inOrderOfTime(_ runs: [RangeReader.Run]) -> [ConsumerRecord] {
        var timed: [(time: Int64, record: ConsumerRecord)] = []
        for run in runs {
            var time = Int64.min
            for record in run.records {
                time = max(time, record.timestamp)
                timed.append((time, record))
            }
        }
        return timed.sorted { $0.time < $1.time }.map(\.record)
    }

    /// The last `count` records of each range. It reads backwards from the end, in growing steps.
    private func tails(of ranges: [TopicPartition: ReadRange]) async throws -> [TopicPartition: [Mark]] {
        var tails: [TopicPartition: [Mark]] = [:]
        var unread = ranges
        var width = Int64(count)
        var selector = selector
        while true {
            unread = unread.filter { $0.value.start < $0.value.end && tails[$0.key]?.count ?? 0 < count }
            if unread.isEmpty { return tails }
            let step = unread.mapValues { ReadRange(start: max($0.start, $0.end - width), end: $0.end, logEnd: $0.logEnd) }
            var earlier: [TopicPartition: [Mark]] = [:]
            let stalled = try await RangeReader(client, step, options: options).read(following: nil) { runs in
                for run in runs {
                    let records = try await selector?.matches(in: run.records) ?? run.records
                    let marks: [Mark] = records.suffix(count).map { ($0.offset, $0.timestamp) }
                    earlier[run.place] = Array(((earlier[run.place] ?? []) + marks).suffix(count))
                }
                return true
            }
            if let outage = PartitionOutage(stalled) { throw outage }
            tails.merge(earlier) { later, earlier in Array((earlier + later).suffix(count)) }
            for (place, range) in step { unread[place]?.end = range.start }
            width = min(width, .max / 8) * 8
        }
    }
}
