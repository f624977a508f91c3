import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol

/// Restores topics from the archive into a cluster. It may be interrupted at any moment, and another run continues from there.
///
/// A step throws only before ``RestoreRun`` begins. The archive and the cluster are then unchanged.
package struct ClusterRestore: ArchiveProcedure {
    private enum Phase {
        case planning
        case watchingOwner(RestorePlan, OwnerCheck)
        /// Records a `PendingRestore`. The nodes hold consumers back, and check that they can use the archive.
        case holdingConsumers(RestorePlan)
        case restoring(RestoreRun)
    }

    private let request: RestoreRequest
    private let context: RestoreContext
    private let restoreID: UInt32
    /// For an archive that has no owner yet.
    private let newArchiveID: String
    private var phase = Phase.planning

    package init(_ request: RestoreRequest, _ context: RestoreContext, using random: inout some RandomNumberGenerator) {
        self.request = request
        self.context = context
        restoreID = context.target.pending?.id ?? .random(in: 0 ... .max, using: &random)
        newArchiveID = "\(KafkaUUID.random(using: &random))"
    }

    package mutating func step() throws -> ProcedureProgress {
        switch phase {
        case .planning:
            let plan = try RestorePlan(request, context)
            try validate(plan)
            phase = try ownerCheck(for: plan).map { .watchingOwner(plan, $0) } ?? .holdingConsumers(plan)
        case .watchingOwner(let plan, var check):
            guard try check.hasStopped() else {
                phase = .watchingOwner(plan, check)
                return .wait(OwnerCheck.interval)
            }
            phase = .holdingConsumers(plan)
        case .holdingConsumers(let plan):
            let pending = request.isDryRun ? nil : try holdConsumers(of: plan)
            phase = .restoring(RestoreRun(plan, pending: pending, newArchiveID: newArchiveID, context))
        case .restoring(var run):
            let progress = run.step()
            phase = .restoring(run)
            return progress
        }
        return .proceed
    }

    private func validate(_ plan: RestorePlan) throws {
        let executor = PlanExecutor(plan: plan, context: context)
        try executor.createTopics(heldBy: nil, validateOnly: true) { _ in }
        let failures = try executor.restoreClusterState(isDryRun: true) { _ in }
        guard failures.isEmpty || !plan.changesOwner else {
            throw ArchiveProblem("no topic was restored: \(failures.joined(separator: "; ")). Name the topics to restore only them")
        }
    }

    private func ownerCheck(for plan: RestorePlan) throws -> OwnerCheck? {
        guard plan.changesOwner, !request.takesOver, let owner = plan.inventory.owner else { return nil }
        return try OwnerCheck(of: owner, advice: "Add --read-only for a rehearsal", context)
    }

    /// - Returns: nil if no consumer has to wait.
    private func holdConsumers(of plan: RestorePlan) throws -> PendingRestore? {
        let target = context.target
        let cluster = context.cluster
        guard target.pending != nil || plan.newTopics.contains(where: { !$0.isCopy }) else { return nil }
        var pending = PendingRestore(id: restoreID, archiveID: plan.inventory.owner?.archiveID ?? "", isReadOnly: request.isReadOnly)
        pending.holdsAll =
            target.pending?.holdsAll == true || target.mayHoldAll && plan.newTopics.contains(where: plan.content.isEmptiedForGroups)
        try cluster.record(pending)
        do {
            try cluster.awaitReadiness(of: target.nodes)
            if plan.changesOwner, let obstacle = pending.obstacle(in: context.store) {
                let remedy =
                    obstacle.isUnavailable
                    ? "Run it again when the store is available" : "Correct its credentials, or add --read-only for a rehearsal"
                throw ArchiveProblem("no topic was restored: this command cannot write to the archive: \(obstacle.cause). \(remedy)")
            }
            // Until now, a client could create a topic with one of the names.
            try PlanExecutor(plan: plan, context: context).createTopics(heldBy: pending, validateOnly: true) { _ in }
        } catch {
            try cluster.record(target.pending)
            throw error
        }
        return pending
    }
}
