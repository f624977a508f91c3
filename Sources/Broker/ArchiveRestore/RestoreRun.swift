import ArchiveFormat
import ClusterMetadata
import DisplayText
import Environment

/// The steps of a ``ClusterRestore`` after all checks have passed.
struct RestoreRun {
    /// In their order.
    private enum Phase {
        case announcing
        /// The `Handover` comes before the change of owner, because the new owner replaces the groups' offset files.
        case writingHandover
        case takingOwnership
        /// The former owner may have written until it lost the archive.
        case replanning
        /// The kinds of state that are left, each after those that it refers to.
        case restoring(ArraySlice<ReplicatedState>)
        case releasingConsumers([PlannedTopic])
        /// The cluster's first recovery point may have been taken before the offsets were there.
        case flushing([PlannedTopic])
        case trimmingHandover([PlannedTopic])
        case finished
    }

    private static let flushTimeMax: Duration = .seconds(60)

    private let context: RestoreContext
    private let pending: PendingRestore?
    private let newArchiveID: String
    /// The plan from before the change of owner.
    private let checked: RestorePlan
    private var plan: RestorePlan
    private var phase = Phase.announcing
    /// What another run may still restore. Consumers keep waiting for it.
    private var failures: [String] = []
    /// The topics and offsets that are not restored because the cluster has others.
    private var conflicts: [String] = []
    /// The topics whose records can be read, and the offsets of their partitions.
    private var readable: [PlannedTopic] = []
    private var extents: [String: [Int32: Range<Int64>]] = [:]

    private var request: RestoreRequest { plan.request }
    /// A topic's own cluster has its offsets, and a copy there needs none.
    private var restored: [PlannedTopic] { readable.filter { $0.usesArchive && !$0.isCopy || needsGroups($0) } }
    private var executor: PlanExecutor { PlanExecutor(plan: plan, context: context) }

    init(_ plan: RestorePlan, pending: PendingRestore?, newArchiveID: String, _ context: RestoreContext) {
        checked = plan
        self.plan = plan
        self.pending = pending
        self.newArchiveID = newArchiveID
        self.context = context
    }

    mutating func step() -> ProcedureProgress {
        do {
            phase = try performPhase()
        } catch {
            failures.append("\(error)")
            phase = .finished
        }
        guard case .finished = phase else { return .proceed }
        if checked.changesOwner, !request.isDryRun {
            context.report(
                "to undo this restore, run `martlet archive reclaim` on the former owner. If that cluster is gone, delete the topics "
                    + "except \(RegistryTopic.name), and restore again with --owner-epoch \(checked.inventory.source?.epoch ?? 0)")
        }
        return .finished(failures: failures + conflicts)
    }

    /// - Returns: the next phase.
    private mutating func performPhase() throws -> Phase {
        let clusterID = context.target.clusterID
        let store = context.store
        switch phase {
        case .announcing:
            reportOwner()
            return plan.changesOwner && !request.isDryRun ? .writingHandover : beginRestoring()
        case .writingHandover:
            try plan.content.handover.write(for: clusterID, at: context.clock.wallTime, in: store)
            return .takingOwnership
        case .takingOwnership:
            try plan.inventory.transferOwnership(to: clusterID, newArchiveID: newArchiveID, at: context.clock.wallTime, in: store)
            return .replanning
        case .replanning:
            plan = try RestorePlan(request, context)
            return beginRestoring()
        case .restoring(var states):
            if let state = states.popFirst() { try restore(state) }
            guard states.isEmpty else { return .restoring(states) }
            return failures.isEmpty && !request.isDryRun ? .releasingConsumers(restored) : .finished
        case .releasingConsumers(let topics):
            if pending != nil { try context.cluster.record(nil) }
            let isOwner = topics.contains(where: \.usesArchive) || !topics.isEmpty && plan.inventory.owner?.clusterID == clusterID
            return !request.isReadOnly && isOwner ? .flushing(topics) : .finished
        case .flushing(let topics):
            do {
                _ = try context.cluster.flush(within: Self.flushTimeMax)
            } catch {
                throw ArchiveProblem("the topics can be used, but the cluster cannot write to the archive yet: \(error)")
            }
            return .trimmingHandover(topics)
        case .trimmingHandover(let topics):
            try executor.trimHandover(of: topics)
            return .finished
        case .finished: violated("a finished restore takes no further step")
        }
    }

    private func beginRestoring() -> Phase {
        reportPlan()
        return .restoring(ReplicatedState.archived[...])
    }

    private mutating func restore(_ state: ReplicatedState) throws {
        switch state {
        case .settings: failures += try executor.restoreClusterState(isDryRun: request.isDryRun, report: context.report)
        case .schemas, .records:
            try executor.createTopics(of: state, heldBy: pending, validateOnly: request.isDryRun, report: context.report)
            awaitRecords(of: state)
        // One request creates a share group together with its delivery state.
        case .deliveries: break
        case .groups: try restoreOffsets(of: restored)
        case .producers, .publishing, .mirroring: violated("a restore returns only the state that is archived")
        }
    }

    /// Whether no earlier run has restored the topic's offsets.
    private func isUnfinished(_ topic: PlannedTopic) -> Bool {
        topic.state == .new || !request.isReadOnly && plan.inventory.handover?.topics[Handover.key(of: topic.restore.entry.topic)] != nil
    }

    /// Whether the groups of a topic without tiered storage have yet to be placed at its start.
    private func needsGroups(_ topic: PlannedTopic) -> Bool {
        plan.content.isEmptiedForGroups(topic) && (isUnfinished(topic) || pending?.holdsAll == true)
    }

    private func reportOwner() {
        if request.isReadOnly { context.report("read-only: the archive keeps its owner, and the restored topics never change it") }
        guard plan.changesOwner else { return }
        let former = plan.inventory.owner.map { " from cluster \($0.clusterID), which can then no longer write to it" } ?? ""
        context.report("cluster \(context.target.clusterID) \(request.isDryRun ? "would take" : "takes") over the archive\(former)")
    }

    private func reportPlan() {
        for loss in checked.acceptedLosses + plan.acceptedLosses.filter({ !checked.acceptedLosses.contains($0) }) {
            context.report("accepted loss: \(loss)")
        }
        RestoreReport(plan: plan.topics, inventory: plan.inventory, isLatest: request.isLatest, report: context.report)
            .show(restoresAll: request.topics.isEmpty, at: context.clock.wallTime)
    }

    private mutating func awaitRecords(of state: ReplicatedState) {
        for (number, topic) in plan.topics.enumerated() where topic.kind == state {
            let progress = "\(number + 1) of \(plan.topics.count), \(topic.name.plain()):"
            do {
                if !request.isDryRun, topic.usesArchive || needsGroups(topic) { extents[topic.name] = try executor.awaitRecords(of: topic) }
                context.report("\(progress) \(topic.state == .conflict ? "not restored" : topic.outcome(isDryRun: request.isDryRun))")
                readable.append(topic)
            } catch {
                context.report("\(progress) not restored")
                failures.append("\(topic.name.plain()): \(error)")
            }
        }
    }

    private mutating func restoreOffsets(of topics: [PlannedTopic]) throws {
        let held = try executor.topics(heldBy: pending)
        let emptied = pending?.holdsAll == true ? topics.filter { !$0.usesArchive }.map(\.name) : []
        let offsets = OffsetsRestore(
            topics: topics, content: plan.content, extents: extents, cluster: context.cluster, pending: pending, held: held.union(emptied),
            unfinished: Set(topics.filter(isUnfinished).map(\.name))
        ).run(isDryRun: request.isDryRun)
        let groups = "\(offsets.restoredGroups) group\(offsets.restoredGroups == 1 ? "" : "s")"
        context.report("committed offsets of \(groups) \(request.isDryRun ? "would be restored" : "restored")")
        for line in offsets.restarting { context.report(line) }
        for group in offsets.redelivering.sorted() {
            context.report(
                "share group \(group.plain()) gets only its start offsets back, so finished records after them are delivered again")
        }
        failures += offsets.failures
        failures += held.subtracting(plan.topics.filter(\.usesArchive).map(\.name)).sorted().map {
            "\($0.plain()): an earlier restore of it has not finished. Repeat that command, or delete the topic"
        }
        conflicts = plan.topics.filter { $0.state == .conflict }.map { "\($0.name.plain()): \(PlannedTopic.conflict)" }
        conflicts += offsets.overtaken
    }
}
