package import Authorization
package import ClusterMetadata
package import Environment
package import PeerCalls
package import Quotas
package import Replication
package import Synchronization
package import TieredStorage

/// The state that all cores of a node's gateway share. Each property is immutable or synchronizes itself.
package final class GatewayShared: Sendable {
    package let node: NodeID
    package let environment: any NodeEnvironment
    package let limits: Limits
    package let metadata: MetadataCell
    package let recovery = RecoveryGate()
    package let leaders: LeaderTable
    package let sync: SyncTable
    /// The liveness of the other nodes, as seen from this one.
    package let nodes: PeerTable
    /// The voter id with which each peer last introduced itself.
    package let peerVoters = Mutex<[NodeID: VoterID]>([:])
    package let peerClient: any PeerClient
    /// Carries forwarded requests and their responses.
    let peers: any PeerLinks
    package let forwardingPeers = ForwardingPeers()
    package let pauses: PauseWatch
    /// The node's static settings (Kafka's names), as given at start.
    package let staticConfigs: [String: String]
    package let certificates = NodeCertificates()
    package let compaction = CompactionTroubles()
    package let archive: ArchiveStanding
    package let health: NodeHealth
    package let memory: RecordMemory
    package let inboxes: [Inbox<GatewayCore>]
    /// Enforces the connection limits.
    package let connections: ConnectionRegistry
    /// The SASL settings of the listeners that use SASL.
    let logins: [ListenerName: LoginRules]
    let failedLogins = FailedLogins()
    private let singleAddressListeners: Set<ListenerName>
    /// The authorizer's settings, such as the super users; nil if the node has no authorizer.
    let authorization: Authorizer.Settings?
    /// The node's listeners and security settings; nil if it registers none.
    package let security: NodeSecurity?
    package let refusals: Refusals
    /// Nil if delegation tokens are disabled.
    package let tokens: TokenRules?
    package let quotas: QuotaMeter
    private let metadataHeard = Mutex<Instant?>(nil)
    let fetchSessions: FetchSessions
    let validationWorkers: FairWorkers
    let largeBatchWorker: FairWorkers
    package let limitRejections = LimitRejections()
    let autoCreationLog = LogLimiter<AllLines>(lines: 20, per: .seconds(200))
    let mutant: Mutant?

    package init(
        node: NodeID, environment: any NodeEnvironment, limits: Limits, metadata: MetadataCell, leaders: LeaderTable,
        nodes: PeerTable = PeerTable(), sync: SyncTable = SyncTable(), peerClient: any PeerClient = DetachedPeerClient(),
        peers: any PeerLinks = NoPeers(),
        staticConfigs: [String: String],
        logins: [ListenerName: LoginRules] = [:], authorization: Authorizer.Settings? = nil, security: NodeSecurity? = nil,
        health: NodeHealth = NodeHealth(), mutant: Mutant? = nil
    ) {
        self.node = node
        self.environment = environment
        self.limits = limits
        pauses = PauseWatch(gapMax: limits.forwarding.silenceMax)
        self.metadata = metadata
        self.leaders = leaders
        self.nodes = nodes
        self.sync = sync
        self.peerClient = peerClient
        self.peers = peers
        self.staticConfigs = staticConfigs
        self.logins = logins
        self.singleAddressListeners = Set(
            BrokerConfigs.singleAddressListeners.value(in: staticConfigs).map { ListenerName($0.uppercased()) })
        self.authorization = authorization
        self.security = security
        self.tokens = TokenRules(staticConfigs)
        self.quotas = QuotaMeter(saved: Self.quotaWindow(staticConfigs))
        self.refusals = Refusals(isTrial: authorization?.isTrial ?? false)
        self.health = health
        self.archive = ArchiveStanding(environment, limits: limits.archive)
        self.mutant = mutant
        self.memory = RecordMemory(limits)
        self.validationWorkers = FairWorkers(environment.validationLanes)
        self.largeBatchWorker = FairWorkers([environment.largeBatchLane])
        self.connections = ConnectionRegistry(limits.connections)
        self.fetchSessions = FetchSessions(
            random: environment.random(for: "fetch sessions"), sessionsMax: limits.fetchSessionsMax, mutant: mutant)
        self.inboxes = (0..<environment.cores.coreCount).map { Inbox(host: environment.cores, core: $0) }
    }

    /// The time over which Kafka measures a client's usage: all sample windows except the newest, which has just begun.
    private static func quotaWindow(_ settings: [String: String]) -> Duration {
        BrokerConfigs.quotaWindowSize.value(in: settings) * max(1, BrokerConfigs.quotaWindowNum.value(in: settings) - 1)
    }

    package var hasSingleAddressListeners: Bool { !singleAddressListeners.isEmpty }

    /// Whether this node serves every request that arrives on the listener, and forwards it where needed.
    package func isSingleAddress(_ listener: ListenerName) -> Bool { singleAddressListeners.contains(listener) }

    /// The broker settings that are in force on this node.
    func settings(in image: MetadataImage) -> BrokerSettings { BrokerSettings(of: node, in: image, staticConfigs: staticConfigs) }

    /// Records that the metadata group has a leader, and that this node reaches a majority of its voters.
    package func noteMetadata(heardAt now: Instant) { metadataHeard.withLock { $0 = now } }

    /// How stale this node's ACLs, quotas and settings may be: the time since the last ``noteMetadata(heardAt:)``.
    package var metadataAge: Duration {
        // A node that has never called it, such as a single node, counts as current.
        metadataHeard.withLock(\.self).map { environment.clock.now - $0 } ?? .zero
    }

    /// Where the node keeps its data: its one log directory.
    package var logDirectory: String {
        BrokerConfigs.logDirs.parse(staticConfigs[BrokerConfigs.logDirs.name]) ?? BrokerConfigs.logDir.value(in: staticConfigs)
    }

    /// The core that drives a Raft group. Groups are numbered in order of creation, so the partitions of a topic spread evenly.
    package func owner(of group: RaftGroupID) -> Int { Self.owner(of: group, cores: inboxes.count) }

    package static func owner(of group: RaftGroupID, cores: Int) -> Int { Int(group.rawValue % UInt64(cores)) }
}
