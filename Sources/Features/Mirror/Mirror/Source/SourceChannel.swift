import DequeModule
package import Environment
package import KafkaMessages
package import KafkaProtocol
import NIOCore

/// Pipelined requests to one broker of the source. Connects when it has a request, and has no timer otherwise. Confined to its core.
///
/// Each request completes once, in request order, and never inside `send`. If a request times out or the connection ends, all open
/// requests fail. Later ones wait for the back-off, so a caller may retry at once.
package final class SourceChannel {
    private struct Request {
        var deadline: Timers.ID
        /// Chooses the version, and returns the frame with this correlation id.
        var encode: (SourceChannel, Int32) throws(SourceFailure) -> ByteBuffer
        /// Returns the call that hands the response to the caller.
        var decode: (ByteBuffer, Int32) throws(SourceFailure) -> () -> Void
        var fail: (SourceFailure) -> Void
        var progress = Progress.waiting
    }

    private enum Progress {
        case waiting
        case sent(correlationID: Int32, cancel: () -> Void)
        /// It could not be encoded, and fails when the earlier requests have completed.
        case rejected(SourceFailure)
    }

    private enum State {
        case idle
        case backingOff(Timers.ID)
        case negotiating(cancel: () -> Void)
        case ready(any SourceConnection)
        case closed
    }

    package private(set) var address: SourceAddress
    /// From the latest connection.
    package private(set) var apiVersions: ApiVersionsResponse?
    /// Rises whenever a connection or an attempt ends. The broker may have restarted since.
    package private(set) var disconnects = 0
    /// Nil since the latest response.
    package private(set) var lastFailure: SourceFailure?

    private let options: SourceOptions
    private let connector: any SourceConnector
    private unowned let runtime: any SourceRuntime
    private var state = State.idle
    private var requests: Deque<Request> = []
    private var stopWatching: (() -> Void)?
    private var pause: RetryPause
    private var reconnectAt = Instant(nanoseconds: .min)
    private var correlationID: Int32 = 0

    package init(to address: SourceAddress, options: SourceOptions, connector: any SourceConnector, runtime: any SourceRuntime) {
        self.address = address
        self.options = options
        self.connector = connector
        self.runtime = runtime
        pause = RetryPause(options.backOff)
    }

    /// The number of requests that have not completed.
    package var openCount: Int { requests.count }

    /// Sends a request in the highest of `versions` that the broker supports.
    /// - Parameter timeout: includes connecting and the earlier requests, but not the back-off.
    package func send<Message: RequestMessage>(
        _ request: Message, versions: ClosedRange<Int16> = Message.versions, timeout: Duration? = nil,
        done: @escaping (Result<Message.Response, SourceFailure>) -> Void
    ) {
        send(versions: versions, timeout: timeout, build: { _ in request }, done: done)
    }

    /// For a request whose fields depend on the version.
    /// - Parameter build: called at most once, just before the request is sent. It must not use this channel.
    package func send<Message: RequestMessage>(
        versions: ClosedRange<Int16> = Message.versions, timeout: Duration? = nil, build: @escaping (Int16) -> Message,
        done: @escaping (Result<Message.Response, SourceFailure>) -> Void
    ) {
        if case .closed = state {
            _ = runtime.setTimer(at: runtime.now) { [closedFailure] in done(.failure(closedFailure)) }
            return
        }
        let timeout = timeout ?? options.requestTimeout
        // If the back-off counted, it could leave a slow source too little time in every attempt.
        let deadline = setTimer(at: max(runtime.now, reconnectAt) + timeout) { $0.timeOut("\(Message.apiKey)", after: timeout) }
        var version: Int16 = 0
        requests.append(
            Request(
                deadline: deadline,
                encode: { (channel, id) throws(SourceFailure) in
                    version = try channel.highestVersion(of: Message.self, among: versions)
                    return try channel.frame(build(version), version: version, correlationID: id)
                },
                decode: { [address] (bytes, id) throws(SourceFailure) in
                    let response: Message.Response = try Self.decode(bytes, version: version, correlationID: id, from: address)
                    return { done(.success(response)) }
                },
                fail: { done(.failure($0)) }))
        switch state {
        case .idle where runtime.now < reconnectAt: state = .backingOff(setTimer(at: reconnectAt) { $0.connect() })
        case .idle: connect()
        case .ready(let connection): transmit(requests.count - 1, on: connection)
        case .backingOff, .negotiating, .closed: break
        }
    }

    /// Ends the connection, for instance to abandon a long poll. Open requests fail before this returns.
    package func disconnect() { drop(closedFailure, next: .idle) }

    /// Like ``disconnect()``, and later requests fail too. The owner must call this, or the connection stays open.
    package func close() { drop(closedFailure, next: .closed) }

    /// Follows a broker to a new address.
    func move(to newAddress: SourceAddress) {
        guard newAddress != address else { return }
        let failure = SourceFailure(.unreachable, "the broker at \(address) has moved to \(newAddress)")
        address = newAddress
        drop(failure, next: .idle)
    }

    // MARK: - The connection

    private var closedFailure: SourceFailure { SourceFailure(.unreachable, "this node closed its connection to \(address)") }

    /// A timer for the current connection. Cancelling is not enough, because timers that are due together all fire.
    private func setTimer(at deadline: Instant, _ action: @escaping (SourceChannel) -> Void) -> Timers.ID {
        runtime.setTimer(at: deadline) { [self, before = disconnects] in if disconnects == before { action(self) } }
    }

    private func connect() {
        var opened: (any SourceConnection)?
        stopWatching = runtime.ask(
            { (closed: @escaping @Sendable (SourceFailure) -> Void) in
                let connection = connector.connect(
                    to: address, security: options.security, responseBytesMax: options.responseBytesMax, closed: closed)
                opened = connection
                return { connection.close() }
            }, done: { [self] in connectionEnded($0) })
        guard let opened else { violated("the runtime sends a request at once") }
        negotiate(on: opened)
    }

    private func negotiate(on connection: any SourceConnection) {
        // Kafka has had this version since 2.4.
        let id = nextCorrelationID()
        let version = Int16(3)
        let request = ApiVersionsRequest.with {
            $0.clientSoftwareName = "martlet-mirror"
            $0.clientSoftwareVersion = "1"
        }
        let bytes: ByteBuffer
        do throws(SourceFailure) {
            bytes = try frame(request, version: version, correlationID: id)
        } catch {
            state = .backingOff(setTimer(at: runtime.now) { $0.fail(error) })
            return
        }
        let timeout = options.connectTimeout
        let timer = setTimer(at: runtime.now + timeout) { $0.timeOut("a new connection", after: timeout) }
        let cancel = exchange(bytes, on: connection) { [self] response in
            runtime.cancelTimer(timer)
            // A broker that lacks the version responds in version 0, so look at the error code before decoding.
            guard response.getInteger(at: response.readerIndex + 4, as: Int16.self) != ErrorCode.unsupportedVersion.rawValue else {
                return fail(SourceFailure(.unsupported, "\(address) is too old: a mirror needs Kafka 2.8 or later"))
            }
            do throws(SourceFailure) {
                let served: ApiVersionsResponse = try Self.decode(response, version: version, correlationID: id, from: address)
                guard served.errorCode == .none else {
                    throw SourceFailure(.unreachable, "\(address) rejected ApiVersions: \(served.errorCode)")
                }
                apiVersions = served
                state = .ready(connection)
                for index in requests.indices { transmit(index, on: connection) }
            } catch {
                fail(error)
            }
        }
        state = .negotiating { [unowned runtime] in
            runtime.cancelTimer(timer)
            cancel()
        }
    }

    private func connectionEnded(_ failure: SourceFailure) {
        // Brokers close idle connections, which is no reason to back off.
        if requests.isEmpty { drop(failure, next: .idle) } else { fail(failure) }
    }

    private func timeOut(_ subject: String, after timeout: Duration) {
        fail(SourceFailure(.timedOut, "\(address) did not respond to \(subject) within \(timeout.milliseconds) ms"))
    }

    private func fail(_ failure: SourceFailure) {
        lastFailure = failure
        reconnectAt = runtime.now + pause.failed()
        drop(failure, next: .idle)
    }

    private func drop(_ failure: SourceFailure, next: State) {
        switch state {
        case .closed: return
        case .backingOff(let timer): runtime.cancelTimer(timer)
        case .negotiating(let cancel): cancel()
        case .idle, .ready: break
        }
        stopWatching?()
        let open = requests
        state = next
        stopWatching = nil
        requests = []
        disconnects += 1
        for request in open {
            runtime.cancelTimer(request.deadline)
            var failure = failure
            if case .sent(_, let cancel) = request.progress {
                cancel()
                failure.wasSent = true
            }
            request.fail(failure)
        }
    }

    // MARK: - Requests and responses

    private func nextCorrelationID() -> Int32 {
        correlationID = correlationID == .max ? 1 : correlationID + 1
        return correlationID
    }

    private func exchange(_ frame: ByteBuffer, on connection: any SourceConnection, done: @escaping (ByteBuffer) -> Void) -> () -> Void {
        runtime.ask(
            { (respond: @escaping @Sendable (ByteBuffer) -> Void) in
                connection.send(frame, response: respond)
                return {}
            }, done: done)
    }

    private func transmit(_ index: Int, on connection: any SourceConnection) {
        let id = nextCorrelationID()
        let encode = requests[index].encode
        do throws(SourceFailure) {
            let cancel = exchange(try encode(self, id), on: connection) { [self] in receive($0) }
            requests[index].progress = .sent(correlationID: id, cancel: cancel)
        } catch {
            requests[index].progress = .rejected(error)
            // The pause keeps a caller that retries at once from spinning.
            _ = runtime.setTimer(at: runtime.now + options.backOff.lowerBound) { [self] in failRejected() }
        }
    }

    private func failRejected() {
        for _ in requests.indices {
            guard let first = requests.first, case .rejected(let failure) = first.progress else { return }
            runtime.cancelTimer(requests.removeFirst().deadline)
            first.fail(failure)
        }
    }

    private func receive(_ bytes: ByteBuffer) {
        failRejected()
        guard let first = requests.first, case .sent(let id, _) = first.progress else { return }
        do throws(SourceFailure) {
            let complete = try first.decode(bytes, id)
            runtime.cancelTimer(requests.removeFirst().deadline)
            lastFailure = nil
            pause.reset()
            complete()
            failRejected()
        } catch {
            fail(error)
        }
    }

    private func highestVersion<Message: RequestMessage>(
        of _: Message.Type, among wanted: ClosedRange<Int16>
    ) throws(SourceFailure) -> Int16 {
        if let served = apiVersions?.apiKeys.first(where: { $0.apiKey == Message.wireKey }) {
            let highest = min(served.maxVersion, wanted.upperBound, Message.versions.upperBound)
            if highest >= max(served.minVersion, wanted.lowerBound, Message.versions.lowerBound) { return highest }
        }
        throw SourceFailure(.unsupported, "\(address) does not support \(Message.apiKey) v\(wanted.lowerBound) to v\(wanted.upperBound)")
    }

    private func frame<Message: RequestMessage>(
        _ request: Message, version: Int16, correlationID: Int32
    ) throws(SourceFailure) -> ByteBuffer {
        var writer = WireWriter()
        do throws(ProtocolError) {
            let output = try request.frame(correlationId: correlationID, clientId: options.clientID, version: version, with: &writer)
            guard let bytes = output.joined() else { violated("a request has no file regions") }
            return bytes
        } catch {
            throw SourceFailure(.unsupported, "\(Message.apiKey) v\(version) for \(address) cannot be encoded: \(error)")
        }
    }

    private static func decode<Response: ResponseMessage>(
        _ bytes: ByteBuffer, version: Int16, correlationID: Int32, from address: SourceAddress
    ) throws(SourceFailure) -> Response {
        guard bytes.getInteger(at: bytes.readerIndex, as: Int32.self) == correlationID else {
            throw SourceFailure(.invalidResponse, "\(address) responded to \(Response.apiKey) with another request's correlation id")
        }
        do throws(ProtocolError) {
            return try WireReader.open(bytes) { reader throws(ProtocolError) in
                _ = try ResponseHeader(from: &reader, version: Response.apiKey.responseHeaderVersion(version))
                return try Response(from: &reader, version: version)
            }
        } catch {
            throw SourceFailure(.invalidResponse, "\(address) sent an invalid \(Response.apiKey) v\(version) response: \(error)")
        }
    }
}
