import Algorithms
import ArchiveFormat
import Environment
import NIOCore
import Raft
import Replication
import Storage

/// Merges the small objects of a slow partition, which would otherwise cost a request each to read, to restore and to delete. Runs on the
/// leader when nothing else is due. Compaction does the same for a compacted topic.
final class ArchiveMerger {
    /// Which runs of objects may become one.
    struct Rules {
        var countMin: Int
        var bytesMax: Int64
        /// Between the oldest and the newest of the objects' largest timestamps. Retention deletes whole objects, so a merge delays it
        /// by this much.
        var millisecondsMax: Int64
        /// Whether objects without timestamps must stay as they are.
        var needsTimestamps: Bool

        /// A job reads its objects one after the other, so it takes at most this many times ``countMin``.
        static let countFactor = 8

        /// The first run that is long enough, as long as it can be.
        func firstRun(in segments: ArraySlice<ArchivedSegment>) -> ArraySlice<ArchivedSegment>? {
            let least = max(2, countMin)
            for first in segments.indices.dropLast(least - 1) {
                var bytes = Int64(0)
                var oldest = Int64.max
                var newest = Int64.min
                let base = segments[first].baseOffset
                let run = segments[first...].prefix(least * Self.countFactor).prefix { segment in
                    bytes += segment.size
                    oldest = min(oldest, max(0, segment.maxTimestamp))
                    newest = max(newest, max(0, segment.maxTimestamp))
                    // An object's index stores relative offsets in 32 bits.
                    return bytes <= bytesMax && newest - oldest <= millisecondsMax && (segment.maxTimestamp >= 0 || !needsTimestamps)
                        && segment.endOffset - base <= Int64(UInt32.max)
                }
                if run.count >= least { return run }
            }
            return nil
        }
    }

    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private(set) var backoff = StoreBackoff()
    /// No run begins below this offset.
    private var searchedBelow: Int64 = 0
    /// The archive's end at the last search that found nothing.
    private var searchedEnd: Int64?

    init(_ partition: ArchiveSource, ledger: ObjectLedger) {
        self.partition = partition
        self.ledger = ledger
    }

    private var rules: Rules {
        let settings = partition.settings
        let limits = partition.limits.archive
        // A merge may delay retention by a tenth of its limit.
        return Rules(
            countMin: limits.mergeObjectsMin, bytesMax: min(Int64(limits.objectBytesMax), (settings.retentionBytes ?? .max) / 10),
            millisecondsMax: min(settings.segmentMilliseconds, (settings.retentionMilliseconds ?? .max) / 10),
            needsTimestamps: settings.retentionMilliseconds != nil)
    }

    /// The objects that one search looks at; nil if they cannot be read. A new leader works through a long list in many searches.
    private var window: [ArchivedSegment]? {
        let least = max(2, rules.countMin)
        guard partition.archive.segments.count >= least else { return [] }
        // Each run has an object that is this small, and begins in its page or in the one before.
        let smallMax = rules.bytesMax / Int64(least)
        let pages = partition.archive.segments.pages(upTo: .max)
        let large = pages[pages.partitioningIndex { $0.endOffset > searchedBelow }...].prefix { $0.sizeMin > smallMax }
        let start = max(searchedBelow, large.last?.baseOffset ?? 0)
        return partition.lookUp { try $0.segments.objects(from: start, countMax: 2 * Rules.countFactor * least) }
    }

    private var nextRun: ArraySlice<ArchivedSegment>? { window.flatMap { rules.firstRun(in: $0[...]) } }

    func isDue(at now: Instant) -> Bool {
        guard partition.uploadsRecords, partition.settings.compaction == nil else {
            backoff.succeeded()
            return false
        }
        guard now >= backoff.pausedUntil, searchedEnd != partition.archiveEnd, let searched = window else { return false }
        if rules.firstRun(in: searched[...]) != nil { return true }
        backoff.succeeded()
        if searched.last?.endOffset ?? .max >= partition.archiveEnd { searchedEnd = partition.archiveEnd }
        searchedBelow = max(searchedBelow, searched.suffix(rules.countMin).first?.baseOffset ?? 0)
        return false
    }

    func run(in store: any ObjectStore, epoch: Int32, generation: UInt32, done: @escaping () -> Void) {
        guard let sources = nextRun.map({ Array($0) }), let base = sources.first?.baseOffset, let end = sources.last?.endOffset else {
            return done()
        }
        let place = partition.settings.place
        let topic = partition.settings.archive?.topic ?? ArchivedTopic()
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> Result<ArchivedSegment?, StorageError> in
            do {
                return .success(try Self.merge(sources, of: place, topic, epoch: epoch, generation: generation, in: store))
            } catch {
                return .failure(StorageError(ofArchive: error))
            }
        } done: { [self] merged in
            guard partition.leaderEpoch == epoch else { return done() }
            // Unless it is logged, the new object is a stray. It may exist even if its upload seemed to fail.
            ledger.noteStray(ArchivedName(baseOffset: base, endOffset: end, epoch: epoch, generation: generation))
            switch merged {
            case .success(let segment?):
                backoff.succeeded()
                // If the entry is rejected, do not merge the same objects again at once.
                backoff.pausedUntil = partition.environment.clock.now + PartitionArchiver.interval
                searchedBelow = base
                partition.proposeReplacement(segment, done: done)
            case .success(nil):
                if end > partition.logStart {
                    partition.environment.log(
                        .warning, "\(partition.name): offsets \(base) to \(end - 1) are not merged, because an object is missing or damaged"
                    )
                }
                searchedBelow = end
                done()
            case .failure(let error):
                backoff.failed("cannot merge small objects: \(error.cause)", in: partition)
                done()
            }
        }
    }

    /// Blocks.
    /// - Returns: nil if one of the objects is missing or damaged.
    private static func merge(
        _ sources: [ArchivedSegment], of place: ArchivePlace, _ topic: ArchivedTopic, epoch: Int32, generation: UInt32,
        in store: any ObjectStore
    ) throws -> ArchivedSegment? {
        var batches = ByteBuffer()
        batches.reserveCapacity(Int(sources.reduce(0) { $0 + $1.size }))
        for source in sources {
            do {
                batches.writeImmutableBuffer(try ArchiveObject(source, of: place, in: store).batches)
            } catch {
                guard error is ArchiveObjectError || error as? ObjectStoreError == .notFound else { throw error }
                return nil
            }
        }
        let object = try ArchiveObject(batches, of: place, topic, epoch: epoch, compacted: (sources[0].baseOffset, generation))
        try store.create(place.name(of: object.segment), object.content)
        return object.segment
    }
}
