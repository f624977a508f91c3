import Environment
import KafkaRecords
import NIOCore
import RecordLog
import Replication

/// Rebuilds a partition's state from an earlier cluster's archive, in steps of many objects. A step that fails loses only its own
/// work.
///
/// It reads the footer of every object, and the records only of those with transactions.
struct RestoreScan: Sendable {
    struct Rules: Sendable {
        /// The partition ends at its first commit marker from this offset on; nil keeps everything.
        var recoveryEnd: Int64?
        var skipsGaps = false
        /// The owner whose manifest is restored; nil for the latest.
        var ownerEpoch: UInt32?
        /// Once the image lists this many aborted transactions, it drops those that lie within a single object.
        var abortedMax = Int.max
        /// Bytes of whole objects that are downloaded at a time.
        var downloadBytesMax: Int64 = 64 << 20
        /// A step ends with its slowest request, so small steps would spend much of their time waiting for retries.
        var objectsPerStep = 2048
        var mutant: Mutant?
    }

    /// An object's footer, and its records if it has transactions and they are downloaded.
    private typealias Found = (label: ArchiveLabel, object: ArchiveObject?)

    private let source: ArchivedPartition
    private let rules: Rules
    /// The objects that are not scanned yet.
    private var rest: ArraySlice<ArchivedPartition.Object>
    private var image = PartitionImage()
    private var epochs = EpochTable()
    /// The batches before the cut in the object that is cut. They go into the local log, so that the archive holds only whole objects.
    private var kept: [RecordBatch] = []

    /// An object up to this size is downloaded together with its footer.
    private static let smallBytesMax: Int64 = 32 << 10

    /// Finds the partition's objects. Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, ``StorageError``.
    init(_ place: ArchivePlace, _ rules: Rules, in store: any ObjectStore) throws {
        let ownerEpoch = min(try ArchiveOwner.read(in: store)?.epoch ?? 0, rules.ownerEpoch ?? .max)
        var source = try ArchivedPartition(place, ownerEpoch: ownerEpoch, in: store, mutant: rules.mutant)
        if rules.skipsGaps {
            source.skip(Set(try place.findMissing(among: source.objects.map(\.name), in: store)))
        } else if let needed = rules.recoveryEnd, source.endOffset < needed {
            throw StorageError.corrupt("\(place.prefix) ends at offset \(source.endOffset), but the recovery point is at \(needed)")
        }
        (self.source, self.rules, rest) = (source, rules, source.objects[...])
    }

    var isFinished: Bool { rest.isEmpty }

    /// Scans the next objects. Blocks. If it throws, the scan has still advanced over a prefix of them, and can go on.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `RecordsError`, ``StorageError``.
    mutating func step(in store: any ObjectStore) throws {
        let place = source.place
        var found = try store.mapConcurrently(Array(rest.prefix(rules.objectsPerStep))) { try Self.readFooter($0, of: place, in: store) }[
            ...]
        while !found.isEmpty, !isFinished {
            var bytes: Int64 = 0
            let next = found.prefix { label, object in
                defer { if label.hasTransactions, object == nil { bytes += label.segment.size } }
                return bytes < rules.downloadBytesMax
            }
            found = found[next.endIndex...]
            let wanted = next.filter { $0.label.hasTransactions && $0.object == nil }.map(\.label.segment)
            var downloaded = try store.mapConcurrently(wanted) { try ArchiveObject($0, of: place, in: store) }[...]
            for (label, object) in next where !isFinished {
                try take(label, label.hasTransactions ? object ?? downloaded.popFirst() : nil)
            }
        }
    }

    private static func readFooter(_ object: ArchivedPartition.Object, of place: ArchivePlace, in store: any ObjectStore) throws -> Found {
        let name = place.name(of: object.name)
        do {
            let small = object.size.flatMap { $0 <= smallBytesMax ? Int($0) : nil } ?? 0
            let (label, whole) = try ArchiveLabel.read(name, withBytesBefore: small, in: store)
            guard label.segment.name == object.name else { throw StorageError.corrupt("\(name) holds other records than its name says") }
            return (label, label.hasTransactions ? try whole.map { try ArchiveObject($0) } : nil)
        } catch {
            if error as? ObjectStoreError == .notFound { throw StorageError.corrupt("\(name) is missing from the archive") }
            throw error is ArchiveObjectError ? StorageError.corrupt("\(name): \(error)") : error
        }
    }

    /// - Parameter object: nil if it has no transactions.
    private mutating func take(_ label: ArchiveLabel, _ object: ArchiveObject?) throws {
        let segment = label.segment
        let batches = try object.map { try RecordBatch.all(in: $0.batches) } ?? []
        let from = rules.mutant == .restorePassesRecoveryPoint ? nil : rules.recoveryEnd.map { max($0, source.startOffset) }
        if let from, segment.endOffset > from, let cut = try object?.firstCommitMarker(from: from) {
            kept = batches.filter { $0.header.nextOffset > source.startOffset && $0.header.baseOffset < cut }
            try noteTransactions(in: batches.filter { $0.header.baseOffset < cut })
            rest = []
            return
        }
        try noteTransactions(in: batches)
        image.archive.append(segment, logStart: image.archive.endOffset ?? source.startOffset)
        image.requireFeatureLevel(segment.featureLevel)
        // Records that compaction removed before the first batch may be of any earlier epoch.
        epochs.begin(segment.generation == 0 ? label.firstEpoch : 0, at: segment.baseOffset)
        if image.transactions.isDueForIndexing(perSegment: rules.abortedMax) { image.indexAborted(nextAt: segment.endOffset) }
        // The epoch's exact start is unknown. A later start is safe: no client sees the previous epoch end too early.
        epochs.begin(label.lastEpoch, at: segment.endOffset)
        rest.removeFirst()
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

    /// The state after a finished scan.
    /// - Parameters:
    ///   - epoch: the epoch of the leader that restores the partition.
    ///   - now: milliseconds since the Unix epoch.
    func result(epoch: Int32, at now: Int64) -> RestoredPartition {
        var image = image
        let localStart = image.archive.endOffset ?? min(source.startOffset, kept.first?.header.baseOffset ?? .max)
        var batches = ByteBuffer()
        for batch in kept { batches.writeImmutableBuffer(batch.bytes) }
        var offset = kept.last?.header.nextOffset ?? localStart
        for (id, state) in image.producers.sortedByID where state.transactionStart != nil {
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
        image.archive.isRestored = true
        return RestoredPartition(
            snapshot: PartitionSnapshot(startOffset: localStart, endOffset: localStart, epochs: epochs, image: image), batches: batches)
    }
}
