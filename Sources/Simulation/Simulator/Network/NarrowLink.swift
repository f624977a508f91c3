import Environment
import Raft
import Replication

/// A link that loses large packets. A large frame stalls its connection, and the sender's timeout then closes the link. It stays closed,
/// because a handshake is large too.
struct NarrowLink {
    /// Smaller than a real MTU, because a simulated topic may accept only small batches.
    static let payloadBytesMax = 400
    static let timeout = PeerTiming.receiptMax.nanosecondsSaturating

    let ends: Set<Int>
    /// The simulated time at which the link is fixed.
    let until: Int64
    private(set) var closesAt: Int64?
    private var stalled: [(from: Int, lane: PeerFrame.Lane)] = []

    init(ends: Set<Int>, until: Int64) {
        self.ends = ends
        self.until = until
    }

    func isClosed(at now: Int64) -> Bool { now < until && closesAt.map { now >= $0 } ?? false }

    /// - Returns: whether the frame gets through.
    mutating func carry(_ frame: PeerFrame, from: Int, at now: Int64) -> Bool {
        if stalled.contains(where: { $0.from == from && $0.lane == frame.lane }) { return false }
        guard Self.isLarge(frame) else { return true }
        stalled.append((from, frame.lane))
        closesAt = closesAt ?? now + Self.timeout
        return false
    }

    private static func isLarge(_ frame: PeerFrame) -> Bool {
        var bytes = 0
        for message in frame.messages {
            if case .append(let append) = message.message.kind { bytes += append.entries.reduce(0) { $0 + $1.payload.readableBytes } }
        }
        for case .forwarded(let packet) in frame.notes {
            for case .data(_, let data) in packet.messages { bytes += data.readableBytes }
        }
        return bytes > payloadBytesMax
    }
}
