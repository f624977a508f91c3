import ClusterHealth
import ClusterMetadata
import Environment
import Placement

/// One simulated run of a cluster that grows from three nodes to up to nine, loses one for good, and then loses a rack. The seed chooses
/// the racks, the disks, the topics and the faults. Some seeds run a ``HealingComparison`` instead.
package struct GrowthSimulation: Sendable {
    package var seed: UInt64
    /// The final number of nodes; nil lets the seed decide.
    package var nodes: Int?
    /// Receives every line of the trace.
    package var printer: (@Sendable (String) -> Void)?

    package init(seed: UInt64) { self.seed = seed }

    /// A situation that a run has reached.
    package enum Situation: CaseIterable, Sendable {
        case replicaMoved, rackRepaired, votersAdded, controllerLostDuringRun, nodeHealed, nodeDecommissioned, rackLost
        case shareReturned, diskReplacedWhileHealing, drainedNodeAwaited, healingLeftRoom, healingSavedPartitions
        case healingCancelled, trialEnded, laggardStartedCold
        /// When the second failure of a ``HealingComparison`` has struck.
        case failureDuringIncident, failureDuringMove, failureAfterIncident
    }

    /// The result of a successful run.
    package struct Outcome: Sendable {
        package var traceHash: UInt64
        package var events: Int
        package var acknowledged: Int
        package var situations: Set<Situation>
    }

    package func run() throws(Simulation.Failed) -> Outcome {
        let trace = Trace(printer: printer)
        if seed % 20 >= HealingComparison.firstSeed { return try HealingComparison(seed: seed, nodes: nodes).run(trace) }
        let cluster = GrowingCluster(seed: seed, nodes: nodes, trace: trace)
        defer { cluster.world.end() }
        do throws(SimulationFailure) {
            try cluster.bootstrap()
            try grow(cluster)
            try loseNode(of: cluster)
            try loseRack(of: cluster)
            try cluster.verifyRecords()
        } catch {
            throw Simulation.Failed(failure: error, traceHash: trace.hash, recent: trace.recent)
        }
        return Outcome(
            traceHash: trace.hash, events: cluster.world.eventCount, acknowledged: cluster.acknowledged, situations: cluster.situations)
    }

    /// Adds the other nodes in two steps, and balances after each while nodes crash.
    private func grow(_ cluster: GrowingCluster) throws(SimulationFailure) {
        let all = cluster.world.nodes.count
        for count in Set([(all + GrowingCluster.founders + 1) / 2, all]).sorted() {
            try cluster.join(upTo: count)
            try cluster.requestBalance()
            try cluster.crashNodes()
            try cluster.awaitBalance()
        }
        try cluster.laws.checkSpread(in: cluster.image)
    }

    private func loseNode(of cluster: GrowingCluster) throws(SimulationFailure) {
        let victim = cluster.world.nodes[Int.random(in: cluster.world.nodes.indices, using: &cluster.random)].configuration.id
        cluster.stopForGood([victim])
        // The node with the tiny disk may be the only one that lacks a partition.
        guard cluster.runningNodes.count(where: cluster.hasLargeDisk) >= GrowingCluster.founders else { return }
        try cluster.wait(for: "the replicas of node \(victim) to be replaced") {
            cluster.image.moves.isEmpty && cluster.partitions.allSatisfy { !$0.replicas.contains(victim) }
        }
        cluster.situations.insert(.nodeHealed)
        guard cluster.random.chance(0.5) else { return }
        let changes = [
            ConfigUpdate(name: NodeState.setting, value: "leaving"), ConfigUpdate(name: NodeRemoval.consentSetting, value: "true"),
        ]
        try cluster.decide("decommission node \(victim)", until: { $0.state(of: victim) == .leaving }) { _ in
            [.setBrokerConfigs(node: victim, changes)]
        }
        try cluster.wait(for: "node \(victim) to hold nothing") { cluster.image.holdings(of: victim) == 0 && cluster.image.moves.isEmpty }
        cluster.situations.insert(.nodeDecommissioned)
    }

    /// If the verdict says that the cluster survives a rack, it must.
    private func loseRack(of cluster: GrowingCluster) throws(SimulationFailure) {
        try cluster.awaitVoters()
        try cluster.laws.checkRacks(
            of: cluster.automaticPartitions, among: cluster.runningNodes.filter(cluster.hasLargeDisk), in: cluster.image)
        guard cluster.verdict?.survival?.rack == true, let node = cluster.runningNodes.randomElement(using: &cluster.random) else { return }
        let nodes = cluster.image.nodes
        cluster.stopForGood(cluster.runningNodes.filter { nodes[$0]?.rack == nodes[node]?.rack })
        let groups = cluster.groups
        try cluster.wait(for: "every Raft group to have a leader without the rack of node \(node)") { groups.allSatisfy(cluster.isLed) }
        cluster.situations.insert(.rackLost)
    }
}
