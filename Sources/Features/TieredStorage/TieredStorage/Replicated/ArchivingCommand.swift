import ArchiveFormat
import Environment
import NIOCore
import Raft
import RecordLog
import Replication
import Storage

/// The log entries that change a partition's ``PartitionArchive``.
enum ArchivingCommand: FeatureCommand {
    typealias Section = PartitionArchive

    /// An object is uploaded. Since `FeatureLevel.archive`.
    /// `aborted` are the transactions that continue past its end. They are logged from `FeatureLevel.abortIndex` on.
    case noteArchived(ArchivedSegment, aborted: [AbortedSpan] = [])
    /// The replicas delete their local copies of the records below the offset. Since `FeatureLevel.archive`.
    case advanceLocalStart(Int64)
    /// The partition begins with what an earlier cluster archived: an encoded ``RestoredPartition``. Since `FeatureLevel.archive`.
    case restore(ByteBuffer)
    /// A compacted or merged object replaces the objects with its offsets. Since `FeatureLevel.compactedArchive`.
    case replaceArchived(ArchivedSegment)
    /// No two records in the archive below the offset have the same key. Since `FeatureLevel.compactedArchive`.
    case noteArchiveCleaned(upTo: Int64)
    /// The topic has disabled tiered storage, which deletes the records that only the archive has. Since `FeatureLevel.compactedArchive`.
    case leaveArchive

    // MARK: - Encoding

    private enum Kind: UInt8 {
        case noteArchived = 5
        case advanceLocalStart = 6
        case restore = 7
        case replaceArchived = 9
        case noteArchiveCleaned = 10
        case leaveArchive = 11
    }

    var frame: CommandFrame {
        switch self {
        case .noteArchived(let segment, let aborted): Self.frame(.noteArchived, segment, aborted)
        case .replaceArchived(let segment): Self.frame(.replaceArchived, segment, [])
        case .restore(let partition): CommandFrame(kind: Kind.restore.rawValue, payload: partition)
        case .advanceLocalStart(let offset): CommandFrame(kind: Kind.advanceLocalStart.rawValue, value: offset)
        case .noteArchiveCleaned(let offset): CommandFrame(kind: Kind.noteArchiveCleaned.rawValue, value: offset)
        case .leaveArchive: CommandFrame(kind: Kind.leaveArchive.rawValue)
        }
    }

    /// The frame's value is the segment's generation.
    private static func frame(_ kind: Kind, _ segment: ArchivedSegment, _ aborted: [AbortedSpan]) -> CommandFrame {
        var payload = ByteBuffer()
        segment.encode(into: &payload, compacted: false)
        for span in aborted { payload.writeMultipleIntegers(span.producerID, span.firstOffset, span.markerOffset) }
        return CommandFrame(kind: kind.rawValue, value: Int64(segment.generation), payload: payload)
    }

    init?(_ frame: CommandFrame) {
        guard let kind = Kind(rawValue: frame.kind) else { return nil }
        switch kind {
        case .noteArchived:
            guard let (segment, aborted) = Self.readSegment(frame) else { return nil }
            self = .noteArchived(segment, aborted: aborted)
        case .replaceArchived:
            guard let (segment, aborted) = Self.readSegment(frame), aborted.isEmpty else { return nil }
            self = .replaceArchived(segment)
        case .restore: self = .restore(frame.payload)
        case _ where frame.hasPayload: return nil
        case .advanceLocalStart: self = .advanceLocalStart(frame.value)
        case .noteArchiveCleaned: self = .noteArchiveCleaned(upTo: frame.value)
        case .leaveArchive: self = .leaveArchive
        }
    }

    private static func readSegment(_ frame: CommandFrame) -> (ArchivedSegment, [AbortedSpan])? {
        var payload = frame.payload
        guard var segment = ArchivedSegment(reading: &payload, compacted: false), let generation = UInt32(exactly: frame.value) else {
            return nil
        }
        segment.generation = generation
        var aborted: [AbortedSpan] = []
        while let (producer, first, marker) = payload.readMultipleIntegers(as: (Int64, Int64, Int64).self) {
            aborted.append(AbortedSpan(producerID: producer, firstOffset: first, markerOffset: marker))
        }
        return payload.readableBytes == 0 ? (segment, aborted) : nil
    }

    // MARK: - Replay

    func replay(_ entry: LogEntry, in partition: PartitionState) -> Bool {
        let log = partition.log
        switch self {
        case .noteArchived(let segment, let aborted):
            LocalLog(partition).keepAborted(aborted)
            let logStart = partition.logStart
            let pageObjects = partition.limits.archive.manifestPageObjects
            partition.update(Section.self) { $0.append(segment, logStart: logStart, pageObjects: pageObjects) }
            partition.requireFeatureLevel(segment.featureLevel)
        case .replaceArchived(let segment):
            guard partition.loadPages(for: [segment.baseOffset...segment.endOffset - 1], of: entry) else { return false }
            let replaced = partition.archive.segments.loadedObjects(within: segment.baseOffset..<segment.endOffset).map(\.name)
            partition.update(Section.self) { $0.replace(by: segment) }
            if partition.archive.segments.loadedObject(holding: segment.endOffset - 1) == segment {
                partition.leadingArchiver?.handle(.objectsReplaced(replaced.filter { $0 != segment.name }, by: segment))
            }
            partition.requireFeatureLevel(FeatureLevel.compactedArchive)
        case .noteArchiveCleaned(let offset):
            partition.update(Section.self) { $0.noteCleaned(upTo: offset) }
            partition.requireFeatureLevel(FeatureLevel.compactedArchive)
        case .leaveArchive:
            let objects = partition.archive.names(upTo: .max)
            partition.update(Section.self) { $0.removeAll() }
            LocalLog(partition).advanceLogStart(to: log.startOffset)
            partition.leadingArchiver?.handle(.archiveLeft(objects))
        case .advanceLocalStart(let offset):
            let end = partition.archive.endOffset ?? log.startOffset
            log.advanceLogStart(to: min(offset, end), epochStart: partition.logStart)
        case .restore(let bytes): return Self.restore(partition, from: bytes, of: entry)
        }
        return true
    }

    private static func restore(_ partition: PartitionState, from bytes: ByteBuffer, of entry: LogEntry) -> Bool {
        guard let restored = RestoredPartition(decoding: bytes) else {
            partition.replica.halt(at: entry.index, because: "it is a restore that is damaged, or that a newer Martlet wrote")
            return false
        }
        let snapshot = restored.snapshot
        // Successive leaders may each log a restore; apply only the first.
        guard !partition.archive.isRestored, partition.log.endOffset <= snapshot.endOffset else { return true }
        return LocalLog(partition).restore(snapshot, batches: restored.batches, of: entry)
    }
}
