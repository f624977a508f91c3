package import Gateway
package import Logging
package import NIOCore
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
        /// The lines of /debug/settings. They must not contain secrets.
        package var settings: [String] = []
        package var recentLog = RecentLog()
        package let initRequests = InitRequests()
        /// Nil if the node keeps no audit log.
        package var audit: AuditLog?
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

    private let socket: HTTPPort
    private let router: AdminRouter

    private init(_ socket: HTTPPort, _ router: AdminRouter) {
        self.socket = socket
        self.router = router
    }

    /// The port in use.
    package var port: Int { socket.port }

    /// Binds the socket and starts serving.
    /// - Throws: ``ListenError``, and what the configuration's `secure` throws.
    package static func start(_ configuration: Configuration, logger: Logger) async throws -> AdminServer {
        // A memory profile shows only what was allocated after this. If it fails, the profile's page says why.
        _ = Profiler.memorySampling
        let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let secure = try configuration.secure?(threads)
        let router = AdminRouter(configuration, loop: threads.next())
        let socket = try await HTTPPort(
            "admin HTTP", at: (configuration.host, configuration.port, "--admin-listen"), router: router, threads: threads, logger: logger
        ) { channel, serve in
            guard let secure else { return try serve(.absent) }
            try secure(channel) { try serve($0 ? .verified : .absent) }
        }
        return AdminServer(socket, router)
    }

    /// Reports that the node's cores are running.
    package func runs(_ node: Node, on cores: EventLoopCores) { router.runs(node, on: cores) }

    /// Reports that the node accepts clients.
    package func letsClientsIn(_ check: InSyncCheck) { router.letsClientsIn(check) }

    /// Reports that the node is about to stop. `/ready` then fails, so that load balancers avoid the node.
    package func stops() { router.stops() }

    /// Closes everything. To be called while the node's cores still run.
    package func close() async throws {
        try await socket.drain()
        try await socket.stopThread()
    }
}
