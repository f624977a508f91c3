package import ClusterMetadata
import KafkaProtocol

// Types that describe clients in peer calls.

/// An address that a node advertises to clients.
package struct ClientAddress: Hashable, Sendable {
    package var endpoint: Endpoint
    package var speaksTLS: Bool

    package init(_ endpoint: Endpoint, speaksTLS: Bool) {
        self.endpoint = endpoint
        self.speaksTLS = speaksTLS
    }
}

/// Identifies the client of a connection, as far as a server can. Several processes on one machine may have the same value.
package struct ClientPlace: Hashable, Sendable {
    package var clientID: String
    package var address: String

    package init(clientID: String, address: String) {
        self.clientID = clientID
        self.address = address
    }

    package static func == (one: ClientPlace, other: ClientPlace) -> Bool {
        one.clientID.hasSameBytes(as: other.clientID) && one.address == other.address
    }
}

/// A client that lost the connection that its group members used.
package struct LostClient: Sendable {
    package var client: ClientPlace
    /// The time since the connection was lost.
    package var ago: Duration

    package init(_ client: ClientPlace, ago: Duration) {
        self.client = client
        self.ago = ago
    }
}

/// What a node has seen of a ``LostClient``.
package struct ClientTrace: Sendable {
    /// At the same moment, the client lost connections that no group member used.
    package var hasLostOthers: Bool
    /// The client has connected again since.
    package var isBack: Bool

    package init(hasLostOthers: Bool = false, isBack: Bool = false) {
        self.hasLostOthers = hasLostOthers
        self.isBack = isBack
    }
}
