import ArchiveFormat
import ClusterMetadata
import DisplayText
import Environment

/// What a restore brings back besides records, and which of it the archive has lost.
struct RestoreContent {
    /// The manifests whose settings, users, ACLs and quotas are restored, the newest first.
    private(set) var manifests: [ClusterManifest] = []
    /// Why the restore would bring back less than the archive should have.
    private(set) var losses: [String] = []
    private let inventory: ArchiveInventory
    private let options: TopicRestore.Options
    private let archived: ArchivedOffsets

    /// Blocks.
    /// - Parameters:
    ///   - restoresAll: false if the user has named topics.
    ///   - takesOver: whether ``handover`` is needed.
    init(
        _ plan: [PlannedTopic], of inventory: ArchiveInventory, _ options: TopicRestore.Options, restoresAll: Bool, takesOver: Bool,
        in store: any ObjectStore
    ) throws {
        self.inventory = inventory
        self.options = options
        let open = plan.filter { $0.usesArchive && ($0.state == .new || inventory.handover?.topics[$0.restore.entry.topic.id] != nil) }
        let needsFiles = plan.contains { $0.usesArchive && !$0.isCopy && $0.restore.point == nil }
        archived = try ArchivedOffsets(inventory, readsFiles: takesOver || needsFiles, in: store)
        var found: [String?] = [inventory.handover?.loss, restoresAll || inventory.manifest == nil ? inventory.manifestLoss : nil]
        if restoresAll, !(options.isReadOnly && inventory.owner?.clusterID == options.target) {
            let waiting = try inventory.waitingManifests(for: options.target, in: store)
            manifests = waiting.manifests
            for loss in waiting.losses { found.append(loss) }
        }
        for topic in open where topic.restore.point == nil {
            for loss in try lossesWithoutPoint(of: topic, in: store) { found.append(loss) }
        }
        var seen: Set<String> = []
        losses = found.compactMap { $0 }.filter { seen.insert($0).inserted }
    }

    /// Of two entries for a group and a partition, the later one counts.
    func offsets(of topic: PlannedTopic) -> [RecoveryPoint.GroupOffsets] {
        let found = archived.offsets(of: topic.restore.entry, excluding: options.excludedCluster)
        return topic.restore.point == nil ? found.newest : found.atPoint
    }

    /// Whether a topic comes back without its records, and has groups that must not skip its new ones.
    func isEmptiedForGroups(_ topic: PlannedTopic) -> Bool {
        !topic.restore.entry.topic.isArchived && topic.kind == .records && !topic.isCopy && !offsets(of: topic).isEmpty
    }

    /// What the target has to restore when it has become the owner.
    var handover: Handover {
        var handover = Handover()
        handover.manifestEpochs = inventory.waitingManifestEpochs(for: options.target)
        for entry in inventory.entries where entry.standing == .current {
            let offsets = archived.offsets(of: entry, excluding: options.excludedCluster)
            if entry.topic.isArchived || !offsets.newest.isEmpty { handover.topics[Handover.key(of: entry.topic)] = offsets }
        }
        return handover
    }

    private func lossesWithoutPoint(of topic: PlannedTopic, in store: any ObjectStore) throws -> [String] {
        let entry = topic.restore.entry
        let parts = topic.restore.parts
        let name = entry.topic.name.plain()
        let offsets = archived.offsets(of: entry, excluding: options.excludedCluster)
        var found = topic.isCopy ? [] : offsets.losses
        let isDescribed = topic.state == .new && !entry.isUndescribed
        if isDescribed, let lost = parts.first(where: { !$0.history.hasManifest && $0.history.objects.isEmpty }) {
            found.append("\(name): the archive has nothing of partition \(lost.history.place.partition), not even its manifest")
        }
        guard !options.isLatest else { return found }
        if let loss = inventory.point(for: entry.topic, excluding: options.excludedCluster).loss { return found + [loss] }
        let readable = parts.filter { $0.missing.isEmpty || options.skipsGaps }
        // Records alone are consistent wherever they end.
        if isDescribed, !TopicConfigs.remoteLogCopyDisable.value(in: entry.topic.configs),
            try !offsets.newest.isEmpty || readable.contains(where: { try $0.history.hasTransactions(in: store) })
        {
            found.append("\(name) has transactions or committed offsets, but no recovery point covers it yet")
        }
        return found
    }
}
