import Environment
import KafkaRecords
import NIOCore

/// The part of a log's first segment that lies below the log start offset. Clients cannot read it, but the file still holds it.
package struct DeletedPrefix: Equatable, Sendable {
    let segment: SegmentID
    let endOffset: Int64
}

/// Writes the next generation of a segment without the batches of its ``DeletedPrefix``, as compaction would. A batch that reaches past
/// the prefix stays whole. The result goes to ``PartitionLog/finishErasure(of:_:)``.
package struct PrefixErasure: Sendable {
    package let prefix: DeletedPrefix
    let disk: any Disk
    let directory: String
    let segment: SegmentReader
    let freeBytesMin: Int64
    let stop: CleaningStop

    /// Blocks, for as long as it takes to copy the segment.
    package func run() -> CleaningResult {
        var result = CleaningResult()
        let id = SegmentID(baseOffset: segment.baseOffset, generation: segment.id.generation + 1)
        var next = CleanedSegment(disk, directory: directory, id: id, indexInterval: segment.indexInterval, source: nil)
        do throws(RecordLogError) {
            if try copy(to: &next) {
                try next.finish()
                let entry = next.entry.size > 0 ? next.entry : nil
                result.groups = [CleaningResult.Group(sources: [segment.id], entry: entry, index: next.index, file: next.file)]
                return result
            }
        } catch {
            // A segment that was deleted meanwhile needs no erasure.
            if case .disk(let failure) = error, failure.kind == .notFound {} else { result.failure = error }
        }
        do throws(DiskError) { try next.discard() } catch { result.failure = result.failure ?? .disk(error) }
        return result
    }

    /// - Returns: false if no batch lies wholly in the prefix, or the job was stopped.
    private func copy(to next: inout CleanedSegment) throws(RecordLogError) -> Bool {
        var segment = segment
        // The index gives the size of the rest, so that a full disk is noticed without reading the prefix.
        let reader = segment
        let offset = prefix.endOffset
        let kept = try segment.searching { index, file throws(RecordLogError) in try reader.batch(at: offset, index, file) }
        let left = segment.size - (kept?.position ?? segment.size)
        guard left < segment.size else { return false }
        if left > 0, try onDisk({ () throws(DiskError) in try disk.freeBytes() }) - left < freeBytesMin {
            throw .disk(DiskError(.noSpace, operation: "copy \(left) bytes of", path: directory))
        }
        var batches = try BatchStream(&segment)
        while !stop.isSet, let batch = try batches.next() {
            if batch.header.nextOffset > prefix.endOffset { try next.append(batch.bytes, isSame: false) }
        }
        return !stop.isSet
    }
}

extension PartitionLog {
    /// - Parameter offset: the records below it are deleted. At most ``startOffset``.
    /// - Returns: nil if no segment begins below the offset.
    package func deletedPrefix(below offset: Int64) -> DeletedPrefix? {
        guard let first = segments.first, first.baseOffset < offset else { return nil }
        return DeletedPrefix(segment: first.id, endOffset: offset)
    }

    /// Closes the first segment for appends, and captures the job that rewrites it. The job counts as a compaction (``isCleaning``).
    /// - Returns: nil if there is no such prefix, or a compaction is in progress.
    package func beginErasure(below offset: Int64, freeBytesMin: Int64) -> PrefixErasure? {
        guard cleaning == nil, let prefix = deletedPrefix(below: offset), let first = segments.first else { return nil }
        let stop = CleaningStop()
        cleaning = stop
        first.isClosed = true
        return PrefixErasure(
            prefix: prefix, disk: disk, directory: directory, segment: SegmentReader(first, of: self), freeBytesMin: freeBytesMin,
            stop: stop)
    }

    /// Puts the new segment in place. The next checkpoint removes the old file.
    /// - Returns: the prefix that needs no more work; nil if the job was stopped.
    package func finishErasure(of job: PrefixErasure, _ result: CleaningResult) -> DeletedPrefix? {
        finishCleaning(result)
        if let failure = result.failure { noteDamage(failure) }
        guard let group = result.groups.first else { return job.stop.isSet ? nil : job.prefix }
        return group.entry.map { DeletedPrefix(segment: $0.id, endOffset: job.prefix.endOffset) }
    }
}
