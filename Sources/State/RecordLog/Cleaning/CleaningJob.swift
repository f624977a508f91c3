import Environment
import KafkaRecords
import NIOCore

/// The blocking part of a compaction. ``PartitionLog/beginCleaning(upTo:_:)`` creates it on the core, a dedicated worker thread runs it,
/// and ``PartitionLog/finishCleaning(_:)`` receives the result.
///
/// The job first finds the newest offset of each key in the dirty part of the log. It then rewrites the segments without the superseded
/// records, oldest first, and merges small segments. The old files are not modified, so they remain valid for readers and after a crash.
package struct CleaningJob: Sendable {
    let disk: any Disk
    let directory: String
    /// Sealed segments, from the start of the log.
    let segments: [SegmentReader]
    let cleanedUpTo: Int64
    let rules: CleaningRules
    let stop: CleaningStop

    /// Blocks, possibly for a long time.
    /// - Parameter noteProgress: called for each batch.
    package func run(noteProgress: () -> Void = {}) -> CleaningResult {
        var result = CleaningResult()
        do throws(RecordLogError) {
            var cleaner = BatchCleaner(rules, cleanedUpTo: cleanedUpTo)
            let end = try learnKeys(&cleaner, noteProgress)
            for group in groups(below: end) {
                if stop.isSet { return result }
                let size = group.reduce(0) { $0 + $1.size }
                let free = try onDisk { () throws(DiskError) in try disk.freeBytes() }
                guard free - size >= rules.freeBytesMin else {
                    throw .disk(DiskError(.noSpace, operation: "compact \(size) bytes of", path: directory))
                }
                if let cleaned = try clean(group, &cleaner, noteProgress) { result.groups.append(cleaned) }
                result.bytesRead += size
            }
            guard !stop.isSet else { return result }
            result.cleanedUpTo = end
        } catch {
            // A missing file is not a failure if its segment was deleted meanwhile.
            if case .disk(let disk) = error, disk.kind == .notFound { result.missingFile = error } else { result.failure = error }
        }
        return result
    }

    /// - Returns: the offset up to which keys were collected: the end of the segments, or the record at which the key table was full.
    private func learnKeys(_ cleaner: inout BatchCleaner, _ noteProgress: () -> Void) throws(RecordLogError) -> Int64 {
        for segment in segments where segment.endOffset > cleanedUpTo {
            var segment = segment
            var batches = try BatchStream(&segment)
            while !stop.isSet, let batch = try batches.next() {
                noteProgress()
                if let end = try reading(batch, segment, { () throws(RecordsError) in try cleaner.learn(batch) }) { return end }
            }
        }
        return segments.last?.endOffset ?? cleanedUpTo
    }

    /// Groups consecutive segments whose total size fits in one segment.
    private func groups(below end: Int64) -> [[SegmentReader]] {
        var groups: [[SegmentReader]] = []
        var size: Int64 = 0
        for segment in segments where segment.baseOffset < end {
            if let first = groups.last?.first, size + segment.size <= min(rules.segmentBytes, Int64(UInt32.max)),
                segment.endOffset - first.baseOffset <= Int64(Int32.max)
            {
                groups[groups.count - 1].append(segment)
                size += segment.size
            } else {
                groups.append([segment])
                size = segment.size
            }
        }
        return groups
    }

    /// - Returns: nil if the segment is unchanged, or the job was stopped.
    private func clean(
        _ group: [SegmentReader], _ cleaner: inout BatchCleaner, _ noteProgress: () -> Void
    ) throws(RecordLogError) -> CleaningResult.Group? {
        let id = SegmentID(baseOffset: group[0].baseOffset, generation: group.reduce(0) { max($0, $1.id.generation) } + 1)
        var first = group[0]
        let file = try first.openFile()
        let fileSize = try onDisk { () throws(DiskError) in try file.size() }
        // Bytes past the segment's end may be copies of records that this compaction removes, so such a file is always rewritten.
        let mayStay = group.count == 1 && fileSize <= first.size
        var cleaned = CleanedSegment(disk, directory: directory, id: id, indexInterval: first.indexInterval, source: mayStay ? file : nil)
        do throws(RecordLogError) {
            for segment in group {
                var segment = segment
                var batches = try BatchStream(&segment)
                while !stop.isSet, let batch = try batches.next() {
                    noteProgress()
                    if let rest = try reading(batch, segment, { () throws(RecordsError) in try cleaner.rest(of: batch) }) {
                        try cleaned.append(rest, isSame: rest == batch.bytes)
                    } else {
                        try cleaned.differ()
                    }
                }
            }
            if stop.isSet {
                try onDisk { () throws(DiskError) in try cleaned.discard() }
                return nil
            }
            if cleaned.isSame { return nil }
            try cleaned.finish()
        } catch {
            try onDisk { () throws(DiskError) in try cleaned.discard() }
            throw error
        }
        return CleaningResult.Group(
            sources: group.map(\.id), entry: cleaned.entry.size > 0 ? cleaned.entry : nil, index: cleaned.index, file: cleaned.file)
    }

    private func reading<Value>(
        _ batch: RecordBatch, _ segment: SegmentReader, _ body: () throws(RecordsError) -> Value
    ) throws(RecordLogError) -> Value {
        do throws(RecordsError) {
            return try body()
        } catch {
            throw .corrupt(
                file: "\(directory)/\(SegmentFiles.log(segment.id))", position: -1, offset: batch.header.baseOffset, reason: "\(error)")
        }
    }
}

/// The result of a compaction.
package struct CleaningResult: Sendable {
    /// Consecutive segments, and the segment that replaces them.
    struct Group: Sendable {
        var sources: [SegmentID]
        /// Nil if no record was retained.
        var entry: Manifest.SegmentEntry?
        var index: SegmentIndex
        var file: (any DiskFile)?
    }

    var groups: [Group] = []
    /// A file was not found. That is damage if its segment is still part of the log.
    var missingFile: RecordLogError?
    /// Nil if the compaction did not complete.
    var cleanedUpTo: Int64?
    package internal(set) var bytesRead: Int64 = 0
    /// The error that interrupted the compaction. The segments that were compacted before it are still usable.
    package internal(set) var failure: RecordLogError?
}
