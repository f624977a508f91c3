public import Environment
public import Gateway
import NIOCore
import NIOPosix
public import Platform

/// A socket that accepts client connections and spreads them over the cores, in turn.
public final class ClientListener: Sendable {
    /// Where to listen, and how.
    public struct Configuration: Sendable {
        public var name: ListenerName
        /// A host name or address; `0.0.0.0` or `::` for all of the machine's.
        public var host: String
        /// 0 lets the system choose; see ``ClientListener/port``.
        public var port: Int
        /// Connections that the system holds until they are accepted.
        public var backlog: Int32 = 4096
        /// Nil: connections are in plaintext, and nobody says who they are.
        public var security: (any ConnectionSecurity)?

        public init(name: ListenerName, host: String, port: Int, security: (any ConnectionSecurity)? = nil) {
            self.name = name
            self.host = host
            self.port = port
            self.security = security
        }
    }

    /// The port in use.
    public let port: Int
    private let channel: any Channel

    private init(channel: any Channel) {
        self.channel = channel
        port = channel.localAddress?.port ?? 0
    }

    /// Opens the socket and accepts from now on.
    /// - Parameters:
    ///   - registry: says whether a connection may come in; one for all listeners of a node.
    ///   - connections: returns the connections of a core; called on that core's loop.
    /// - Throws: ``ListenError``.
    public static func start(
        _ configuration: Configuration, cores: EventLoopCores, environment: any NodeEnvironment, limits: ConnectionLimits,
        registry: ConnectionRegistry, connections: @escaping @Sendable (_ core: Int) -> CoreConnections
    ) async throws -> ClientListener {
        let answerBytesMax = limits.answerBytesMax
        let security = configuration.security
        // With TLS little goes to the socket at a time: the rest waits unencrypted, see PacedOutput.
        let socketBytesMax = security == nil ? max(1, answerBytesMax) : 4 * PacedOutput.pieceBytes
        // A new connection takes some 150 us of the cores: so they have as much time left for others.
        let rest = TimeAmount.microseconds(500 / Int64(cores.coreCount))
        let bootstrap = ServerBootstrap(group: cores.loops)
            .serverChannelOption(.backlog, value: configuration.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // One at a time, with what the loop does for others in between: a thousand clients that come at once delay nobody's heartbeat by their number.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        AcceptPause(between: rest) { environment.log(.error, "client listener: \($0)") })
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            // NIO keeps as many read buffers with a socket as it may fill in one go, at their last size: 1 MiB at most for a busy socket, 512 bytes
            // for one that sends small requests.
            .childChannelOption(.maxMessagesPerRead, value: 4)
            .childChannelOption(
                .recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 512, initial: 1024, maximum: 256 << 10)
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
                        // The 1st, 2nd, 4th, 8th...: a client that keeps trying must not fill the log.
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

    /// Accepts no more. Connections already open stay; ``Gateway/CoreConnections/drain(_:)`` ends them.
    public func close() async throws {
        do {
            try await channel.close()
        } catch ChannelError.alreadyClosed {}
    }

    /// The initializer's way to have NIO close a connection.
    private struct Refused: Error {}
}
