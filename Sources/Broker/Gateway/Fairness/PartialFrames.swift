import DequeModule
import Environment

/// Decides which incomplete requests of a node may receive more bytes.
///
/// A client's frames are *admitted* oldest first, as far as their announced lengths fit into its share, so that they can be read to their
/// end. Other clients are affected only by the received bytes of admitted frames: a client may keep reading while it holds fewer of these
/// than are still free. One client therefore gets half of the memory at most, and some is always left for the next.
///
/// Waiting frames could deadlock, so one frame of the node, the *overflow*, is read to its end outside of the limit. The waiting clients
/// take turns at it.
struct PartialFrames {
    enum Verdict {
        case read
        case wait
        /// The frames that wait for admission hold too much already.
        case close
    }

    private struct Frame {
        let client: ClientKey
        /// The part of the client's share that the frame reserves when it is admitted.
        let reserved: Int
        var bytes = 0
        /// The part of `bytes` that also counts against other clients.
        var sharedBytes = 0
        var isAdmitted = false
        var isWaiting = false
    }

    private struct Client {
        var frameCount = 0
        var reserved = 0
        var admittedBytes = 0
        var sharedBytes = 0
        /// The frames that are not admitted, oldest first, and their bytes. They all wait.
        var queued: Deque<ConnectionID> = []
        var queuedBytes = 0
        /// Oldest first.
        var waiting: Deque<ConnectionID> = []
        var completed = 0
    }

    private let bytesMax: Int
    private var sharedBytes = 0
    private var frames: [ConnectionID: Frame] = [:]
    private var clients: [ClientKey: Client] = [:]
    /// The clients that have waiting frames. The first gets the overflow next.
    private var turns: [ClientKey] = []
    private var overflow: (id: ConnectionID, client: ClientKey)?

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// A connection receives a few reads before it can be stopped. This leaves room for those of many well-behaved producers.
    private var queuedBytesMax: Int { 2 * bytesMax }

    /// Records the bytes that a connection has received of its frame.
    /// - Returns: what the connection must do, and whether a waiting frame may now resume.
    mutating func hold(_ held: Int, of length: Int, on id: ConnectionID, for client: ClientKey) -> (verdict: Verdict, freesOthers: Bool) {
        guard overflow?.id != id else { return (.read, false) }
        let frame = frames[id] ?? add(id, length: length, for: client)
        record(held, of: frame, on: id)
        if frame.isAdmitted, hasRoom(frame.client) {
            stopWaiting(id)
            return (.read, false)
        }
        guard overflow != nil else {
            makeOverflow(id, of: frame.client)
            return (.read, admitWaiting())
        }
        if !frame.isWaiting {
            frames[id]?.isWaiting = true
            if clients[frame.client]?.waiting.isEmpty == true { turns.append(frame.client) }
            clients[frame.client]?.waiting.append(id)
        }
        let isExcess = !frame.isAdmitted && held > frame.bytes && (clients[frame.client]?.queuedBytes ?? 0) > queuedBytesMax
        return (isExcess ? .close : .wait, false)
    }

    /// Removes a connection's frame, which is complete or dropped.
    /// - Returns: whether a waiting frame may now resume.
    mutating func release(_ id: ConnectionID, isComplete: Bool) -> Bool {
        guard let client = overflow?.id == id ? overflow?.client : frames[id]?.client else { return false }
        if isComplete { clients[client]?.completed += 1 }
        guard overflow?.id == id else {
            remove(id)
            return admitWaiting()
        }
        overflow = nil
        guard let nextClient = turns.first, let next = clients[nextClient]?.waiting.first else { return false }
        turns.append(turns.removeFirst())
        makeOverflow(next, of: nextClient)
        _ = admitWaiting()
        return true
    }

    /// Whether frames of other clients wait for this connection's frame to end.
    func blocksOthers(_ id: ConnectionID) -> Bool { overflow?.id == id && turns.contains { $0 != overflow?.client } }

    /// Changes whenever the client of this connection's frame completes another.
    func progress(around id: ConnectionID) -> Int { frames[id].flatMap { clients[$0.client]?.completed } ?? 0 }

    private func hasRoom(_ client: ClientKey) -> Bool { (clients[client]?.admittedBytes ?? 0) < bytesMax - sharedBytes }

    private mutating func add(_ id: ConnectionID, length: Int, for client: ClientKey) -> Frame {
        // One huge frame must not keep the client's other frames waiting.
        let frame = Frame(client: client, reserved: min(length, bytesMax / 4))
        frames[id] = frame
        clients[client, default: Client()].frameCount += 1
        clients[client]?.queued.append(id)
        if clients[client]?.queued.count == 1 { admitQueued(of: client) }
        return frames[id] ?? frame
    }

    private mutating func record(_ held: Int, of frame: Frame, on id: ConnectionID) {
        frames[id]?.bytes = held
        guard frame.isAdmitted else {
            clients[frame.client]?.queuedBytes += held - frame.bytes
            return
        }
        if hasRoom(frame.client) {
            sharedBytes += held - frame.sharedBytes
            clients[frame.client]?.sharedBytes += held - frame.sharedBytes
            frames[id]?.sharedBytes = held
        }
        clients[frame.client]?.admittedBytes += held - frame.bytes
    }

    private mutating func admitQueued(of key: ClientKey) {
        guard var client = clients.removeValue(forKey: key) else { return }
        let share = (bytesMax - (sharedBytes - client.sharedBytes)) / 2
        while let id = client.queued.first, let frame = frames[id], client.reserved == 0 || client.reserved + frame.reserved <= share {
            client.queued.removeFirst()
            client.queuedBytes -= frame.bytes
            client.admittedBytes += frame.bytes
            client.reserved += frame.reserved
            frames[id]?.isAdmitted = true
        }
        clients[key] = client
    }

    ///
    /// - Returns: whether a waiting frame may now resume.
    private mutating func admitWaiting() -> Bool {
        for key in turns { admitQueued(of: key) }
        return turns.contains { key in hasRoom(key) && clients[key].map { $0.waiting.count > $0.queued.count } == true }
    }

    private mutating func makeOverflow(_ id: ConnectionID, of client: ClientKey) {
        remove(id)
        overflow = (id, client)
    }

    private mutating func remove(_ id: ConnectionID) {
        stopWaiting(id)
        guard let frame = frames.removeValue(forKey: id), var client = clients.removeValue(forKey: frame.client) else { return }
        sharedBytes -= frame.sharedBytes
        client.sharedBytes -= frame.sharedBytes
        client.frameCount -= 1
        if frame.isAdmitted {
            client.reserved -= frame.reserved
            client.admittedBytes -= frame.bytes
        } else if let place = client.queued.firstIndex(of: id) {
            client.queued.remove(at: place)
            client.queuedBytes -= frame.bytes
        }
        if client.frameCount > 0 { clients[frame.client] = client }
    }

    private mutating func stopWaiting(_ id: ConnectionID) {
        guard let frame = frames[id], frame.isWaiting else { return }
        frames[id]?.isWaiting = false
        if let place = clients[frame.client]?.waiting.firstIndex(of: id) { clients[frame.client]?.waiting.remove(at: place) }
        if clients[frame.client]?.waiting.isEmpty == true { turns.removeAll { $0 == frame.client } }
    }
}
