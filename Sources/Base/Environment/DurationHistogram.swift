/// A histogram of durations. It is as cheap as a counter. All instances have the same fixed buckets, so they can be added.
public struct DurationHistogram: Equatable, Sendable {
    /// The buckets' upper bounds in nanoseconds. The last bucket has no bound.
    public static let bounds: [Int64] = [
        250_000, 500_000, 1_000_000, 2_500_000, 5_000_000, 10_000_000, 25_000_000, 50_000_000, 100_000_000, 250_000_000, 500_000_000,
        1_000_000_000, 2_500_000_000, 5_000_000_000, 10_000_000_000, 30_000_000_000, 60_000_000_000,
    ]

    /// The number of samples in each bucket.
    public private(set) var counts = Array(repeating: UInt64(0), count: bounds.count + 1)
    /// The sum of all samples, in nanoseconds.
    public private(set) var sum: Int64 = 0

    public init() {}

    public var count: UInt64 { counts.reduce(0, +) }

    /// - Parameter times: the number of samples with this duration.
    public mutating func note(nanoseconds: Int64, times: Int = 1) {
        var place = 0
        while place < Self.bounds.count, nanoseconds > Self.bounds[place] { place += 1 }
        counts[place] &+= UInt64(times)
        sum &+= nanoseconds &* Int64(times)
    }

    public static func += (a: inout DurationHistogram, b: DurationHistogram) {
        for place in a.counts.indices { a.counts[place] &+= b.counts[place] }
        a.sum &+= b.sum
    }
}
