public import Environment
import KafkaRecords
import NIOCore
public import Raft
public import RecordLog
public import Replication

/// One replica of a partition: its records on disk, its producers, and, while this node leads it, what is in flight.
///
/// Appending: decide on the state as it will be (``PartitionLeadership``), give offsets, propose the batch itself as the entry; answer when
/// ``replay(_:at:)`` gets it back committed. Reading sees only committed batches, so no reader ever sees one that is taken back.
public final class Partition {
    public let group: RaftGroupID
    let environment: any NodeEnvironment
    let limits: Limits
    let mutant: Mutant?
    let directory: String

    var log: PartitionLog
    var image = PartitionImage()
    public internal(set) var settings: PartitionSettings
    var leadership: PartitionLeadership?
    /// Nobody can lead, and this replica serves the readers: the newest term in which anybody led.
    var caretakerTerm: Term?
    /// This replica follows, and heard last of a leader then; nil: it has one, or never had.
    var leaderlessSince: Instant?
    var waiters = WaitList()
    var recentAppends = RecentAppends()
    /// The last search for another node.
    let finishedSearch = FinishedSearch()
    var refusedBeginnings = RefusedBeginnings()
    var archiving = Archiving()
    private(set) lazy var abortIndexes = AbortIndexes(of: self)
    /// Shared by all partitions of the core.
    var cold = ColdSegments()
    /// Set once, right after the replica was added to its core; unowned because the replica owns this.
    public unowned var replica: Replica!
    /// What compaction did here since the node began.
    public internal(set) var cleanings = CleaningTally()
    /// Removed: every later call answers that it is unknown.
    var isRemoved = false
    /// The last entry that dropped aborted transactions because all members had compacted their records away.
    public internal(set) var snapshotOnlyThrough = LogIndex.zero

    /// - Parameter opened: the log as found on disk, or made new, with the owner's part of its manifest.
    public init(
        group: RaftGroupID, log: PartitionLog, image: PartitionImage, directory: String, settings: PartitionSettings,
        environment: any NodeEnvironment, limits: Limits, mutant: Mutant? = nil
    ) {
        self.group = group
        self.log = log
        self.image = image
        self.directory = directory
        self.settings = settings
        self.environment = environment
        self.limits = limits
        self.mutant = mutant
    }

    /// The end of what is committed and applied here: consumers read below it.
    public var highWatermark: Int64 { log.endOffset }
    public var logStart: Int64 { image.logStart(onNodes: log.startOffset) }

    /// Who leads it, as far as is known here.
    public var leader: NodeID? { replica.leader?.node }

    /// Files of dropped segments go with the next checkpoint.
    public var hasFilesToRemove: Bool { log.obsoleteFileCount > 0 }

    public func configure(_ settings: PartitionSettings) {
        self.settings = settings
        if settings.compaction == nil {
            if isCleaningArchive { endCleaningArchive() }
            archiving.compaction = ArchiveCompaction()
        }
        log.configuration.segmentBytes = settings.segmentBytes
        log.configuration.segmentTime = settings.segmentTime
        log.configuration.indexIntervalBytes = settings.indexIntervalBytes
    }

    /// How much of the newest records this partition may keep in memory.
    public func limitTail(to bytes: Int) {
        log.configuration.limits.tailBytesMax = bytes
        if log.tailByteCount > bytes { log.trimTail(to: bytes) }
    }

    /// It is to begin with what stands in the archive, and that is not looked through yet.
    public var isToBeRestored: Bool { (settings.archive?.isRestored ?? false) && !image.archive.isRestored }

    /// The leader's state, or why there is none.
    func leading(currentLeaderEpoch: Int32?) throws(StorageError) -> LeaderStanding {
        if isRemoved { throw .notLeader(leader: nil) }
        if isToBeRestored { throw .overloaded }
        guard let leadership else { throw caretakerTerm == nil ? .notLeader(leader: replica.leader?.node) : .noMajority }
        if let epoch = currentLeaderEpoch {
            if epoch < leadership.epoch { throw .fencedLeaderEpoch }
            if epoch > leadership.epoch { throw .unknownLeaderEpoch }
        }
        return leadership.standing
    }
}

/// What of a topic's settings a partition acts on by itself.
public struct PartitionSettings: Hashable, Sendable {
    /// nil keeps for ever.
    public var retentionMilliseconds: Int64?
    /// nil keeps everything.
    public var retentionBytes: Int64?
    public var segmentBytes: Int64
    public var segmentMilliseconds: Int64
    public var indexIntervalBytes: Int
    /// nil: the topic is not compacted.
    public var compaction: CompactionSettings?
    /// nil: nothing of it goes to the archive.
    public var archive: ArchiveSettings?
    /// The other system's topic that it is published to; its partition's number stands in `place`.
    public var published: PublishedPartition?
    /// Which partition it is, and where its records stand in the archive, if any do.
    public var place: ArchivePlace

    /// How long a segment takes records. One that took them for longer than they may stay dirty would keep them so.
    public var segmentTime: Duration { .milliseconds(min(segmentMilliseconds, compaction?.lagMax ?? .max)) }

    public init(
        retentionMilliseconds: Int64?, retentionBytes: Int64?, segmentBytes: Int64, segmentMilliseconds: Int64,
        indexIntervalBytes: Int = 4096, compaction: CompactionSettings? = nil, archive: ArchiveSettings? = nil,
        published: PublishedPartition? = nil,
        place: ArchivePlace = ArchivePlace(topic: "", topicID: "", partition: 0)
    ) {
        self.retentionMilliseconds = retentionMilliseconds
        self.retentionBytes = retentionBytes
        self.segmentBytes = segmentBytes
        self.segmentMilliseconds = segmentMilliseconds
        self.indexIntervalBytes = indexIntervalBytes
        self.compaction = compaction
        self.archive = archive
        self.published = published
        self.place = place
    }
}
