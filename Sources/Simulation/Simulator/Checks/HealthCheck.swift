import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import Node
import SimulatedDisk

/// Compares every node's health verdict with the truth: first in the calm cluster, then after each of several faults.
///
/// It is the last thing that happens in a run, because it leaves the cluster damaged. The clients take no part in it.
struct HealthCheck {
    /// How long a verdict may disagree with the truth. Nodes exchange their replicas' state every second, and repeat it every 10 s.
    private static let patience: Int64 = 30_000_000_000
    private static let pause: Int64 = 250_000_000

    private let world: SimulatedWorld

    init(_ world: SimulatedWorld) { self.world = world }

    func run() throws(SimulationFailure) {
        // Other mutants are to be caught by the checks that they were written for.
        guard world.mutant == nil || world.mutant == .healthIgnoresNodeState else { return }
        // Use a separate random stream, so that the rest of a seed's run does not depend on this check.
        var random = SeededRandom(seed: world.seed ^ 0x4845_414C_5448)
        let nodes = world.nodes.shuffled(using: &random)
        try compare("in the calm cluster", allowsMore: false)

        // No time passes, so the node never writes to the full disk.
        nodes[0].disk.fill(leaving: 0)
        nodes[0].alive?.node.problems.set("simulated", NodeProblem(.damagedData, "a simulated problem", remedy: "none"))
        if let failure = disagreement("with a full disk", allowsMore: true) { throw failure }
        nodes[0].disk.faults = DiskFaults()
        nodes[0].alive?.node.problems.set("simulated", nil)

        let state: NodeState = random.chance(0.5) ? .drained : .leaving
        try set(state, of: nodes[0].configuration.id)
        try compare("with a \(state) node", allowsMore: true)

        for node in nodes.shuffled(using: &random).dropLast().prefix(2) {
            world.end(node.index, power: random.chance(0.5))
            try compare("after node \(node.configuration.id) has stopped", allowsMore: true)
        }
    }

    private func set(_ state: NodeState, of node: NodeID) throws(SimulationFailure) {
        let end = world.queue.now + Self.patience
        while HealthTruth.newestImage(in: world).state(of: node) != state {
            guard world.queue.now < end else { throw SimulationFailure(.liveness, "node \(node) cannot be set to \(state)") }
            for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
                gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                    guard let controller = core.controller, controller.isLeading else { return }
                    let command = MetadataCommand.setBrokerConfigs(
                        node: node, [ConfigUpdate(name: NodeState.setting, value: state.rawValue)])
                    controller.perform({ _ in MetadataDecision([command], ()) }, done: { _ in })
                }
            }
            try runNodes(for: Self.pause)
        }
        // The controller plans once a second, and takes a leaving node out of the voters.
        if state == .leaving { try runNodes(for: 1_500_000_000) }
    }

    /// - Parameter allowsMore: whether a verdict may have further problems. A fault has effects that the truth does not list.
    private func compare(_ situation: String, allowsMore: Bool) throws(SimulationFailure) {
        let end = world.queue.now + Self.patience
        while let failure = disagreement(situation, allowsMore: allowsMore) {
            guard world.queue.now < end else { throw failure }
            try runNodes(for: Self.pause)
        }
    }

    private func disagreement(_ situation: String, allowsMore: Bool) -> SimulationFailure? {
        let truth = HealthTruth(world)
        for node in world.nodes {
            guard let alive = node.alive else { continue }
            let verdict = HealthVerdict(alive.node.gateway.health.facts)
            let expected = truth.faults(knownTo: node)
            let found = Set(verdict.problems.compactMap(HealthTruth.Fault.init))
            let missed = expected.subtracting(found)
            let invented = allowsMore ? [] : found.subtracting(expected)
            guard let fault = (missed.isEmpty ? invented : missed).map({ "\($0)" }).min() else { continue }
            let what = "\(situation), the health verdict of node \(node.configuration.id) \(missed.isEmpty ? "invents" : "misses") \(fault)"
            return SimulationFailure(missed.isEmpty ? .liveness : .safety, "\(what): \(verdict.problems.map(\.text))")
        }
        return nil
    }

    /// Lets time pass for the nodes alone. A node that is down stays down.
    func runNodes(for time: Int64) throws(SimulationFailure) {
        let end = world.queue.now + time
        while let event = world.queue.next(before: end) {
            switch event {
            case .client, .reply, .connected, .toClient, .closed, .request, .connect, .toNode, .start, .audit: continue
            default: world.handle(event)
            }
            if let failure = world.failure { throw failure }
        }
    }
}
