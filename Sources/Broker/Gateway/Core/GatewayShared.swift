import Authorization
package import ClusterMetadata
package import Environment
package import PeerCalls
package import Quotas
package import Replication

/// Creates what the gateway's cores have in common. Each property is immutable or synchronizes itself.
///
/// No part or handler holds this object. ``GatewayCore`` and the routes give each of them the properties that it uses.
package final class GatewayShared: Sendable {
    package let localNode: LocalNode
    package let metadata: MetadataCell
    package let leaders: LeaderTable
    package let liveCluster: LiveCluster
    package let peerClient: any PeerClient
    /// Carries forwarded requests and their responses.
    let peers: any PeerLinks
    package let inboxes: [Inbox<GatewayCore>]

    package let recovery = RecoveryGate()
    package let forwardingPeers = ForwardingPeers()
    package let pauses: PauseWatch
    package let health: NodeHealth
    /// Enforces the connection limits.
    package let connections: ConnectionRegistry
    let failedLogins = FailedLogins()
    package let refusals: Refusals
    package let quotas: QuotaMeter
    package let featureParts: [any SharedPart]
    /// Whether this node serves the registry's API. It validates records and leads the registry's topic in any case.
    package let servesRegistry: Bool
    let fetchSessions: FetchSessions
    package let problems: NodeProblems
    let validationWorkers: FairWorkers
    let largeBatchWorker: FairWorkers
    package let limitRejections = LimitRejections()
    let autoCreationLog = LogLimiter<AllLines>(lines: 20, per: .seconds(200))

    /// - Parameter problems: those that the node's services set.
    package init(
        _ localNode: LocalNode, features: [any GatewayFeature], metadata: MetadataCell, leaders: LeaderTable,
        nodes: PeerTable = PeerTable(), sync: SyncTable = SyncTable(),
        voters: PeerVoters = PeerVoters(), peerClient: any PeerClient = DetachedPeerClient(), peers: any PeerLinks = NoPeers(),
        release: String = "", problems: NodeProblems = NodeProblems(), servesRegistry: Bool = false
    ) {
        let environment = localNode.environment
        let limits = localNode.limits
        self.localNode = localNode
        self.metadata = metadata
        self.leaders = leaders
        self.peerClient = peerClient
        self.peers = peers
        self.liveCluster = LiveCluster(seenBy: localNode.id, metadata: metadata, leaders: leaders, sync: sync, nodes: nodes, voters: voters)
        self.pauses = PauseWatch(gapMax: limits.forwarding.silenceMax)
        self.quotas = QuotaMeter(saved: Self.quotaWindow(localNode.staticConfigs))
        self.refusals = Refusals(isTrial: localNode.authorization?.isTrial ?? false, audit: localNode.audit)
        self.featureParts = features.compactMap { [refusals] in $0.makeSharedPart(localNode, metadata: metadata, refusals: refusals) }
        self.servesRegistry = servesRegistry
        self.validationWorkers = FairWorkers(environment.validationLanes)
        self.largeBatchWorker = FairWorkers([environment.largeBatchLane])
        self.connections = ConnectionRegistry(limits.connections)
        self.inboxes = (0..<environment.cores.coreCount).map { Inbox(host: environment.cores, core: $0) }
        self.fetchSessions = FetchSessions(
            random: environment.random(for: "fetch sessions"), sessionsMax: limits.fetchSessionsMax
        ) { [inboxes] in IdlePartitions.Registration.cancel($0, on: localNode, through: inboxes) }
        self.problems = problems
        var sources: [any ProblemSource] = [forwardingPeers, connections, limitRejections]
        if let audit = localNode.audit {
            sources.append(audit)
            environment.jobs.add(audit.watch)
        }
        self.health = NodeHealth(
            release: release, localNode: localNode, metadata: metadata, liveCluster: liveCluster,
            problems: problems, sources: sources, featureParts: featureParts)
    }

    /// The time over which Kafka measures a client's usage: all sample windows except the newest, which has just begun.
    private static func quotaWindow(_ settings: [String: String]) -> Duration {
        BrokerConfigs.quotaWindowSize.value(in: settings) * max(1, BrokerConfigs.quotaWindowNum.value(in: settings) - 1)
    }

    /// Why this node must serve no client; nil if it may.
    package var securityShortfall: SecurityShortfall? { localNode.security.flatMap { own in metadata.read { $0.shortfall(of: own) } } }

    /// The index in ``inboxes`` of the core that drives a Raft group.
    package func owner(of group: RaftGroupID) -> Int { localNode.owner(of: group) }
}
