package import Environment
import GroupCoordinator
package import KafkaProtocol
package import NIOCore

/// A client connection, without any I/O of its own. Confined to its core.
///
/// Bytes arrive through ``received(_:at:)``. Complete requests go to the ``RequestServer`` at once, in order. Responses may be produced in
/// any order, but are sent in request order. At a limit of `ConnectionLimits` the connection stops reading and starting requests, and it
/// resumes at half of that limit. So a client that does not read its responses uses bounded memory and delays no other connection.
///
/// Kafka promises that a request sees the effects of the earlier ones on its connection. The requests of producers and consumers get that
/// order from their partition or coordinator. An administrative write runs alone: it starts when all earlier requests have their
/// responses, and the next request starts when it has its own.
package final class Connection {
    package let id: ConnectionID
    /// The client's address, for logs and DescribeGroups.
    package let remote: String
    package let listener: ListenerName
    /// Whether the connection is a channel from an entry node, which has authenticated the client and charges its quotas.
    package let isForwarded: Bool
    /// Set by authentication.
    package var principal: Principal = .anonymous { didSet { identifyClient() } }
    /// Set by ApiVersions v3 and later (KIP-511); nil for older clients.
    package var clientSoftware: ClientSoftware? { didSet { clientID.traits = nil } }
    package private(set) var counters = ConnectionCounters()

    var authentication = ConnectionAuthentication()
    var quotas = ConnectionQuotas()
    package var fetches = ConnectionFetches()
    var produces = ConnectionProduces()
    /// By coordinator shard.
    var coordinatorRetries: [RaftGroupID: CoordinatorRetries<(_ isOvertaken: Bool, _ hasMoved: Bool) -> Void>] = [:]
    var workerResponses = WorkerResponses()
    /// Set with the first request of a consumer group.
    var groupSession: GroupSession?
    /// Set while a connection of a single-address listener is open.
    package var forwarding: ForwardingSession?
    var rates = RequestRates()
    /// Set once the client has sent a request that counts even if it then closes the connection, such as a Produce with acks=0.
    var servesAfterClose = false

    package let coreConnections: CoreConnections
    /// The queues of ``coreConnections`` that hold this connection.
    var queues: CoreConnections.Queues = []
    /// The position in ``CoreConnections/all``.
    var index = 0

    private var state = ConnectionState.serving
    private let output: BufferedOutput
    private(set) var input = RequestStream()
    private var responses = ResponseQueue()
    private(set) var memory: ConnectionMemory
    let openedAt: Instant
    /// When the client could begin to send requests. It is earlier than `openedAt` if the connection has waited to be accepted.
    let establishedAt: Instant
    private(set) var lastReceived: Instant
    private var clientID = KnownClientID()
    /// Whether the request that started last is an administrative write.
    private var followsWrite = false
    /// This connection's part of ``CoreConnections/answerBytes``.
    private var responseBytesCounted = 0

    init(
        id: ConnectionID, remote: String, listener: ListenerName, isForwarded: Bool, coreConnections: CoreConnections,
        output: any ConnectionOutput,
        at now: Instant
    ) {
        self.id = id
        self.remote = remote
        self.listener = listener
        self.isForwarded = isForwarded
        self.coreConnections = coreConnections
        self.output = BufferedOutput(output)
        openedAt = now
        establishedAt = now + (.zero - output.timeSinceLastSend)
        lastReceived = now
        memory = ConnectionMemory(coreConnections.budget, id: id, client: .unauthenticated, isAdmitted: isForwarded)
    }

    /// False once either side has closed the connection. Later responses are dropped.
    package var isOpen: Bool { if case .closed = state { false } else { true } }

    /// Determines which client is charged for memory, and forgets the permissions and quotas of the previous principal.
    func identifyClient() {
        authentication.cachedRights = nil
        quotas.cached = nil
        guard isOpen else { return }
        if principal != .anonymous {
            memory.assign(to: .principal(Name("\(principal)")))
        } else {
            memory.assign(to: authentication.isPending ? .unauthenticated : .address(address))
        }
    }

    /// The client id of the latest request, if any.
    package var latestClientID: String? { clientID.clientID }

    /// What the client's library is known to tolerate.
    var traits: ClientTraits {
        if let known = clientID.traits { return known }
        let traits = ClientTraits(software: clientSoftware.map { ($0.name, $0.version) }, clientID: latestClientID ?? "")
        clientID.traits = traits
        return traits
    }

    /// Requests started and not yet answered.
    package var requestsInFlight: Int { responses.count }

    /// The responses before this slot have been written.
    var oldestPendingSlot: ResponseSlot { ResponseSlot(responses.first) }

    // MARK: From the socket

    /// Accepts any fragment of the byte stream. The requests that it completes start before this returns, as far as the limits allow.
    package func received(_ bytes: ByteBuffer, at now: Instant) {
        guard state.acceptsRequests else { return }
        lastReceived = now
        counters.bytesIn &+= UInt64(bytes.readableBytes)
        if !isForwarded { coreConnections.traffic.bytesIn &+= UInt64(bytes.readableBytes) }
        input.append(bytes)
        // While paused, only buffer the bytes. They are split into requests on resuming.
        guard !state.isPaused else { return holdLateRead(bytes.readableBytes) }
        guard authentication.isPending else { return serveFrames(at: now) }
        // Bytes that wait in the queue of unauthenticated connections are not charged yet, so they must stay few.
        if queues.contains(.unauthenticated) { output.setReading(false) } else { coreConnections.serveUnauthenticatedSoon(self) }
    }

    /// The client will send nothing more, but bytes may still be in the socket. They are read within the usual limits.
    /// - Parameter unreachable: why no response can be sent; nil if the client may have half-closed the connection.
    package func peerHungUp(unreachable: CloseReason?) {
        guard isOpen else { return }
        input.noteHangUp(unreachable: unreachable)
        if !state.isServing { coreConnections.flushSoon(self) }
    }

    /// The last byte has been received. The connection serves all complete requests, and closes after the last response.
    package func receivedEnd(at now: Instant) {
        // A coordinator must learn at once that its member has stopped waiting, and it learns that from the closed connection.
        let looksClosed = input.looksClosed(after: now - lastReceived, isLibrary: isOfLibrary)
        if looksClosed { input.abandonment.set() }
        if looksClosed, input.awaitsGroup(in: responses) { close(.peer) } else { endInput() }
    }

    /// The socket has closed, or a network error has broken it. `text` describes the error.
    package func closedByPeer(broken text: String? = nil) {
        guard isOpen else { return }
        let reason: CloseReason = text.map { .transport($0) } ?? .peer
        let hasWork = input.mayHoldRequest || responses.count > 0 && !input.awaitsGroup(in: responses)
        guard servesAfterClose, hasWork else { return ended(reason) }
        input.noteHangUp(unreachable: reason)
        writabilityChanged(true)
        endInput()
    }

    private func endInput() {
        input.noteEnd()
        if !input.mayHoldRequest { finish(input.unreachable ?? .peer) }
        if isOpen { coreConnections.flushSoon(self) }
    }

    /// Called when the socket stops or resumes accepting bytes. See ``ConnectionOutput/write(_:)``.
    package func writabilityChanged(_ writable: Bool) {
        guard isOpen, output.isWritable != writable else { return }
        output.isWritable = writable
        if writable { resumeIfRelieved() }
    }

    // MARK: From the server

    /// Queues a response frame, length prefix included. It is sent at the end of a turn, after all earlier responses.
    package func respond(_ slot: ResponseSlot, _ response: WireOutput) {
        guard isOpen else { return }
        if responses.isFirst(slot) {
            memory.give(responses.popWaiting())
            emit(response)
            leaveInOrder()
        } else {
            responses.fill(slot, .ready(response))
            countResponses()
        }
        resumeOrCloseAfterResponse()
    }

    /// Marks a request as having no response (Produce with acks=0), so that later responses do not wait for it.
    package func noAnswer(_ slot: ResponseSlot) {
        guard isOpen else { return }
        if responses.isFirst(slot) {
            memory.give(responses.popWaiting())
            leaveInOrder()
        } else {
            responses.fill(slot, .silent)
        }
        resumeOrCloseAfterResponse()
    }

    /// Closes the connection. The server's `connectionClosed` is called before this returns.
    package func close(_ reason: CloseReason) {
        guard isOpen else { return }
        state = .closed  // First, because the output may call back.
        output.close(afterSending: reason.sendsPendingResponses)
        ended(reason)
    }

    /// Starts no further request, and closes the connection once all that were started are answered.
    package func finish(_ reason: CloseReason) {
        guard state.acceptsRequests else { return }
        state = .finishing(reason)
        output.setReading(false)
        input.clear()
        memory.releaseFrame()
        if responses.count == 0 { close(reason) }
    }

    /// Sends the written responses, and turns reading from the socket on or off. The core calls this at the end of a turn, so pausing and
    /// resuming within one turn costs no system call.
    package func flush() {
        if input.hasHungUp, isOpen, !state.isServing { stopWaiting() }
        guard isOpen else { return }
        output.flush()
        // A flush may close the connection, or make room.
        guard state.acceptsRequests else { return }
        if state.isPaused, output.isReading { coreConnections.traffic.throttled += 1 }
        output.setReading(!state.isPaused)
    }

    /// A client that has hung up may be gone, so its connection must not stay for the length of a long poll.
    private func stopWaiting() {
        if let reason = input.unreachable, !servesAfterClose { close(reason) } else { coreConnections.server.endWaits(of: self) }
    }
}

// MARK: - Requests in

extension Connection {
    /// Starts the complete requests, until a limit is reached.
    private func serveFrames(at now: Instant) {
        let limits = coreConnections.limits
        rates.beginBurst()
        var isShareSpent = false
        while state.acceptsRequests {
            if input.hasEnded, !input.mayHoldRequest { return endInput() }
            guard hasRoom, !rates.isBurstOver, !isShareSpent else { return pause() }
            let frameBytesMax = authentication.login?.frameBytesMax(limits) ?? limits.frameBytesMax
            switch input.next(frameBytesMax: frameBytesMax) {
            case .needsBytes:
                if input.hasEnded { return endInput() }
                memory.holdFrame(received: input.partialFrame.received, of: input.partialFrame.length)
                if memory.isFarOverShare { close(.noFrameMemory) } else if !memory.hasRoom { pause() }
                return
            case .invalidLength(let length): return close(.frameLength(length))
            case .frame(let frame):
                let isWrite = RequestHead.isAdministrativeWrite(frame)
                if isWrite || followsWrite, responses.count > 0 { return awaitEarlierResponses(before: frame) }
                followsWrite = isWrite
                memory.take(frame.readableBytes)
                serve(frame, bytes: frame.readableBytes, at: now)
                coreConnections.turnBudget.charge()
                isShareSpent = coreConnections.turnBudget.isSpent && input.mayHoldRequest
            }
        }
    }

    private func awaitEarlierResponses(before frame: ByteBuffer) {
        input.putBack(frame)
        pause()
        // Neither a long poll nor a held heartbeat may delay the request.
        fetches.noteOtherRequest(in: ResponseSlot(responses.first + UInt64(responses.count)))
        coreConnections.server.endWaits(of: self)
    }

    private func serve(_ frame: ByteBuffer, bytes: Int, at now: Instant) {
        if authentication.login?.takesBareTokens ?? false {
            counters.requests &+= 1
            return coreConnections.server.serve(token: frame, responses.open(bytes: bytes), of: self)
        }
        do throws(CloseReason) {
            let head = try RequestHead(frame, for: coreConnections.server, known: &clientID)
            counters.requests &+= 1
            let slot = responses.open(bytes: bytes)
            input.noteRequest(head.apiKey, in: slot)
            if !head.isServed, authentication.login?.hasExpired(at: now) ?? false {
                return close(.server("the client's SASL session had ended"))
            }
            guard head.isServed else { return respond(slot, coreConnections.unsupportedApiVersions(correlationID: head.correlationID)) }
            coreConnections.server.serve(
                Request(
                    connection: self, slot: slot, apiKey: head.apiKey, isAdministration: head.isAdministration, version: head.version,
                    correlationID: head.correlationID, clientID: head.clientID, body: head.body, receivedAt: now,
                    context: RequestContext(principal: principal, listener: listener, limits: coreConnections.limits)))
        } catch {
            close(error)
        }
    }
}

// MARK: - Responses out

extension Connection {
    /// Writes the responses that were waiting for the one just written.
    private func leaveInOrder() {
        while let (state, bytes) = responses.popReady() {
            memory.give(bytes)
            if case .ready(let response) = state { emit(response) }
        }
        countResponses()
    }

    /// Reports to the core the memory held by responses that wait for earlier ones.
    private func countResponses() {
        coreConnections.answerBytes += responses.heldBytesInMemory - responseBytesCounted
        responseBytesCounted = responses.heldBytesInMemory
    }

    private func emit(_ response: WireOutput) {
        counters.bytesOut &+= UInt64(response.count)
        if !isForwarded { coreConnections.traffic.bytesOut &+= UInt64(response.count) }
        output.write(response)
        coreConnections.flushSoon(self)
    }

    /// A response may have freed room for further requests, or may have been the last one.
    private func resumeOrCloseAfterResponse() {
        switch state {
        case .paused: resumeIfRelieved()
        case .finishing(let reason): if responses.count == 0 { close(reason) }
        case .serving, .closed: break
        }
    }
}

// MARK: - Limits

extension Connection {
    /// A large request that has begun is read to its end first, or it would hold its memory for the whole throttle time.
    private var isThrottled: Bool { quotas.isThrottled && !memory.holdsLargeFrame }

    /// Whether another request may be started.
    private var hasRoom: Bool {
        !isThrottled && !authentication.isVerifying && output.isWritable && responses.hasRoom(coreConnections.limits)
            && (produces.backlog?.acceptsMore ?? true) && workerResponses.isEmpty && memory.hasRoom
    }

    /// Whether the connection's own limits let it resume. The threshold is half of each limit, so that it does not pause at every request.
    private var isRelieved: Bool {
        !isThrottled && !authentication.isVerifying && output.isWritable && responses.isRelieved(coreConnections.limits)
            && (produces.backlog?.acceptsMore ?? true) && workerResponses.isEmpty && (input.deferred == nil || responses.count == 0)
    }

    /// Serves what an unauthenticated client has sent. See ``CoreConnections/serveUnauthenticatedSoon(_:)``.
    func serveUnauthenticated(at now: Instant) {
        if state.isServing { serveFrames(at: now) }
        if !output.isReading { coreConnections.flushSoon(self) }
    }

    private func pause() {
        state = .paused
        coreConnections.flushSoon(self)
        if !memory.hasRoom { coreConnections.reportMemory(of: self) }
        // The responses that free the room may have been written already, and then no later one would resume the connection.
        resumeIfRelieved()
    }

    private func holdLateRead(_ bytes: Int) {
        memory.holdLateRead(bytes)
        if memory.isFarOverShare { close(.noFrameMemory) } else { resumeIfRelieved() }
    }

    func resumeIfRelieved() {
        guard state.isPaused else { return }
        if !memory.isRelieved() {
            // Other cores take and release memory at any time. Register first and look again, so that no release is missed.
            coreConnections.resumeAfterRelief(self)
            guard memory.isRelieved() else { return }
        }
        if isRelieved { coreConnections.resumeSoon(self) }
    }

    /// Resumes a paused connection if there still is room. Only the core calls this, never the code that writes a response.
    func resume(at now: Instant) {
        guard state.isPaused else { return }
        guard isRelieved, memory.isRelieved() else { return resumeIfRelieved() }
        state = .serving
        // The time during which the node did not read does not count as a stall of the client.
        if input.isMidFrame { lastReceived = now }
        serveFrames(at: now)
        coreConnections.flushSoon(self)
    }

    /// Enforces the connection's timeouts. Called periodically.
    func inspect(at now: Instant) {
        let limits = coreConnections.limits
        if memory.isQueueMoving() { lastReceived = now }
        let quiet = now - lastReceived
        // A pause by the node is not a stall, unless the client caused it by not reading its responses.
        if input.isMidFrame, !state.isPaused || !output.isWritable, quiet > limits.stalledFrameMax { return close(.stalledFrame) }
        if memory.waitsForFrameMemory, quiet > limits.stalledFrameMax { return close(.noFrameMemory) }
        if memory.inspectFrame(isClientsTurn: !state.isPaused || !output.isWritable) { return close(.slowFrame) }
        if authentication.isPending, now - openedAt > limits.handshakeMax { return close(.authenticationTimeout) }
        if input.hasHungUp, input.awaitsGroup(in: responses), quiet > limits.lingerMax { return close(.peer) }
        if responses.count == 0 {
            if let idleMax = limits.idleMax, quiet > idleMax, !isForwarded, !quotas.isThrottled { return close(.idle) }
            responses.trim()
        }
    }

    /// Releases the connection's memory, and notifies the core.
    private func ended(_ reason: CloseReason) {
        workerResponses.abandon()
        input.abandonment.set()
        state = .closed
        produces.backlog?.connectionClosed()
        memory.releaseAll()
        responses.clear()
        countResponses()
        input.clear()
        output.discard()
        coreConnections.ended(self, reason)
    }
}
