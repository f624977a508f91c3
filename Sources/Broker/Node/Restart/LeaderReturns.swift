import ClusterMetadata
import Environment
import Gateway
import Replication

/// Decides whether a Raft group that this core leads may return to its preferred leader. Elections ignore it.
struct LeaderReturns {
    /// How long a requested election waits for the preferred leader to be ready. The default timeout of ElectLeaders.
    private static let requestLifetime: Duration = .seconds(60)

    private let context: CoreContext
    private let nodes: PeerTable
    /// The nodes whose back-off has been logged.
    private var heldBack: [NodeID] = []
    /// `auto.leader.rebalance.enable`
    private var isAutomatic = true
    /// The Raft groups for which a client has requested a preferred election, and when each request expires.
    private var requested: [RaftGroupID: Instant] = [:]

    init(_ context: CoreContext) {
        self.context = context
        nodes = context.replication.nodes
    }

    /// Call it before a round, and whenever a node has come or gone.
    mutating func observe() {
        isAutomatic = context.configuration.brokerSettings(in: context.gateway.metadata)[BrokerConfigs.autoLeaderRebalanceEnable]
        guard isAutomatic, context.isHome else { return }
        let before = heldBack
        heldBack = nodes.nodes { [timing = nodes.timing] in $0.state == .living && $0.backoff(timing) > .zero }
        for node in heldBack where !before.contains(node) {
            let wait = nodes[node]?.backoff(nodes.timing) ?? .zero
            context.environment.log(
                .info, "node \(node) was lost again: it gets its leaderships back after it has been up for \(wait.milliseconds) ms")
        }
    }

    /// Records that this core has begun to lead a Raft group. A request from an earlier leadership has been served.
    mutating func noteTakeover(of group: RaftGroupID, preferred: @autoclosure () -> NodeID?, at now: Instant) {
        requested[group] = nil
        if nodes.timing.returnDelay > .zero, let node = preferred() { nodes.noteYield(of: node, at: now) }
    }

    mutating func requestElection(in group: RaftGroupID, at now: Instant) { requested[group] = now + Self.requestLifetime }

    mutating func forgetExpiredRequests(at now: Instant) { requested = requested.filter { now < $0.value } }

    /// Whether the Raft group will return without a further request, now or later.
    func isExpected(of group: RaftGroupID) -> Bool { isAutomatic || requested[group] != nil }

    func allows(_ group: RaftGroupID, to preferred: NodeID, at now: Instant) -> Bool {
        let time = nodes[preferred]?.mayLeadAfter(nodes.timing, isRequested: requested[group] != nil) ?? now
        return isExpected(of: group) && now >= time
    }
}
