public import NIOCore

/// A part of the stream between a core that forwards client requests (the entry node's) and the core that serves them on another node.
///
/// Each direction numbers its messages from 0. A message is sent again until it is acknowledged, so frames may be lost or repeated.
public struct ForwardingPacket: Sendable {
    public enum Signal: Sendable {
        case plain
        /// Requests an acknowledgement at once.
        case probe
        /// The response to a probe if messages before it have not arrived. The other end sends them again.
        case gap
        /// The serving node does not know the link.
        case reset
    }

    /// Whether the entry node sent the packet.
    public var isFromEntry: Bool
    /// The entry node's core.
    public var core: Int
    /// A random id that the entry node has chosen.
    public var link: UInt64
    /// A random id that the serving node has chosen; 0 until the entry node knows it. Messages are accepted only with this id, so a node
    /// that has forgotten a link never serves its requests again.
    public var token: UInt64
    public var signal: Signal
    /// The number of messages that the sender has received in order.
    public var acknowledged: UInt64
    /// The number of the first of `messages`, or of the sender's next message if there is none.
    public var first: UInt64
    public var messages: [ForwardingMessage]

    public init(
        isFromEntry: Bool, core: Int, link: UInt64, token: UInt64, signal: Signal, acknowledged: UInt64, first: UInt64,
        messages: [ForwardingMessage]
    ) {
        self.isFromEntry = isFromEntry
        self.core = core
        self.link = link
        self.token = token
        self.signal = signal
        self.acknowledged = acknowledged
        self.first = first
        self.messages = messages
    }
}

/// An event of a channel, which is one client's connection to the serving node.
public enum ForwardingMessage: Sendable {
    case open(channel: UInt64, ForwardedClient)
    /// Bytes of Kafka requests or responses.
    case data(channel: UInt64, ByteBuffer)
    /// - `isByClient`: the client itself has closed its connection to the entry node.
    /// - `hasFetched`: the client has also fetched over that connection.
    case close(channel: UInt64, isByClient: Bool, hasFetched: Bool)

    /// The size of the message's payload, with an allowance for its other fields.
    public var byteEstimate: Int {
        if case .data(_, let bytes) = self { 16 + bytes.readableBytes } else { 128 }
    }
}

/// A client, as the entry node has authenticated it.
public struct ForwardedClient: Sendable {
    /// The client's address and port.
    public var remote: String
    public var listener: String
    public var principalType: String
    public var principalName: String
    /// The client library's name and version; empty if the client has not sent them.
    public var softwareName: String
    public var softwareVersion: String

    public init(
        remote: String, listener: String, principalType: String, principalName: String, softwareName: String, softwareVersion: String
    ) {
        self.remote = remote
        self.listener = listener
        self.principalType = principalType
        self.principalName = principalName
        self.softwareName = softwareName
        self.softwareVersion = softwareVersion
    }
}
