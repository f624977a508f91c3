package import NIOCore

/// The state of a partition's log at one Raft entry, without the records. A lagging replica receives it before the records.
package struct LogSnapshot: Hashable, Sendable {
    /// The last Raft entry that the snapshot includes.
    package var applied: AppliedPosition
    package var startOffset: Int64
    package var endOffset: Int64
    package var epochs: EpochTable
    /// The first offset whose leader epoch must be kept. It is below ``startOffset`` if older records are in the archive.
    package var epochStart: Int64
    /// See ``PartitionLog/Opened/ownerState``.
    package var ownerState: ByteBuffer
    /// The staged records replace all records of the log. Otherwise they follow them.
    package var replacesRecords = false

    package init(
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
