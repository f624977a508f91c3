/// Limits of what goes to the archive and comes from there.
public struct ArchiveLimits: Sendable {
    /// Bytes of records in one object. A larger record batch has one of its own.
    public var objectBytesMax = 16 << 20
    /// The longest that records wait before they are sent, however few they are: so much is lost at most if all machines are.
    public var delayMax: Duration = .seconds(600)
    /// Objects that one core sends at a time.
    public var uploadsMax = 2
    /// Bytes of archived records that a node keeps on its disk for those who read them. At the limit those go that were read the longest ago.
    public var copiesBytesMax: Int64 = 1 << 30

    public init() {}
}
