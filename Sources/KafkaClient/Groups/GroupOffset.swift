/// A committed offset.
public struct GroupOffset: Hashable, Sendable {
    /// The offset of the next record to read.
    public var offset: Int64
    /// The leader epoch of the last consumed record; nil if unknown (KIP-320).
    public var leaderEpoch: Int32?
    /// Free-form text that the client committed with the offset.
    public var metadata: String

    public init(offset: Int64, leaderEpoch: Int32? = nil, metadata: String = "") {
        self.offset = offset
        self.leaderEpoch = leaderEpoch
        self.metadata = metadata
    }
}
