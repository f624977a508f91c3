/// Limits of the forwarding of requests that arrive on single-address listeners.
public struct ForwardingLimits: Sendable {
    /// Unacknowledged bytes from one core to another node. At the limit further messages wait at their sender.
    public var windowBytes = 8 << 20
    /// Bytes of records in one forwarded fetch. The first batch goes whole even if it is larger.
    public var fetchBytesMax = 8 << 20
    /// How long a forwarded request is retried while it finds no leader or coordinator. Then the client gets a retriable error.
    public var retryMax: Duration = .seconds(3)
    /// How long the other end of a forwarding link may stay silent. Then the link is closed, and its requests are retried.
    public var silenceMax: Duration = .seconds(3)

    public init() {}
}
