public import NIOCore

/// What a partition's log is at one entry, but for its records: what a replica that is behind gets first.
public struct LogSnapshot: Hashable, Sendable {
    /// The last Raft entry in it.
    public var applied: AppliedPosition
    public var startOffset: Int64
    public var endOffset: Int64
    public var epochs: EpochTable
    /// The first offset whose epoch is of interest: below ``startOffset`` if older records stand elsewhere.
    public var epochStart: Int64
    /// See ``PartitionLog/Opened/ownerState``.
    public var ownerState: ByteBuffer
    /// The staged records replace all records of the log. Otherwise they follow them.
    public var replacesRecords = false

    public init(
        applied: AppliedPosition, startOffset: Int64, endOffset: Int64, epochs: EpochTable, epochStart: Int64? = nil, ownerState: ByteBuffer
    ) {
        self.applied = applied
        self.startOffset = startOffset
        self.endOffset = endOffset
        self.epochs = epochs
        self.epochStart = min(epochStart ?? startOffset, startOffset)
        self.ownerState = ownerState
    }
}
