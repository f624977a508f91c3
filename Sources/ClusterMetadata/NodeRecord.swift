public import Environment
public import Replication

/// A node's registration. It is replaced as a whole when the node starts with different values.
public struct NodeRecord: Hashable, Sendable {
    public var id: NodeID
    /// The id of the node's data directory. With a new directory, the node is a new voter.
    public var directory: UInt64
    public var rack: String?
    /// The node's advertised addresses, sorted by listener name.
    public var endpoints: [Endpoint]
    /// The feature levels that the node's release supports.
    public var features: ClosedRange<Int16>

    public init(
        id: NodeID, directory: UInt64, rack: String?, endpoints: [Endpoint],
        features: ClosedRange<Int16> = FeatureLevel.first...FeatureLevel.first
    ) {
        self.features = features
        self.id = id
        self.directory = directory
        self.rack = rack
        self.endpoints = endpoints.sorted { $0.listener < $1.listener }
    }

    public func endpoint(listener: String) -> Endpoint? { endpoints.first { $0.listener == listener } }
}

/// An advertised address of a listener.
public struct Endpoint: Hashable, Sendable {
    /// The listener name of the address that other nodes connect to.
    public static let peers = "PEERS"

    public var listener: String
    public var host: String
    public var port: UInt16

    public init(listener: String, host: String, port: UInt16) {
        self.listener = listener
        self.host = host
        self.port = port
    }
}

/// A data directory that a node has had. `since` is the first Raft group id that was assigned after the node registered with it.
public struct DirectoryRecord: Hashable, Sendable {
    public var directory: UInt64
    public var since: RaftGroupID

    public init(directory: UInt64, since: RaftGroupID) {
        self.directory = directory
        self.since = since
    }
}
