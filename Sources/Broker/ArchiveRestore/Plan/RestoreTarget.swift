import ArchiveFormat
import ClusterMetadata
import Environment

/// The cluster that a restore fills, as it was when the restore began.
package struct RestoreTarget: Sendable {
    let clusterID: String
    /// The ids of its topics, by name.
    let topics: [String: String]
    /// Whether a restore may hold all topics, because the cluster has none besides the registry's.
    let mayHoldAll: Bool
    /// The id of the archive that the cluster uses; empty if it has used none.
    let archiveID: String
    /// An earlier run that has not finished.
    let pending: PendingRestore?
    let nodes: [Int32]
    /// Whether the cluster reports that the archive is ahead of it.
    let isOutdated: Bool

    /// - Parameter settings: the cluster-wide settings.
    package init(clusterID: String, nodes: [Int32], settings: [String: String], topics: [String: String], isOutdated: Bool) {
        self.clusterID = clusterID
        self.nodes = nodes
        self.topics = topics
        self.isOutdated = isOutdated
        mayHoldAll = topics.keys.allSatisfy { $0 == RegistryTopic.name }
        archiveID = BrokerConfigs.archiveID.value(in: settings)
        pending = PendingRestore(BrokerConfigs.archiveRestore.value(in: settings))
    }

    /// Checks that every node would read the archive that the command reads. Otherwise the topics would come back empty.
    func requireArchive(ownedBy owner: ArchiveOwner?, readOnly: Bool, in cluster: any RestoreCluster) throws {
        try cluster.requireSameArchive(on: nodes)
        guard readOnly || archiveID.isEmpty || archiveID == owner?.archiveID else {
            throw ArchiveProblem("the cluster already owns another archive: restore into a new cluster, or use --read-only")
        }
        guard readOnly || !isOutdated else {
            throw ArchiveProblem(
                "the archive is ahead of this cluster, and a restore cannot add the newer records to its topics: "
                    + "restore into a new cluster, or discard them with `martlet archive reclaim`")
        }
    }

    func state(of name: String, for restore: TopicRestore, in cluster: any RestoreCluster) throws -> PlannedTopic.State {
        let source = restore.entry.topic
        let key = TopicConfigs.archiveOrigin.name
        guard let id = topics[name] else { return .new }
        guard source.isArchived else { return .present }
        // After a takeover, the topic has the same id as in the earlier owner epoch, but other records.
        guard id != source.id else { return restore.ownerEpoch == nil ? .present : .conflict }
        guard let has = try cluster.origin(ofTopic: name), let wanted = ArchiveOrigin(restore.configs(asTopic: name)[key] ?? ""),
            has.topicID == wanted.topicID, has.isReadOnly == wanted.isReadOnly, has.ownerEpoch == wanted.ownerEpoch
        else { return .conflict }
        // The offsets of this run must belong to the same point as the topic's records. A running owner renews its point.
        let hasPoint = !has.isWhole && !has.ends.isEmpty
        let isSamePoint = hasPoint == (restore.point != nil) && (!hasPoint || !has.isReadOnly || has.ends == wanted.ends)
        return isSamePoint ? .present : .conflict
    }
}
