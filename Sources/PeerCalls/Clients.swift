public import ClusterMetadata
import KafkaProtocol

// Types that describe clients in peer calls.

/// An address that a node advertises to clients.
public struct ClientAddress: Hashable, Sendable {
    public var endpoint: Endpoint
    public var speaksTLS: Bool

    public init(_ endpoint: Endpoint, speaksTLS: Bool) {
        self.endpoint = endpoint
        self.speaksTLS = speaksTLS
    }
}

/// Identifies the client of a connection, as far as a server can. Several processes on one machine may have the same value.
public struct ClientPlace: Hashable, Sendable {
    public var clientID: String
    public var address: String

    public init(clientID: String, address: String) { (self.clientID, self.address) = (clientID, address) }

    public static func == (one: ClientPlace, other: ClientPlace) -> Bool {
        one.clientID.hasSameBytes(as: other.clientID) && one.address == other.address
    }
}

/// A client that lost the connection that its group members used.
public struct LostClient: Sendable {
    public var client: ClientPlace
    /// The time since the connection was lost.
    public var ago: Duration

    public init(_ client: ClientPlace, ago: Duration) { (self.client, self.ago) = (client, ago) }
}

/// What a node has seen of a ``LostClient``.
public struct ClientTrace: Sendable {
    /// At the same moment, the client lost connections that no group member used.
    public var hasLostOthers: Bool
    /// The client has connected again since.
    public var isBack: Bool

    public init(hasLostOthers: Bool = false, isBack: Bool = false) { (self.hasLostOthers, self.isBack) = (hasLostOthers, isBack) }
}
