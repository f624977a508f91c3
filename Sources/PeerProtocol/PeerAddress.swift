public import Environment

/// Where a node listens for the others.
public struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
    public var node: NodeID
    /// A host name or an IP address. A name is resolved again for every connection attempt.
    public var host: String
    public var port: Int

    public init(node: NodeID, host: String, port: Int) {
        self.node = node
        self.host = host
        self.port = port
    }

    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
