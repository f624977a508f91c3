import Environment
import PeerCalls
import Replication

/// Asks the nodes that are said to lead some groups whether they do. Clients ask for a coordinator in the very moment in which its node dies or hands over; what was
/// true a moment ago would cost them a second: librdkafka tries the node that it is told for so long. Confined to its core.
final class LeaderCheck {
    private let runtime: CoreRuntime
    private let shared: GatewayShared
    private let leaderWaits: LeaderWaits
    private let groups: [RaftGroupID]
    private let deadline: Instant
    private let done: () -> Void
    /// Nodes that have not answered yet.
    private var open: Set<NodeID> = []
    private var cancellations: [() -> Void] = []

    /// How long an answer is waited for. A node that has died is known to be lost by then, and is not asked again.
    private static let patience: Duration = .milliseconds(100)
    /// Until it is asked anew, when a node leads no more: the news is on its way.
    private static let retry: Duration = .milliseconds(2)

    /// - Parameter done: is called when every group has a leader that confirms it, or at the deadline.
    init(
        _ groups: [RaftGroupID], until deadline: Instant, runtime: CoreRuntime, shared: GatewayShared, leaderWaits: LeaderWaits,
        done: @escaping () -> Void
    ) {
        (self.groups, self.deadline, self.done) = (groups, deadline, done)
        (self.runtime, self.shared, self.leaderWaits) = (runtime, shared, leaderWaits)
    }

    func start() { leaderWaits.whenLed(groups, within: max(.zero, deadline - runtime.now)) { [self] in ask() } }

    private func ask() {
        var led: [NodeID: [RaftGroupID]] = [:]
        for (group, leader) in zip(groups, shared.leaders.leaders(of: groups)) {
            if let leader, leader.node != shared.node { led[leader.node, default: []].append(group) }
        }
        guard !led.isEmpty, runtime.now < deadline else { return done() }
        open = Set(led.keys)
        for (node, groups) in led.sorted(by: { $0.key < $1.key }) {
            cancellations.append(
                runtime.ask({ shared.peerClient.send(LedGroupsCall(groups: groups), to: node, done: $0) }) { [self] led in
                    // A node whose release does not know the call is assumed to lead still.
                    heard(led ?? groups, of: groups, from: node)
                })
        }
        let timer = runtime.setTimer(at: min(deadline, runtime.now + Self.patience)) { [self] in again() }
        cancellations.append { [unowned runtime] in runtime.cancelTimer(timer) }
    }

    private func heard(_ led: [RaftGroupID], of groups: [RaftGroupID], from node: NodeID) {
        guard groups.allSatisfy(led.contains) else { return again() }
        open.remove(node)
        guard open.isEmpty else { return }
        endRound()
        done()
    }

    private func again() {
        endRound()
        _ = runtime.setTimer(at: runtime.now + Self.retry) { [self] in start() }
    }

    private func endRound() {
        for cancel in cancellations { cancel() }
        cancellations = []
    }
}
