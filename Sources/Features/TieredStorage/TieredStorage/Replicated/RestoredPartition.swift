import Environment
import NIOCore
import Storage

/// A partition's state, rebuilt from an earlier cluster's archive. The records stay in the archive, and the local log continues after them.
struct RestoredPartition: Sendable {
    var snapshot: PartitionSnapshot
    /// The first batches of the local log: those that stay of an object that the recovery point cuts, and then an abort marker for each
    /// transaction that is still open. No coordinator would end these transactions.
    var batches: ByteBuffer

    init(snapshot: PartitionSnapshot, batches: ByteBuffer) {
        self.snapshot = snapshot
        self.batches = batches
    }

    /// As a log entry.
    var encoded: ByteBuffer {
        let snapshot = snapshot.encoded(at: .archive)
        var buffer = ByteBuffer()
        buffer.writeInteger(UInt32(snapshot.readableBytes))
        buffer.writeImmutableBuffer(snapshot)
        buffer.writeImmutableBuffer(batches)
        return buffer
    }

    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let count = bytes.readInteger(as: UInt32.self), let part = bytes.readSlice(length: Int(count)),
            let snapshot = PartitionSnapshot(decoding: part, sections: [PartitionArchive.self])
        else { return nil }
        self.init(snapshot: snapshot, batches: bytes)
    }
}
