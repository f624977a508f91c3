import ClusterMetadata
public import Environment
public import Gateway
import GroupCoordinator
import KafkaProtocol
import Raft
public import Replication
public import Storage

/// One core of a node: its Raft groups, its partitions, its connections. Confined to its core.
public final class NodeCore: CoreBody {
    public let index: Int
    let node: Node
    public let replication: ReplicationCore
    public let gateway: GatewayCore
    public let engine = EmbeddedEngine()
    let selfRepair: SelfRepair
    var hasLookedForLeftovers = false
    private var hasNotedFullDisk = false
    var upkeep: UpkeepSchedule
    var cleaning: CleaningSchedule
    var archiving = ArchivingSchedule()
    var offsetCopying = OffsetCopying()
    var publishing = PublishingSchedule()
    private var nextMemoryNote = Instant.origin
    private var tailShare = 0
    let rebalances: RebalanceMeter
    var watch = PeerWatch()
    /// Only the home core has these two.
    var diskWatch: DiskWatch?
    private var journalEraser: JournalEraser?
    private let segmentEraser: SegmentEraser
    var majorities = MajorityWatch()
    var departures = DepartureCheck()
    var absences: AbsenceWatch
    var nextSteering: Instant
    /// The ``ReplicationCore/presenceVersion`` that groups were steered for.
    var steeredPresence = 0
    var syncNews = LaggingReplicaAnnouncer()
    private var healthWatch = HealthWatch()
    private var securityLog: SecurityLog
    /// The node is about to stop, and leads nothing any more if it can.
    var isResigning = false
    /// The controller has been asked to know this node as it is.
    var isRegistering = false
    /// Partitions that are to come here, and whether what an earlier replica has left is gone.
    var emptied: [RaftGroupID: Bool] = [:]
    /// Groups that are opened when the metadata has caught up, and whether they are to come as newcomers.
    var postponed: [RaftGroupID: Bool] = [:]
    var hasToldOfRemoval = false

    init(_ index: Int, of node: Node) throws(StartError) {
        self.index = index
        self.node = node
        securityLog = SecurityLog(node.metadataCheckpoint?.image)
        rebalances = RebalanceMeter { [environment = node.environment] in environment.log(.info, $0) }
        upkeep = UpkeepSchedule(retentionInterval: node.configuration.limits.recordLog.retentionInterval, at: node.environment.clock.now)
        nextSteering = node.environment.clock.now
        cleaning = CleaningSchedule(next: nextSteering)
        let limits = node.configuration.limits.metadata
        absences = AbsenceWatch(patience: limits.absenceMax, silencePatience: limits.silenceMax)
        replication = ReplicationCore(
            index: index, voter: node.identity.voter, environment: node.environment, inbox: node.replicationInboxes[index],
            journal: node.journal, peers: node.peers, leaders: node.gateway.leaders, nodes: node.nodes, limits: node.configuration.limits,
            mutant: node.configuration.mutant)
        selfRepair = SelfRepair(node, core: index, replication: replication)
        gateway = GatewayCore(index: index, shared: node.gateway, engine: engine, budget: node.budget, router: .allAPIs)
        segmentEraser = SegmentEraser(node, replication, engine, at: nextSteering)
        if isHome { (diskWatch, journalEraser) = (DiskWatch(node), JournalEraser(node, at: nextSteering)) }
        if index == GatewayShared.owner(of: .metadata, cores: node.environment.cores.coreCount) {
            try openMetadata()
        }
        let image = node.metadataCheckpoint?.image ?? MetadataImage()
        replication.featureLevel = image.featureLevel
        limitConnections(image)
        try openShards(of: image)
        try openPartitions(of: image)
        shareTail()
        engine.cold.bytesMax = node.configuration.limits.archive.copiesBytesMax / Int64(node.environment.cores.coreCount)
        if isHome { node.peers.agreed(featureLevel: image.featureLevel) }
    }

    public func turn(at now: Instant) -> Instant? {
        replication.turnBegins()
        node.inboxes[index].drain(for: self)
        gateway.beginTurn(at: now)
        let erasureNext = Instant.earliest(journalEraser?.look(at: now), segmentEraser.look(at: now))
        let diskNext = Instant.earliest(erasureNext, diskWatch?.look(featureLevel: replication.featureLevel, at: now))
        let coordinatorsNext = Instant.earliest(gateway.coordinators.timePassed(at: now), gateway.transactions.timePassed(at: now))
        let replicationNext = Instant.earliest(replication.turn(at: now), checkpointAccessChanges(at: now))
        let peersNext = Instant.earliest(meetPeers(at: now), steerGroups(at: now))
        let gatewayNext = gateway.endTurn(at: now)
        keepUp(at: now)
        cleanLogs(at: now)
        let repairNext = selfRepair.turn(of: self, at: now)
        let archivingNext = Instant.earliest(Instant.earliest(archiveLogs(at: now), copyOffsets(at: now)), publishLogs(at: now))
        noteMemory(at: now)
        if isHome { securityLog.lookAtFirstUser(of: node) }
        healthWatch.look(at: now, replication, gateway)
        if replication.waitsForSpace != hasNotedFullDisk {
            hasNotedFullDisk.toggle()
            node.note(waitsForSpace: hasNotedFullDisk, on: index)
        }
        return Instant.earliest(
            Instant.earliest(Instant.earliest(diskNext, repairNext), Instant.earliest(coordinatorsNext, replicationNext)),
            Instant.earliest(
                peersNext,
                Instant.earliest(
                    Instant.earliest(gatewayNext, archivingNext), cleaning.isBusy ? upkeep.next : min(upkeep.next, cleaning.next))))
    }

    /// Tells what this core keeps of records in memory, once a second while it has turns.
    private func noteMemory(at now: Instant) {
        guard now >= nextMemoryNote else { return }
        nextMemoryNote = now + .seconds(1)
        var bytes: [RecordMemory.Kind: Int] = [
            .entries: replication.entryMemory.bytes, .answers: gateway.connections.answerBytes, .tails: engine.tailByteCount,
        ]
        if isHome {
            bytes[.requests] = node.budget.bytesUsed
            bytes[.peers] = node.peers.bytesQueued
        }
        node.gateway.memory.note(bytes, ofCore: index)
    }

    /// Divides what the node may keep of the newest records among this core's partitions.
    func shareTail() {
        let limits = node.configuration.limits.recordLog
        let share = limits.nodeTailBytesMax / node.environment.cores.coreCount / max(1, engine.count)
        guard share != tailShare else { return }
        tailShare = share
        for partition in engine.all { partition.limitTail(to: min(limits.tailBytesMax, share)) }
    }

    // MARK: - Metadata

    /// The metadata changed: partitions that this core owns come, go, or have other settings.
    func apply(_ delta: MetadataDelta, _ image: MetadataImage, at now: Instant) {
        if delta.nodesChanged {
            replication.featureLevel = image.featureLevel
            nextSteering = now
            if isHome { learnAddresses(image) }
        }
        if isHome, delta.nodesChanged || delta.brokersConfigured { securityLog.look(at: image, on: node) }
        for group in delta.removed where owns(group) {
            discardArchive(of: group)
            engine.remove(group)
            guard replication.replica(group) != nil else {
                // Made and deleted before it was ever opened here; the journal may have it from an earlier life.
                discard(group)
                continue
            }
            replication.remove(group, at: now)
        }
        // Also what shall stand elsewhere by now: the news may tell in one piece that a partition was made and that it moved.
        for moved in delta.moved where owns(moved.record.group) && isHere(moved.record.group, moved.record.replicas) {
            open(moved.record, of: moved.name, image)
        }
        for created in delta.created where owns(created.record.group) && isHere(created.record.group, created.record.replicas) {
            open(created.record, of: created.name, image)
        }
        shareTail()
        applyToCoordinators(delta, image)
        if delta.brokersConfigured { limitConnections(image) }
        guard delta.brokersConfigured || !delta.topicsConfigured.isEmpty else { return }
        for topic in image.topics.values where delta.brokersConfigured || delta.topicsConfigured.contains(topic.id) {
            var settings = partitionSettings(topic, image)
            if settings.archive != nil { archiving.isNeeded = true }
            if settings.published != nil { publishing.isNeeded = true }
            for (index, partition) in topic.partitions.enumerated() {
                settings.place.partition = Int32(index)
                engine.partition(partition.group)?.configure(settings)
            }
        }
    }

    /// What the cluster's settings say now of the connections that this node takes.
    private func limitConnections(_ image: MetadataImage) {
        guard isHome else { return }
        var limits = node.configuration.limits
        limits.adopt { image.setBrokerValue($0, node: node.configuration.id, staticConfigs: node.configuration.settings) }
        node.gateway.connections.adopt(limits.connections)
    }

    /// - Parameter isNewcomer: see ``openPartition(_:of:_:isNewcomer:)``.
    func open(_ partition: PartitionRecord, of topic: String, _ image: MetadataImage, isNewcomer: Bool = false) {
        // It is back before its files were gone: ``openMissing(_:of:_:)`` has it later.
        guard !replication.leaving.contains(partition.group) else { return }
        do throws(StartError) {
            try openPartition(partition, of: topic, image, isNewcomer: isNewcomer)
        } catch {
            node.environment.crash("a partition of \(topic), Raft group \(partition.group): \(error)")
        }
    }

    public var selfRepairCounts: SelfRepairCounts { selfRepair.counts }

    func owns(_ group: RaftGroupID) -> Bool { node.gateway.owner(of: group) == index }
}
