import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication

/// A snapshot that this replica is receiving. Its records are appended to a separate log, the *stage*, whose segments move into the
/// partition when all have arrived. Until then the partition is unaffected, and may even catch up without the snapshot.
final class PartitionIntake: SnapshotIntake {
    struct WriteKey { fileprivate init() {} }

    let mark: SnapshotMark
    private var snapshot: PartitionSnapshot
    private let snapshotter: PartitionSnapshotter
    private(set) var stage: PartitionLog
    private var isSaving = false
    /// Abort markers in the stage's last segment.
    private var abortMarkers = 0
    /// The other replicas compacted past this one while it was not a member. Its records may include values whose tombstones are gone, and
    /// aborted transactions that the snapshot no longer lists, so all records are fetched again.
    private let replacesRecords: Bool

    /// See ``CompactionProgress/cleanedUpTo``.
    var cleanedUpTo: Int64 { snapshot.image.compaction.cleanedUpTo }

    /// - Parameter stageCleanedUpTo: ``cleanedUpTo`` of the snapshot for which `stage` got its records.
    init(
        _ mark: SnapshotMark, _ snapshot: PartitionSnapshot, of snapshotter: PartitionSnapshotter, stage: PartitionLog,
        stageCleanedUpTo: Int64 = 0
    ) {
        self.mark = mark
        self.snapshot = snapshot
        self.snapshotter = snapshotter
        self.stage = stage
        replacesRecords = snapshotter.isReplaced(by: snapshot)
        snapshotter.partition.intake = self
        // Staged records can be as stale as the partition's own, or begin after them.
        if replacesRecords, stage.endOffset > 0, stageCleanedUpTo < cleanedUpTo || stage.startOffset > snapshot.startOffset { emptyStage() }
        // The stage was filled for an earlier snapshot that reached further than this one.
        if stage.endOffset > snapshot.endOffset { emptyStage() }
        self.stage.advanceLogStart(to: snapshot.startOffset)
        skipDroppedRecords()
    }

    /// A follower with a full disk drops archived records by itself, so its log may begin after the sender's. It does not fetch them again.
    private func skipDroppedRecords() {
        guard partition.log.startOffset > snapshot.startOffset else { return }
        snapshot.startOffset = min(partition.log.startOffset, snapshot.endOffset)
        stage.advanceLogStart(to: snapshot.startOffset)
    }

    /// The sender's log may not fit on a nearly full disk. The snapshot then begins at the archive's end, which frees the stage too.
    private func skipArchivedRecords() {
        guard partition.environment.clock.now < partition.skipsArchivedUntil, !isSaving, !partition.replica.isBusyWithSnapshot,
            let end = snapshot.image.features.archivedOffsets?.upperBound, end > snapshot.startOffset, end <= snapshot.endOffset
        else { return }
        snapshot.startOffset = end
        emptyStage()
    }

    /// Resumes a snapshot that was saved before a restart; nil if the saved state is invalid or outdated.
    convenience init?(resuming opened: PartitionLog.Opened, of snapshotter: PartitionSnapshotter) {
        var bytes = opened.ownerState
        guard let configuration = Configuration(reading: &bytes),
            let snapshot = PartitionSnapshot(decoding: bytes, sections: snapshotter.partition.sections),
            snapshot.endOffset >= snapshotter.partition.highWatermark
        else { return nil }
        let mark = SnapshotMark(index: LogIndex(opened.applied.index), term: Term(opened.applied.term), configuration: configuration)
        self.init(mark, snapshot, of: snapshotter, stage: opened.log, stageCleanedUpTo: snapshot.image.compaction.cleanedUpTo)
    }

    private var partition: PartitionState { snapshotter.partition }

    /// The end of the partition's own records that it keeps.
    private var keptEnd: Int64 { replacesRecords ? 0 : partition.highWatermark }

    /// The offset after the records that the partition and the stage already have.
    private var floor: Int64 { max(keptEnd, stage.endOffset) }

    var needs: Range<Int64>? {
        skipDroppedRecords()
        skipArchivedRecords()
        align()
        let next = max(floor, snapshot.startOffset)
        return next < snapshot.endOffset ? next..<snapshot.endOffset : nil
    }

    /// The estimate takes all records to be as large as the partition's own.
    var bytesToFreeSpace: Int? {
        let log = partition.log
        let missing = Int64(needs?.count ?? 0)
        let dropped = min(snapshot.startOffset, log.endOffset) - log.startOffset
        guard dropped > missing else { return nil }
        return Int(log.byteCount / (log.endOffset - log.startOffset) * missing)
    }

    /// Adjusts or empties the stage if it no longer begins where the partition's records end.
    private func align() {
        guard !isSaving, let first = stage.coveredFrom else { return }
        if first < keptEnd {
            // The partition has applied entries meanwhile. That is rare, and happens only early on: a leader sends no entries to a follower
            // that it offers a snapshot.
            if !partition.log.advanceStage(stage) { emptyStage() }
        } else if first > max(keptEnd, snapshot.startOffset) {
            // The stage was saved, but the node stopped before the partition's own records were. They are in the journal, and are not yet
            // known to be committed.
            emptyStage()
        }
    }

    private func emptyStage() {
        do throws(RecordLogError) {
            try LogRemoval.remove(stage)
            stage = try snapshotter.openStage().log
        } catch {
            partition.environment.crash("Raft group \(partition.group): cannot empty \(stage.directory): \(error)")
        }
    }

    func take(_ records: ByteBuffer) throws(SnapshotRefused) {
        guard let needs else { throw .unusable("received more records than are needed") }
        let batches = try parse(records, needs)
        do throws(RecordLogError) {
            // The log that the records come from may have been compacted.
            stage.beginWithHoles(at: min(needs.lowerBound, batches.first?.baseOffset ?? needs.lowerBound))
            if batches.isEmpty { stage.noteHole(upTo: needs.upperBound) } else { try stage.append(batches) }
            // As on the other replicas, this bounds the size of a segment's index of aborted transactions.
            if abortMarkers >= partition.limits.recordLog.abortedPerSegment {
                abortMarkers = 0
                stage.closeLastSegment(ifStartingBelow: .max)
            }
        } catch {
            if error.isShortage { throw .diskFull }
            partition.environment.crash("Raft group \(partition.group): \(error)")
            throw .unusable("the disk failed")
        }
    }

    private func parse(_ records: ByteBuffer, _ needs: Range<Int64>) throws(SnapshotRefused) -> [LogBatch] {
        var batches: [LogBatch] = []
        var rest = records
        var least = floor
        while rest.readableBytes > 0 {
            let batch: RecordBatch
            do throws(RecordsError) {
                batch = try RecordBatch(parsing: rest)
                if batch.header.isControl, batch.hasValidChecksum, case .abort = try batch.controlMarker() { abortMarkers += 1 }
            } catch {
                throw .unusable("a batch cannot be decoded: \(error)")
            }
            let header = batch.header
            guard batch.hasValidChecksum else { throw .unusable("the batch at offset \(header.baseOffset) has a wrong checksum") }
            guard header.baseOffset >= least, header.nextOffset > header.baseOffset, header.nextOffset <= needs.upperBound,
                !batches.isEmpty || header.nextOffset > needs.lowerBound
            else {
                throw .unusable("received a batch with offsets \(header.baseOffset)...\(header.lastOffset), but requested \(needs)")
            }
            // The batch did not come from an entry of this replica's Raft log, so it has no applied position.
            batches.append(
                LogBatch(
                    bytes: batch.bytes, baseOffset: header.baseOffset, lastOffset: header.lastOffset, maxTimestamp: header.maxTimestamp,
                    leaderEpoch: header.partitionLeaderEpoch, applied: .none))
            least = header.nextOffset
            rest.moveReaderIndex(forwardBy: header.sizeInBytes)
        }
        return batches
    }

    // MARK: - Saving

    func beginSaving() -> Checkpoint? {
        guard !isSaving, stage.uncheckpointedBytes >= partition.limits.snapshots.saveBytes else { return nil }
        var state = ByteBuffer()
        mark.configuration.encode(into: &state)
        state.writeImmutableBuffer(snapshot.encoded(at: partition.replica.featureLevel))
        do throws(RecordLogError) {
            let job = try stage.beginCheckpoint(applied: AppliedPosition(mark.position), ownerState: state)
            isSaving = true
            return Checkpoint(work: {
                let result = job.run()
                return CheckpointOutcome(isDurable: result.isDurable, failure: result.failure, detail: result)
            })
        } catch {
            partition.environment.log(.error, "Raft group \(partition.group): a snapshot cannot be saved: \(error)")
            return nil
        }
    }

    func finishSaving(_ outcome: CheckpointOutcome) {
        guard let result = outcome.detail as? CheckpointResult else {
            violated("the checkpoint of a staged snapshot must carry the log's result")
        }
        isSaving = false
        stage.finishCheckpoint(result)
    }

    func discard() -> Checkpoint? {
        let disk = partition.environment.disk
        let directory = stage.directory
        return Checkpoint(work: {
            do throws(RecordLogError) {
                try PartitionLog.remove(disk, directory: directory)
                return CheckpointOutcome(isDurable: true)
            } catch {
                if case .disk(let failure) = error { return CheckpointOutcome(isDurable: false, failure: failure) }
                violated("removing a directory may fail only with a disk error")
            }
        })
    }

    // MARK: - Installing

    func beginInstall() throws(SnapshotHeldUp) -> Checkpoint {
        skipDroppedRecords()
        guard snapshot.endOffset >= partition.highWatermark else {
            throw SnapshotHeldUp("the snapshot at \(mark.position) contradicts the data committed on this node")
        }
        guard !replacesRecords || !partition.log.isCleaning else {
            throw SnapshotHeldUp("the segments that it replaces are being compacted")
        }
        do throws(RecordLogError) {
            let job = try partition.log.beginInstall(logSnapshot, of: stage)
            return Checkpoint(work: {
                let result = job.run()
                var outcome = CheckpointOutcome(isDurable: result.isDurable, failure: result.failure, detail: result)
                outcome.isUndecided = result.isUndecided
                return outcome
            })
        } catch {
            throw SnapshotHeldUp(error.description)
        }
    }

    func finishInstall(_ outcome: CheckpointOutcome) {
        guard let result = outcome.detail as? InstallResult else { violated("a partition's snapshot must carry the log's result") }
        partition.log.finishInstall(result, logSnapshot, of: stage)
        invariant(!partition.isLeading, "a leader must not receive a snapshot")
        partition.install(snapshot.image, WriteKey())
        snapshotter.producers.noteSnapshotInstalled()
        partition.waiters.wakeAll()
    }

    private var logSnapshot: LogSnapshot {
        var log = LogSnapshot(
            applied: AppliedPosition(mark.position), startOffset: snapshot.startOffset, endOffset: snapshot.endOffset,
            epochs: snapshot.epochs, epochStart: snapshot.logStart,
            ownerState: snapshotter.ownerState(mark.configuration, snapshot.image))
        log.replacesRecords = replacesRecords
        return log
    }
}
