package import AsyncHTTPClient
package import NIOCore
import NIOHTTP1
import Synchronization
package import TransportSecurity

/// The HTTP clients behind all outgoing requests, one for each server. Thread-safe.
///
/// The HTTP client's own TLS accepts a certificate for an IP address under any host name that resolves to it, and offers no way to change
/// that. The client is therefore told that it speaks plain HTTP, and a ``TLSDialler`` secures each connection before its first request.
/// That hook does not learn which server was dialled, so each server needs a client of its own.
package final class HTTPClientPool: Sendable {
    private struct Server: Hashable {
        var host: String
        var port: Int
        var isSecure: Bool
    }

    /// The dialler of a server's next connection.
    private final class LatestDialler: Sendable {
        let value: Mutex<TLSDialler>

        init(_ dialler: TLSDialler) { value = Mutex(dialler) }
    }

    private struct Entry {
        let client: HTTPClient
        let dialler: LatestDialler?
    }

    /// Firewalls reject requests without a User-Agent, as the standard rules of AWS do.
    package static let userAgent = "Martlet"

    private let loops: any EventLoopGroup
    private let configuration: HTTPClient.Configuration
    /// Nil after the shutdown.
    private let entries = Mutex<[Server: Entry]?>([:])

    /// The clients use HTTP/1.1, follow no redirect and do not retry.
    package init(on loops: any EventLoopGroup, _ configuration: HTTPClient.Configuration) {
        var configuration = configuration
        configuration.redirectConfiguration = .disallow
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.proxy?.connectHeaders.replaceOrAdd(name: "User-Agent", value: Self.userAgent)
        self.loops = loops
        self.configuration = configuration
    }

    /// - Parameter dialler: called only for an `https` URL. A handshake that fails ends the request with a ``TLSRefusal``.
    /// - Returns: the client for the request's server, and the request that it must execute.
    package func prepare(
        _ request: HTTPClient.Request, dialler: () throws -> TLSDialler
    ) throws -> (client: HTTPClient, request: HTTPClient.Request) {
        let server = Server(host: request.host.filter { !"[]".contains($0) }, port: request.port, isSecure: request.useTLS)
        var prepared = server.isSecure ? try Self.withPlainScheme(request, to: server) : request
        prepared.headers.replaceOrAdd(name: "User-Agent", value: Self.userAgent)
        return (try client(for: server, tls: server.isSecure ? try dialler() : nil), prepared)
    }

    /// Ends all requests, and completes when all connections are closed.
    package func shutdown() -> EventLoopFuture<Void> {
        let open = entries.withLock { $0.take() } ?? [:]
        return .andAllSucceed(open.values.map { $0.client.shutdown() }, on: loops.any())
    }

    private static func withPlainScheme(_ request: HTTPClient.Request, to server: Server) throws -> HTTPClient.Request {
        let name = server.host.contains(":") ? "[\(server.host)]" : server.host
        let target = request.url.absoluteString.dropFirst("https://".count).drop { !"/?#".contains($0) }
        var headers = request.headers
        if !headers.contains(name: "Host") { headers.add(name: "Host", value: server.port == 443 ? name : "\(name):\(server.port)") }
        return try HTTPClient.Request(
            url: "http://\(name):\(server.port)\(target)", method: request.method, headers: headers, body: request.body)
    }

    private func client(for server: Server, tls: TLSDialler?) throws -> HTTPClient {
        try entries.withLock { entries in
            guard entries != nil else { throw HTTPClientError.alreadyShutdown }
            let entry = entries?[server] ?? makeEntry(for: server, tls: tls)
            entries?[server] = entry
            if let tls { entry.dialler?.value.withLock { $0 = tls } }
            return entry.client
        }
    }

    private func makeEntry(for server: Server, tls: TLSDialler?) -> Entry {
        var configuration = configuration
        let dialler = tls.map(LatestDialler.init)
        if let dialler {
            let initialize = configuration.http1_1ConnectionDebugInitializer
            let timeout = configuration.timeout.connect ?? .seconds(10)
            configuration.http1_1ConnectionDebugInitializer = { channel in
                dialler.value.withLock { $0 }.secureHTTP(channel, host: server.host, timeout: timeout).flatMap {
                    initialize?(channel) ?? channel.eventLoop.makeSucceededVoidFuture()
                }
            }
        }
        return Entry(client: HTTPClient(eventLoopGroupProvider: .shared(loops), configuration: configuration), dialler: dialler)
    }
}
