import DequeModule
import Environment
import NIOCore
import Replication
import Synchronization

/// Why a channel has ended at its other end.
enum ChannelEnding {
    /// The client has closed its connection to the entry node.
    case clientClosed(hasFetched: Bool)
    /// The other node has closed the channel, or the link has broken.
    case broken
    /// The entry node has become unresponsive. Its clients may not notice that until a request times out.
    case entryNodeSilent
    /// The link never reached the other node, so none of the channel's requests was served.
    case neverConnected
}

/// One end of a channel.
protocol ChannelEnd: AnyObject {
    func received(_ bytes: ByteBuffer)
    /// Called at most once, and not if this end has closed the channel.
    func ended(_ ending: ChannelEnding)
}

/// One end of the link between a core of an entry node and a serving node. It carries a channel for each of that core's client connections
/// that needs the serving node. Confined to its core.
final class ForwardingLink {
    struct Key: Hashable, Comparable {
        /// Whether this node is the entry node.
        var isOutgoing: Bool
        /// The node at the other end.
        var node: NodeID
        /// The entry node's core.
        var core: Int

        static func < (a: Key, b: Key) -> Bool { (a.isOutgoing ? 1 : 0, a.node, a.core) < (b.isOutgoing ? 1 : 0, b.node, b.core) }
    }

    let key: Key
    /// See ``ForwardingPacket/link``.
    let id: UInt64
    /// See ``ForwardingPacket/token``.
    var token: UInt64
    var stream: ReliableStream
    var heardAt: Instant
    /// Whether the link waits for ``ForwardingLinks/flush()``.
    var isDirty = false
    /// This link's part of ``CoreConnections/answerBytes``.
    var bytesCounted = 0
    let peer: ForwardingPeers.Peer
    /// How much of the serving node's request memory all cores of this node may use together.
    var allowance = 0
    private(set) var channels: [UInt64: any ChannelEnd] = [:]
    private var lastChannel: UInt64 = 0
    private unowned let owner: ForwardingLinks
    /// This link's part of `peer.bytesCharged`.
    private var bytesCharged = 0
    /// The channels whose next request waits for room, in the order of their turns.
    private var waiting: [ForwardingChannel] = []

    init(_ key: Key, id: UInt64, token: UInt64, windowBytes: Int, peer: ForwardingPeers.Peer, owner: ForwardingLinks, at now: Instant) {
        self.key = key
        self.id = id
        self.token = token
        self.peer = peer
        self.owner = owner
        heardAt = now
        stream = ReliableStream(windowBytes: windowBytes)
    }

    func makeChannelID() -> UInt64 {
        lastChannel += 1
        return lastChannel
    }

    func add(_ end: any ChannelEnd, as channel: UInt64) { channels[channel] = end }

    func send(_ message: ForwardingMessage) {
        stream.send(message)
        owner.flushSoon(self)
    }

    /// Closes a channel from this end.
    func close(_ channel: UInt64, isByClient: Bool = false, hasFetched: Bool = false) {
        guard channels.removeValue(forKey: channel) != nil else { return }
        send(.close(channel: channel, isByClient: isByClient, hasFetched: hasFetched))
    }

    /// The other end has closed a channel, or the link has broken.
    func end(_ channel: UInt64, _ ending: ChannelEnding) { channels.removeValue(forKey: channel)?.ended(ending) }

    // MARK: - Back-pressure

    var hasWaitingChannels: Bool { !waiting.isEmpty }

    /// Whether another request may be sent. The serving node never delays one, because two nodes with full budgets would wait for each
    /// other. So requests wait here, where they keep their own clients from sending more.
    ///
    /// A link without charged requests may send one, so that it does not depend on other cores. Clients that hold much memory leave half
    /// of the allowance to the others.
    func hasRoom(forSmallClient isSmall: Bool) -> Bool {
        !stream.isFull && (bytesCharged == 0 || peer.bytesCharged.load(ordering: .relaxed) < (isSmall ? allowance : allowance / 2))
    }

    /// - Parameter bytes: negative to release them.
    func charge(_ bytes: Int) {
        guard bytes != 0 else { return }
        bytesCharged += bytes
        peer.bytesCharged.wrappingAdd(bytes, ordering: .relaxed)
        if hasWaitingChannels { owner.flushSoon(self) }
    }

    func awaitRoom(_ channel: ForwardingChannel) {
        waiting.append(channel)
        owner.flushSoon(self)
    }

    /// Lets the waiting channels send in turns, one request at a time, while there is room.
    func admitWaiting() {
        guard hasWaitingChannels else { return }
        var turns = Deque(waiting)
        waiting = []
        while let channel = turns.popFirst() {
            guard channel.hasUnsentRequests else { continue }
            if channel.sendNext(isItsTurn: true) { turns.append(channel) } else { waiting.append(channel) }
        }
    }
}
