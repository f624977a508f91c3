import Authorization
public import Environment
public import KafkaProtocol
public import NIOCore

/// A client connection: pure logic, confined to its core.
///
/// Bytes come in by ``received(_:at:)``; whole requests go to the ``RequestServer`` at once, in order; their answers, given in any order, leave
/// in the order of the requests. At a limit of `ConnectionLimits` it stops reading and starting requests, and goes on below half of it: a
/// client that does not read its answers costs bounded memory, and no other connection waits for it.
public final class Connection {
    public let id: ConnectionID
    /// The client's address, for logs and DescribeGroups.
    public let remote: String
    public let listener: ListenerName
    /// Set by authentication.
    public var principal: Principal = .anonymous { didSet { identify() } }
    /// What it may do, by one version of the rules. See `AccessControl.access(of:)`.
    var rights: (version: UInt64, rights: Rights)?
    /// What its client may use up. See `QuotaEnforcer.chargeArrival(of:)`.
    var quotas: ClientQuotas?
    /// How far its client is with its login; nil: the listener asks for none.
    var login: Login?
    /// What its client shows of itself is being checked. Further requests wait for that.
    var isBeingChecked = false { didSet { resumeIfRelieved() } }
    /// Set by ApiVersions v3 and later (KIP-511); nil for older clients.
    public var clientSoftware: ClientSoftware?
    /// The newest request that is no fetch: no fetch before it waits for records. See `GatewayCore.endLongPolls(before:)`.
    var newestBesideFetches: AnswerSlot?
    /// Its client has fetched over it.
    var hasFetched = false
    /// The next fetch is answered so that the client asks for metadata anew. See `GatewayCore.haveClientsAskAnew()`.
    var isToAskAnew = false
    /// Set with the first request of a consumer group.
    var groupSession: GroupSession?
    /// Set while its requests wait for a worker thread.
    var backlog: RequestBacklog?
    var rates = RequestRates()
    /// Whether its last Produce request decompressed to more than a core takes in a turn.
    var producesLargeBatches = false
    public private(set) var counters = ConnectionCounters()
    /// False once it is closed, by whichever side. Answers given after that are dropped.
    public private(set) var isOpen = true

    let coreConnections: CoreConnections
    private let output: any ConnectionOutput
    private var splitter = FrameSplitter()
    private var answers = AnswerQueue()
    private var tail = ResponseTail()
    private(set) var memory: ConnectionMemory
    let openedAt: Instant
    private(set) var lastReceived: Instant
    private var clientID = KnownClientID()

    /// Whether something was answered since the last flush.
    private var hasUnflushed = false
    /// What of this connection's answers stands in the core's count.
    private var answerBytesCounted = 0
    /// Whether the socket takes more; see ``ConnectionOutput/write(_:)``.
    private var isWritable = true
    /// Whether no further request is started, because of a limit.
    private var isPaused = false
    /// Whether the output was told not to read.
    private var isReadingStopped = false
    /// See ``rest(until:)``.
    var restsUntil: Instant?
    /// Set by ``finish(_:)``: no further request is started, and the connection closes when all are answered.
    private var finishing: CloseReason?

    // The core's marks: whether this connection stands in one of its lists, and where among all.
    var isAwaitingFlush = false
    var isAwaitingResume = false
    var isAwaitingBudget = false
    var isAwaitingHearing = false
    var index = 0

    init(
        id: ConnectionID, remote: String, listener: ListenerName, coreConnections: CoreConnections, output: any ConnectionOutput,
        at now: Instant
    ) {
        self.id = id
        self.remote = remote
        self.listener = listener
        self.coreConnections = coreConnections
        self.output = output
        openedAt = now
        lastReceived = now
        memory = ConnectionMemory(coreConnections.budget, id: id, client: .unauthenticated)
    }

    /// Finds out which client is charged, and forgets what applied to the previous principal.
    func identify() {
        (rights, quotas) = (nil, nil)
        guard isOpen else { return }
        memory.assign(to: principal != .anonymous ? .principal(Name("\(principal)")) : isNewcomer ? .unauthenticated : .address(address))
    }

    /// The client's address without its port.
    var address: String { GroupSession.address(remote) }

    /// As its requests named it; nil: none has.
    var latestClientID: String? { clientID.clientID }

    /// Requests started and not yet answered.
    public var requestsInFlight: Int { answers.count }

    // MARK: From the socket

    /// Takes bytes, however the network cut them. Requests complete with them are served before this returns, as far as limits allow.
    public func received(_ bytes: ByteBuffer, at now: Instant) {
        guard isOpen, finishing == nil else { return }
        lastReceived = now
        counters.bytesIn &+= UInt64(bytes.readableBytes)
        coreConnections.traffic.bytesIn &+= UInt64(bytes.readableBytes)
        splitter.append(bytes)
        // Paused: they wait, and are cut when there is room.
        guard !isPaused else { return holdLateRead(bytes.readableBytes) }
        guard isNewcomer else { return serveFrames(at: now) }
        // Bytes that wait for a newcomer's turn are not charged yet, so they must stay few.
        if isAwaitingHearing { setReading(false) } else { coreConnections.hearSoon(self) }
    }

    /// The other side closed the connection, or (with a text) the network broke it.
    public func closedByPeer(broken text: String? = nil) {
        guard isOpen else { return }
        ended(text.map { .transport($0) } ?? .peer)
    }

    /// The socket takes no more for now (false), or takes more again (true). See ``ConnectionOutput/write(_:)``.
    public func writabilityChanged(_ writable: Bool) {
        guard isOpen, isWritable != writable else { return }
        isWritable = writable
        if writable { resumeIfRelieved() }
    }

    // MARK: From the server

    /// Gives a request's answer: a whole frame, length prefix included. It leaves when all before it have, at the end of the turn.
    public func answer(_ slot: AnswerSlot, _ answer: WireOutput) {
        guard isOpen else { return }
        if answers.isFirst(slot) {
            memory.give(answers.popWaiting())
            emit(answer)
            leaveInOrder()
        } else {
            answers.fill(slot, .ready(answer))
            countAnswers()
        }
        settled()
    }

    /// Says that a request has no answer (Produce with acks=0); those behind it need not wait for one.
    public func noAnswer(_ slot: AnswerSlot) {
        guard isOpen else { return }
        if answers.isFirst(slot) {
            memory.give(answers.popWaiting())
            leaveInOrder()
        } else {
            answers.fill(slot, .silent)
        }
        settled()
    }

    /// Closes the connection. The server hears of it by `connectionClosed` before this returns.
    public func close(_ reason: CloseReason) {
        guard isOpen else { return }
        isOpen = false  // First: the output may call back.
        if reason.sendsRest {
            writeTail()
            output.flush()
        }
        output.close(afterSending: reason.sendsRest)
        ended(reason)
    }

    /// Starts no further request, and closes the connection once all that were started are answered.
    public func finish(_ reason: CloseReason) {
        guard isOpen, finishing == nil else { return }
        finishing = reason
        setReading(false)
        splitter.clear()
        memory.releaseFrame()
        if answers.count == 0 { close(reason) }
    }

    /// Sends what has been answered, and tells the output whether to read on. The core does this at the end of each turn: a connection that
    /// paused and went on within a turn costs no system call.
    public func flush() {
        guard isOpen else { return }
        writeTail()
        if hasUnflushed {
            hasUnflushed = false
            output.flush()
        }
        // A flush may close the connection, or make room.
        guard isOpen, finishing == nil else { return }
        if isPaused, !isReadingStopped { coreConnections.traffic.throttled += 1 }
        setReading(!isPaused)
    }
}

// MARK: - Requests in

extension Connection {
    /// Starts requests while there are whole ones and room for them.
    private func serveFrames(at now: Instant) {
        let limits = coreConnections.limits
        rates.beginBurst()
        while isOpen, finishing == nil {
            guard hasRoom, !rates.isBurstOver else { return pause() }
            switch splitter.next(frameBytesMax: login?.frameBytesMax(limits) ?? limits.frameBytesMax, trustsLength: false) {
            case .needsBytes:
                memory.holdFrame(received: splitter.bytesReceived, of: splitter.bytesBegun)
                if memory.isFarOverShare { close(.noFrameMemory) } else if !memory.hasRoom { pause() }
                return
            case .invalidLength(let length): return close(.frameLength(length))
            case .frame(let frame):
                memory.take(frame.readableBytes)
                serve(frame, bytes: frame.readableBytes, at: now)
            }
        }
    }

    private func serve(_ frame: ByteBuffer, bytes: Int, at now: Instant) {
        if login?.takesBareTokens ?? false {
            counters.requests &+= 1
            return coreConnections.server.serve(token: frame, answers.open(bytes: bytes), of: self)
        }
        do throws(CloseReason) {
            let head = try RequestHead(frame, for: coreConnections.server, known: &clientID)
            counters.requests &+= 1
            let slot = answers.open(bytes: bytes)
            if !head.isServed, login?.hasExpired(at: now) ?? false { return close(.server("the client's SASL session had ended")) }
            guard head.isServed else { return answer(slot, coreConnections.unsupportedApiVersions(correlationID: head.correlationID)) }
            coreConnections.server.serve(
                Request(
                    connection: self, slot: slot, apiKey: head.apiKey, version: head.version, correlationID: head.correlationID,
                    clientID: head.clientID, body: head.body, receivedAt: now,
                    context: RequestContext(principal: principal, listener: listener, limits: coreConnections.limits)))
        } catch {
            close(error)
        }
    }
}

// MARK: - Answers out

extension Connection {
    /// Lets go what need no longer wait behind the answer that just left.
    private func leaveInOrder() {
        while let (state, bytes) = answers.popReady() {
            memory.give(bytes)
            if case .ready(let answer) = state { emit(answer) }
        }
        countAnswers()
    }

    /// Reports to the core how much is in memory of answers that wait for others before them.
    private func countAnswers() {
        coreConnections.answerBytes += answers.heldBytesInMemory - answerBytesCounted
        answerBytesCounted = answers.heldBytesInMemory
    }

    private func emit(_ answer: WireOutput) {
        counters.bytesOut &+= UInt64(answer.count)
        coreConnections.traffic.bytesOut &+= UInt64(answer.count)
        hasUnflushed = true
        for piece in answer.pieces {
            if case .bytes(let bytes) = piece, bytes.readableBytes <= ResponseTail.copiedBytesMax {
                if let full = tail.add(bytes) { output.write(.bytes(full)) }
            } else {
                writeTail()
                output.write(piece)
            }
        }
        coreConnections.flushSoon(self)
    }

    private func writeTail() {
        if let bytes = tail.take() { output.write(.bytes(bytes)) }
    }

    /// After an answer: there may be room again, or nothing left to wait for.
    private func settled() {
        guard isOpen else { return }
        if isPaused { resumeIfRelieved() }
        if let reason = finishing, answers.count == 0 { close(reason) }
    }
}

// MARK: - Limits

extension Connection {
    /// A large request that has begun is read to its end first, or it would hold its memory for the whole throttle time.
    private var isThrottled: Bool { restsUntil != nil && !memory.holdsLargeFrame }

    /// Whether another request may be started.
    private var hasRoom: Bool {
        let limits = coreConnections.limits
        return !isThrottled && !isBeingChecked && isWritable && answers.count < limits.requestsInFlightMax
            && answers.requestBytes < limits.requestBytesInFlightMax && answers.heldBytes < limits.answerBytesMax
            && (backlog?.acceptsMore ?? true) && memory.hasRoom
    }

    /// Whether its own limits let a paused connection go on: below half of each, so that it does not stop and go with every request.
    private var isRelieved: Bool {
        let limits = coreConnections.limits
        return !isThrottled && !isBeingChecked && isWritable && answers.count <= limits.requestsInFlightMax / 2
            && answers.requestBytes <= limits.requestBytesInFlightMax / 2 && answers.heldBytes <= limits.answerBytesMax / 2
            && (backlog?.acceptsMore ?? true)
    }

    /// Whether its client has yet to log in.
    private var isNewcomer: Bool { login.map { !$0.hasEnded } ?? false }

    /// Serves what a newcomer has sent. Called by the core, see ``CoreConnections/hearSoon(_:)``.
    func hear(at now: Instant) {
        if isOpen, !isPaused, finishing == nil { serveFrames(at: now) }
        if isReadingStopped { coreConnections.flushSoon(self) }
    }

    private func pause() {
        isPaused = true
        coreConnections.flushSoon(self)
        if !memory.hasRoom { coreConnections.reportMemory(of: self) }
        // What was answered between the limit and here may be all there is.
        resumeIfRelieved()
    }

    private func holdLateRead(_ bytes: Int) {
        memory.holdLateRead(bytes)
        if memory.isFarOverShare { close(.noFrameMemory) } else { resumeIfRelieved() }
    }

    func resumeIfRelieved() {
        guard isPaused, finishing == nil else { return }
        if !memory.isRelieved() {
            // Other cores take and release memory at any time. Register first and look again, so that no release is missed.
            coreConnections.resumeAfterRelief(self)
            guard memory.isRelieved() else { return }
        }
        if isRelieved { coreConnections.resumeSoon(self) }
    }

    /// Goes on after a pause, if there still is room. Called by the core, never from within an answer.
    func resume(at now: Instant) {
        guard isOpen, isPaused, finishing == nil else { return }
        guard isRelieved, memory.isRelieved() else { return resumeIfRelieved() }
        isPaused = false
        // The time in which the node did not read is not the client's stall.
        if splitter.isMidFrame { lastReceived = now }
        serveFrames(at: now)
        coreConnections.flushSoon(self)
    }

    private func setReading(_ reading: Bool) {
        guard isReadingStopped == reading else { return }
        isReadingStopped = !reading
        output.setReading(reading)
    }

    /// Looks after a connection at which nothing may have happened for a while.
    func inspect(at now: Instant) {
        let limits = coreConnections.limits
        if memory.isQueueMoving() { lastReceived = now }
        let quiet = now - lastReceived
        // Not while it is we who do not read; a client that does not read its answers has only itself to wait for.
        if splitter.isMidFrame, !isPaused || !isWritable, quiet > limits.stalledFrameMax { return close(.stalledFrame) }
        if memory.waitsForFrameMemory, quiet > limits.stalledFrameMax { return close(.noFrameMemory) }
        if memory.inspectFrame(isClientsTurn: !isPaused || !isWritable) { return close(.slowFrame) }
        if isNewcomer, now - openedAt > limits.handshakeMax { return close(.authenticationTimeout) }
        if answers.count == 0 {
            if let idleMax = limits.idleMax, quiet > idleMax, restsUntil == nil { return close(.idle) }
            answers.trim()
        }
    }

    /// Gives everything back, and tells.
    private func ended(_ reason: CloseReason) {
        isOpen = false
        backlog?.connectionClosed()
        memory.releaseAll()
        answers.clear()
        countAnswers()
        splitter.clear()
        tail = ResponseTail()
        coreConnections.ended(self, reason)
    }
}
