import Coordination
import Environment
import NIOCore
import Storage

/// How a coordinator of transactions has another node's partition write an outcome.
enum TransactionEndCoding {
    static func question(_ end: TransactionEnd, in partition: RaftGroupID) -> ByteBuffer {
        var writer = EntryWriter(capacity: 48)
        writer.int(PeerRequestKind.endTransaction.rawValue)
        writer.int(partition.rawValue)
        writer.int(end.producerID)
        writer.int(end.producerEpoch)
        writer.flag(end.commits)
        writer.int(end.serial)
        writer.int(end.coordinatorEpoch)
        // Only in clusters whose nodes all know it.
        if end.raisesEpoch { writer.flag(true) }
        return writer.buffer
    }

    static func end(_ question: ByteBuffer) throws(EntryCodingError) -> (partition: RaftGroupID, TransactionEnd) {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        let partition = RaftGroupID(try reader.int())
        var end = TransactionEnd(
            producerID: try reader.int(), producerEpoch: try reader.int(), commits: try reader.flag(), serial: try reader.int(),
            coordinatorEpoch: try reader.int())
        if reader.buffer.readableBytes > 0 { end.raisesEpoch = try reader.flag() }
        return (partition, end)
    }

    static func answer(_ isWritten: Bool) -> ByteBuffer {
        var writer = EntryWriter(capacity: 2)
        writer.int(PeerRequestKind.endTransaction.rawValue)
        writer.flag(isWritten)
        return writer.buffer
    }

    static func isWritten(_ answer: ByteBuffer) throws(EntryCodingError) -> Bool {
        var reader = EntryReader(answer)
        let kind = try reader.int(UInt8.self)
        guard kind == PeerRequestKind.endTransaction.rawValue else {
            throw EntryCodingError(description: "unexpected response kind \(kind)")
        }
        return try reader.flag()
    }
}
