import Environment
import PeerCalls
import Replication

/// Asks the presumed leaders of some Raft groups to confirm that they still lead. Confined to its core.
///
/// Clients look for a coordinator just when its node dies or transfers leadership. A stale response would cost them a second, because
/// librdkafka keeps trying the returned node for that long.
final class LeaderCheck {
    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient
    private let leaderWaits: LeaderWaits
    private let groups: [RaftGroupID]
    private let deadline: Instant
    private let done: () -> Void
    /// The nodes that have not responded yet.
    private var open: Set<NodeID> = []
    private var cancellations: [() -> Void] = []

    /// The timeout of one round. By then a dead node is known to be down, so the next round does not query it.
    private static let patience: Duration = .milliseconds(100)
    /// The pause before the next round, which lets the announcement of the new leader arrive.
    private static let retry: Duration = .milliseconds(2)

    ///
    /// - Parameter done: called when every group has a confirmed leader, or at the deadline.
    init(
        _ groups: [RaftGroupID], until deadline: Instant, runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster,
        peerClient: any PeerClient, leaderWaits: LeaderWaits,
        done: @escaping () -> Void
    ) {
        self.groups = groups
        self.deadline = deadline
        self.done = done
        self.runtime = runtime
        self.leaderWaits = leaderWaits
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.peerClient = peerClient
    }

    func start() { leaderWaits.whenLed(groups, within: max(.zero, deadline - runtime.now)) { [self] in ask() } }

    private func ask() {
        var led: [NodeID: [RaftGroupID]] = [:]
        for (group, leader) in zip(groups, liveCluster.leaders(of: groups)) {
            if let leader, leader.node != localNode.id { led[leader.node, default: []].append(group) }
        }
        guard !led.isEmpty, runtime.now < deadline else { return done() }
        open = Set(led.keys)
        for (node, groups) in led.sorted(by: { $0.key < $1.key }) {
            cancellations.append(
                runtime.ask({ peerClient.send(LedGroupsCall(groups: groups), to: node, done: $0) }) { [self] led in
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
