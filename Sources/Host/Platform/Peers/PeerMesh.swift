package import Environment
package import NIOCore
import NIOPosix
package import PeerProtocol
package import Replication
import Synchronization

/// The connections between this node and its peers: one for each peer and lane, all on one event loop.
///
/// Create it first, pass it to the node as its ``PeerLinks``, then call ``start(as:events:)``. It dials every peer whose address it knows,
/// and retries while the peer is down. It also accepts connections from nodes whose address it does not know. Frames sent to a disconnected
/// peer are dropped.
package final class PeerMesh: PeerLinks {
    /// Adds handlers such as TLS to the front of a new connection's pipeline. `peer` is the dialled node, or nil for an incoming
    /// connection.
    package typealias Secure = @Sendable (_ channel: any Channel, _ isServer: Bool, _ peer: NodeID?) throws -> Void

    package struct Configuration: Sendable {
        /// The host name or address to listen on; `0.0.0.0` or `::` for all interfaces.
        package var host: String
        /// 0 lets the system choose; see ``PeerMesh/port``.
        package var port: Int
        /// The command-line option that sets this address, for error messages.
        package var option = "--peer-listen"
        /// The initial peers. An entry for this node is ignored.
        package var peers: [PeerAddress]
        package var limits = PeerLimits()
        package var secure: Secure?
        /// Checks that the other end of a channel is the node that it claims to be. Returns the reason to reject it, or nil to accept it.
        package var objection: (@Sendable (_ node: NodeID, _ channel: any Channel) -> String?)?
        /// Called with the mesh's event loop once it is listening.
        package var started: (@Sendable (any EventLoop) -> Void)?
        /// The feature levels that this node supports.
        package var features = PeerFeatures()
        /// The supported versions of the peer protocol. Only tests change them.
        var versions = PeerMessage.versions

        package init(host: String, port: Int, peers: [PeerAddress] = []) {
            self.host = host
            self.port = port
            self.peers = peers
        }
    }

    private let configuration: Configuration
    private let log: @Sendable (LogLevel, String) -> Void
    private let loops: LoopPool
    private let loop: PooledLoop
    private let outbox: PeerOutbox
    /// Nil before the start.
    private let hub: NIOLoopBoundBox<PeerHub?>
    /// Each thread sees only its own value.
    private nonisolated(unsafe) let held = ThreadSpecificVariable<HeldFrames>()
    private let listener = Mutex<(any Channel)?>(nil)

    package init(_ configuration: Configuration, loops: LoopPool, log: @escaping @Sendable (LogLevel, String) -> Void) {
        self.configuration = configuration
        self.log = log
        outbox = PeerOutbox(configuration.limits)
        self.loops = loops
        loop = loops.peers
        hub = NIOLoopBoundBox.makeBoxSendingValue(nil, eventLoop: loop)
    }

    /// The port in use; 0 before the start.
    package var port: Int { listener.withLock { $0?.localAddress?.port } ?? 0 }

    /// Starts listening and dialling. Call it once.
    ///
    /// - Throws: ``ListenError``. After that, only ``stop()`` may be called.
    package func start(as own: PeerIntroduction, events: any PeerEvents) async throws {
        let configuration = configuration
        let outbox = outbox
        let hub = hub
        let loop = loop
        let log = log
        try await loop.submit { [loops] in
            hub.value = PeerHub(
                as: own, events: events, configuration: configuration, outbox: outbox, loops: loops, clock: MachineClock(), log: log)
        }.get()
        let bootstrap = ServerBootstrap(group: loops.connector)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptPause { log(.error, "peer listener: \($0)") })
                }
            }
            .handOverSockets { channel in
                try PeerSocket.prepare(channel)
            } to: { socket in
                loop.adopt(socket, buffers: PeerSocket.buffers(configuration.limits)) { channel in
                    guard let hub = hub.value else { return channel.close(promise: nil) }
                    try configuration.secure?(channel, true, nil)
                    hub.accepted(channel)
                }
            }
        do {
            let channel = try await bootstrap.listen(on: configuration.host, port: configuration.port)
            listener.withLock { $0 = channel }
        } catch {
            throw ListenError(host: configuration.host, port: configuration.port, cause: error, option: configuration.option)
        }
        configuration.started?(loop)
        for peer in configuration.peers { connect(to: peer) }
    }

    /// Updates this node's introduction, and sends it to all current and future peers.
    package func introduce(_ own: PeerIntroduction) { post { $0.introduce(own) } }

    package func agreed(featureLevel: FeatureLevel) { post { $0.agreed(featureLevel: featureLevel) } }

    /// Adds a peer or updates its address, and keeps a connection to it.
    package func connect(to peer: PeerAddress) { post { $0.connect(to: peer) } }

    package func learn(_ node: NodeID, host: String, port: Int) { connect(to: PeerAddress(node: node, host: host, port: port)) }

    package func learnIfUnknown(_ node: NodeID, host: String, port: Int) {
        post { if $0.peers[node]?.address == nil { $0.connect(to: PeerAddress(node: node, host: host, port: port)) } }
    }

    /// Closes the connections to a node, and stops dialling it. The node can still connect to this one.
    package func forget(_ node: NodeID) { post { $0.forget(node) } }

    package func send(_ frame: PeerFrame, to node: NodeID) {
        if frame.lane != .forwarding, let frames = held.currentValue, frames.isHolding { return frames.add(frame, to: node) }
        if queue(frame, to: node) { post { $0.sendQueued() } }
    }

    package func holdFrames() {
        let frames = held.currentValue ?? HeldFrames()
        if held.currentValue == nil { held.currentValue = frames }
        frames.isHolding = true
    }

    package func releaseFrames() {
        var wake = false
        held.currentValue?.release { frame, node in if queue(frame, to: node) { wake = true } }
        if wake { post { $0.sendQueued() } }
    }

    /// - Returns: whether the caller must wake the hub's loop.
    private func queue(_ frame: PeerFrame, to node: NodeID) -> Bool {
        switch outbox.add(frame, to: node) {
        case .queued(let wake): return wake
        case .full(let before):
            // Log the 1st, 2nd, 4th, 8th ... dropped frame.
            if before & (before + 1) == 0 {
                log(.warning, "node \(node) is slow on the \(frame.lane) connection: \(before + 1) frames dropped")
            }
        case .noConnection: break
        }
        return false
    }

    package var bytesQueued: Int { outbox.bytesQueued }

    /// Closes all connections, which the peers notice immediately. No event is delivered afterwards, and later frames are dropped.
    package func stop() async throws {
        if let listener = listener.withLock({ $0 }), listener.isActive { try await listener.close() }
        try await loop.submit { [hub] in hub.value.take()?.end() }.get()
    }

    func post(_ work: @escaping @Sendable (PeerHub) -> Void) { loop.execute { [hub] in if let hub = hub.value { work(hub) } } }
}
