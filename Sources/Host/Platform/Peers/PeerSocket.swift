import Environment
import Glibc
import KafkaProtocol
import NIOCore
import NetworkErrors
import PeerProtocol
import Replication

/// One connection to a peer. It encodes and decodes messages, and leaves all decisions to ``PeerHub``. Confined to the hub's loop.
final class PeerSocket: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The parameters of an outgoing connection.
    struct Dialled {
        var address: PeerAddress
        var lane: PeerFrame.Lane
        var link: UInt64
    }

    private enum State {
        /// The peer's handshake has not arrived yet.
        case silent
        /// The handshake is complete, but the connection has not been chosen yet.
        case greeted(version: Int16)
        case open(NodeID, version: Int16)
        /// No longer in use, but the peer may yet close it in order.
        case lingering(NodeID)
        case ended
    }

    /// A handshake is small. A sender that announces a larger one is not a peer.
    private static let greetingBytesMax = 64 << 10
    /// More than a jumbo frame. A link that loses large packets, as with a wrong MTU, then completes no handshake. It would otherwise carry
    /// heartbeats but no records.
    private static let greetingPadding = 9216
    /// A process that exits closes all its connections within this time.
    private static let lingerTime = TimeAmount.milliseconds(250)

    let id: Int
    /// Nil if the other end dialled.
    let dialled: Dialled?
    /// The peer's introduction; nil until its handshake arrives.
    private(set) var peer: PeerIntroduction?
    /// Nil until the peer's handshake arrives.
    private(set) var lane: PeerFrame.Lane?
    /// The introduction that this node last sent on the connection.
    var announced: PeerIntroduction?
    /// Whether the connection is registered with its node's ``Pairing``.
    var isPaired = false
    private let hub: PeerHub
    private var state = State.silent
    private var splitter = FrameSplitter()
    private var context: ChannelHandlerContext?
    private var patience: Scheduled<Void>?
    private var lastSent = Instant.origin

    init(id: Int, dialled: Dialled?, hub: PeerHub) {
        self.id = id
        self.dialled = dialled
        self.hub = hub
    }

    /// Whether the peer's handshake has not arrived yet.
    var isSilent: Bool {
        guard case .silent = state else { return false }
        return true
    }

    /// The remote address, for log messages.
    var remote: String { dialled.map { "\($0.address)" } ?? context?.remoteAddress?.ipAddress ?? "unknown" }

    /// Whether only keepalive probes have been sent lately.
    var isIdle: Bool { hub.clock.now - lastSent >= PeerTiming.keepaliveIdle }

    var isWritable: Bool { context?.channel.isWritable ?? false }
    var channel: (any Channel)? { context?.channel }

    // MARK: Calls from the hub

    func greet(_ greeting: PeerGreeting) {
        announced = greeting.introduction
        do throws(ProtocolError) {
            write(try greeting.encode(with: &hub.writer, padding: Self.greetingPadding))
        } catch {
            violated("encoding a peer handshake must not fail: \(error)")
        }
        flush()
    }

    /// Puts the connection into use.
    func open() {
        guard case .greeted(let version) = state, let peer else { return }
        state = .open(peer.voter.node, version: version)
        patience?.cancel()
    }

    /// Writes a message without flushing it.
    func write(_ message: PeerMessage) {
        guard case .open(let node, let version) = state else { return }
        do throws(ProtocolError) {
            write(try message.encode(version: version, with: &hub.writer))
        } catch {
            hub.log(
                .error, "a message to node \(node) cannot be encoded in version \(version) of the peer protocol, and is dropped: \(error)")
        }
    }

    func flush() {
        lastSent = hub.clock.now
        context?.flush()
    }

    /// Closes the connection, and ignores any further input.
    func close() {
        state = .ended
        context?.close(promise: nil)
    }

    /// Like ``close()``, but first waits briefly to see how the peer ends a connection that was in use.
    func linger() {
        guard case .open(let node, _) = state, let context else { return close() }
        state = .lingering(node)
        patience = context.eventLoop.assumeIsolated().scheduleTask(in: Self.lingerTime) { self.close() }
    }

    private func write(_ output: WireOutput) {
        guard let context else { return }
        for piece in output.pieces {
            guard case .bytes(let bytes) = piece else { violated("a peer message must be in memory") }
            context.write(wrapOutboundOut(bytes), promise: nil)
        }
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { begin(context) }
    }

    func channelActive(context: ChannelHandlerContext) { begin(context) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        splitter.append(unwrapInboundIn(data))
        while true {
            let frameBytesMax: Int
            switch state {
            case .silent, .greeted: frameBytesMax = Self.greetingBytesMax
            case .open: frameBytesMax = hub.limits.messageBytesMax
            case .lingering, .ended: return splitter.clear()
            }
            switch splitter.next(frameBytesMax: frameBytesMax) {
            case .needsBytes: return
            case .frame(let frame): receive(frame)
            case .invalidLength(let length):
                if isSilent { hub.heardStranger(self) } else { hub.broken(self, "a message has the invalid length of \(length) bytes") }
            }
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { hub.drain(self) }
    }

    func channelInactive(context: ChannelHandlerContext) { end() }

    func handlerRemoved(context: ChannelHandlerContext) {
        end()
        self.context = nil
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        reportEnd()
        if !NetworkErrorText.isDisconnect(error) { hub.broken(self, "\(error)") }
        context.close(promise: nil)
    }

    private func begin(_ context: ChannelHandlerContext) {
        guard patience == nil else { return }
        let wait = TimeAmount.nanoseconds(hub.limits.greetingMax.nanosecondsSaturating)
        patience = context.eventLoop.assumeIsolated().scheduleTask(in: wait) { self.hub.outwaited(self) }
        hub.began(self)
    }

    /// Reports a timeout or a close by the peer, before the hub drops the connection. A reset is neither.
    private func reportEnd() {
        guard let channel = context?.channel as? PooledChannel else { return }
        // EPIPE is a reset that follows the peer's close.
        let code = channel.socketError == EPIPE ? nil : channel.socketError
        if code != nil, code != ECONNRESET { return hub.timedOut(self) }
        guard code == nil, !channel.isActive else { return }
        switch state {
        case .open(let node, _): hub.closedInOrder(by: node)
        case .lingering(let node): hub.reachedMachine(of: node)
        case .silent, .greeted, .ended: break
        }
    }

    private func end() {
        patience?.cancel()
        reportEnd()
        let isUnanswered = isSilent && dialled != nil
        state = .ended
        if isUnanswered { hub.broken(self, "the other end closed it without a handshake") } else { hub.ended(self) }
    }

    private func receive(_ frame: ByteBuffer) {
        do throws(ProtocolError) {
            switch state {
            case .silent:
                guard let greeting = try PeerGreeting.decode(frame) else { return hub.heardStranger(self) }
                // If there is no common version, the hub rejects the connection.
                state = .greeted(version: greeting.version(with: hub.versions) ?? 0)
                peer = greeting.introduction
                lane = dialled?.lane ?? greeting.lane
                hub.greeted(self, greeting)
            case .greeted(let version):
                guard case .chosen = try PeerMessage(decoding: frame, version: version) else {
                    return hub.broken(self, "a message arrived before the connection was selected")
                }
                hub.chosen(self)
            case .open(let node, let version):
                switch try PeerMessage(decoding: Self.owned(frame), version: version) {
                case .frame(let frame): hub.received(frame, from: node)
                case .introduction(let introduction):
                    guard introduction.voter == peer?.voter else { return hub.broken(self, "the peer now identifies as a different node") }
                    peer = introduction
                    hub.introduced(self, introduction)
                // Either the bulk connection has already implied the choice, or the peer is probing whether this connection is alive.
                case .chosen: break
                }
            case .lingering, .ended: break
            }
        } catch {
            hub.broken(self, "a message cannot be decoded: \(error)")
        }
    }

    /// Copies a frame that is a small part of its read buffer. Entries are slices of their frame, and would pin that buffer for long.
    private static func owned(_ frame: ByteBuffer) -> ByteBuffer {
        guard frame.readableBytes * 4 < frame.storageCapacity else { return frame }
        var copy = ByteBufferAllocator().buffer(capacity: frame.readableBytes)
        copy.writeImmutableBuffer(frame)
        return copy
    }
}
