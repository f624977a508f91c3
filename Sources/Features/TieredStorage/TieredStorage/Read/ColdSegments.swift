import ArchiveFormat
package import Environment
import KafkaProtocol
import NIOCore
import RecordLog
import Replication
package import Storage

/// Downloads archived records for the readers of one core's partitions, and caches them on the node's disk. Readers share each copy.
package final class ColdSegments {
    typealias Completion = (Result<ColdSegment, StorageError>) -> Void
    private typealias Key = ColdCache.Key

    private struct Download {
        /// The expected size of the copy.
        var size: Int64
        /// Resume the reads that wait for it.
        var waiting: [() -> Void] = []
    }

    private struct Failure {
        var error: StorageError
        /// Reads get the error until then, so that they do not overload a failing store.
        var until: Instant
        /// The consecutive downloads that found the object missing or damaged.
        var defects: Int
    }

    private let cache: ColdCache
    private let freeBytesMin: Int64
    /// At most one for each object.
    private var downloads: [Key: Download] = [:]
    private var failures: [Key: Failure] = [:]
    /// Why the latest download failed. A repeated cause is logged once.
    private var lastFailureCause: String?
    /// Makes file names unique.
    private var downloadCount = 0
    /// Set by the first download.
    private var environment: (any NodeEnvironment)?

    private static let failurePause: Duration = .seconds(1)
    private static let failureMemory: Duration = .seconds(60)
    /// An object that is missing or damaged this many times in a row is lost. Once may be a fault of the network or of the store.
    private static let defectsMax = 3
    /// The objects that are downloaded ahead of a sequential reader. One connection to a store is often slower than a consumer.
    private static let readAheadMax = 3

    /// Relative to the data directory. Its files are useless after a restart.
    package static let directory = "cold"

    init(_ limits: Limits, space: SharedLimit) {
        freeBytesMin = 2 * limits.journal.freeBytesReserve
        cache = ColdCache(space: space, countMax: limits.archive.copiesMax)
    }

    /// Creates the directory, and removes the files of the previous run.
    package static func prepare(_ disk: any Disk) throws(DiskError) {
        try disk.createDirectory(directory)
        for name in try disk.list(directory) { try disk.remove("\(directory)/\(name)") }
    }

    // MARK: - Reads

    /// Passes a local copy to `done`, on this core. Downloads it first if necessary.
    /// - Parameter offset: the copy holds this offset, and may be a part of the object. Nil asks for the whole object.
    func findOrDownload(_ segment: ArchivedSegment, at offset: Int64?, of partition: PartitionState, done: @escaping Completion) {
        let key = Key(group: partition.group, segment: segment)
        if let entry = cache.entry(of: key, at: offset.map { max($0, segment.baseOffset) }) { return done(open(entry, of: partition)) }
        guard startDownload(segment, at: offset, of: partition) else {
            return done(.failure(failures[key]?.error ?? .archiveUnavailable(ArchiveReport.withoutArchive)))
        }
        // The running download may be that of another part.
        downloads[key]?.waiting.append { [self] in findOrDownload(segment, at: offset, of: partition, done: done) }
    }

    func isDownloading(_ segment: ArchivedSegment, of partition: PartitionState) -> Bool {
        downloads[Key(group: partition.group, segment: segment)] != nil
    }

    /// Notes a consumer's position. This frees the space of the copy that it has finished.
    func noteConsumer(at offset: Int64, of partition: PartitionState) {
        cache.noteReader(of: partition.group, reaching: offset, at: partition.environment.clock.now)
    }

    /// Downloads the objects that a consumer at this offset will probably read next, while there is space for whole objects.
    func readAhead(of offset: Int64, in segment: ArchivedSegment, of partition: PartitionState) {
        guard let copy = cache.entry(of: Key(group: partition.group, segment: segment), at: nil)?.copy else { return }
        let hasReadQuarter = offset - segment.baseOffset >= (segment.endOffset - segment.baseOffset) / 4
        var last = segment
        for _ in 0..<(cache.hasPredecessor(of: copy, in: partition.group) ? Self.readAheadMax : hasReadQuarter ? 1 : 0) {
            guard last.endOffset < partition.log.startOffset, case let next?? = partition.lookUp({ try $0.segment(after: last) }) else {
                return
            }
            let key = Key(group: partition.group, segment: next)
            if downloads[key] == nil, cache.entry(of: key, at: next.baseOffset) == nil {
                guard next.size <= min(share(at: partition.environment.clock.now), cache.bytesMax) else { return }
                startDownload(next, at: nil, of: partition)
            }
            last = next
        }
    }

    private func open(_ entry: ColdCache.Entry, of partition: PartitionState) -> Result<ColdSegment, StorageError> {
        let disk = partition.environment.disk
        cache.noteRead(of: entry, at: partition.environment.clock.now)
        do throws(DiskError) {
            let file: any DiskFile
            if let shared = entry.file { file = shared } else { file = try disk.open(entry.copy.path, .read) }
            entry.file = file
            return .success(ColdSegment(entry.copy, in: file, of: disk))
        } catch {
            if error.kind != .tooManyFiles { removeFiles(of: cache.removeAll { $1.path == entry.copy.path }) }
            return .failure(.archiveUnavailable("\(error)"))
        }
    }

    // MARK: - Downloads

    /// Starts a download, unless the records are cached, or a download of the object is running or has just failed.
    /// - Returns: whether the records must wait for a download. If not, ``findOrDownload(_:at:of:done:)`` calls back at once.
    @discardableResult
    func startDownload(_ segment: ArchivedSegment, at offset: Int64?, of partition: PartitionState) -> Bool {
        let key = Key(group: partition.group, segment: segment)
        let now = partition.environment.clock.now
        let offset = offset.map { max($0, segment.baseOffset) }
        guard cache.entry(of: key, at: offset) == nil else { return false }
        if downloads[key] != nil { return true }
        guard now >= failures[key]?.until ?? .origin, let store = partition.environment.archive else { return false }
        environment = partition.environment
        downloadCount += 1
        var job = ColdDownload(
            segment: segment, place: partition.settings.place, store: store, disk: partition.environment.disk,
            path: "\(Self.directory)/\(partition.group)-\(segment.baseOffset)-\(downloadCount)", freeBytesMin: freeBytesMin)
        if let offset {
            let known = cache.boundary(of: key, before: offset)
            let bytes = min(share(at: now), segment.size)
            if bytes < segment.size || known.position > 0 { job.part = (offset, Int(bytes), known) }
        }
        let size = job.part.map { Int64($0.bytes) } ?? segment.size
        downloads[key] = Download(size: size)
        cache.countDownload(size)
        partition.replica.runOnWorker(on: partition.environment.retrievalLane) { [job] in
            job.run()
        } done: { [self] outcome in
            cache.countDownload(-size)
            finishDownload(key, of: partition, with: outcome)
        }
        return true
    }

    private func share(at now: Instant) -> Int64 { cache.share(besides: downloads.values.map(\.size), at: now) }

    /// Stores the result, and resumes the reads and the fetches that wait for the object.
    private func finishDownload(_ key: Key, of partition: PartitionState, with outcome: ColdDownload.Outcome) {
        switch outcome {
        case .copied(let copy):
            // Evictions share the downloads' queue, so that they cannot fall behind.
            let environment = partition.environment
            removeFiles(of: cache.insert(copy, of: key.group, at: environment.clock.now), on: environment.retrievalLane)
            failures[key] = nil
            lastFailureCause = nil
        case .missing:
            partition.leadingArchiver?.handle(.readMissed(key.segment.name))
            noteFailure(of: key, in: partition, StorageError(ofArchive: ObjectStoreError.notFound), isDefect: true)
        case .damaged(let cause): noteFailure(of: key, in: partition, .corrupt(cause), isDefect: true)
        case .failed(let error): noteFailure(of: key, in: partition, error, isDefect: false)
        }
        for resumeRead in downloads.removeValue(forKey: key)?.waiting ?? [] { resumeRead() }
        LocalLog(partition).wakeConsumers(below: key.segment.endOffset)
    }

    private func noteFailure(of key: Key, in partition: PartitionState, _ error: StorageError, isDefect: Bool) {
        let segment = key.segment
        let now = partition.environment.clock.now
        let isListed = partition.lookUp { try $0.has(segment) } == true
        failures = failures.filter { $0.value.until + Self.failureMemory > now }
        var failure = Failure(error: error, until: now + Self.failurePause, defects: isDefect ? (failures[key]?.defects ?? 0) + 1 : 0)
        if failure.defects >= Self.defectsMax, isListed {
            // Consumers would retry any other error silently for ever. A follower may not know yet that the leader deleted the object.
            failure.error = partition.isLeading ? .recordsLost(segment.baseOffset..<segment.endOffset) : .notLeader(leader: nil)
        }
        failures[key] = failure
        if lastFailureCause != error.cause, isListed {
            partition.environment.log(.warning, "\(partition.settings.place.name(of: segment)) cannot be read: \(error.cause)")
        }
        lastFailureCause = error.cause
    }

    // MARK: - Removing copies

    func returnBorrowedSpace(at now: Instant) { removeFiles(of: cache.evictBorrowed(at: now)) }

    func dropCopies(where isObsolete: (RaftGroupID, ArchivedSegment) -> Bool) {
        removeFiles(of: cache.removeAll { isObsolete($0, $1.segment) })
    }

    /// Drops the copy that an error shows to be damaged, if any. The next read downloads it again.
    func dropCopy(damagedBy error: RecordLogError) {
        guard let path = error.damagedFile else { return }
        let damaged = cache.removeAll { $1.path == path }
        if !damaged.isEmpty { environment?.log(.warning, "a copy of archived records cannot be read, and is downloaded again: \(error)") }
        removeFiles(of: damaged)
    }

    private func removeFiles(of copies: [ColdCopy], on lane: (any Lane)? = nil) {
        guard let environment, !copies.isEmpty else { return }
        let paths = copies.map(\.path)
        (lane ?? environment.backgroundLane).run {
            for path in paths {
                do throws(DiskError) { try environment.disk.remove(path) } catch {
                    if error.kind != .notFound { environment.log(.warning, "a copy of archived records stays until the restart: \(error)") }
                }
            }
        }
    }
}

/// Copies an object, or a part of it, from the object store to the disk.
private struct ColdDownload: Sendable {
    enum Outcome: Sendable {
        case copied(ColdCopy)
        case missing
        case damaged(String)
        case failed(StorageError)
    }

    let segment: ArchivedSegment
    let place: ArchivePlace
    let store: any ObjectStore
    let disk: any Disk
    let path: String
    let freeBytesMin: Int64
    /// Nil for the whole object.
    var part: (offset: Int64, bytes: Int, known: ArchivePart.Boundary)?

    /// Blocks.
    func run() -> Outcome {
        let batches: ArchivePart
        do { batches = try download() } catch let error as ObjectStoreError {
            return error == .notFound ? .missing : .failed(StorageError(ofArchive: error))
        } catch {
            return .damaged("\(error)")
        }
        do throws(RecordLogError) {
            // An operator may have removed the cache to free space.
            try onDisk { () throws(DiskError) in try disk.createDirectory(ColdSegments.directory) }
            return .copied(try ColdCopy(batches, on: disk, as: path, freeBytesMin: freeBytesMin))
        } catch {
            // Report a full disk as "archive unavailable": a fetch must not get a disk-full error.
            return .failed(error.isDiskFull ? .archiveUnavailable("\(error)") : StorageError(error))
        }
    }

    private func download() throws -> ArchivePart {
        guard let part else { return try ArchivePart(ArchiveObject(segment, of: place, in: store)) }
        return try ArchivePart(
            at: part.offset, bytes: part.bytes, of: segment, after: part.known, named: place.name(of: segment), in: store)
    }
}

extension ColdSegment {
    func search(for partition: PartitionState) -> LogSearch {
        search(startOffset: partition.logStart, batchBytesMax: partition.log.configuration.limits.searchBytesMax)
    }
}

extension StorageError {
    /// Maps an object store error to `archiveUnavailable`. Any other error means that the object is corrupt.
    package init(ofArchive error: any Error) {
        self = error is ObjectStoreError || error is UnreadablePage ? .archiveUnavailable("\(error)") : .corrupt("\(error)")
    }

    /// ``PartitionState/lookUp(_:)`` has failed.
    static let unreadableList = StorageError.archiveUnavailable("the list of archived objects cannot be read")
}
