import Environment
import KafkaRecords
package import NIOCore

/// Writes the next generation of a damaged segment from its intact local batches, and from another copy for the rest.
///
/// Created on the core by ``PartitionLog/beginRepair(of:)``. Its mutating functions block, and run on the compaction thread. A repair
/// counts as a compaction, so the two never overlap. A crash leaves either the old or the new generation.
package struct SegmentRepair: Sendable {
    package enum Step: Equatable, Sendable {
        /// Call ``SegmentRepair/copy()``.
        case copy
        /// Fetch these offsets, and call ``SegmentRepair/fill(with:through:)``.
        case fetch(Range<Int64>)
        case done
    }

    package private(set) var step = Step.copy
    /// The number of offsets that came from another copy.
    package private(set) var fetchedOffsetCount: Int64 = 0
    /// The last damage that the copy ran into.
    package private(set) var lastDamage: RecordLogError?

    private var reader: SegmentReader
    private var output: CleanedSegment
    /// Records below this offset are deleted, and need no repair.
    private let logStart: Int64
    private let stop: CleaningStop
    /// Where the local copy continues: a byte, and the least offset there.
    private var local: (position: Int64, offset: Int64)

    /// Bytes copied by one call.
    private static let copyBytes: Int64 = 4 << 20

    init(_ reader: SegmentReader, logStart: Int64, stop: CleaningStop) {
        self.reader = reader
        self.logStart = logStart
        self.stop = stop
        let id = SegmentID(baseOffset: reader.baseOffset, generation: reader.id.generation + 1)
        output = CleanedSegment(reader.disk, directory: reader.directory, id: id, indexInterval: reader.indexInterval, source: nil)
        local = (0, reader.baseOffset)
    }

    /// The damaged file.
    package var path: String { "\(reader.directory)/\(SegmentFiles.log(reader.id))" }

    /// The partition was deleted, or a snapshot is about to replace its segments.
    package var isStopped: Bool { stop.isSet }

    /// Checks that the new file fits on the disk.
    /// - Parameter freeBytesMin: bytes that must stay free.
    package func prepare(freeBytesMin: Int64) throws(RecordLogError) {
        try onDisk { () throws(DiskError) in
            guard try reader.disk.freeBytes() - reader.size >= freeBytesMin else {
                throw DiskError(.noSpace, operation: "rewrite \(reader.size) bytes of", path: reader.directory)
            }
            try reader.disk.createDirectory(reader.directory)
        }
    }

    /// Copies the next intact batches.
    package mutating func copy() throws(RecordLogError) {
        guard local.position < reader.size else {
            try output.finish()
            step = .done
            return
        }
        let (intact, damage) = try verifyNextPiece()
        if let file = reader.file, intact.position > local.position {
            let bytes = try SegmentRegion(file: file, position: local.position, count: Int(intact.position - local.position)).readBytes()
            try append(bytes, within: local.offset..<intact.offset)
        }
        local = intact
        guard let damage else { return }
        lastDamage = damage
        local = try nextIntactBatch()
        need(from: intact.offset)
    }

    /// Appends batches from another copy.
    /// - Parameter end: that copy has no further record below this offset.
    /// - Throws: if they are damaged, or not the ones requested.
    package mutating func fill(with batches: ByteBuffer, through end: Int64) throws(RecordLogError) {
        guard case .fetch(let needed) = step else { violated("a repair must be filled only with what it has requested") }
        guard end > needed.lowerBound, end <= needed.upperBound else { throw rejected("they end at offset \(end)") }
        try append(batches, within: output.entry.endOffset..<end)
        fetchedOffsetCount += end - needed.lowerBound
        need(from: end)
    }

    /// Removes the unfinished file.
    package func discard() throws(RecordLogError) { try onDisk { () throws(DiskError) in try output.discard() } }

    private mutating func need(from offset: Int64) {
        let first = max(offset, logStart)
        step = first < local.offset ? .fetch(first..<local.offset) : .copy
    }

    private mutating func verifyNextPiece() throws(RecordLogError) -> (intact: (position: Int64, offset: Int64), damage: RecordLogError?) {
        var intact = local
        do throws(RecordLogError) {
            let file = try reader.openFile()
            var verifier = BatchVerifier(file, of: reader, from: local.position, offset: local.offset)
            defer { intact = (verifier.position, verifier.offset) }
            try verifier.verify(upTo: local.position + Self.copyBytes)
        } catch {
            guard error.damagedFile != nil else { throw error }
            return (intact, error)
        }
        return (intact, nil)
    }

    /// The first batch after the damage that the index locates and that is intact, or else the end of the segment.
    private mutating func nextIntactBatch() throws(RecordLogError) -> (position: Int64, offset: Int64) {
        guard let file = reader.file else { return (reader.size, reader.endOffset) }
        if reader.index == nil { _ = try reader.readIndexFile() }
        for entry in reader.index?.entries ?? [] {
            let position = Int64(entry.position)
            let offset = reader.baseOffset + Int64(entry.relativeOffset)
            guard position > local.position, offset > local.offset else { continue }
            var verifier = BatchVerifier(file, of: reader, from: position, offset: offset)
            do throws(RecordLogError) {
                if try verifier.next() { return (position, offset) }
            } catch {
                guard error.damagedFile != nil else { throw error }
            }
        }
        return (reader.size, reader.endOffset)
    }

    private mutating func append(_ batches: ByteBuffer, within offsets: Range<Int64>) throws(RecordLogError) {
        var rest = batches
        while rest.readableBytes > 0 {
            let batch: RecordBatch
            do throws(RecordsError) { batch = try RecordBatch(parsing: rest) } catch { throw rejected("\(error)") }
            let header = batch.header
            guard batch.hasValidChecksum else { throw rejected("the batch at offset \(header.baseOffset) has a wrong checksum") }
            guard header.baseOffset >= max(offsets.lowerBound, output.entry.endOffset), header.baseOffset < offsets.upperBound,
                header.nextOffset <= offsets.upperBound
            else { throw rejected("the batch at offset \(header.baseOffset) is out of order") }
            try output.append(batch.bytes, isSame: false)
            rest.moveReaderIndex(forwardBy: header.sizeInBytes)
        }
    }

    private func rejected(_ reason: String) -> RecordLogError {
        .corrupt(
            file: reader.directory, position: -1, offset: output.entry.endOffset, reason: "cannot use the replacement batches: \(reason)")
    }

    var result: CleaningResult {
        guard step == .done else { return CleaningResult() }
        let entry = output.entry.size > 0 ? output.entry : nil
        return CleaningResult(groups: [CleaningResult.Group(sources: [reader.id], entry: entry, index: output.index, file: output.file)])
    }
}

extension PartitionLog {
    /// - Returns: nil if the segment is gone, or a compaction or another repair is running.
    package func beginRepair(of damage: SegmentDamage) -> SegmentRepair? {
        guard cleaning == nil, let segment = segment(damage.segment) else { return nil }
        let stop = CleaningStop()
        cleaning = stop
        return SegmentRepair(SegmentReader(segment, of: self), logStart: startOffset, stop: stop)
    }

    /// Puts the new segment in place if the repair is done. It is durable with the next checkpoint, which also removes the damaged file.
    package func finishRepair(_ repair: SegmentRepair) {
        finishCleaning(repair.result)
        if repair.step != .done, let damage = repair.lastDamage { noteDamage(damage) }
    }
}
