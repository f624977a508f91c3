import AdminProtocol
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// Serves `martlet cluster balance`. The plan in the reply is this node's own: the controller computes the same one, and carries it out.
final class BalanceClusterHandler: AdminHandler {
    static let access = OperationAccess.checkedByHandler
    /// The most moves that a reply lists.
    private static let movesMax = 10_000
    /// Further requests to a core are rejected, so that they cannot delay the controller's own plans for long.
    private static let plansMax = 2

    private let cluster: ClusterState
    private let accessControl: AccessControl
    private let controllerClient: ControllerClient
    private let survey: MoveSurvey
    private var plans = 0

    init(cluster: ClusterState, accessControl: AccessControl, controllerClient: ControllerClient, survey: MoveSurvey) {
        self.cluster = cluster
        self.accessControl = accessControl
        self.controllerClient = controllerClient
        self.survey = survey
    }

    /// A plan needs Describe on the cluster, and a change needs Alter.
    func handle(_ operation: BalanceCluster, _ request: Request, respond: @escaping (BalanceClusterReply) -> Void) {
        guard let action = BalanceCluster.Action(rawValue: operation.action) else {
            return respond(Self.failure(.invalidRequest, "unknown action \(operation.action)"))
        }
        guard accessControl.access(of: request).allowsOnCluster(action == .plan ? .describe : .alter) else {
            return respond(Self.failure(.clusterAuthorizationFailed, nil))
        }
        switch action {
        case .plan: plan(operation, respond: respond)
        case .start: start(includesManual: operation.includesManual, respond: respond)
        case .cancel: cancel(respond: respond)
        }
    }

    private var mode: BalanceMode { BalanceMode(cluster.settings, in: cluster.metadata) }

    private func start(includesManual: Bool, respond: @escaping (BalanceClusterReply) -> Void) {
        controllerClient.perform(within: .adminTimeout) {
            BalanceRun.start(in: $0, includesManual: includesManual)
        } done: { result in
            switch result {
            case .success(nil): respond(.with { $0.isRequested = true })
            case .success(let error?): respond(Self.failure(ErrorCode(error.kind), error.message))
            case .failure(let error): respond(Self.failure(ErrorCode(error), nil))
            }
        }
    }

    private func cancel(respond: @escaping (BalanceClusterReply) -> Void) {
        guard mode != .balance else {
            let setting = BrokerConfigs.autoBalanceMode.name
            return respond(Self.failure(.invalidRequest, "the cluster balances itself: run `martlet cluster configure \(setting)=heal`"))
        }
        controllerClient.perform(within: .adminTimeout) { [conditions = cluster.conditions] in
            BalanceRun.cancel(in: $0, conditions)
        } done: { result in
            switch result {
            case .success(let count):
                respond(
                    .with {
                        $0.isRequested = count != nil
                        $0.cancelledCount = Int32(clamping: count ?? 0)
                    })
            case .failure(let error): respond(Self.failure(ErrorCode(error), nil))
            }
        }
    }

    private func plan(_ operation: BalanceCluster, respond: @escaping (BalanceClusterReply) -> Void) {
        guard plans < Self.plansMax else { return respond(Self.failure(.requestTimedOut, "the node is busy with other plans")) }
        plans += 1
        let actual = cluster.metadata
        let leaving = Set(operation.leaving.map { NodeID($0) }).filter { actual.nodes[$0] != nil }
        var image = actual.assuming(leaving: leaving, hasConsent: operation.acceptsFewerRacks)
        if operation.includesManual { image.replay(.placement(.forgetManual)) }
        let rules = PlacementRules(image, cluster.conditions, mode: operation.leaving.isEmpty ? .balance : .off)
        let mode = mode
        survey.plan(rules) { [weak self] plan in
            self?.plans -= 1
            var reply = BalanceClusterReply()
            reply.errorMessage = nil
            reply.mode = mode.rawValue
            reply.isRequested = actual.placement.isBalanceRequested
            reply.pause = rules.pause
            reply.obstacles = plan.obstacles.filter { leaving.isEmpty || leaving.contains($0.node) }.map(\.text)
            reply.manualCount = Int32(clamping: rules.image.placement.manual.count)
            reply.runningCount = Int32(clamping: plan.running.count)
            reply.moveCount = Int32(clamping: plan.moves.count)
            reply.copiedBytes = plan.copiedBytes
            reply.voters = (actual.shards?.replicas ?? []).map(\.rawValue)
            reply.plannedVoters = rules.voters.map(\.rawValue)
            reply.moves = plan.moves.prefix(max(0, min(Int(operation.movesMax), Self.movesMax))).map(Self.describe)
            respond(reply)
        }
    }

    private static func describe(_ move: PlannedReassignment) -> BalanceClusterReply.BalanceMove {
        .with {
            $0.topic = move.topic
            $0.partition = move.partition
            $0.fromNodes = move.from.map(\.rawValue)
            $0.toNodes = move.to.map(\.rawValue)
            $0.copiedBytes = move.copiedBytes
            $0.reason = move.explanation
        }
    }

    private static func failure(_ code: ErrorCode, _ message: String?) -> BalanceClusterReply {
        .with {
            $0.errorCode = code
            $0.errorMessage = message
        }
    }
}
