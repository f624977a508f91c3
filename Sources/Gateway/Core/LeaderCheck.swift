import Environment
import PeerCalls
import Replication

/// Asks the nodes that are said to lead some groups whether they do. Clients ask for a coordinator in the very moment in which its node dies or hands over; what was
/// true a moment ago would cost them a second: librdkafka tries the node that it is told for so long. Confined to its core.
final class LeaderCheck {
    private unowned let core: GatewayCore
    private let groups: [RaftGroupID]
    private let deadline: Instant
    private let done: () -> Void
    /// Nodes that have not answered yet.
    private var open: Set<NodeID> = []
    private var giveUp: [() -> Void] = []

    /// How long an answer is waited for. A node that has died is known to be lost by then, and is not asked again.
    private static let patience: Duration = .milliseconds(100)
    /// Until it is asked anew, when a node leads no more: the news is on its way.
    private static let retry: Duration = .milliseconds(2)

    private init(_ groups: [RaftGroupID], on core: GatewayCore, until deadline: Instant, _ done: @escaping () -> Void) {
        (self.groups, self.core, self.deadline, self.done) = (groups, core, deadline, done)
    }

    /// Calls `done` when every group has a leader that says so itself, at the latest at the deadline.
    static func begin(_ groups: [RaftGroupID], on core: GatewayCore, until deadline: Instant, _ done: @escaping () -> Void) {
        LeaderCheck(groups, on: core, until: deadline, done).look()
    }

    private func look() { core.whenLed(groups, within: max(.zero, deadline - core.now)) { [self] in ask() } }

    private func ask() {
        var led: [NodeID: [RaftGroupID]] = [:]
        for (group, leader) in zip(groups, core.shared.leaders.leaders(of: groups)) {
            if let leader, leader.node != core.shared.node { led[leader.node, default: []].append(group) }
        }
        guard !led.isEmpty, core.now < deadline else { return done() }
        open = Set(led.keys)
        for (node, groups) in led.sorted(by: { $0.key < $1.key }) {
            giveUp.append(
                core.ask({ core.shared.peerClient.send(LedGroupsCall(groups: groups), to: node, done: $0) }) { [self] led in
                    // A node whose release does not know the call is assumed to lead still.
                    heard(led ?? groups, of: groups, from: node)
                })
        }
        let timer = core.setTimer(at: min(deadline, core.now + Self.patience)) { [self] in again() }
        giveUp.append { [unowned core] in core.cancelTimer(timer) }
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
        _ = core.setTimer(at: core.now + Self.retry) { [self] in look() }
    }

    private func endRound() {
        for question in giveUp { question() }
        giveUp = []
    }
}
