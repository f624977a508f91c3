import Environment
public import NIOCore
public import Raft
import RecordLog
public import Replication

// Giving a snapshot to a member that is behind, and beginning with one.

extension Partition {
    /// What a snapshot on its way here has brought lies beside the partition's own directory.
    static func stageDirectory(of directory: String) -> String { directory + ".incoming" }

    public func snapshot(at mark: SnapshotMark) -> ByteBuffer {
        PartitionSnapshot(startOffset: log.startOffset, endOffset: log.endOffset, epochs: log.epochs, image: image)
            .encoded(at: replica.featureLevel)
    }

    public func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords {
        if range.lowerBound < log.startOffset { return .gone }
        if range.upperBound > log.endOffset { return .behind }
        do throws(RecordLogError) {
            if let read = try log.readInMemory(from: range.lowerBound, upTo: range.upperBound, maxBytes: bytesMax, minOneBatch: true) {
                return .bytes(try read.bytes())
            }
        } catch {
            environment.log(.error, "Raft group \(group): cannot read records for a snapshot: \(error)")
            return .behind
        }
        if let finished = finishedSearch.take() { log.adopt(finished) }
        let (search, finished, file) = (log.search(from: range.lowerBound), finishedSearch, directory)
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

    public func receiveSnapshot(
        _ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?
    ) -> (any SnapshotIntake)? {
        guard let snapshot = PartitionSnapshot(decoding: head) else {
            environment.log(
                .error, "Raft group \(group): received a snapshot in a format that this version of Martlet does not know; upgrade this node"
            )
            return nil
        }
        guard snapshot.startOffset >= log.startOffset, snapshot.endOffset >= highWatermark else {
            environment.log(.error, "Raft group \(group): the snapshot at \(mark.position) is older than the data committed on this node")
            return nil
        }
        if log.isCleaning, isReplaced(by: snapshot) {
            // The compaction would report offsets as clean whose segments the snapshot then replaces. The snapshot is requested again.
            log.stopCleaning()
            return nil
        }
        if let previous = previous as? PartitionIntake {
            return PartitionIntake(mark, snapshot, of: self, stage: previous.stage, stageCleanedUpTo: previous.cleanedUpTo)
        }
        do throws(RecordLogError) {
            return PartitionIntake(mark, snapshot, of: self, stage: try openStage().log)
        } catch {
            environment.log(.warning, "Raft group \(group): the files left by an earlier snapshot are unusable: \(error)")
            return begun(mark, snapshot)
        }
    }

    /// Whether the other replicas compacted past this one while it was not a member, so that the snapshot replaces all its records.
    func isReplaced(by snapshot: PartitionSnapshot) -> Bool {
        mutant != .returningReplicaKeepsRecords
            && snapshot.image.cleanedUpTo > max(log.cleanedUpTo, image.cleanedUpTo, snapshot.startOffset)
    }

    /// With an empty stage.
    private func begun(_ mark: SnapshotMark, _ snapshot: PartitionSnapshot) -> PartitionIntake? {
        do throws(RecordLogError) {
            try PartitionLog.remove(environment.disk, directory: Self.stageDirectory(of: directory))
            return PartitionIntake(mark, snapshot, of: self, stage: try openStage().log)
        } catch {
            environment.log(.error, "Raft group \(group): cannot receive a snapshot: \(error)")
            return nil
        }
    }

    public func resumeSnapshot() -> (any SnapshotIntake)? {
        let stage = Self.stageDirectory(of: directory)
        do throws(DiskError) {
            guard try environment.disk.exists(stage) else { return nil }
        } catch {
            environment.log(.warning, "cannot check whether \(stage) exists: \(error)")
            return nil
        }
        do throws(RecordLogError) {
            let opened = try openStage()
            if opened.applied != .none, let intake = PartitionIntake(resuming: opened, of: self) { return intake }
        } catch {
            // Its segments may have moved into the partition already.
            environment.log(.debug, "\(stage) is no longer usable: \(error)")
        }
        do throws(RecordLogError) {
            try PartitionLog.remove(environment.disk, directory: stage)
        } catch {
            environment.log(.warning, "cannot remove \(stage): \(error)")
        }
        return nil
    }

    /// Its configuration is the partition's, but nobody reads it.
    func openStage() throws(RecordLogError) -> PartitionLog.Opened {
        var configuration = log.configuration
        configuration.limits.tailBytesMax = 0
        return try PartitionLog.open(environment.disk, directory: Self.stageDirectory(of: directory), configuration: configuration)
    }

    /// A snapshot is in place.
    func adopt(_ snapshot: PartitionSnapshot) {
        invariant(leadership == nil, "a leader must not receive a snapshot")
        image = snapshot.image
        waiters.wakeAll()
    }
}
