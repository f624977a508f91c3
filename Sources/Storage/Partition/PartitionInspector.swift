public import KafkaProtocol
import KafkaRecords
public import NIOCore
public import RecordLog

extension Partition {
    /// Everything that is replicated but the records, as bytes: two replicas that have applied the same entries give the same. For checkers.
    public var replicatedState: ByteBuffer {
        var buffer = image.encoded(at: .max)
        buffer.writeInteger(log.startOffset)
        buffer.writeInteger(log.endOffset)
        for entry in log.epochs.entries {
            buffer.writeInteger(entry.epoch)
            buffer.writeInteger(entry.startOffset)
        }
        return buffer
    }

    /// The first offset that stands on this node's own disk.
    public var localStart: Int64 { log.startOffset }

    /// How far the archive is compacted.
    public var archiveCleanedUpTo: Int64 { image.archive.cleanedUpTo }

    /// Whether this replica leads and serves.
    public var isLeading: Bool { leadership != nil }

    /// The damage that this replica knows of. For checkers.
    public var damage: [SegmentDamage] { log.damage }

    /// Reads all segments and verifies their checksums. Blocks; for checkers.
    public func verifySegments() throws(RecordLogError) { _ = try log.verify() }

    /// Whole committed batches from `offset`, whoever leads. For checkers.
    public func replicatedRecords(from offset: Int64, bytesMax: Int) throws(StorageError) -> RecordData {
        guard offset < highWatermark else { return .empty }
        if offset < log.startOffset, let segment = image.archive.segment(holding: offset), let store = environment.archive {
            var batches = try ColdSegments.object(segment, of: settings.place, in: store).batches
            do throws(RecordsError) {
                while case let header = try RecordBatchHeader(parsing: batches), header.nextOffset <= offset {
                    batches.moveReaderIndex(forwardBy: header.sizeInBytes)
                }
            } catch {
                throw .corrupt("\(error)")
            }
            return .bytes(batches)
        }
        do throws(RecordLogError) {
            return try log.read(from: offset, upTo: highWatermark, maxBytes: bytesMax, minOneBatch: true).records()
        } catch {
            throw StorageError(error)
        }
    }
}
