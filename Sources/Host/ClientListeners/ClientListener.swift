package import Authorization
package import Environment
package import Gateway
package import NIOCore
import NIOPosix
package import Platform

/// A socket that accepts client connections, and distributes them over the cores round-robin.
package final class ClientListener: Sendable {
    /// Where to listen, and how.
    package struct Configuration: Sendable {
        package var name: ListenerName
        /// A host name or address; `0.0.0.0` or `::` for all interfaces.
        package var host: String
        /// 0 lets the system choose; see ``ClientListener/port``.
        package var port: Int
        /// The length of the kernel's queue of connections that wait to be accepted.
        package var backlog: Int32 = 4096
        /// Nil for plaintext connections, which start with the anonymous principal.
        package var security: (any ConnectionSecurity)?
        /// If set, only these addresses may connect, and each connection must begin with a PROXY protocol header.
        package var trustedProxies: [HostRange]?
        /// Nil if only the node's connection limits apply.
        let limit: ConnectionRegistry.ListenerLimit?

        package init(
            name: ListenerName, host: String, port: Int, security: (any ConnectionSecurity)? = nil, trustedProxies: [HostRange]? = nil,
            connectionsMax: Int? = nil
        ) {
            self.name = name
            self.host = host
            self.port = port
            self.security = security
            self.trustedProxies = trustedProxies
            limit = connectionsMax.map { ConnectionRegistry.ListenerLimit(name, connectionsMax: $0) }
        }
    }

    /// The port in use.
    package let port: Int
    private let channel: any Channel

    private init(channel: any Channel) {
        self.channel = channel
        port = channel.localAddress?.port ?? 0
    }

    /// Binds the socket, and starts accepting connections.
    /// - Parameters:
    ///   - registry: admits or rejects connections. All listeners of a node share one.
    ///   - connections: returns the connections of a core; called on that core's loop.
    /// - Throws: ``ListenError``.
    package static func start(
        _ configuration: Configuration, cores: EventLoopCores, environment: any NodeEnvironment, limits: ConnectionLimits,
        registry: ConnectionRegistry, connections: @escaping @Sendable (_ core: Int) -> CoreConnections
    ) async throws -> ClientListener {
        let acceptor = ConnectionAcceptor(
            configuration: configuration, cores: cores, environment: environment, limits: limits, registry: registry,
            connections: connections)
        // With TLS, keep the socket's buffer small. The rest of a response waits unencrypted in `PacedOutput`.
        let socketBytesMax = configuration.security == nil ? max(1, limits.answerBytesMax) : 4 * PacedOutput.pieceBytes
        let buffers = PooledChannel.Buffers(readBytesMin: 256, unsentBytesMax: socketBytesMax)
        // A new connection costs about 150 us of core time. This pause leaves time for other work, even if the cores share one thread.
        let rest = TimeAmount.microseconds(500 / Int64(min(2, cores.coreCount)))
        let bootstrap = ServerBootstrap(group: cores.pool.connector)
            .serverChannelOption(.backlog, value: configuration.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // Accept one connection per loop iteration, so that a thousand clients connecting at once do not delay heartbeats.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        AcceptPause(between: rest) { environment.log(.error, "client listener: \($0)") })
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .handOverSockets(to: { cores.nextLoop().adopt($0, buffers: buffers) { try acceptor.accept($0) } })
        do {
            let channel = try await bootstrap.listen(on: configuration.host, port: configuration.port)
            return ClientListener(channel: channel)
        } catch {
            throw ListenError(host: configuration.host, port: configuration.port, cause: error)
        }
    }

    /// Stops accepting connections. Existing ones stay open until ``Gateway/CoreConnections/drain(_:)`` closes them.
    package func close() async throws {
        do {
            try await channel.close()
        } catch ChannelError.alreadyClosed {}
    }
}

/// The security layer (TLS) between an accepted socket and its connection.
package protocol ConnectionSecurity: Sendable {
    /// Adds its handlers, which read and write `ByteBuffer`s, to a newly accepted channel. Called on the channel's loop.
    /// - Parameters:
    ///   - client: the client's address. Behind a proxy it differs from the channel's.
    ///   - secured: call it on the loop once the peer's identity is known. It appends the connection's handlers to the pipeline.
    func secure(_ channel: any Channel, of client: SocketAddress?, secured: @escaping (Principal) throws -> Void) throws
}
