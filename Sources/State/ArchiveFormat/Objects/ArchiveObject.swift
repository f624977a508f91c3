package import Environment
import KafkaRecords
package import NIOCore
import RecordLog

/// An object in tiered storage: record batches in the format of a segment file, followed by a footer (``ArchiveLabel``).
package struct ArchiveObject: Sendable {
    package let label: ArchiveLabel
    /// The object's bytes, including the footer.
    package let content: ByteBuffer
    /// The positions of the batches.
    let index: SegmentIndex

    private static let indexInterval = 4096

    package var segment: ArchivedSegment { label.segment }

    /// The batches without the footer.
    package var batches: ByteBuffer { content.getSlice(at: content.readerIndex, length: Int(segment.size)) ?? ByteBuffer() }

    /// Builds an object from batches.
    /// - Parameters:
    ///   - epoch: the epoch of the leader that uploads it.
    ///   - compacted: the object's base offset, which may precede its first batch, and its ``ArchivedSegment/generation``. Nil if the
    ///     log is not compacted.
    /// - Throws: if there is no batch or a batch is corrupt, so that corrupt data never reaches the archive.
    package init(
        _ batches: consuming ByteBuffer, of place: ArchivePlace, _ topic: ArchivedTopic, epoch: Int32,
        compacted: (from: Int64, generation: UInt32)? = nil
    ) throws(ArchiveObjectError) {
        // Take ownership: if the storage were shared, appending the footer would copy all batches.
        var content = consume batches
        let contents = try Contents(content, epoch, compacted)
        index = contents.index
        label = contents.label(place, topic)
        let bytes = label.encoded
        content.writeBytes(bytes)
        content.writeInteger(UInt32(bytes.count + 4))
        self.content = content
    }

    /// Decodes a downloaded object, and verifies the checksum of each batch.
    package init(_ content: ByteBuffer) throws(ArchiveObjectError) {
        label = try ArchiveLabel(endOf: content)
        guard label.segment.size > 0, let batches = content.getSlice(at: content.readerIndex, length: Int(clamping: label.segment.size))
        else {
            throw ArchiveObjectError("the object is shorter than its footer declares")
        }
        let said = label.segment
        let contents = try Contents(batches, said.epoch, said.generation > 0 ? (said.baseOffset, said.generation) : nil)
        guard contents.label(label.place, label.topic) == label else {
            throw ArchiveObjectError("the object's content does not match its footer")
        }
        index = contents.index
        self.content = content
    }

    /// Downloads an object. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package init(_ segment: ArchivedSegment, of place: ArchivePlace, in store: any ObjectStore) throws {
        let name = place.name(of: segment)
        let content = try store.read(name)
        do throws(ArchiveObjectError) { self = try ArchiveObject(content) } catch { throw ArchiveObjectError("\(name): \(error)") }
        guard self.segment == segment else { throw ArchiveObjectError("\(name) is not the segment that was archived") }
    }

    /// The metadata that is derived from the batches.
    private struct Contents {
        var segment: ArchivedSegment
        var index = SegmentIndex(interval: ArchiveObject.indexInterval)
        var firstEpoch: Int32
        var lastEpoch: Int32
        var hasTransactions = false

        func label(_ place: ArchivePlace, _ topic: ArchivedTopic) -> ArchiveLabel {
            ArchiveLabel(
                place: place, segment: segment, firstEpoch: firstEpoch, lastEpoch: lastEpoch, hasTransactions: hasTransactions, topic: topic
            )
        }

        init(_ batches: ByteBuffer, _ epoch: Int32, _ compacted: (from: Int64, generation: UInt32)?) throws(ArchiveObjectError) {
            var rest = batches
            var batch = try Self.next(rest)
            let base = min(batch.header.baseOffset, compacted?.from ?? .max)
            let first = batch.header.partitionLeaderEpoch
            segment = ArchivedSegment(
                baseOffset: base, endOffset: base, size: 0, maxTimestamp: -1, epoch: epoch, generation: compacted?.generation ?? 0)
            firstEpoch = first
            lastEpoch = first
            while true {
                try take(batch.header)
                rest.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
                if rest.readableBytes == 0 { return }
                batch = try Self.next(rest)
            }
        }

        private static func next(_ bytes: ByteBuffer) throws(ArchiveObjectError) -> RecordBatch {
            let batch: RecordBatch
            do throws(RecordsError) { batch = try RecordBatch(parsing: bytes) } catch {
                throw ArchiveObjectError("a batch cannot be decoded: \(error)")
            }
            guard batch.hasValidChecksum else {
                throw ArchiveObjectError("the checksum of the batch at offset \(batch.header.baseOffset) is wrong")
            }
            return batch
        }

        private mutating func take(_ header: RecordBatchHeader) throws(ArchiveObjectError) {
            guard header.baseOffset >= segment.endOffset, header.nextOffset > header.baseOffset else {
                throw ArchiveObjectError(
                    "the batch at offset \(header.baseOffset) is out of order or has an invalid offset range: the previous batch ends at \(segment.endOffset)"
                )
            }
            index.note(
                relativeOffset: header.baseOffset - segment.baseOffset, size: header.sizeInBytes, maxTimestamp: header.maxTimestamp)
            segment.endOffset = header.nextOffset
            segment.size += Int64(header.sizeInBytes)
            segment.maxTimestamp = max(segment.maxTimestamp, header.maxTimestamp)
            lastEpoch = header.partitionLeaderEpoch
            hasTransactions = hasTransactions || header.isTransactional
        }
    }
}

/// An archived object is malformed or corrupt.
package struct ArchiveObjectError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
