import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Platform

/// Responds to the requests of an ``HTTPPort``, on its event loop.
protocol HTTPRouter: Sendable {
    var limits: AdminLimits { get }
    var slots: NIOLoopBoundBox<AdminSlots> { get }
    /// The number of open event streams.
    var streams: NIOLoopBoundBox<Int> { get }

    /// - Parameter promise: lets the caller stop waiting, by completing the promise itself.
    func answer(_ request: AdminRequest, promise: EventLoopPromise<AdminResponse>?) -> EventLoopFuture<AdminResponse>
}

/// A listening socket with its HTTP connections, all on one thread. The admin port and the schema registry each have one.
final class HTTPPort: Sendable {
    /// Adds TLS to a connection if the port has it, and then calls `serve` with what is known about the client.
    typealias Accept = @Sendable (any Channel, _ serve: @escaping (AdminRequest.Certificate) throws -> Void) throws -> Void

    /// How long `close` waits for responses in progress.
    private static let farewellMax: Duration = .seconds(2)

    private let threads: MultiThreadedEventLoopGroup
    private let channel: any Channel
    private let listener: NIOLoopBound<AdminListener>

    /// - Parameters:
    ///   - name: begins its log lines.
    ///   - threads: has one thread, which is the router's. The port stops it.
    /// - Throws: `ListenError`.
    init(
        _ name: String, at address: (host: String, port: Int, option: String), router: any HTTPRouter, threads: MultiThreadedEventLoopGroup,
        logger: Logger, accept: @escaping Accept
    ) async throws {
        let loop = threads.next()
        let listener = try await loop.submit {
            NIOLoopBound(
                AdminListener(name, connectionsMax: router.limits.connectionsMax, slots: router.slots, logger: logger), eventLoop: loop)
        }.get()
        let bootstrap = ServerBootstrap(group: threads)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // Open connections are read between two accepts, so a burst of new ones does not evict a request that has arrived.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pause = AcceptPause { logger.error("\(name): \($0)") }
                    try channel.pipeline.syncOperations.addHandlers([pause, listener.value])
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AdminEviction())
                    try accept(channel) { try Self.serve(channel, router, certificate: $0) }
                }
            }
        do {
            channel = try await bootstrap.listen(on: address.host, port: address.port)
        } catch {
            try await threads.shutdownGracefully()
            throw ListenError(host: address.host, port: address.port, cause: error, option: address.option)
        }
        self.threads = threads
        self.listener = listener
    }

    private static func serve(_ channel: any Channel, _ router: any HTTPRouter, certificate: AdminRequest.Certificate) throws {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = router.limits.headerBytesMax
        limits.maxHeaderListSize = router.limits.headBytesMax
        limits.maxHeaderFieldCount = router.limits.headersMax
        let pipeline = channel.pipeline.syncOperations
        let encoder = HTTPResponseEncoder()
        let client = channel.remoteAddress?.unmapped
        try pipeline.addHandler(encoder)
        try pipeline.addHandlers([
            ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: limits)),
            AdminConnection(router, from: client, certificate: certificate, output: pipeline.context(handler: encoder)),
        ])
    }

    var port: Int { channel.localAddress?.port ?? 0 }

    /// Stops listening, and closes the connections after their responses in progress.
    func drain() async throws {
        try await channel.close()
        let loop = channel.eventLoop
        let listener = listener
        let closed = loop.makePromise(of: Void.self)
        let patience = loop.scheduleTask(in: TimeAmount(Self.farewellMax)) { closed.succeed() }
        loop.execute { listener.value.closeConnections(on: loop).whenComplete { _ in closed.succeed() } }
        try await closed.futureResult.get()
        patience.cancel()
    }

    func stopThread() async throws { try await threads.shutdownGracefully() }
}
