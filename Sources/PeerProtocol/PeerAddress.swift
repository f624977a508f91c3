package import Environment

/// Where a node listens for the others.
package struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
    package var node: NodeID
    /// A name or an address. A name is looked up anew for every attempt to connect.
    package var host: String
    package var port: Int

    package init(node: NodeID, host: String, port: Int) {
        self.node = node
        self.host = host
        self.port = port
    }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
