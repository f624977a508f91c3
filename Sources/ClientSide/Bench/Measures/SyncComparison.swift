/// Compares a server's latency with a plain append and sync on the same disk.
package struct SyncComparison: Sendable, Codable {
    package var latencyMs: LatencySummary
    /// The server's latency divided by the probe's.
    package var ratioP50: Double
    package var ratioP99: Double

    init(_ probe: LatencyHistogram, below server: LatencyHistogram) {
        let bare = LatencySummary(probe)
        let latency = LatencySummary(server)
        latencyMs = bare
        ratioP50 = bare.p50 > 0 ? rounded(latency.p50 / bare.p50, 2) : 0
        ratioP99 = bare.p99 > 0 ? rounded(latency.p99 / bare.p99, 2) : 0
    }
}
