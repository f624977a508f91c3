import ArchiveFormat
import Environment
import KafkaRecords
import NIOCore
import RecordLog
import Storage

/// Builds a ``RestoredPartition`` from archived objects, in the order of their offsets.
struct RestoredPartitionBuilder: Sendable {
    private let startOffset: Int64
    private let abortedMax: Int
    private var image = PartitionImage()
    private var epochs = EpochTable()
    /// The batches before the cut in the object that is cut. They go into the local log, so that the archive holds only whole objects.
    private var kept: [RecordBatch] = []

    /// - Parameter abortedMax: once the image lists this many aborted transactions, it drops those that lie within a single object.
    init(startOffset: Int64, abortedMax: Int) {
        self.startOffset = startOffset
        self.abortedMax = abortedMax
    }

    /// Adds a whole object.
    /// - Parameter batches: may be empty if the object has no transactions.
    mutating func append(_ label: ArchiveLabel, batches: [RecordBatch]) throws(RecordsError) {
        let segment = label.segment
        try noteTransactions(in: batches)
        image.update(PartitionArchive.self) { [startOffset] in $0.append(segment, logStart: $0.endOffset ?? startOffset) }
        image.requireFeatureLevel(segment.featureLevel)
        // Records that compaction removed before the first batch may be of any earlier epoch.
        epochs.begin(segment.generation == 0 ? label.firstEpoch : 0, at: segment.baseOffset)
        if image.transactions.isDueForIndexing(perSegment: abortedMax) { image.indexAborted(nextAt: segment.endOffset) }
        // The epoch's exact start is unknown. A later start is safe: no client sees the previous epoch end too early.
        epochs.begin(label.lastEpoch, at: segment.endOffset)
    }

    /// Ends the partition inside the object with these batches.
    mutating func end(with batches: [RecordBatch], below cut: Int64) throws(RecordsError) {
        kept = batches.filter { $0.header.nextOffset > startOffset && $0.header.baseOffset < cut }
        try noteTransactions(in: batches.filter { $0.header.baseOffset < cut })
    }

    private mutating func noteTransactions(in batches: [RecordBatch]) throws(RecordsError) {
        for batch in batches where batch.header.isTransactional {
            let header = batch.header
            if header.isControl {
                let commits = if case .commit = try batch.controlMarker() { true } else { false }
                image.endTransaction(of: header, serial: 0, commits: commits)
            } else {
                image.note(ProducerState.Batch(header), producer: header.producerID, epoch: header.producerEpoch, isTransactional: true)
            }
        }
    }

    /// - Parameters:
    ///   - epoch: the epoch of the leader that restores the partition.
    ///   - now: milliseconds since the Unix epoch.
    func result(epoch: Int32, at now: Int64) -> RestoredPartition {
        var image = image
        let localStart = image.archive.endOffset ?? min(startOffset, kept.first?.header.baseOffset ?? .max)
        var batches = ByteBuffer()
        for batch in kept { batches.writeImmutableBuffer(batch.bytes) }
        var offset = kept.last?.header.nextOffset ?? localStart
        for (id, state) in image.producers.open {
            do throws(RecordsError) {
                let marker = try RecordBatch.endOfTransaction(
                    .abort(coordinatorEpoch: 0), producerID: id, producerEpoch: state.epoch, timestamp: now, baseOffset: offset,
                    leaderEpoch: epoch)
                image.endTransaction(of: try RecordBatchHeader(parsing: marker), serial: 0, commits: false)
                batches.writeImmutableBuffer(marker)
            } catch {
                violated("encoding a transaction marker must not fail: \(error)")
            }
            offset += 1
        }
        // The new cluster has no record of the producer ids that were assigned, so forget the old producers.
        image.producers = ProducerTable()
        image.update(PartitionArchive.self) { $0.isRestored = true }
        return RestoredPartition(
            snapshot: PartitionSnapshot(startOffset: localStart, endOffset: localStart, epochs: epochs, image: image), batches: batches)
    }
}
