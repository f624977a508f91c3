import ArchiveFormat
import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage
import TieredStorage

extension Partition {
    /// Whole committed batches from `offset`, from the disk or the archive, whatever the replica's role. Blocks.
    func replicatedRecords(from offset: Int64, bytesMax: Int) throws(StorageError) -> RecordData {
        let found: ArchivedSegment?
        do { found = offset < inspector.localStart ? try state.archive.segment(holding: offset) : nil } catch {
            throw StorageError(ofArchive: error)
        }
        guard let segment = found, let store = state.environment.archive else {
            return try inspector.localRecords(from: offset, bytesMax: bytesMax)
        }
        do {
            var batches = try ArchiveObject(segment, of: settings.place, in: store).batches
            while case let header = try RecordBatchHeader(parsing: batches), header.nextOffset <= offset {
                batches.moveReaderIndex(forwardBy: header.sizeInBytes)
            }
            return .bytes(batches)
        } catch {
            throw StorageError(ofArchive: error)
        }
    }
}
