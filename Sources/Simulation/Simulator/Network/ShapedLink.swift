import PeerProtocol
import Replication

/// One direction of a link with a lasting delay and a rate. Each connection keeps its order, and queues what the link cannot carry yet.
struct ShapedLink {
    /// In nanoseconds.
    let delay: Int64
    let bytesPerSecond: Int64
    /// The bytes of all frames so far, including those that are still queued.
    private(set) var sentBytes = 0
    /// The simulated time at which each connection's queue is empty.
    private var busyUntil: [PeerFrame.Lane: Int64] = [:]

    init(delay: Int64, bytesPerSecond: Int64) {
        self.delay = delay
        self.bytesPerSecond = bytesPerSecond
    }

    /// - Returns: the nanoseconds until the frame arrives.
    mutating func carry(_ frame: PeerFrame, at now: Int64) -> Int64 {
        let bytes = frame.byteEstimate
        sentBytes += bytes
        let time = max(1, Int64(bytes) * 1_000_000_000 / bytesPerSecond)
        let end = max(now, busyUntil[frame.lane] ?? 0) + time
        busyUntil[frame.lane] = end
        // The other connections do not queue behind records, but take their share of the rate from them.
        if frame.lane != .bulk { busyUntil[.bulk] = max(now, busyUntil[.bulk] ?? 0) + time }
        return end - now + delay
    }
}
