import ArchiveFormat
import ClusterMetadata
package import Environment
package import KafkaClient
package import ObjectStorage

/// Makes a cluster the owner of its archive again: after a restore elsewhere, after its start from a backup, or on an empty prefix.
///
/// This only checks and asks. The controller begins the next owner epoch, and the archive then follows this cluster's history.
package struct ArchiveReclaim {
    private let store: S3Store
    private let target: RestoreTarget
    private let clock: any Environment.Clock
    private let report: (String) -> Void

    private static let waitMax: Duration = .seconds(60)

    package init(_ store: S3Store, for client: KafkaClient, clock: any Environment.Clock, report: @escaping (String) -> Void) async throws {
        (self.store, self.clock, self.report) = (store, clock, report)
        target = try await RestoreTarget(client, report: report)
    }

    /// - Parameters:
    ///   - takesOver: go on although the owner is running.
    ///   - acceptsLoss: go on although the prefix is empty, or objects of this cluster are gone.
    package func run(takesOver: Bool, acceptsLoss: Bool) async throws {
        try await target.requirePlace(store.address)
        if let owner = try ArchiveOwner.read(in: store) {
            if owner.clusterID != target.clusterID || target.isOutdated {
                try await take(from: owner, evenIfRunning: takesOver, acceptsLoss: acceptsLoss)
            }
        } else {
            guard acceptsLoss else {
                throw ArchiveProblem(
                    "nothing was changed: there is no archive at \(store.address). Correct the prefix, or add --accept-loss to begin a new "
                        + "archive, without the records that the nodes no longer have")
            }
            try await beginEpoch(after: 0, also: [ConfigChange(key: BrokerConfigs.archiveID.name, value: nil)])
        }
        if let loss = try await ClusterFlush.run(target.client, within: .seconds(3600)).losses.first {
            throw ArchiveProblem("the cluster owns the archive, but it is incomplete: \(loss). Run `martlet archive verify`")
        }
        report("cluster \(target.clusterID) owns the archive, which is up to date")
    }

    private func take(from owner: ArchiveOwner, evenIfRunning: Bool, acceptsLoss: Bool) async throws {
        guard owner.archiveID == target.archiveID || target.archiveID.isEmpty && owner.clusterID == target.clusterID else {
            throw ArchiveProblem("this cluster has never owned that archive: check --bootstrap, or run `martlet archive restore`")
        }
        guard owner.clusterID == target.clusterID || target.holdsConsumers else {
            throw ArchiveProblem(
                "this needs feature level \(FeatureLevel.restoreInProgress): upgrade the nodes that `martlet cluster status` names")
        }
        if !acceptsLoss, owner.clusterID != target.clusterID, let loss = try firstLoss(before: owner) {
            throw ArchiveProblem(
                "nothing was changed, because the archive is no longer as this cluster left it: \(loss). Run `martlet archive restore` "
                    + "on a new cluster to keep what it has now, or add --accept-loss")
        }
        if !evenIfRunning { try await OwnerCheck(store: store, clock: clock, report: report).requireStopped(owner, advice: "Stop it") }
        try await beginEpoch(after: owner.epoch)
        report(
            "what the previous owner has archived is kept for limits.archive.keep-inherited-ms. To read it, run "
                + "`martlet archive restore TOPIC --as NAME --read-only --owner-epoch \(owner.epoch)`")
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

    private func beginEpoch(after epoch: UInt32, also changes: [ConfigChange] = []) async throws {
        let (key, end) = (BrokerConfigs.archiveTakeoverEpoch.name, clock.now + Self.waitMax)
        try await target.client.alterNodeConfigs(nil, changes + [ConfigChange(key: key, value: "\(epoch)")])
        while clock.now < end {
            if let owner = try ArchiveOwner.read(in: store), owner.epoch > epoch, owner.clusterID == target.clusterID { return }
            try await Task.sleep(for: .milliseconds(200))
        }
        try await target.client.alterNodeConfigs(nil, [ConfigChange(key: key, value: nil)])
        throw ArchiveProblem("the cluster has not become the archive's owner: `martlet archive status` shows why")
    }
}
