import DequeModule
import Replication

/// One end of a forwarding link, which delivers messages once and in order although frames are lost, repeated or reordered.
///
/// Messages are sent again only when the other end reports a gap. On a connection that is merely slow, nothing is sent twice.
struct ReliableStream {
    /// The part of a ``ForwardingPacket`` that the stream determines.
    struct Segment {
        var signal = ForwardingPacket.Signal.plain
        var acknowledged: UInt64
        var first: UInt64
        var messages: [ForwardingMessage] = []
    }

    /// A batch keeps its whole packet in memory at the serving node, so packets are no larger than a read from a client's socket.
    private static let packetBytesMax = 256 << 10
    /// Further messages after a gap are dropped, and are sent again.
    private static let earlyMax = 100_000

    private let windowBytes: Int

    /// The unacknowledged messages. The first `sentCount` of them have been sent.
    private var queue = Deque<ForwardingMessage>()
    /// The number of the first message in `queue`.
    private var base: UInt64 = 0
    private var sentCount = 0
    private var sentBytes = 0
    /// The size of `queue`.
    private(set) var bytesQueued = 0
    private var mustResend = false
    private var mustProbe = false
    /// `base` at the last tick, if messages were unacknowledged then.
    private var baseAtTick: UInt64?

    /// The number of the next message to deliver.
    private var expected: UInt64 = 0
    private var early: [UInt64: ForwardingMessage] = [:]
    /// Bytes received since the last packet was sent.
    private var bytesToAcknowledge = 0
    private var gapReportedAt: UInt64?
    /// Set if a packet is due even without messages.
    private var reply: ForwardingPacket.Signal?

    init(windowBytes: Int) { self.windowBytes = windowBytes }

    /// Whether a further message would wait for acknowledgements.
    var isFull: Bool { bytesQueued >= windowBytes }

    mutating func send(_ message: ForwardingMessage) {
        queue.append(message)
        bytesQueued += message.byteEstimate
    }

    /// Makes the other end respond.
    mutating func probe() { mustProbe = true }

    /// Call periodically. Acknowledges what no other packet has acknowledged, and probes if nothing was acknowledged for a whole period.
    mutating func tick() {
        if bytesToAcknowledge > 0 { reply = reply ?? .plain }
        if baseAtTick == base { mustProbe = true }
        baseAtTick = sentCount > 0 ? base : nil
    }

    /// - Returns: the messages that are next in order.
    mutating func receive(_ segment: Segment) -> [ForwardingMessage] {
        while base < segment.acknowledged, sentCount > 0 {
            let bytes = queue.removeFirst().byteEstimate
            base += 1
            sentCount -= 1
            sentBytes -= bytes
            bytesQueued -= bytes
        }
        if segment.signal == .gap, segment.acknowledged == base { mustResend = true }

        var delivered: [ForwardingMessage] = []
        for (offset, message) in segment.messages.enumerated() {
            let number = segment.first &+ UInt64(offset)
            if number > expected, early.count < Self.earlyMax { early[number] = message }
            var next = number == expected ? message : nil
            while let ready = next {
                delivered.append(ready)
                bytesToAcknowledge += ready.byteEstimate
                expected += 1
                next = early.isEmpty ? nil : early.removeValue(forKey: expected)
            }
        }
        if segment.first > expected, segment.signal == .probe || gapReportedAt != expected {
            reply = .gap
            gapReportedAt = expected
        } else if segment.signal == .probe || bytesToAcknowledge > windowBytes / 4 {
            reply = reply ?? .plain
        }
        return delivered
    }

    /// What is to be sent now.
    mutating func takeSegments() -> [Segment] {
        if mustResend {
            sentCount = 0
            sentBytes = 0
            mustResend = false
        }
        var segments: [Segment] = []
        var packetBytes = 0
        // A message that is larger than the window is sent alone.
        while sentCount < queue.count, sentBytes < windowBytes {
            let message = queue[sentCount]
            let bytes = queue[sentCount].byteEstimate
            if segments.isEmpty || packetBytes + bytes > Self.packetBytesMax {
                segments.append(emptySegment(.plain))
                packetBytes = 0
            }
            segments[segments.count - 1].messages.append(message)
            sentCount += 1
            sentBytes += bytes
            packetBytes += bytes
        }
        if mustProbe { segments.append(emptySegment(.probe)) }
        if let reply, reply == .gap || segments.isEmpty { segments.append(emptySegment(reply)) }
        mustProbe = false
        reply = nil
        if !segments.isEmpty { bytesToAcknowledge = 0 }
        return segments
    }

    private func emptySegment(_ signal: ForwardingPacket.Signal) -> Segment {
        Segment(signal: signal, acknowledged: expected, first: base + UInt64(sentCount))
    }
}
