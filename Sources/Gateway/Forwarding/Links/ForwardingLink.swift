import Environment
import NIOCore
import Replication

/// Why a channel has ended at its other end.
enum ChannelEnding {
    /// The client has closed its connection to the entry node.
    case clientClosed(hasFetched: Bool)
    /// The other node has closed the channel, or the link has broken.
    case broken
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
    private(set) var channels: [UInt64: any ChannelEnd] = [:]
    private var lastChannel: UInt64 = 0
    private unowned let owner: ForwardingLinks

    init(_ key: Key, id: UInt64, token: UInt64, windowBytes: Int, owner: ForwardingLinks, at now: Instant) {
        (self.key, self.id, self.token, self.owner, heardAt) = (key, id, token, owner, now)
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
}
