package import ClusterMetadata
import Environment
package import PeerCalls

/// Computes a plan on a worker thread, with the sizes that the nodes report. Confined to its core.
package struct MoveSurvey {
    /// A node that has not responded by then is left out. The other replicas of its partitions have about the same size.
    private static let patience: Duration = .seconds(2)

    private let runtime: CoreRuntime
    private let peerClient: any PeerClient

    package init(runtime: CoreRuntime, peerClient: any PeerClient) {
        self.runtime = runtime
        self.peerClient = peerClient
    }

    package func plan(_ rules: PlacementRules, done: @escaping (MovePlan) -> Void) {
        guard rules.image.featureLevel >= .balancing else { return plan(rules, sizes: nil, done: done) }
        guard rules.scope != .balance else { return planWithSizes(rules, done: done) }
        // Most plans for healing are empty, and need no sizes.
        plan(rules, sizes: nil) { $0.isEmpty ? done($0) : planWithSizes(rules, done: done) }
    }

    private func planWithSizes(_ rules: PlacementRules, done: @escaping (MovePlan) -> Void) {
        let nodes = rules.nodes.filter(\.isUp).map(\.id)
        var responses: [ReplicaSizes?] = []
        for node in nodes {
            runtime.ask(for: Self.patience) { respond in
                peerClient.send(ReplicaSizesCall(listsReplicas: true), to: node, done: respond)
            } done: { (response: ReplicaSizes??) in
                responses.append(response ?? nil)
                if responses.count == nodes.count { plan(rules, sizes: responses.compactMap(\.self), done: done) }
            }
        }
        if nodes.isEmpty { plan(rules, sizes: nil, done: done) }
    }

    private func plan(_ rules: PlacementRules, sizes: [ReplicaSizes]?, done: @escaping (MovePlan) -> Void) {
        runtime.runOnLane(
            runtime.environment.planningLane,
            work: { _ in
                let largest = sizes.map {
                    Dictionary($0.flatMap(\.replicas).map { ($0.group, Self.plausible($0.bytes)) }, uniquingKeysWith: max)
                }
                return MovePlan(rules, sizes: largest)
            }, done: done)
    }

    /// A peer's figure must not overflow the planner's sums.
    private static func plausible(_ bytes: Int64) -> Int64 { min(max(0, bytes), 1 << 42) }
}
