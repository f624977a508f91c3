package import Environment
import KafkaProtocol
import NIOCore
import RecordLog

/// Downloads archived segments for the readers of one core's partitions, and caches them on the node's disk. Readers share each copy.
package final class ColdSegments {
    private struct Key: Hashable {
        var group: RaftGroupID
        var segment: ArchivedSegment
    }

    private struct Copy {
        var segment: ColdSegment
        /// The value of `uses` at the last access, for LRU eviction.
        var usedAt: UInt64
    }

    /// This core's share of ``ArchiveLimits/copiesBytesMax``. The newest copy is kept even if it exceeds the limit.
    package var bytesMax: Int64 = 0
    private var copies: [Key: Copy] = [:]
    private(set) var byteCount: Int64 = 0
    private var uses: UInt64 = 0
    /// The running downloads, each with the callbacks of the reads that wait for it.
    private var downloads: [Key: [(Result<ColdSegment, StorageError>) -> Void]] = [:]
    /// Failed downloads. Reads get the same error for a moment, so that they do not overload a failing store.
    private var failures: [Key: (error: StorageError, until: Instant)] = [:]
    private static let failurePause: Duration = .seconds(1)
    /// Why the latest download failed. A repeated cause is logged once.
    private var lastFailureCause: String?

    /// Relative to the data directory. A file in it is unlinked right after it is created.
    package static let directory = "cold"

    init() {}

    /// Creates the directory, and removes any files that a crash left in it.
    package static func prepare(_ disk: any Disk) throws(DiskError) {
        try disk.createDirectory(directory)
        for name in try disk.list(directory) { try disk.remove("\(directory)/\(name)") }
    }

    /// Passes the local copy of a segment to `done`, on this core. Downloads it first if necessary.
    func findOrDownload(
        _ segment: ArchivedSegment, of partition: PartitionState, done: @escaping (Result<ColdSegment, StorageError>) -> Void
    ) {
        let key = Key(group: partition.group, segment: segment)
        if let copy = copies[key] {
            uses += 1
            copies[key]?.usedAt = uses
            return done(.success(copy.segment))
        }
        if startDownload(segment, of: partition) {
            downloads[key]?.append(done)
        } else {
            done(.failure(failures[key]?.error ?? .archiveUnavailable(PartitionArchiver.withoutArchive)))
        }
    }

    func isDownloading(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool {
        downloads[Key(group: partition.group, segment: segment)] != nil
    }

    /// Starts to download a segment on a worker thread, unless it is cached, is being downloaded, or has just failed.
    /// - Returns: whether a download is running. If not, ``findOrDownload(_:of:done:)`` calls back at once.
    @discardableResult
    func startDownload(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool {
        let (key, clock) = (Key(group: partition.group, segment: segment), partition.environment.clock)
        if downloads[key] != nil { return true }
        guard copies[key] == nil, clock.now >= failures[key]?.until ?? .origin, let store = partition.environment.archive else {
            return false
        }
        downloads[key] = []
        let (disk, free) = (partition.environment.disk, 2 * partition.limits.journal.freeBytesReserve)
        let place = partition.settings.place
        let path = "\(Self.directory)/\(partition.group)-\(segment.baseOffset)-\(segment.epoch)-\(segment.generation)"
        partition.replica.offCore(on: partition.environment.retrievalLane) { () -> Result<ColdSegment, StorageError> in
            do throws(StorageError) {
                return .success(try Self.download(segment, place, from: store, to: disk, as: path, freeBytesMin: free))
            } catch {
                return .failure(error)
            }
        } done: { [self] found in
            finishDownload(key, from: place, of: partition, with: found)
        }
        return true
    }

    /// Stores the result, and resumes the reads and the fetches that wait for the segment.
    private func finishDownload(
        _ key: Key, from place: ArchivePlace, of partition: PartitionState, with result: Result<ColdSegment, StorageError>
    ) {
        let (segment, clock) = (key.segment, partition.environment.clock)
        failures = failures.filter { [now = clock.now] in $0.value.until > now }
        switch result {
        case .success(let copy):
            keep(copy, as: key)
            lastFailureCause = nil
        case .failure(let error):
            failures[key] = (error, clock.now + Self.failurePause)
            if lastFailureCause != error.cause, partition.image.archive.has(segment) {
                partition.environment.log(.warning, "\(place.name(of: segment)) cannot be read: \(error.cause)")
            }
            lastFailureCause = error.cause
        }
        for resumeRead in downloads.removeValue(forKey: key) ?? [] { resumeRead(result) }
        // A fetch whose read returned `.downloading` waits in this list, and reads again when it is woken.
        partition.waiters.wake(below: segment.endOffset, stable: segment.endOffset)
    }

    /// Downloads a segment that will probably be read next.
    func prefetch(_ segment: ArchivedSegment, of partition: PartitionState) {
        guard byteCount + segment.size <= bytesMax || copies.count > 1 else { return }
        startDownload(segment, of: partition)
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

    /// Copies a segment from the object store to the disk. Blocks.
    private static func download(
        _ segment: ArchivedSegment, _ place: ArchivePlace, from store: any ObjectStore, to disk: any Disk, as path: String,
        freeBytesMin: Int64
    ) throws(StorageError) -> ColdSegment {
        let object = try Self.object(segment, of: place, in: store)
        do throws(RecordLogError) {
            return try ColdSegment(object, on: disk, as: path, freeBytesMin: freeBytesMin)
        } catch {
            // Report a full disk as "archive unavailable": a fetch must not get a disk-full error.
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
    /// Maps an object store error to `archiveUnavailable`. Any other error means that the object is corrupt.
    init(ofArchive error: any Error) { self = error is ObjectStoreError ? .archiveUnavailable("\(error)") : .corrupt("\(error)") }
}
