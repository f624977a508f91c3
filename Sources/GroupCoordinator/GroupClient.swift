public import Environment

/// The client that sent a request. Used to generate member ids, for DescribeGroups, and to match a closed connection to its members.
public struct GroupClient: Sendable {
    public var connection: ConnectionID
    public var clientID: String
    /// As DescribeGroups reports it: `/` followed by the address.
    public var host: String
    /// Whether the client software is known to tolerate held heartbeats and to use a single connection to the coordinator.
    public var isProven: Bool
    /// The user that is charged for the memory of the client's groups; nil if unknown.
    public var user: String?

    public init(connection: ConnectionID, clientID: String, host: String, isProven: Bool = false) {
        self.connection = connection
        self.clientID = clientID
        self.host = host
        self.isProven = isProven
    }
}
