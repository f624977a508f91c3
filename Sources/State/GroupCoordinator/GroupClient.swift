package import Environment

/// The client that sent a request. Used to generate member ids, for DescribeGroups, and to match a closed connection to its members.
package struct GroupClient: Sendable {
    package var connection: ConnectionID
    package var clientID: String
    /// As DescribeGroups reports it: `/` followed by the address.
    package var host: String
    package var traits: ClientTraits = []
    /// Whether the client is known to send several requests on a connection, as every library does.
    package var reusesConnections = true
    /// Whether another node forwards the client's requests.
    package var isForwarded = false
    /// The user that is charged for the memory of the client's groups; nil if unknown.
    package var user: String?
    /// The authenticated principal, whose ACLs decide which topics its regular expressions match.
    package var principal = ""
    /// When the connection was opened.
    package var connectedAt = Instant.origin
    /// librdkafka has sent a heartbeat before it had the response to the last, so that one has timed out. With `socket.max.fails=0` it
    /// keeps the connection, and the coordinator sees no close.
    package var hasRepeatedHeartbeat = false

    package init(connection: ConnectionID, clientID: String, host: String) {
        self.connection = connection
        self.clientID = clientID
        self.host = host
    }
}
