import Environment
import KafkaRecords
import NIOCore
import RecordLog

/// A partition's state, rebuilt from an earlier cluster's archive. The records stay in the archive, and the local log continues after them.
struct RestoredPartition {
    var snapshot: PartitionSnapshot
    /// Abort markers, one batch each, for the transactions that are open at the end of the archive. No coordinator would end them.
    var markers: ByteBuffer

    /// Scans the archive. Blocks. It downloads an object's records only if they include transactions.
    /// - Parameters:
    ///   - epoch: the epoch of the leader that restores the partition.
    ///   - now: milliseconds since the Unix epoch.
    ///   - abortedMax: once the image lists this many aborted transactions, it drops those that lie within a single object.
    init(
        _ place: ArchivePlace, in store: any ObjectStore, epoch: Int32, at now: Int64, abortedMax: Int = .max, mutant: Mutant? = nil
    ) throws(StorageError) {
        var image = PartitionImage()
        var epochs = EpochTable()
        let names = try Self.names(place, in: store)
        for name in mutant == .leftoversRestored ? names : ArchivedName.history(names) {
            let path = place.name(of: name)
            let label = try Self.label(path, in: store)
            guard label.segment.name == name else { throw .corrupt("\(path) holds a different segment than its name indicates") }
            image.archive.append(label.segment, logStart: image.archive.endOffset ?? name.baseOffset)
            image.requireFeatureLevel(label.segment.featureLevel)
            // Records that compaction removed before the first batch may be of any earlier epoch.
            epochs.begin(name.generation == 0 ? label.firstEpoch : 0, at: name.baseOffset)
            if label.hasTransactions { try Self.noteTransactions(of: ColdSegments.object(label.segment, of: place, in: store), in: &image) }
            if image.transactions.isDueForIndexing(perSegment: abortedMax) { image.indexAborted(nextAt: name.endOffset) }
            // The epoch's exact start is unknown. A later start is safe: no client sees the previous epoch end too early.
            epochs.begin(label.lastEpoch, at: name.endOffset)
        }
        let end = image.archive.endOffset ?? 0
        markers = Self.endOpen(in: &image, at: end, epoch, now)
        // The new cluster assigns producer ids from the beginning, so forget the old producers.
        image.producers = ProducerTable()
        image.archive.isRestored = true
        snapshot = PartitionSnapshot(startOffset: end, endOffset: end, epochs: epochs, image: image)
    }

    private static func names(_ place: ArchivePlace, in store: any ObjectStore) throws(StorageError) -> [ArchivedName] {
        do throws(ObjectStoreError) {
            return try store.names(place.prefix).compactMap(place.parts(of:))
        } catch {
            throw .archiveUnavailable("\(error)")
        }
    }

    private static func label(_ path: String, in store: any ObjectStore) throws(StorageError) -> ArchiveLabel {
        do {
            return try ArchiveLabel.read(path, in: store)
        } catch let error as ObjectStoreError {
            throw .archiveUnavailable("\(error)")
        } catch {
            throw .corrupt("\(path): \(error)")
        }
    }

    private static func noteTransactions(of object: ArchiveObject, in image: inout PartitionImage) throws(StorageError) {
        do throws(RecordsError) {
            for batch in try RecordBatch.all(in: object.batches) where batch.header.isTransactional {
                let header = batch.header
                if header.isControl {
                    if case .commit = try batch.controlMarker() {
                        image.endTransaction(of: header, serial: 0, commits: true)
                    } else {
                        image.endTransaction(of: header, serial: 0, commits: false)
                    }
                } else {
                    image.note(ProducerState.Batch(header), producer: header.producerID, epoch: header.producerEpoch, isTransactional: true)
                }
            }
        } catch {
            throw .corrupt("\(error)")
        }
    }

    private static func endOpen(in image: inout PartitionImage, at end: Int64, _ epoch: Int32, _ now: Int64) -> ByteBuffer {
        var markers = ByteBuffer()
        var offset = end
        for (id, state) in image.producers.sortedByID where state.transactionStart != nil {
            do throws(RecordsError) {
                let marker = try RecordBatch.endOfTransaction(
                    .abort(coordinatorEpoch: 0), producerID: id, producerEpoch: state.epoch, timestamp: now, baseOffset: offset,
                    leaderEpoch: epoch)
                image.endTransaction(of: try RecordBatchHeader(parsing: marker), serial: 0, commits: false)
                markers.writeImmutableBuffer(marker)
            } catch {
                violated("encoding a transaction marker must not fail: \(error)")
            }
            offset += 1
        }
        return markers
    }

    // MARK: - Encoding as a log entry

    var encoded: ByteBuffer {
        let snapshot = snapshot.encoded(at: FeatureLevel.archive)
        var buffer = ByteBuffer()
        buffer.writeInteger(UInt32(snapshot.readableBytes))
        buffer.writeImmutableBuffer(snapshot)
        buffer.writeImmutableBuffer(markers)
        return buffer
    }

    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let count = bytes.readInteger(as: UInt32.self), let part = bytes.readSlice(length: Int(count)),
            let snapshot = PartitionSnapshot(decoding: part)
        else { return nil }
        self.snapshot = snapshot
        markers = bytes
    }
}
