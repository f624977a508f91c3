import ClusterMetadata
package import Environment
package import Gateway
package import Replication
package import Storage

/// One core of a node: its Raft groups, its partitions, its connections, and the services that work on them. Confined to its core.
package final class NodeCore: CoreBody {
    package let context: CoreContext
    private let services: CoreServiceList
    private let opener: ReplicaOpener
    private let replicationStep: ReplicationStep

    // The services that are also called outside their turn, for example by jobs from the core's inbox.
    let partitions: PartitionHost
    let coordinators: CoordinatorHost
    let leftovers: LeftoverCleaner
    let selfRepair: SelfRepair
    /// Nil except on the home core.
    let diskWatch: DiskWatch?
    let secondCluster: SecondClusterWatch?
    let historyExchange: HistoryExchange?
    let brokenLinks: BrokenLinkWatch?
    let clockWatch: ClockWatch?
    let historyRepair: HistoryRepair
    let salvageCollector: SalvageCollector
    let steering: ReplicaSteering
    let loneVoters: LoneVoterWatch
    let featureServices = FeatureServices()

    package var index: Int { context.index }
    package var replication: ReplicationCore { context.replication }
    package var gateway: GatewayCore { context.gateway }
    package var engine: EmbeddedEngine { context.engine }
    package var selfRepairCounts: SelfRepairCounts { selfRepair.counts }

    /// A feature's service, for a job from the core's inbox. The feature must have created it on this core.
    package func service<Service: CoreService>(_ type: Service.Type) -> Service { featureServices.service(type) }

    package func memberReport(of group: RaftGroupID) -> MemberReport? { opener.memberReport(of: group) }

    /// For a node that stops: whether a peer has yet to report how far its journal is durable.
    package func awaitsLastReports() -> Bool { historyExchange?.awaitsLastReports() ?? false }

    init(_ index: Int, of node: Node) throws(StartError) {
        let now = node.environment.clock.now
        let context = CoreContext(index, of: node)
        let isHome = context.isHome
        self.context = context

        opener = ReplicaOpener(context, history: node.history, unopened: node.recovered)
        replicationStep = ReplicationStep(context.replication, peers: node.peers)
        let features = context.partitionFeatures
        leftovers = LeftoverCleaner(context, history: node.history, leaders: node.gateway.leaders, unopened: node.recovered, at: now)
        salvageCollector = SalvageCollector(context, node: node)
        let addresses = isHome ? PeerAddressUpdater(node) : nil
        let metadata = addresses.map { [opener, featureServices] in
            MetadataHost(context, node: node, opener: opener, featureServices: featureServices, addresses: $0)
        }
        let connectionLimits = isHome ? ConnectionLimitUpdater(context, registry: node.gateway.connections) : nil
        let heartbeats = isHome ? PeerHeartbeats(context, node: node) : nil
        historyExchange = heartbeats.map { HistoryExchange(context, node: node, heartbeats: $0) }
        brokenLinks = heartbeats.map { BrokenLinkWatch(context, node: node, heartbeats: $0) }
        clockWatch = heartbeats.flatMap { ClockWatch(context, node: node, heartbeats: $0) }
        secondCluster = isHome ? SecondClusterWatch(node) : nil
        historyRepair = HistoryRepair(context, node: node, leftovers: leftovers)
        diskWatch = isHome ? DiskWatch(context, node: node) : nil
        selfRepair = SelfRepair(context, link: RepairLink(node, core: index), unopened: node.recovered, at: now)
        let fullDisk = FullDiskReporter(context) { node.note(waitsForSpace: $0, on: index) }
        coordinators = CoordinatorHost(context, node: node, opener: opener)
        let offline = OfflineReplicas(context, journal: node.journal, unopened: node.recovered)
        partitions = PartitionHost(
            context, history: node.history, opener: opener, features: features, selfRepair: selfRepair, offline: offline,
            leftovers: leftovers, featureServices: featureServices)
        steering = ReplicaSteering(
            context, partitions: partitions, movedReplicas: MovedReplicaRemover(context, leftovers: leftovers),
            laggingReplicas: LaggingReplicaAnnouncer(node.sync), at: now)
        loneVoters = LoneVoterWatch(context, partitions: partitions)

        // Turns and metadata changes reach the services in this order.
        services = CoreServiceList([
            // Before replication, which then handles their proposals and checkpoints in the same turn.
            addresses,
            isHome ? SecurityLog(node) : nil,
            LeaderRankUpdater(context),
            ThrottleUpdater(context, throttled: node.shares.throttled),
            partitions,
            isHome ? MetadataCheckpointer(context.replication) : nil,
            isHome ? JournalEraser(node, at: now) : nil,
            SegmentEraser(context, at: now),
            diskWatch,
            coordinators,
            connectionLimits,
            TopicConfigUpdater(context, features: features),
            loneVoters,

            replicationStep,

            // After replication, so that they see the entries and the elections of this turn.
            metadata,
            heartbeats,
            brokenLinks,
            historyExchange,
            historyRepair,
            offline,
            heartbeats.map { NodeRegistration(context, node: node, heartbeats: $0) },
            heartbeats.map {
                PresenceWatch(
                    context, nodes: node.nodes, leaders: node.gateway.leaders, health: node.gateway.health, gateways: node.gateway.inboxes,
                    heartbeats: $0)
            },
            clockWatch,
            isHome ? ControllerTimerStep(context.gateway) : nil,
            steering,
            isHome ? ConditionWatch(context) : nil,
            isHome ? Balancer(context) : nil,
            addresses.map { JoinGuide(context, addresses: $0) },

            ResponseStep(context.gateway),

            // Background work comes last, so that it does not delay the responses.
            BackgroundServices(
                window: node.configuration.backgroundWindow,
                [
                    leftovers,
                    LogRetention(context, health: node.gateway.health, featureServices: featureServices, at: now),
                    LogCompactor(context, featureServices: featureServices, at: now),
                    selfRepair,
                    try DamageLedger(context, opener: opener, repairs: selfRepair.segments, disputes: selfRepair.disputes),
                    featureServices.start(node.features, on: context),
                    MemoryReporter(context, memory: node.gateway.health.memory, budget: node.budget, peers: node.peers),
                    isHome ? node.clockFile.map { ClockRecorder(context, file: $0, at: now) } : nil,
                    isHome ? FirstUserLog(node) : nil,
                    secondCluster,
                    HealthWatch(context, health: node.gateway.health.cores),
                    isHome ? OverdueJobLog(context.environment) : nil,
                    StallReporter(context),
                    CatchUpReporter(context),
                    fullDisk,
                ]),
        ])

        try metadata?.open()
        let image = node.metadataCheckpoint?.image ?? MetadataImage()
        adoptLevel(of: image)
        connectionLimits?.applyLimits(of: image)
        try coordinators.openShards(of: image)
        try partitions.openAll(of: image)
        if isHome { node.peers.agreed(featureLevel: image.featureLevel) }
        for observer in featureServices.observers { observer.coreOpened(image) }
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
        if delta.nodesChanged { adoptLevel(of: image) }
        services.metadataChanged(delta, image)
        // After the services, which have dropped the deleted partitions and postponed the new ones.
        if opener.awaitsLevel, context.hasSupportedLevel(image) {
            opener.stopAwaitingLevel()
            openPostponed(of: image)
        }
    }

    private func adoptLevel(of image: MetadataImage) { replication.featureLevel = max(image.featureLevel, FeatureLevel.known.lowerBound) }

    /// Opens the replicas that waited for the metadata to catch up.
    func openPostponed() {
        opener.stopPostponing()
        openPostponed(of: gateway.metadata)
        opener.forgetPostponed()
    }

    private func openPostponed(of image: MetadataImage) {
        guard opener.hasPostponed else { return }
        do throws(StartError) {
            try coordinators.openShards(of: image)
        } catch {
            context.environment.crash("coordinator shards: \(error)")
        }
        partitions.openPostponed(of: image)
    }
}
