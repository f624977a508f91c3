import Environment
import KafkaProtocol
import NIOCore
import NIOPosix
import PeerProtocol
import Replication

/// Manages all connections to the other nodes. Confined to its event loop.
final class PeerHub {
    typealias Log = @Sendable (LogLevel, String) -> Void

    struct Peer {
        /// Nil if the peer is known only from an incoming connection.
        var address: PeerAddress?
        var pairing: Pairing
        /// Attempts to connect that have failed since the last connection.
        var failedDials = 0
        /// Whether a refused connection proves that the peer's process has exited. A firewall can refuse and reset connections too, but it
        /// neither closes one in order nor accepts one.
        var trustsRefusal = false
    }

    let loop: PooledLoop
    let connector: any EventLoop
    let limits: PeerLimits
    let versions: ClosedRange<Int16>
    let secure: PeerMesh.Secure?
    let objection: (@Sendable (NodeID, any Channel) -> String?)?
    /// Shared by all sockets, because they all write on this loop.
    var writer = WireWriter()
    let outbox: PeerOutbox
    private let say: Log
    let clock: any Environment.Clock
    /// By the node or address that they are about. Malformed input can cause many different ones.
    private let warnings = LogLimiter<String>(lines: 16, per: .seconds(60))
    var random: SeededRandom
    var own: PeerIntroduction
    var features: PeerFeatures
    /// Nil once the hub has ended.
    var events: (any PeerEvents)?
    var peers: [NodeID: Peer] = [:]
    var sockets: [Int: PeerSocket] = [:]
    var open: [PeerOutbox.Key: PeerSocket] = [:]
    var nextSocket = 0

    init(
        as own: PeerIntroduction, events: any PeerEvents, configuration: PeerMesh.Configuration, outbox: PeerOutbox, loops: LoopPool,
        clock: any Environment.Clock, log: @escaping Log
    ) {
        self.own = own
        self.events = events
        loop = loops.peers
        connector = loops.connector
        self.outbox = outbox
        self.clock = clock
        limits = configuration.limits
        versions = configuration.versions
        features = configuration.features
        secure = configuration.secure
        objection = configuration.objection
        say = log
        random = SeededRandom(seed: UInt64.random(in: .min ... .max))
    }

    func log(_ level: LogLevel, _ text: String) { say(level, text) }

    /// Logs a warning, with a rate limit on repetitions.
    func complain(_ text: String, about subject: String) {
        if let permit = warnings.admit(subject, text: text, at: clock.now) { say(.warning, permit.line(text)) }
    }

    func settle(_ subject: String) { warnings.forget(subject) }

    // MARK: Calls from the node

    func introduce(_ own: PeerIntroduction) {
        guard self.own != own else { return }
        self.own = own
        for (key, socket) in open.sorted(by: { $0.key.node < $1.key.node }) where key.lane == .control { sendIntroduction(socket) }
    }

    func agreed(featureLevel: FeatureLevel) { features.level = featureLevel }

    func connect(to address: PeerAddress) {
        guard address.node != own.voter.node else { return }
        if peers[address.node]?.address == address { return }
        know(address.node)
        peers[address.node]?.address = address
        peers[address.node]?.pairing.setDialling(true)
        perform(address.node)
    }

    /// Stops dialling the node, and closes the connections to it.
    func forget(_ node: NodeID) {
        peers[node]?.address = nil
        peers[node]?.pairing.setDialling(false)
        for (_, socket) in sockets.sorted(by: { $0.key < $1.key }) where socket.peer?.voter.node == node { drop(socket) }
        perform(node)
    }

    /// Closes all connections. No event is delivered afterwards.
    func end() {
        events = nil
        peers = [:]
        for key in open.keys { outbox.close(key) }
        open = [:]
        let all = sockets
        sockets = [:]
        for (_, socket) in all.sorted(by: { $0.key < $1.key }) { socket.close() }
    }

    // MARK: Frames

    /// Sends what has been queued since the last call, beginning with the control connections.
    func sendQueued() {
        let filled = outbox.takeFilled()
        for key in filled where key.lane == .control { if let socket = open[key] { drain(socket, key) } }
        for key in filled where key.lane != .control { if let socket = open[key] { drain(socket, key) } }
    }

    /// Sends queued frames when a socket has become writable.
    func drain(_ socket: PeerSocket) {
        guard let node = socket.peer?.voter.node, let lane = socket.lane else { return }
        let key = PeerOutbox.Key(node: node, lane: lane)
        // NIO calls this from within a flush, and goes on writing for as long as it gets more bytes.
        if open[key] === socket { drain(socket, key, hasSent: true) }
    }

    private func drain(_ socket: PeerSocket, _ key: PeerOutbox.Key, hasSent: Bool = false) {
        var hasSent = hasSent
        while socket.isWritable {
            let frames = outbox.take(key, bytesMax: limits.socketBytesMax)
            if frames.isEmpty { break }
            // A peer that reads fast keeps this loop going. A vote that was queued meanwhile waits for one round of it at most.
            if hasSent, key.lane != .control {
                for (key, socket) in open where key.lane == .control { drain(socket, key) }
            }
            hasSent = true
            for (frame, bytes) in frames {
                if bytes <= limits.partBytes {
                    socket.write(.frame(frame))
                } else {
                    for part in frame.parts(bytesMax: limits.partBytes) { socket.write(.frame(part)) }
                }
            }
            socket.flush()
        }
    }

    func received(_ frame: PeerFrame, from node: NodeID) { events?.received(frame, from: node) }
}
