package import Logging
package import NIOCore
import NIOHTTP1
import NIOPosix
package import Node
package import Platform

/// The admin HTTP of a node: health, metrics, what goes on inside. It has a thread of its own, and so answers also while the node's cores do not.
///
/// Start it first; then tell it how far the node is.
package final class AdminServer: Sendable {
    package struct Configuration: Sendable {
        /// A host name or address; `0.0.0.0` or `::` for all of the machine's.
        package var host: String
        /// 0 lets the system choose; see ``AdminServer/port``.
        package var port: Int
        /// Of Martlet.
        package var version: String
        /// Changed by PUT /log-level.
        package var logLevel: LogThreshold
        package var access = AdminAccess()
        /// Nil: requests may name any host.
        package var hosts: AdminHosts?
        /// Makes what puts TLS on connections, given the loops that they live on; nil: nothing does.
        package var secure: (@Sendable (any EventLoopGroup) throws -> Secure)?
        /// Nil: the web console is switched off.
        package var console: (any ConsoleBackend)?
        package var limits = AdminLimits()
        /// What swift-metrics was told: on the page of metrics beside what the node knows.
        package var reported: MetricRegistry

        package init(host: String, port: Int, version: String, logLevel: LogThreshold, reported: MetricRegistry) {
            self.host = host
            self.port = port
            self.version = version
            self.logLevel = logLevel
            self.reported = reported
        }
    }

    /// Puts TLS on a connection, on its loop. `secured` is to be called once that stands, and told whether a certificate was shown.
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

    /// Opens the socket and answers from now on.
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

    /// The node's cores run from now on.
    package func runs(_ node: Node, on cores: EventLoopCores) { router.runs(node, on: cores) }

    /// Clients are let in from now on.
    package func letsClientsIn() { router.letsClientsIn() }

    /// The node is about to stop: whoever spreads clients over nodes shall spare this one.
    package func stops() { router.stops() }

    /// How long answers that are under way may take when the server closes.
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
