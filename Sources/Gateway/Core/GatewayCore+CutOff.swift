import ClusterMetadata
import Environment
import Raft
import Replication

extension GatewayCore {
    /// The other nodes, for one who looks at many groups.
    var presence: Presence { shared.nodes.presence(seenBy: shared.node) }

    /// Whether this node hears too few of the others to take part in any decision, and those that it does not hear may have led groups with these replicas since:
    /// if there are leaders, it cannot know them. Nodes that have ended lead nothing, so who is the last one left is not cut off.
    func isCutOff(from replicas: [[NodeID]]) -> Bool {
        let presence = presence
        return presence.lacksMajority(metadata.nodes.keys) && replicas.contains(where: presence.mayBeLedElsewhere)
    }
}

extension LeaderTable {
    /// Who serves the readers of a partition that has no leader and can get none, and the term that they are told.
    func caretaker(of partition: PartitionRecord, _ presence: Presence) -> Leader? {
        guard let node = presence.caretaker(of: partition.replicas),
            let term = node == presence.own ? caretaken(partition.group) : lastTerm(of: partition.group)
        else { return nil }
        return Leader(node: node, term: term)
    }
}

extension Request {
    /// Sends the client to another node, by the only way that all libraries understand: librdkafka asks the node again that it used last, for as long as that
    /// answers, and would never hear of the leaders that the others have.
    func turnAway() {
        connection.close(.server("this node is cut off from the majority of its cluster, and does not know the current leaders"))
    }
}
