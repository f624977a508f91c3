/// Limits of the connections between nodes.
public struct PeerLimits: Sendable {
    /// Bytes of one message. A longer one closes the connection before anything is allocated. Must hold the largest record batch.
    public var messageBytesMax = 256 << 20
    /// Bytes of a frame of many messages beyond which it travels in parts. A single message that is larger goes whole.
    public var partBytes = 1 << 20
    /// Bytes that wait for a peer's control connection. At the limit frames are dropped; Raft says it again.
    public var controlQueueBytesMax = 32 << 20
    /// Bytes that wait for a peer's bulk connection. At the limit frames are dropped.
    public var bulkQueueBytesMax = 128 << 20
    /// Bytes that wait for all peers together. At the limit frames with records are dropped.
    public var queuedBytesMax = 512 << 20
    /// Bytes handed to a socket that has not taken them yet; above it frames wait in the queue.
    public var socketBytesMax = 1 << 20
    /// Time to connect to a node. Then another attempt is made.
    public var connectMax = PeerTiming.connectMax
    /// Time from a connection's beginning until it is in use. One that takes longer is closed.
    public var greetingMax: Duration = .seconds(5)
    /// Connections from elsewhere that have not greeted yet. At the limit a further one is closed at once.
    public var greetingsMax = 256
    /// Pause before the second attempt to connect; it doubles with each that fails.
    public var retryMin: Duration = .milliseconds(20)
    /// The longest pause between attempts. An empty node waits a little longer than this before it bootstraps a cluster.
    public var retryMax = PeerTiming.redialMax

    public init() {}
}
