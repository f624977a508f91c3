import Algorithms
import KafkaProtocol
import KafkaRecords
import NIOCore
public import RecordLog
import Replication

/// What of a partition stands in the archive: part of its replicated state, so that every replica finds it.
public struct PartitionArchive: Hashable, Sendable {
    /// In the order of their offsets, without gaps.
    public private(set) var segments: [ArchivedSegment] = []
    /// The first offset that can be read: records can be deleted up to the midst of a segment.
    public private(set) var startOffset: Int64 = 0
    /// The partition has taken over what an earlier cluster had archived of it.
    var isRestored = false
    /// No two of its records below this offset have the same key.
    private(set) var cleanedUpTo: Int64 = 0

    public init() {}

    /// Behind the last record in it; nil: it has none.
    public var endOffset: Int64? { segments.last?.endOffset }

    /// Bytes of all batches in it.
    public var byteCount: Int64 { segments.reduce(0) { $0 + $1.size } }

    /// Takes note of a segment that was sent. One that does not go on from the last, or begin the archive, is none of it: two leaders can have sent the same
    /// records, or what it holds was deleted meanwhile.
    /// - Parameter logStart: the partition's first offset, for the first one.
    mutating func append(_ segment: ArchivedSegment, logStart: Int64) {
        let next = endOffset ?? logStart
        guard segment.baseOffset <= next, segment.endOffset > next, segments.isEmpty || segment.baseOffset == next else { return }
        if segments.isEmpty { startOffset = logStart }
        segments.append(segment)
    }

    /// Puts what compaction has made of some segments in their place. The first of them may have been deleted meanwhile, or all.
    mutating func replace(by segment: ArchivedSegment) {
        guard let first = number(of: segment.baseOffset), let last = number(of: segment.endOffset - 1),
            segments[first].baseOffset >= segment.baseOffset, segments[last].endOffset == segment.endOffset
        else { return }
        segments.replaceSubrange(first...last, with: [segment])
    }

    mutating func noteCleaned(upTo offset: Int64) { cleanedUpTo = max(cleanedUpTo, min(offset, endOffset ?? 0)) }

    mutating func removeAll() { (segments, startOffset, cleanedUpTo) = ([], 0, 0) }

    func has(_ segment: ArchivedSegment) -> Bool { self.segment(holding: segment.baseOffset) == segment }

    /// Segments that lie wholly below an offset are no part of it any more.
    /// - Returns: whether there were any.
    @discardableResult
    mutating func removeBelow(_ offset: Int64) -> Bool {
        guard !segments.isEmpty, offset > startOffset else { return false }
        let gone = number(of: offset) ?? segments.count
        segments.removeFirst(gone)
        // Of an empty one no form that is written says where it began.
        startOffset = segments.isEmpty ? 0 : offset
        return gone > 0
    }

    /// The one with the record at an offset, or else with the next one.
    func segment(holding offset: Int64) -> ArchivedSegment? { number(of: offset).map { segments[$0] } }

    /// The one behind another.
    func segment(after segment: ArchivedSegment) -> ArchivedSegment? { self.segment(holding: segment.endOffset) }

    /// - Returns: nil if all of it lies below.
    private func number(of offset: Int64) -> Int? {
        let number = segments.partitioningIndex { $0.endOffset > offset }
        return number < segments.count ? number : nil
    }

    /// Whether an object of this partition, by what its name says, is of no use to anybody: it was deleted or replaced, or another leader sent the same.
    /// - Parameter epoch: of who asks. Who leads after it may have sent what this node has not heard of.
    func isVoid(_ object: ArchivedName, logStart: Int64, seenBy epoch: Int32) -> Bool {
        if object.endOffset <= logStart { return true }
        guard object.epoch <= epoch, object.baseOffset < endOffset ?? logStart else { return false }
        return segment(holding: object.baseOffset)?.name != object
    }
}

// MARK: - The form in which it stands in a checkpoint

extension PartitionArchive {
    private static let segmentBytes = 36

    func encode(into buffer: inout ByteBuffer, at level: Int16) {
        guard level >= FeatureLevel.archive else { return }
        let compacted = level >= FeatureLevel.compactedArchive
        if compacted { buffer.writeInteger(cleanedUpTo) }
        buffer.writeInteger(UInt8(isRestored ? 1 : 0))
        buffer.writeInteger(startOffset)
        buffer.writeInteger(UInt32(segments.count))
        for segment in segments { segment.encode(into: &buffer, compacted: compacted) }
    }

    init?(reading buffer: inout ByteBuffer, at level: Int16) {
        guard level >= FeatureLevel.archive else { return }
        let compacted = level >= FeatureLevel.compactedArchive
        guard let cleaned = compacted ? buffer.readInteger(as: Int64.self) : 0, let flag = buffer.readInteger(as: UInt8.self),
            let start = buffer.readInteger(as: Int64.self),
            let count = buffer.readInteger(as: UInt32.self),
            Int(count) * Self.segmentBytes <= buffer.readableBytes
        else { return nil }
        (isRestored, startOffset, cleanedUpTo) = (flag != 0, start, cleaned)
        segments.reserveCapacity(Int(count))
        for _ in 0..<count {
            guard let segment = ArchivedSegment(reading: &buffer, compacted: compacted) else { return nil }
            segments.append(segment)
        }
    }
}

extension ArchivedSegment {
    /// The one that a cluster must have to log it.
    var featureLevel: Int16 { generation > 0 ? FeatureLevel.compactedArchive : FeatureLevel.archive }

    /// Compaction has left one batch of it, without records.
    var isEmpty: Bool { size == RecordBatchHeader.byteCount }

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
