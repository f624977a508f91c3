package import Environment
package import KafkaProtocol
package import NIOCore

/// Stores and reads records. Each core has its own instance, which is confined to that core and serves the core's partitions.
///
/// Every `done` callback is called exactly once, on this core, possibly before the method returns.
package protocol StorageEngine: AnyObject {
    /// Appends one validated batch. Succeeds when the batch is committed, that is, on the disks of a quorum.
    func append(_ batch: AppendBatch, to partition: RaftGroupID, done: @escaping (Result<AppendOutcome, StorageError>) -> Void)
    /// Whether the leader cannot accept this batch until earlier ones are committed, or a leadership transfer has ended. The result changes
    /// only in a turn of this core.
    func isBusy(for batch: AppendBatch, in partition: RaftGroupID) -> Bool
    /// Notes that the caller has rejected a batch with a retriable error, so that its producer's later batches do not overtake it.
    func noteRejected(_ batch: AppendBatch, in partition: RaftGroupID)

    /// Writes a transaction marker. A repeated call does not write it again. Succeeds when the marker is committed.
    func endTransaction(_ end: TransactionEnd, in partition: RaftGroupID, done: @escaping (Result<Void, StorageError>) -> Void)
    /// Whether a producer has an open transaction in the partition. nil means that the caller must ask the current leader.
    func hasOpenTransaction(of producer: Int64, in partition: RaftGroupID, done: @escaping (Bool?) -> Void)
    /// Reads whole batches.
    func read(_ request: ReadRequest, from partition: RaftGroupID, done: @escaping (Result<ReadOutcome, StorageError>) -> Void)
    /// Looks up one offset.
    func offset(_ query: OffsetQuery, in partition: RaftGroupID, done: @escaping (Result<OffsetOutcome, StorageError>) -> Void)
    /// Advances the log start offset to `offset`; -1 means the high watermark. Returns the new log start offset once it is committed.
    func deleteRecords(before offset: Int64, in partition: RaftGroupID, done: @escaping (Result<Int64, StorageError>) -> Void)
    /// The partition's idempotent producers as this replica knows them, sorted by id.
    func producers(in partition: RaftGroupID, done: @escaping (Result<[ProducerSummary], StorageError>) -> Void)
    /// Calls `notify` once, on any core, when there is committed data at or after `offset`, or the replica's role or log start changes.
    /// - Parameters:
    ///   - mayFollow: see ``ReadRequest/mayFollow``.
    ///   - committedOnly: see ``ReadRequest/committedOnly``.
    /// - Returns: a registration for ``cancelWait(_:in:)``; nil if there is nothing to wait for, and the caller should read again.
    func wait(
        forDataAt offset: Int64, in partition: RaftGroupID, mayFollow: Bool, committedOnly: Bool, notify: @escaping @Sendable () -> Void
    ) -> UInt64?
    func cancelWait(_ registration: UInt64, in partition: RaftGroupID)
    /// Calls `notify` once, on this core, when a read that found no records may get another result. That is before the producer of a new
    /// record gets its response. `notify` must not call the engine.
    /// - Returns: false if the result has changed already, or can change without notice. `notify` is not called then.
    func startWatch(_ watch: PartitionWatch, in partition: RaftGroupID, notify: @escaping @Sendable () -> Void) -> Bool
    func cancelWatch(_ id: PartitionWatch.ID, in partition: RaftGroupID)

    /// For the features that keep state in partitions; nil for an engine that cannot hold it.
    var embedded: EmbeddedEngine? { get }

    /// Bytes on disk and offsets, for log directories and metrics; nil if the partition is not here.
    func usage(of partition: RaftGroupID) -> PartitionUsage?
}

/// A validated batch (magic 2). Nothing else may write to its bytes, because the base offset and leader epoch are patched in place.
package struct AppendBatch: Sendable {
    package var bytes: ByteBuffer
    package var recordCount: Int32
    package var maxTimestamp: Int64
    /// -1: not idempotent.
    package var producerID: Int64
    package var producerEpoch: Int16
    package var baseSequence: Int32
    package var isTransactional: Bool
    /// The transaction's serial number within its transactional id, from 1. It is set if the coordinator has verified the transaction,
    /// which a transaction's first batch in the partition requires.
    package var transaction: UInt64?
    /// The leader epoch that the client expects; nil if it is not checked. No released version of Produce carries one.
    package var currentLeaderEpoch: Int32?
    /// The client's connection. Without idempotence, only the batches of one connection have an order.
    package var connection: ConnectionID?
    /// Whether the response waits for ``PartitionSettings/copiesMin``, as with `acks=all`.
    package var awaitsCopies = true

    package init(
        bytes: ByteBuffer, recordCount: Int32, maxTimestamp: Int64, producerID: Int64 = -1, producerEpoch: Int16 = -1,
        baseSequence: Int32 = -1, isTransactional: Bool = false, currentLeaderEpoch: Int32? = nil, connection: ConnectionID? = nil
    ) {
        self.bytes = bytes
        self.recordCount = recordCount
        self.maxTimestamp = maxTimestamp
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.baseSequence = baseSequence
        self.isTransactional = isTransactional
        self.currentLeaderEpoch = currentLeaderEpoch
        self.connection = connection
    }
}

package struct AppendOutcome: Equatable, Sendable {
    package var baseOffset: Int64
    package var logStart: Int64
    /// For a duplicate batch, the largest timestamp of the original batch. For a mirror, the source's log append time.
    package var originalTimestamp: Int64?

    package init(baseOffset: Int64, logStart: Int64, originalTimestamp: Int64? = nil) {
        self.baseOffset = baseOffset
        self.logStart = logStart
        self.originalTimestamp = originalTimestamp
    }
}

package struct ReadRequest: Sendable {
    package var offset: Int64
    package var bytesMax: Int
    /// Return the first batch even if it is larger than `bytesMax` (KIP-74).
    package var atLeastOneBatch: Bool
    /// The leader epoch that the client expects; nil (-1 on the wire) if it is not checked (KIP-320).
    package var currentLeaderEpoch: Int32?
    /// The epoch of the last record that the client has; nil: no divergence check (KIP-595 `LastFetchedEpoch`).
    package var lastFetchedEpoch: Int32?
    /// Return large results as file regions, even if the records are cached, so that the response holds no records in memory.
    package var sparesMemory: Bool
    /// Whether a follower may serve the read (KIP-392).
    package var mayFollow = false
    /// `read_committed`: read only below the last stable offset, and list the aborted transactions.
    package var committedOnly = false
    /// Nodes with replicas that are nearer to the client than the leader.
    package var nearer: [NodeID] = []
    /// If false, a read of archived records only starts their download, and returns ``ReadOutcome/Availability/downloading``.
    package var waitsForDownload = true
    /// If it is set while the read waits for the disk, the read returns no records.
    package var abandonment: Abandonment?

    package init(
        offset: Int64, bytesMax: Int, atLeastOneBatch: Bool, currentLeaderEpoch: Int32? = nil, lastFetchedEpoch: Int32? = nil,
        sparesMemory: Bool = false
    ) {
        self.offset = offset
        self.bytesMax = bytesMax
        self.atLeastOneBatch = atLeastOneBatch
        self.currentLeaderEpoch = currentLeaderEpoch
        self.lastFetchedEpoch = lastFetchedEpoch
        self.sparesMemory = sparesMemory
    }
}

package struct ReadOutcome: Sendable {
    /// Complete batches; empty if there are no records at the offset yet.
    package var records: RecordData
    package var highWatermark: Int64
    package var lastStableOffset: Int64
    package var logStart: Int64
    /// Set if the client's log diverges before the requested offset: the largest common epoch and its end. `records` is empty then.
    package var divergingEpoch: EpochEnd?
    /// The aborted transactions that overlap `records`, in the order of their markers. Set only for `read_committed`.
    package var aborted: [AbortedTransaction] = []
    /// A node of ``ReadRequest/nearer`` that the client should read from instead. If it is set, `records` is empty.
    package var preferredReplica: NodeID?
    package var availability = Availability.local

    /// Whether the node can read the requested offset yet.
    package enum Availability: Sendable {
        case local
        /// The archived records at that offset are being downloaded, and `records` is empty. Wait for data at the same offset, and
        /// read again: the end of the download ends the wait.
        case downloading
    }

    package init(
        records: RecordData, highWatermark: Int64, lastStableOffset: Int64, logStart: Int64, divergingEpoch: EpochEnd? = nil
    ) {
        self.records = records
        self.highWatermark = highWatermark
        self.lastStableOffset = lastStableOffset
        self.logStart = logStart
        self.divergingEpoch = divergingEpoch
    }
}

/// An offset in a partition.
package struct PartitionOffset: Hashable, Sendable {
    package var group: RaftGroupID
    package var offset: Int64

    package init(group: RaftGroupID, offset: Int64) {
        self.group = group
        self.offset = offset
    }
}

package struct EpochEnd: Hashable, Sendable {
    package var epoch: Int32
    package var endOffset: Int64

    package init(epoch: Int32, endOffset: Int64) {
        self.epoch = epoch
        self.endOffset = endOffset
    }
}

package struct OffsetQuery: Sendable {
    package enum Kind: Sendable {
        case earliest
        /// The high watermark. The node first confirms its leadership with a quorum.
        case latest
        /// The record with the largest timestamp (KIP-734).
        case maxTimestamp
        /// The first record with at least this timestamp.
        case atOrAfter(timestamp: Int64)
        /// The first record on the nodes' own disks (KIP-405).
        case earliestLocal
        /// The last record in the archive (KIP-1005).
        case latestArchived
        /// The first record that the archive does not have yet (KIP-1023).
        case earliestOnlyLocal
        /// Where the records of a leader epoch end (KIP-320).
        case endOfEpoch(Int32)
    }

    package var kind: Kind
    /// `read_committed`: ignore the records from the last stable offset on.
    package var committedOnly = false
    package var currentLeaderEpoch: Int32?
    /// Whether a follower responds from its own log, which may lag.
    package var mayFollow = false

    package init(_ kind: Kind, currentLeaderEpoch: Int32? = nil) {
        self.kind = kind
        self.currentLeaderEpoch = currentLeaderEpoch
    }
}

package struct OffsetOutcome: Equatable, Sendable {
    /// -1: none.
    package var offset: Int64
    /// -1 if there is none, or the query does not return one.
    package var timestamp: Int64
    /// -1: unknown.
    package var leaderEpoch: Int32

    package init(offset: Int64, timestamp: Int64, leaderEpoch: Int32) {
        self.offset = offset
        self.timestamp = timestamp
        self.leaderEpoch = leaderEpoch
    }
}

package struct ProducerSummary: Sendable {
    package var producerID: Int64
    package var epoch: Int16
    package var lastSequence: Int32
    package var lastTimestamp: Int64
    /// The first offset of the producer's open transaction; nil if it has none.
    package var transactionStart: Int64?
    /// That of the producer's last marker; -1 if it has none. See ``ProducerState/coordinatorEpoch``.
    package var coordinatorEpoch: Int32

    package init(
        producerID: Int64, epoch: Int16, lastSequence: Int32, lastTimestamp: Int64, transactionStart: Int64?, coordinatorEpoch: Int32
    ) {
        self.producerID = producerID
        self.epoch = epoch
        self.lastSequence = lastSequence
        self.lastTimestamp = lastTimestamp
        self.transactionStart = transactionStart
        self.coordinatorEpoch = coordinatorEpoch
    }
}

package struct PartitionUsage: Sendable {
    package var bytes: Int64
    /// What has arrived of a snapshot that is still being received.
    package var incomingBytes: Int64 = 0
    package var logStart: Int64
    package var highWatermark: Int64
    package var segments: Int
    /// nil: the topic is not compacted.
    package var compaction: CompactionReport?
    /// What `martlet topics publishing` shows; nil if this node does not publish the partition.
    package var publishing: PublishingStatus?

    package init(bytes: Int64, logStart: Int64, highWatermark: Int64, segments: Int, compaction: CompactionReport? = nil) {
        self.bytes = bytes
        self.logStart = logStart
        self.highWatermark = highWatermark
        self.segments = segments
        self.compaction = compaction
    }
}

/// The fields of a `PublishingPosition` that DescribeLogDirs returns.
package struct PublishingStatus: Sendable {
    package var offset: Int64
    package var skipped: Int64
    package var resetID: Int64

    package init(offset: Int64, skipped: Int64, resetID: Int64) {
        self.offset = offset
        self.skipped = skipped
        self.resetID = resetID
    }
}
