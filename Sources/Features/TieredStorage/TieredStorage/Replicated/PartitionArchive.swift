package import ArchiveFormat
package import Environment
import KafkaProtocol
package import NIOCore
package import RecordLog
package import Storage

/// The list of a partition's segments in tiered storage. It is part of the replicated state, so every replica can find them.
///
/// Lookups throw `UnreadablePage`: see ``ObjectList``.
package struct PartitionArchive: Hashable, Sendable {
    /// Sorted by offset, without gaps.
    package private(set) var segments = ObjectList()
    /// The first offset that can be read. After a deletion of records, it may be in the middle of a segment.
    package private(set) var startOffset: Int64 = 0
    /// Whether the partition has been restored from an earlier cluster's archive.
    package var isRestored = false
    /// No two archived records below this offset have the same key.
    package private(set) var cleanedUpTo: Int64 = 0

    package init() {}

    /// The offset after the last archived record; nil if the archive is empty.
    package var endOffset: Int64? { segments.last?.endOffset }

    /// The total size of the archived batches.
    package var archivedBytes: Int64 { segments.size }

    /// Adds an uploaded segment. It is ignored unless it continues the last segment or begins the archive: two leaders may have uploaded
    /// the same records, or the records may have been deleted meanwhile.
    /// - Parameters:
    ///   - logStart: the partition's log start offset, which becomes ``startOffset`` if the archive is empty.
    ///   - pageObjects: affects only how the list is stored, so replicas may differ in it.
    package mutating func append(_ segment: ArchivedSegment, logStart: Int64, pageObjects: Int = ArchiveLimits().manifestPageObjects) {
        let next = endOffset ?? logStart
        guard segment.baseOffset <= next, segment.endOffset > next, segments.isEmpty || segment.baseOffset == next else { return }
        if segments.isEmpty { startOffset = logStart }
        segments.append(segment, pageObjects: pageObjects)
    }

    /// Replaces a run of segments with their compacted version. The first ones, or all of them, may have been deleted meanwhile.
    /// The segment's offsets must be loaded.
    mutating func replace(by segment: ArchivedSegment) {
        guard let first = segments.loadedObject(holding: segment.baseOffset), first.baseOffset >= segment.baseOffset,
            segments.loadedObject(holding: segment.endOffset - 1)?.endOffset == segment.endOffset
        else { return }
        segments.replace(by: segment)
    }

    mutating func noteCleaned(upTo offset: Int64) { cleanedUpTo = max(cleanedUpTo, min(offset, endOffset ?? 0)) }

    mutating func removeAll() {
        segments = ObjectList()
        startOffset = 0
        cleanedUpTo = 0
    }

    package func has(_ segment: ArchivedSegment) throws -> Bool { try self.segment(holding: segment.baseOffset) == segment }

    /// Removes the segments that are entirely below an offset.
    /// - Returns: whether any segment was removed.
    @discardableResult
    mutating func removeBelow(_ offset: Int64) -> Bool {
        guard !segments.isEmpty, offset > startOffset else { return false }
        let count = segments.count
        segments.remove(upTo: offset)
        // Checkpoints do not keep an empty archive's start offset, so reset it here too.
        startOffset = segments.isEmpty ? 0 : offset
        return segments.count < count
    }

    /// The segment that contains an offset, or else the first segment after it.
    package func segment(holding offset: Int64) throws -> ArchivedSegment? { try segments.object(holding: offset) }

    /// The names of the segments that end at or below an offset.
    func names(upTo end: Int64) -> ObjectLedger.Names {
        var offset = Int64.min
        return { [segments] count in
            let objects = try segments.objects(from: offset, upTo: end, countMax: count)
            offset = objects.last?.endOffset ?? offset
            return objects.map(\.name)
        }
    }

    package func segment(after segment: ArchivedSegment) throws -> ArchivedSegment? { try self.segment(holding: segment.endOffset) }

    /// Whether an object of this partition is obsolete, judging by its name: it was deleted or replaced, or another leader uploaded the
    /// same records.
    /// - Parameter epoch: the caller's leader epoch. A later leader may have uploaded objects that this node does not know of.
    package func isVoid(_ object: ArchivedName, logStart: Int64, seenBy epoch: Int32) throws -> Bool {
        if object.endOffset <= logStart { return true }
        guard object.epoch <= epoch, object.baseOffset < endOffset ?? logStart else { return false }
        return try segment(holding: object.baseOffset)?.name != object
    }
}

// MARK: - The section of the partition's image

extension PartitionArchive: FeatureSection {
    package static let slot = SectionSlot.archive
    package static let commands: [any FeatureCommand.Type] = [ArchivingCommand.self]

    /// The commands raise the image's feature level instead.
    package var formatLevel: FeatureLevel? { nil }
    package var hasPages: Bool { segments.hasPages }
    package var archivedOffsets: Range<Int64>? { endOffset.map { min(startOffset, $0)..<$0 } }

    package func archivedObjectEnd(at offset: Int64) -> Int64? { segments.loadedObject(holding: offset)?.endOffset }
    package func loadPages(for offsets: ClosedRange<Int64>) throws { try segments.load(offsets) }

    package func withPagesInMemory() throws -> PartitionArchive {
        var copy = self
        copy.segments = try segments.inMemory()
        return copy
    }

    package func restrict(_ rules: inout AdmissionRules, settings: PartitionSettings) {
        rules.isToBeRestored = !isRestored && settings.archive?.isRestored == true
    }

    package static func deleteRecords(below offset: Int64, in partition: PartitionState) {
        guard !partition.archive.segments.isEmpty else { return }
        let deleted = partition.leadingArchiver.map { _ in partition.archive.names(upTo: offset) }
        var hasRemoved = false
        partition.update(Self.self) { hasRemoved = $0.removeBelow(offset) }
        if hasRemoved, let deleted { partition.leadingArchiver?.handle(.objectsDeleted(deleted)) }
    }
}

extension PartitionImage {
    var archive: PartitionArchive { section(PartitionArchive.self) }
}

// MARK: - Encoding for checkpoints

extension PartitionArchive {
    package func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        var bytes = CheckpointBytes()
        encode(intoPages: &bytes, at: level)
        buffer.writeImmutableBuffer(bytes.joined)
    }

    package func encode(intoPages bytes: inout CheckpointBytes, at level: FeatureLevel) {
        guard level >= FeatureLevel.archive else { return }
        let compacted = level >= FeatureLevel.compactedArchive
        if compacted { bytes.rest.writeInteger(cleanedUpTo) }
        bytes.rest.writeInteger(UInt8(isRestored ? 1 : 0))
        bytes.rest.writeInteger(startOffset)
        bytes.rest.writeInteger(UInt32(segments.count))
        guard level < FeatureLevel.checkpointPages || segments.isEmpty else { return segments.encode(into: &bytes) }
        for segment in segments.allLoaded { segment.encode(into: &bytes.rest, compacted: compacted) }
    }

    package init?(reading buffer: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.archive else { return }
        let compacted = level >= FeatureLevel.compactedArchive
        guard let cleaned = compacted ? buffer.readInteger(as: Int64.self) : 0, let flag = buffer.readInteger(as: UInt8.self),
            let start = buffer.readInteger(as: Int64.self), let count = buffer.readInteger(as: UInt32.self)
        else { return nil }
        isRestored = flag != 0
        startOffset = start
        cleanedUpTo = cleaned
        if level >= FeatureLevel.checkpointPages, count > 0 {
            guard let list = ObjectList(reading: &buffer), list.count == count else { return nil }
            segments = list
            return
        }
        let pageObjects = ArchiveLimits().manifestPageObjects
        for _ in 0..<count {
            guard let segment = ArchivedSegment(reading: &buffer, compacted: compacted) else { return nil }
            segments.append(segment, pageObjects: pageObjects)
        }
    }
}

extension ArchivedSegment {
    /// The feature level that the cluster needs before this segment can be logged.
    package var featureLevel: FeatureLevel { generation > 0 ? FeatureLevel.compactedArchive : FeatureLevel.archive }

    func encode(into buffer: inout ByteBuffer, compacted: Bool) {
        buffer.writeMultipleIntegers(baseOffset, endOffset, size, maxTimestamp, epoch)
        if compacted { buffer.writeInteger(generation) }
    }

    init?(reading buffer: inout ByteBuffer, compacted: Bool) {
        guard
            let (base, end, size, newest, epoch) = buffer.readMultipleIntegers(as: (Int64, Int64, Int64, Int64, Int32).self),
            base >= 0, end > base, size > 0, let generation = compacted ? buffer.readInteger(as: UInt32.self) : 0
        else { return nil }
        self.init(baseOffset: base, endOffset: end, size: size, maxTimestamp: newest, epoch: epoch, generation: generation)
    }
}
