import ClusterMetadata
import Environment
import Gateway
import Node
import Raft
import Replication

/// At no moment is a Raft group worse off than without healing, where it would have the voters that the operator last chose.
///
/// A group keeps exactly those voters, unless one was replaced while it was down or out of sync. It then survives no less than they would.
/// Only a group whose replaced voter is back may survive less, until it has that voter again.
struct HealingLaw {
    /// A move that ends this soon after a node's return could not be cancelled.
    private static let noticeTime = 3 * GrowingCluster.second

    private let chosen: [(group: RaftGroupID, voters: [VoterID])]
    private var replaced: Set<RaftGroupID> = []
    private var lastDown: [NodeID: Int64] = [:]
    private var lastOutOfSync: [RaftGroupID: [NodeID: Int64]] = [:]

    /// Takes the present voters as the operator's choice.
    init(_ cluster: GrowingCluster) {
        chosen = cluster.groups.compactMap { group in cluster.leader(of: group).map { (group, $0.configuration.voters) } }
    }

    /// Whether all groups had the chosen voters at the last check.
    var isRestored: Bool { replaced.isEmpty }

    mutating func check(_ cluster: GrowingCluster) throws(SimulationFailure) {
        let now = cluster.world.queue.now
        for node in cluster.world.nodes where node.alive == nil { lastDown[node.configuration.id] = now }
        let running = cluster.world.nodes.filter { $0.alive != nil }.map(\.voter)
        let image = cluster.image
        func survival(of voters: [VoterID]) -> (nodes: Int, rack: Bool) {
            PlacementLaws.survival(of: voters.map(\.node), without: Set(voters.filter { !running.contains($0) }.map(\.node)), image)
        }
        for gateway in cluster.world.nodes.compactMap({ $0.alive?.node.gateway }) {
            let sync = gateway.liveCluster.sync
            for (group, _) in chosen where image.moves[group] != nil {
                guard let leader = gateway.leaders.leader(of: group) else { continue }
                for node in sync.lacking(group, ledBy: leader.node) { lastOutOfSync[group, default: [:]][node] = now }
            }
        }
        for (group, wanted) in chosen {
            guard let configuration = cluster.leader(of: group)?.configuration else { continue }
            let nodes = configuration.voters.map(\.node)
            let dropped = wanted.map(\.node).filter { !nodes.contains($0) }
            if dropped.isEmpty, nodes.count == wanted.count {
                replaced.remove(group)
                continue
            }
            let lastMissed = dropped.flatMap { [lastDown[$0], lastOutOfSync[group]?[$0]] }.compactMap(\.self).max()
            if let lastMissed, now - lastMissed < Self.noticeTime { replaced.insert(group) }
            let change = "group \(group) has the voters \(nodes) in place of \(wanted.map(\.node))"
            guard replaced.contains(group) else {
                throw SimulationFailure(.safety, "\(change), although nobody asked and no node is missing")
            }
            guard !dropped.contains(where: { id in running.contains { $0.node == id } }) else { continue }
            let with = survival(of: configuration.voters)
            let without = survival(of: wanted)
            guard with.nodes >= without.nodes, with.rack || !without.rack else {
                throw SimulationFailure(.safety, "\(change): it survives \(with), and would survive \(without) without healing")
            }
        }
    }
}
