package import Authorization
public import ClusterMetadata
public import Environment
package import PeerCalls
public import Quotas
public import Replication
import Synchronization

/// What all cores of a node's gateway share. Immutable, or guarded inside.
public final class GatewayShared: Sendable {
    public let node: NodeID
    public let environment: any NodeEnvironment
    public let limits: Limits
    public let metadata: MetadataCell
    public let recovery = RecoveryGate()
    public let leaders: LeaderTable
    public let sync: SyncTable
    /// The other nodes, as this one hears them.
    package let nodes: PeerTable
    package let peerClient: any PeerClient
    /// The node's static settings (Kafka's names), as given at start.
    public let staticConfigs: [String: String]
    public let certificates = NodeCertificates()
    public let compaction = CompactionTroubles()
    public let archive = ArchiveStanding()
    public let health: NodeHealth
    public let memory: RecordMemory
    public let inboxes: [Inbox<GatewayCore>]
    /// Who may come in.
    public let connections: ConnectionRegistry
    /// The listeners on which clients log in, and how.
    let logins: [ListenerName: LoginRules]
    let failedLogins = FailedLogins()
    /// Who may do everything, and the like; nil: there are no rules to go by.
    let authorization: Authorizer.Settings?
    /// The node's listeners and security settings; nil if it registers none.
    public let security: NodeSecurity?
    package let refusals: Refusals
    /// nil: delegation tokens are not switched on.
    package let tokens: TokenRules?
    public let quotas: QuotaMeter
    private let metadataHeard = Mutex<Instant?>(nil)
    let fetchSessions: FetchSessions
    let validationWorkers: FairWorkers
    let largeBatchWorker: FairWorkers
    public let limitRejections = LimitRejections()
    let autoCreationLog = LogLimiter()
    let mutant: Mutant?

    package init(
        node: NodeID, environment: any NodeEnvironment, limits: Limits, metadata: MetadataCell, leaders: LeaderTable,
        nodes: PeerTable = PeerTable(), sync: SyncTable = SyncTable(), peerClient: any PeerClient = DetachedPeerClient(),
        staticConfigs: [String: String],
        logins: [ListenerName: LoginRules] = [:], authorization: Authorizer.Settings? = nil, security: NodeSecurity? = nil,
        health: NodeHealth = NodeHealth(), mutant: Mutant? = nil
    ) {
        self.node = node
        self.environment = environment
        self.limits = limits
        self.metadata = metadata
        self.leaders = leaders
        self.nodes = nodes
        self.sync = sync
        self.peerClient = peerClient
        self.staticConfigs = staticConfigs
        self.logins = logins
        self.authorization = authorization
        self.security = security
        self.tokens = TokenRules(staticConfigs)
        self.quotas = QuotaMeter(saved: Self.quotaWindow(staticConfigs))
        self.refusals = Refusals(isTrial: authorization?.isTrial ?? false)
        self.health = health
        self.mutant = mutant
        self.memory = RecordMemory(limits)
        self.validationWorkers = FairWorkers(environment.validationLanes)
        self.largeBatchWorker = FairWorkers([environment.largeBatchLane])
        self.connections = ConnectionRegistry(limits.connections)
        self.fetchSessions = FetchSessions(
            random: environment.random(for: "fetch sessions"), sessionsMax: limits.fetchSessionsMax, mutant: mutant)
        self.inboxes = (0..<environment.cores.coreCount).map { Inbox(host: environment.cores, core: $0) }
    }

    /// The time over which Kafka looks at what a client has used: all of its pieces but the newest, which has just begun.
    private static func quotaWindow(_ settings: [String: String]) -> Duration {
        BrokerConfigs.quotaWindowSize.value(in: settings) * max(1, BrokerConfigs.quotaWindowNum.value(in: settings) - 1)
    }

    /// The broker settings that are in force on this node.
    func settings(in image: MetadataImage) -> BrokerSettings { BrokerSettings(of: node, in: image, staticConfigs: staticConfigs) }

    /// The metadata has a leader that this node hears.
    public func noteMetadata(heardAt now: Instant) { metadataHeard.withLock { $0 = now } }

    /// How old the rules, quotas and settings may be that this node goes by: since when it has not heard of any that are newer.
    public var metadataAge: Duration {
        // Who is alone makes them itself.
        metadataHeard.withLock(\.self).map { environment.clock.now - $0 } ?? .zero
    }

    /// Where the node keeps its data: its one log directory.
    package var logDirectory: String {
        BrokerConfigs.logDirs.parse(staticConfigs[BrokerConfigs.logDirs.name]) ?? BrokerConfigs.logDir.value(in: staticConfigs)
    }

    /// The core that drives a group. Groups are numbered as they are made, so the partitions of a topic spread evenly.
    public func owner(of group: RaftGroupID) -> Int { Self.owner(of: group, cores: inboxes.count) }

    public static func owner(of group: RaftGroupID, cores: Int) -> Int { Int(group.rawValue % UInt64(cores)) }
}
