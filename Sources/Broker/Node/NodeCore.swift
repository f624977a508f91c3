import ClusterMetadata
package import Environment
package import Gateway
package import Mirror
import MirrorLinks
package import Replication
package import Storage
import TieredStorage

/// One core of a node: its Raft groups, its partitions, its connections, and the services that work on them. Confined to its core.
package final class NodeCore: CoreBody {
    let context: CoreContext
    private let services: CoreServiceList
    private let opener: ReplicaOpener
    private let replicationStep: ReplicationStep

    // The services that are also called outside their turn, for example by jobs from the core's inbox.
    let partitions: PartitionHost
    let coordinators: CoordinatorHost
    let leftovers: LeftoverCleaner
    let publisher: TopicPublisher
    let selfRepair: SelfRepair
    let recoverySteps: RecoverySteps
    /// Nil except on the home core.
    let diskWatch: DiskWatch?
    let secondCluster: SecondClusterWatch?
    let historyExchange: HistoryExchange?
    let historyRepair: HistoryRepair
    let clusterEpoch: ClusterEpoch
    let archiveFlushes: ArchiveFlushes
    let steering: ReplicaSteering
    /// Nil until the node uses the schema registry, and on all cores but the home core. It runs on timers, and needs no turn.
    private(set) var registry: RegistryHost?
    /// Nil until the cluster has a mirrored topic. It runs on timers too.
    package private(set) var mirrors: MirrorHost?
    private let mirrorRates: MirrorRates
    /// Nil until the cluster has a link, and on all cores but the home core.
    private var links: LinkHost?

    package var index: Int { context.index }
    package var replication: ReplicationCore { context.replication }
    package var gateway: GatewayCore { context.gateway }
    package var engine: EmbeddedEngine { context.engine }
    package var selfRepairCounts: SelfRepairCounts { selfRepair.counts }

    package func memberReport(of group: RaftGroupID) -> MemberReport? { opener.memberReport(of: group) }

    /// For a node that stops: whether a peer has yet to report how far its journal is durable.
    package func awaitsLastReports() -> Bool { historyExchange?.awaitsLastReports() ?? false }

    init(_ index: Int, of node: Node) throws(StartError) {
        let now = node.environment.clock.now
        let context = CoreContext(index, of: node)
        let isHome = context.isHome
        self.context = context
        mirrorRates = node.mirrorRates

        opener = ReplicaOpener(context, history: node.history, unopened: node.recovered)
        replicationStep = ReplicationStep(context.replication, peers: node.peers)
        let features = PartitionFeatures()
        leftovers = LeftoverCleaner(context, leaders: node.gateway.leaders, unopened: node.recovered, at: now)
        let archiveStatus = node.gateway.archive
        let store = node.gateway.archive.store
        clusterEpoch = ClusterEpoch(node)
        archiveFlushes = archiveStatus.flushes
        let archive = ArchiveUploader(context, status: archiveStatus, features: features)
        let homeStore = isHome ? store : nil
        let metadata = isHome ? MetadataHost(context, node: node, opener: opener) : nil
        let connectionLimits = isHome ? ConnectionLimitUpdater(context, registry: node.gateway.connections) : nil
        let heartbeats = isHome ? PeerHeartbeats(context, node: node) : nil
        historyExchange = heartbeats.map { HistoryExchange(context, node: node, heartbeats: $0) }
        secondCluster = isHome ? SecondClusterWatch(node) : nil
        historyRepair = HistoryRepair(context, node: node, leftovers: leftovers)
        diskWatch = isHome ? DiskWatch(context, node: node) : nil
        selfRepair = SelfRepair(context, link: RepairLink(node, core: index), unopened: node.recovered, at: now)
        publisher = TopicPublisher(context, features: features)
        let fullDisk = FullDiskReporter(context) { node.note(waitsForSpace: $0, on: index) }
        recoverySteps = RecoverySteps(context)
        coordinators = CoordinatorHost(context, node: node, opener: opener)
        partitions = PartitionHost(
            context, history: node.history, opener: opener, features: features, selfRepair: selfRepair, leftovers: leftovers,
            archive: archive)
        steering = ReplicaSteering(
            context, partitions: partitions, movedReplicas: MovedReplicaRemover(context, leftovers: leftovers),
            laggingReplicas: LaggingReplicaAnnouncer(node.sync), at: now)

        // Turns and metadata changes reach the services in this order.
        services = CoreServiceList([
            // Before replication, which then handles their proposals and checkpoints in the same turn.
            isHome ? PeerAddressUpdater(node) : nil,
            isHome ? SecurityLog(node) : nil,
            LeaderRankUpdater(context),
            ThrottleUpdater(context, throttled: node.throttled),
            partitions,
            isHome ? MetadataCheckpointer(context.replication) : nil,
            isHome ? JournalEraser(node, at: now) : nil,
            SegmentEraser(context, at: now),
            diskWatch,
            coordinators,
            connectionLimits,
            TopicConfigUpdater(context, features: features),

            replicationStep,

            // After replication, so that they see the entries and the elections of this turn.
            metadata,
            heartbeats,
            historyExchange,
            historyRepair,
            heartbeats.map { NodeRegistration(context, node: node, heartbeats: $0) },
            heartbeats.map {
                PresenceWatch(
                    context, nodes: node.nodes, leaders: node.gateway.leaders, health: node.gateway.health, gateways: node.gateway.inboxes,
                    heartbeats: $0)
            },
            isHome ? ControllerTimerStep(context.gateway) : nil,
            steering,

            ResponseStep(context.gateway),

            // Background work comes last, so that it does not delay the responses.
            BackgroundServices(
                window: node.configuration.backgroundWindow,
                [
                    leftovers,
                    LogRetention(context, archive: archiveStatus, health: node.gateway.health, features: features, at: now),
                    LogCompactor(context, troubles: node.gateway.health.compaction, features: features, at: now),
                    selfRepair,
                    try DamageLedger(context, repairs: selfRepair.segments, disputes: selfRepair.disputes),
                    homeStore.map { ArchiveOwnerWatch(context, status: archiveStatus, health: node.gateway.health, store: $0) },
                    homeStore.map { ArchiveMarker(context, status: archiveStatus, store: $0) },
                    homeStore.map { OwnerHeartbeatWriter(context, status: archiveStatus, store: $0) },
                    isHome ? RestoreWatch(context) : nil,
                    homeStore.map { ClusterArchiver(context, status: archiveStatus, store: $0) },
                    archive,
                    store.map { OffsetExporter(context, status: archiveStatus, store: $0) },
                    publisher,
                    context.configuration.publisher.map { CommitPublisher(context, publisher: $0) },
                    recoverySteps,
                    isHome ? RecoveryPointTaker(context, status: archiveStatus) : nil,
                    ArchiveAuditor(context, status: archiveStatus, features: features),
                    MemoryReporter(context, memory: node.gateway.health.memory, budget: node.budget, peers: node.peers),
                    isHome ? FirstUserLog(node) : nil,
                    secondCluster,
                    HealthWatch(context, health: node.gateway.health.cores),
                    StallReporter(context),
                    fullDisk,
                ]),
        ])

        engine.observeMirrorRoles { [unowned self] in startMirrors().roleChanged($0) }
        try metadata?.open()
        let image = node.metadataCheckpoint?.image ?? MetadataImage()
        replication.featureLevel = image.featureLevel
        connectionLimits?.applyLimits(of: image)
        try coordinators.openShards(of: image)
        try partitions.openAll(of: image)
        engine.cold.limit(to: node.configuration.limits.archive, sharedBy: node.environment.cores.coreCount)
        if isHome { node.peers.agreed(featureLevel: image.featureLevel) }
        loadRegistry(of: image)
        if image.mirrors.hasLinks { startLinks()?.metadataChanged() }
    }

    package func turn(at now: Instant) -> Instant? {
        replicationStep.turnBegins()
        context.inbox.drain(for: self)
        gateway.beginTurn(at: now)
        return services.turn(at: now)
    }

    /// Transfers this core's leaderships, because the node is about to stop.
    /// - Returns: the number of Raft groups that still wait for another leader.
    package func resign() -> Int {
        gateway.endMemberRelays()
        return steering.resign()
    }

    /// Passes a committed change of the metadata to the services.
    func apply(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.nodesChanged { replication.featureLevel = image.featureLevel }
        services.metadataChanged(delta, image)
        (delta.topicsMirrored.isEmpty ? mirrors : startMirrors())?.metadataChanged(delta)
        if delta.linksChanged || !delta.topicsMirrored.isEmpty { startLinks()?.metadataChanged() }
        loadRegistry(of: image)
    }

    /// Nil if the node cannot connect to other clusters.
    func startLinks() -> LinkHost? {
        guard links == nil, context.isHome, let connector = context.configuration.sourceConnector else { return links }
        links = LinkHost(gateway, connector: connector, problems: context.problems)
        return links
    }

    private func startMirrors() -> MirrorHost {
        if let mirrors { return mirrors }
        let host = MirrorHost(
            node: context.nodeID, gateway: gateway, engine: engine, connector: context.configuration.sourceConnector, rates: mirrorRates,
            pacing: context.configuration.mirrorPacing, limits: context.limits)
        mirrors = host
        return host
    }

    func startRegistry() -> RegistryHost {
        let host = registry ?? RegistryHost(context)
        registry = host
        return host
    }

    /// Loads the schemas before a client asks, because the registry's leader may be unavailable by then.
    private func loadRegistry(of image: MetadataImage) {
        if context.isHome, gateway.shared.registry.isEnabled, image.topics[RegistryTopic.name] != nil { _ = startRegistry() }
    }

    /// Opens the replicas that waited for the metadata to catch up.
    func openPostponed() {
        guard opener.hasPostponed else { return }
        let image = gateway.metadata
        do throws(StartError) {
            try coordinators.openShards(of: image)
        } catch {
            context.environment.crash("coordinator shards: \(error)")
        }
        partitions.openPostponed(of: image)
        opener.forgetPostponed()
    }
}
