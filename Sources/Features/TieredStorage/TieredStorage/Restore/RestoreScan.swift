import ArchiveFormat
import Environment
import KafkaRecords
import Storage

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
    }

    /// An object's footer, and its records if it has transactions and they are downloaded.
    private typealias Found = (label: ArchiveLabel, object: ArchiveObject?)

    private let source: ArchivedPartition
    private let rules: Rules
    /// The objects that are not scanned yet.
    private var rest: ArraySlice<ArchivedPartition.Object>
    private var builder: RestoredPartitionBuilder

    /// An object up to this size is downloaded together with its footer.
    private static let smallBytesMax: Int64 = 32 << 10

    /// Finds the partition's objects. Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, ``StorageError``.
    init(_ place: ArchivePlace, _ rules: Rules, in store: any ObjectStore) throws {
        let ownerEpoch = min(try ArchiveOwner.read(in: store)?.epoch ?? 0, rules.ownerEpoch ?? .max)
        var source = try ArchivedPartition(place, ownerEpoch: ownerEpoch, in: store)
        if rules.skipsGaps {
            source.skip(Set(try place.findMissing(among: source.objects.map(\.name), in: store)))
        } else if let needed = rules.recoveryEnd, source.endOffset < needed {
            throw StorageError.corrupt("\(place.prefix) ends at offset \(source.endOffset), but the recovery point is at \(needed)")
        }
        self.source = source
        self.rules = rules
        rest = source.objects[...]
        builder = RestoredPartitionBuilder(startOffset: source.startOffset, abortedMax: rules.abortedMax)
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
        let from = rules.recoveryEnd.map { max($0, source.startOffset) }
        if let from, segment.endOffset > from, let cut = try object?.firstCommitMarker(from: from) {
            try builder.end(with: batches, below: cut)
            rest = []
            return
        }
        try builder.append(label, batches: batches)
        rest.removeFirst()
    }

    /// The state after a finished scan.
    func result(epoch: Int32, at now: Int64) -> RestoredPartition { builder.result(epoch: epoch, at: now) }
}
