/// Limits of client connections. Each is at least 1, unless it says otherwise.
public struct ConnectionLimits: Sendable {
    /// Bytes of one request frame (Kafka: `socket.request.max.bytes`). A longer one closes the connection before anything is allocated.
    public var frameBytesMax = 100 << 20
    /// In-flight requests per connection. At the limit the node stops reading from the connection. Setting: tuning.
    public var requestsInFlightMax = 256
    /// Bytes of in-flight requests per connection. At the limit the node stops reading from the connection. Setting: tuning.
    public var requestBytesInFlightMax = 128 << 20
    /// Bytes of in-flight requests on all connections of a node. At the limit the node reads only from clients that hold little of it.
    /// Setting: tuning.
    public var nodeRequestBytesInFlightMax = 512 << 20
    /// Names that one request may look up: topics, partitions, groups and settings. Further names are rejected (`POLICY_VIOLATION`).
    /// A list of more than twice as many closes the connection. Setting: operational.
    public var requestWorkMax = 100_000
    /// Bytes that the batches of one Produce request may decompress to. Further batches are rejected (`MESSAGE_TOO_LARGE`).
    /// Setting: operational.
    public var requestDecompressedBytesMax = 512 << 20
    /// Bytes of one response that returns much data for each requested name: settings, group members, offset metadata or producers. Entries
    /// that do not fit are rejected (`POLICY_VIOLATION`). Setting: tuning.
    public var requestAnswerBytesMax = 64 << 20
    /// Bytes of responses waiting to be written to the socket, per connection. At the limit no further request is started. Setting: tuning.
    public var answerBytesMax = 64 << 20
    /// Bytes of answers in memory that clients have not taken yet, all connections of a node. At the limit records are sent from the disk.
    public var nodeAnswerBytesMax = 512 << 20
    /// A connection without any request for this long is closed (Kafka: `connections.max.idle.ms`). Nil: none is.
    public var idleMax: Duration? = .seconds(600)
    /// A connection is closed if an incomplete request receives no further byte for this long, because it holds memory that others need.
    /// Setting: tuning.
    public var stalledFrameMax: Duration = .seconds(30)
    /// A connection whose TLS handshake takes longer than this is closed. Setting: tuning.
    public var handshakeMax: Duration = .seconds(10)
    /// A connection whose PROXY protocol header takes longer than this to arrive is closed. Setting: operational.
    public var proxyHeaderMax: Duration = .seconds(5)
    /// Bytes of one PROXY protocol header, with its extensions. A longer one closes the connection. Setting: operational.
    public var proxyHeaderBytesMax = 4 << 10
    /// How long a connection that the node closes waits for the client to read the last responses. Then they are dropped.
    /// Setting: operational.
    public var lingerMax: Duration = .seconds(10)
    /// Connections of a node. At the limit a new one is closed at once (Kafka: `max.connections`).
    public var connectionsMax = 100_000
    /// Connections from one address (Kafka: `max.connections.per.ip`). 0: only the addresses below may connect.
    public var connectionsPerAddressMax = 100_000
    /// Addresses with a limit of their own instead (Kafka: `max.connections.per.ip.overrides`).
    public var connectionsOfAddressMax: [String: Int] = [:]

    public init() {}
}
