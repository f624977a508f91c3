/// A histogram of durations with logarithmic buckets. It gives any percentile to within 1.6 %, in constant memory.
package struct LatencyHistogram: Sendable {
    /// Each doubling of the value is divided into 2^`stepBits` buckets.
    private static let stepBits = 6
    private static let steps = 1 << stepBits

    private var buckets = [UInt64](repeating: 0, count: (64 - stepBits + 1) * steps)
    package private(set) var count: UInt64 = 0
    /// The exact maximum; 0 if the histogram is empty.
    package private(set) var maxNanoseconds: UInt64 = 0

    package init() {}

    /// Records a duration. A negative one, which can occur when a clock is set back, counts as 0.
    package mutating func record(nanoseconds: Int64) {
        let value = UInt64(max(0, nanoseconds))
        buckets[Self.bucket(of: value)] += 1
        count += 1
        maxNanoseconds = max(maxNanoseconds, value)
    }

    /// Adds the samples of another histogram.
    package mutating func merge(_ other: LatencyHistogram) {
        for index in buckets.indices { buckets[index] += other.buckets[index] }
        count += other.count
        maxNanoseconds = max(maxNanoseconds, other.maxNanoseconds)
    }

    /// The percentile for `share` (0...1), rounded up to the end of its bucket; 0 if the histogram is empty.
    package func percentile(_ share: Double) -> UInt64 {
        guard count > 0 else { return 0 }
        let wanted = max(1, UInt64((share * Double(count)).rounded(.up)))
        var seen: UInt64 = 0
        for (index, number) in buckets.enumerated() {
            seen += number
            if seen >= wanted { return min(Self.top(of: index), maxNanoseconds) }
        }
        return maxNanoseconds
    }

    private static func bucket(of value: UInt64) -> Int {
        guard value >= UInt64(steps) else { return Int(value) }
        let shift = 63 - stepBits - value.leadingZeroBitCount
        // The shift selects the row. The leading bit of the shifted value is always set, so subtract it to get the column.
        return (shift + 1) * steps + Int(value >> UInt64(shift)) - steps
    }

    /// The largest value in a bucket.
    private static func top(of bucket: Int) -> UInt64 {
        guard bucket >= steps else { return UInt64(bucket) }
        let shift = UInt64(bucket / steps - 1)
        let value = UInt64(bucket % steps + steps)
        return value << shift | (1 << shift - 1)
    }
}
