import Environment

/// What one connection holds of the ``NodeBudget``, charged to its client. Confined to the connection's core.
struct ConnectionMemory {
    private let budget: NodeBudget
    private let id: ConnectionID
    private(set) var share: ClientShare
    /// Bytes of its in-flight requests.
    private var taken = 0
    /// The announced length of its incomplete request, and the bytes received of it.
    private var frameLength = 0
    private var frameBytes = 0
    /// Whether the incomplete request must not receive more for now.
    private(set) var waitsForFrameMemory = false
    /// Whether other frames waited for this one at the last inspection.
    private var wasBlocking = false

    init(_ budget: NodeBudget, id: ConnectionID, client: ClientKey) {
        self.budget = budget
        self.id = id
        share = budget.join(client)
    }

    /// Charges another client from now on, also for the requests in flight.
    mutating func assign(to client: ClientKey) {
        guard client != share.key else { return }
        let old = share
        share = budget.join(client)
        budget.take(taken, for: share)
        budget.give(taken, for: old)
        budget.leave(old)
    }

    /// Whether the connection may read on.
    var hasRoom: Bool { !waitsForFrameMemory && (budget.hasRoom || budget.hasReserve(for: share, length: frameLength)) }

    /// Whether a connection that paused may go on.
    mutating func isRelieved() -> Bool {
        if waitsForFrameMemory { waitsForFrameMemory = !budget.holdFrame(frameBytes, on: id, of: share) }
        return !waitsForFrameMemory && (budget.isRelieved || budget.hasReserve(for: share, length: frameLength))
    }

    /// Charges the bytes received so far of an incomplete request.
    mutating func holdFrame(received: Int, of length: Int) {
        frameLength = length
        guard received > frameBytes else { return }
        budget.addPartial(received - frameBytes)
        frameBytes = received
        if received > budget.freeFrameBytes { waitsForFrameMemory = !budget.holdFrame(received, on: id, of: share) }
    }

    /// The incomplete request, if there is one, is complete or dropped.
    mutating func releaseFrame() {
        guard frameLength > 0 else { return }
        budget.addPartial(-frameBytes)
        if frameBytes > budget.freeFrameBytes { budget.releaseFrame(on: id) }
        (frameLength, frameBytes, waitsForFrameMemory, wasBlocking) = (0, 0, false, false)
    }

    /// Call once for each inspection.
    /// - Returns: whether other frames have waited for this one at two inspections in a row.
    mutating func inspectFrame() -> Bool {
        let isBlocking = frameBytes > budget.freeFrameBytes && budget.frameBlocksOthers(on: id)
        defer { wasBlocking = isBlocking }
        return isBlocking && wasBlocking
    }

    /// Charges a complete request.
    mutating func take(_ bytes: Int) {
        taken += bytes
        budget.take(bytes, for: share)
        releaseFrame()
    }

    mutating func give(_ bytes: Int) {
        taken -= bytes
        budget.give(bytes, for: share)
    }

    /// The connection has ended. Call once.
    mutating func releaseAll() {
        releaseFrame()
        give(taken)
        budget.leave(share)
    }
}
