import Environment
import Synchronization

/// What one connection holds of the ``NodeBudget``, charged to its client. Confined to the connection's core.
struct ConnectionMemory {
    private let budget: NodeBudget
    private let id: ConnectionID
    /// Whether an entry node has admitted the requests within its own budget. They are charged here too, and so keep this node's own
    /// clients waiting. They wait only on the entry node: see ``ForwardingLink/hasRoom(forSmallClient:)``.
    private let isAdmitted: Bool
    private(set) var share: ClientShare
    /// Bytes of its in-flight requests.
    private var taken = 0
    /// The announced length of its incomplete request, and the bytes received of it.
    private var frameLength = 0
    private var frameBytes = 0
    private var verdict = PartialFrames.Verdict.read
    /// ``PartialFrames/progress(around:)`` at the last inspection.
    private var progress = 0
    /// Whether other frames waited for this one at the last inspection.
    private var wasBlocking = false

    init(_ budget: NodeBudget, id: ConnectionID, client: ClientKey, isAdmitted: Bool = false) {
        self.isAdmitted = isAdmitted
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

    /// Whether the incomplete request must not receive more for now.
    var waitsForFrameMemory: Bool { verdict != .read }
    /// Whether the connection must close, because its client's waiting requests hold too much.
    var isFarOverShare: Bool { verdict == .close }

    /// Whether the incomplete request holds memory that other requests may wait for.
    var holdsLargeFrame: Bool { frameBytes > budget.freeFrameBytes }
    /// Whether its client's in-flight requests hold a quarter of the budget or more.
    var holdsQuarterOfBudget: Bool { share.bytes.load(ordering: .relaxed) >= budget.bytesMax / 4 }

    /// Whether the connection may continue reading.
    var hasRoom: Bool { isAdmitted || !waitsForFrameMemory && (budget.hasRoom || budget.hasReserve(for: share, length: frameLength)) }

    /// Whether a paused connection may resume.
    mutating func isRelieved() -> Bool {
        if isAdmitted { return true }
        if waitsForFrameMemory { verdict = budget.holdFrame(frameBytes, of: frameLength, on: id, for: share) }
        return !waitsForFrameMemory && (budget.isRelieved || budget.hasReserve(for: share, length: frameLength))
    }

    /// Charges the bytes received so far of an incomplete request.
    mutating func holdFrame(received: Int, of length: Int) {
        frameLength = length
        guard received > frameBytes else { return }
        budget.addPartial(received - frameBytes)
        frameBytes = received
        if received > budget.freeFrameBytes { verdict = budget.holdFrame(received, of: length, on: id, for: share) }
    }

    /// Charges a read that arrived after the incomplete request had to wait.
    mutating func holdLateRead(_ bytes: Int) {
        if waitsForFrameMemory { holdFrame(received: frameBytes + bytes, of: frameLength) }
    }

    /// The incomplete request, if there is one, is complete or dropped.
    mutating func releaseFrame(isComplete: Bool = false) {
        guard frameLength > 0 else { return }
        budget.addPartial(-frameBytes)
        if frameBytes > budget.freeFrameBytes { budget.releaseFrame(on: id, isComplete: isComplete) }
        frameLength = 0
        frameBytes = 0
        verdict = .read
        progress = 0
        wasBlocking = false
    }

    /// Call once for each inspection.
    /// - Returns: whether the frame waits, and its client has completed another since the last call.
    mutating func isQueueMoving() -> Bool {
        guard waitsForFrameMemory else { return false }
        let before = progress
        progress = budget.frameProgress(around: id)
        return progress != before
    }

    /// Call once for each inspection.
    /// - Parameter isClientsTurn: false while the node itself keeps the client from sending.
    /// - Returns: whether other clients have waited for this frame at two inspections in a row.
    mutating func inspectFrame(isClientsTurn: Bool) -> Bool {
        let isBlocking = isClientsTurn && frameBytes > budget.freeFrameBytes && budget.frameBlocksOthers(on: id)
        defer { wasBlocking = isBlocking }
        return isBlocking && wasBlocking
    }

    /// Charges a complete request.
    mutating func take(_ bytes: Int) {
        taken += bytes
        budget.take(bytes, for: share)
        releaseFrame(isComplete: true)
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
