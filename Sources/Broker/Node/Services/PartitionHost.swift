import Algorithms
import ClusterMetadata
import Environment
import Gateway
import Journal
import KafkaProtocol
import NIOCore
import PeerCalls
import Raft
import RecordLog
import Replication
package import Storage

/// Opens the replicas of a core's partitions as the metadata assigns them, and drops those of deleted topics.
final class PartitionHost: CoreService {
    private let context: CoreContext
    private let history: NodeHistory
    private let opener: ReplicaOpener
    private let features: PartitionFeatures
    private let selfRepair: SelfRepair
    private let offline: OfflineReplicas
    private let leftovers: LeftoverCleaner
    private let featureServices: FeatureServices
    private let sections: [any FeatureSection.Type]
    private let openSegments: OpenSegments
    /// The settings of the topic whose partition was opened last. Resolving them takes longer than opening an empty partition.
    private var lastSettings: (topic: KafkaUUID, version: UInt64, settings: PartitionSettings, inSyncRule: InSyncRule)?
    /// The missing partitions whose earlier files have been removed.
    private var cleared: Set<RaftGroupID> = []
    /// This core has been told of the creation of the partitions below this one. The node's metadata may already have more.
    private var nextGroup = RaftGroupID.firstPartition
    private let tails: TailShares
    private var writeDelay: WriteDelaySwitch

    init(
        _ context: CoreContext, history: NodeHistory, opener: ReplicaOpener, features: PartitionFeatures, selfRepair: SelfRepair,
        offline: OfflineReplicas, leftovers: LeftoverCleaner, featureServices: FeatureServices
    ) {
        self.context = context
        self.history = history
        self.opener = opener
        self.features = features
        self.selfRepair = selfRepair
        self.offline = offline
        self.leftovers = leftovers
        self.featureServices = featureServices
        context.engine.futureEpochs.forward = { [peerClient = context.peerClient] epoch, group, leader in
            peerClient.notify(leader, of: FutureEpochReport(group: group, epoch: epoch))
        }
        sections = context.features.compactMap { type(of: $0).partitionSection }
        openSegments = OpenSegments(context.shares.files)
        tails = TailShares(context.limits.recordLog, holders: context.shares.tailHolders)
        writeDelay = WriteDelaySwitch(context.limits, partitions: context.shares.partitions)
        context.engine.register(tails)
    }

    static func directory(of group: RaftGroupID) -> String { "\(Node.partitionsDirectory)/\(group)" }

    /// Removes the files of a partition that is not open. It cannot be opened meanwhile, or the new replica would lose its files.
    static func removeStaleFiles(of group: RaftGroupID, _ context: CoreContext, then: @escaping @Sendable (NodeCore) -> Void = { _ in }) {
        context.replication.leaving.insert(group)
        Partition.removeFiles(directory(of: group), context.environment) { [inbox = context.inbox] in
            inbox.post { core in
                core.replication.leaving.remove(group)
                then(core)
            }
        }
    }

    /// Follows what the other cores have opened and closed.
    func turn(at now: Instant) -> Instant? {
        openSegments.returnBorrowed()
        tails.delaysWrites = writeDelay.isOn(in: context, at: now)
        return tails.turn(at: now)
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        nextGroup = image.nextGroup
        for group in delta.removed where context.owns(group) { drop(group) }
        // Moved partitions come first, because one delta may report both that a partition was created and that it moved.
        for moved in delta.moved where isHere(moved.record) { openOrCrash(moved.record, of: moved.name, image) }
        for created in delta.created where isHere(created.record) { openOrCrash(created.record, of: created.name, image) }
    }

    /// Opens the partitions when the node starts.
    func openAll(of image: MetadataImage) throws(StartError) {
        nextGroup = image.nextGroup
        for name in image.topicNamesInOrder {
            for partition in image.topics[name]?.partitions ?? [] where isHere(partition) { try openPartition(partition, of: name, image) }
        }
    }

    /// Opens the postponed partitions that the up-to-date metadata still assigns to this node.
    func openPostponed(of image: MetadataImage) {
        for name in image.topicNamesInOrder {
            for partition in image.topics[name]?.partitions ?? []
            where opener.isPostponed(partition.group) && isHere(partition) {
                openOrCrash(partition, of: name, image)
            }
        }
    }

    /// Opens a partition whose lost manifest has been replaced.
    func openRepaired(_ partition: PartitionRecord, of topic: String) {
        openOrCrash(partition, of: topic, context.gateway.metadata)
    }

    /// The assignment of a partition that is open on this core. Nil if the metadata no longer has it.
    func record(of group: RaftGroupID, in image: MetadataImage) -> PartitionRecord? {
        guard let (topic, index) = context.engine.partition(group)?.position, let partitions = image.topics[topic]?.partitions,
            partitions.indices.contains(index), partitions[index].group == group
        else { return nil }
        return partitions[index]
    }

    /// Takes the next step to open the partitions that are assigned to this core but are not open.
    /// - Returns: whether there are any.
    func openMissing(of image: MetadataImage) -> Bool {
        var missing: [(record: PartitionRecord, topic: String)] = []
        let own = context.nodeID
        let replication = context.replication
        for topic in image.topics.values {
            for partition in topic.partitions
            where context.owns(partition.group) && replication.replica(partition.group) == nil && partition.replicas.contains(own) {
                missing.append((partition, topic.name))
            }
        }
        // Sorted, so that simulations repeat.
        for (record, topic) in missing.filter({ mayReopen($0.record.group) }).sorted(by: { $0.record.group < $1.record.group }) {
            openMissing(record, of: topic, image)
        }
        return !missing.isEmpty
    }

    /// Another node must lead a missing partition, so that the only copy is never removed. A new partition is left to the change that
    /// creates it: that opens a voter, whereas a reopened replica waits for a leader to add it.
    private func mayReopen(_ group: RaftGroupID) -> Bool {
        guard context.hasCaughtUp, !opener.awaitsMetadata, group < nextGroup,
            !context.replication.leaving.contains(group), context.replication.closedReplicas[group] == nil,
            let leader = context.liveCluster.leader(of: group)
        else { return false }
        return leader.node != context.nodeID
    }

    /// Removes the files of an earlier replica, and then opens the partition. Call it repeatedly until the partition is open.
    ///
    /// Such files remain if the partition was assigned back to this node during their removal, or if the node stopped during it.
    private func openMissing(_ partition: PartitionRecord, of topic: String, _ image: MetadataImage) {
        let group = partition.group
        if cleared.remove(group) != nil {
            openOrCrash(partition, of: topic, image, isNewcomer: true)
        } else {
            Self.removeStaleFiles(of: group, context) { $0.partitions.cleared.insert(group) }
        }
    }

    private func isHere(_ partition: PartitionRecord) -> Bool {
        context.owns(partition.group) && opener.isHere(partition.group, partition.replicas)
    }

    /// Drops the replica of a deleted partition.
    private func drop(_ group: RaftGroupID) {
        context.engine.remove(group)
        // A partition that was never opened may still be in the journal from before the restart.
        guard context.replication.replica(group) != nil else { return leftovers.discard(group) }
        context.replication.remove(group, at: context.environment.clock.now)
    }

    private func openOrCrash(_ partition: PartitionRecord, of topic: String, _ image: MetadataImage, isNewcomer: Bool = false) {
        // The files of the previous replica are still being removed. `openMissing` opens the partition later.
        guard !context.replication.leaving.contains(partition.group) else { return }
        do throws(StartError) {
            try openPartition(partition, of: topic, image, isNewcomer: isNewcomer)
        } catch {
            context.environment.crash("a partition of \(topic), Raft group \(partition.group): \(error)")
        }
    }

    /// - Parameter isNewcomer: the partition already runs on other nodes, and this replica joins it.
    private func openPartition(
        _ record: PartitionRecord, of topic: String, _ image: MetadataImage, isNewcomer: Bool = false
    ) throws(StartError) {
        guard context.engine.partition(record.group) == nil, context.replication.closedReplicas[record.group] == nil else { return }
        guard let topic = image.topics[topic] else { return }
        let group = record.group
        if opener.postpones(group) { return }
        cleared.remove(group)
        let directory = Self.directory(of: group)
        let journaled = opener.unopened.take(group)
        let shared = sharedSettings(of: topic, in: image)
        var settings = shared.settings
        // The Raft groups of a topic are numbered in the order of its partitions, unless a mirror has replaced one.
        let ordered = topic.partitions.partitioningIndex { $0.group >= group }
        let isInOrder = topic.partitions.dropFirst(ordered).first?.group == group
        settings.index = Int32(isInOrder ? ordered : topic.partitions.firstIndex { $0.group == group } ?? ordered)
        settings.adopt(shared.inSyncRule, for: image.partition(topic.name, settings.index) ?? record, in: image)
        guard let (opened, tables) = try openLog(of: record, settings, journaled) else { return }
        var configuration = Configuration(voters: image.firstVoters(of: record))
        var partitionImage = PartitionImage()
        if opened.ownerState.readableBytes > 0 {
            guard let state = Partition.decodeOwnerState(tables.ownerState, sections: sections) else {
                let cause = "the manifest in \(directory) was written by a newer Martlet; upgrade this node"
                return offline.keepClosed(group, with: settings, journaled, cause: cause)
            }
            (configuration, partitionImage) = state
            tables.complete(&partitionImage)
        }
        let partition = Partition(
            group: group, log: opened.log, image: partitionImage, directory: directory, settings: settings, sections: sections,
            environment: context.environment, limits: context.limits)
        let mark = SnapshotMark(
            index: LogIndex(opened.applied.index), term: Term(opened.applied.term), configuration: configuration)
        partition.continueTables(in: tables.file)
        partition.noteOrigin(isFromDisk: opened.applied != .none || !journaled.entries.isEmpty, restoredAt: context.restoredAt)
        context.engine.insert(partition)
        features.include(partition)
        // The move to this node may have been cancelled since `record` was made.
        let comes = !(image.moves[group] ?? self.record(of: group, in: image)?.replicas ?? record.replicas).contains(context.nodeID)
        do throws(StartError) {
            partition.replica = try opener.add(
                group, partition, mark, in: directory, journaled, isNewcomer: isNewcomer || comes,
                firstTerm: featureServices.observers.firstNonNil { $0.firstTerm(of: topic, in: image) }
                    ?? context.deletedTopics.firstTerm(of: topic.name))
        } catch {
            return try close(partition, journaled, after: error)
        }
        selfRepair.segments.watch(partition)
        let first = LeaderChoice(context.replication).firstCandidate(among: record.replicas)
        if first == context.nodeID, !opened.log.isDamaged { partition.replica.campaign() }
    }

    /// - Throws: the error, unless it concerns only this partition.
    private func close(_ partition: Partition, _ journaled: RecoveredGroup, after error: StartError) throws(StartError) {
        context.engine.remove(partition.group)
        switch error {
        case .group(_, let cause): offline.keepClosed(partition.group, with: partition.settings, journaled, cause: cause)
        case .lostHistory(let cause, isAlone: true):
            let remedy = "restore a backup, restart once with --accept-data-loss to continue without those entries, or delete the topic"
            offline.keepClosed(partition.group, with: partition.settings, journaled, cause: cause, remedy: remedy)
        default: throw error
        }
    }

    /// - Returns: nil if the partition stays closed for now.
    /// - Throws: only if the node lacks descriptors or space.
    private func openLog(
        of record: PartitionRecord, _ settings: PartitionSettings, _ journaled: RecoveredGroup
    ) throws(StartError) -> (PartitionLog.Opened, TableFile.Opened)? {
        let group = record.group
        let directory = Self.directory(of: group)
        // The journal may then lack the first records of a live replica, or the removal of a deleted one.
        let hasLostHistory = history.loss(of: group) == .proven
        // Otherwise it always knows a live replica, so any files are those of an earlier one. `openMissing` removes them first.
        let isNew = journaled.isForgotten && !hasLostHistory
        do throws(RecordLogError) {
            let opened = try PartitionLog.open(
                context.environment.disk, directory: directory, configuration: logConfiguration(settings),
                replayableFrom: journaled.released.index.rawValue + 1, referenced: journaled.referenced, toleratesDamage: true)
            guard opened.applied == .none || !isNew else {
                context.environment.log(.info, "\(directory) is left over from an earlier replica of \(settings.topicName)")
                return nil
            }
            let tables = try TableFile.open(opened.ownerState, in: directory, on: context.environment.disk, sections: sections)
            opened.log.openSegments = openSegments
            opened.log.manifestReserve = context.shares.manifestReserve
            if hasLostHistory || !journaled.unreadable.isEmpty { WritePlanner(opened.log).preserveInheritedBytes() }
            return (opened, tables)
        } catch {
            if error.isShortage || error.isManifestLoss, isNew, record.replicas != [context.nodeID] {
                context.environment.log(.warning, "cannot open a new replica of \(settings.topicName) yet: \(error)")
            } else if error.isShortage {
                throw .group(group, error.description)
            } else if error.isManifestLoss {
                selfRepair.lostManifests.add(group, with: settings, journaled, cause: error)
            } else {
                offline.keepClosed(group, with: settings, journaled, cause: error.description)
            }
            return nil
        }
    }

    private func sharedSettings(of topic: TopicRecord, in image: MetadataImage) -> (settings: PartitionSettings, inSyncRule: InSyncRule) {
        if let last = lastSettings, last.topic == topic.id, last.version == image.version { return (last.settings, last.inSyncRule) }
        let settings = PartitionSettings(of: topic, in: image, on: context)
        let inSyncRule = InSyncRule(of: topic, in: image, context.configuration.brokerSettings(in: image))
        lastSettings = (topic.id, image.version, settings, inSyncRule)
        return (settings, inSyncRule)
    }

    private func logConfiguration(_ settings: PartitionSettings) -> LogConfiguration {
        var configuration = LogConfiguration()
        configuration.segmentBytes = settings.segmentBytes
        configuration.segmentTime = settings.segmentTime
        configuration.indexIntervalBytes = settings.indexIntervalBytes
        configuration.limits = context.limits.recordLog
        return configuration
    }
}

/// Whether any partition of a core may use an optional feature. While none does, the feature's service returns from its turn at once.
package final class PartitionFeatures {
    package var usesArchive = false
    package var needingTurns: Set<SectionSlot> = []
    var usesCompaction = false

    func include(_ settings: PartitionSettings) {
        if settings.isArchived { usesArchive = true }
        if settings.compaction != nil { usesCompaction = true }
        for (slot, feature) in settings.features where feature.needsTurns { needingTurns.insert(slot) }
    }

    func include(_ partition: Partition) {
        if partition.usesArchive { usesArchive = true }
        include(partition.settings)
    }
}
