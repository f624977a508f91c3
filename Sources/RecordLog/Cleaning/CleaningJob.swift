import Environment
import KafkaRecords
import NIOCore

/// The part of a cleaning that reads and writes files. Made on the core by ``PartitionLog/beginCleaning(upTo:_:)``, run on a lane of its own, its result
/// brought back to ``PartitionLog/finishCleaning(_:)``.
///
/// First it learns the newest record of every key in the part that was never cleaned. Then it writes the segments anew without what is older than that, the
/// oldest first; small ones become one. The old ones stay as they are: whoever reads them reads on, and a crash finds them.
public struct CleaningJob: Sendable {
    let disk: any Disk
    let directory: String
    /// Sealed ones, from the log's start on.
    let segments: [SegmentReader]
    let cleanedUpTo: Int64
    let rules: CleaningRules
    let stop: CleaningStop
    let mutant: Mutant?

    /// Does it. Blocks, for long.
    public func run() -> CleaningResult {
        var result = CleaningResult()
        do throws(RecordLogError) {
            var cleaner = BatchCleaner(rules, cleanedUpTo: cleanedUpTo, mutant: mutant)
            let end = try learnKeys(&cleaner)
            for group in groups(below: end) {
                if stop.isSet { return result }
                let size = group.reduce(0) { $0 + $1.size }
                let free = try onDisk { () throws(DiskError) in try disk.freeBytes() }
                guard free - size >= rules.freeBytesMin else {
                    throw .disk(DiskError(.noSpace, operation: "compact \(size) bytes of", path: directory))
                }
                if let cleaned = try clean(group, &cleaner) { result.groups.append(cleaned) }
                result.bytesRead += size
            }
            guard !stop.isSet else { return result }
            result.cleanedUpTo = end
        } catch {
            // Segments that were deleted meanwhile are no fault.
            if case .disk(let disk) = error, disk.kind == .notFound { result.missingFile = error } else { result.failure = error }
        }
        return result
    }

    /// - Returns: where the part ends whose keys are learned: where the log did, or where memory did.
    private func learnKeys(_ cleaner: inout BatchCleaner) throws(RecordLogError) -> Int64 {
        for segment in segments where segment.endOffset > cleanedUpTo {
            var segment = segment
            var batches = try BatchStream(&segment)
            while !stop.isSet, let batch = try batches.next() {
                if let end = try reading(batch, segment, { () throws(RecordsError) in try cleaner.learn(batch) }) { return end }
            }
        }
        return segments.last?.endOffset ?? cleanedUpTo
    }

    /// Successive segments that together are no larger than one may be.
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

    /// - Returns: nil if all stays as it is.
    private func clean(_ group: [SegmentReader], _ cleaner: inout BatchCleaner) throws(RecordLogError) -> CleaningResult.Group? {
        let id = SegmentID(baseOffset: group[0].baseOffset, generation: group.reduce(0) { max($0, $1.id.generation) } + 1)
        var first = group[0]
        var cleaned = CleanedSegment(
            disk, directory: directory, id: id, indexInterval: first.indexInterval, source: group.count == 1 ? try first.openFile() : nil)
        do throws(RecordLogError) {
            for segment in group {
                var segment = segment
                var batches = try BatchStream(&segment)
                while !stop.isSet, let batch = try batches.next() {
                    if var rest = try reading(batch, segment, { () throws(RecordsError) in try cleaner.rest(of: batch) }) {
                        if mutant == .cleanedOffsetsMove, cleaned.entry.endOffset < batch.header.baseOffset {
                            rest.setInteger(batch.header.baseOffset - 1, at: rest.readerIndex)
                        }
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

/// How a cleaning went.
public struct CleaningResult: Sendable {
    /// Successive segments, and what takes their place.
    struct Group: Sendable {
        var sources: [SegmentID]
        /// Nil: nothing is left of them.
        var entry: Manifest.SegmentEntry?
        var index: SegmentIndex
        var file: (any DiskFile)?
    }

    var groups: [Group] = []
    /// A file was not found. That is damage if its segment is still part of the log.
    var missingFile: RecordLogError?
    /// Nil if it did not come to its end.
    var cleanedUpTo: Int64?
    public internal(set) var bytesRead: Int64 = 0
    /// What came between. Segments that were cleaned before it are of use all the same.
    public internal(set) var failure: RecordLogError?
}
