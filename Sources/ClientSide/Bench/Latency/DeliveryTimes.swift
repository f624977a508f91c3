/// Matches what a producer has written with what a consumer has read, by offset. Either may report first. Times are in nanoseconds.
///
/// A record's latency counts from when it was due, not from when it was sent. A stall therefore counts for every record that it delays.
struct DeliveryTimes {
    private struct Partition {
        /// Acknowledged, but not read yet.
        var written: [(offsets: Range<Int64>, due: Int64)] = []
        /// The consumer's progress since the last matched batch.
        var read: [(end: Int64, time: Int64)] = []
    }

    private let recordInterval: Double
    private let measuredFrom: Int64
    private var partitions: [Int32: Partition] = [:]
    private(set) var latencies = LatencyHistogram()
    /// Records that are acknowledged, but not read yet.
    private(set) var undelivered = 0

    /// - Parameters:
    ///   - rate: records per second.
    ///   - measuredFrom: records that are due earlier belong to the warm-up.
    init(rate: Double, measuredFrom: Int64) {
        recordInterval = 1e9 / rate
        self.measuredFrom = measuredFrom
    }

    /// - Parameter due: when the first of the records was due.
    mutating func noteWritten(_ offsets: Range<Int64>, in partition: Int32, due: Int64) {
        undelivered += offsets.count
        partitions[partition, default: Partition()].written.append((offsets, due))
        match(partition)
    }

    mutating func noteRead(upTo end: Int64, in partition: Int32, at time: Int64) {
        partitions[partition, default: Partition()].read.append((end, time))
        match(partition)
    }

    private mutating func match(_ index: Int32) {
        guard var partition = partitions.removeValue(forKey: index) else { return }
        var matched = 0
        for batch in partition.written {
            guard let arrival = partition.read.firstIndex(where: { $0.end >= batch.offsets.upperBound }) else { break }
            for record in 0..<batch.offsets.count {
                let due = batch.due + Int64(Double(record) * recordInterval)
                if due >= measuredFrom { latencies.record(nanoseconds: partition.read[arrival].time - due) }
            }
            partition.read.removeFirst(arrival)
            undelivered -= batch.offsets.count
            matched += 1
        }
        partition.written.removeFirst(matched)
        partitions[index] = partition
    }
}
