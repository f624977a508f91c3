import ClusterMetadata
import Environment
import Gateway
import Placement

/// While this node is the controller of a cluster that heals, reports the nodes whose loss could not be healed for lack of disk space.
final class HealingForecast {
    private static let interval: Duration = .seconds(5)
    /// A forecast plans once for each node, so it may take only one part in so many of the time.
    private static let share = 100
    private static let problemKey = "healing room"

    private let context: CoreContext
    /// Nil while a forecast is being computed.
    private var next: Instant? = .origin
    private var isWanted = false

    init(_ context: CoreContext) { self.context = context }

    /// - Parameter rules: nil if this node is not the controller.
    func update(_ rules: PlacementRules?, at now: Instant) {
        isWanted = rules.map { $0.scope >= .racks && HealingRoom($0.nodes).mayBeShort } ?? false
        guard let rules, isWanted else { return context.problems.set(Self.problemKey, nil) }
        // A moving replica takes space on two disks for now.
        guard let due = next, now >= due, rules.image.moves.isEmpty else { return }
        next = nil
        MoveSurvey(runtime: context.gateway.runtime, peerClient: context.peerClient).findIrreplaceableNodes(rules) { [weak self] nodes in
            self?.report(nodes, begunAt: now)
        }
    }

    private func report(_ nodes: [NodeID], begunAt begin: Instant) {
        next = begin + max(Self.interval, (context.environment.clock.now - begin) * Self.share)
        let problem = NodeProblem(
            .noRoomToHeal,
            "the loss of node \(nodes.map { "\($0)" }.joined(separator: " or ")) could not be healed: "
                + "the other disks would be over 70% full"
                + (context.liveCluster.conditionTable.current.cordoned.isEmpty ? "" : ", or are cordoned"),
            remedy: "add a node, enlarge the disks or shorten the topics' retention (docs/operate/sizing.md)")
        context.problems.set(Self.problemKey, isWanted && !nodes.isEmpty ? problem : nil)
    }
}
