import AsyncHTTPClient
import Environment
import Foundation
package import NIOCore
package import NIOHTTP1
import NIOPosix
import NameResolution
import NIOSSL
import NetworkErrors
package import TransportSecurity

/// One request, by default a GET on a connection of its own. It uses no proxy and stays with its server, so its headers reach no other.
package struct HTTPCall: Sendable {
    package struct Response: Sendable {
        package var status: Int
        package var body: ByteBuffer
        /// The `Location` header.
        var location: String?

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

    /// As in Java.
    private static let redirectsMax = 20

    private var target: String
    private let host: String
    private let port: Int
    private let tls: TLSDialler?
    private var timeout: Duration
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

    /// Repeats the request for each redirect to the same scheme, host and port. The timeout is for all requests together.
    package func sendFollowingRedirects() async throws(Failure) -> Response {
        let end = ContinuousClock.now + timeout
        var call = self
        for _ in 0...Self.redirectsMax {
            let response: Response
            do throws(Failure) {
                response = try await call.send()
            } catch {
                if case .timedOut = error { throw .timedOut(timeout) }
                throw error
            }
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response.location else { return response }
            call.target = try call.target(of: location)
            call.timeout = max(.zero, end - ContinuousClock.now)
        }
        throw .other("it redirects more than \(Self.redirectsMax) times")
    }

    private func target(of location: String) throws(Failure) -> String {
        guard let resolved = URL(string: location, relativeTo: URL(string: url)),
            let parts = URLComponents(url: resolved.absoluteURL, resolvingAgainstBaseURL: false), let scheme = parts.scheme?.lowercased()
        else { throw .other("it redirects to an invalid URL") }
        let otherHost = (parts.host ?? "").filter { !"[]".contains($0) }
        let otherPort = parts.port ?? (scheme == "https" ? 443 : 80)
        guard scheme == self.scheme, otherHost.lowercased() == host.lowercased(), otherPort == port else {
            throw .other(
                "it redirects to another server, \(scheme)://\(otherHost):\(otherPort): if you trust it, configure its URL instead")
        }
        return (parts.percentEncodedPath.isEmpty ? "/" : parts.percentEncodedPath) + (parts.percentEncodedQuery.map { "?\($0)" } ?? "")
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
        let clients = kept?.clients ?? makeClients(for: resolution, on: loop)
        let collector = ResponseCollector(bytesMax: bytesMax)
        let response = loop.makeCompletedFuture { try clients.prepare(request) { try tls ?? TLSDialler(authorities: nil) } }
            .flatMap { $0.client.execute(request: $0.request, delegate: collector, deadline: deadline).futureResult }
            .flatMapErrorThrowing { try collector.response(endedBy: $0) }
        // The caller does not wait for the shutdown, which lasts until an attempt to connect has ended.
        if kept == nil { response.whenComplete { _ in _ = clients.shutdown() } }
        return response.map { .success($0) }.recover { .failure(failure(for: $0)) }
    }

    private func makeClients(for resolution: HostResolver.Resolution, on loop: any EventLoop) -> HTTPClientPool {
        var configuration = HTTPClient.Configuration()
        configuration.timeout.connect = connectTimeout
        // Only one address can be passed on. While DNS works, the client resolves the name again and tries all of them.
        if resolution.isStale { configuration.dnsOverride[host] = resolution.addresses.first?.ipAddress }
        return HTTPClientPool(on: loop, configuration)
    }

    private var scheme: String { tls == nil ? "http" : "https" }
    /// The host as a URL has it.
    private var name: String { host.contains(":") ? "[\(host)]" : host }
    private var url: String { "\(scheme)://\(name):\(port)\(target)" }

    private func makeRequest() throws -> HTTPClient.Request {
        var headers = headers
        // Like a browser, omit the usual ports: some servers recognise their name only without them.
        headers.replaceOrAdd(name: "Host", value: port == 80 || port == 443 ? name : "\(name):\(port)")
        if connections == nil { headers.replaceOrAdd(name: "Connection", value: "close") }
        return try HTTPClient.Request(url: url, method: method, headers: headers, body: body.map { .byteBuffer($0) })
    }

    // MARK: - Failures

    private func failure(for error: any Error) -> Failure {
        if let refusal = error as? TLSRefusal ?? TLSRefusal(error) { return .tls(refusal) }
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
        case is NIOSSLError, ChannelError.ioOnClosedChannel, HTTPParserError.invalidEOFState: return .closed
        case is NIOConnectionError, is IOError, ChannelError.connectTimeout: return .cannotConnect(NetworkErrorText.cause(error))
        default: return .other(NetworkErrorText.cause(error))
        }
    }
}
