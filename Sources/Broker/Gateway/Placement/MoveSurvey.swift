package import ClusterMetadata
package import Environment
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
        func planWithSizes() { withSizes(rules, { MovePlan(rules, sizes: $0) }, done: done) }
        if rules.scope == .balance { return planWithSizes() }
        // Most plans for healing are empty, and need no sizes.
        runtime.runOnLane(
            runtime.environment.planningLane, work: { _ in MovePlan(rules, sizes: nil) },
            done: { $0.isEmpty ? done($0) : planWithSizes() })
    }

    /// Finds the nodes whose replicas would not fit on the other disks.
    package func findIrreplaceableNodes(_ rules: PlacementRules, done: @escaping ([NodeID]) -> Void) {
        withSizes(rules, { rules.irreplaceableNodes(sizes: $0 ?? [:]) }, done: done)
    }

    /// - Parameter work: gets the size of each partition's largest replica; nil if no node is up.
    private func withSizes<Value: Sendable>(
        _ rules: PlacementRules, _ work: @escaping @Sendable ([RaftGroupID: Int64]?) -> Value, done: @escaping (Value) -> Void
    ) {
        func finish(_ sizes: [ReplicaSizes]?) {
            runtime.runOnLane(
                runtime.environment.planningLane,
                work: { _ in
                    work(
                        sizes.map { Dictionary($0.flatMap(\.replicas).map { ($0.group, Self.plausible($0.bytes)) }, uniquingKeysWith: max) }
                    )
                }, done: done)
        }
        let nodes = rules.nodes.filter(\.isUp).map(\.id)
        var responses: [ReplicaSizes?] = []
        for node in nodes {
            runtime.ask(for: Self.patience) { respond in
                peerClient.send(ReplicaSizesCall(listsReplicas: true), to: node, done: respond)
            } done: { (response: ReplicaSizes??) in
                responses.append(response ?? nil)
                if responses.count == nodes.count { finish(responses.compactMap(\.self)) }
            }
        }
        if nodes.isEmpty { finish(nil) }
    }

    /// A peer's figure must not overflow the planner's sums.
    private static func plausible(_ bytes: Int64) -> Int64 { min(max(0, bytes), 1 << 42) }
}
