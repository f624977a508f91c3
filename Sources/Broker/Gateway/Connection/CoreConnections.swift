import DequeModule
package import Environment
package import KafkaProtocol

/// The client connections of one core, and their shared state. Confined to that core.
///
/// The core calls ``endTurn(at:)`` after each turn to send responses, resume paused connections and close idle ones.
package final class CoreConnections {
    /// The queues in which a connection waits for the end of a turn. It can be in several, but only once in each.
    struct Queues: OptionSet {
        let rawValue: UInt8

        static var flush: Queues { Queues(rawValue: 1) }
        static var resume: Queues { Queues(rawValue: 2) }
        static var budget: Queues { Queues(rawValue: 4) }
        static var unauthenticated: Queues { Queues(rawValue: 8) }
    }

    package let core: Int
    package let limits: ConnectionLimits
    package let budget: NodeBudget
    /// Must outlive this object.
    unowned let server: any RequestServer
    let environment: any NodeEnvironment

    /// Memory held by unsent responses: those that wait for earlier ones, and large ones that were written to sockets.
    package var answerBytes: Int {
        get { responseMemory.used }
        set { responseMemory.used = newValue }
    }
    private var responseMemory: SharedLimit.Share

    private var byID: [ConnectionID: Connection] = [:]
    /// All connections, in a deterministic order.
    private(set) var all: [Connection] = []
    private var nextSerial: UInt64 = 0

    private var awaitingFlush: [Connection] = []
    private var awaitingResume: Deque<Connection> = []
    private var awaitingBudget: [Connection] = []
    /// The value of ``NodeBudget/wakes`` when `awaitingBudget` was last checked.
    private var budgetWakes = 0
    private var unauthenticated: Deque<Connection> = []
    /// Unauthenticated connections served in the current interval.
    private var unauthenticatedServed = 0
    private var unauthenticatedIntervalEnd = Instant.origin
    var turnBudget = TurnBudget()
    private var phase = Phase.idle
    private var nextInspection = Instant.distantFuture
    private var drainReason: CloseReason?

    /// Shared by this core's handlers, so that they need not allocate a buffer for each response.
    var writer = WireWriter(capacity: 4096)

    package internal(set) var traffic = ClientTraffic()
    package internal(set) var meter = RequestMeter()

    /// The core's position in its turn. Work queued for a step that is still to come needs no extra turn.
    private enum Phase { case idle, beforeResuming, beforeFlushing }

    ///
    /// - Parameters:
    /// - core: the core's number.
    /// - environment: used to wake the core, and for logging.
    /// - server: serves the requests. It must outlive this object.
    package init(
        core: Int, environment: any NodeEnvironment, limits: ConnectionLimits, budget: NodeBudget, server: any RequestServer
    ) {
        self.core = core
        self.environment = environment
        // With a limit of 0 a connection would pause and resume forever.
        var limits = limits
        limits.requestsInFlightMax = max(1, limits.requestsInFlightMax)
        limits.requestBytesInFlightMax = max(1, limits.requestBytesInFlightMax)
        limits.answerBytesMax = max(1, limits.answerBytesMax)
        self.limits = limits
        self.budget = budget
        self.server = server
        responseMemory = SharedLimit.Share(of: budget.responses)
        writer.shortensStrings = true
    }

    /// Whether unsent responses fill their memory, so that further responses must send their records from disk.
    package var responsesAreFull: Bool { responseMemory.isExceeded }

    package var connectionCount: Int { all.count }
    /// Without the channels of entry nodes.
    package var clientConnectionCount: Int { all.count { !$0.isForwarded } }

    /// Registers a connection that was accepted on this core.
    package func open(
        remote: String, listener: ListenerName, principal: Principal = .anonymous, isForwarded: Bool = false, output: any ConnectionOutput,
        at now: Instant
    ) -> Connection {
        let id = ConnectionID(core: core, serial: nextSerial)
        nextSerial += 1
        let connection = Connection(
            id: id, remote: remote, listener: listener, isForwarded: isForwarded, coreConnections: self, output: output, at: now)
        connection.principal = principal
        connection.index = all.count
        all.append(connection)
        byID[id] = connection
        if !isForwarded { traffic.opened += 1 }
        if nextInspection == .distantFuture {
            nextInspection = now + inspectionInterval
            // The core must learn of the new deadline.
            environment.cores.wake(core: core)
        }
        server.connectionOpened(connection)
        // The server has now decided whether the client must authenticate.
        connection.identifyClient()
        if let drainReason { connection.finish(drainReason) }
        return connection
    }

    /// Nil if the connection has closed.
    package func connection(_ id: ConnectionID) -> Connection? { byID[id] }

    /// Responds to the request that the ticket identifies. Does nothing if its connection has closed.
    package func respond(_ ticket: RequestTicket, _ response: WireOutput) { byID[ticket.connection]?.respond(ticket.slot, response) }

    /// Marks the request that the ticket identifies as having no response.
    package func noAnswer(_ ticket: RequestTicket) { byID[ticket.connection]?.noAnswer(ticket.slot) }

    /// Announces that ``endTurn(at:)`` will follow. Calling it is optional, but avoids turns that have nothing to do.
    package func beginTurn() { phase = .beforeResuming }

    /// Resumes paused connections, sends the responses, and closes idle connections.
    /// - Returns: when it must be called again even if nothing happens; nil if there is no such deadline.
    package func endTurn(at now: Instant) -> Instant? {
        phase = .beforeResuming
        if !awaitingBudget.isEmpty, budget.wakes != budgetWakes { resumeRelieved() }
        serveUnauthenticated(at: now)
        phase = .beforeFlushing
        resumeSome(at: now)
        turnBudget.beginReading()
        flushAll()
        phase = .idle
        meter.turnEnds(at: now)
        if now >= nextInspection { inspectAll(at: now) }
        let next = unauthenticated.isEmpty ? nextInspection : min(nextInspection, unauthenticatedIntervalEnd)
        return next == .distantFuture ? nil : next
    }

    /// Stops gracefully: no further requests, and each connection closes once those in flight are answered.
    package func drain(_ reason: CloseReason) {
        drainReason = reason
        for connection in all { connection.finish(reason) }
    }

    /// Closes every connection now.
    package func closeAll(_ reason: CloseReason) {
        for connection in all { connection.close(reason) }
    }
}

// MARK: - For connections

extension CoreConnections {
    func flushSoon(_ connection: Connection) {
        guard connection.queues.insert(.flush).inserted else { return }
        awaitingFlush.append(connection)
        if awaitingFlush.count == 1, phase == .idle { environment.cores.wake(core: core) }
    }

    func resumeSoon(_ connection: Connection) {
        guard connection.queues.insert(.resume).inserted else { return }
        awaitingResume.append(connection)
        if awaitingResume.count == 1, phase != .beforeResuming { environment.cores.wake(core: core) }
    }

    /// Queues a connection that has yet to authenticate. These are served a few at a time, so that a thousand do not delay other clients.
    func serveUnauthenticatedSoon(_ connection: Connection) {
        guard connection.queues.insert(.unauthenticated).inserted else { return }
        unauthenticated.append(connection)
        if unauthenticated.count == 1, phase != .beforeResuming { environment.cores.wake(core: core) }
    }

    func resumeAfterRelief(_ connection: Connection) {
        guard connection.queues.insert(.budget).inserted else { return }
        awaitingBudget.append(connection)
        if awaitingBudget.count == 1 { budgetWakes = budget.wakes }
        budget.awaitRelief()
    }

    /// Logs a client that burdens the node. The ``OffenderLog`` suppresses repeats.
    func report(_ offence: Offence, of connection: Connection, _ text: @autoclosure () -> String) {
        budget.offenders.report(offence, of: connection, in: environment, text())
    }

    /// A connection has paused for lack of memory. That is reported only if its own client is the cause.
    func reportMemory(of connection: Connection) {
        if connection.memory.waitsForFrameMemory {
            report(.requestMemory, of: connection, "incomplete requests fill the client's share of memory; its large requests wait")
        } else if budget.isFilled(by: connection.memory.share) {
            report(.requestMemory, of: connection, "the client's in-flight requests fill most of the node's memory for requests")
        }
    }

    func ended(_ connection: Connection, _ reason: CloseReason) {
        guard byID.removeValue(forKey: connection.id) != nil else { return }
        let last = all.removeLast()
        if last !== connection {
            last.index = connection.index
            all[connection.index] = last
        }
        if !connection.isForwarded { traffic.closed[reason.kind, default: 0] += 1 }
        if reason.logLevel == .debug {
            environment.log(.debug, "client \(connection.remote) (connection \(connection.id)): \(reason)")
        } else {
            report(reason.offence, of: connection, "\(reason)")
        }
        server.connectionClosed(connection, reason)
    }

    /// The response to an unsupported version of ApiVersions: UNSUPPORTED_VERSION in the v0 format, which every client can read. As in
    /// Kafka, it lists only the versions of ApiVersions itself (KIP-511).
    func unsupportedApiVersions(correlationID: Int32) -> WireOutput {
        let served = server.versions(of: .apiVersions) ?? 0...0
        writer.beginFrame()
        writer.int32(correlationID)
        writer.errorCode(.unsupportedVersion)
        writer.int32(1)
        writer.int16(ApiKey.apiVersions.rawValue)
        writer.int16(served.lowerBound)
        writer.int16(served.upperBound)
        do {
            return try writer.takeFrame()
        } catch {
            violated("numbers must fit their fields: \(error)")
        }
    }
}

// MARK: - Parts of a turn

extension CoreConnections {
    private func resumeRelieved() {
        let relieved = awaitingBudget
        awaitingBudget.removeAll(keepingCapacity: true)
        for connection in relieved {
            connection.queues.remove(.budget)
            if connection.isOpen { connection.resumeIfRelieved() }
        }
    }

    /// Unauthenticated connections served in one interval. They take about 300 us of the core.
    private static var unauthenticatedMax: Int { 4 }
    /// The rest of each interval is left to authenticated clients.
    private static var unauthenticatedInterval: Duration { .milliseconds(1) }

    private func serveUnauthenticated(at now: Instant) {
        guard !unauthenticated.isEmpty else { return }
        if now >= unauthenticatedIntervalEnd {
            unauthenticatedServed = 0
            unauthenticatedIntervalEnd = now + Self.unauthenticatedInterval
        }
        while unauthenticatedServed < Self.unauthenticatedMax, let connection = unauthenticated.popFirst() {
            unauthenticatedServed += 1
            connection.queues.remove(.unauthenticated)
            connection.serveUnauthenticated(at: now)
        }
    }

    /// Makes at most one pass, within the ``TurnBudget``. A connection that pauses and can resume again waits after all others, so that one
    /// client cannot monopolize the core.
    private func resumeSome(at now: Instant) {
        guard !awaitingResume.isEmpty else { return }
        let count = min(awaitingResume.count, TurnBudget.requestsMax)
        let end = environment.clock.now + TurnBudget.resumingMax
        for _ in 0..<count {
            let connection = awaitingResume.removeFirst()
            connection.queues.remove(.resume)
            turnBudget.beginResuming(oneOf: count)
            connection.resume(at: now)
            if environment.clock.now >= end { break }
        }
        if !awaitingResume.isEmpty { environment.cores.wake(core: core) }
    }

    private func flushAll() {
        // The list can grow during the loop: a flush may close a connection, and the server may then respond on others.
        var next = 0
        while next < awaitingFlush.count {
            let connection = awaitingFlush[next]
            connection.queues.remove(.flush)
            connection.flush()
            next += 1
        }
        awaitingFlush.removeAll(keepingCapacity: true)
    }

    /// The precision of the connection timeouts.
    private var inspectionInterval: Duration {
        min(max(min(limits.idleMax ?? limits.stalledFrameMax, limits.stalledFrameMax) / 4, .milliseconds(10)), .seconds(10))
    }

    private func inspectAll(at now: Instant) {
        for connection in all { connection.inspect(at: now) }
        // This also removes closed connections from `awaitingBudget`.
        resumeRelieved()
        nextInspection = all.isEmpty ? .distantFuture : now + inspectionInterval
    }
}
