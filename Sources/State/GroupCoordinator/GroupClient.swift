package import Environment

/// The client that sent a request. Used to generate member ids, for DescribeGroups, and to match a closed connection to its members.
package struct GroupClient: Sendable {
    package var connection: ConnectionID
    package var clientID: String
    /// As DescribeGroups reports it: `/` followed by the address.
    package var host: String
    /// Whether the client software is known to tolerate held heartbeats and to use a single connection to the coordinator.
    package var isProven: Bool
    /// Whether the client software is Sarama, or cannot be told from it.
    package var mayBeSarama = false
    /// Whether the client has named its software in ApiVersions, as the libraries of the consumer and streams protocols do.
    package var isNamed = true
    /// Whether another node forwards the client's requests.
    package var isForwarded = false
    /// The user that is charged for the memory of the client's groups; nil if unknown.
    package var user: String?
    /// The authenticated principal, whose ACLs decide which topics its regular expressions match.
    package var principal = ""
    /// When the connection was opened.
    package var connectedAt = Instant.origin
    /// How the client software reacts to a held ConsumerGroupHeartbeat.
    package var holding = HeartbeatHolding.untested
    /// librdkafka has sent a heartbeat before it had the response to the last, so that one has timed out. With `socket.max.fails=0` it
    /// keeps the connection, and the coordinator sees no close.
    package var hasRepeatedHeartbeat = false

    package init(connection: ConnectionID, clientID: String, host: String, isProven: Bool = false) {
        self.connection = connection
        self.clientID = clientID
        self.host = host
        self.isProven = isProven
    }
}
