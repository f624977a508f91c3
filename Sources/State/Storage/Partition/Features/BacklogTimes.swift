package import Environment

/// Since when a replica has had the records that a feature has not copied yet.
package struct BacklogTimes {
    /// The records below `end`, and from the previous element's `end` on, were first seen at `time`.
    private var samples: [(end: Int64, time: Instant)] = []

    private static let samplesMax = 32

    package init() {}

    /// Records the log's end, and forgets the records below `copiedEnd`.
    package mutating func note(end: Int64, copiedEnd: Int64, at now: Instant) {
        samples.removeAll { $0.end <= copiedEnd }
        guard end > max(copiedEnd, samples.last?.end ?? 0) else { return }
        if samples.count == Self.samplesMax {
            // Join the two samples that are closest in time. Keeping the earlier time makes no record look younger than it is.
            let gaps = zip(samples, samples.dropFirst()).map { earlier, later in later.time - earlier.time }
            let first = gaps.indices.min { gaps[$0] < gaps[$1] } ?? 0
            let next = samples.remove(at: first + 1)
            samples[first].end = next.end
        }
        samples.append((end, now))
    }

    /// When the record at an offset was first seen; nil if it has not been.
    package func since(_ offset: Int64) -> Instant? { samples.first { $0.end > offset }?.time }
}
