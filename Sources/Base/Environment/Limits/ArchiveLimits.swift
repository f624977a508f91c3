/// Limits of what goes to the archive and comes from there.
public struct ArchiveLimits: Sendable {
    /// How often a partition's leader checks that all its objects are still in the store, and the controller that a restore could
    /// read the archive. Each check lists the objects.
    /// Setting: operational.
    public var auditInterval: Duration = .seconds(21_600)
    /// Maximum bytes of records in one object. A larger record batch gets its own object. Setting: tuning.
    public var objectBytesMax = 16 << 20
    /// The longest that records wait before they are uploaded, however few they are. This bounds what is lost if all machines are lost.
    /// Setting: operational.
    public var delayMax: Duration = .seconds(600)
    /// How often the controller writes a heartbeat to the archive. A restore, and a cluster after a cold start, wait for two missed ones
    /// before they change the archive. Setting: operational.
    public var heartbeatInterval: Duration = .seconds(10)
    /// Concurrent uploads per core. Setting: tuning.
    public var uploadsMax = 4
    /// How long a node relies on its last check that its cluster owns the archive. A later write checks again first.
    public var ownerCheckAgeMax: Duration = .seconds(5)
    /// Objects in one page of a partition's manifest, and of its checkpoints. At the limit another page begins.
    public var manifestPageObjects = 512
    /// Consecutive small objects of a partition that are merged into one. Fewer are left as they are. Setting: tuning.
    public var mergeObjectsMin = 32
    /// How long after a restore or a takeover the previous owner's objects and manifests are kept, so that a restore can be repeated.
    /// Setting: operational.
    public var keepInherited: Duration = .seconds(7 * 86_400)
    /// How long objects are kept after merging or compaction has replaced them, so that a rehearsal or a verification can finish, and
    /// after their topic is deleted, so that it can be restored. Setting: operational.
    public var keepReplaced: Duration = .seconds(86_400)
    /// Objects that one job deletes. The rest wait for the next job, so that uploads get their turn.
    public var removalsMax = 64
    /// How long after a topic's deletion its objects are looked for a second time, to find uploads that were still running.
    public var secondSweepDelay: Duration = .seconds(120)
    /// How long a stopping node waits for the upload of records that are not archived yet. It then stops anyway. Setting: operational.
    public var stopFlushMax: Duration = .seconds(10)
    /// Bytes of archived records that a node caches on its disk for consumers. At the limit the least recently read are evicted.
    /// Setting: operational.
    public var copiesBytesMax: Int64 = 1 << 30
    /// Archived objects, or parts of them, that one core caches. They keep no file open. At the limit the least recently read are evicted.
    public var copiesMax = 2048

    public init() {}
}
