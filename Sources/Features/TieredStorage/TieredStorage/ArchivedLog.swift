package import ArchiveFormat
package import Environment
package import RecordLog
package import Storage

/// The archive as the partitions of one core see it.
package final class ArchivedLog: LogArchive {
    /// nil if the node has no archive.
    let store: OwnedArchive?
    private let cold: ColdSegments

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

    // MARK: - Reading

    package func prepare(_ request: ReadRequest, of partition: PartitionState, done: @escaping (ArchiveRead) -> Void) {
        let segment = segment(holding: request.offset, of: partition)
        // Only the whole object tells which of its transactions were aborted.
        let offset = partition.needsAbortIndex(request) ? nil : request.offset
        cold.noteConsumer(at: request.offset, of: partition)
        if !request.waitsForDownload, cold.startDownload(segment, at: offset, of: partition) { return done(.downloading) }
        cold.findOrDownload(segment, at: offset, of: partition) { [cold] copy in
            // A compaction has replaced the object meanwhile. It may be deleted, and its aborted transactions may be forgotten.
            guard partition.archive.has(segment) else { return done(.outdated) }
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
        cold.isDownloading(segment(holding: offset, of: partition), of: partition)
    }

    package func search(
        from offset: Int64, of partition: PartitionState, done: @escaping (Result<(LogSearch, end: Int64), StorageError>) -> Void
    ) {
        let segment = segment(holding: offset, of: partition)
        cold.findOrDownload(segment, at: nil, of: partition) { copy in done(copy.map { ($0.search(for: partition), segment.endOffset) }) }
    }

    private func segment(holding offset: Int64, of partition: PartitionState) -> ArchivedSegment {
        guard let segment = partition.archive.segment(holding: offset) else { violated("a read must begin below the archive's end") }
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
        partition.archive.segment(holding: offset)?.maxTimestamp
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
            return !partition.state.archive.has(segment) || segment.baseOffset < partition.logStart
        }
    }

    // MARK: - Compaction

    /// Records are archived first. Otherwise the archive could end between a removed record and its successor, and a restore would lose
    /// that key.
    package func cleanableEnd(of partition: PartitionState) -> Int64 { partition.uploadsRecords ? partition.archiveEnd : .max }

    package func cleanedUpTo(in partition: PartitionState) -> Int64 { partition.archive.cleanedUpTo }
}
