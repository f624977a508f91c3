import ClusterMetadata
import Environment
import Gateway
import Journal
import KafkaProtocol
import PeerCalls
import Raft
import RecordLog
import Replication
import Storage

// How groups come to life: the newest checkpoint, then what the journal has after it.

extension NodeCore {
    func openMetadata() throws(StartError) {
        let checkpoint = node.metadataCheckpoint
        let voters = node.founders
        let mark = checkpoint?.mark ?? .initial(Configuration(voters: voters))
        let machine = MetadataMachine(
            image: checkpoint?.image ?? MetadataImage(), cell: node.gateway.metadata, environment: node.environment,
            mutant: node.configuration.mutant,
            changed: { [unowned self] delta, image in spread(delta, image) },
            roleChange: { [unowned self] role in controllerChanged(role) },
            sendRequest: { [peers = node.peers] node, number, request in
                peers.send(PeerFrame(notes: [.request(number: number, request.encodedValue())]), to: node)
            })
        machine.replica = try add(.metadata, machine, mark, in: MetadataMachine.directory)
        if voters.min()?.node == node.configuration.id { machine.replica.campaign() }
        gateway.controller = machine
        // Where others lead, the log may have no news for a node that comes back. One that is alone registers when it leads.
        if mark.configuration.voters.count > 1, isRegistered(in: machine.image) { node.noteRegistered() }
    }

    private func isRegistered(in image: MetadataImage) -> Bool {
        image.nodes[node.configuration.id]?.directory == node.identity.voter.directory
    }

    /// Tells every core. This one hears it in its next turn too, so that all act alike.
    private func spread(_ delta: MetadataDelta, _ image: MetadataImage) {
        if let objection = image.objection(to: node.configuration.id, knowing: node.configuration.features) {
            return node.environment.crash(objection)
        }
        if isRegistered(in: image) { node.noteRegistered() }
        var news = delta
        // A topic of that name may have been made since, and consumers have committed offsets for it. Coordinators find by themselves what is gone.
        if !node.hasCaughtUp { news.topicsDeleted = [] }
        for inbox in node.inboxes {
            inbox.post { [news] core in core.apply(news, image, at: core.node.environment.clock.now) }
        }
    }

    /// This node began to lead the metadata: it forms a new cluster, and registers itself if it is new or moved.
    private func controllerChanged(_ role: GroupRole) {
        guard case .leader = role, let controller = gateway.controller else { return }
        let configuration = node.configuration
        let record = node.record
        var random = node.environment.random(for: "cluster id")
        let newCluster = KafkaUUID.random(using: &random)
        let node = node
        let founders = node.founders
        controller.perform { image in
            var commands: [MetadataCommand] = []
            if image.clusterID == .zero { commands.append(.formCluster(id: newCluster)) }
            if image.nodes[record.id] != record, !image.wasRemoved(record.id) { commands.append(.registerNode(record)) }
            // The voters of a new cluster are its first nodes; each tells by itself where clients reach it.
            // One that has had a data directory and is not registered was decommissioned.
            for voter in founders where voter.node != record.id && image.directories[voter.node] == nil {
                commands.append(.registerNode(NodeRecord(id: voter.node, directory: voter.directory, rack: nil, endpoints: [])))
            }
            // A new cluster, or one that was formed before there were coordinators.
            if image.shards == nil {
                let count = UInt16(clamping: max(1, configuration.limits.groups.shards))
                commands.append(
                    .placeShards(ShardPlacement(count: min(count, ShardPlacement.countMax), replicas: founders.map(\.node).sorted())))
            }
            // A node that is alone has nobody to wait for.
            var next = image
            for command in commands { next.replay(command) }
            if let level = next.nextFeatureLevel {
                commands.append(.raiseFeatureLevel(level))
                next.replay(.raiseFeatureLevel(level))
            }
            if let placement = next.nextTransactionShards { commands.append(.placeTransactionShards(placement)) }
            return MetadataDecision(commands + Registration(of: node).commands(for: next), ())
        } done: { result in
            guard case .success = result else { return }
            node.noteRegistered()
            node.noteCaughtUp()
        }
    }

    func openPartitions(of image: MetadataImage) throws(StartError) {
        for name in image.topicNamesInOrder {
            guard let topic = image.topics[name] else { continue }
            for partition in topic.partitions where owns(partition.group) && isHere(partition.group, partition.replicas) {
                try openPartition(partition, of: name, image)
            }
        }
    }

    /// Whether a group has a replica here: also one that shall stand elsewhere, until its group no longer counts on it.
    func isHere(_ group: RaftGroupID, _ replicas: [NodeID]) -> Bool {
        replicas.contains(node.configuration.id) || node.hasRecovered(group) && node.configuration.mutant != .reassignedReplicaNotOpened
    }

    /// - Parameter isNewcomer: the partition lives on other nodes already, and is only to come here.
    func openPartition(
        _ record: PartitionRecord, of topic: String, _ image: MetadataImage, isNewcomer: Bool = false
    ) throws(StartError) {
        guard engine.partition(record.group) == nil, !selfRepair.lostManifests.contains(record.group) else { return }
        guard let topic = image.topics[topic] else { return }
        let group = record.group
        if postpones(group) { return }
        let directory = Self.directory(of: group)
        let journaled = node.takeRecovered(group)
        var settings = partitionSettings(topic, image)
        settings.place.partition = Int32(topic.partitions.firstIndex { $0.group == group } ?? 0)
        let opened: PartitionLog.Opened
        do throws(RecordLogError) {
            opened = try PartitionLog.open(
                node.environment.disk, directory: directory, configuration: Partition.logConfiguration(settings, node.configuration),
                replayableFrom: journaled.released.index.rawValue + 1, toleratesDamage: true)
        } catch {
            guard error.isManifestLoss, record.replicas != [node.configuration.id], !journaled.isForgotten else {
                throw .group(group, error.description)
            }
            return selfRepair.lostManifests.add(group, at: settings.place, journaled, cause: error, self)
        }
        if opened.applied != .none, journaled.isForgotten {
            // A live group's place always stands in the journal. This is what an earlier replica left: it goes first, see ``openMissing(_:of:_:)``.
            return node.environment.log(.info, "\(directory) is left over from an earlier replica of \(topic.name)")
        }
        var configuration = Configuration(voters: image.firstVoters(of: record))
        var partitionImage = PartitionImage()
        if opened.applied != .none {
            guard let state = Partition.decodeOwnerState(opened.ownerState) else {
                throw .group(group, "the manifest in \(directory) was written by a newer Martlet; upgrade this node")
            }
            (configuration, partitionImage) = state
            if node.configuration.mutant == .producersNotRestored { partitionImage = PartitionImage() }
        }
        let partition = Partition(
            group: group, log: opened.log, image: partitionImage, directory: directory, settings: settings,
            environment: node.environment, limits: node.configuration.limits, mutant: node.configuration.mutant)
        let mark = SnapshotMark(
            index: LogIndex(opened.applied.index), term: Term(opened.applied.term), configuration: configuration)
        engine.insert(partition)
        if partition.hasArchive { archiving.isNeeded = true }
        if partition.settings.published != nil { publishing.isNeeded = true }
        let comes = image.moves[group].map { !$0.contains(node.configuration.id) } ?? false
        let origin = topic.configs["archive.origin"].flatMap { ArchiveOrigin($0) }
        let replica = try add(
            group, partition, mark, in: directory, journaled, isNewcomer: isNewcomer || comes,
            firstTerm: origin.map { Term(UInt64($0.epoch) + 1) } ?? .zero)
        partition.replica = replica
        selfRepair.segments.watch(partition)
        let usable = record.replicas.filter { image.servesAllClients($0) }
        let first = SlowDiskAvoidance(replication).firstCandidate(among: usable.isEmpty ? record.replicas : usable)
        if first == node.configuration.id, !opened.log.isDamaged { replica.campaign() }
    }

    /// Those that all partitions of a topic have.
    func partitionSettings(_ topic: TopicRecord, _ image: MetadataImage) -> PartitionSettings {
        let settings = image.settings(of: topic, node: node.configuration.id, staticConfigs: node.configuration.settings)
        let deletes = settings.cleanup.deletes
        return PartitionSettings(
            retentionMilliseconds: deletes ? settings.retentionMilliseconds : nil,
            retentionBytes: deletes ? settings.retentionBytes : nil,
            segmentBytes: settings.segmentBytes, segmentMilliseconds: settings.segmentMilliseconds,
            indexIntervalBytes: settings.indexIntervalBytes,
            compaction: settings.cleanup.compacts
                ? CompactionSettings(
                    dirtyRatioMin: settings.dirtyRatioMin, lagMin: settings.compactionLagMin, lagMax: settings.compactionLagMax,
                    tombstones: settings.tombstoneMilliseconds) : nil,
            archive: settings.isArchived
                ? ArchiveSettings(
                    takesRecords: settings.archiveTakesRecords, localMilliseconds: settings.localRetentionMilliseconds,
                    localBytes: settings.localRetentionBytes, isRestored: settings.archiveOrigin != nil,
                    topic: ArchivedTopic(partitions: Int32(topic.partitions.count), configs: topic.configs)) : nil,
            published: settings.published.map {
                PublishedPartition(namespace: $0.namespace, topic: $0.name, partition: 0, partitionCount: Int32(topic.partitions.count))
            },
            place: ArchivePlace(topic: topic.name, topicID: settings.archiveOrigin?.topicID ?? "\(topic.id)", partition: 0))
    }

    /// - Parameters:
    ///   - directory: where the checkpoint lies.
    ///   - isNewcomer: the group lives on other nodes already. What is left of it here makes that void.
    ///   - firstTerm: a new group begins behind it.
    func add(
        _ group: RaftGroupID, _ machine: any StateMachine, _ mark: SnapshotMark, in directory: String, _ given: RecoveredGroup? = nil,
        isNewcomer: Bool = false, firstTerm: Term = .zero
    ) throws(StartError) -> Replica {
        let journaled = given ?? node.takeRecovered(group)
        // A checkpoint may have stayed when the group left; what was acknowledged after it, and whom this member voted for, is forgotten all the same.
        let isNewcomer = isNewcomer && journaled.entries.isEmpty && (mark.index == .zero || journaled.isForgotten)
        guard journaled.released.index <= mark.index else {
            throw .group(
                group,
                "its checkpoint ends at entry \(mark.index), but the journal has released all entries through "
                    + "\(journaled.released.index): start this node with an empty data directory, or restore a single-node cluster from "
                    + "a backup")
        }
        let continues = journaled.term(at: mark.index) == mark.term
        if !continues, node.configuration.mutant != .checkpointNameNotSynced {
            // The journal will begin behind the mark. A checkpoint that is there need not be durable: the process may have died before its names
            // were.
            do throws(DiskError) { try node.environment.disk.syncPath(directory) } catch { throw .disk(error) }
        }
        let keeps = continues || node.configuration.mutant == .staleSuffixKept
        let entries = keeps ? journaled.entries.filter { $0.index > mark.index } : []
        var hardState = journaled.hardState ?? .initial
        if journaled.isForgotten, mark.index == .zero, !isNewcomer { hardState.term = max(hardState.term, firstTerm) }
        // A snapshot of a newer term than any that this member has heard of; so it voted for nobody in it.
        if hardState.term < mark.term { hardState = HardState(term: mark.term, vote: nil) }
        // Nor does a newcomer follow who led before it last left.
        if isNewcomer, let heard = gateway.shared.leaders.lastTerm(of: group), heard > hardState.term {
            hardState = HardState(term: heard, vote: nil)
        }
        var recovered = Recovered(hardState: hardState, mark: mark, entries: entries)
        recovered.isNewcomer = isNewcomer
        do throws(RecoveryError) {
            return try replication.add(group, machine: machine, recovered: recovered, restartsJournal: !continues)
        } catch {
            throw .group(group, "its journal and its checkpoint contradict each other: \(error)")
        }
    }
}

extension RecoveredGroup {
    /// The term of an entry of which the journal knows it; nil if it ends before, or has released it. A node that stopped after a snapshot
    /// was in place and before the journal knew finds another term there than the snapshot's, or none: what follows does not belong to it.
    func term(at index: LogIndex) -> Term? {
        if index == released.index { return released.term }
        guard let first = entries.first?.index, let last = entries.last?.index, index >= first, index <= last else { return nil }
        return entries[Int(index.rawValue - first.rawValue)].term
    }

    /// Whether the journal has nothing of the group at all.
    var isForgotten: Bool { hardState == nil && released == .zero && entries.isEmpty }
}

extension Partition {
    static func logConfiguration(_ settings: PartitionSettings, _ node: NodeConfiguration) -> LogConfiguration {
        var configuration = LogConfiguration()
        configuration.segmentBytes = settings.segmentBytes
        configuration.segmentTime = settings.segmentTime
        configuration.indexIntervalBytes = settings.indexIntervalBytes
        configuration.limits = node.limits.recordLog
        configuration.mutant = node.mutant
        return configuration
    }
}
