package import Gateway
package import Logging
package import NIOCore
import NIOPosix

/// The HTTP port of a node's schema registry. It has its own thread, so look-ups take no time from the cores.
package final class RegistryServer: Sendable {
    /// Adds TLS to a connection, on its loop. Must call `secured` after the handshake, with the principal of the client's certificate.
    package typealias Secure = @Sendable (any Channel, _ secured: @escaping (Principal) throws -> Void) throws -> Void

    package struct Configuration: Sendable {
        package var host: String
        package var port: Int
        /// The client listener whose SASL users and tokens apply.
        package var listener: ListenerName
        /// Nil: requests may name any host.
        package var hosts: AdminHosts?
        /// Creates the TLS setup for connections on the given event loops. Nil: no TLS.
        package var secure: (@Sendable (any EventLoopGroup) throws -> Secure)?

        package init(host: String, port: Int, listener: ListenerName) {
            self.host = host
            self.port = port
            self.listener = listener
        }
    }

    private let port: HTTPPort

    /// Starts serving. Call it when the node accepts clients, because only then does it have the current users and ACLs.
    package init(_ configuration: Configuration, gateway: GatewayShared, logger: Logger) async throws {
        let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let secure = try configuration.secure?(threads)
        port = try await HTTPPort(
            "schema registry", at: (configuration.host, configuration.port, "--schema-registry-listen"),
            router: RegistryRouter(configuration, gateway: gateway, loop: threads.next()), threads: threads, logger: logger
        ) { channel, serve in
            guard let secure else { return try serve(.absent) }
            try secure(channel) { try serve(.of($0)) }
        }
    }

    /// Closes the port and its connections. The thread stays until the process ends, because a worker may still send it a response.
    package func close() async throws { try await port.drain() }
}
