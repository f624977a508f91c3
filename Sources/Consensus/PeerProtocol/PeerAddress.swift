package import Environment

/// Where a node listens for the others.
package struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
    package var node: NodeID
    /// A host name or an IP address. A name is resolved again for every connection attempt.
    package var host: String
    package var port: Int

    package init(node: NodeID, host: String, port: Int) {
        self.node = node
        self.host = host
        self.port = port
    }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
