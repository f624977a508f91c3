package import Environment

/// The nodes that bootstrap a cluster: `1@host1:9094,2@host2:9094`, as in Kafka's `controller.quorum.voters`. Every node has the same list.
package struct PeerList: Equatable {
    package struct Peer: Equatable {
        package var node: NodeID
        package var address: HostPort
    }

    private static let allowed = OwnKey.peers.allowed

    var peers: [Peer] = []

    init() {}

    init(_ setting: Setting) throws(ConfigurationError) {
        var seen: Set<Int32> = []
        for part in setting.value.split(whereSeparator: { ",;\n".contains($0) }) where !part.allSatisfy(\.isWhitespace) {
            let text = part.filter { !$0.isWhitespace }
            guard let at = text.firstIndex(of: "@"), let id = Int32(text[..<at]), id >= 0,
                let address = HostPort(text[text.index(after: at)...]),
                address.port > 0
            else { throw ConfigurationError(setting, allowed: Self.allowed) }
            guard seen.insert(id).inserted else {
                throw ConfigurationError(setting, "node \(id) is listed twice in \(setting.key)")
            }
            peers.append(Peer(node: NodeID(id), address: address))
        }
        guard !peers.isEmpty else { throw ConfigurationError(setting, allowed: Self.allowed) }
    }

    package var isEmpty: Bool { peers.isEmpty }

    package func contains(_ node: NodeID) -> Bool { address(of: node) != nil }

    func address(of node: NodeID) -> HostPort? { peers.first { $0.node == node }?.address }

    package func others(than node: NodeID) -> [Peer] { peers.filter { $0.node != node } }
}
