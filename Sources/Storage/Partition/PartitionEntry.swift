public import NIOCore
public import RecordLog

/// What an entry of a partition's group carries.
///
/// A record batch stands in the entry as it is, with its final base offset, so that its bytes are never copied; its first byte is then zero, since
/// offsets stay below 2^56. Every other entry begins with its kind, 1 to 255, and a version. A new kind comes with a feature level: it is proposed where the
/// cluster has that level, and replaying it raises ``PartitionImage/featureLevel`` to it.
public enum PartitionEntry: Equatable, Sendable {
    case batch(ByteBuffer)
    /// Records below the offset are gone: retention or DeleteRecords.
    case advanceLogStart(Int64)
    /// Producers whose newest record is older are forgotten.
    case expireProducers(before: Int64)
    /// Everything up to here had been written at this time, in milliseconds since the epoch: said of records that have no timestamps.
    case noteArrival(time: Int64)
    /// See ``PartitionImage/cleanedUpTo``. Since `FeatureLevel.compaction`.
    case noteCleaned(upTo: Int64)
    /// A transaction has ended: its marker, which goes into the log, and the outcome's serial number. Since `FeatureLevel.transactions`.
    case endTransaction(serial: UInt64, ByteBuffer)
    /// A piece of the log stands in the archive. Since `FeatureLevel.archive`.
    /// `aborted` are the transactions that continue past its end. They are logged from `FeatureLevel.abortIndex` on.
    case noteArchived(ArchivedSegment, aborted: [AbortedSpan] = [])
    /// Records below the offset stand in the archive alone. Since `FeatureLevel.archive`.
    case advanceLocalStart(Int64)
    /// The partition begins with what an earlier cluster has archived of it: a `RestoredPartition`. Since `FeatureLevel.archive`.
    case restore(ByteBuffer)
    /// Records below the offset are stored in the topic that this one is published to. Since `FeatureLevel.archive`.
    case notePublished(to: Int64)
    /// Compaction has made this of the archive's segments with its offsets. Since `FeatureLevel.compactedArchive`.
    case replaceArchived(ArchivedSegment)
    /// No two records in the archive below the offset have the same key. Since `FeatureLevel.compactedArchive`.
    case noteArchiveCleaned(upTo: Int64)
    /// The topic has left the archive: what stands there alone is gone. Since `FeatureLevel.compactedArchive`.
    case leaveArchive
    /// Producers whose last batch or marker is below the offset are evicted. Since `FeatureLevel.evictionByOffset`.
    case evictProducers(below: Int64)
    /// The next batch starts a new segment: see `SharedRolls`. Since feature level 10.
    case rollSegment
    /// The next batch starts a new segment, and the transactions that were aborted before the previous such entry leave the image: see `AbortIndexes`.
    /// Since `FeatureLevel.abortIndex`.
    case indexAborted

    private static let version: UInt8 = 1
    /// A time of arrival stands in the log as an expiry of producers so long ago that it concerns none: nodes of the first release read no other kind.
    private static let arrivalEpoch: Int64 = -1 << 62
    private enum Kind: UInt8 {
        case advanceLogStart = 1
        case expireProducers = 2
        case noteCleaned = 3
        case endTransaction = 4
        case noteArchived = 5
        case advanceLocalStart = 6
        case restore = 7
        case notePublished = 8
        case replaceArchived = 9
        case noteArchiveCleaned = 10
        case leaveArchive = 11
        case evictProducers = 12
        case rollSegment = 13
        case indexAborted = 14

        /// More follows than a number.
        var isLong: Bool { self == .endTransaction || self == .noteArchived || self == .restore || self == .replaceArchived }
    }

    /// What goes into the log; nil: nothing does.
    public var batch: ByteBuffer? {
        switch self {
        case .batch(let bytes), .endTransaction(_, let bytes): bytes
        default: nil
        }
    }

    public var encoded: ByteBuffer {
        switch self {
        case .batch(let bytes): bytes
        case .advanceLogStart(let offset): Self.encode(.advanceLogStart, offset)
        case .expireProducers(let before): Self.encode(.expireProducers, max(before, Self.arrivalEpoch / 2))
        case .noteCleaned(let offset): Self.encode(.noteCleaned, offset)
        case .noteArrival(let time): Self.encode(.expireProducers, Self.arrivalEpoch + time)
        case .endTransaction(let serial, let marker): Self.encode(.endTransaction, Int64(bitPattern: serial), marker)
        case .noteArchived(let segment, let aborted): Self.encode(.noteArchived, Int64(segment.generation), Self.encode(segment, aborted))
        case .replaceArchived(let segment): Self.encode(.replaceArchived, Int64(segment.generation), segment.encoded)
        case .noteArchiveCleaned(let offset): Self.encode(.noteArchiveCleaned, offset)
        case .leaveArchive: Self.encode(.leaveArchive, 0)
        case .evictProducers(let offset): Self.encode(.evictProducers, offset)
        case .rollSegment: Self.encode(.rollSegment, 0)
        case .indexAborted: Self.encode(.indexAborted, 0)
        case .restore(let partition): Self.encode(.restore, 0, partition)
        case .advanceLocalStart(let offset): Self.encode(.advanceLocalStart, offset)
        case .notePublished(let offset): Self.encode(.notePublished, offset)
        }
    }

    /// nil: an unknown kind or version; the group must stop loudly (it was written by a newer node).
    public init?(decoding bytes: ByteBuffer) {
        guard let first = bytes.getInteger(at: bytes.readerIndex, as: UInt8.self) else { return nil }
        if first == 0 {
            self = .batch(bytes)
            return
        }
        guard let kind = Kind(rawValue: first), bytes.readableBytes == Self.commandBytes || kind.isLong,
            bytes.getInteger(at: bytes.readerIndex + 1, as: UInt8.self) == Self.version,
            let value = bytes.getInteger(at: bytes.readerIndex + 2, as: Int64.self),
            var rest = bytes.getSlice(at: bytes.readerIndex + Self.commandBytes, length: bytes.readableBytes - Self.commandBytes)
        else { return nil }
        switch kind {
        case .endTransaction: self = .endTransaction(serial: UInt64(bitPattern: value), rest)
        case .noteArchived, .replaceArchived:
            guard var segment = ArchivedSegment(reading: &rest, compacted: false), let generation = UInt32(exactly: value) else {
                return nil
            }
            segment.generation = generation
            var aborted: [AbortedSpan] = []
            while kind == .noteArchived, let (producer, first, marker) = rest.readMultipleIntegers(as: (Int64, Int64, Int64).self) {
                aborted.append(AbortedSpan(producerID: producer, firstOffset: first, markerOffset: marker))
            }
            guard rest.readableBytes == 0 else { return nil }
            self = kind == .noteArchived ? .noteArchived(segment, aborted: aborted) : .replaceArchived(segment)
        case .noteArchiveCleaned: self = .noteArchiveCleaned(upTo: value)
        case .leaveArchive: self = .leaveArchive
        case .evictProducers: self = .evictProducers(below: value)
        case .rollSegment: self = .rollSegment
        case .indexAborted: self = .indexAborted
        case .restore: self = .restore(rest)
        case .advanceLocalStart: self = .advanceLocalStart(value)
        case .notePublished: self = .notePublished(to: value)
        case .advanceLogStart: self = .advanceLogStart(value)
        case .noteCleaned: self = .noteCleaned(upTo: value)
        case .expireProducers where value < Self.arrivalEpoch / 2: self = .noteArrival(time: value - Self.arrivalEpoch)
        case .expireProducers: self = .expireProducers(before: value)
        }
    }

    /// Kind, version and a number.
    private static let commandBytes = 10

    private static func encode(_ segment: ArchivedSegment, _ aborted: [AbortedSpan]) -> ByteBuffer {
        var buffer = segment.encoded
        for span in aborted { buffer.writeMultipleIntegers(span.producerID, span.firstOffset, span.markerOffset) }
        return buffer
    }

    private static func encode(_ kind: Kind, _ value: Int64, _ rest: ByteBuffer = ByteBuffer()) -> ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(commandBytes + rest.readableBytes)
        buffer.writeInteger(kind.rawValue)
        buffer.writeInteger(version)
        buffer.writeInteger(value)
        buffer.writeImmutableBuffer(rest)
        return buffer
    }
}
