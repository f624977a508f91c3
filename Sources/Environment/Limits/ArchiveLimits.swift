/// Limits of what goes to the archive and comes from there.
public struct ArchiveLimits: Sendable {
    /// How often a partition's leader checks that all its objects are still in the store. Each check lists the partition's objects.
    public var auditInterval: Duration = .seconds(21_600)
    /// Maximum bytes of records in one object. A larger record batch gets its own object.
    public var objectBytesMax = 16 << 20
    /// The longest that records wait before they are uploaded, however few they are. This bounds what is lost if all machines are lost.
    public var delayMax: Duration = .seconds(600)
    /// Concurrent uploads per core.
    public var uploadsMax = 2
    /// Bytes of archived records that a node caches on its disk for consumers. At the limit the least recently read are evicted.
    public var copiesBytesMax: Int64 = 1 << 30
    /// Archived objects, or parts of them, that one core caches. They keep no file open. At the limit the least recently read are evicted.
    public var copiesMax = 2048

    public init() {}
}
