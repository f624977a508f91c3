package import Environment
import Synchronization

/// Notices that the node has been paused, from a gap between its heartbeats. Thread-safe.
///
/// During a pause, clients give up on their requests and repeat them through another node. Forwarding the originals afterwards would apply
/// them twice and out of order: a late EndTxn would end the producer's next transaction.
package final class PauseWatch: Sendable {
    /// Kafka would have fenced the node by then. It is far below librdkafka's default timeouts.
    static let longPause: Duration = .seconds(10)

    private let gapMax: Duration
    private let times = Mutex<(heartbeat: Instant?, resumed: Instant?, resumedAfterLong: Instant?)>((nil, nil, nil))

    init(gapMax: Duration) { self.gapMax = gapMax }

    /// - Parameter now: nil if the node has no peers, and so sends no heartbeats.
    package func noteHeartbeat(at now: Instant?) {
        times.withLock { times in
            if let now, let last = times.heartbeat, now - last > gapMax { times.resumed = now }
            if let now, let last = times.heartbeat, now - last > Self.longPause { times.resumedAfterLong = now }
            times.heartbeat = now
        }
    }

    /// Also true between the end of a pause and the next heartbeat, when other cores may already read their sockets.
    func wasPaused(since start: Instant, at now: Instant) -> Bool {
        times.withLock { times in
            if let last = times.heartbeat, now - last > gapMax { return true }
            return times.resumed.map { $0 > start } ?? false
        }
    }

    /// The same for a pause of more than ``longPause``.
    func wasPausedLong(since start: Instant, at now: Instant) -> Bool {
        times.withLock { times in
            if let last = times.heartbeat, now - last > Self.longPause { return true }
            return times.resumedAfterLong.map { $0 > start } ?? false
        }
    }
}
