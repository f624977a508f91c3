import ArchiveFormat
import ClusterMetadata
import DisplayText
import Environment

/// What the operator asks of a restore.
package struct RestoreRequest: Sendable {
    /// The ways in which a restore can bring back less than the archive should have. Each needs the operator's consent.
    package enum Loss: CaseIterable, Sendable {
        case gaps, oldPoint, incomplete, replicas, schemas
    }

    /// Names or ids; empty for all topics, with the settings, users, ACLs and quotas.
    package var topics: [String] = []
    package var newName: String?
    package var replicationFactor: Int16?
    /// Restore the archive as this earlier owner left it.
    package var ownerEpoch: UInt32?
    package var isDryRun = false
    package var isReadOnly = false
    package var isLatest = false
    /// Take the archive even if its owner is running.
    package var takesOver = false
    package var acceptsLoss = false

    package init() {}
}

/// What a restore would do with the archive and the cluster as they are now. Making it changes nothing.
struct RestorePlan {
    let request: RestoreRequest
    let inventory: ArchiveInventory
    let topics: [PlannedTopic]
    let content: RestoreContent
    /// Whether the target has to become the archive's owner.
    let changesOwner: Bool
    /// The losses that the operator has accepted, except gaps, which ``RestoreReport`` shows.
    private(set) var acceptedLosses: [String] = []
    /// Why the archive's schemas are left out.
    private let schemaLosses: [String]

    /// A recovery point that drops more of a partition needs consent.
    private static let droppedMillisecondsMax: Int64 = 86_400_000

    /// - Throws: if the restore cannot succeed, or would lose something without consent.
    init(_ request: RestoreRequest, _ context: RestoreContext) throws {
        let store = context.store
        let target = context.target
        let inventory = try ArchiveInventory.existing(in: store, at: context.address, ownerEpoch: request.ownerEpoch)
        if request.ownerEpoch != nil, inventory.source == inventory.owner {
            throw ArchiveProblem("--owner-epoch must be below the archive's current owner epoch, which is \(inventory.owner?.epoch ?? 0)")
        }
        try target.requireArchive(ownedBy: inventory.owner, readOnly: request.isReadOnly, in: context.cluster)
        let entries = try inventory.select(request.topics, for: target.clusterID)
        if entries.isEmpty { throw ArchiveProblem("the archive at \(context.address) has no topics") }
        var options = TopicRestore.Options(target: target.clusterID)
        options.isLatest = request.isLatest
        options.isReadOnly = request.isReadOnly
        options.skipsGaps = request.acceptsLoss
        var topics: [PlannedTopic] = []
        var schemaLosses: [String] = []
        let ids = Set(target.topics.values)
        let prerequisites = Self.prerequisites(of: entries, for: request, in: inventory, target)
        let implied = Set(prerequisites.map(\.topic.id))
        let all = prerequisites + entries.filter { !implied.contains($0.topic.id) }
        for restore in try TopicRestore.plan(all, of: inventory, options, in: store) {
            guard !implied.contains(restore.entry.topic.id) else {
                switch try RegistryRestore(restore, for: request, owner: inventory.owner?.clusterID, context) {
                case .planned(let topic): topics.append(topic)
                case .impossible(let reason): schemaLosses.append("the archive's schemas are not restored: \(reason)")
                }
                continue
            }
            let source = restore.entry.topic
            let name = request.newName ?? restore.entry.topic.name
            topics.append(
                PlannedTopic(
                    restore: restore, name: name, state: try target.state(of: name, for: restore, in: context.cluster),
                    isCopy: source.clusterID == target.clusterID && (request.isReadOnly || ids.contains(source.id))))
        }
        self.request = request
        self.inventory = inventory
        self.topics = topics
        self.schemaLosses = schemaLosses
        changesOwner =
            !request.isReadOnly && inventory.owner?.clusterID != target.clusterID
            && topics.contains(where: \.restore.entry.topic.isArchived)
        content = try RestoreContent(
            topics, of: inventory, options, restoresAll: request.topics.isEmpty, takesOver: changesOwner, in: store)
        if request.ownerEpoch != nil { try requireEarlierManifests() }
        if changesOwner { try requireUnrelated(target) }
        try requireConsent(nodeCount: target.nodes.count)
    }

    var newTopics: [PlannedTopic] { topics.filter { $0.state == .new } }

    /// The internal topics that the records of these topics can refer to, unless the operator has named them.
    private static func prerequisites(
        of entries: [ArchiveInventory.Entry], for request: RestoreRequest, in inventory: ArchiveInventory, _ target: RestoreTarget
    ) -> [ArchiveInventory.Entry] {
        let names = Set(entries.filter(\.topic.isArchived).flatMap { ReplicatedState(topic: $0.topic.name).prerequisiteTopics })
        let named = request.topics.isEmpty ? [] : entries.map(\.topic.name)
        return names.subtracting(named).sorted().compactMap { inventory.entry($0, for: target.clusterID) }
    }

    /// The listing, which stands in for a lost manifest, would have the later owners' objects too.
    private func requireEarlierManifests() throws {
        for topic in newTopics where !topic.restore.entry.isUndescribed {
            guard let part = topic.restore.parts.first(where: { !$0.history.hasManifest && !$0.history.objects.isEmpty }) else { continue }
            throw ArchiveProblem(
                "no topic was restored: that owner's manifest of \(topic.restore.entry.topic.name.plain())-\(part.history.place.partition) "
                    + "is gone. Its successor keeps it only for limits.archive.keep-inherited-ms")
        }
    }

    private func requireUnrelated(_ target: RestoreTarget) throws {
        let ids = Set(target.topics.values)
        let hadTopics = inventory.entries.contains { $0.topic.isArchived && ids.contains($0.topic.id) }
        if let owner = inventory.owner, hadTopics || topics.contains(where: { $0.usesArchive && $0.state == .present }) {
            throw ArchiveProblem(
                "this cluster has lost the archive to cluster \(owner.clusterID): check --bootstrap, restore into a new cluster, "
                    + "or take the archive back with `martlet archive reclaim`")
        }
        let taken = topics.filter { $0.state == .conflict }.map { $0.name.plain() }
        guard taken.isEmpty else {
            throw ArchiveProblem("no topic was restored: \(taken.joined(separator: ", ")): \(PlannedTopic.conflict)")
        }
    }

    /// Names all losses at once, because one flag accepts them all.
    private mutating func requireConsent(nodeCount: Int) throws {
        var refused: [String] = []
        for kind in RestoreRequest.Loss.allCases {
            let found = losses(kind, nodeCount: nodeCount)
            // A rehearsal may well have fewer nodes, and a copy of single topics may be in a cluster with schemas of its own.
            let isExpected = request.isReadOnly && (kind == .replicas || kind == .schemas && !request.topics.isEmpty)
            if request.acceptsLoss || isExpected {
                if kind != .gaps { acceptedLosses += found }
            } else if !found.isEmpty {
                refused += found.map { "  \($0)" } + ["    \(Self.advice(on: kind))"]
            }
        }
        guard !refused.isEmpty else { return }
        throw ArchiveProblem(
            "no topic was restored, because something would be lost:\n\(refused.joined(separator: "\n"))\n"
                + "To restore what is left, add --accept-loss; with --dry-run it shows the result first")
    }

    private func losses(_ kind: RestoreRequest.Loss, nodeCount: Int) -> [String] {
        switch kind {
        case .gaps: return newTopics.flatMap(\.gaps)
        case .incomplete: return content.losses
        case .oldPoint:
            return newTopics.flatMap { topic in
                topic.restore.parts.compactMap { part -> String? in
                    guard !request.isReadOnly, let cut = part.cut, part.history.millisecondsAfter(cut) > Self.droppedMillisecondsMax else {
                        return nil
                    }
                    return
                        "the recovery point drops more than a day of \(topic.name.plain())-\(part.history.place.partition), from offset \(cut) on"
                }
            }
        case .schemas: return schemaLosses
        case .replicas:
            // The registry's topic gets its replicas back as the cluster grows.
            let chosen = newTopics.filter { $0.kind == .records }
            return chosen.filter { request.replicationFactor == nil && $0.restore.entry.topic.replicationFactor > nodeCount }.map {
                "\($0.name.plain()) had replication factor \($0.restore.entry.topic.replicationFactor), but the running nodes allow only \(nodeCount)"
            }
        }
    }

    private static func advice(on kind: RestoreRequest.Loss) -> String {
        switch kind {
        case .gaps:
            "Put the objects back. Otherwise a partition keeps only its last run of existing objects, and new records reuse missing offsets at its end."
        case .oldPoint: "--latest keeps those records, but transactions may then be incomplete."
        case .incomplete:
            "Put the objects back, or run `martlet archive flush` if the owner is still running. Otherwise groups may get older offsets "
                + "or none, and transactions may be incomplete."
        case .replicas: "Start more nodes, or choose a number with --replication-factor."
        case .schemas:
            "Remove the cause, or restore into a new cluster. Otherwise consumers may fail to decode records, or decode them wrongly."
        }
    }
}

/// A topic of the archive, and what the cluster has under its name.
struct PlannedTopic {
    enum State {
        case new
        /// The cluster has this topic, for example from an earlier run.
        case present
        case conflict
    }

    var restore: TopicRestore
    var name: String
    var state: State
    /// Whether the cluster that restores the topic has the original, and with it the offsets.
    var isCopy: Bool

    static let conflict =
        "the cluster has a different topic with that name, or this one restored with other options, such as --read-only. "
        + "Repeat the earlier run's options, restore it with --as, or stop the clients of the cluster's topic and delete it"

    var kind: ReplicatedState { ReplicatedState(topic: name) }

    var usesArchive: Bool { state != .conflict && restore.entry.topic.isArchived }

    var gaps: [String] { restore.parts.flatMap { part in part.missing.map { part.history.describe(missing: $0, of: restore.entry) } } }

    func outcome(isDryRun: Bool) -> String {
        guard state == .new else { return "already exists" }
        guard usesArchive else { return "\(isDryRun ? "would be created" : "created") empty, because it did not use tiered storage" }
        return "\(restore.recordCount.counting("record")) \(isDryRun ? "would be restored" : "restored")"
    }

    func explanation(of added: [String: String]) -> String {
        let settings = added.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ", ")
        let reason =
            restore.entry.isUndescribed
            ? "retention could delete archived records at once, and the archive does not have the old cluster's settings. "
                + "Check them, and change this with `martlet topics alter`"
            : "it had that in the old cluster, and this cluster's default differs"
        return "\(name.plain()) gets \(settings): \(reason)"
    }
}
