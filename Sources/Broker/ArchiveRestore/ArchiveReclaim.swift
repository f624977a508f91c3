import ArchiveFormat
import ClusterMetadata
import DisplayText
import Environment

/// Makes a cluster the owner of its archive again: after a restore elsewhere, after its start from a backup, or on an empty prefix.
///
/// This only checks and asks. The controller begins the next owner epoch, and the archive then follows this cluster's history.
package struct ArchiveReclaim: ArchiveProcedure {
    private enum Phase {
        case checking
        case watchingOwner(ArchiveOwner, OwnerCheck)
        /// The owner is nil on an empty prefix.
        case requestingEpoch(after: ArchiveOwner?)
        case awaitingEpoch(after: ArchiveOwner?, deadline: Instant)
        case flushing
    }

    private static let waitMax: Duration = .seconds(60)
    private static let pollInterval: Duration = .milliseconds(200)
    private static let flushTimeMax: Duration = .seconds(3600)

    private let context: RestoreContext
    private let takesOver: Bool
    private let acceptsLoss: Bool
    private let isDryRun: Bool
    private var phase = Phase.checking

    private var store: any ObjectStore { context.store }
    private var target: RestoreTarget { context.target }

    /// - Parameters:
    ///   - takesOver: go on although the owner is running.
    ///   - acceptsLoss: go on although the prefix is empty, or objects of this cluster are gone.
    ///   - isDryRun: finish after the checks, and change nothing.
    package init(takesOver: Bool, acceptsLoss: Bool, isDryRun: Bool = false, _ context: RestoreContext) {
        self.takesOver = takesOver
        self.acceptsLoss = acceptsLoss
        self.isDryRun = isDryRun
        self.context = context
    }

    package mutating func step() throws -> ProcedureProgress {
        let epochKey = BrokerConfigs.archiveTakeoverEpoch.name
        switch phase {
        case .checking: phase = try check()
        case .watchingOwner(let owner, var check):
            guard try check.hasStopped() else {
                phase = .watchingOwner(owner, check)
                return .wait(OwnerCheck.interval)
            }
            phase = .requestingEpoch(after: owner)
        case .requestingEpoch(let former) where isDryRun:
            let change = former == nil ? "begin a new archive" : "become the owner of the archive"
            context.report("cluster \(target.clusterID) would \(change) at \(context.address)")
            return .finished(failures: [])
        case .requestingEpoch(let former):
            let reset = former == nil ? [ConfigUpdate(name: BrokerConfigs.archiveID.name, value: nil)] : []
            try context.cluster.configure(reset + [ConfigUpdate(name: epochKey, value: "\(former?.epoch ?? 0)")])
            phase = .awaitingEpoch(after: former, deadline: context.clock.now + Self.waitMax)
        case .awaitingEpoch(let former, let deadline):
            guard let owner = try ArchiveOwner.read(in: store), owner.epoch > former?.epoch ?? 0, owner.clusterID == target.clusterID else {
                if context.clock.now < deadline { return .wait(Self.pollInterval) }
                try context.cluster.configure([ConfigUpdate(name: epochKey, value: nil)])
                throw ArchiveProblem("the cluster has not become the archive's owner: `martlet archive status` shows why")
            }
            if let former {
                context.report(
                    "what the previous owner has archived is kept for limits.archive.keep-inherited-ms. To read it, run "
                        + "`martlet archive restore TOPIC --as NAME --read-only --owner-epoch \(former.epoch)`")
            }
            phase = .flushing
        case .flushing where isDryRun:
            context.report("cluster \(target.clusterID) already owns the archive, and would only flush it")
            return .finished(failures: [])
        case .flushing:
            if let loss = try context.cluster.flush(within: Self.flushTimeMax).first {
                throw ArchiveProblem("the cluster owns the archive, but it is incomplete: \(loss). Run `martlet archive verify`")
            }
            context.report("cluster \(target.clusterID) owns the archive, which is up to date")
            return .finished(failures: [])
        }
        return .proceed
    }

    /// - Returns: the next phase.
    private func check() throws -> Phase {
        try context.cluster.requireSameArchive(on: target.nodes)
        guard let owner = try ArchiveOwner.read(in: store) else {
            guard acceptsLoss else {
                throw ArchiveProblem(
                    "nothing was changed: there is no archive at \(context.address). Correct the prefix, or add --accept-loss to begin a new "
                        + "archive, without the records that the nodes no longer have")
            }
            return .requestingEpoch(after: nil)
        }
        guard owner.clusterID != target.clusterID || target.isOutdated else { return .flushing }
        guard owner.archiveID == target.archiveID || target.archiveID.isEmpty && owner.clusterID == target.clusterID else {
            throw ArchiveProblem("this cluster has never owned that archive: check --bootstrap, or run `martlet archive restore`")
        }
        if !acceptsLoss, owner.clusterID != target.clusterID, let loss = try firstLoss(before: owner) {
            throw ArchiveProblem(
                "nothing was changed, because the archive is no longer as this cluster left it: \(loss). Run `martlet archive restore` "
                    + "on a new cluster to keep what it has now, or add --accept-loss")
        }
        guard !takesOver, let check = try OwnerCheck(of: owner, advice: "Stop it", context) else { return .requestingEpoch(after: owner) }
        return .watchingOwner(owner, check)
    }

    /// After `keepInherited`, a later owner deletes the objects that it has merged. This cluster would then delete the merged ones too.
    private func firstLoss(before owner: ArchiveOwner) throws -> String? {
        var epoch: UInt32 = owner.epoch - 1
        while epoch > 0, try ArchiveOwner.read(epoch: epoch, in: store).clusterID != target.clusterID { epoch -= 1 }
        let inventory = try ArchiveInventory(reading: store, ownerEpoch: epoch)
        let entries = inventory.entries.filter { $0.topic.clusterID == target.clusterID && target.topics[$0.topic.name] != nil }
        var options = TopicRestore.Options(target: target.clusterID)
        options.isLatest = true
        for topic in try TopicRestore.plan(entries, of: inventory, options, in: store) {
            let ends: [Int64] = inventory.point(for: topic.entry.topic).ends ?? []
            for (index, part) in topic.parts.enumerated() {
                if let gap = part.missing.first { return part.history.describe(missing: gap, of: topic.entry) }
                guard !part.history.hasManifest, index < ends.count, ends[index] > 0 else { continue }
                return "its manifest of \(topic.entry.topic.name.plain())-\(index) is gone, and its objects may be too"
            }
        }
        return nil
    }
}
