package import ArchiveFormat
package import Environment

/// How one topic is restored from the archive: what each partition gets, what it loses, and the settings that the new topic needs.
package struct TopicRestore: Sendable {
    package struct Options: Sendable {
        /// The id of the cluster that restores the topic.
        package var target: String
        /// Keep every archived record, without regard to the recovery point.
        package var isLatest = false
        package var isReadOnly = false
        package var skipsGaps = false

        package init(target: String) { self.target = target }

        /// The cluster whose current recovery point does not count. The target's own point lacks the offsets of an interrupted restore.
        package var excludedCluster: String? { isReadOnly ? nil : target }
    }

    package struct Part: Sendable {
        /// Without the objects that ``Options/skipsGaps`` gives up.
        package var history: ArchivedPartition
        /// The offsets that the archive should have, but lacks.
        package var missing: [Range<Int64>]
        /// The offsets that exist, but that ``Options/skipsGaps`` gives up.
        package var skipped: Int64 = 0
        /// The partition's end offset at the recovery point; nil if it is restored whole.
        package var recoveryEnd: Int64?
        /// The first offset that the recovery point drops; nil if it drops none.
        package var cut: Int64?
        /// The newest timestamp in the oldest object. Only for a topic whose retention settings are uncertain.
        var oldestTimestamp: Int64?
        /// The highest leader epoch of the owners after the one that is restored.
        var laterEpoch: Int32 = 0

        package var endOffset: Int64 { cut ?? history.endOffset }
    }

    package let entry: ArchiveInventory.Entry
    /// Empty if the topic did not use tiered storage.
    package let parts: [Part]
    /// nil if the topic is restored whole.
    package let point: RecoveryPoint?
    /// The groups' offsets in that point.
    package let offsets: [RecoveryPoint.GroupOffsets]
    private let options: Options
    /// nil if the latest owner's state is restored.
    package let ownerEpoch: UInt32?

    /// How far the new topic's leader epochs begin above the archived ones. Epochs are part of the objects' names, and the former owner may
    /// elect further leaders.
    private static let epochGap: Int32 = 1000

    /// Reads the partitions' manifests, and checks that their objects exist. Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`.
    package static func plan(
        _ entries: [ArchiveInventory.Entry], of inventory: ArchiveInventory, _ options: Options, in store: any ObjectStore
    ) throws -> [TopicRestore] {
        let points = entries.map { inventory.point(for: $0.topic, excluding: options.excludedCluster) }
        let counts = zip(entries, points).map { $0.topic.isArchived ? max(Int($0.topic.partitions), $1.ends?.count ?? 0) : 0 }
        let all = entries.indices.flatMap { topic in (0..<counts[topic]).map { (topic: topic, index: $0) } }
        let epoch = inventory.source?.epoch ?? 0
        let latest = inventory.owner?.epoch ?? 0
        let earlier = epoch < latest ? epoch : nil
        let histories = try store.mapConcurrently(all) { topic, index in
            let entry = entries[topic]
            return try ArchivedPartition(entry.place(Int32(index)), ownerEpoch: epoch, listed: entry.listed[Int32(index)] ?? [], in: store)
        }
        // One partition after another, because each probes concurrently. Normally the listing leaves nothing to probe.
        let found = try zip(all, histories).map { at, history in
            // The registry keeps all its records: one that another partition has before the point may use a schema from just after it.
            let ends = entries[at.topic].topic.name == RegistryTopic.name ? nil : points[at.topic].ends
            return try part(
                history, listed: entries[at.topic].listed[Int32(at.index)] ?? [],
                recoveryEnd: ends.map { at.index < $0.count ? $0[at.index] : 0 }, ownerEpoch: epoch, options, in: store)
        }
        var parts = try store.mapConcurrently(Array(zip(all, found))) { at, part -> Part in
            var part = try examine(part, isUndescribed: entries[at.topic].isUndescribed, options, in: store)
            if earlier != nil { part.laterEpoch = try ArchivedPartition(part.history.place, ownerEpoch: latest, in: store).leaderEpoch }
            return part
        }[...]
        return entries.indices.map { number in
            defer { parts = parts.dropFirst(counts[number]) }
            let entry = entries[number]
            let own = Array(parts.prefix(counts[number]))
            guard !options.isLatest, entry.topic.isArchived, case .found(let point, _, let offsets) = points[number] else {
                return TopicRestore(entry: entry, parts: own, point: nil, offsets: [], options: options, ownerEpoch: earlier)
            }
            return TopicRestore(entry: entry, parts: own, point: point, offsets: offsets, options: options, ownerEpoch: earlier)
        }
    }

    private static func part(
        _ history: ArchivedPartition, listed: [ArchivedName], recoveryEnd: Int64?, ownerEpoch: UInt32, _ options: Options,
        in store: any ObjectStore
    ) throws -> Part {
        let known = Set(listed)
        var history = history
        var lost = Set(try history.place.findMissing(among: history.objects.map(\.name).filter { !known.contains($0) }, in: store))
        if !lost.isEmpty {
            // A running owner may have deleted or replaced them since its manifest was read.
            history = try ArchivedPartition(history.place, ownerEpoch: ownerEpoch, in: store)
            lost.formIntersection(history.objects.map(\.name))
        }
        var part = Part(
            history: history, missing: history.missingOffsets(of: lost, recoveryEnd: recoveryEnd),
            recoveryEnd: options.isLatest ? nil : recoveryEnd)
        guard options.skipsGaps else { return part }
        part.history.skip(lost)
        let kept = Set(part.history.objects.map(\.name))
        for name in history.objects.map(\.name) where !kept.contains(name) && !lost.contains(name) {
            part.skipped += name.endOffset - name.baseOffset
        }
        return part
    }

    private static func examine(_ part: Part, isUndescribed: Bool, _ options: Options, in store: any ObjectStore) throws -> Part {
        guard part.missing.isEmpty || options.skipsGaps else { return part }
        var part = part
        let history = part.history
        part.cut = try part.recoveryEnd.flatMap { try history.cut(after: $0, in: store) }
        if isUndescribed, let first = history.objects.first {
            part.oldestTimestamp = try ArchiveLabel.read(history.place.name(of: first.name), in: store).segment.maxTimestamp
        }
        return part
    }

    /// The number of offsets that can be read after the restore.
    package var recordCount: Int64 { parts.reduce(0) { $0 + max(0, $1.endOffset - $1.history.startOffset) } }

    package var partitionCount: Int32 { max(entry.topic.partitions, Int32(parts.count)) }

    /// Whether a topic that was restored whole with this origin has everything that this restore would give it.
    package func isContained(inRestoreFrom origin: ArchiveOrigin) -> Bool {
        guard origin.topicID == entry.topic.id else { return false }
        guard !origin.isReadOnly else {
            // The owner may have archived more since.
            return options.isReadOnly && origin.ownerEpoch == ownerEpoch && origin.ends == parts.map { Int64?($0.history.endOffset) }
        }
        // When a restore is undone, the topic already continues the earlier owner's history. Its epochs began above that history's.
        return ownerEpoch == nil || ownerEpoch == origin.ownerEpoch
            || parts.allSatisfy { $0.history.leaderEpoch <= origin.epoch - Self.epochGap }
    }

    // MARK: - Settings

    /// The settings that decide which records are deleted, which are accepted, and how they are stored.
    private static let essential = [
        TopicConfigs.cleanupPolicy.definition, TopicConfigs.deleteRetentionMilliseconds.definition,
        TopicConfigs.localRetentionBytes.definition, TopicConfigs.localRetentionMilliseconds.definition,
        TopicConfigs.minCompactionLagMilliseconds.definition, TopicConfigs.retentionBytes.definition,
        TopicConfigs.retentionMilliseconds.definition, TopicConfigs.maxMessageBytes.definition, TopicConfigs.compressionType.definition,
        TopicConfigs.messageTimestampType.definition, TopicConfigs.messageTimestampAfterMaxMilliseconds.definition,
        TopicConfigs.messageTimestampBeforeMaxMilliseconds.definition,
    ].map(\.config)

    /// The settings that the topic needs in addition to its own, so that the new cluster keeps and accepts what the old one did.
    /// - Parameter defaults: the values that the new cluster gives to a topic without settings.
    package func protectingConfigs(against defaults: [String: String], at now: WallTime) -> [String: String] {
        let topic = entry.topic
        var added: [String: String] = [:]
        guard entry.isUndescribed else {
            for config in Self.essential where topic.configs[config.name] == nil {
                let former = topic.inheritedConfigs[config.name] ?? config.defaultValue
                if former != defaults[config.name] { added[config.name] = former }
            }
            return added
        }
        // The old cluster's defaults are unknown, and a footer's settings may be outdated.
        let effective = defaults.merging(topic.configs) { $1 }
        guard TopicConfigs.cleanupPolicy.value(in: effective).contains("delete") else { return [:] }
        let time = TopicConfigs.retentionMilliseconds
        let bytes = TopicConfigs.retentionBytes
        let oldest = parts.compactMap(\.oldestTimestamp).filter { $0 >= 0 }.min() ?? now.milliseconds
        if time.value(in: effective) >= 0, now.milliseconds - oldest > time.value(in: effective) { added[time.name] = "-1" }
        if topic.configs[bytes.name] == nil, bytes.value(in: effective) >= 0 { added[bytes.name] = "-1" }
        return added
    }

    /// The settings of the new topic, without ``protectingConfigs(against:at:)``.
    package func configs(asTopic name: String, restoreID: UInt32? = nil) -> [String: String] {
        var configs = entry.topic.configs
        // A rehearsal must not publish into the original's destination.
        if options.isReadOnly { configs[TopicConfigs.seaweedmqTopic.name] = nil }
        // The new topic would otherwise send envelopes to a destination that has raw values.
        let format = TopicConfigs.seaweedmqFormat
        if PublishingSettings.defaultsToEnvelope(configs) { configs[format.name] = format.value(in: configs) }
        // A restored topic is published from its start, even if it was archived during a reset.
        configs[TopicConfigs.seaweedmqReset.name] = nil
        guard entry.topic.isArchived else { return configs }
        let highest: Int32 = parts.map { max($0.history.leaderEpoch, $0.laterEpoch) }.max() ?? 0
        var origin = ArchiveOrigin(topicID: entry.topic.id, epoch: highest + Self.epochGap)
        origin.ownerEpoch = ownerEpoch
        origin.restoreID = restoreID
        origin.topicName = name == entry.topic.folder ? nil : entry.topic.folder
        origin.isReadOnly = options.isReadOnly
        origin.skipsGaps = options.skipsGaps && parts.contains { $0.history.hasManifest && !$0.missing.isEmpty }
        // After a gap is skipped without the nodes' help, a partition may end before the point.
        if point != nil { origin.ends = parts.map { part in part.recoveryEnd.map { min($0, part.history.endOffset) } } }
        if point != nil, entry.topic.name == RegistryTopic.name { origin.ends = parts.map { Int64?($0.history.endOffset) } }
        // Otherwise a node that finds no objects would restore an empty partition.
        if point == nil {
            origin.isWhole = true
            origin.ends = parts.map { Int64?($0.history.endOffset) }
        }
        // Most partitions need no end unless the former owner is still uploading.
        if "\(origin)".utf8.count > MetadataLimits().configValueBytesMax { origin.ends = parts.map(\.cut) }
        configs[TopicConfigs.remoteStorageEnable.name] = "true"
        configs[TopicConfigs.archiveOrigin.name] = "\(origin)"
        return configs
    }
}
