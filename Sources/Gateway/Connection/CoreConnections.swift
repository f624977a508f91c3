import DequeModule
public import Environment
public import KafkaProtocol

/// The client connections of one core, and what they share. Confined to that core.
///
/// The core calls ``endTurn(at:)`` at the end of each of its turns: then answers leave, connections that paused go on, and those that are
/// idle are closed.
public final class CoreConnections {
    public let core: Int
    public let limits: ConnectionLimits
    public let budget: NodeBudget
    /// Must live as long as this does.
    unowned let server: any RequestServer
    private let environment: any NodeEnvironment

    /// Bytes of answers in memory that clients have not taken yet: those that wait for others before them, and large ones given to sockets.
    public var answerBytes = 0
    private let answerBytesMax: Int

    private var byID: [ConnectionID: Connection] = [:]
    /// All connections, in an order that depends on nothing but what happened.
    private(set) var all: [Connection] = []
    private var nextSerial: UInt64 = 0

    private var awaitingFlush: [Connection] = []
    private var awaitingResume: [Connection] = []
    private var awaitingBudget: [Connection] = []
    /// ``NodeBudget/wakes`` when `awaitingBudget` was last looked at.
    private var budgetWakes = 0
    private var awaitingHearing: Deque<Connection> = []
    /// Newcomers served since `nextHearing` was set.
    private var heard = 0
    private var nextHearing = Instant.origin
    private var phase = Phase.idle
    private var nextInspection = Instant.distantFuture
    private var drainReason: CloseReason?

    /// A writer for the answers of this core's handlers, so that none needs memory of its own.
    var writer = WireWriter(capacity: 4096)

    public internal(set) var traffic = ClientTraffic()
    public internal(set) var meter = RequestMeter()

    /// Where in a turn the core is: what the turn will still come to needs no further one.
    private enum Phase { case idle, beforeResuming, beforeFlushing }

    /// - Parameters:
    ///   - core: the core's number.
    ///   - environment: for its cores (to ask for turns) and its log.
    ///   - server: answers the requests; must live as long as this does.
    public init(
        core: Int, environment: any NodeEnvironment, limits: ConnectionLimits, budget: NodeBudget, server: any RequestServer
    ) {
        self.core = core
        self.environment = environment
        // With a limit of nothing a connection would be paused and relieved at once, for ever.
        var limits = limits
        limits.requestsInFlightMax = max(1, limits.requestsInFlightMax)
        limits.requestBytesInFlightMax = max(1, limits.requestBytesInFlightMax)
        limits.answerBytesMax = max(1, limits.answerBytesMax)
        self.limits = limits
        self.budget = budget
        self.server = server
        answerBytesMax = limits.nodeAnswerBytesMax / environment.cores.coreCount
        writer.shortensStrings = true
    }

    /// Whether records for another answer must come from the disk.
    var answersAreFull: Bool { answerBytes > answerBytesMax }

    /// Connections now open.
    public var connectionCount: Int { all.count }

    /// A new connection, accepted on this core.
    public func open(
        remote: String, listener: ListenerName, principal: Principal = .anonymous, output: any ConnectionOutput, at now: Instant
    ) -> Connection {
        let id = ConnectionID(core: core, serial: nextSerial)
        nextSerial += 1
        let connection = Connection(id: id, remote: remote, listener: listener, coreConnections: self, output: output, at: now)
        connection.principal = principal
        connection.index = all.count
        all.append(connection)
        byID[id] = connection
        traffic.opened += 1
        if nextInspection == .distantFuture {
            nextInspection = now + inspectionInterval
            // The core must learn of the new deadline.
            environment.cores.wake(core: core)
        }
        server.connectionOpened(connection)
        // The server has now decided whether the client must authenticate.
        connection.identify()
        if let drainReason { connection.finish(drainReason) }
        return connection
    }

    /// The connection of that name, if it is still open.
    public func connection(_ id: ConnectionID) -> Connection? { byID[id] }

    /// Answers a request that travelled; nothing if its connection is gone.
    public func answer(_ ticket: RequestTicket, _ answer: WireOutput) { byID[ticket.connection]?.answer(ticket.slot, answer) }

    /// Says of a request that travelled that it has no answer.
    public func noAnswer(_ ticket: RequestTicket) { byID[ticket.connection]?.noAnswer(ticket.slot) }

    /// Says that ``endTurn(at:)`` will follow. Optional: it saves turns that would find nothing to do.
    public func beginTurn() { phase = .beforeResuming }

    /// Ends the core's turn: lets connections go on that paused, sends what was answered, closes what is idle.
    /// - Returns: when it wants to be called again even if nothing happens; nil if never.
    public func endTurn(at now: Instant) -> Instant? {
        phase = .beforeResuming
        if !awaitingBudget.isEmpty, budget.wakes != budgetWakes { resumeRelieved() }
        hearNewcomers(at: now)
        phase = .beforeFlushing
        resumeAll(at: now)
        flushAll()
        phase = .idle
        meter.turnEnds(at: now)
        if now >= nextInspection { inspectAll(at: now) }
        let next = awaitingHearing.isEmpty ? nextInspection : min(nextInspection, nextHearing)
        return next == .distantFuture ? nil : next
    }

    /// Stops gracefully: no further requests, and each connection closes once those in flight are answered.
    public func drain(_ reason: CloseReason) {
        drainReason = reason
        for connection in all { connection.finish(reason) }
    }

    /// Closes every connection now.
    public func closeAll(_ reason: CloseReason) {
        for connection in all { connection.close(reason) }
    }
}

// MARK: - For connections

extension CoreConnections {
    func flushSoon(_ connection: Connection) {
        guard !connection.isAwaitingFlush else { return }
        connection.isAwaitingFlush = true
        awaitingFlush.append(connection)
        if awaitingFlush.count == 1, phase == .idle { environment.cores.wake(core: core) }
    }

    func resumeSoon(_ connection: Connection) {
        guard !connection.isAwaitingResume else { return }
        connection.isAwaitingResume = true
        awaitingResume.append(connection)
        if awaitingResume.count == 1, phase != .beforeResuming { environment.cores.wake(core: core) }
    }

    /// Has a newcomer wait for its turn: clients that log in are served a few at a time, so that a thousand of them delay nobody who is there already.
    func hearSoon(_ connection: Connection) {
        guard !connection.isAwaitingHearing else { return }
        connection.isAwaitingHearing = true
        awaitingHearing.append(connection)
        if awaitingHearing.count == 1, phase != .beforeResuming { environment.cores.wake(core: core) }
    }

    func resumeAfterRelief(_ connection: Connection) {
        guard !connection.isAwaitingBudget else { return }
        connection.isAwaitingBudget = true
        awaitingBudget.append(connection)
        if awaitingBudget.count == 1 { budgetWakes = budget.wakes }
        budget.awaitRelief()
    }

    /// Names a client that burdens the node in the log, once.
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
        traffic.closed[reason.kind, default: 0] += 1
        if reason.logLevel == .debug {
            environment.log(.debug, "client \(connection.remote) (connection \(connection.id)): \(reason)")
        } else {
            report(reason.offence, of: connection, "\(reason)")
        }
        server.connectionClosed(connection, reason)
    }

    /// The answer to ApiVersions in a version not served: error 35 in the oldest form, which every client can read, with the versions
    /// of ApiVersions alone, as Kafka does (KIP-511).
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
            connection.isAwaitingBudget = false
            if connection.isOpen { connection.resumeIfRelieved() }
        }
    }

    /// How many are served in a while, which takes them some 300 us of the core...
    private static var newcomersMax: Int { 4 }
    /// ...and how long that while is. The rest of the core is for those who are there.
    private static var hearingInterval: Duration { .milliseconds(1) }

    private func hearNewcomers(at now: Instant) {
        guard !awaitingHearing.isEmpty else { return }
        if now >= nextHearing { (heard, nextHearing) = (0, now + Self.hearingInterval) }
        while heard < Self.newcomersMax, let connection = awaitingHearing.popFirst() {
            heard += 1
            connection.isAwaitingHearing = false
            connection.hear(at: now)
        }
    }

    /// One round only: those that pause again and are relieved again wait for the next turn, so that one client cannot hold the core.
    private func resumeAll(at now: Instant) {
        guard !awaitingResume.isEmpty else { return }
        var resuming: [Connection] = []
        swap(&resuming, &awaitingResume)
        for connection in resuming {
            connection.isAwaitingResume = false
            connection.resume(at: now)
        }
    }

    private func flushAll() {
        // A flush may close a connection, and the server may then answer others: the list can grow meanwhile.
        var next = 0
        while next < awaitingFlush.count {
            let connection = awaitingFlush[next]
            connection.isAwaitingFlush = false
            connection.flush()
            next += 1
        }
        awaitingFlush.removeAll(keepingCapacity: true)
    }

    /// How exactly the limits of time are kept.
    private var inspectionInterval: Duration {
        min(max(min(limits.idleMax ?? limits.stalledFrameMax, limits.stalledFrameMax) / 4, .milliseconds(10)), .seconds(10))
    }

    private func inspectAll(at now: Instant) {
        for connection in all { connection.inspect(at: now) }
        // Also lets go of the closed connections in the list.
        resumeRelieved()
        nextInspection = all.isEmpty ? .distantFuture : now + inspectionInterval
    }
}
