import ClusterMetadata
import Environment
import Gateway
import Placement

/// While this node is the controller, makes the changes that the cluster plans by itself: the feature level, the voters, decommissions,
/// healing and balancing. Runs on the home core.
///
/// The plan is only in memory. Its inputs are in the metadata, so the next controller computes what is left of it.
final class Balancer: CoreService {
    private static let interval: Duration = .seconds(1)
    /// While moves wait for a place in the window.
    private static let busyInterval: Duration = .milliseconds(250)
    /// Sizes change without a change of the metadata.
    private static let planLifetime: Duration = .seconds(60)
    /// Planning takes at most one part in so many of a worker thread.
    private static let planningShare = 10
    private static let problemKey = "placement"

    /// What makes the waiting moves obsolete when it changes.
    private struct Circumstances: Equatable {
        var scope: ReplicaPlanner.Scope
        var nodes: [PlacementNode]
        var filling: [NodeID]
        var refusing: [NodeID]

        init(_ rules: PlacementRules) {
            scope = rules.scope
            nodes = rules.nodes
            for index in nodes.indices { nodes[index].disk = nil }
            filling = rules.nodes.filter { $0.disk?.isFilling == true }.map(\.id)
            refusing = rules.nodes.filter(rules.refusesCopies).map(\.id)
        }
    }

    private struct LastPlan {
        var circumstances: Circumstances
        /// Nil once some of its moves have been proposed.
        var metadataVersion: UInt64?
        var inSync: [RaftGroupID: [NodeID]]
        var at: Instant
        var obstacle: String?
    }

    private let context: CoreContext
    private let forecast: HealingForecast
    private var next = Instant.origin
    private var nextPlan = Instant.origin
    private var audit: PlacementAudit
    private var queue = MoveQueue()
    private var last: LastPlan?
    /// A plan is being computed, or moves are being proposed.
    private var isBusy = false

    init(_ context: CoreContext) {
        self.context = context
        forecast = HealingForecast(context)
        audit = PlacementAudit(context)
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.nodesChanged { next = .origin }
    }

    func turn(at now: Instant) -> Instant? {
        // In a cluster, the heartbeats between the nodes cause enough turns.
        guard now >= next else { return nil }
        next = now + (queue.hasWaitingMoves ? Self.busyInterval : Self.interval)
        if context.hasCaughtUp {
            audit.noteMembers(in: context.gateway.metadata, isController: context.gateway.controller?.isLeading == true)
        }
        guard let controller = context.gateway.controller, controller.isLeading else {
            queue = MoveQueue()
            last = nil
            context.problems.set(Self.problemKey, nil)
            forecast.update(nil, at: now)
            return nil
        }
        let image = controller.image
        let conditions = context.liveCluster.conditions(in: image, at: now)
        let mode = BalanceMode(context.configuration.brokerSettings(in: image), in: image)
        let rules = PlacementRules(image, conditions, mode: mode)
        let upkeep = rules.upkeep()
        if !context.featureLevelRaise(in: image).isEmpty {
            controller.perform({ [context] in MetadataDecision(context.featureLevelRaise(in: $0), ()) }, done: { _ in })
        } else if !upkeep.isEmpty {
            controller.perform { image in
                let commands = PlacementRules(image, conditions, mode: mode).upkeep()
                return MetadataDecision(commands, commands)
            } done: { [weak self] result in
                if case .success(let commands) = result { self?.audit.recordVoters(in: commands, .succeeded) }
                if case .failure(.outcomeUnknown) = result { self?.audit.recordVoters(in: upkeep, .unknown) }
            }
        } else if !isBusy {
            proceed(rules, controller, at: now)
        }
        report(rules)
        forecast.update(rules, at: now)
        return nil
    }

    private func proceed(_ rules: PlacementRules, _ controller: MetadataMachine, at now: Instant) {
        if Circumstances(rules) != last?.circumstances {
            queue.dropWaitingMoves()
            last = nil
        }
        if queue.hasWaitingMoves { return startMoves(rules, controller) }
        // A replica that has caught up ends the reason for its move, without a change of the metadata.
        if last?.inSync != rules.conditions.inSync { last?.metadataVersion = nil }
        guard rules.mayNeedMoves else {
            last = nil
            return
        }
        let isCurrent = last.map { $0.metadataVersion == rules.image.version && now - $0.at < Self.planLifetime } ?? false
        guard now >= nextPlan, !isCurrent || rules.image.placement.isBalanceRequested else { return }
        isBusy = true
        MoveSurvey(runtime: context.gateway.runtime, peerClient: context.peerClient).plan(rules) { [weak self] plan in
            self?.adopt(plan, rules, begunAt: now)
        }
    }

    private func adopt(_ plan: MovePlan, _ rules: PlacementRules, begunAt begin: Instant) {
        isBusy = false
        let now = context.environment.clock.now
        nextPlan = begin + (now - begin) * Self.planningShare
        guard let controller = context.gateway.controller, controller.isLeading else { return }
        last = LastPlan(
            circumstances: Circumstances(rules), metadataVersion: rules.image.version, inSync: rules.conditions.inSync, at: now,
            obstacle: plan.obstacles.first?.text)
        queue = MoveQueue(plan)
        if let first = plan.moves.first {
            context.environment.log(
                .info, "moving \(plan.moves.count) partitions; the first is \(first.topic)-\(first.partition): \(first.explanation)")
            next = .origin
        }
        // The shards of a dead voter that no node can replace stay under-replicated.
        let haveVotersArrived = context.gateway.shared.health.underReplicatedShards == 0 || rules.nodes.contains { !$0.isUp }
        guard rules.image.placement.isBalanceRequested, rules.scope == .balance, plan.moves.isEmpty, plan.running.isEmpty, haveVotersArrived
        else { return }
        controller.perform({ BalanceRun.finish(in: $0, plannedFor: rules.image) }, done: { _ in })
    }

    private func startMoves(_ rules: PlacementRules, _ controller: MetadataMachine) {
        let moves = queue.take(in: rules.image, rules.conditions)
        guard !moves.isEmpty else { return }
        isBusy = true
        let wasRequested = rules.image.placement.isBalanceRequested
        controller.perform { image in
            // A cancellation may be on its way through the log.
            image.placement.isBalanceRequested == wasRequested ? MoveQueue.begin(moves, in: image) : MetadataDecision([], [])
        } done: { [weak self] result in
            if case .success(let begun) = result { self?.audit.record(begun, .succeeded) }
            if case .failure(.outcomeUnknown) = result { self?.audit.record(moves, .unknown) }
            // The next plan repeats the moves that have not begun.
            self?.isBusy = false
            self?.last?.metadataVersion = nil
        }
    }

    private func report(_ rules: PlacementRules) {
        let problem = (last?.obstacle ?? rules.healingPause ?? rules.reportedPause).map {
            NodeProblem(
                .placementBlocked, $0,
                remedy:
                    "remove that cause, or add a node. `martlet cluster remove-node` may fill disks further than healing does, and `martlet "
                    + "cluster balance --cancel` ends a requested run")
        }
        context.problems.set(Self.problemKey, problem)
    }
}
