package import Environment
import KafkaRecords
package import NIOCore
package import Raft
package import RecordLog
import Replication

/// What the archive may read and change of the partition's own sections, and of its leader's state.
package struct LocalLog {
    struct WriteKey { fileprivate init() {} }

    private let partition: PartitionState

    package init(_ partition: PartitionState) { self.partition = partition }

    // MARK: - Reading

    /// The log end when the leadership began; 0 on a follower.
    package var inheritedEnd: Int64 { partition.leadership?.inheritedEnd ?? 0 }
    package var hasTransactions: Bool { partition.image.producers.hasTransactions }
    /// The aborted transactions below this offset have moved from the image to index files.
    package var abortsIndexedBelow: Int64 { partition.image.transactions.indexedBelow }

    /// When the records below an offset had arrived, in milliseconds since the epoch. Known only for records without timestamps.
    package func arrivalTime(below offset: Int64) -> Int64? { partition.image.arrivals.time(below: offset) }

    package func cleaningRules(_ compaction: CompactionSettings, at now: WallTime, _ budget: CompactionBudget) -> CleaningRules {
        CleaningRules(for: partition.view, compaction, aborted: partition.image.transactions.aborted, at: now, budget)
    }

    // MARK: - Events

    /// Call it when ``LogArchive/cleanedUpTo(in:)`` has advanced.
    package func proposeCleanedOffset() { CompactionAgreement(partition: partition).proposeCleanedOffset() }

    package func proposeLogStart(_ offset: Int64) { partition.proposeQuietly(RetentionCommand.advanceLogStart(offset)) }

    /// Call it when a download ends. The fetches whose reads returned `.downloading` then read again.
    package func wakeConsumers(below offset: Int64) { partition.waiters.wake(below: offset, stable: offset) }

    /// For a follower whose disk is nearly full: fetches a snapshot that leaves out the archived records.
    package func requestSpaceFreeingSnapshot() {
        partition.skipsArchivedUntil = partition.environment.clock.now + .seconds(60)
        SpaceFreeingSnapshot(for: partition.replica).request()
    }

    /// Lets the leader append after the records of ``restore(_:batches:of:)``. It has accepted none yet, so none are in flight.
    package func noteRestored() {
        partition.leadership?.appends.noteRestored(upTo: partition.log.endOffset, WriteKey())
        partition.leadership?.retention.noteRestored(upTo: partition.log.endOffset, WriteKey())
    }

    // MARK: - Only for replay

    /// Lists aborted transactions in the image again.
    package func keepAborted(_ aborted: [AbortedSpan]) {
        // Compaction may have removed the marker too. A consumer would then skip the producer's later records.
        let cleanedUpTo = partition.image.compaction.cleanedUpTo
        partition.keepAborted(aborted.filter { $0.markerOffset >= cleanedUpTo }, WriteKey())
    }

    package func advanceLogStart(to offset: Int64) { PartitionRetention(partition: partition).advanceLogStart(to: offset) }

    /// Replaces the partition's state with a snapshot, and begins the local log with `batches`.
    /// - Returns: false if the disk is full. The state is then unchanged.
    package func restore(_ snapshot: PartitionSnapshot, batches: ByteBuffer, of entry: LogEntry) -> Bool {
        var rest = batches
        var committed = CommittedBatches()
        do {
            while rest.readableBytes > 0 {
                let batch = try RecordBatch(parsing: rest)
                try committed.append(batch.bytes, of: entry, logEnd: snapshot.endOffset)
                rest.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
            }
        } catch {
            violated("an entry must hold the valid batches that its leader restored: \(error)")
        }
        // Only the write can fail, so it goes first.
        let log = partition.log
        log.closeLastSegment(ifStartingBelow: snapshot.endOffset)
        guard committed.write(to: partition) else { return false }
        if committed.isEmpty { log.restart(at: snapshot.endOffset) } else { log.advanceLogStart(to: snapshot.endOffset) }
        var epochs = snapshot.epochs
        for batch in committed.inLog { epochs.begin(batch.leaderEpoch, at: batch.baseOffset) }
        log.adoptEpochs(epochs, from: snapshot.logStart)
        partition.install(snapshot.image, WriteKey())
        return true
    }
}
