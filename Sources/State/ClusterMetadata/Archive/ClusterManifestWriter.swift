package import ArchiveFormat
package import Environment
import KafkaProtocol
import Quotas

/// Brings the archive's ``ClusterManifest`` up to date with the cluster's metadata.
package struct ClusterManifestWriter: Sendable {
    /// A topic whose deletion this node has seen.
    package struct Deletion: Sendable {
        package var topic: ClusterManifest.Topic
        /// Whether it may have objects although no manifest has named it yet.
        package var isRecent: Bool

        package init(_ topic: ClusterManifest.Topic, isRecent: Bool) {
            self.topic = topic
            self.isRecent = isRecent
        }
    }

    package struct Outcome: Sendable {
        /// The stored manifest no longer needs their objects. Each has its ``ClusterManifest/Topic/deletedAt``.
        package var deletedTopics: [ClusterManifest.Topic]
        /// The cluster no longer has these topics, but this node has not seen their deletion. Their objects are left alone, because the
        /// metadata may have lost them in an unclean recovery.
        package var abandoned: [ClusterManifest.Topic]
        /// Whether the store had something else before.
        package var hasChanged: Bool
    }

    /// What the cluster has now.
    private let own: ClusterManifest
    private let deletions: [Deletion]
    /// The ids of deleted topics whose objects are all gone.
    private let swept: Set<String>

    package init(_ own: ClusterManifest, deletions: [Deletion], swept: Set<String>) {
        self.own = own
        self.deletions = deletions
        self.swept = swept
    }

    /// Writes the manifest, unless the store already has the same. Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package func write(ownerEpoch: UInt32, stamp: ManifestFile.Stamp, at now: WallTime, to store: any ObjectStore) throws -> Outcome {
        let name = ClusterManifest.name(ownerEpoch: ownerEpoch)
        let copies = try ManifestCopies(name, as: .cluster, in: store)
        try copies.requireNoLaterWriter(than: stamp)
        let stored = try copies.newest.map { try ClusterManifest(decoding: $0.body) }
        let previous = try stored ?? ClusterManifest.read(ownerEpoch: ownerEpoch - 1, in: store) ?? ClusterManifest()
        var (next, abandoned) = try continuing(previous, isTakeover: previous.ownerEpoch != ownerEpoch) { topic in
            try Self.hasOwnManifests(topic, ownerEpoch: ownerEpoch, in: store)
        }
        for index in next.deletedTopics.indices where next.deletedTopics[index].deletedAt == nil {
            next.deletedTopics[index].deletedAt = now
        }
        next.ownerEpoch = ownerEpoch
        next.writtenAt = previous.writtenAt
        let hasChanged = next != stored
        // Before it deletes objects, a controller writes the manifest itself, so that its predecessor's late requests lose against it.
        if hasChanged || !copies.isWhole || !next.deletedTopics.isEmpty && copies.newest?.stamp.rank != stamp.rank {
            next.writtenAt = now
            try ManifestCopies(name, as: .cluster, in: store).replace(with: next.encoded, stamp: stamp, in: store)
        }
        return Outcome(deletedTopics: next.deletedTopics, abandoned: abandoned, hasChanged: hasChanged)
    }

    /// Adds what only the previous manifest knows: the topics that wait to be restored, and the deleted ones.
    /// - Parameters:
    ///   - isTakeover: the previous manifest belongs to an earlier owner epoch.
    ///   - wasRestored: whether all partitions of a topic had been restored.
    private func continuing(
        _ previous: ClusterManifest, isTakeover: Bool, wasRestored: (ClusterManifest.Topic) throws -> Bool
    ) rethrows -> (ClusterManifest, abandoned: [ClusterManifest.Topic]) {
        var next = own
        var abandoned: [ClusterManifest.Topic] = []
        let ids = Set(own.topics.map(\.id))
        let names = Set(own.topics.map(\.name))
        let deleted = Dictionary(deletions.map { ($0.topic.id, $0.topic) }) { _, last in last }
        next.deletedTopics = previous.deletedTopics.filter { !swept.contains($0.id) && !ids.contains($0.id) }
        for var topic in previous.topics where !ids.contains(topic.id) {
            if topic.clusterID != own.clusterID {
                if topic.isArchived || !names.contains(topic.name) { next.topics.append(topic) }
            } else if let last = deleted[topic.id], try !topic.isRestored || wasRestored(topic) {
                next.deletedTopics.append(last)
            } else if topic.isRestored, deleted[topic.id] != nil {
                // Deleting a topic whose restore is stuck, in order to try again, must not delete the only copy of its records.
                topic.clusterID = ""
                topic.isRestored = false
                next.topics.append(topic)
            } else if topic.isArchived, isTakeover {
                // The cluster was started from a backup that is older than the topic.
                topic.clusterID = ""
                topic.isRestored = false
                next.topics.append(topic)
            } else if topic.isArchived {
                abandoned.append(topic)
            }
        }
        let known = ids.union((previous.topics + previous.deletedTopics).map(\.id))
        next.deletedTopics += deletions.filter { $0.isRecent && !$0.topic.isRestored && !known.contains($0.topic.id) }.map(\.topic)
        next.topics.sort { ($0.name, $0.id) < ($1.name, $1.id) }
        return (next, abandoned)
    }

    /// Whether the current owner has written a manifest for every partition. A leader does that right after it has restored its partition.
    private static func hasOwnManifests(_ topic: ClusterManifest.Topic, ownerEpoch: UInt32, in store: any ObjectStore) throws -> Bool {
        try (0..<topic.partitions).allSatisfy { partition in
            let place = ArchivePlace(topic: topic.folder, topicID: topic.id, partition: partition)
            return try ManifestCopies(PartitionManifest.name(of: place, ownerEpoch: ownerEpoch), as: .partition, in: store).newest != nil
        }
    }
}

extension ClusterManifest {
    /// Describes a cluster, without `__consumer_offsets` and the topics that only read another topic's objects.
    /// - Parameter broker: the settings of the node that writes the manifest.
    package init(of image: MetadataImage, broker: BrokerSettings) {
        self.init()
        let id = "\(image.clusterID)"
        clusterID = id
        settings = (image.brokerConfigs[MetadataImage.clusterDefaults] ?? [:]).filter { name, _ in
            ![BrokerConfigs.archiveID.name, BrokerConfigs.archiveRestore.name, BrokerConfigs.archiveTakeoverEpoch.name].contains(name)
                && BrokerConfigs.definition(name)?.isSensitive == false
        }
        var inherited: [String: String] = [:]
        for setting in TopicConfigs.all {
            if let value = broker.topicDefault(setting), value != setting.config.defaultValue { inherited[setting.config.name] = value }
        }
        topics = image.topicNamesInOrder.compactMap { name -> Topic? in
            guard name != OffsetsTopic.name, let record = image.topics[name], record.archiveOrigin?.isReadOnly != true else { return nil }
            var topic = Topic(record)
            topic.clusterID = id
            topic.inheritedConfigs = inherited.filter { record.configs[$0.key] == nil }
            return topic
        }
        groups = image.groupConfigs.inOrder.map { GroupSettings(group: $0.name, configs: $0.value) }
        rules = Array(image.acls.inOrder)
        quotas = image.quotas.matching().map { EntityQuotas(entity: $0.entity, values: $0.quotas) }
        guard broker[BrokerConfigs.archiveUsersEnable] else { return }
        for user in image.users.inOrder {
            for (mechanism, credential) in user.value.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
                credentials.append(Credential(user: user.name, mechanism: mechanism, credential: credential))
            }
        }
    }
}

extension ClusterManifest.Topic {
    package init(_ record: TopicRecord) {
        let isArchived = TopicConfigs.remoteStorageEnable.value(in: record.configs)
        let origin = isArchived ? record.archiveOrigin : nil
        self.init(
            name: record.name, folder: origin?.topicName ?? record.name, id: origin?.topicID ?? "\(record.id)",
            partitions: Int32(record.partitions.count), configs: record.configs.filter { $0.key != TopicConfigs.archiveOrigin.name })
        replicationFactor = Int16(clamping: record.partitions.first?.replicas.count ?? 1)
        self.isArchived = isArchived
        isRestored = origin != nil
    }
}

extension TopicRecord {
    fileprivate var archiveOrigin: ArchiveOrigin? { ArchiveOrigin(TopicConfigs.archiveOrigin.value(in: configs)) }

    /// Whether the topic uses tiered storage, other than to read another topic's objects.
    package var writesToArchive: Bool { TopicConfigs.remoteStorageEnable.value(in: configs) && archiveOrigin?.isReadOnly != true }
}
