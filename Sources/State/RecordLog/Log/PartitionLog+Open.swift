package import Environment
import KafkaRecords
package import NIOCore

extension PartitionLog {
    /// A log as of its last checkpoint, and the position from which to replay the journal.
    package struct Opened {
        package let log: PartitionLog
        /// The last Raft entry whose effect is in the log and in ``ownerState``. Later entries must be replayed. The journal must keep them
        /// until another checkpoint has finished (see ``PartitionLog/checkpointed``).
        package let applied: AppliedPosition
        package let ownerState: ByteBuffer
    }

    /// Opens a partition's log, or returns an empty one if its directory does not exist. The first append or checkpoint creates it.
    ///
    /// Only the manifest and the file sizes are read; ``verify()`` checks the records. Data written after the last checkpoint is ignored
    /// or deleted, because the journal replays it.
    /// - Parameters:
    ///   - directory: the partition's own directory, relative to the data directory.
    ///   - replayableFrom: the first Raft index that the journal can replay for this group; 1 if it has everything.
    ///   - referenced: the bytes that the journal replays from this log's own files. They stay.
    ///   - toleratesDamage: record a missing or short segment file in ``damage`` instead of throwing.
    /// - Throws: if a file is shorter than its checkpointed size, if the manifest is damaged, or if the manifest is older than the
    ///   journal's first entry. Nothing has been deleted in these cases.
    package static func open(
        _ disk: any Disk, directory: String, configuration: LogConfiguration, replayableFrom: UInt64 = 1,
        referenced: [ReferencedRange] = [], toleratesDamage: Bool = false
    ) throws(RecordLogError) -> Opened {
        let log = PartitionLog(disk, directory: directory, configuration: configuration)
        guard let names = try onDisk({ () throws(DiskError) in try disk.listIfThere(directory) }) else {
            if replayableFrom > 1 { throw .notReplayable(directory: directory, needs: 1, journalBegins: replayableFrom) }
            return Opened(log: log, applied: .none, ownerState: ByteBuffer())
        }
        log.hasDirectory = true
        guard names.contains(SegmentFiles.manifest) else {
            if replayableFrom > 1 { throw .notReplayable(directory: directory, needs: 1, journalBegins: replayableFrom) }
            try CheckpointRollback(log, keeping: referenced).removeLeftovers(names)
            return Opened(log: log, applied: .none, ownerState: ByteBuffer())
        }
        let (manifest, pages) = try Manifest.read(from: disk, directory: directory)
        let needs = manifest.applied.index + 1
        if replayableFrom > needs { throw .notReplayable(directory: directory, needs: needs, journalBegins: replayableFrom) }
        log.adopt(manifest)
        log.pageFiles = PageFiles(among: names, used: pages)
        let rollback = CheckpointRollback(log, keeping: referenced)
        try rollback.checkSegments(toleratesDamage: toleratesDamage)
        try rollback.removeLeftovers(names)
        return Opened(log: log, applied: manifest.applied, ownerState: ByteBuffer(bytes: manifest.ownerState))
    }

    /// Deletes all files of a partition whose Raft group was removed. Blocks, so call it on a worker thread.
    ///
    /// The manifest is removed first, so that a crash cannot leave a log that lacks some files.
    package static func remove(_ disk: any Disk, directory: String) throws(RecordLogError) {
        try onDisk { () throws(DiskError) in try disk.removeAll(of: directory) }
    }

    /// Reads every batch and verifies its checksum. This is slow; the simulator uses it to check for damage.
    ///
    /// - Returns: the number of batches.
    /// - Throws: ``RecordLogError/corrupt(file:position:offset:reason:)`` for the first damaged batch.
    package func verify() throws(RecordLogError) -> Int {
        var count = 0
        for segment in segments {
            var reader = SegmentReader(segment, of: self)
            let file = try reader.openFile()
            var dump = try SegmentDump(file, size: segment.size, baseOffset: segment.baseOffset, endOffset: segment.endOffset)
            while let batch = try dump.next() {
                count += 1
                if !batch.checksumHolds {
                    throw .corrupt(
                        file: file.path, position: batch.position, offset: batch.header.baseOffset,
                        reason: "the batch's checksum does not match")
                }
            }
        }
        return count
    }

    private func adopt(_ manifest: Manifest) {
        hasManifest = true
        startOffset = manifest.startOffset
        endOffset = manifest.endOffset
        epochs = manifest.epochs
        marks = manifest.marks
        cleanedUpTo = manifest.cleanedUpTo
        // `durablyCleanedUpTo` stays 0: the manifest's rename may not be durable yet, so an older manifest could reappear.
        hasHoles = manifest.hasHoles
        segments = manifest.segments.map { Segment($0) }
        fillSegmentPages()
    }
}

extension Segment {
    convenience init(_ entry: Manifest.SegmentEntry) {
        self.init(entry.id)
        endOffset = entry.endOffset
        size = entry.size
        durableSize = entry.size
        firstTimestamp = entry.firstTimestamp
        maxTimestamp = entry.maxTimestamp
        maxTimestampOffset = entry.maxTimestampOffset
    }
}
