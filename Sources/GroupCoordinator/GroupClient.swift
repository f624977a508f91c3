public import Environment

/// Who asks a coordinator: for member ids, DescribeGroups, and to know whose connection closed.
public struct GroupClient: Sendable {
    public var connection: ConnectionID
    public var clientID: String
    /// As DescribeGroups tells it: `/` and the address.
    public var host: String
    /// Whether its software is known to take heartbeats that are held open, and to keep to one connection.
    public var isProven: Bool
    /// Who is charged for the memory of its groups; nil if that is not known.
    public var user: String?

    public init(connection: ConnectionID, clientID: String, host: String, isProven: Bool = false) {
        self.connection = connection
        self.clientID = clientID
        self.host = host
        self.isProven = isProven
    }
}
