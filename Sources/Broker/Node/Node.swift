import ClusterMetadata
import Coordination
package import Environment
package import Gateway
import Journal
import KafkaProtocol
package import PeerCalls
import Raft
import RecordLog
package import Replication
import Storage
import Synchronization

/// One node: its journal, its cores, and the state that they share. The server and the simulator run the same code. The host runs the turns
/// of each core (``makeCore(_:)``), and opens the client sockets once ``isReady`` is true.
package final class Node: Sendable {
    package let configuration: NodeConfiguration
    package let environment: any NodeEnvironment
    package let identity: DirectoryIdentity
    package let gateway: GatewayShared
    package let budget: NodeBudget
    let journal: Journal
    package let history: NodeHistory
    let gate: PeerGate
    let peers: any PeerLinks
    /// The liveness of the other nodes, as seen from this one.
    package let nodes: PeerTable
    package let dialableAddresses = DialableAddresses()
    let peerVoters = PeerVoters()
    /// The replicas that their leaders have reported as lagging.
    let sync = SyncTable()
    let replicationInboxes: [Inbox<ReplicationCore>]
    let inboxes: [Inbox<NodeCore>]
    /// The last metadata checkpoint at startup: the image and its log position.
    let metadataCheckpoint: MetadataCheckpoint?
    package let peerClient: any PeerClient
    let peerRequests: PeerRequests
    let peerHandlers: PeerHandlerTable
    package let restores: RestoreDetector
    let clockFile: ClockFile?
    let deletedTopics: DeletedTopicTerms
    let shares: NodeShares
    package let features: [any NodeFeature]
    let router: Router
    /// The node's current health problems.
    package let problems: NodeProblems
    /// Checks that the advertised addresses reach their nodes.
    package let addresses: AddressProbes
    /// Serializes the updates of ``GatewayShared/leaders`` from ``nodes``.
    let standing = Mutex<Void>(())
    let recovered: RecoveredGroups
    let hadEarlierLife: Bool
    /// True from the start until ``ClockWatch`` has compared the clocks, so that a wrong one stamps no records.
    let awaitsClocks = Atomic(false)
    private let progress = Mutex(Progress())

    private struct Progress {
        var coresOpened = 0
        var isRegistered = false
        var hasCaughtUp = false
        var hasSeenUser = false
        /// The cores that are waiting for disk space.
        var coresWithoutSpace: Set<Int> = []
    }

    static let partitionsDirectory = "partitions"

    let groupBudget: CoordinatorBudget
    /// Apart from that of the groups, so that ids which only wait for their expiry keep no consumer out of its group.
    let transactionBudget: CoordinatorBudget

    /// Opens the data directory. Blocks. The cores are created afterwards.
    package init(
        _ configuration: NodeConfiguration, features: [any NodeFeature.Type], environment: any NodeEnvironment,
        peers: any PeerLinks = NoPeers()
    ) throws(StartError) {
        var configuration = configuration
        configuration.limits.adopt(BrokerSettings(staticConfigs: configuration.settings))
        configuration.limits.fitMemory()
        groupBudget = CoordinatorBudget(recordBytesMax: configuration.limits.memory.bytesMax)
        transactionBudget = CoordinatorBudget(recordBytesMax: configuration.limits.memory.bytesMax)
        // Uploads and downloads hold several objects in memory at a time.
        configuration.limits.archive.objectBytesMax = min(
            configuration.limits.archive.objectBytesMax, configuration.limits.memory.bytesMax / 32)
        self.configuration = configuration
        self.environment = environment
        self.peers = peers
        problems = NodeProblems(jobs: environment.jobs)
        clockFile = ClockFile(environment, hasPeers: !(peers is NoPeers))
        nodes = PeerTable(
            PeerTiming(
                configuration.limits.metadata, crashBackoff: configuration.crashBackoff, returnDelay: configuration.leaderReturnDelay))
        let restoredAt = try RestoreNotice.read(from: environment.disk)
        deletedTopics = DeletedTopicTerms(environment)
        var random = environment.random(for: "node")
        identity = try DirectoryIdentity.establish(
            configuration.id, disk: environment.disk, newDirectoryID: configuration.newDirectoryID ?? random.next())
        do throws(DiskError) {
            // A partition syncs its own directory and the parent. The parents' entries in the data directory are synced here.
            try environment.disk.createDirectory(Self.partitionsDirectory)
            try environment.disk.createDirectory(CoordinatorEntry.directory)
            for feature in features { try feature.prepareDirectory(environment) }
            try environment.disk.syncDirectory("")
        } catch {
            throw .disk(error)
        }
        let cores = environment.cores.coreCount
        shares = NodeShares(configuration.limits, cores: cores)
        let replicationInboxes = (0..<cores).map { Inbox<ReplicationCore>(host: environment.cores, core: $0) }
        self.replicationInboxes = replicationInboxes
        inboxes = (0..<cores).map { Inbox<NodeCore>(host: environment.cores, core: $0) }
        peerRequests = PeerRequests(environment, peers)
        addresses = AddressProbes(peerRequests)
        let metadata = MetadataCell()
        environment.jobs.namePartitions { groups in
            let places = metadata.current.partitions(where: groups.contains)
            return Dictionary(places.map { ($0.record.group, $0.name) }) { first, _ in first }
        }
        let handlers = PeerHandlers(
            environment: environment, endpoints: configuration.endpoints, cores: inboxes, replicationCores: replicationInboxes,
            addresses: addresses, sync: sync, metadata: metadata, features: features)
        peerHandlers = handlers.table
        peerClient = NodePeerClient(own: configuration.id, remote: peerRequests, handlers: peerHandlers)
        let logFailover: @Sendable (NodeID, Int, Duration) -> Void = { node, groups, time in
            environment.log(
                .info, "the Raft groups that node \(node) led have new leaders: \(groups) groups, after \(time.milliseconds) ms")
        }
        let localNode = LocalNode(
            id: configuration.id, environment: environment, limits: configuration.limits, staticConfigs: configuration.settings,
            logins: configuration.logins, authorization: configuration.authorization, security: configuration.security,
            audit: configuration.audit)
        self.features = features.map { $0.init(localNode) }
        gateway = GatewayShared(
            localNode, features: self.features, metadata: metadata,
            leaders: LeaderTable(cores: environment.cores, now: { environment.clock.now }, replaced: logFailover),
            nodes: nodes, sync: sync, voters: peerVoters, peerClient: peerClient, peers: peers, release: configuration.release,
            problems: problems, servesRegistry: configuration.servesRegistry)
        router = Router(features: features)
        budget = NodeBudget(
            bytesMax: configuration.limits.connections.nodeRequestBytesInFlightMax,
            responseBytesMax: configuration.limits.connections.nodeAnswerBytesMax, cores: environment.cores)
        let history = try NodeHistory(identity.voter, configuration, environment: environment, hasPeers: !(peers is NoPeers))
        self.history = history
        gate = PeerGate(history.ledger.current)
        restores = RestoreDetector(restoredAt: restoredAt, history: history, environment: environment)
        metadataCheckpoint = try history.readCheckpoint { () throws(ImageCheckpointError) in
            try MetadataCheckpoint.read(from: environment.disk, directory: MetadataMachine.directory)
        }
        if let objection = metadataCheckpoint?.image.objection(to: configuration.id, knowing: configuration.features) {
            throw .featureLevel(objection)
        }
        if let image = metadataCheckpoint?.image { gateway.metadata.publish(image) }
        let client = JournalListener(inboxes: replicationInboxes, environment: environment)
        var refusal: StartError?
        let hasCheckpoint = metadataCheckpoint != nil
        do throws(JournalError) {
            let opened = try Journal.open(
                disk: environment.disk, lane: environment.journalLane, limits: configuration.limits.journal, random: random.fork(),
                clock: environment.clock, client: client
            ) { end in
                do throws(StartError) { try history.review(end, hasCheckpoint: hasCheckpoint, restoredAt: restoredAt) } catch {
                    refusal = error
                }
                return refusal == nil
            }
            try history.loadSalvagedEntries()
            journal = opened.journal
            hadEarlierLife = metadataCheckpoint != nil || !opened.groups.isEmpty || history.isRecovering
            recovered = RecoveredGroups(opened.groups)
        } catch {
            throw refusal ?? .journal(error)
        }
        if let refusal { throw refusal }
        history.ledger.saveOrWarn()
        restores.start()
        // Before the late clock stamps anything.
        if environment.clock.hasGoneBack { clockFile?.save() }
        shares.manifestReserve.restock(in: environment)
    }

    /// Creates a core and opens its partitions. Call it once for each core, on that core. The calls may run concurrently.
    package func makeCore(_ index: Int) throws(StartError) -> NodeCore {
        let core = try NodeCore(index, of: self)
        progress.withLock { $0.coresOpened += 1 }
        return core
    }

    /// The number of the last synced write of the journal.
    package var durableFlush: UInt64 { journal.statistics.durableFlush }

    /// Whether this node has seen the metadata up to its own registration.
    var isRegistered: Bool { progress.withLock { $0.isRegistered } }

    /// Whether the metadata has caught up since the node started. Later changes are new, not replayed history.
    var hasCaughtUp: Bool { progress.withLock { $0.hasCaughtUp } }

    /// Whether the first user is still to be created. Once the cluster has had a user, deleting it does not bring the first user back.
    var awaitsFirstUser: Bool {
        guard !configuration.firstUsers.isEmpty else { return false }
        let image = gateway.metadata.current
        let hasUser = !image.users.isEmpty || image.security.hasHadUsers
        return progress.withLock { progress in
            if hasUser { progress.hasSeenUser = true }
            return !progress.hasSeenUser
        }
    }

    func hasSupportedLevel(_ image: MetadataImage) -> Bool { image.featureLevel >= configuration.features.lowerBound }

    /// Whether the node has data, and its metadata's checkpoint is below the levels at which it serves.
    package var startsBelowItsLevels: Bool { hadEarlierLife && !hasSupportedLevel(metadataCheckpoint?.image ?? MetadataImage()) }

    func noteCaughtUp() {
        guard hasSupportedLevel(gateway.metadata.current) else { return }
        let isNew = progress.withLock { progress in
            defer { progress.hasCaughtUp = true }
            return !progress.hasCaughtUp
        }
        if isNew, gate.isEnabled { releaseSoleVoters() }
        if isNew { for inbox in inboxes { inbox.post { $0.openPostponed() } } }
    }

    /// The cluster's initial voters: the first members of the metadata group and of the coordinator shards.
    var founders: [VoterID] { configuration.firstVoters ?? [identity.voter] }

    /// This node's registration, with the addresses that it was started with.
    var record: NodeRecord {
        NodeRecord(
            id: configuration.id, directory: identity.voter.directory, rack: configuration.rack, endpoints: configuration.endpoints,
            features: configuration.features)
    }

    /// The commands that bring this node's registration up to date.
    func registration(in image: MetadataImage) -> [MetadataCommand] {
        let window = configuration.limits.metadata.rollbackWindow
        return image.rollbackWindow(for: record, of: window, at: environment.clock.wallTime) + record.registration(in: image)
    }

    /// Records a peer's voter id. A peer with a new data directory needs the metadata before it can register that id there.
    package func introduced(_ peer: VoterID) {
        let before = peerVoters.update(peer)
        // The peer has a new data directory, so it is a new voter. Forget the old voter's leaderships, or those groups never elect.
        guard let before, before != peer else { return }
        gateway.leaders.forgetLed(by: peer.node)
        disconnected(from: peer.node)
    }

    /// The voter ids of the live peers that have introduced themselves.
    var acquaintances: [VoterID] { nodes.living.compactMap { peerVoters[$0] } }

    func noteRegistered() { progress.withLock { $0.isRegistered = true } }

    /// Whether any core has entries that it cannot write.
    var waitsForSpace: Bool { progress.withLock { !$0.coresWithoutSpace.isEmpty } }

    func note(waitsForSpace: Bool, on core: Int) {
        progress.withLock { progress in
            if waitsForSpace { progress.coresWithoutSpace.insert(core) } else { progress.coresWithoutSpace.remove(core) }
        }
    }

    /// Whether to accept clients: all cores run, a majority has confirmed the metadata, and every local Raft group has a leader.
    package var isReady: Bool { obstacle() == nil }

    /// Why the node cannot accept clients yet; nil if it can.
    ///
    /// On a full disk, leaders are not required: some partitions cannot elect one until a client has deleted data.
    /// - Parameter needsLeaders: whether leaderless Raft groups are an obstacle. A host that has waited long enough passes false.
    /// - Parameter isServing: the node has been ready before. Elections are then no obstacle, and only outages are.
    package func obstacle(needsLeaders: Bool = true, isServing: Bool = false) -> String? {
        let (isOpen, isRegistered, isFull) = progress.withLock {
            ($0.coresOpened == environment.cores.coreCount, $0.isRegistered, !$0.coresWithoutSpace.isEmpty)
        }
        guard isOpen else { return "the data on disk is being loaded" }
        let image = gateway.metadata.current
        if let shortfall = gateway.securityShortfall { return shortfall.refusal }
        // The metadata may be much older than what this node has already served.
        if !hasCaughtUp, history.loss == .proven || history.isRecovering && !isRegistered {
            let problem = problems.all.first { $0.kind == .lostHistory }.map { "\($0.text): \($0.remedy)" }
            return gateway.recovery.lostMajority?.text ?? problem ?? "this node has lost data, and is catching up"
        }
        if !hasSupportedLevel(image), hadEarlierLife, gateway.recovery.lostMajority == nil { return levelObstacle(image) }
        guard isRegistered, hasSupportedLevel(image), image.shards != nil, image.nodes[configuration.id] == record.advertised(in: image)
        else {
            if let lost = gateway.recovery.lostMajority { return lost.text }
            if image.wasRemoved(configuration.id) {
                return "this node was removed from the cluster; to add it back, run `martlet cluster add-node \(configuration.id)`"
            }
            return "this node is not registered in the cluster yet: that needs a majority of the metadata quorum"
        }
        // The others may have deleted records or revoked access since this node stopped. Refused connections do not prove that they are
        // down, because a firewall refuses them in the same way.
        guard hasCaughtUp else { return gateway.recovery.lostMajority?.text ?? majorityObstacle }
        // Clients treat a failed authentication as fatal.
        if awaitsFirstUser { return "the first user has not been created yet: that needs a majority of the metadata quorum" }
        if awaitsClocks.load(ordering: .acquiring) { return "this node has not compared its clock with those of the other nodes yet" }
        // Its other listeners work, so such a node starts. But a rolling restart must not go on to the next one.
        let keyProblems = isServing ? environment.jobs.overdue(in: .tokenKeys).compactMap(\.ownProblem) : []
        if let missing = keyProblems.first(where: { $0.kind == .tokenKeysMissing }) { return missing.text }
        if isFull || !needsLeaders { return nil }
        if !isServing, !hadEarlierLife, isBootstrapping(image) { return "the new cluster is enabling its features" }
        // An offline replica waits for the operator, and must not keep the others out of service.
        let offline = journal.offlineGroups
        let groups = image.groups(on: configuration.id).filter { !offline.contains($0) }
        var open = zip(groups, gateway.leaders.leaders(of: groups)).filter { $1 == nil }.map(\.0)
        if isServing, !open.isEmpty { open = gateway.liveCluster.unavailable(Set(open), in: image) }
        return open.min().map { "\(open.count) Raft groups have no leader, including Raft group \($0)" }
    }

    /// The obstacle of an intact node that has restarted, and only waits for a majority.
    package var majorityObstacle: String {
        let presence = nodes.presence(seenBy: configuration.id)
        let missing = gateway.metadata.current.nodes.keys.filter { !presence.isHere($0) }.sorted().map { "\($0)" }
        let reason = "this node has not reached a majority of the metadata quorum since it started, so its data may be outdated"
        if missing.isEmpty { return reason }
        return "\(reason). It cannot reach \(missing.count == 1 ? "node" : "nodes") \(missing.joined(separator: ", "))"
    }

    private func levelObstacle(_ image: MetadataImage) -> String {
        "this node's metadata has feature level \(image.featureLevel), and it serves nothing until a majority of the metadata quorum has "
            + "level \(configuration.features.lowerBound). Start the other nodes. If they run a release before 0.8.0 or hold the level, "
            + "\(FeatureLevel.waysFromOlderReleases) [feature_level_unsupported]"
    }

    /// Whether the running nodes have yet to register, raise the feature level or create the transaction shards.
    private func isBootstrapping(_ image: MetadataImage) -> Bool {
        let awaitsNode = nodes.living.contains { image.nodes[$0]?.isPlaceholder ?? false }
        return awaitsNode || image.dueFeatureLevel(at: nil) != nil || image.transactionShards == nil && image.nextTransactionShards != nil
    }

    /// Closes all inboxes and drops their jobs, for hosts whose process outlives the node. A queued job would keep its caller in memory.
    package func close() {
        for inbox in replicationInboxes { inbox.close() }
        for inbox in inboxes { inbox.close() }
        for inbox in gateway.inboxes { inbox.close() }
    }

    /// Checkpoints all Raft groups, so that the next start replays nothing. `done` is called on a worker thread.
    /// - Parameter deadline: partitions that have not begun by then are left to the journal.
    package func checkpointAll(until deadline: Instant = .distantFuture, _ done: @escaping @Sendable () -> Void) {
        let counter = Counter(open: replicationInboxes.count + 1, done: done)
        environment.backgroundLane.run { [history, restores, deletedTopics, clockFile, environment] in
            history.ledger.saveOrWarn()
            restores.renewFingerprint()
            clockFile?.save()
            deletedTopics.save(environment)
            counter.count()
        }
        for inbox in replicationInboxes {
            inbox.post { core in core.checkpointAll(until: deadline) { counter.count() } }
        }
    }
}

/// A countdown latch: it calls `done` when the count reaches zero.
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
    /// The Raft groups that have a replica on a node, except the metadata group.
    func groups(on node: NodeID) -> [RaftGroupID] {
        coordinators.flatMap { $0.replicas.contains(node) ? $0.groups : [] }
            + topics.values.flatMap { topic in topic.partitions.filter { $0.replicas.contains(node) }.map(\.group) }
    }
}
