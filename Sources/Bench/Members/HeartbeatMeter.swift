/// Collects the heartbeat latencies of many members. Confined to its event loop.
final class HeartbeatMeter {
    private(set) var latencies = LatencyHistogram()

    func record(nanoseconds: Int64) { latencies.record(nanoseconds: nanoseconds) }

    /// Returns the samples so far, and resets them.
    func take() -> LatencyHistogram {
        defer { latencies = LatencyHistogram() }
        return latencies
    }
}
