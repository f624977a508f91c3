import ClusterMetadata
import Coordination
public import Environment
public import Gateway
import Journal
import KafkaProtocol
package import PeerCalls
import Raft
public import Replication
import Storage
import Synchronization

/// One node put together: the journal, the cores, what they share. The same on a machine and in the simulator; whoever hosts it gives each core's
/// body (``makeCore(_:)``) its turns and opens sockets once ``isReady``.
public final class Node: Sendable {
    public let configuration: NodeConfiguration
    public let environment: any NodeEnvironment
    public let identity: DirectoryIdentity
    public let gateway: GatewayShared
    public let budget: NodeBudget
    let journal: Journal
    let peers: any PeerLinks
    /// The other nodes, as this one hears them.
    public let nodes = PeerTable()
    let replicationInboxes: [Inbox<ReplicationCore>]
    let inboxes: [Inbox<NodeCore>]
    /// The metadata as the last checkpoint has it, and where that stands.
    let metadataCheckpoint: MetadataCheckpoint?
    package let peerClient: any PeerClient
    let peerRequests: PeerRequests
    let peerHandlers: PeerHandlerTable
    let elections: ElectionLog
    /// What is wrong on this node now.
    public let problems = NodeProblems()
    /// Whether clients' addresses lead to their nodes.
    public let addresses: AddressProbes
    /// The members that other nodes are now, as they say themselves.
    let met = Mutex<[NodeID: VoterID]>([:])
    /// One at a time brings ``GatewayShared/leaders`` in line with ``nodes``.
    let standing = Mutex<Void>(())
    private let recovered: Mutex<[RaftGroupID: RecoveredGroup]>
    private let hadEarlierLife: Bool
    private let progress = Mutex(Progress())

    private struct Progress {
        var coresOpened = 0
        var isRegistered = false
        var hasCaughtUp = false
        var hasSeenUser = false
        /// Cores of which something waits for space on the disk.
        var coresWithoutSpace: Set<Int> = []
    }

    static let partitionsDirectory = "partitions"

    let coordinatorBudget: CoordinatorBudget

    /// Opens what is on disk. Blocks; cores are made afterwards.
    public init(
        _ configuration: NodeConfiguration, environment: any NodeEnvironment, peers: any PeerLinks = NoPeers()
    ) throws(StartError) {
        var configuration = configuration
        configuration.limits.adopt(BrokerSettings(staticConfigs: configuration.settings))
        configuration.limits.fitMemory()
        coordinatorBudget = CoordinatorBudget(recordBytesMax: configuration.limits.memory.bytesMax)
        // Some objects at a time are in memory, on their way to the archive or from there.
        let archived = configuration.limits.memory.bytesMax / 32
        configuration.limits.archive.objectBytesMax = min(configuration.limits.archive.objectBytesMax, archived)
        self.configuration = configuration
        self.environment = environment
        self.peers = peers
        var random = environment.random(for: "node")
        identity = try DirectoryIdentity.establish(
            configuration.id, disk: environment.disk, newDirectoryID: configuration.newDirectoryID ?? random.next())
        do throws(DiskError) {
            // A partition syncs its own directory and its name in this one; the name of this one is ours.
            try environment.disk.createDirectory(Self.partitionsDirectory)
            try environment.disk.createDirectory(CoordinatorEntry.directory)
            if environment.archive != nil { try ColdSegments.prepare(environment.disk) }
            try environment.disk.syncDirectory("")
        } catch {
            throw .disk(error)
        }
        let cores = environment.cores.coreCount
        let replicationInboxes = (0..<cores).map { Inbox<ReplicationCore>(host: environment.cores, core: $0) }
        self.replicationInboxes = replicationInboxes
        inboxes = (0..<cores).map { Inbox<NodeCore>(host: environment.cores, core: $0) }
        peerRequests = PeerRequests(environment, peers)
        addresses = AddressProbes(peerRequests)
        let sync = SyncTable()
        let handlers = PeerHandlers(
            environment: environment, endpoints: configuration.endpoints, cores: inboxes, replicationCores: replicationInboxes,
            addresses: addresses, sync: sync)
        peerHandlers = handlers.table
        peerClient = NodePeerClient(own: configuration.id, remote: peerRequests, handlers: peerHandlers)
        let elections = ElectionLog(environment)
        self.elections = elections
        gateway = GatewayShared(
            node: configuration.id, environment: environment, limits: configuration.limits, metadata: MetadataCell(),
            leaders: LeaderTable(cores: environment.cores) { elections.end($0, groups: $1) }, nodes: nodes, sync: sync,
            peerClient: peerClient,
            staticConfigs: configuration.settings, logins: configuration.logins, authorization: configuration.authorization,
            security: configuration.security,
            health: NodeHealth(release: configuration.release, problems: problems), mutant: configuration.mutant)
        budget = NodeBudget(bytesMax: configuration.limits.connections.nodeRequestBytesInFlightMax, cores: environment.cores)
        do throws(ImageCheckpointError) {
            metadataCheckpoint = try MetadataCheckpoint.read(from: environment.disk, directory: MetadataMachine.directory)
        } catch {
            throw .checkpoint(error)
        }
        if let objection = metadataCheckpoint?.image.objection(to: configuration.id, knowing: configuration.features) {
            throw .featureLevel(objection)
        }
        let client = JournalListener(inboxes: replicationInboxes, environment: environment)
        do throws(JournalError) {
            let opened = try Journal.open(
                disk: environment.disk, lane: environment.journalLane, limits: configuration.limits.journal, random: random.fork(),
                mutant: configuration.mutant, clock: environment.clock, client: client)
            journal = opened.journal
            hadEarlierLife = metadataCheckpoint != nil || !opened.groups.isEmpty
            recovered = Mutex(opened.groups)
        } catch {
            throw .journal(error)
        }
    }

    /// The body of a core. Called on that core, once for each; opens the partitions that it owns.
    public func makeCore(_ index: Int) throws(StartError) -> NodeCore {
        let core = try NodeCore(index, of: self)
        progress.withLock { $0.coresOpened += 1 }
        return core
    }

    /// What the journal had of a group when it was opened; given out once.
    func takeRecovered(_ group: RaftGroupID) -> RecoveredGroup { recovered.withLock { $0.removeValue(forKey: group) } ?? RecoveredGroup() }

    /// Returns what ``takeRecovered(_:)`` gave, for a group that cannot be opened yet.
    func restoreRecovered(_ group: RaftGroupID, _ journaled: RecoveredGroup) { recovered.withLock { $0[group] = journaled } }

    /// Whether the journal had anything of a group that has not been opened yet.
    func hasRecovered(_ group: RaftGroupID) -> Bool { recovered.withLock { $0[group] != nil } }

    /// Groups in the journal that nobody has asked for.
    func unclaimedGroups() -> [RaftGroupID] { recovered.withLock { $0.keys.sorted() } }

    /// Whether this node has seen the metadata up to its own registration.
    var isRegistered: Bool { progress.withLock { $0.isRegistered } }

    /// Whether since its start this node has had all of the metadata: what it hears now is news.
    var hasCaughtUp: Bool { progress.withLock { $0.hasCaughtUp } }

    /// Whether the first user is still to be created. Once the cluster has had a user, deleting it does not bring the first user back.
    var awaitsFirstUser: Bool {
        guard configuration.firstUser != nil else { return false }
        let image = gateway.metadata.current
        let hasUser = !image.users.isEmpty || image.security.hasHadUsers
        return progress.withLock { progress in
            if hasUser { progress.hasSeenUser = true }
            return !progress.hasSeenUser
        }
    }

    func noteCaughtUp() {
        let isNews = progress.withLock { progress in
            defer { progress.hasCaughtUp = true }
            return !progress.hasCaughtUp
        }
        if isNews { for inbox in inboxes { inbox.post { $0.openPostponed() } } }
    }

    /// Whether what this node did in an earlier life may go beyond the metadata that it has now.
    var isBehindItself: Bool { hadEarlierLife && !hasCaughtUp }

    /// With whom the cluster began: the first members of the metadata and of the coordinator shards.
    var founders: [VoterID] { configuration.firstVoters ?? [identity.voter] }

    /// As the metadata shall have this node.
    var record: NodeRecord {
        NodeRecord(
            id: configuration.id, directory: identity.voter.directory, rack: configuration.rack, endpoints: configuration.endpoints,
            features: configuration.features)
    }

    /// A node has said who it is. One that has a new data directory must get the metadata before it can say so there.
    public func introduced(_ peer: VoterID) {
        let before = met.withLock { $0.updateValue(peer, forKey: peer.node) }
        // Who it was before is gone, however much is heard from the node: what that one led would wait for it for ever.
        guard let before, before != peer else { return }
        gateway.leaders.forgetLed(by: peer.node)
        if nodes.lose(peer.node) { lost(peer.node) }
    }

    /// Who has been introduced, and lives.
    var acquaintances: [VoterID] {
        let living = nodes.living
        return met.withLock { met in living.compactMap { met[$0] } }
    }

    func noteRegistered() { progress.withLock { $0.isRegistered = true } }

    func note(waitsForSpace: Bool, on core: Int) {
        progress.withLock { progress in
            if waitsForSpace { progress.coresWithoutSpace.insert(core) } else { progress.coresWithoutSpace.remove(core) }
        }
    }

    /// All cores run, this node is registered in the metadata, and every partition with a replica here has a leader: clients may come.
    public var isReady: Bool { obstacle() == nil }

    /// What is still to come before clients may, in words; nil if nothing is.
    ///
    /// On a full disk some partitions can get no leader before there is space; clients must come to make it.
    /// - Parameter needsLeaders: whether groups without a leader count. A host that has waited long enough for them serves the others.
    public func obstacle(needsLeaders: Bool = true) -> String? {
        let (isOpen, isRegistered, isFull) = progress.withLock {
            ($0.coresOpened == environment.cores.coreCount, $0.isRegistered, !$0.coresWithoutSpace.isEmpty)
        }
        guard isOpen else { return "the data on disk is being loaded" }
        let image = gateway.metadata.current
        if let shortfall = gateway.securityShortfall { return shortfall.refusal }
        guard isRegistered, image.shards != nil, image.nodes[configuration.id] == record else {
            if let lost = gateway.recovery.lostMajority { return lost.text }
            if image.wasRemoved(configuration.id) {
                return "this node was removed from the cluster; to add it back, run `martlet cluster add-node \(configuration.id)`"
            }
            return
                "this node is not registered in the cluster yet: that needs a majority of nodes \(founders.map { "\($0.node)" }.joined(separator: ", "))"
        }
        // By the metadata of its former life it might let in whom the cluster has shut out since. Without rules it is better to serve than to wait for a
        // majority that may not come.
        let isGuarded =
            configuration.authorization != nil || configuration.security.map { image.mayHaveShortfall($0, on: configuration.id) } ?? false
        guard hasCaughtUp || configuration.mutant == .staleACLsServed || !isGuarded && (isFull || !needsLeaders) else {
            if let lost = gateway.recovery.lostMajority { return lost.text }
            return "this node has not received the latest ACLs and settings yet: a majority of the metadata quorum must be available"
        }
        // Clients treat a failed authentication as fatal.
        if awaitsFirstUser { return "the first user has not been created yet: that needs feature level \(FeatureLevel.users) on all nodes" }
        if isFull || !needsLeaders { return nil }
        let groups = image.groups(on: configuration.id)
        let open = zip(groups, gateway.leaders.leaders(of: groups)).filter { $1 == nil }.map(\.0)
        return open.min().map { "\(open.count) Raft groups have no leader, including Raft group \($0)" }
    }

    /// Nothing that was posted, or will be, is done any more: for hosts in which a process outlives its nodes. What was posted holds on to those who
    /// wait for it.
    public func close() {
        for inbox in replicationInboxes { inbox.close() }
        for inbox in inboxes { inbox.close() }
        for inbox in gateway.inboxes { inbox.close() }
    }

    /// Checkpoints everything, so that the next start replays nothing. `done` is called on a lane.
    public func checkpointAll(_ done: @escaping @Sendable () -> Void) {
        let counter = Counter(open: replicationInboxes.count, done: done)
        for inbox in replicationInboxes {
            inbox.post { core in core.checkpoint(core.groupsToCheckpoint) { counter.count() } }
        }
    }
}

/// Calls `done` when it has been counted down.
private final class Counter: Sendable {
    private let open: Mutex<Int>
    private let done: @Sendable () -> Void

    init(open: Int, done: @escaping @Sendable () -> Void) {
        self.open = Mutex(open)
        self.done = done
    }

    func count() {
        let last = open.withLock { open in
            open -= 1
            return open == 0
        }
        if last { done() }
    }
}

extension MetadataImage {
    /// The groups that have a replica on a node.
    func groups(on node: NodeID) -> [RaftGroupID] {
        coordinators.flatMap { $0.replicas.contains(node) ? $0.groups : [] }
            + topics.values.flatMap { topic in topic.partitions.filter { $0.replicas.contains(node) }.map(\.group) }
    }
}
