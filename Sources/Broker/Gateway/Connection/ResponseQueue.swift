import Environment
import KafkaProtocol

/// The pending responses of a connection, in request order. The slots of this ring are filled in any order, but only the first is sent.
struct ResponseQueue {
    enum State {
        case waiting
        case ready(WireOutput)
        /// The request has no response (Produce with acks=0).
        case silent
    }

    private struct Entry {
        var state: State
        var requestBytes: Int
    }

    /// Empty until the first request. After that its size is a power of two.
    private var ring: [Entry?] = []
    private(set) var first: UInt64 = 0
    private(set) var count = 0
    /// Bytes of the requests that have a slot.
    private(set) var requestBytes = 0
    /// Bytes of the responses that wait for an earlier one.
    private(set) var heldBytes = 0
    /// The part of `heldBytes` that is in memory.
    private(set) var heldBytesInMemory = 0

    /// Whether the connection's limits allow another request.
    func hasRoom(_ limits: ConnectionLimits) -> Bool {
        count < limits.requestsInFlightMax && requestBytes < limits.requestBytesInFlightMax && heldBytes < limits.answerBytesMax
    }

    /// Whether at most half of each limit is used.
    func isRelieved(_ limits: ConnectionLimits) -> Bool {
        count <= limits.requestsInFlightMax / 2 && requestBytes <= limits.requestBytesInFlightMax / 2
            && heldBytes <= limits.answerBytesMax / 2
    }

    /// Appends a slot for a request of `bytes` bytes.
    mutating func open(bytes: Int) -> ResponseSlot {
        if count == ring.count { grow() }
        let slot = first &+ UInt64(count)
        ring[place(slot)] = Entry(state: .waiting, requestBytes: bytes)
        count += 1
        requestBytes += bytes
        return ResponseSlot(slot)
    }

    /// Fills a slot. Call once per slot: the client would read a second response as the response to its next request.
    mutating func fill(_ slot: ResponseSlot, _ state: State) {
        invariant(slot.rawValue &- first < UInt64(count), "a response must belong to a pending request")
        let index = place(slot.rawValue)
        guard case .waiting = ring[index]?.state else { violated("a request must get only one response") }
        if case .ready(let output) = state {
            heldBytes += output.count
            heldBytesInMemory += output.bytesInMemory
        }
        ring[index]?.state = state
    }

    /// Whether `slot` is the next to be sent.
    func isFirst(_ slot: ResponseSlot) -> Bool { count > 0 && slot.rawValue == first }

    /// Removes the first slot if it is filled, and returns its content and the size of its request.
    mutating func popReady() -> (state: State, requestBytes: Int)? {
        guard count > 0, let entry = ring[place(first)] else { return nil }
        switch entry.state {
        case .waiting: return nil
        case .ready(let output):
            heldBytes -= output.count
            heldBytesInMemory -= output.bytesInMemory
        case .silent: break
        }
        removeFirst(entry.requestBytes)
        return (entry.state, entry.requestBytes)
    }

    /// Removes the first slot unfilled, because its response is sent at once. This common case never stores the response in the ring.
    /// - Returns: the size of the slot's request.
    mutating func popWaiting() -> Int {
        guard count > 0, let entry = ring[place(first)], case .waiting = entry.state else {
            violated("a request must get only one response")
        }
        removeFirst(entry.requestBytes)
        return entry.requestBytes
    }

    /// Frees the ring if it is empty, since a burst may have grown it.
    mutating func trim() {
        if count == 0 { ring = [] }
    }

    /// Drops all slots. Their numbers are not reused.
    mutating func clear() {
        first &+= UInt64(count)
        count = 0
        requestBytes = 0
        heldBytes = 0
        heldBytesInMemory = 0
        ring = []
    }

    private func place(_ slot: UInt64) -> Int { Int(truncatingIfNeeded: slot) & (ring.count - 1) }

    private mutating func removeFirst(_ bytes: Int) {
        ring[place(first)] = nil
        first &+= 1
        count -= 1
        requestBytes -= bytes
    }

    private mutating func grow() {
        let old = ring
        let oldMask = old.count - 1
        ring = Array(repeating: nil, count: max(1, old.count * 2))
        for offset in 0..<count {
            let slot = first &+ UInt64(offset)
            ring[place(slot)] = old[Int(truncatingIfNeeded: slot) & oldMask]
        }
    }
}

/// The position of a response on its connection. Requests are numbered from 0 as they are read.
package struct ResponseSlot: Hashable, Comparable, Sendable, CustomStringConvertible {
    let rawValue: UInt64

    init(_ rawValue: UInt64) { self.rawValue = rawValue }

    package static func < (a: ResponseSlot, b: ResponseSlot) -> Bool { a.rawValue < b.rawValue }
    package var description: String { "\(rawValue)" }
}
