import ClusterHealth
import Environment
import Gateway
import Node
import Raft
import Replication

/// Whenever readiness or the verdict of a command permits a stop, that stop leaves every majority intact.
struct StopLaw {
    /// No verdict can know of a failure at once.
    private static let noticeTime = 5 * GrowingCluster.second

    /// Those of the nodes that accept clients.
    private var readiness: [NodeID: InSyncCheck] = [:]
    /// What had been committed when each node last started. A voter that lacks some of it is of no use to a majority.
    private var committedAtStart: [NodeID: [RaftGroupID: UInt64]] = [:]
    private var quietUntil: Int64 = 0

    mutating func noteStop(of node: NodeID, in cluster: GrowingCluster) {
        readiness[node] = nil
        // Nodes that start together have no outdated view of each other.
        quietUntil = cluster.runningNodes.isEmpty ? 0 : cluster.world.queue.now + Self.noticeTime
    }

    mutating func noteStart(of node: NodeID, in cluster: GrowingCluster) {
        committedAtStart[node] = Dictionary(uniqueKeysWithValues: cluster.groups.map { ($0, cluster.world.committed($0).lastIndex) })
    }

    mutating func check(_ cluster: GrowingCluster) throws(SimulationFailure) {
        let running = cluster.world.nodes.compactMap { $0.alive?.node }
        for node in running where readiness[node.configuration.id] == nil && node.isReady {
            readiness[node.configuration.id] = InSyncCheck(node)
        }
        let serving = running.filter { readiness[$0.configuration.id] != nil }
        let checks = serving.compactMap { readiness[$0.configuration.id] }
        for check in checks { _ = check.prove() }
        guard cluster.world.queue.now >= quietUntil else { return }
        let isReady = checks.count { $0.obstacle() == nil } == cluster.world.nodes.count
        let verdicts = Self.verdicts(of: serving)
        for node in cluster.runningNodes {
            let isPermitted = verdicts.contains { !$0.problems.contains { $0.forbidsStopping(node) } }
            guard isPermitted || isReady else { continue }
            for group in cluster.groups {
                let absent = [node] + laggards(of: group, in: cluster)
                guard Self.spareVoters(of: group, without: absent, in: cluster) ?? 0 < 0 else { continue }
                throw SimulationFailure(
                    .safety, "\(isPermitted ? "the verdict" : "readiness") lets node \(node) stop, which group \(group) needs")
            }
        }
    }

    /// A command takes the partitions from any one node, and asks each node for its own report.
    private static func verdicts(of serving: [Node]) -> [HealthVerdict] {
        let views = serving.map(\.gateway.health.facts)
        let reports = views.flatMap(\.nodes).filter { $0.report != nil }
        return views.map { view in
            var facts = view
            for (index, node) in view.nodes.enumerated() {
                let report = reports.first { $0.id == node.id }?.report
                facts.nodes[index].report = report
                facts.nodes[index].contact = report == nil ? .failed(reason: "it refuses connections") : .responds
            }
            return HealthVerdict(facts)
        }
    }

    private func laggards(of group: RaftGroupID, in cluster: GrowingCluster) -> [NodeID] {
        cluster.world.nodes.filter { node in
            let last = node.alive?.cores.compactMap { $0.replication.replica(group) }.first?.last.rawValue ?? 0
            return last < committedAtStart[node.configuration.id]?[group] ?? 0
        }.map(\.configuration.id)
    }

    /// The running voters beyond a majority, by the leader's own configuration; nil if there is no leader.
    static func spareVoters(of group: RaftGroupID, without absent: [NodeID] = [], in cluster: GrowingCluster) -> Int? {
        guard let configuration = cluster.leader(of: group)?.configuration else { return nil }
        let running = cluster.world.nodes.filter { $0.alive != nil && !absent.contains($0.configuration.id) }.map(\.voter)
        let halves = [configuration.voters, configuration.outgoing].filter { !$0.isEmpty }
        return halves.map { (voters: [VoterID]) -> Int in voters.count(where: running.contains) - voters.count / 2 - 1 }.min()
    }
}
