import Algorithms
package import Environment
import KafkaProtocol

/// The log of one partition: committed record batches in segment files, with an index per segment, and the newest batches in memory.
///
/// It is the state machine of a Raft group. Only committed batches are appended, so the log is never truncated and a reader never sees a
/// rollback. Appends go to the page cache, at once or as ``DelayedWrites``. A checkpoint makes them durable and records its position, and
/// after a crash the journal replays the later entries. The log is confined to its Raft group's core; ``CheckpointJob`` is the part that
/// runs on a worker thread.
///
/// Segments and offset marks are local: replicas hold the same batches, but their segment boundaries may differ.
package final class PartitionLog {
    /// May be changed at any time.
    package var configuration: LogConfiguration

    let disk: any Disk
    /// Limits the open files of the core's logs; nil for no limit.
    package var openSegments: OpenSegments?
    /// Lets checkpoints remove deleted segments from a full disk.
    package var manifestReserve: ManifestReserve?
    /// Relative to the data directory.
    package let directory: String
    /// In offset order. The last one is the active segment. Empty while the log has no records.
    var segments: [Segment] = []
    /// Anything but an append must change ``segments`` through ``replaceSegments(_:with:)``, or call ``forgetSegmentPages()``.
    var segmentPages = SegmentPages()

    /// The first offset that can be read.
    package internal(set) var startOffset: Int64 = 0
    /// The log end offset. The next record has this offset or a higher one.
    package internal(set) var endOffset: Int64 = 0
    /// The start offset of each leader epoch.
    package internal(set) var epochs = EpochTable()
    /// Sparse pairs of offset and Raft entry.
    package internal(set) var marks = AppliedMarks()
    /// The position of the last checkpoint that finished since the log was opened. The journal may discard entries up to here.
    ///
    /// It is `none` right after opening. The previous process may have died before the manifest's rename was durable, so a power failure
    /// could still lose that manifest.
    package internal(set) var checkpointed = AppliedPosition.none

    var tail = TailCache()
    var writeSteps: WriteSteps
    /// Where recent file reads ended, so that the next reads need no index lookup.
    var cursors = ReadCursors()
    /// Segments that have left the log. Their files are removed once a checkpoint without them is durable.
    var obsolete: [SegmentID] = []
    var checkpointInFlight = false
    var pageFiles = PageFiles()
    /// The next checkpoint verifies the page files.
    package internal(set) var suspectsPageFiles = false
    /// Nil unless batches may have bypassed the journal since the last checkpoint.
    var reservations: Reservations?

    /// The log is compacted below this offset: each key has at most one record there.
    package internal(set) var cleanedUpTo: Int64 = 0
    /// ``cleanedUpTo`` as of the last checkpoint. A crash cannot bring back the records that were removed below it.
    package internal(set) var durablyCleanedUpTo: Int64 = 0
    /// Offsets may be missing between batches.
    var hasHoles = false
    /// The stop flag of the running compaction, erasure or repair; nil if none is running.
    var cleaning: CleaningStop?

    /// Whether the partition's directory entry is known to be durable.
    var isDirectoryDurable = false
    var hasDirectory = false
    /// A manifest was found at the start, or has been written since.
    var hasManifest = false
    /// The last checkpoint has finished in this process, with a ``MirroredManifest``. After a crash or an error, a half may be torn.
    var hasMirroredManifest = false

    /// Called when ``damage`` gets a new element.
    package var damageFound: ((SegmentDamage) -> Void)?

    init(_ disk: any Disk, directory: String, configuration: LogConfiguration) {
        self.disk = disk
        self.directory = directory
        self.configuration = configuration
        writeSteps = WriteSteps(directory: directory)
    }

    /// The total size of all segments.
    package var byteCount: Int64 {
        var sum = segmentPages.size
        for segment in recentSegments { sum += segment.size }
        return sum
    }

    package var segmentCount: Int { segments.count }

    /// The active segment; nil if the log has no records.
    package var lastSegment: (baseOffset: Int64, size: Int64)? { segments.last.map { ($0.baseOffset, $0.size) } }

    /// Rolls the active segment at the next append, if it starts below `offset`.
    package func closeLastSegment(ifStartingBelow offset: Int64) {
        if let last = segments.last, last.baseOffset < offset { last.isClosed = true }
    }

    /// Bytes appended since the last checkpoint.
    package var uncheckpointedBytes: Int64 {
        var sum: Int64 = 0
        for segment in awakeSegments { sum += segment.size - segment.durableSize }
        return sum
    }

    package var hasPageFiles: Bool { !pageFiles.isEmpty }

    /// Files that the next checkpoint will delete.
    package var obsoleteFileCount: Int { obsolete.count }

    /// Bytes of the newest batches in memory.
    package var tailByteCount: Int { tail.byteCount }

    /// Shrinks the tail cache to at most `bytes`, for example for a partition without consumers. The log keeps the batches.
    package func trimTail(to bytes: Int) { tail.trim(to: bytes) }

    /// Closes the files and drops the indexes that no append or checkpoint needs. They are reloaded on demand.
    package func releaseIdle() {
        for segment in awakeSegments where !segment.isDirty { segment.release() }
        cursors = ReadCursors()
    }

    /// Records that a leader epoch begins at the log end offset, before any of its batches is appended.
    ///
    /// Call it when the first entry of a term is applied, so that every replica has the same table.
    package func beginEpoch(_ epoch: Int32) { epochs.begin(epoch, at: endOffset) }

    func path(_ name: String) -> String { "\(directory)/\(name)" }

    /// The file of a segment, which is opened if necessary.
    func file(of segment: Segment) throws(RecordLogError) -> any DiskFile {
        if let file = segment.file { return file }
        let path = path(SegmentFiles.log(segment.id))
        let file = try onDisk { () throws(DiskError) in try disk.open(path, .readWrite) }
        segment.keep(file, in: openSegments)
        wake(segment)
        if segment !== segments.last { releaseAllBut(segment) }
        return file
    }

    /// Limits the number of open sealed segments. A few are enough, because consumers of old data read them in sequence.
    func releaseAllBut(_ kept: Segment) {
        var open = 0
        for segment in awakeSegments.reversed()
        where segment !== kept && segment !== segments.last && !segment.isDirty && segment.file != nil {
            open += 1
            if open >= Segment.sealedFilesOpenMax { segment.release() }
        }
    }
}

/// The settings of a partition's log. They may change while the log is open.
package struct LogConfiguration: Sendable {
    /// The maximum size of a segment (Kafka: `segment.bytes`). A batch that is larger than this gets a segment of its own.
    package var segmentBytes = TopicSettingDefaults.segmentBytes
    /// A batch that is more than this much newer than the segment's first batch starts a new segment (Kafka: `segment.ms`).
    package var segmentTime: Duration = .seconds(TopicSettingDefaults.segmentHours * 3600)
    /// Bytes between two entries of a segment's offset index (Kafka: `index.interval.bytes`). Existing indexes keep their interval.
    package var indexIntervalBytes = TopicSettingDefaults.indexIntervalBytes
    package var limits = RecordLogLimits()

    package init() {}
}
