import ClusterHealth
import Environment
import Gateway
import Node
import Raft
import Replication

/// Whenever readiness or a node's verdict permits a stop, that stop leaves every majority intact.
struct StopLaw {
    /// Those of the running nodes.
    private var readiness: [NodeID: InSyncCheck] = [:]

    mutating func noteStop(of node: NodeID) { readiness[node] = nil }

    mutating func check(_ cluster: GrowingCluster) throws(SimulationFailure) {
        let running = cluster.world.nodes.compactMap { $0.alive?.node }
        for node in running where readiness[node.configuration.id] == nil && node.isReady {
            readiness[node.configuration.id] = InSyncCheck(node)
        }
        let ready = running.compactMap { readiness[$0.configuration.id] }.count { $0.obstacle() == nil }
        let verdicts = running.filter(\.isReady).map { HealthVerdict($0.gateway.health.facts) }
        for node in cluster.runningNodes {
            let isPermitted = verdicts.contains { !$0.problems.contains { $0.forbidsStopping(node) } }
            guard isPermitted || ready == cluster.world.nodes.count else { continue }
            for group in cluster.groups where Self.spareVoters(of: group, without: node, in: cluster) ?? 0 < 0 {
                throw SimulationFailure(
                    .safety, "\(isPermitted ? "the verdict" : "readiness") lets node \(node) stop, which group \(group) needs")
            }
        }
    }

    /// The running voters beyond a majority, by the leader's own configuration; nil if there is no leader.
    static func spareVoters(of group: RaftGroupID, without stopped: NodeID? = nil, in cluster: GrowingCluster) -> Int? {
        guard let configuration = cluster.leader(of: group)?.configuration else { return nil }
        let running = cluster.world.nodes.filter { $0.alive != nil && $0.configuration.id != stopped }.map(\.voter)
        let halves = [configuration.voters, configuration.outgoing].filter { !$0.isEmpty }
        return halves.map { (voters: [VoterID]) -> Int in voters.count(where: running.contains) - voters.count / 2 - 1 }.min()
    }
}
