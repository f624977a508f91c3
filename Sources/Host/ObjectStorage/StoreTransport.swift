import AsyncHTTPClient
import Environment
import HTTPFetch
import NIOCore
import NIOHTTP1
import NIOPosix
import NetworkErrors
import Synchronization
import TransportSecurity

/// Sends HTTP requests. Tests replace it with a script.
protocol StoreTransport: Sendable {
    /// Blocks until the response has arrived.
    /// - Throws: ``ObjectStoreError/unavailable(_:)`` if there is no response.
    func send(_ request: StoreRequest) throws(ObjectStoreError) -> StoreResponse
    func close() async throws
}

struct StoreRequest {
    var method: HTTPMethod
    var url: String
    var headers = HTTPHeaders()
    var content: ByteBuffer?
    /// The request fails when nothing has been sent or received for this long. On a slow link it may take any time in total.
    var stallMax = Duration.seconds(30)
}

/// A pool of HTTP connections. It follows no redirect, so credentials reach no other host.
final class PooledTransport: StoreTransport {
    private let clients: HTTPClientPool
    private let authorities: String?
    /// Nil until a request needs it, and the CAs can be read.
    private let tls = Mutex<TLSDialler?>(nil)
    private let proxy: StoreProxy?

    private static let connectionsMax = 64

    /// - Parameter authorities: a PEM file with the CAs that may issue the server's certificate; nil for the system's trusted CAs.
    init(authorities: String? = nil, proxy: StoreProxy? = nil) {
        var configuration = HTTPClient.Configuration()
        configuration.timeout = HTTPClient.Configuration.Timeout(connect: .seconds(5))
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.connectionsMax
        configuration.http1_1ConnectionDebugInitializer = { WatchedTransfer.limitUnsentBytes(of: $0) }
        if let proxy {
            let authorization = proxy.user.map { HTTPClient.Authorization.basic(username: $0, password: proxy.password) }
            configuration.proxy = .server(host: proxy.host, port: proxy.port, authorization: authorization)
        }
        self.proxy = proxy
        self.authorities = authorities
        clients = HTTPClientPool(on: MultiThreadedEventLoopGroup.singleton, configuration)
    }

    private func dialler() throws -> TLSDialler {
        try tls.withLock { tls in
            let dialler = try tls ?? TLSDialler(bundle: authorities)
            tls = dialler
            return dialler
        }
    }

    func send(_ request: StoreRequest) throws(ObjectStoreError) -> StoreResponse {
        do {
            let http = try HTTPClient.Request(
                url: request.url, method: request.method, headers: request.headers, body: request.content.map { WatchedTransfer.body($0) })
            let prepared = try clients.prepare(http, dialler: dialler)
            let response = try WatchedTransfer(prepared.request).run(on: prepared.client, stallMax: request.stallMax)
            return StoreResponse(status: Int(response.status.code), headers: response.headers, content: response.body ?? ByteBuffer())
        } catch {
            let host = request.url.split(separator: "/").dropFirst().first ?? ""
            // The full description of an invalid header would show its value, which may be a token.
            let known = (error as? WatchedTransfer.Stalled)?.description ?? (error as? HTTPClientError)?.shortDescription
            let cause = known ?? NetworkErrorText.cause(error)
            throw .unavailable("\(host)\(proxy.map { " through the proxy \($0)" } ?? ""): \(cause)")
        }
    }

    func close() async throws { try await clients.shutdown().get() }
}
