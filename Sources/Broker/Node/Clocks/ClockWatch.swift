import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Raft
import Replication
import Synchronization

/// Runs the ``ClockAgreement`` of a node: probes the other nodes, and passes the result to the node's clock, to the cores and to
/// operators. Runs on the home core.
final class ClockWatch: CoreService {
    /// How long a starting node that has caught up keeps clients waiting for the first comparison.
    private static let startDelayMax: Duration = .seconds(2)
    /// The time between two decisions of a node that sends no heartbeats.
    private static let idleInterval: Duration = .seconds(1)
    private static let problemKey = "clock"

    private let context: CoreContext
    private let node: Node
    private let heartbeats: PeerHeartbeats
    private let clock: ClusterClock
    private var agreement = ClockAgreement()
    private var nextDecision = Instant.origin
    private var caughtUpAt: Instant?
    private var wrongNodes: Set<NodeID> = []
    private var hasProblem = false

    /// Nil if the node cannot have peers, or its clock cannot be calibrated.
    init?(_ context: CoreContext, node: Node, heartbeats: PeerHeartbeats) {
        guard let clock = context.environment.clock as? ClusterClock, !(node.peers is NoPeers) else { return nil }
        self.context = context
        self.node = node
        self.heartbeats = heartbeats
        self.clock = clock
        node.awaitsClocks.store(true, ordering: .releasing)
    }

    func turn(at now: Instant) -> Instant? {
        let hasJustCaughtUp = caughtUpAt == nil && context.hasCaughtUp
        if hasJustCaughtUp { caughtUpAt = now }
        guard heartbeats.didBeat || hasJustCaughtUp || now >= nextDecision else { return nil }
        nextDecision = now + Self.idleInterval
        decide()
        for peer in node.nodes.living where agreement.needsProbe(of: peer, at: now) {
            node.peerClient.notify(peer, of: ClockProbe(sentAt: clock.now.nanoseconds))
        }
        return nil
    }

    func receive(_ probe: ClockProbe, from peer: NodeID) {
        var report = agreement.respond(to: probe, machineTime: clock.machine.wallTime, at: clock.now)
        report.corrections = clock.corrections.periods
        node.peerClient.notify(peer, of: report)
    }

    func receive(_ report: ClockReport, from peer: NodeID) {
        let now = clock.now
        let sentAt = Instant(nanoseconds: report.probeSentAt)
        if sentAt >= .origin, sentAt <= now { node.nodes.roundTrips.note(now - sentAt, to: peer) }
        clock.learn(report.corrections)
        agreement.receive(report, from: peer, at: now)
        if !agreement.isSettled { decide() }
    }

    /// The running nodes, and the voters of the metadata. A working cluster has a majority of these, and a node that is cut off has none.
    private var peers: Set<NodeID> {
        let voters = context.replication.replica(.metadata)?.configuration.voters.map(\.node) ?? []
        return Set(voters.isEmpty ? context.founders.map(\.node) : voters).union(node.nodes.living).subtracting([context.nodeID])
    }

    private func decide() {
        let peers = peers
        let now = clock.now
        agreement.decide(among: peers, machineTime: clock.machine.wallTime, at: now)
        clock.calibrate(agreement.calibration)
        if agreement.isSettled || now - (caughtUpAt ?? now) >= Self.startDelayMax { admitClients() }
        updateRanks()
        reportProblem()
    }

    private func admitClients() { node.awaitsClocks.store(false, ordering: .releasing) }

    private func updateRanks() {
        let current = agreement.wrongPeers.union(agreement.isWrong ? [context.nodeID] : [])
        guard current != wrongNodes else { return }
        wrongNodes = current
        for inbox in context.inboxes { inbox.post { $0.steering.adopt(.wrongClock, for: current) } }
    }

    private func reportProblem() {
        let text = agreement.finding?.text
        guard text != nil || hasProblem else { return }
        let remedy = "synchronise the clocks of all nodes, for example with NTP; no restart is needed"
        context.problems.set(Self.problemKey, text.map { NodeProblem(.clockSkew, $0, remedy: remedy) })
        if let text, !hasProblem { context.environment.log(.warning, "\(text) [clock_skew]") }
        if text == nil { context.environment.log(.info, "no other clock contradicts this node's clock any more") }
        hasProblem = text != nil
    }
}

extension ClockAgreement.Finding {
    var text: String {
        switch self {
        case .wrong(let ahead):
            let difference = ahead > .zero ? "\(Self.rounded(ahead)) ahead of" : "\(Self.rounded(.zero - ahead)) behind"
            return "the clock is \(difference) the cluster's time, so the node ignores it, and leads only where no other node can"
        case .disputed(let ahead):
            return "the clocks of the nodes are \(Self.rounded(ahead)) apart, and no majority decides between them, "
                + "so the node expires and compacts nothing"
        }
    }

    private static func rounded(_ duration: Duration) -> String {
        let seconds = (duration.milliseconds + 500) / 1000
        let units: [(seconds: Int64, name: String)] = [(86_400, "days"), (3600, "hours"), (60, "minutes")]
        guard let unit = units.first(where: { seconds >= 2 * $0.seconds }) else { return "\(seconds) s" }
        return "\((seconds + unit.seconds / 2) / unit.seconds) \(unit.name)"
    }
}
