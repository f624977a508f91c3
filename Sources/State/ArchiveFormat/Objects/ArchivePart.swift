package import Environment
import KafkaRecords
import NIOCore
import RecordLog

/// Consecutive batches of an archived object, downloaded and verified.
package struct ArchivePart: Sendable {
    /// A place between two batches of an object, at which a download can begin.
    package struct Boundary: Hashable, Sendable {
        /// No batch before this place reaches the offset, and none after it begins earlier.
        package var offset: Int64
        /// In bytes from the start of the object.
        package var position: Int

        package init(offset: Int64, position: Int) {
            self.offset = offset
            self.position = position
        }
    }

    let segment: ArchivedSegment
    let start: Boundary
    let end: Boundary
    let batches: ByteBuffer
    /// The positions of the batches, relative to ``start``.
    let index: SegmentIndex
    /// The object's aborted transactions. Nil unless the part was downloaded as a whole object.
    let aborted: [AbortedSpan]?

    private static let indexInterval = 4096

    /// All batches of an object.
    package init(_ object: ArchiveObject) throws(ArchiveObjectError) {
        segment = object.segment
        batches = object.batches
        index = object.index
        start = Boundary(offset: object.segment.baseOffset, position: 0)
        end = Boundary(offset: object.segment.endOffset, position: Int(object.segment.size))
        do throws(RecordsError) {
            aborted = object.label.hasTransactions ? try AbortScanner.spans(in: RecordBatch.all(in: object.batches)) : []
        } catch {
            throw ArchiveObjectError("a transaction marker cannot be decoded: \(error)")
        }
    }

    /// Downloads about `bytes` bytes of batches, beginning with the one that holds `offset` or follows it. Blocks.
    /// - Parameter known: a boundary at or before the offset. Objects have no index, so the batches from there on are scanned.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package init(
        at offset: Int64, bytes: Int, of segment: ArchivedSegment, after known: Boundary, named name: String, in store: any ObjectStore
    ) throws {
        // Any other boundary comes from an earlier part, for which the footer was checked.
        if known.position == 0, try ArchiveLabel.read(name, withBytesBefore: 0, in: store).label.segment != segment {
            throw ArchiveObjectError("\(name) is not the segment that was archived")
        }
        var scan = PartScan(segment: segment, name: name, store: store, first: known.position, next: known)
        // Estimate the distance to the offset, so that one request usually suffices.
        let share = Double(offset - known.offset) / Double(max(1, segment.endOffset - known.offset))
        try scan.load(upTo: known.position + Int(share * Double(scan.size - known.position)) + bytes)
        var start = known
        var index = SegmentIndex(interval: Self.indexInterval)
        while scan.next.position < scan.size {
            let header = try scan.header(at: scan.next.position)
            let batchEnd = scan.next.position + header.sizeInBytes
            let isWanted = header.nextOffset > offset
            if scan.next.position > start.position {
                // A batch that the download has cut is completed only if dropping it would waste much.
                let isCut = !scan.isLoaded(upTo: batchEnd)
                if scan.next.position - start.position >= bytes || isCut && scan.unusedBytes <= bytes / 8 { break }
            }
            if !scan.isLoaded(upTo: batchEnd) {
                try scan.load(upTo: batchEnd + (isWanted ? 0 : max(bytes, (batchEnd - known.position) / 4)))
            }
            try scan.verifyAndAdvance(past: header)
            if isWanted {
                index.note(relativeOffset: header.baseOffset - start.offset, size: header.sizeInBytes, maxTimestamp: header.maxTimestamp)
            } else {
                start = scan.next
            }
        }
        guard scan.next.position > start.position else { throw ArchiveObjectError("\(name) has no batch at or after offset \(offset)") }
        self.segment = segment
        self.start = start
        self.index = index
        end = scan.next
        batches = scan.slice(start.position..<scan.next.position)
        aborted = nil
    }
}

/// Downloads an object's bytes from a boundary on, as far as its batches are needed.
private struct PartScan {
    let segment: ArchivedSegment
    let name: String
    let store: any ObjectStore
    /// The position of the first loaded byte.
    let first: Int
    /// The boundary after the verified batches.
    var next: ArchivePart.Boundary
    var loaded = ByteBuffer()

    var size: Int { Int(segment.size) }
    var unusedBytes: Int { loadedEnd - next.position }
    private var loadedEnd: Int { first + loaded.readableBytes }

    /// No checksum covers a batch's base offset, so it is checked against the header that follows the batch.
    private func withNextHeader(_ position: Int) -> Int { min(size, position + RecordBatchHeader.byteCount) }

    func isLoaded(upTo position: Int) -> Bool { loadedEnd >= withNextHeader(position) }

    mutating func load(upTo position: Int) throws {
        guard !isLoaded(upTo: position) else { return }
        let range = loadedEnd..<withNextHeader(position)
        let bytes = try store.read(name, range: range)
        guard bytes.readableBytes == range.count else { throw ArchiveObjectError("\(name) is shorter than the segment that was archived") }
        if loaded.readableBytes == 0 { loaded = bytes } else { loaded.writeImmutableBuffer(bytes) }
    }

    func slice(_ positions: Range<Int>) -> ByteBuffer {
        loaded.getSlice(at: loaded.readerIndex + positions.lowerBound - first, length: positions.count) ?? ByteBuffer()
    }

    func header(at position: Int) throws(ArchiveObjectError) -> RecordBatchHeader {
        do throws(RecordsError) { return try RecordBatchHeader(parsing: slice(position..<loadedEnd)) } catch {
            throw ArchiveObjectError("\(name): a batch cannot be decoded: \(error)")
        }
    }

    mutating func verifyAndAdvance(past batch: RecordBatchHeader) throws(ArchiveObjectError) {
        let end = next.position + batch.sizeInBytes
        guard end <= size, batch.matchesChecksum(of: slice(next.position..<end)) else {
            throw ArchiveObjectError("\(name): the checksum of the batch at offset \(batch.baseOffset) is wrong")
        }
        let fitsFollowing = end == size ? batch.nextOffset == segment.endOffset : try batch.nextOffset <= header(at: end).baseOffset
        guard batch.baseOffset >= next.offset, batch.nextOffset > batch.baseOffset, batch.nextOffset <= segment.endOffset, fitsFollowing
        else { throw ArchiveObjectError("\(name): the batch at offset \(batch.baseOffset) is out of order") }
        next = ArchivePart.Boundary(offset: batch.nextOffset, position: end)
    }
}
