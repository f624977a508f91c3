import ClusterMetadata
import Environment
import Gateway
import Replication

/// Decides whether a Raft group that this core leads may return to its preferred leader. Elections ignore it.
struct LeaderReturns {
    /// How long a requested election waits for the preferred leader to be ready. The default timeout of ElectLeaders.
    private static let requestLifetime: Duration = .seconds(60)

    private let context: CoreContext
    private var delay: ReturnDelay
    private var backoff: CrashBackoff
    /// `auto.leader.rebalance.enable`
    private var isAutomatic = true
    /// The Raft groups for which a client has requested a preferred election, and when each request expires.
    private var requested: [RaftGroupID: Instant] = [:]

    init(_ context: CoreContext) {
        self.context = context
        delay = ReturnDelay(context.configuration.leaderReturnDelay)
        backoff = CrashBackoff(initial: context.configuration.crashBackoff)
    }

    /// Call it before a round, and whenever a node has come or gone.
    mutating func observe(at now: Instant) {
        isAutomatic = context.configuration.brokerSettings(in: context.gateway.metadata)[BrokerConfigs.autoLeaderRebalanceEnable]
        let presence = context.liveCluster.presence
        let unfit = presence.brokenLinks.unfit.subtracting([context.nodeID])
        let choice = LeaderChoice(context.replication)
        if presence.lacksMajority(context.gateway.metadata.nodes.keys) {
            // A node that is cut off cannot blame the others.
            choice.forgetLostLeaders()
        } else {
            for node in choice.takeFailedLeaders(at: now) + unfit.sorted() where !backoff.isDown(node) { noteFailure(of: node) }
        }
        let living = context.liveCluster.living
        backoff.note(living: living.filter { !unfit.contains($0) }, at: now)
        delay.note(living: living, at: now)
    }

    private mutating func noteFailure(of node: NodeID) {
        let wait = backoff.noteCrash(of: node)
        guard wait > .zero, isAutomatic, context.isHome else { return }
        context.environment.log(
            .info, "node \(node) was lost again: it gets its leaderships back after it has been up for \(wait.milliseconds) ms")
    }

    /// Records that this core has begun to lead a Raft group. A request from an earlier leadership has been served.
    mutating func noteTakeover(of group: RaftGroupID, preferred: @autoclosure () -> NodeID?, at now: Instant) {
        requested[group] = nil
        if delay.isEnabled, let node = preferred() { delay.restart(for: node, at: now) }
    }

    mutating func requestElection(in group: RaftGroupID, at now: Instant) { requested[group] = now + Self.requestLifetime }

    mutating func forgetExpiredRequests(at now: Instant) { requested = requested.filter { now < $0.value } }

    /// Whether the Raft group will return without a further request, now or later.
    func isExpected(of group: RaftGroupID) -> Bool { isAutomatic || requested[group] != nil }

    /// A requested election overrides the back-off, but still waits for the clients' DNS caches.
    func allows(_ group: RaftGroupID, to preferred: NodeID, at now: Instant) -> Bool {
        guard !delay.holdsBack(preferred, at: now) else { return false }
        return requested[group] != nil || isAutomatic && !backoff.holdsBack(preferred)
    }
}
