import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication

/// Saves a partition's state in checkpoints, sends snapshots to lagging members, and begins to receive one.
struct PartitionSnapshotter {
    let partition: PartitionState
    let producers: PartitionProducers

    private static let smallHeadBytesMax = 1 << 10

    /// The directory of the *stage*, the log that collects the records of an incoming snapshot.
    static func stageDirectory(of directory: String) -> String { directory + ".incoming" }

    // MARK: - Checkpoints

    /// See ``StateMachine/beginCheckpoint(_:)``.
    func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? {
        do throws(RecordLogError) {
            let image = partition.image
            let level = partition.replica.featureLevel
            if partition.tableFile == nil, hasLargeTables {
                partition.tableFile = TableFile(directory: partition.directory)
            }
            let tables = partition.tableFile
            let environment = partition.environment
            let job = try partition.log.beginCheckpoint(applied: AppliedPosition(mark.position), usesPages: true) {
                let (reference, rest) = tables?.save(image, at: mark.position, in: environment) ?? (ByteBuffer(), image)
                return Self.ownerState(mark.configuration, rest, at: level, after: reference)
            }
            return Self.steps(of: job, tables, on: environment.disk)
        } catch {
            if let failure = Self.lastingFailure(error) {
                return Checkpoint(work: { CheckpointOutcome(isDurable: false, failure: failure) })
            }
            partition.environment.log(.error, "checkpoint of Raft group \(partition.group) cannot start: \(error)")
            return nil
        }
    }

    /// - Returns: nil for a shortage, which ends by itself.
    private static func lastingFailure(_ error: RecordLogError) -> DiskError? {
        switch error {
        case .disk(let failure): failure.isShortage ? nil : failure
        case .segmentMissing(let file, _): DiskError(.notFound, operation: "open", path: file)
        default: nil
        }
    }

    private var hasLargeTables: Bool { LargeTables(of: partition.image).rowCount >= LargeTables.rowsMin }

    private static func steps(of job: CheckpointJob, _ tables: TableFile?, on disk: any Disk) -> Checkpoint {
        Checkpoint(step: {
            var job = job
            guard let result = job.advance() else { return .continues(steps(of: job, tables, on: disk)) }
            var outcome = CheckpointOutcome(isDurable: result.isDurable, failure: result.failure, detail: result)
            do throws(DiskError) {
                if result.isDurable { try tables?.removeObsoleteFiles(on: disk) }
            } catch {
                outcome.failure = outcome.failure ?? error
            }
            return .finished(outcome)
        })
    }

    /// What the log's manifest stores for the partition: the members and the image. ``Partition/decodeOwnerState(_:sections:)`` reads it.
    func ownerState(_ configuration: Configuration, _ image: PartitionImage) -> ByteBuffer {
        Self.ownerState(configuration, image, at: partition.replica.featureLevel).joined
    }

    private static func ownerState(
        _ configuration: Configuration, _ image: PartitionImage, at level: FeatureLevel, after reference: ByteBuffer = ByteBuffer()
    ) -> CheckpointBytes {
        var bytes = CheckpointBytes()
        bytes.rest = reference
        configuration.encode(into: &bytes.rest)
        bytes.append(contentsOf: image.encodedInPages(at: level))
        return bytes
    }

    // MARK: - Sending

    /// The snapshot without its records.
    func encodeHead() -> ByteBuffer { head.encoded(at: headLevel) }

    /// See ``StateMachine/captureSnapshot()``.
    func captureHead() -> (@Sendable () -> ByteBuffer)? {
        guard partition.image.features.hasPages || hasLargeTables else { return nil }
        return { [head, level = headLevel, environment = partition.environment, name = partition.name] in
            do {
                var whole = head
                whole.image = try head.image.withPagesInMemory()
                return whole.encoded(at: level)
            } catch {
                environment.log(.error, "\(name): cannot send a snapshot: \(error)")
                // The member is told to try again, or to try another replica.
                return ByteBuffer()
            }
        }
    }

    /// Encodes the manifest for a replica that has lost its own.
    /// - Parameter done: called on this core, with nil if a page cannot be read.
    func encodeManifest(at mark: SnapshotMark, done: @escaping (ByteBuffer?) -> Void) {
        let encode = partition.log.captureManifest(applied: AppliedPosition(mark.position))
        let image = partition.image
        guard image.features.hasPages || hasLargeTables else { return done(encode(ownerState(mark.configuration, image))) }
        let level = partition.replica.featureLevel
        partition.replica.runOnWorker {
            Result { encode(Self.ownerState(mark.configuration, try image.withPagesInMemory(), at: level).joined) }
        } done: { [partition] result in
            switch result {
            case .success(let bytes): done(bytes)
            case .failure(let error):
                partition.noteUnreadablePage(error)
                done(nil)
            }
        }
    }

    /// A member may get the parts of a head from several replicas, whose pages differ. A head therefore has the format without pages.
    private var headLevel: FeatureLevel { min(partition.replica.featureLevel, FeatureLevel.checkpointPages.previous) }

    private var head: PartitionSnapshot {
        PartitionSnapshot(
            startOffset: partition.log.startOffset, endOffset: partition.log.endOffset, epochs: partition.log.epochs, image: partition.image
        )
    }

    /// See ``StateMachine/snapshotRecords(_:bytesMax:)``.
    func records(in range: Range<Int64>, bytesMax: Int) -> SnapshotRecords {
        if range.lowerBound < partition.log.startOffset { return .gone }
        if range.upperBound > partition.log.endOffset { return .behind }
        do throws(RecordLogError) {
            if let read = try partition.log.readInMemory(
                from: range.lowerBound, upTo: range.upperBound, maxBytes: bytesMax, minOneBatch: true)
            {
                return .bytes(try read.bytes())
            }
        } catch {
            partition.environment.log(.error, "Raft group \(partition.group): cannot read records for a snapshot: \(error)")
            return .behind
        }
        let (search, finished) = partition.detachedSearch(from: range.lowerBound)
        let file = partition.directory
        return .read { () throws(DiskError) in
            var search = search
            defer { finished.set(search) }
            do throws(RecordLogError) {
                return try search.read(from: range.lowerBound, upTo: range.upperBound, maxBytes: bytesMax, minOneBatch: true).bytes()
            } catch {
                if case .disk(let disk) = error { throw disk }
                throw DiskError(.io(5), operation: "read records (\(error)) of", path: file)
            }
        }
    }

    /// See ``StateMachine/endOffset(ofSnapshotPiece:)``.
    static func endOffset(of piece: ByteBuffer) -> Int64? {
        var rest = piece
        var end: Int64?
        while rest.readableBytes > 0 {
            do throws(RecordsError) {
                let header = try RecordBatch(parsing: rest).header
                end = header.nextOffset
                rest.moveReaderIndex(forwardBy: header.sizeInBytes)
            } catch {
                // The receiver rejects such a piece, and logs why.
                return nil
            }
        }
        return end
    }

    // MARK: - Receiving

    /// A head lists every producer and archived object, so a worker thread decodes all but a small one.
    /// - Parameter done: called on this core, with nil for an unknown format.
    func decodeHead(_ head: ByteBuffer, done: @escaping (PartitionSnapshot?) -> Void) {
        let sections = partition.sections
        guard head.readableBytes > Self.smallHeadBytesMax else { return done(PartitionSnapshot(decoding: head, sections: sections)) }
        partition.replica.runOnWorker({ PartitionSnapshot(decoding: head, sections: sections) }, done: done)
    }

    /// See ``StateMachine/receiveSnapshot(_:_:after:)``.
    /// - Parameter snapshot: nil if the head could not be decoded.
    func beginIntake(_ mark: SnapshotMark, _ snapshot: PartitionSnapshot?, after previous: PartitionIntake?) -> PartitionIntake? {
        guard let snapshot else {
            partition.environment.log(
                .error,
                "Raft group \(partition.group): received a snapshot in a format that this version of Martlet does not know; upgrade this node"
            )
            return nil
        }
        guard snapshot.endOffset >= partition.highWatermark else {
            partition.environment.log(
                .error, "Raft group \(partition.group): the snapshot at \(mark.position) is older than the data committed on this node")
            return nil
        }
        if partition.log.isCleaning, isReplaced(by: snapshot) {
            // The compaction would report offsets as clean whose segments the snapshot then replaces. The snapshot is requested again.
            partition.log.stopCleaning()
            return nil
        }
        if let previous {
            return PartitionIntake(mark, snapshot, of: self, stage: previous.stage, stageCleanedUpTo: previous.cleanedUpTo)
        }
        do throws(RecordLogError) {
            return PartitionIntake(mark, snapshot, of: self, stage: try openStage().log)
        } catch {
            partition.environment.log(
                .warning, "Raft group \(partition.group): the files left by an earlier snapshot are unusable: \(error)")
            return beginIntakeWithEmptyStage(mark, snapshot)
        }
    }

    /// Whether the other replicas compacted past this one while it was not a member, so that the snapshot replaces all its records.
    func isReplaced(by snapshot: PartitionSnapshot) -> Bool {
        snapshot.image.compaction.cleanedUpTo > max(partition.cleanedUpTo, snapshot.startOffset)
    }

    private func beginIntakeWithEmptyStage(_ mark: SnapshotMark, _ snapshot: PartitionSnapshot) -> PartitionIntake? {
        do throws(RecordLogError) {
            try PartitionLog.remove(partition.environment.disk, directory: Self.stageDirectory(of: partition.directory))
            return PartitionIntake(mark, snapshot, of: self, stage: try openStage().log)
        } catch {
            partition.environment.log(.error, "Raft group \(partition.group): cannot receive a snapshot: \(error)")
            return nil
        }
    }

    /// See ``StateMachine/resumeSnapshot()``.
    func resumeIntake() -> PartitionIntake? {
        let stage = Self.stageDirectory(of: partition.directory)
        do throws(DiskError) {
            guard try partition.environment.disk.exists(stage) else { return nil }
        } catch {
            partition.environment.log(.warning, "cannot check whether \(stage) exists: \(error)")
            return nil
        }
        do throws(RecordLogError) {
            let opened = try openStage()
            if opened.applied != .none, let intake = PartitionIntake(resuming: opened, of: self) { return intake }
        } catch {
            // Its segments may have moved into the partition already.
            partition.environment.log(.debug, "\(stage) is no longer usable: \(error)")
        }
        do throws(RecordLogError) {
            try PartitionLog.remove(partition.environment.disk, directory: stage)
        } catch {
            partition.environment.log(.warning, "cannot remove \(stage): \(error)")
        }
        return nil
    }

    /// Opens the stage with the partition's configuration. It keeps no records in memory, because no consumer reads it.
    func openStage() throws(RecordLogError) -> PartitionLog.Opened {
        var configuration = partition.log.configuration
        configuration.limits.tailBytesMax = 0
        return try PartitionLog.open(
            partition.environment.disk, directory: Self.stageDirectory(of: partition.directory), configuration: configuration)
    }
}
