package import ArchiveFormat
package import ClusterMetadata

/// The requests of a restore or a reclaim to its cluster. Each call blocks, like those of `ObjectStore`, and retries passing errors.
package protocol RestoreCluster {
    func describe() throws -> RestoreTarget
    /// Throws unless the nodes are configured with the bucket and the prefix that the procedure reads.
    func requireSameArchive(on nodes: [Int32]) throws
    /// Changes cluster-wide settings.
    func configure(_ updates: [ConfigUpdate]) throws
    /// Waits until the nodes hold the consumers back, and have found that they can use the archive.
    func awaitReadiness(of nodes: [Int32]) throws
    /// Adds the manifest's settings, users, ACLs and quotas that the cluster lacks.
    /// - Parameter hasOwnTopics: whether the cluster has topics that do not come from the archive.
    func restoreState(of manifest: ClusterManifest, hasOwnTopics: Bool, isDryRun: Bool) throws -> RestoredState
    /// Has all nodes upload what waits for the archive.
    /// - Returns: the nodes' reports of missing objects.
    func flush(within limit: Duration) throws -> [String]

    /// nil if the topic was not restored.
    func origin(ofTopic name: String) throws -> ArchiveOrigin?
    func topics(heldBy restore: PendingRestore) throws -> [String]
    /// The values that a new topic gets for the settings that it does not set.
    /// - Parameter name: a topic that does not exist. It is not created.
    func topicDefaults(probing name: String, replicationFactor: Int16?) throws -> (configs: [String: String], replicationFactor: Int16)
    func createTopic(_ name: String, partitions: Int32, replicationFactor: Int16, configs: [String: String], validateOnly: Bool) throws
    /// Waits until all partitions of a topic can be read.
    /// - Returns: the offsets of each partition.
    func awaitExtents(ofTopic name: String) throws -> [Int32: Range<Int64>]

    /// By topic and partition.
    func committedOffsets(of group: String) throws -> [String: [Int32: Int64]]
    /// - Parameters:
    ///   - offsets: by topic.
    ///   - restore: the restore that holds these topics; nil if none does.
    func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, as restore: PendingRestore?) throws

    /// By topic and partition. Partitions without a start offset are left out.
    func startOffsets(ofShareGroup group: String) throws -> [String: [Int32: Int64]]

    /// Also restores the delivery state of the offsets that have one.
    /// - Parameter offsets: by topic.
    func setStartOffsets(_ offsets: [String: [RecoveryPoint.Offset]], ofShareGroup group: String) throws
}

extension RestoreCluster {
    /// Records that a restore is under way. nil ends it, and lets the consumers in.
    func record(_ restore: PendingRestore?) throws {
        try configure([ConfigUpdate(name: BrokerConfigs.archiveRestore.name, value: restore?.description)])
    }
}

/// The result of restoring a manifest's settings, users, ACLs and quotas.
package struct RestoredState: Sendable {
    /// What was restored or left out, for the operator.
    package var lines: [String] = []
    /// What could not be restored, and why.
    package var failures: [String] = []
    /// The one of ``failures`` that is about the ACLs.
    package var aclFailure: String?

    package init() {}
}
