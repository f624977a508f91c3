package import Logging
package import NIOCore
import NIOHTTP1
import NIOPosix
package import Node
package import Platform

/// A node's admin HTTP server: health, metrics and debug pages. It has its own thread, so it responds even when the cores stall.
///
/// Start it before the node, then report each stage of the node's lifecycle to it.
package final class AdminServer: Sendable {
    package struct Configuration: Sendable {
        /// A host name or address; `0.0.0.0` or `::` for all of the machine's.
        package var host: String
        /// 0 lets the system choose; see ``AdminServer/port``.
        package var port: Int
        /// Martlet's version.
        package var version: String
        /// Changed by PUT /log-level.
        package var logLevel: LogThreshold
        package var access = AdminAccess()
        /// Nil: requests may name any host.
        package var hosts: AdminHosts?
        /// Creates the TLS setup for connections on the given event loops. Nil: no TLS.
        package var secure: (@Sendable (any EventLoopGroup) throws -> Secure)?
        /// Nil: the web console is switched off.
        package var console: (any ConsoleBackend)?
        package var limits = AdminLimits()
        /// Metrics reported through swift-metrics. They are added to the metrics page.
        package var reported: MetricRegistry

        package init(host: String, port: Int, version: String, logLevel: LogThreshold, reported: MetricRegistry) {
            self.host = host
            self.port = port
            self.version = version
            self.logLevel = logLevel
            self.reported = reported
        }
    }

    /// Adds TLS to a connection, on its loop. Must call `secured` after the handshake, with whether the client presented a certificate.
    package typealias Secure = @Sendable (any Channel, _ secured: @escaping (_ hasCertificate: Bool) throws -> Void) throws -> Void

    private let threads: MultiThreadedEventLoopGroup
    private let channel: any Channel
    private let listener: NIOLoopBound<AdminListener>
    private let router: AdminRouter

    private init(
        _ threads: MultiThreadedEventLoopGroup, _ channel: any Channel, _ listener: NIOLoopBound<AdminListener>, _ router: AdminRouter
    ) {
        self.threads = threads
        self.channel = channel
        self.listener = listener
        self.router = router
    }

    /// The port in use.
    package var port: Int { channel.localAddress?.port ?? 0 }

    /// Binds the socket and starts serving.
    /// - Throws: ``ListenError``, and what the configuration's `secure` throws.
    package static func start(_ configuration: Configuration, logger: Logger) async throws -> AdminServer {
        let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let secure = try configuration.secure?(threads)
        let loop = threads.next()
        let router = AdminRouter(configuration, loop: loop)
        let listener = try await loop.submit {
            NIOLoopBound(
                AdminListener(connectionsMax: configuration.limits.connectionsMax, slots: router.slots, logger: logger), eventLoop: loop)
        }.get()
        let bootstrap = ServerBootstrap(group: threads)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // Open connections are read between two accepts, so a burst of new ones does not evict a request that has arrived.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pause = AcceptPause { logger.error("admin HTTP: \($0)") }
                    try channel.pipeline.syncOperations.addHandlers([pause, listener.value])
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AdminEviction())
                    guard let secure else { return try serve(channel, router, hasCertificate: false) }
                    try secure(channel) { try serve(channel, router, hasCertificate: $0) }
                }
            }
        do {
            let channel = try await bootstrap.bind(host: configuration.host, port: configuration.port).get()
            return AdminServer(threads, channel, listener, router)
        } catch {
            try await threads.shutdownGracefully()
            throw ListenError(host: configuration.host, port: configuration.port, cause: error, option: "--admin-listen")
        }
    }

    private static func serve(_ channel: any Channel, _ router: AdminRouter, hasCertificate: Bool) throws {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = router.limits.headerBytesMax
        limits.maxHeaderListSize = router.limits.headBytesMax
        limits.maxHeaderFieldCount = router.limits.headersMax
        try channel.pipeline.syncOperations.addHandlers([
            HTTPResponseEncoder(), ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: limits)),
            AdminConnection(router, hasCertificate: hasCertificate),
        ])
    }

    /// Reports that the node's cores are running.
    package func runs(_ node: Node, on cores: EventLoopCores) { router.runs(node, on: cores) }

    /// Reports that the node accepts clients.
    package func letsClientsIn() { router.letsClientsIn() }

    /// Reports that the node is about to stop. `/ready` then fails, so that load balancers avoid the node.
    package func stops() { router.stops() }

    /// How long `close` waits for responses in progress.
    private static let farewellMax: Duration = .seconds(2)

    /// Closes everything. To be called while the node's cores still run.
    package func close() async throws {
        try await channel.close()
        let (loop, listener) = (channel.eventLoop, listener)
        let closed = loop.makePromise(of: Void.self)
        let patience = loop.scheduleTask(in: TimeAmount(Self.farewellMax)) { closed.succeed() }
        loop.execute { listener.value.closeConnections(on: loop).whenComplete { _ in closed.succeed() } }
        try await closed.futureResult.get()
        patience.cancel()
        try await threads.shutdownGracefully()
    }
}
