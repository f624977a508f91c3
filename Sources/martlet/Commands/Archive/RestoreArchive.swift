import ArgumentParser
import ClusterMetadata
import ClusterTools
import Environment
import KafkaClient
import KafkaProtocol
import ObjectStorage
import Platform
import RecordLog

struct RestoreArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Recreate lost topics in a cluster from the archive, with their settings and committed offsets.",
        discussion: """
            The cluster's nodes must be configured with the same archive. The cluster becomes the archive's owner, and the former \
            owner can no longer write to it. Records stay in the archive and are readable at once, at their original offsets.

            Topics and offsets are restored to the latest recovery point, so that no transaction is incomplete and no group is past \
            records that are lost. Without topic names, cluster-wide settings, users, ACLs and quotas are restored too. Whatever \
            exists is left unchanged, so you can interrupt the command and run it again.

            EXAMPLES
              martlet archive restore --dry-run
              martlet archive restore --bootstrap new-cluster:9092 --archive s3://records/production
              martlet archive restore orders --replication-factor 3
              martlet archive restore orders --as orders-copy --read-only
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var place: ArchivePlaceOptions
    @Argument(help: "Topic names or ids. Default: all.") var topics: [String] = []
    @Option(help: "The replication factor. Default: the cluster's default.replication.factor.") var replicationFactor: Int16?
    @Option(name: .customLong("as"), help: ArgumentHelp("Restore one topic under this name.", valueName: "name")) var newName: String?
    @Flag(help: "Show what would be restored and dropped, and change nothing.") var dryRun = false
    @Flag(help: "For a rehearsal: the archive keeps its owner, and the restored topics never write to it or delete from it.")
    var readOnly = false
    @Flag(help: "Keep every archived record and use the newest offsets. Transactions may be incomplete, and groups may skip records.")
    var latest = false
    @Flag(help: "If objects are missing, discard a partition's records before the last gap. The nodes delete them after 7 days.")
    var skipGaps = false
    @Flag(help: "Go back to the recovery point even if that drops more than a day of a partition's archived records.")
    var allowOldPoint = false
    @Flag(help: "Go on although a recovery point, offsets or a manifest are missing. Topics without a point keep every record.")
    var allowIncomplete = false
    @Option(
        help: ArgumentHelp(
            "Repeat a mistaken restore: use the archive as this earlier owner left it. `martlet archive list` shows the current epoch.",
            valueName: "epoch"))
    var ownerEpoch: UInt32?

    private static let droppedMillisecondsMax: Int64 = 86_400_000

    func validate() throws {
        if newName != nil, topics.count != 1 { throw ValidationError("--as needs exactly one topic") }
    }

    func run() async throws {
        try await place.withStore { store in
            try await cluster.withClient { client in
                let target = try await RestoreTarget(client, replicationFactor: replicationFactor)
                let failures = try await restore(from: store, to: target)
                guard failures.isEmpty else {
                    let what = dryRun ? "the restore would be incomplete" : "the restore is incomplete"
                    throw ArchiveProblem("\(what):\n" + failures.map { "  \($0)" }.joined(separator: "\n"))
                }
                if dryRun { Console.line("nothing was changed: omit --dry-run to restore") }
            }
        }
    }

    /// - Returns: what could not be restored, and why.
    private func restore(from store: S3Store, to target: RestoreTarget) async throws -> [String] {
        var inventory = try ArchiveInventory.existing(in: store, ownerEpoch: ownerEpoch)
        if ownerEpoch != nil, inventory.source == inventory.owner {
            throw ArchiveProblem("--owner-epoch must be below the archive's current owner epoch, which is \(inventory.owner?.epoch ?? 0)")
        }
        try await target.requireArchive(store.address, ownedBy: inventory.owner, readOnly: readOnly)
        var plan = try await plan(inventory, store, target)
        let takesOver =
            !readOnly && inventory.owner?.clusterID != target.clusterID && target.knowsOwners && plan.contains(where: \.usesArchive)
        var content = try content(of: plan, inventory, store, target, takesOver: takesOver)
        let accepted = content.losses
        // The cluster rejects what it cannot create before the archive changes hands.
        try await create(plan, in: target, validateOnly: true)
        if readOnly {
            Console.line("read-only: the archive keeps its owner, and the restored topics never change it")
        } else if takesOver {
            let ids = Set(target.topics.values)
            let hadTopics = inventory.entries.contains { $0.topic.isArchived && ids.contains($0.topic.id) }
            if let owner = inventory.owner, hadTopics || plan.contains(where: { $0.usesArchive && $0.state == .present }) {
                throw ArchiveProblem(
                    "this cluster has lost the archive to cluster \(owner.clusterID), and its outdated topics would overwrite it: "
                        + "check --bootstrap, or restore into a new cluster")
            }
            let former = inventory.owner.map { " from cluster \($0.clusterID), which can then no longer write to it" } ?? ""
            Console.line("cluster \(target.clusterID) \(dryRun ? "would take" : "takes") over the archive\(former)")
            if !dryRun {
                try content.handover.write(for: target.clusterID, at: MachineClock().wallTime, in: store)
                var random = SystemRandomNumberGenerator()
                try inventory.transferOwnership(
                    to: target.clusterID, newArchiveID: "\(KafkaUUID.random(using: &random))", at: MachineClock().wallTime, in: store)
                inventory = try ArchiveInventory(reading: store, ownerEpoch: ownerEpoch)
                plan = try await self.plan(inventory, store, target)
                content = try self.content(of: plan, inventory, store, target, takesOver: false)
            }
        }
        for loss in accepted + content.losses.filter({ !accepted.contains($0) }) { Console.line("--allow-incomplete: \(loss)") }
        RestoreReport(plan: plan, inventory: inventory, isLatest: latest).show(restoresAll: topics.isEmpty)

        var failures: [String] = []
        // Settings and ACLs come first, so that they apply to the topics from their first moment.
        for (number, manifest) in content.manifests.enumerated() {
            if number > 0 { Console.line("from the earlier owner \(manifest.clusterID), whose successor did not restore them:") }
            let own = Set(target.topics.keys).subtracting(plan.filter { $0.state != .conflict && !$0.isCopy }.map(\.name))
            failures += await ClusterStateRestore(manifest: manifest, client: target.client, isDryRun: dryRun).run(
                hasOwnTopics: !own.isEmpty)
            if failures.contains(where: { $0.hasPrefix(ClusterStateRestore.rulesLabel) }) {
                return failures + ["no topic was restored, because its ACLs would be missing: name the topics to restore them anyway"]
            }
        }
        try await create(plan, in: target, validateOnly: dryRun, explains: true)
        var readable: [PlannedTopic] = []
        var extents: [TopicPartition: Range<Int64>] = [:]
        for (number, topic) in plan.enumerated() {
            let progress = "\(number + 1) of \(plan.count), \(topic.name.plain()):"
            do {
                if topic.state == .conflict { throw ArchiveProblem(PlannedTopic.conflict) }
                if !dryRun, topic.usesArchive { extents.merge(try await target.awaitRecords(of: topic)) { $1 } }
                Console.line("\(progress) \(topic.outcome(isDryRun: dryRun))")
                readable.append(topic)
            } catch {
                Console.line("\(progress) not restored")
                failures.append("\(topic.name.plain()): \(error)")
            }
        }
        // A topic's own cluster has its offsets, and a copy there needs none.
        let wanted = readable.filter { $0.usesArchive && !$0.isCopy }
        failures += await OffsetsRestore(topics: wanted, content: content, extents: extents, client: target.client).run(isDryRun: dryRun)
        guard !dryRun, !readOnly, failures.isEmpty, target.knowsOwners, !wanted.isEmpty else { return failures }
        // The cluster's first recovery point may have been taken before the offsets were there.
        do {
            _ = try await FlushArchive.flush(target.client, within: .seconds(60))
        } catch {
            return ["the topics can be used, but the cluster cannot write to the archive yet: \(error)"]
        }
        if ownerEpoch != nil { inventory = try ArchiveInventory(reading: store) }
        // A lost handover stays lost for the topics that this run has left out.
        guard var handover = inventory.handover, handover.loss == nil || topics.isEmpty else { return [] }
        for topic in wanted { handover.topics[topic.restore.entry.topic.id] = nil }
        if topics.isEmpty { handover.manifestEpochs = [] }
        if handover != inventory.handover || handover.loss != nil {
            try handover.write(for: target.clusterID, at: MachineClock().wallTime, in: store)
        }
        return []
    }

    private func options(for target: RestoreTarget) -> TopicRestore.Options {
        var options = TopicRestore.Options(target: target.clusterID)
        (options.isLatest, options.isReadOnly, options.skipsGaps) = (latest, readOnly, skipGaps)
        options.passesEnds = target.takesOriginOptions
        return options
    }

    private func content(
        of plan: [PlannedTopic], _ inventory: ArchiveInventory, _ store: S3Store, _ target: RestoreTarget, takesOver: Bool
    ) throws -> RestoreContent {
        let content = try RestoreContent(
            plan, of: inventory, options(for: target), restoresAll: topics.isEmpty, takesOver: takesOver, in: store)
        guard allowIncomplete || content.losses.isEmpty else {
            for loss in content.losses { Console.line(loss) }
            throw ArchiveProblem(
                "no topic was restored: put the missing objects back, run `martlet archive flush` if the owner is still running, "
                    + "or use --allow-incomplete. Groups may then get older offsets or none, and a topic without a recovery point "
                    + "keeps every record, so that transactions may be incomplete")
        }
        return content
    }

    private func plan(_ inventory: ArchiveInventory, _ store: S3Store, _ target: RestoreTarget) async throws -> [PlannedTopic] {
        let entries = try inventory.select(topics, for: target.clusterID)
        if entries.isEmpty { throw ArchiveProblem("the archive at \(store.address) has no topics") }
        var plan: [PlannedTopic] = []
        let ids = Set(target.topics.values)
        for restore in try TopicRestore.plan(entries, of: inventory, options(for: target), in: store) {
            let (source, name) = (restore.entry.topic, newName ?? restore.entry.topic.name)
            plan.append(
                PlannedTopic(
                    restore: restore, name: name, state: try await target.state(of: name, for: restore),
                    isCopy: source.clusterID == target.clusterID && (readOnly || ids.contains(source.id))))
        }
        // The listing, which stands in for a lost manifest, would have the later owners' objects too.
        for topic in plan where ownerEpoch != nil && topic.state == .new && !topic.restore.entry.isUndescribed {
            guard let part = topic.restore.parts.first(where: { !$0.history.hasManifest && !$0.history.objects.isEmpty }) else { continue }
            throw ArchiveProblem(
                "no topic was restored: that owner's manifest of \(topic.restore.entry.topic.name.plain())-\(part.history.place.partition) "
                    + "is gone. Its successor keeps it only for limits.archive.keep-inherited-ms")
        }
        let gaps = plan.filter { $0.state == .new }.flatMap(\.gaps)
        if !skipGaps, !gaps.isEmpty {
            for gap in gaps { Console.line(gap) }
            throw ArchiveProblem(
                "no topic was restored: put the missing objects back, or use --skip-gaps to keep only a partition's last run of "
                    + "existing objects. If the last objects are missing, new records then reuse their offsets")
        }
        // The old cluster could take no point for long.
        for topic in plan where topic.state == .new && !allowOldPoint && !readOnly {
            for part in topic.restore.parts {
                guard let cut = part.cut, part.history.millisecondsAfter(cut) > Self.droppedMillisecondsMax else { continue }
                throw ArchiveProblem(
                    "no topic was restored: the recovery point would drop more than a day of \(topic.restore.entry.topic.name.plain()), "
                        + "from offset \(cut) of partition \(part.history.place.partition) on. "
                        + "Keep those records with --latest, or drop them with --allow-old-point")
            }
        }
        return plan
    }

    private func create(_ plan: [PlannedTopic], in target: RestoreTarget, validateOnly: Bool, explains: Bool = false) async throws {
        let new = plan.filter { $0.state == .new }
        guard let first = new.first else { return }
        let (defaults, now) = (try await target.topicDefaults(probing: first.name), MachineClock().wallTime)
        for topic in new {
            let added = topic.restore.protectingConfigs(against: defaults, at: now)
            // A dry run has not restored the cluster-wide settings, which usually make these unnecessary.
            if explains, !added.isEmpty, !dryRun || !topics.isEmpty || topic.restore.entry.isUndescribed {
                Console.line(topic.explanation(of: added))
            }
            let configs = topic.restore.configs(asTopic: topic.name).merging(added) { $1 }
            try await target.create(topic, configs: configs, validateOnly: validateOnly)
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

    var usesArchive: Bool { state != .conflict && restore.entry.topic.isArchived }

    var gaps: [String] { restore.parts.flatMap { part in part.missing.map { part.history.describe(missing: $0, of: restore.entry) } } }

    func outcome(isDryRun: Bool) -> String {
        guard state == .new else { return "already exists" }
        guard usesArchive else { return "\(isDryRun ? "would be created" : "created") empty, because it did not use tiered storage" }
        return "\(restore.recordCount) records \(isDryRun ? "would be restored" : "restored")"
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
