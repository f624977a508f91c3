import KafkaMessages
public import KafkaProtocol
public import NIOCore
public import TransportSecurity

/// One connection to a node, confined to its event loop. Requests are pipelined. Responses arrive in request order, and each is passed to
/// the callback of its request.
public final class RequestPipe: ChannelInboundHandler {
    public typealias InboundIn = ByteBuffer
    public typealias OutboundOut = ByteBuffer

    /// Receives the body of a response, without its header.
    public typealias Answer = (Result<ByteBuffer, KafkaClientError>) -> Void

    private struct Pending {
        let correlationID: Int32
        let api: ApiKey
        /// Nil if the caller decodes the header.
        let headerVersion: Int16?
        let deadline: NIODeadline
        let timeout: Duration
        let answer: Answer
    }

    public let address: BrokerAddress
    /// The API versions that the node supports; nil until its ApiVersions response arrives.
    public internal(set) var versions: ServedVersions?
    /// The certificate that the node presented; nil without TLS.
    public internal(set) var certificate: CertificateDetails?
    /// Called once, when the connection has ended and every request has failed.
    public var closed: (() -> Void)?

    private let options: ClientOptions
    private var splitter: ResponseSplitter
    private var pending = CircularBuffer<Pending>()
    private var lastCorrelationID: Int32 = 0
    private var context: ChannelHandlerContext?
    private(set) var failure: KafkaClientError?
    /// Whether the node has responded to any request after ApiVersions.
    private var isServed = false
    private var timer: (deadline: NIODeadline, task: Scheduled<Void>)?
    /// After this time, the next request re-authenticates first. Nil if the SASL session does not expire.
    private var renewalDue: NIODeadline?
    /// Requests that wait for re-authentication to finish.
    private var awaitingLogin: [() -> Void] = []
    private var writer = WireWriter(capacity: 512)

    init(address: BrokerAddress, options: ClientOptions) {
        self.address = address
        self.options = options
        splitter = ResponseSplitter(answerBytesMax: options.answerBytesMax)
    }

    /// Requests sent and not yet answered.
    public var inFlight: Int { pending.count }

    /// False once the connection has ended or failed.
    public var isOpen: Bool { failure == nil && context != nil }

    /// Nil once the connection has ended.
    var eventLoop: (any EventLoop)? { context?.eventLoop }

    /// The highest version of a request that both sides support.
    ///
    /// - Throws: ``KafkaClientError/unsupported(_:at:)``
    public func version<Request: RequestMessage>(for request: Request.Type) throws(KafkaClientError) -> Int16 {
        guard let version = versions?.highest(request) else { throw .unsupported(Request.apiKey, at: "\(address)") }
        return version
    }

    // MARK: Requests

    /// Sends a request and decodes its response.
    ///
    /// - Parameters:
    ///   - version: a version that the node supports.
    ///   - timeout: how long to wait for the response; nil for `requestTimeout`.
    ///   - answer: called once, on the event loop. It is called immediately if the request cannot be sent.
    @_semantics("optimize.sil.specialize.generic.never")
    public func send<Request: RequestMessage>(
        _ request: Request, version: Int16, timeout: Duration? = nil,
        _ answer: @escaping (Result<Request.Response, KafkaClientError>) -> Void
    ) {
        sendForBody(request, version: version, timeout: timeout) { [address] result in
            answer(result.flatMap { body in Self.decode(Request.self, body, version: version, from: address) })
        }
    }

    /// Like ``send(_:version:timeout:_:)``, but returns the response body undecoded.
    public func sendForBody<Request: RequestMessage>(
        _ request: Request, version: Int16, timeout: Duration? = nil, flush: Bool = true, _ answer: @escaping Answer
    ) {
        if let failure { return answer(.failure(failure)) }
        guard let context else { return answer(.failure(.closed(by: "\(address)", reason: "the connection is closed"))) }
        lastCorrelationID &+= 1
        let correlationID = lastCorrelationID
        let output: WireOutput
        do throws(ProtocolError) {
            output = try request.frame(correlationId: correlationID, clientId: options.clientID, version: version, with: &writer)
        } catch {
            return answer(.failure(.unwritable(Request.apiKey, error)))
        }
        let timeout = timeout ?? options.requestTimeout
        let deadline = NIODeadline.now() + TimeAmount(timeout)
        pending.append(
            Pending(
                correlationID: correlationID, api: Request.apiKey, headerVersion: Request.apiKey.responseHeaderVersion(version),
                deadline: deadline, timeout: timeout, answer: answer))
        write(output, context, promise: nil)
        if flush { context.flush() }
        watch(deadline)
    }

    /// Sends an encoded request. The caller gets the response with its header, checks the correlation id, and enforces a timeout.
    func sendFrame(_ frame: ByteBuffer, _ response: @escaping Answer) {
        if let failure { return response(.failure(failure)) }
        guard let context else { return response(.failure(.closed(by: "\(address)", reason: "the connection is closed"))) }
        let api = frame.getInteger(at: frame.readerIndex + 4, as: Int16.self).flatMap(ApiKey.init(rawValue:)) ?? .apiVersions
        pending.append(Pending(correlationID: 0, api: api, headerVersion: nil, deadline: .distantFuture, timeout: .zero, answer: response))
        context.writeAndFlush(wrapOutboundOut(frame), promise: nil)
    }

    /// Sends a request that has no response (Produce with acks = 0).
    ///
    /// - Parameter sent: called once the request is written to the socket, or with the error.
    public func sendWithoutAnswer<Request: RequestMessage>(
        _ request: Request, version: Int16, _ sent: @escaping (Result<Void, KafkaClientError>) -> Void
    ) {
        if let failure { return sent(.failure(failure)) }
        guard let context else { return sent(.failure(.closed(by: "\(address)", reason: "the connection is closed"))) }
        lastCorrelationID &+= 1
        let output: WireOutput
        do throws(ProtocolError) {
            output = try request.frame(correlationId: lastCorrelationID, clientId: options.clientID, version: version, with: &writer)
        } catch {
            return sent(.failure(.unwritable(Request.apiKey, error)))
        }
        let promise = context.eventLoop.makePromise(of: Void.self)
        let address = address
        promise.futureResult.assumeIsolated().whenComplete { result in
            sent(result.mapError { .closed(by: "\(address)", reason: "\(ConnectFailure($0))") })
        }
        write(output, context, promise: promise)
        context.flush()
    }

    /// Flushes the requests that were sent with `flush: false`.
    public func flush() { context?.flush() }

    /// Closes the connection. Requests in flight fail.
    public func close() { fail(.closed(by: "\(address)", reason: "closed by this client")) }

    static func decode<Request: RequestMessage>(
        _: Request.Type, _ body: ByteBuffer, version: Int16, from address: BrokerAddress
    ) -> Result<Request.Response, KafkaClientError> {
        do throws(ProtocolError) {
            return .success(try Request.Response.decode(body, version: version))
        } catch {
            return .failure(.badAnswer(from: "\(address)", to: Request.apiKey, error))
        }
    }

    private func write(_ output: WireOutput, _ context: ChannelHandlerContext, promise: EventLoopPromise<Void>?) {
        for (index, piece) in output.pieces.enumerated() {
            // Requests consist of bytes in memory. Only a server's responses contain file regions.
            guard case .bytes(let bytes) = piece else { continue }
            context.write(wrapOutboundOut(bytes), promise: index == output.pieces.count - 1 ? promise : nil)
        }
    }

    // MARK: Re-authentication

    /// - Parameter milliseconds: the lifetime of the SASL session; 0 if it does not expire.
    func noteLogin(holdsFor milliseconds: Int64, from start: NIODeadline) {
        renewalDue = milliseconds > 0 ? start + .milliseconds(Int64(Int32(clamping: milliseconds / 2))) : nil
    }

    /// Calls `ask`, re-authenticating first if half of the session lifetime has passed (KIP-368). The node closes the connection if a
    /// request arrives after the session has expired, or during authentication.
    func whenLoggedIn(_ ask: @escaping () -> Void) {
        guard awaitingLogin.isEmpty else { return awaitingLogin.append(ask) }
        guard let renewalDue, renewalDue <= .now(), let login = options.login else { return ask() }
        awaitingLogin = [ask]
        login.logIn(self) { [self] result in
            // Report the failure as a closed connection, so that the client reconnects.
            if case .failure(let error) = result { fail(.closed(by: "\(address)", reason: "\(error)")) }
            let waiting = awaitingLogin
            awaitingLogin = []
            for ask in waiting { ask() }
        }
    }

    // MARK: Responses

    public func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    public func handlerRemoved(context: ChannelHandlerContext) {
        fail(.closed(by: "\(address)", reason: "the connection is closed"))
        self.context = nil
    }

    public func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard failure == nil else { return }
        splitter.append(unwrapInboundIn(data))
        do throws(ResponseSplitter.InvalidLength) {
            while let frame = try splitter.next() {
                take(frame)
                if failure != nil { return }
            }
        } catch {
            let api = pending.first?.api ?? .apiVersions
            fail(.badAnswer(from: "\(address)", to: api, .invalidLength(Int(error.length))))
        }
    }

    public func channelInactive(context: ChannelHandlerContext) {
        let advice =
            switch (versions, options.tls, options.login) {
            case (nil, nil, _): "; if it is a TLS listener, use SSL://\(address)"
            case (_?, _, nil) where !isServed: "; if the listener requires authentication, specify a user (--user)"
            default: ""
            }
        fail(.closed(by: "\(address)", reason: "connection closed\(advice)"))
        context.fireChannelInactive()
    }

    public func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // With TLS 1.3, the node verifies the client certificate after the client has finished its handshake.
        if versions == nil, let refusal = TLSRefusal(error) { return handshakeFailed(refusal) }
        fail(.closed(by: "\(address)", reason: "\(ConnectFailure(error))"))
    }

    func handshakeFailed(_ refusal: TLSRefusal) {
        // A node that closes the connection during the handshake may be restarting.
        if refusal == .leftEarly { return fail(.closed(by: "\(address)", reason: "\(refusal)")) }
        fail(.cannotConnect(to: "\(address)", reason: .tls(refusal)))
    }

    private func take(_ frame: ByteBuffer) {
        if versions != nil { isServed = true }
        guard let next = pending.popFirst() else {
            return fail(.badAnswer(from: "\(address)", to: .apiVersions, .trailingBytes(frame.readableBytes)))
        }
        guard let headerVersion = next.headerVersion else { return next.answer(.success(frame)) }
        do throws(ProtocolError) {
            let (header, bodyBytes) = try WireReader.open(frame) { reader throws(ProtocolError) in
                let header = try ResponseHeader(from: &reader, version: headerVersion)
                return (header, reader.bytesLeft)
            }
            // Responses arrive in request order.
            guard header.correlationId == next.correlationID else { throw .invalidLength(Int(header.correlationId)) }
            var body = frame
            body.moveReaderIndex(forwardBy: frame.readableBytes - bodyBytes)
            next.answer(.success(body))
        } catch {
            let failure = KafkaClientError.badAnswer(from: "\(address)", to: next.api, error)
            next.answer(.failure(failure))
            fail(failure)
        }
    }

    // MARK: Timeouts and failure

    private func watch(_ deadline: NIODeadline) {
        if let timer {
            guard deadline < timer.deadline else { return }
            timer.task.cancel()
        }
        guard let context else { return }
        let task = context.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.deadlineReached() }
        timer = (deadline, task)
    }

    private func deadlineReached() {
        timer = nil
        let now = NIODeadline.now()
        if let late = pending.first(where: { $0.deadline <= now }) {
            return fail(.timedOut(at: "\(address)", waitingFor: late.api, milliseconds: late.timeout.wholeMilliseconds))
        }
        if let next = pending.lazy.map(\.deadline).min(), next != .distantFuture { watch(next) }
    }

    private func fail(_ error: KafkaClientError) {
        guard failure == nil else { return }
        failure = error
        timer?.task.cancel()
        timer = nil
        let context = context
        while let next = pending.popFirst() { next.answer(.failure(error)) }
        context?.close(promise: nil)
        let closed = closed.take()
        closed?()
    }
}

extension Duration {
    var wholeMilliseconds: Int64 { components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000 }
}
