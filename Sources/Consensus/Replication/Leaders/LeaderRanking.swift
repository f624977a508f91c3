import Environment
import Raft

/// How fit a replica is to lead. The best comes first, and a replica has the worst rank that applies to it.
public enum LeaderRank: Comparable, Sendable {
    case suited
    /// Its machine's clock is wrong. The node works with the cluster's time, so every other defect is worse.
    case wrongClock
    /// Its node is drained or leaving. That is a preference, whereas each later rank is a fault that clients notice.
    case inactive
    /// Its node has no link to another running node, so it can neither replicate to that node nor serve its calls.
    case brokenLink
    /// Clients of one of the cluster's listeners cannot reach its node, or the node has failed the address check.
    case lacksListener
    /// Some of its records are damaged, and another replica has them.
    case damaged
    /// Its disk is much slower than those of the other nodes.
    case slowDisk
    /// Its node has run out of disk space, inodes or file descriptors.
    case cannotWrite
    /// Its node's security settings are weaker than the cluster's.
    case servesNoClient
}

/// The ranks of all nodes, as one core knows them. ``LeaderChoice`` acts on them.
struct LeaderRanking {
    /// The ranks that follow from the metadata. A suited node has no entry.
    var configured: [NodeID: LeaderRank] = [:]
    /// The nodes whose disks are slow or cannot be written.
    var sick: [NodeID: LeaderRank] = [:]
    /// See ``BrokenLinks/unfit``.
    var withBrokenLink: Set<NodeID> = []
    /// The nodes that have failed the check of their clocks or addresses, by the resulting rank.
    var observed: [LeaderRank: Set<NodeID>] = [:]

    func rank(of node: NodeID) -> LeaderRank { max(rankWithoutDisk(of: node), sick[node] ?? .suited) }

    func rankWithoutDisk(of node: NodeID) -> LeaderRank {
        let worst = observed.lazy.filter { $0.value.contains(node) }.map(\.key).max()
        return max(configured[node] ?? .suited, worst ?? .suited, withBrokenLink.contains(node) ? .brokenLink : .suited)
    }

    /// Whether a sick node should stay out of a group's elections. Without a healthy majority no other leader could commit sooner, and an
    /// election would also stop the reads.
    func shuns(_ node: NodeID, in configuration: Configuration, _ presence: Presence) -> Bool {
        guard sick[node] != nil else { return false }
        func isHealthy(_ voter: VoterID) -> Bool { presence.isHere(voter.node) && sick[voter.node] == nil }
        return configuration.hasMajority(where: isHealthy)
            && configuration.voters.contains { isHealthy($0) && rank(of: $0.node) < rank(of: node) }
    }

    /// A voter's place in the order of campaigns: by rank, and within a rank rotated by the group id, which spreads the leaderships.
    /// - Returns: nil if it is not a voter.
    func place(of voter: VoterID, in group: RaftGroupID, _ configuration: Configuration, _ presence: Presence) -> Int? {
        let online = configuration.voters.filter { presence.isHere($0.node) }
        let own = rank(of: voter.node)
        let equals = online.filter { rank(of: $0.node) == own }
        guard let index = equals.firstIndex(of: voter) else { return nil }
        let rotated = (index + equals.count - Int(group.rawValue % UInt64(equals.count))) % equals.count
        return online.count { rank(of: $0.node) < own } + rotated
    }
}
