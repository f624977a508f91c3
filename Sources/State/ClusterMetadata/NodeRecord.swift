package import Environment

/// A node's registration. It is replaced as a whole when the node starts with different values.
package struct NodeRecord: Hashable, Sendable {
    package var id: NodeID
    /// The id of the node's data directory. With a new directory, the node is a new voter.
    package var directory: UInt64
    package var rack: String?
    /// The node's advertised addresses, sorted by listener name.
    package var endpoints: [Endpoint]
    /// The feature levels that the node's release supports.
    package var features: ClosedRange<FeatureLevel>

    package init(
        id: NodeID, directory: UInt64, rack: String?, endpoints: [Endpoint],
        features: ClosedRange<FeatureLevel> = FeatureLevel.first...FeatureLevel.first
    ) {
        self.features = features
        self.id = id
        self.directory = directory
        self.rack = rack
        self.endpoints = endpoints.sorted { $0.listener < $1.listener }
    }

    package func endpoint(listener: String) -> Endpoint? { endpoints.first { $0.listener == listener } }
}

/// An advertised address of a listener.
package struct Endpoint: Hashable, Sendable {
    /// The listener name of the address that other nodes connect to.
    package static let peers = "PEERS"

    package var listener: String
    package var host: String
    package var port: UInt16

    package init(listener: String, host: String, port: UInt16) {
        self.listener = listener
        self.host = host
        self.port = port
    }
}

/// A data directory that a node has had. `since` is the first Raft group id that was assigned after the node registered with it.
package struct DirectoryRecord: Hashable, Sendable {
    package var directory: UInt64
    package var since: RaftGroupID

    package init(directory: UInt64, since: RaftGroupID) {
        self.directory = directory
        self.since = since
    }
}
