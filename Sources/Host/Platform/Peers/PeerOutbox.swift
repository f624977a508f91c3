import Environment
import Replication
import Synchronization

/// Outgoing frames between the cores and the sockets: one queue per peer and lane, bounded in bytes. Thread-safe.
final class PeerOutbox: Sendable {
    struct Key: Hashable {
        var node: NodeID
        var lane: PeerFrame.Lane
    }

    /// The result of adding a frame.
    enum Outcome {
        /// The frame is queued. If `wake` is true, the caller must wake the hub's loop.
        case queued(wake: Bool)
        /// The frame was dropped, because there is no connection.
        case noConnection
        /// The frame was dropped, because the queue is full. `before` counts the earlier drops on this connection.
        case full(before: Int)
    }

    private struct Queue {
        /// Each frame with its estimated size.
        var frames: [(frame: PeerFrame, bytes: Int)] = []
        var bytes = 0
        var dropped = 0

        /// Small frames of several cores become one, which is encoded, decoded and passed to the receiver's cores only once.
        mutating func append(_ frame: PeerFrame, bytes: Int) {
            self.bytes += bytes
            // A receiver handles a frame's messages first, then its snapshots, then its notes. Joining must not change their order.
            guard frame.lane != .forwarding, frame.snapshots.isEmpty, let last = frames.indices.last,
                frames[last].bytes + bytes <= PeerOutbox.joinedBytesMax,
                frame.messages.isEmpty || frames[last].frame.notes.isEmpty && frames[last].frame.snapshots.isEmpty
            else { return frames.append((frame, bytes)) }
            frames[last].frame.messages += frame.messages
            frames[last].frame.notes += frame.notes
            frames[last].bytes += bytes
        }
    }

    private struct State {
        var queues: [Key: Queue] = [:]
        /// The total size of all queues.
        var bytes = 0
        /// Queues that have become non-empty.
        var filled: [Key] = []

        mutating func replace(_ key: Key, by queue: Queue?) {
            bytes -= queues[key]?.bytes ?? 0
            queues[key] = queue
        }
    }

    private static let joinedBytesMax = 8 << 10

    private let limits: PeerLimits
    private let state = Mutex(State())

    init(_ limits: PeerLimits) { self.limits = limits }

    func add(_ frame: PeerFrame, to node: NodeID) -> Outcome {
        let bytes = frame.byteEstimate
        let bytesMax = frame.lane == .control ? limits.controlQueueBytesMax : limits.bulkQueueBytesMax
        let key = Key(node: node, lane: frame.lane)
        return state.withLock { state in
            guard let index = state.queues.index(forKey: key) else { return .noConnection }
            let queued = state.queues.values[index].bytes
            // An empty queue accepts any frame, even one that exceeds the limit.
            let hasRoom = queued + bytes <= bytesMax && (frame.lane == .control || state.bytes + bytes <= limits.queuedBytesMax)
            guard queued == 0 || hasRoom else {
                defer { state.queues.values[index].dropped += 1 }
                return .full(before: state.queues.values[index].dropped)
            }
            state.queues.values[index].append(frame, bytes: bytes)
            state.bytes += bytes
            guard queued == 0 else { return .queued(wake: false) }
            state.filled.append(key)
            return .queued(wake: state.filled.count == 1)
        }
    }

    /// The queues that have gone from empty to non-empty since the last call.
    func takeFilled() -> [Key] {
        state.withLock { state in
            defer { state.filled.removeAll(keepingCapacity: true) }
            return state.filled
        }
    }

    /// Removes the oldest frames, up to `bytesMax` in total. Returns at least one frame unless the queue is empty.
    func take(_ key: Key, bytesMax: Int) -> [(frame: PeerFrame, bytes: Int)] {
        state.withLock { state in
            guard let index = state.queues.index(forKey: key) else { return [] }
            if state.queues.values[index].bytes <= bytesMax {
                state.bytes -= state.queues.values[index].bytes
                state.queues.values[index].bytes = 0
                var frames: [(frame: PeerFrame, bytes: Int)] = []
                swap(&frames, &state.queues.values[index].frames)
                return frames
            }
            var count = 0
            var bytes = 0
            for item in state.queues.values[index].frames {
                if count > 0, bytes + item.bytes > bytesMax { break }
                count += 1
                bytes += item.bytes
            }
            let frames = Array(state.queues.values[index].frames.prefix(count))
            state.queues.values[index].frames.removeFirst(count)
            state.queues.values[index].bytes -= bytes
            state.bytes -= bytes
            return frames
        }
    }

    /// Starts a queue for a new connection, and drops the frames that were queued for the previous one.
    func open(_ key: Key) { state.withLock { $0.replace(key, by: Queue()) } }

    func close(_ key: Key) { state.withLock { $0.replace(key, by: nil) } }

    /// The queued bytes of all peers together.
    var bytesQueued: Int { state.withLock(\.bytes) }
}
