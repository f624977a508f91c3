package import ArchiveFormat
package import Environment
package import RecordLog
import Replication
package import Storage

/// The archive as the partitions of one core see it.
package final class ArchivedLog: LogArchive {
    /// nil if the node has no archive.
    let store: OwnedArchive?
    private let cold: ColdSegments
    /// The partitions whose pages are being rebuilt.
    private var restoring: Set<RaftGroupID> = []

    package init(store: OwnedArchive?, _ limits: Limits, cacheSpace: SharedLimit) {
        self.store = store
        cold = ColdSegments(limits, space: cacheSpace)
    }

    /// Evicts the cached records whose disk space this core has borrowed and another core now needs.
    package func returnBorrowedSpace(at now: Instant) { cold.returnBorrowedSpace(at: now) }

    package func isUsed(by partition: PartitionState) -> Bool { partition.hasArchive }

    package func leadershipBegan(in partition: Partition) { partition.archiver?.handle(.leadershipBegan) }

    package func settingsChanged(in partition: Partition) {
        if partition.settings.compaction == nil { partition.state.leadingArchiver?.handle(.compactionDisabled) }
    }

    package func report(of partition: Partition) -> (any Sendable)? { partition.archiveReport }

    /// The partition's manifest in the store has the same objects, unless they have just changed. A page's id proves that.
    package func restoreLostPages(of partition: PartitionState) {
        guard let store = partition.environment.archive, restoring.insert(partition.group).inserted else { return }
        let objects = partition.archive.segments
        let place = partition.settings.place
        partition.replica.runOnWorker(on: partition.environment.retrievalLane) {
            Result {
                try objects.restoreLostPages {
                    try PartitionManifest.read(place, ownerEpoch: ArchiveOwner.read(in: store)?.epoch ?? 0, in: store)?.segments ?? []
                }
            }
        } done: { [self] (result: Result<Int, any Error>) in
            restoring.remove(partition.group)
            switch result {
            case .success(let count):
                guard count > 0, !partition.isRemoved else { return }
                partition.environment.log(.warning, "\(partition.name): rebuilt \(count) lost pages of its manifest from the archive")
                partition.noteRestoredPages()
            case .failure(let error): partition.environment.log(.warning, "\(partition.name): cannot rebuild lost pages yet: \(error)")
            }
        }
    }

    // MARK: - Reading

    package func prepare(_ request: ReadRequest, of partition: PartitionState, done: @escaping (ArchiveRead) -> Void) {
        let objects = partition.archive.segments
        guard objects.needsRead(for: request.offset) else { return prepareCopy(request, of: partition, done: done) }
        // The download and the read-ahead look at this page and the next, and the core must not wait for the disk.
        let end = objects.page(holding: request.offset)?.endOffset ?? request.offset
        partition.replica.runOnWorker { [offset = request.offset] in
            Result { try objects.load(offset...end) }
        } done: { [self] result in
            guard !partition.isRemoved, partition.archivedOffsets?.contains(request.offset) == true else { return done(.outdated) }
            guard partition.lookUp({ _ in try result.get() }) != nil else { return done(.failed(.unreadableList)) }
            prepareCopy(request, of: partition, done: done)
        }
    }

    private func prepareCopy(_ request: ReadRequest, of partition: PartitionState, done: @escaping (ArchiveRead) -> Void) {
        guard let segment = segment(holding: request.offset, of: partition) else { return done(.failed(.unreadableList)) }
        // Only the whole object tells which of its transactions were aborted.
        let offset = partition.needsAbortIndex(request) ? nil : request.offset
        cold.noteConsumer(at: request.offset, of: partition)
        if !request.waitsForDownload, cold.startDownload(segment, at: offset, of: partition) { return done(.downloading) }
        cold.findOrDownload(segment, at: offset, of: partition) { [cold] copy in
            // A compaction has replaced the object meanwhile. It may be deleted, and its aborted transactions may be forgotten.
            guard let isListed = partition.lookUp({ try $0.has(segment) }) else { return done(.failed(.unreadableList)) }
            guard isListed else { return done(.outdated) }
            if offset != nil, partition.needsAbortIndex(request) { return done(.outdated) }
            switch copy {
            case .failure(let error): done(.failed(error))
            case .success(let copy):
                done(.ready(copy.search(for: partition), abortIndex: copy.abortIndex))
                cold.readAhead(of: request.offset, in: segment, of: partition)
            }
        }
    }

    package func isDownloading(_ offset: Int64, of partition: PartitionState) -> Bool {
        segment(holding: offset, of: partition).map { cold.isDownloading($0, of: partition) } ?? false
    }

    package func search(
        from offset: Int64, of partition: PartitionState, done: @escaping (Result<(LogSearch, end: Int64), StorageError>) -> Void
    ) {
        guard let segment = segment(holding: offset, of: partition) else { return done(.failure(.unreadableList)) }
        cold.findOrDownload(segment, at: nil, of: partition) { copy in done(copy.map { ($0.search(for: partition), segment.endOffset) }) }
    }

    /// nil if the list cannot be read.
    private func segment(holding offset: Int64, of partition: PartitionState) -> ArchivedSegment? {
        guard let found = partition.lookUp({ try $0.segment(holding: offset) }) else { return nil }
        guard let segment = found else { violated("a read must begin below the archive's end") }
        return segment
    }

    package func searchFailed(with error: RecordLogError) { cold.dropCopy(damagedBy: error) }

    package func findRecord(atOrAfter timestamp: Int64, of partition: PartitionState, done: @escaping RecordCompletion) {
        ArchivedTimeSearch(partition: partition, cold: cold).findRecord(atOrAfter: timestamp, done: done)
    }

    package func findNewestRecord(besides local: FoundRecord?, of partition: PartitionState, done: @escaping RecordCompletion) {
        ArchivedTimeSearch(partition: partition, cold: cold).findNewestRecord(besides: local, done: done)
    }

    package func approximateTime(at offset: Int64, of partition: PartitionState) -> Int64? {
        // One call of the metrics asks for many offsets, so it reads no file.
        let objects = partition.archive.segments
        guard !objects.needsRead(for: offset) else { return objects.estimatedTime(at: offset) }
        return partition.lookUp { try $0.segment(holding: offset)?.maxTimestamp }.flatMap(\.self)
    }

    // MARK: - Retention

    package func newLogStart(of partition: PartitionState, by retention: PartitionLog.Retention, at now: WallTime) -> Int64? {
        ArchiveRetention(partition).newLogStart(by: retention, at: now)
    }

    package func enforceLocalRetention(in partition: PartitionState, _ retention: PartitionLog.Retention, at now: WallTime, isPressed: Bool)
    {
        ArchiveRetention(partition).enforceLocally(retention, at: now, isPressed: isPressed)
    }

    package func proposeLocalStart(of partition: PartitionState) {
        partition.proposeQuietly(ArchivingCommand.advanceLocalStart(partition.log.startOffset))
    }

    /// A consumer that needs the rest of an object downloads it again.
    package func eraseDeletedRecords(in engine: EmbeddedEngine) {
        cold.dropCopies { group, segment in
            guard let partition = engine.partition(group) else { return true }
            return segment.baseOffset < partition.logStart || partition.state.lookUp { try $0.has(segment) } != true
        }
    }

    // MARK: - Compaction

    /// Records are archived first. Otherwise the archive could end between a removed record and its successor, and a restore would lose
    /// that key.
    package func cleanableEnd(of partition: PartitionState) -> Int64 { partition.uploadsRecords ? partition.archiveEnd : .max }

    package func cleanedUpTo(in partition: PartitionState) -> Int64 { partition.archive.cleanedUpTo }
}
