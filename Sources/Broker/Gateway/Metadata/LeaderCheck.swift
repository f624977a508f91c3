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
    /// The node that has confirmed each group, in any round.
    private var confirmed: [RaftGroupID: NodeID] = [:]
    /// When each node was last sent a call that it has not responded to.
    private var awaitedSince: [NodeID: Instant] = [:]
    private var cancellations: [() -> Void] = []
    private var nextRound: Timers.ID?
    private var isDone = false

    /// The time between two rounds. By then a dead node is known to be down, so the next round does not query it.
    private static let interval: Duration = .milliseconds(100)
    /// The pause after a denial, which lets the announcement of the new leader arrive.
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
        guard !isDone else { return }
        var led: [NodeID: [RaftGroupID]] = [:]
        for (group, leader) in zip(groups, liveCluster.leaders(of: groups)) {
            if let leader, !isConfirmed(leader.node, for: group) { led[leader.node, default: []].append(group) }
        }
        guard !led.isEmpty, runtime.now < deadline else { return finish() }
        for (node, groups) in led.sorted(by: { $0.key < $1.key }) {
            if let since = awaitedSince[node], runtime.now - since < Self.interval { continue }
            awaitedSince[node] = runtime.now
            cancellations.append(
                runtime.ask({ peerClient.send(LedGroupsCall(groups: groups), to: node, done: $0) }) { [self] led in
                    // A node whose release does not know the call is assumed to lead still.
                    heard(led ?? groups, of: groups, from: node)
                })
        }
        scheduleRound(after: Self.interval)
    }

    private func isConfirmed(_ node: NodeID?, for group: RaftGroupID) -> Bool {
        node != nil && (node == localNode.id || node == confirmed[group])
    }

    private func heard(_ led: [RaftGroupID], of requested: [RaftGroupID], from node: NodeID) {
        awaitedSince[node] = nil
        for group in requested where confirmed[group] == node { confirmed[group] = nil }
        for group in led { confirmed[group] = node }
        if zip(groups, liveCluster.leaders(of: groups)).allSatisfy({ isConfirmed($1?.node, for: $0) }) { return finish() }
        if !requested.allSatisfy(led.contains) { scheduleRound(after: Self.retry) }
    }

    private func scheduleRound(after pause: Duration) {
        if let nextRound { runtime.cancelTimer(nextRound) }
        nextRound = runtime.setTimer(at: min(deadline, runtime.now + pause)) { [self] in
            nextRound = nil
            start()
        }
    }

    private func finish() {
        isDone = true
        if let nextRound { runtime.cancelTimer(nextRound) }
        for cancel in cancellations { cancel() }
        cancellations = []
        done()
    }
}
