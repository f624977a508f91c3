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

        package init(name: ListenerName, host: String, port: Int, security: (any ConnectionSecurity)? = nil) {
            self.name = name
            self.host = host
            self.port = port
            self.security = security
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
        let answerBytesMax = limits.answerBytesMax
        let security = configuration.security
        // With TLS, keep the socket's buffer small. The rest of a response waits unencrypted in `PacedOutput`.
        let socketBytesMax = security == nil ? max(1, answerBytesMax) : 4 * PacedOutput.pieceBytes
        // A new connection costs about 150 us of core time. This pause leaves the cores at least as much time for other work.
        let rest = TimeAmount.microseconds(500 / Int64(cores.coreCount))
        let bootstrap = ServerBootstrap(group: cores.loops)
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
            // NIO keeps `maxMessagesPerRead` read buffers per socket, at their last size: at most 1 MiB in total for a busy socket, and 256
            // bytes for one that sends small requests.
            .childChannelOption(.maxMessagesPerRead, value: 4)
            .childChannelOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 256, initial: 256, maximum: 256 << 10)
            )
            .childChannelOption(
                .writeBufferWaterMark,
                value: ChannelOptions.Types.WriteBufferWaterMark(low: max(1, socketBytesMax / 2), high: socketBytesMax)
            )
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let address = channel.remoteAddress?.ipAddress ?? "unknown"
                    let admission = registry.admit(address, filesFull: try OpenFiles.shortage(for: channel))
                    guard let core = cores.core(of: channel.eventLoop) else { violated("a connection must run on a core's event loop") }
                    guard admission == .admitted else {
                        connections(core).note(refused: admission)
                        registry.note(rejected: admission, at: environment.clock.now)
                        // Log the 1st, 2nd, 4th, 8th ... rejection: a client that keeps retrying must not fill the log.
                        let refusals = registry.refusals
                        if refusals & (refusals - 1) == 0 {
                            environment.log(.warning, "client \(address) rejected: \(admission) (\(refusals) rejected so far)")
                        }
                        throw Refused()
                    }
                    channel.closeFuture.whenComplete { _ in registry.release(address) }
                    func handler(_ principal: Principal) -> ConnectionHandler {
                        ConnectionHandler(
                            connections: connections(core), listener: configuration.name, principal: principal, clock: environment.clock,
                            cores: cores)
                    }
                    guard let security else { return try channel.pipeline.syncOperations.addHandler(handler(.anonymous)) }
                    var isSecured = false
                    channel.closeFuture.assumeIsolated().whenComplete { _ in if !isSecured { connections(core).noteUnsecured() } }
                    try security.secure(channel) { principal in
                        isSecured = true
                        try channel.pipeline.syncOperations.addHandlers([PacedOutput(bytesMax: answerBytesMax), handler(principal)])
                    }
                }
            }
        do {
            let channel = try await bootstrap.bind(host: configuration.host, port: configuration.port).get()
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

    /// Thrown by the channel initializer to make NIO close a connection.
    private struct Refused: Error {}
}

/// The security layer (TLS) between an accepted socket and its connection.
package protocol ConnectionSecurity: Sendable {
    /// Adds its handlers, which read and write `ByteBuffer`s, to a newly accepted channel. Called on the channel's loop.
    /// - Parameter secured: call it on the loop once the peer's identity is known. It appends the connection's handlers to the pipeline.
    func secure(_ channel: any Channel, secured: @escaping (Principal) throws -> Void) throws
}
