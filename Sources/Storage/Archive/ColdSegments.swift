public import Environment
import KafkaProtocol
import NIOCore
import RecordLog

/// What readers of this core's partitions use of the archive: copies of whole segments on the node's disk, one for all who read the same place.
public final class ColdSegments {
    private struct Key: Hashable {
        var group: RaftGroupID
        var segment: ArchivedSegment
    }

    private struct Copy {
        var segment: ColdSegment
        /// Counts on with each use.
        var usedAt: UInt64
    }

    /// See ``ArchiveLimits/copiesBytesMax``: this core's part of it. The one that was used last stays in any case.
    public var bytesMax: Int64 = 0
    private var copies: [Key: Copy] = [:]
    private(set) var byteCount: Int64 = 0
    private var uses: UInt64 = 0
    /// Who waits for those that are on their way.
    private var awaited: [Key: [(Result<ColdSegment, StorageError>) -> Void]] = [:]
    /// Those that did not come. Who asks for one in the next moment gets the same answer, so that readers do not hammer a store that is in trouble.
    private var failures: [Key: (error: StorageError, until: Instant)] = [:]
    private static let failurePause: Duration = .seconds(1)
    /// Why the last one did not come.
    private var trouble: String?

    /// Below the data directory; a file has its name there for a moment only.
    public static let directory = "cold"

    init() {}

    /// Makes the directory, and removes what a crash may have left there.
    public static func prepare(_ disk: any Disk) throws(DiskError) {
        try disk.createDirectory(directory)
        for name in try disk.list(directory) { try disk.remove("\(directory)/\(name)") }
    }

    /// - Parameter done: called on this core.
    func find(_ segment: ArchivedSegment, of partition: PartitionState, done: @escaping (Result<ColdSegment, StorageError>) -> Void) {
        let key = Key(group: partition.group, segment: segment)
        if let copy = copies[key] {
            uses += 1
            copies[key]?.usedAt = uses
            return done(.success(copy.segment))
        }
        if sendFor(segment, of: partition) {
            awaited[key]?.append(done)
        } else {
            done(.failure(failures[key]?.error ?? .archiveUnavailable(PartitionArchiver.withoutArchive)))
        }
    }

    func isAwaited(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool {
        awaited[Key(group: partition.group, segment: segment)] != nil
    }

    /// Has one fetched that is not here. Those who wait for its records are woken when that has ended.
    /// - Returns: whether it is on its way; if not, ``find(_:of:done:)`` answers at once.
    @discardableResult
    func sendFor(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool {
        let (key, clock) = (Key(group: partition.group, segment: segment), partition.environment.clock)
        if awaited[key] != nil { return true }
        guard copies[key] == nil, clock.now >= failures[key]?.until ?? .origin, let store = partition.environment.archive else {
            return false
        }
        awaited[key] = []
        let (disk, free) = (partition.environment.disk, 2 * partition.limits.journal.freeBytesReserve)
        let place = partition.settings.place
        let path = "\(Self.directory)/\(partition.group)-\(segment.baseOffset)-\(segment.epoch)-\(segment.generation)"
        partition.replica.offCore(on: partition.environment.retrievalLane) { () -> Result<ColdSegment, StorageError> in
            do throws(StorageError) {
                return .success(try Self.fetch(segment, place, from: store, to: disk, as: path, freeBytesMin: free))
            } catch {
                return .failure(error)
            }
        } done: { [self] found in
            failures = failures.filter { [now = clock.now] in $0.value.until > now }
            switch found {
            case .success(let segment): keep(segment, as: key)
            case .failure(let error):
                failures[key] = (error, clock.now + Self.failurePause)
                if trouble != error.cause, partition.image.archive.has(segment) {
                    partition.environment.log(.warning, "\(place.name(of: segment)) cannot be read: \(error.cause)")
                }
            }
            if case .failure(let error) = found { trouble = error.cause } else { trouble = nil }
            for done in awaited.removeValue(forKey: key) ?? [] { done(found) }
            partition.waiters.wake(below: segment.endOffset, stable: segment.endOffset)
        }
        return true
    }

    /// Fetches one that will probably be read next.
    func prepare(_ segment: ArchivedSegment, of partition: PartitionState) {
        guard byteCount + segment.size <= bytesMax || copies.count > 1 else { return }
        sendFor(segment, of: partition)
    }

    func dropCopies(where isObsolete: (RaftGroupID, ArchivedSegment) -> Bool) {
        for (key, copy) in copies where isObsolete(key.group, key.segment) {
            copies[key] = nil
            byteCount -= copy.segment.segment.size
        }
    }

    private func keep(_ segment: ColdSegment, as key: Key) {
        while byteCount + segment.segment.size > bytesMax, let oldest = copies.min(by: { $0.value.usedAt < $1.value.usedAt }) {
            copies[oldest.key] = nil
            byteCount -= oldest.value.segment.segment.size
        }
        uses += 1
        copies[key] = Copy(segment: segment, usedAt: uses)
        byteCount += segment.segment.size
    }

    /// Blocks.
    private static func fetch(
        _ segment: ArchivedSegment, _ place: ArchivePlace, from store: any ObjectStore, to disk: any Disk, as path: String,
        freeBytesMin: Int64
    ) throws(StorageError) -> ColdSegment {
        let object = try Self.object(segment, of: place, in: store)
        do throws(RecordLogError) {
            return try ColdSegment(object, on: disk, as: path, freeBytesMin: freeBytesMin)
        } catch {
            // Who reads needs no space elsewhere.
            throw error.isDiskFull ? .archiveUnavailable("\(error)") : StorageError(error)
        }
    }

    /// Blocks.
    static func object(_ segment: ArchivedSegment, of place: ArchivePlace, in store: any ObjectStore) throws(StorageError) -> ArchiveObject
    {
        do { return try ArchiveObject(segment, of: place, in: store) } catch { throw StorageError(ofArchive: error) }
    }
}

extension StorageError {
    /// The store has failed, or what it gave is damaged.
    init(ofArchive error: any Error) { self = error is ObjectStoreError ? .archiveUnavailable("\(error)") : .corrupt("\(error)") }
}
