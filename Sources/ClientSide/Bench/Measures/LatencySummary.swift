/// The percentiles of a histogram, in milliseconds.
package struct LatencySummary: Sendable, Codable, Hashable {
    package var count: UInt64
    package var p50: Double
    package var p90: Double
    package var p99: Double
    package var p999: Double
    package var max: Double

    package init(_ histogram: LatencyHistogram) {
        func milliseconds(_ nanoseconds: UInt64) -> Double { rounded(Double(nanoseconds) / 1e6, 4) }
        count = histogram.count
        p50 = milliseconds(histogram.percentile(0.5))
        p90 = milliseconds(histogram.percentile(0.9))
        p99 = milliseconds(histogram.percentile(0.99))
        p999 = milliseconds(histogram.percentile(0.999))
        max = milliseconds(histogram.maxNanoseconds)
    }
}

/// Rounds to a number of decimal places.
func rounded(_ value: Double, _ digits: Int) -> Double {
    var scale = 1.0
    for _ in 0..<digits { scale *= 10 }
    return (value * scale).rounded() / scale
}
