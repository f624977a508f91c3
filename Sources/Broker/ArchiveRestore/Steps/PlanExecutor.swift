import ArchiveFormat
import ClusterMetadata
import Environment

/// Applies the parts of a plan to the cluster, or only validates them. Each part skips what an earlier run has done.
struct PlanExecutor {
    let plan: RestorePlan
    let context: RestoreContext

    private var request: RestoreRequest { plan.request }

    /// Restores the settings, users, ACLs and quotas.
    /// - Returns: what could not be restored, and why.
    /// - Throws: if that includes ACLs.
    func restoreClusterState(isDryRun: Bool, report: (String) -> Void) throws -> [String] {
        var failures: [String] = []
        let own = Set(context.target.topics.keys).subtracting(plan.topics.filter { $0.state != .conflict && !$0.isCopy }.map(\.name))
        for (number, manifest) in plan.content.manifests.enumerated() {
            if number > 0 { report("from the earlier owner \(manifest.clusterID), whose successor did not restore them:") }
            let state = try context.cluster.restoreState(of: manifest, hasOwnTopics: !own.isEmpty, isDryRun: isDryRun)
            for line in state.lines { report(line) }
            failures += state.failures
            guard let failure = state.aclFailure else { continue }
            throw ArchiveProblem(
                "no topic was restored, because its ACLs would be missing: name the topics to restore them anyway. \(failure)")
        }
        return failures
    }

    /// - Parameter kind: nil for the topics of all kinds.
    func createTopics(of kind: ReplicatedState? = nil, heldBy pending: PendingRestore?, validateOnly: Bool, report: (String) -> Void) throws
    {
        let topics = plan.newTopics.filter { kind == nil || $0.kind == kind }
        guard let first = topics.first else { return }
        let defaults = try context.cluster.topicDefaults(probing: first.name, replicationFactor: request.replicationFactor)
        for topic in topics {
            let added = topic.restore.protectingConfigs(against: defaults.configs, at: context.clock.wallTime)
            // A dry run has not restored the cluster-wide settings, which usually make these unnecessary.
            if !added.isEmpty, !request.isDryRun || !request.topics.isEmpty || topic.restore.entry.isUndescribed {
                report(topic.explanation(of: added))
            }
            let configs = topic.restore.configs(asTopic: topic.name, restoreID: pending?.id).merging(added) { $1 }
            let former = min(topic.restore.entry.topic.replicationFactor, Int16(clamping: context.target.nodes.count))
            let factor = request.replicationFactor ?? max(former, defaults.replicationFactor)
            try context.cluster.createTopic(
                topic.name, partitions: topic.restore.partitionCount, replicationFactor: factor, configs: configs,
                validateOnly: validateOnly)
        }
    }

    /// Waits until all partitions of a topic can be read, and checks that they have what the archive has.
    /// - Returns: the offsets of each partition.
    func awaitRecords(of topic: PlannedTopic) throws -> [Int32: Range<Int64>] {
        let extents = try context.cluster.awaitExtents(ofTopic: topic.name)
        for part in topic.restore.parts where topic.state == .new {
            let partition = part.history.place.partition
            // Compaction may have removed the offsets right before a cut.
            let needed =
                part.cut == nil ? part.endOffset : part.history.objects.last { $0.name.baseOffset <= part.endOffset }?.name.baseOffset
            guard let end = extents[partition]?.upperBound, end >= needed ?? 0 else {
                throw ArchiveProblem(
                    "partition \(topic.name)-\(partition) should reach offset \(part.endOffset), but the nodes did not find its records. "
                        + "Check that they use the same archive.endpoint as this command")
            }
        }
        return extents
    }

    /// The topics that this run and the interrupted ones have created.
    func topics(heldBy pending: PendingRestore?) throws -> Set<String> {
        guard let pending else { return [] }
        let earlier = context.target.pending == nil ? [] : try context.cluster.topics(heldBy: pending)
        return Set(plan.newTopics.filter(\.usesArchive).map(\.name) + earlier)
    }

    /// Removes what the cluster has archived again from the handover.
    func trimHandover(of topics: [PlannedTopic]) throws {
        let stored = request.ownerEpoch == nil ? plan.inventory.handover : try ArchiveInventory(reading: context.store).handover
        // A lost handover stays lost for the topics that this run has left out.
        let isComplete = request.topics.isEmpty && !plan.topics.contains { $0.state == .conflict }
        guard var handover = stored, handover.loss == nil || isComplete else { return }
        for topic in topics { handover.topics[Handover.key(of: topic.restore.entry.topic)] = nil }
        if request.topics.isEmpty { handover.manifestEpochs = [] }
        if handover != stored || handover.loss != nil {
            try handover.write(for: context.target.clusterID, at: context.clock.wallTime, in: context.store)
        }
    }
}
