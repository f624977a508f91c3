package import ClusterMetadata
package import Environment

/// The registered peer addresses that a node must not dial, because they may be those of the cluster that it was copied from.
///
/// A copy has the original's cluster number and voter ids, so the original would accept it, and their histories would mix. What gives it
/// away is that its own address and those in its `peers` all differ from the registered ones. It then dials only its `peers`, and the
/// addresses that are registered after its own. Of two nodes that have moved, the one that registered first therefore dials the other.
package struct FormerAddresses: Equatable, Sendable {
    private let node: NodeID
    private let own: Endpoint?
    private let configured: [NodeID: Endpoint]
    private var former: [NodeID: Set<Endpoint>] = [:]

    /// - Parameters:
    ///   - configured: the other nodes in `peers`.
    ///   - text: what ``text`` returned in an earlier run.
    package init(node: NodeID, own: Endpoint?, configured: [NodeID: Endpoint], text: String = "") {
        self.node = node
        self.own = own
        self.configured = configured
        for words in text.split(separator: "\n").map({ $0.split(separator: " ") }) {
            guard words.count == 3, let id = Int32(words[0]), let port = UInt16(words[2]) else { continue }
            former[NodeID(id), default: []].insert(Endpoint(listener: Endpoint.peers, host: String(words[1]), port: port))
        }
    }

    package var isEmpty: Bool { former.isEmpty }

    /// One line for each address; empty if there are none.
    package var text: String { former.flatMap { node, all in all.map { "\(node) \($0.host) \($0.port)\n" } }.sorted().joined() }

    /// Call it with the registered addresses of each version of the metadata, in order.
    /// - Returns: those of the other nodes that may be dialled.
    package mutating func review(_ registered: [NodeID: Endpoint]) -> [NodeID: Endpoint] {
        // Metadata from before this node's registration cannot show whether it has moved. `JoinGuide` helps a node that is new.
        guard let before = registered[node] else { return [:] }
        let others = registered.filter { $0.key != node }
        let hasMovedAlone = others.contains { configured[$0] == $1 && former[$0, default: []].isSubset(of: [$1]) }
        if hasMovedAlone {
            former = [:]
        } else if own != nil, before != own {
            for (other, address) in others where configured[other] != address { former[other, default: []].insert(address) }
        } else {
            // Those of the nodes in `peers` stay, as evidence for a start that reads older metadata again.
            former = former.filter { other, all in configured[other] != nil || others[other].map(all.contains) == true }
        }
        return others.filter { former[$0]?.contains($1) != true }
    }
}
