import DisplayText

/// The saved state of a rolling upgrade, so that it can be interrupted and resumed.
package struct UpgradeProgress: Codable, Equatable {
    /// The node whose turn has begun and not ended.
    struct Turn: Codable, Equatable {
        var node: Int32
        /// False if the node was already drained before the upgrade. It then stays drained.
        var activates: Bool
    }

    package var done: [Int32] = []
    var turn: Turn?
}

/// Decides the next step of a rolling upgrade from each observation of the cluster. The caller stores ``progress`` before it performs a
/// step.
package struct UpgradeCourse {
    package struct Rules {
        /// The timeout for each wait.
        var patience: Duration
        /// How long a node must stay up, and lead again, before the next is touched.
        var settleTime: Duration
        /// Whether a node may be restarted even though that causes an outage for some clients.
        var allowsOutage: Bool

        package init(patience: Duration, settleTime: Duration, allowsOutage: Bool = false) {
            self.patience = patience
            self.settleTime = settleTime
            self.allowsOutage = allowsOutage
        }
    }

    enum Step: Equatable {
        case wait(String)
        case drain(Int32)
        case restart(Int32)
        case activate(Int32)
        case done(Int32)
        case finish
        case stop(doubt: String)
    }

    /// The state of the last restart command.
    enum CommandState: Equatable {
        case running
        case succeeded
        case failed(String)
    }

    private enum Phase {
        case choosing
        /// An earlier run ended during this node's turn. Its command may not have finished, so the node is restarted again.
        case resuming(UpgradeProgress.Turn)
        case draining(UpgradeProgress.Turn, isResumed: Bool)
        case restarting(UpgradeProgress.Turn, wasAway: Bool)
        case settling(Int32)
    }

    package private(set) var progress: UpgradeProgress
    private let nodes: [Int32]
    private let rules: Rules
    private var phase: Phase
    private var phaseBegan = Duration.zero
    private var now = Duration.zero
    /// Why the node served no client before its restart. The other nodes go on reporting that until it has registered again.
    private var formerRefusal: String?

    /// - Parameter nodes: those to restart, in order.
    package init(nodes: [Int32], progress: UpgradeProgress, rules: Rules) {
        self.nodes = nodes
        self.progress = progress
        self.rules = rules
        phase = progress.turn.map { .resuming($0) } ?? .choosing
    }

    /// The nodes that are not done, in the order of their turns.
    var left: [Int32] {
        let current = progress.turn.map { [$0.node] } ?? []
        return current + nodes.filter { !progress.done.contains($0) && !current.contains($0) }
    }

    /// - Parameters:
    ///   - command: its state from before the observation began, so that a finished command is judged only by later observations.
    ///   - now: the time since this run began.
    mutating func next(_ observation: UpgradeObservation, command: CommandState, at now: Duration) -> Step {
        self.now = now
        if let doubt = doubt(observation) { return .stop(doubt: doubt) }
        switch phase {
        case .choosing:
            guard let node = left.first else { return .finish }
            if let lack = observation.lack(beforeStopOf: node) { return wait("the cluster is not healthy: \(lack.text)") }
            return begin(.init(node: node, activates: observation.active.contains(node)), isResumed: false, observation)
        case .resuming(let turn):
            return begin(
                .init(node: turn.node, activates: turn.activates || observation.active.contains(turn.node)), isResumed: true, observation)
        case .draining(let turn, let isResumed): return restartIfSafe(turn, isResumed: isResumed, observation)
        case .restarting(let turn, let wasAway):
            return awaitReturn(turn, wasAway: wasAway || observation.silent[turn.node] != nil, command, observation)
        case .settling(let node):
            if now - phaseBegan < rules.settleTime { return .wait("watching node \(node) for \(Self.text(rules.settleTime))") }
            if let lack = observation.lack(afterRestartOf: node) {
                return wait("the cluster is not healthy: \(lack.text)", after: rules.settleTime)
            }
            progress = UpgradeProgress(done: progress.done + [node])
            enter(.choosing)
            return .done(node)
        }
    }

    /// A reason to stop the upgrade that waiting cannot resolve; nil if there is none.
    func doubt(_ observation: UpgradeObservation) -> String? {
        if let change = observation.change { return change }
        let excused: Int32? =
            switch phase {
            case .resuming(let turn), .draining(let turn, isResumed: true), .restarting(let turn, _): turn.node
            case .choosing, .draining, .settling: nil
            }
        // In a cluster of two, the remaining node has no majority and may close its connections.
        let mayHangUp = excused != nil && observation.nodeCount < 3
        if !mayHangUp, let (node, why) = observation.silent.filter({ $0.key != excused }).min(by: { $0.key < $1.key }) {
            return "node \(node) does not respond, and is not being restarted: \(observation.refusal(of: node) ?? why)"
        }
        switch phase {
        case .restarting, .settling: return nil
        case .choosing, .resuming, .draining:
            guard !rules.allowsOutage, let outage = left.compactMap({ observation.outages[$0] }).first else { return nil }
            return "\(outage), so clients would have to wait while a node restarts; --allow-outage accepts that"
        }
    }

    private mutating func begin(_ turn: UpgradeProgress.Turn, isResumed: Bool, _ observation: UpgradeObservation) -> Step {
        progress.turn = turn
        enter(.draining(turn, isResumed: isResumed))
        return observation.active.contains(turn.node) ? .drain(turn.node) : restartIfSafe(turn, isResumed: isResumed, observation)
    }

    private mutating func restartIfSafe(_ turn: UpgradeProgress.Turn, isResumed: Bool, _ observation: UpgradeObservation) -> Step {
        // A node that an earlier run left broken may need this restart, for example to roll back to the previous release.
        let isAloneAtFault = isResumed && Set(observation.lacks.compactMap(\.node)) == [turn.node]
        if !isAloneAtFault {
            if let lack = observation.lack(beforeStopOf: turn.node) { return wait("the cluster is not healthy: \(lack.text)") }
            if let count = observation.leaderships[turn.node], count > 0 {
                return wait("node \(turn.node) still leads \(count.counting("partition"))")
            }
        }
        formerRefusal = observation.refusal(of: turn.node)
        enter(.restarting(turn, wasAway: observation.silent[turn.node] != nil))
        return .restart(turn.node)
    }

    private mutating func awaitReturn(
        _ turn: UpgradeProgress.Turn, wasAway: Bool, _ command: CommandState, _ observation: UpgradeObservation
    )
        -> Step
    {
        let node = turn.node
        phase = .restarting(turn, wasAway: wasAway)
        switch command {
        case .running: return wait("the command for node \(node) is still running")
        case .failed(let how): return .stop(doubt: "the command for node \(node) \(how)")
        case .succeeded: break
        }
        guard wasAway else { return wait("node \(node) has not restarted, though its command has succeeded") }
        if observation.silent[node] != nil, let refusal = observation.refusal(of: node) {
            guard refusal == formerRefusal else { return .stop(doubt: "node \(node) has restarted, but \(refusal)") }
            return wait("node \(node) has not come back, and with the settings that it registered last \(refusal)")
        }
        if let why = observation.silent[node] { return wait("node \(node) has not come back: \(why)") }
        if let lack = observation.lack(afterRestartOf: node) {
            return wait("node \(node) is back, and the cluster is not healthy: \(lack.text)")
        }
        enter(.settling(node))
        return turn.activates ? .activate(node) : .wait("node \(node) is back, and stays drained as it was before")
    }

    private mutating func enter(_ next: Phase) {
        phase = next
        phaseBegan = now
    }

    private func wait(_ why: String, after grace: Duration = .zero) -> Step {
        now - phaseBegan > grace + rules.patience ? .stop(doubt: "after \(Self.text(rules.patience)) (--patience), \(why)") : .wait(why)
    }

    private static func text(_ duration: Duration) -> String { "\(duration.components.seconds) s" }
}
