public import Environment
public import NIOCore
import NIOPosix
public import PeerProtocol
public import Replication
import Synchronization

/// The connections between this node and the others: two for each pair, one a lane, on a thread of their own.
///
/// Make it first, give it to the node as its ``PeerLinks``, then ``start(as:events:)``. Nodes that it is told of it dials, again and again while they are
/// away; nodes that dial it need not be known. What a node sends while nothing joins it with the other is lost.
public final class PeerMesh: PeerLinks {
    /// Puts handlers, as of TLS, before ours when a connection begins. `peer`: whom this node dialled; nil if the other end did.
    public typealias Secure = @Sendable (_ channel: any Channel, _ isServer: Bool, _ peer: NodeID?) throws -> Void

    public struct Configuration: Sendable {
        /// Where to listen: a host name or address; `0.0.0.0` or `::` for all of the machine's.
        public var host: String
        /// 0 lets the system choose; see ``PeerMesh/port``.
        public var port: Int
        /// The command's option that names this address, for who must choose another.
        public var option = "--peer-listen"
        /// Nodes known from the start. This node may be among them: it is passed over.
        public var peers: [PeerAddress]
        public var limits = PeerLimits()
        public var secure: Secure?
        /// Why who is on a channel is not taken for the node that it says it is; nil if it is.
        public var objection: (@Sendable (_ node: NodeID, _ channel: any Channel) -> String?)?
        /// Told of the links' loop when it begins.
        public var started: (@Sendable (any EventLoop) -> Void)?
        /// The feature levels that this node knows.
        public var features = PeerFeatures()
        /// Other versions than the program's are for tests.
        var versions = PeerMessage.versions

        public init(host: String, port: Int, peers: [PeerAddress] = []) {
            self.host = host
            self.port = port
            self.peers = peers
        }
    }

    private let configuration: Configuration
    private let log: @Sendable (LogLevel, String) -> Void
    private let threads = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let loop: any EventLoop
    private let outbox: PeerOutbox
    /// Nil before the start.
    private let hub: NIOLoopBoundBox<PeerHub?>
    /// Held while work is posted, so that none is posted to a loop that has shut down.
    private let isStopped = Mutex(false)
    private let listener = Mutex<(any Channel)?>(nil)

    public init(_ configuration: Configuration, log: @escaping @Sendable (LogLevel, String) -> Void) {
        self.configuration = configuration
        self.log = log
        outbox = PeerOutbox(configuration.limits)
        loop = threads.next()
        hub = NIOLoopBoundBox.makeBoxSendingValue(nil, eventLoop: loop)
    }

    /// The port in use; 0 before the start.
    public var port: Int { listener.withLock { $0?.localAddress?.port } ?? 0 }

    /// Listens and begins to connect. Called once.
    ///
    /// - Throws: ``ListenError``. Then only ``stop()`` is left to do.
    public func start(as own: PeerIntroduction, events: any PeerEvents) async throws {
        let (configuration, outbox, hub, loop, log) = (configuration, outbox, hub, loop, log)
        try await loop.submit {
            hub.value = PeerHub(
                as: own, events: events, configuration: configuration, outbox: outbox, loop: loop, clock: MachineClock(), log: log)
        }.get()
        let bootstrap = ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptPause { log(.error, "peer listener: \($0)") })
                }
            }
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try PeerSocket.prepare(channel, configuration.limits)
                    try configuration.secure?(channel, true, nil)
                    hub.value?.accepted(channel)
                }
            }
        do {
            let channel = try await bootstrap.bind(host: configuration.host, port: configuration.port).get()
            listener.withLock { $0 = channel }
        } catch {
            throw ListenError(host: configuration.host, port: configuration.port, cause: error, option: configuration.option)
        }
        configuration.started?(loop)
        for peer in configuration.peers { connect(to: peer) }
    }

    /// Tells every peer, now and later, what this node says of itself from now on.
    public func introduce(_ own: PeerIntroduction) { post { $0.introduce(own) } }

    public func agreed(featureLevel: Int16) { post { $0.features.level = featureLevel } }

    /// Keeps a connection to a node, which was unknown or had another address.
    public func connect(to peer: PeerAddress) { post { $0.connect(to: peer) } }

    public func learn(_ node: NodeID, host: String, port: Int) { connect(to: PeerAddress(node: node, host: host, port: port)) }

    /// Ends the connection to a node and dials it no more. It can still come by itself.
    public func forget(_ node: NodeID) { post { $0.forget(node) } }

    public func send(_ frame: PeerFrame, to node: NodeID) {
        switch outbox.add(frame, to: node) {
        case .queued(let wake): if wake { post { $0.sendQueued() } }
        case .full(let before):
            // The 1st, 2nd, 4th, 8th ...
            if before & (before + 1) == 0 {
                log(.warning, "node \(node) is slow on the \(frame.lane) connection: \(before + 1) frames dropped")
            }
        case .noConnection: break
        }
    }

    public var bytesQueued: Int { outbox.bytesQueued }

    /// Closes everything; the others hear of it at once. No event comes after this, and frames that are sent later are dropped.
    public func stop() async throws {
        isStopped.withLock { $0 = true }
        try await loop.submit { [hub] in
            hub.value?.end()
            hub.value = nil
        }.get()
        // Closes the listener too.
        try await threads.shutdownGracefully()
    }

    private func post(_ work: @escaping @Sendable (PeerHub) -> Void) {
        isStopped.withLock { isStopped in
            guard !isStopped else { return }
            loop.execute { [hub] in if let hub = hub.value { work(hub) } }
        }
    }
}
