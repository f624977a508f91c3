import ClusterMetadata
package import Environment
package import KafkaClient
import KafkaProtocol
package import ObjectStorage
import RecordLog

/// Restores topics from the archive into a cluster. It may be interrupted at any step, and another run continues from there.
///
/// 1. Check the archive, the cluster and the owner. Nothing has changed yet.
/// 2. Record a `PendingRestore`. The nodes hold consumers back, and check that they can use the archive.
/// 3. Write the `Handover`, become the owner, and plan again, because the former owner may have written until then.
/// 4. Restore the settings and ACLs, then the topics, then the offsets.
/// 5. Let the consumers in, flush, and remove what is archived again from the handover.
package struct ClusterRestore {
    private let request: RestoreRequest
    private let store: S3Store
    private let target: RestoreTarget
    private let clock: any Environment.Clock
    private let report: (String) -> Void

    /// - Parameter report: gets the progress, line by line.
    package init(
        _ request: RestoreRequest, from store: S3Store, to client: KafkaClient, clock: any Environment.Clock,
        report: @escaping (String) -> Void
    ) async throws {
        (self.request, self.store, self.clock, self.report) = (request, store, clock, report)
        target = try await RestoreTarget(client, report: report)
    }

    /// - Returns: what could not be restored, and why.
    /// - Throws: if a check fails. The archive and the cluster are then unchanged.
    package func run() async throws -> [String] {
        let checked = try await RestorePlan(request, from: store, to: target)
        try await check(checked)
        let pending = request.isDryRun ? nil : try await begin(checked)
        var failures: [String]
        do {
            let plan = try await takeOwnership(checked)
            for loss in checked.acceptedLosses + plan.acceptedLosses.filter({ !checked.acceptedLosses.contains($0) }) {
                report("accepted loss: \(loss)")
            }
            RestoreReport(plan: plan.topics, inventory: plan.inventory, isLatest: request.isLatest, report: report)
                .show(restoresAll: request.topics.isEmpty)
            failures = try await restore(plan, pending)
        } catch {
            failures = ["\(error)"]
        }
        if checked.changesOwner, !request.isDryRun {
            report(
                "to undo this restore, run `martlet archive reclaim` on the former owner. If that cluster is gone, delete the topics, "
                    + "and restore again with --owner-epoch \(checked.inventory.source?.epoch ?? 0)")
        }
        return failures
    }

    // MARK: - Before the first topic

    private func check(_ plan: RestorePlan) async throws {
        try await createTopics(of: plan, nil, validateOnly: true) { _ in }
        let failures = try await restoreClusterState(of: plan, isDryRun: true) { _ in }
        guard plan.changesOwner else { return }
        guard failures.isEmpty else {
            throw ArchiveProblem("no topic was restored: \(failures.joined(separator: "; ")). Name the topics to restore only them")
        }
        guard !request.takesOver, let owner = plan.inventory.owner else { return }
        try await OwnerCheck(store: store, clock: clock, report: report).requireStopped(owner, advice: "Add --read-only for a rehearsal")
    }

    /// - Returns: nil if no consumer has to wait, or the cluster's feature level cannot make them.
    private func begin(_ plan: RestorePlan) async throws -> PendingRestore? {
        guard target.pending != nil || plan.newTopics.contains(where: { !$0.isCopy }) else { return nil }
        guard target.holdsConsumers else {
            report("keep the consumers stopped: before feature level \(FeatureLevel.restoreInProgress), they do not wait for their offsets")
            return nil
        }
        let pending = PendingRestore(
            id: target.pending?.id ?? .random(in: 0 ... .max), archiveID: plan.inventory.owner?.archiveID ?? "",
            isReadOnly: request.isReadOnly)
        try await target.record(pending)
        do {
            try await target.awaitReadiness()
            if plan.changesOwner, let obstacle = pending.obstacle(in: store) {
                throw ArchiveProblem(
                    "no topic was restored: this command cannot write to the archive: \(obstacle). "
                        + "Correct its credentials, or add --read-only for a rehearsal")
            }
            // Until now, a client could create a topic with one of the names.
            try await createTopics(of: plan, pending, validateOnly: true) { _ in }
        } catch {
            try await target.record(target.pending)
            throw error
        }
        return pending
    }

    private func takeOwnership(_ plan: RestorePlan) async throws -> RestorePlan {
        if request.isReadOnly { report("read-only: the archive keeps its owner, and the restored topics never change it") }
        guard plan.changesOwner else { return plan }
        let former = plan.inventory.owner.map { " from cluster \($0.clusterID), which can then no longer write to it" } ?? ""
        report("cluster \(target.clusterID) \(request.isDryRun ? "would take" : "takes") over the archive\(former)")
        guard !request.isDryRun else { return plan }
        try plan.content.handover.write(for: target.clusterID, at: clock.wallTime, in: store)
        var random = SystemRandomNumberGenerator()
        try plan.inventory.transferOwnership(
            to: target.clusterID, newArchiveID: "\(KafkaUUID.random(using: &random))", at: clock.wallTime, in: store)
        return try await RestorePlan(request, from: store, to: target)
    }

    // MARK: - Restoring

    private func restore(_ plan: RestorePlan, _ pending: PendingRestore?) async throws -> [String] {
        // Settings and ACLs come first, so that they apply to the topics from their first moment.
        var failures = try await restoreClusterState(of: plan, isDryRun: request.isDryRun, report: report)
        try await createTopics(of: plan, pending, validateOnly: request.isDryRun, report: report)
        let (readable, extents) = await awaitRecords(of: plan, &failures)
        // A topic's own cluster has its offsets, and a copy there needs none.
        let wanted = readable.filter { $0.usesArchive && !$0.isCopy }
        let held = try await heldTopics(of: plan, pending)
        let waiting = request.isReadOnly ? [:] : plan.inventory.handover?.topics ?? [:]
        let unfinished = wanted.filter { $0.state == .new || waiting[$0.restore.entry.topic.id] != nil }
        let offsets = await OffsetsRestore(
            topics: wanted, content: plan.content, extents: extents, client: target.client, pending: pending, held: held,
            unfinished: Set(unfinished.map(\.name))
        ).run(isDryRun: request.isDryRun)
        let groups = "\(offsets.restoredGroups) group\(offsets.restoredGroups == 1 ? "" : "s")"
        report("committed offsets of \(groups) \(request.isDryRun ? "would be restored" : "restored")")
        failures += offsets.failures
        failures += held.subtracting(plan.topics.filter(\.usesArchive).map(\.name)).sorted().map {
            "\($0.plain()): an earlier restore of it has not finished. Repeat that command, or delete the topic"
        }
        if failures.isEmpty, !request.isDryRun {
            if pending != nil { try await target.record(nil) }
            if !request.isReadOnly, target.knowsOwners, !wanted.isEmpty { failures += try await archiveAgain(wanted, plan) }
        }
        let conflicts = plan.topics.filter { $0.state == .conflict }.map { "\($0.name.plain()): \(PlannedTopic.conflict)" }
        return failures + conflicts + offsets.overtaken
    }

    private func restoreClusterState(of plan: RestorePlan, isDryRun: Bool, report: @escaping (String) -> Void) async throws -> [String] {
        var failures: [String] = []
        let own = Set(target.topics.keys).subtracting(plan.topics.filter { $0.state != .conflict && !$0.isCopy }.map(\.name))
        for (number, manifest) in plan.content.manifests.enumerated() {
            if number > 0 { report("from the earlier owner \(manifest.clusterID), whose successor did not restore them:") }
            failures += await ClusterStateRestore(manifest: manifest, client: target.client, isDryRun: isDryRun, report: report)
                .run(hasOwnTopics: !own.isEmpty)
            guard let failure = failures.first(where: { $0.hasPrefix(ClusterStateRestore.rulesLabel) }) else { continue }
            throw ArchiveProblem(
                "no topic was restored, because its ACLs would be missing: name the topics to restore them anyway. \(failure)")
        }
        return failures
    }

    private func createTopics(of plan: RestorePlan, _ pending: PendingRestore?, validateOnly: Bool, report: (String) -> Void) async throws {
        guard let first = plan.newTopics.first else { return }
        let defaults = try await target.topicDefaults(probing: first.name, replicationFactor: request.replicationFactor)
        for topic in plan.newTopics {
            let added = topic.restore.protectingConfigs(against: defaults.configs, at: clock.wallTime)
            // A dry run has not restored the cluster-wide settings, which usually make these unnecessary.
            if !added.isEmpty, !request.isDryRun || !request.topics.isEmpty || topic.restore.entry.isUndescribed {
                report(topic.explanation(of: added))
            }
            let configs = topic.restore.configs(asTopic: topic.name, restoreID: pending?.id).merging(added) { $1 }
            let former = min(topic.restore.entry.topic.replicationFactor, Int16(clamping: target.nodes.count))
            let factor = request.replicationFactor ?? max(former, defaults.replicationFactor)
            try await target.create(topic, configs: configs, replicationFactor: factor, validateOnly: validateOnly)
        }
    }

    private func awaitRecords(of plan: RestorePlan, _ failures: inout [String]) async -> ([PlannedTopic], [TopicPartition: Range<Int64>]) {
        var (readable, extents) = ([PlannedTopic](), [TopicPartition: Range<Int64>]())
        for (number, topic) in plan.topics.enumerated() {
            let progress = "\(number + 1) of \(plan.topics.count), \(topic.name.plain()):"
            do {
                if !request.isDryRun, topic.usesArchive { extents.merge(try await target.awaitRecords(of: topic)) { $1 } }
                report("\(progress) \(topic.state == .conflict ? "not restored" : topic.outcome(isDryRun: request.isDryRun))")
                readable.append(topic)
            } catch {
                report("\(progress) not restored")
                failures.append("\(topic.name.plain()): \(error)")
            }
        }
        return (readable, extents)
    }

    /// The topics that this run and the interrupted ones have created.
    private func heldTopics(of plan: RestorePlan, _ pending: PendingRestore?) async throws -> Set<String> {
        guard let pending else { return [] }
        let earlier = target.pending == nil ? [] : try await TieredTopic.all(target.client).filter { $0.origin?.restoreID == pending.id }
        return Set(plan.newTopics.filter(\.usesArchive).map(\.name) + earlier.map(\.name))
    }

    /// The cluster's first recovery point may have been taken before the offsets were there.
    private func archiveAgain(_ topics: [PlannedTopic], _ plan: RestorePlan) async throws -> [String] {
        do {
            _ = try await ClusterFlush.run(target.client, within: .seconds(60))
        } catch {
            return ["the topics can be used, but the cluster cannot write to the archive yet: \(error)"]
        }
        let stored = request.ownerEpoch == nil ? plan.inventory.handover : try ArchiveInventory(reading: store).handover
        // A lost handover stays lost for the topics that this run has left out.
        let isComplete = request.topics.isEmpty && !plan.topics.contains { $0.state == .conflict }
        guard var handover = stored, handover.loss == nil || isComplete else { return [] }
        for topic in topics { handover.topics[topic.restore.entry.topic.id] = nil }
        if request.topics.isEmpty { handover.manifestEpochs = [] }
        if handover != stored || handover.loss != nil { try handover.write(for: target.clusterID, at: clock.wallTime, in: store) }
        return []
    }
}
