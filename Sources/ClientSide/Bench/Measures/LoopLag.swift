import NIOCore

/// Measures the lag of one of the load generator's event loops, as the delay of a timer that fires every few milliseconds. This part of a
/// measured latency is not caused by the server. Confined to its event loop.
final class LoopLag {
    private static let interval: TimeAmount = .milliseconds(5)

    private let loop: any EventLoop
    private(set) var latencies = LatencyHistogram()
    private var isStopped = false

    init(loop: any EventLoop) { self.loop = loop }

    func start() { arm(.now() + Self.interval) }

    func stop() { isStopped = true }

    /// Returns the samples so far, and resets them.
    func take() -> LatencyHistogram {
        defer { latencies = LatencyHistogram() }
        return latencies
    }

    private func arm(_ due: NIODeadline) {
        loop.assumeIsolated().scheduleTask(deadline: due) {
            guard !self.isStopped else { return }
            let now = NIODeadline.now()
            self.latencies.record(nanoseconds: (now - due).nanoseconds)
            self.arm(now + Self.interval)
        }
    }
}
