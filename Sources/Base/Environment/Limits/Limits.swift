/// Every limit of a node in one value. Each field says what happens at it. The simulator draws it at random, small and large.
public struct Limits: Sendable {
    public var memory = MemoryLimits()
    public var raft = RaftLimits()
    public var journal = JournalLimits()
    public var disk = DiskLimits()
    public var recordLog = RecordLogLimits()
    public var scrub = ScrubLimits()
    public var connections = ConnectionLimits()
    /// Bytes of records in one Fetch answer (Kafka: `fetch.max.bytes`). The first batch goes whole even if it is larger.
    public var fetchBytesMax = 55 << 20
    /// Incremental fetch sessions kept (Kafka: `max.incremental.fetch.session.cache.slots`). At the limit one that was idle for two minutes
    /// gives way; else the client is served without a session, which costs it nothing but bytes.
    public var fetchSessionsMax = 1000
    public var metadata = MetadataLimits()
    public var snapshots = SnapshotLimits()
    public var archive = ArchiveLimits()
    public var peers = PeerLimits()
    public var forwarding = ForwardingLimits()
    public var groups = GroupLimits()
    public var audit = AuditLimits()
    /// Only those that were changed, by their type.
    private var ofFeatures: [ObjectIdentifier: any FeatureLimits] = [:]

    public init() {}

    package subscript<Group: FeatureLimits>(type: Group.Type) -> Group {
        get { ofFeatures[ObjectIdentifier(type)].flatMap { $0 as? Group } ?? Group() }
        set { ofFeatures[ObjectIdentifier(type)] = newValue }
    }
}

/// Limits that a feature declares in its own folder, and adds to ``Limits`` with an extension.
package protocol FeatureLimits: Sendable {
    init()
}
