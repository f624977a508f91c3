import AsyncHTTPClient
import Environment
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import NetworkErrors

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
struct PooledTransport: StoreTransport {
    private let client: HTTPClient
    private let proxy: StoreProxy?

    private static let connectionsMax = 64

    /// - Parameter authorities: a PEM file with the CAs that may issue the server's certificate; nil for the system's trusted CAs.
    init(authorities: String? = nil, proxy: StoreProxy? = nil) {
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.timeout = HTTPClient.Configuration.Timeout(connect: .seconds(5))
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.connectionsMax
        // The caller retries, with its own backoff.
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.httpVersion = .http1Only
        configuration.http1_1ConnectionDebugInitializer = { WatchedTransfer.limitUnsentBytes(of: $0) }
        if let authorities {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.trustRoots = .file(authorities)
            configuration.tlsConfiguration = tls
        }
        if let proxy {
            let authorization = proxy.user.map { HTTPClient.Authorization.basic(username: $0, password: proxy.password) }
            configuration.proxy = .server(host: proxy.host, port: proxy.port, authorization: authorization)
        }
        self.proxy = proxy
        client = HTTPClient(eventLoopGroupProvider: .shared(MultiThreadedEventLoopGroup.singleton), configuration: configuration)
    }

    func send(_ request: StoreRequest) throws(ObjectStoreError) -> StoreResponse {
        do {
            let http = try HTTPClient.Request(
                url: request.url, method: request.method, headers: request.headers, body: request.content.map { WatchedTransfer.body($0) })
            let response = try WatchedTransfer(http).run(on: client, stallMax: request.stallMax)
            return StoreResponse(status: Int(response.status.code), headers: response.headers, content: response.body ?? ByteBuffer())
        } catch {
            let host = request.url.split(separator: "/").dropFirst().first ?? ""
            // The full description of an invalid header would show its value, which may be a token.
            let known = (error as? WatchedTransfer.Stalled)?.description ?? (error as? HTTPClientError)?.shortDescription
            let cause = known ?? NetworkErrorText.cause(error)
            throw .unavailable("\(host)\(proxy.map { " through the proxy \($0)" } ?? ""): \(cause)")
        }
    }

    func close() async throws { try await client.shutdown() }
}
