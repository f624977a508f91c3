package import NIOCore

/// A committed and validated record batch (magic 2) to append to the log. Its base offset and leader epoch are final.
package struct LogBatch: Sendable {
    /// The batch, or its first piece.
    package var bytes: ByteBuffer
    /// The remaining pieces; usually empty.
    package var rest: [ByteBuffer] = []
    package var baseOffset: Int64
    package var lastOffset: Int64
    /// The maximum timestamp from the batch header, in milliseconds; -1 for none.
    package var maxTimestamp: Int64
    package var leaderEpoch: Int32
    /// The Raft entry that carried the batch.
    package var applied: AppliedPosition

    package init(
        bytes: ByteBuffer, rest: [ByteBuffer] = [], baseOffset: Int64, lastOffset: Int64, maxTimestamp: Int64, leaderEpoch: Int32,
        applied: AppliedPosition
    ) {
        self.bytes = bytes
        self.rest = rest
        self.baseOffset = baseOffset
        self.lastOffset = lastOffset
        self.maxTimestamp = maxTimestamp
        self.leaderEpoch = leaderEpoch
        self.applied = applied
    }

    /// Bytes of the whole batch.
    package var size: Int {
        var size = bytes.readableBytes
        for piece in rest { size += piece.readableBytes }
        return size
    }
}
