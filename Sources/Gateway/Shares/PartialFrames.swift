import Environment

/// Decides which incomplete requests of a node may receive more bytes.
///
/// A client may go on while it holds less than what is still free. One client therefore gets half of the memory at most, and something is
/// always left for the next. Frames that wait could block each other for ever, so one frame of the node, the *overflow*, is read to its end
/// outside of the limit. The waiting clients take turns at it.
struct PartialFrames {
    private struct Frame {
        let client: ClientKey
        var bytes = 0
        /// Those of them that count against other clients too.
        var sharedBytes = 0
        var isWaiting = false
    }

    private struct Client {
        var bytes = 0
        /// Oldest first.
        var waiting: [ConnectionID] = []
    }

    private let bytesMax: Int
    private var sharedBytes = 0
    private var frames: [ConnectionID: Frame] = [:]
    private var clients: [ClientKey: Client] = [:]
    /// The clients that have waiting frames. The first gets the overflow next.
    private var turns: [ClientKey] = []
    private var overflow: ConnectionID?

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    /// Records the bytes that a connection has received of its frame.
    /// - Returns: whether it may read on, and whether a waiting frame now may.
    mutating func hold(_ held: Int, on id: ConnectionID, of client: ClientKey) -> (mayRead: Bool, freesOthers: Bool) {
        guard overflow != id else { return (true, false) }
        var frame = frames[id] ?? Frame(client: client)
        // Each connection receives one read before it can be stopped. With many connections, these reads would use up what is left for
        // others, so beyond its share they count only against the client itself.
        if hasRoom(frame.client) {
            sharedBytes += held - frame.sharedBytes
            frame.sharedBytes = held
        }
        clients[frame.client, default: Client()].bytes += held - frame.bytes
        frame.bytes = held
        frames[id] = frame
        if hasRoom(frame.client) {
            stopWaiting(id)
            return (true, false)
        }
        guard overflow != nil else {
            makeOverflow(id)
            return (true, turns.contains(where: hasRoom))
        }
        if !frame.isWaiting {
            frames[id]?.isWaiting = true
            if clients[frame.client]?.waiting.isEmpty == true { turns.append(frame.client) }
            clients[frame.client]?.waiting.append(id)
        }
        return (false, false)
    }

    /// A connection's frame is complete or dropped.
    /// - Returns: whether a waiting frame may now read on.
    mutating func release(_ id: ConnectionID) -> Bool {
        guard overflow == id else {
            remove(id)
            return turns.contains(where: hasRoom)
        }
        overflow = nil
        guard let client = turns.first, let next = clients[client]?.waiting.first else { return false }
        turns.append(turns.removeFirst())
        makeOverflow(next)
        return true
    }

    /// Whether other frames wait for this connection's frame to end.
    func blocksOthers(_ id: ConnectionID) -> Bool { overflow == id && !turns.isEmpty }

    private func hasRoom(_ client: ClientKey) -> Bool { (clients[client]?.bytes ?? 0) < bytesMax - sharedBytes }

    private mutating func makeOverflow(_ id: ConnectionID) {
        remove(id)
        overflow = id
    }

    private mutating func remove(_ id: ConnectionID) {
        stopWaiting(id)
        guard let frame = frames.removeValue(forKey: id) else { return }
        sharedBytes -= frame.sharedBytes
        clients[frame.client]?.bytes -= frame.bytes
        if clients[frame.client]?.bytes == 0 { clients[frame.client] = nil }
    }

    private mutating func stopWaiting(_ id: ConnectionID) {
        guard let frame = frames[id], frame.isWaiting else { return }
        frames[id]?.isWaiting = false
        if let place = clients[frame.client]?.waiting.firstIndex(of: id) { clients[frame.client]?.waiting.remove(at: place) }
        if clients[frame.client]?.waiting.isEmpty == true { turns.removeAll { $0 == frame.client } }
    }
}
