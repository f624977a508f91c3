import AsyncHTTPClient
import Environment
package import NIOCore
package import NIOHTTP1
import NIOPosix
import NameResolution
import NIOSSL
import NetworkErrors
package import TransportSecurity

/// One request, by default a GET on a connection of its own. It follows no redirect and uses no proxy, so its headers reach no other host.
package struct HTTPCall: Sendable {
    package struct Response: Sendable {
        package var status: Int
        package var body: ByteBuffer

        /// The body without its final line break.
        package var text: String {
            let text = String(buffer: body)
            return text.hasSuffix("\n") ? String(text.dropLast()) : text
        }
    }

    /// Why there is no response, in words for an operator.
    package enum Failure: Error, Hashable, CustomStringConvertible {
        case cannotConnect(String)
        case timedOut(Duration)
        case tooLarge(bytesMax: Int)
        case closed
        case tls(TLSRefusal)
        case other(String)

        package var description: String {
            switch self {
            case .cannotConnect(let cause), .other(let cause): cause
            case .timedOut(let timeout): "no response within \(timeout)"
            case .tooLarge(let bytesMax): "the response is larger than \(bytesMax) bytes"
            case .closed: "the server closed the connection without a response"
            case .tls(let refusal): refusal.description
            }
        }
    }

    private let target: String
    private let host: String
    private let port: Int
    private let tls: TLSDialler?
    private let timeout: Duration
    package var method = HTTPMethod.GET
    package var headers = HTTPHeaders()
    package var body: ByteBuffer?
    package var connectTimeout = TimeAmount.seconds(10)
    /// The largest body that is accepted.
    package var bytesMax = 64 << 20
    /// Connections to reuse. They must outlive the request.
    package var connections: KeptConnections?

    /// - Parameters:
    ///   - target: the path and the query, percent-encoded.
    ///   - tls: nil for plain HTTP.
    ///   - timeout: for the whole request, from connecting to the last byte.
    package init(_ target: String, host: String, port: Int, tls: TLSDialler? = nil, timeout: Duration) {
        self.target = target
        self.host = host
        self.port = port
        self.tls = tls
        self.timeout = timeout
    }

    package func send() async throws(Failure) -> Response {
        let result: Result<Response, Failure> = await withCheckedContinuation { continuation in
            send(on: MultiThreadedEventLoopGroup.singleton.next()).whenSuccess { continuation.resume(returning: $0) }
        }
        return try result.get()
    }

    /// - Returns: a future on `loop` that always succeeds.
    package func send(on loop: any EventLoop) -> EventLoopFuture<Result<Response, Failure>> {
        let request: HTTPClient.Request
        do {
            request = try makeRequest()
        } catch {
            return loop.makeSucceededFuture(.failure(.other("the URL is invalid")))
        }
        let deadline = NIODeadline.now() + .nanoseconds(timeout.nanosecondsSaturating)
        // The HTTP client accepts no resolver. Resolve first, so that a name without a response never blocks its queue of look-ups.
        let resolver = HostResolver(host, on: loop)
        let timer = loop.scheduleTask(deadline: min(deadline, .now() + connectTimeout)) { resolver.cancelQueries() }
        return resolver.resolution.always { _ in timer.cancel() }
            .flatMap { send(request, to: $0, until: deadline, on: loop) }
            .recover { _ in .failure(.cannotConnect("the host name cannot be resolved")) }
    }

    private func send(
        _ request: HTTPClient.Request, to resolution: HostResolver.Resolution, until deadline: NIODeadline, on loop: any EventLoop
    ) -> EventLoopFuture<Result<Response, Failure>> {
        // The kept connections' client cannot be given an address, so it is not used while DNS fails.
        let kept = resolution.isStale ? nil : connections
        let client = kept?.client ?? makeClient(for: resolution, on: loop)
        let collector = ResponseCollector(bytesMax: bytesMax)
        let response = client.execute(request: request, delegate: collector, deadline: deadline).futureResult.hop(to: loop)
            .flatMapErrorThrowing { try collector.response(endedBy: $0) }
        // The caller does not wait for the shutdown, which lasts until an attempt to connect has ended.
        if kept == nil { response.whenComplete { _ in _ = client.shutdown() } }
        return response.map { .success($0) }.flatMapError { error in explain(error, until: deadline, on: loop).map { .failure($0) } }
    }

    private func makeClient(for resolution: HostResolver.Resolution, on loop: any EventLoop) -> HTTPClient {
        var configuration = Self.clientConfiguration(connectTimeout: connectTimeout)
        // Only one address can be passed on. While DNS works, the client resolves the name again and tries all of them.
        if resolution.isStale { configuration.dnsOverride[host] = resolution.addresses.first?.ipAddress }
        return HTTPClient(eventLoopGroupProvider: .shared(loop), configuration: configuration)
    }

    static func clientConfiguration(connectTimeout: TimeAmount) -> HTTPClient.Configuration {
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.httpVersion = .http1Only
        configuration.timeout.connect = connectTimeout
        configuration.connectionPool.retryConnectionEstablishment = false
        return configuration
    }

    private func makeRequest() throws -> HTTPClient.Request {
        let name = host.contains(":") ? "[\(host)]" : host
        var headers = headers
        // Like a browser, omit the usual ports: some servers recognise their name only without them.
        headers.replaceOrAdd(name: "Host", value: port == 80 || port == 443 ? name : "\(name):\(port)")
        if connections == nil { headers.replaceOrAdd(name: "Connection", value: "close") }
        return try HTTPClient.Request(
            url: "\(tls == nil ? "http" : "https")://\(name):\(port)\(target)", method: method, headers: headers,
            body: body.map { .byteBuffer($0) }, tlsConfiguration: tls?.configuration)
    }

    // MARK: - Failures

    private func explain(_ error: any Error, until deadline: NIODeadline, on loop: any EventLoop) -> EventLoopFuture<Failure> {
        let failure = failure(for: error)
        switch failure {
        case .tls, .closed:
            guard let tls else { break }
            return handshake(tls, until: deadline, on: loop).map { $0.map(Failure.tls) ?? failure }
        default: break
        }
        return loop.makeSucceededFuture(failure)
    }

    private func failure(for error: any Error) -> Failure {
        if let refusal = TLSRefusal(error) { return .tls(refusal) }
        if NetworkErrorText.isDisconnect(error) { return .closed }
        switch error {
        case let error as HTTPClientError:
            switch error {
            case .deadlineExceeded: return .timedOut(timeout)
            case .connectTimeout, .tlsHandshakeTimeout, .getConnectionFromPoolTimeout: return .cannotConnect("no response")
            case .remoteConnectionClosed: return .closed
            default: return .other(error.shortDescription)
            }
        case let failure as Failure: return failure
        case let error as NIOSSLExtraError where error == .failedToValidateHostname: return .tls(.otherName(dialled: host, nil))
        case is NIOSSLError, ChannelError.ioOnClosedChannel, HTTPParserError.invalidEOFState: return .closed
        case is NIOConnectionError, is IOError: return .cannotConnect(NetworkErrorText.cause(error))
        default: return .other(NetworkErrorText.cause(error))
        }
    }

    /// Repeats only the TLS handshake, because the HTTP client does not reveal the certificate that it rejected.
    /// - Returns: nil if the handshake succeeds, or does not end in time.
    private func handshake(_ tls: TLSDialler, until deadline: NIODeadline, on loop: any EventLoop) -> EventLoopFuture<TLSRefusal?> {
        let refusal = loop.makePromise(of: TLSRefusal?.self)
        let timer = loop.scheduleTask(deadline: deadline) { refusal.succeed(nil) }
        let connected = ClientBootstrap(group: loop).connectTimeout(connectTimeout).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                try tls.secure(channel, host: host, secured: { _ in refusal.succeed(nil) }, failed: { refusal.succeed($0) })
            }
        }.connect(resolving: host, port: port, on: loop)
        connected.whenFailure { _ in refusal.succeed(nil) }
        refusal.futureResult.whenComplete { _ in
            timer.cancel()
            connected.whenSuccess { $0.close(promise: nil) }
        }
        return refusal.futureResult
    }
}
