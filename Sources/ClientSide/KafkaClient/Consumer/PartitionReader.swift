import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// A consumer's position in one partition, and the records that it has fetched but not yet returned.
struct PartitionReader {
    /// Once this many bytes of records are buffered, the rest of the response is dropped and fetched again later.
    private static let readyBytesMax = 16 << 20

    let partition: TopicPartition
    /// Where the next fetch begins.
    private(set) var fetchOffset: Int64
    private(set) var ready: ArraySlice<ConsumerRecord> = []
    /// When fetches began to fail; nil once the partition is readable again.
    private(set) var failingSince: ContinuousClock.Instant?
    /// When the node first failed to read the records at ``fetchOffset``, and whether it has failed again after the retry timeout.
    /// A node sends empty responses between failing downloads, so only records or the log end show that such errors are over.
    private var storageErrors: (since: ContinuousClock.Instant, areLasting: Bool)?

    private(set) var epochs: ReadEpochs
    /// The leader epoch in which the log is known to contain everything that was read before ``fetchOffset``.
    var validatedIn: Int32?

    /// - Parameter epoch: the leader epoch of the record before `offset`. Without one, the position cannot be validated.
    init(_ partition: TopicPartition, at offset: Int64, epoch: Int32? = nil) {
        self.partition = partition
        fetchOffset = offset
        epochs = ReadEpochs(at: offset, epoch: epoch)
    }

    /// The offset of the next record to return.
    var position: Int64 { ready.first?.offset ?? fetchOffset }

    /// The epoch whose end offset must be checked before a fetch from a leader of `leaderEpoch`; nil if there is nothing to check.
    func epochToValidate(in leaderEpoch: Int32) -> Int32? {
        guard leaderEpoch >= 0, leaderEpoch != validatedIn else { return nil }
        // A leader has all records of its own epoch. The last node of a cluster could not say where that epoch ends.
        return epochs.epoch(at: fetchOffset).flatMap { $0 == leaderEpoch ? nil : $0 }
    }

    /// Compares the position with the end of its epoch in the leader's log, as Java's `SubscriptionState.maybeCompleteValidation` does.
    ///
    /// - Parameter mayRewind: whether to continue at the first offset that differs, if the log was truncated.
    /// - Throws: `OFFSET_OUT_OF_RANGE` if the log was truncated and the reader may not rewind, or if the leader does not know the epoch.
    mutating func validate(against end: OffsetForLeaderEpochResponse.EpochEndOffset, in leaderEpoch: Int32, mayRewind: Bool)
        throws(KafkaClientError)
    {
        let about = "offset \(fetchOffset) of \(partition)"
        try KafkaClient.check(end.errorCode, about, nil)
        guard end.endOffset >= 0, end.leaderEpoch >= 0 else {
            throw .refused(.offsetOutOfRange, about: about, detail: "the log was truncated or replaced at an unknown offset")
        }
        if end.endOffset < fetchOffset {
            guard mayRewind else {
                let detail = "the log was truncated, and new records begin at offset \(end.endOffset)"
                throw .refused(.offsetOutOfRange, about: about, detail: detail)
            }
            ready = ready.prefix { $0.offset < end.endOffset }
            fetchOffset = end.endOffset
            epochs = ReadEpochs(at: fetchOffset, epoch: end.leaderEpoch)
        }
        validatedIn = leaderEpoch
    }

    mutating func take(_ count: Int) -> ArraySlice<ConsumerRecord> {
        defer { ready = count < ready.count ? ready.dropFirst(count) : [] }
        return ready.prefix(count)
    }

    /// Buffers the records of a fetch from ``fetchOffset``. Skips transaction markers and the records of aborted transactions.
    ///
    /// - Throws: if a batch is corrupt. ``fetchOffset`` does not advance past that batch.
    mutating func read(_ bytes: ByteBuffer, aborted: [FetchResponse.AbortedTransaction], batchBytesMax: Int) throws(KafkaClientError) {
        var coming = aborted.sorted { $0.firstOffset < $1.firstOffset }[...]
        var aborting: Set<Int64> = []
        var readyBytes = 0
        do throws(RecordsError) {
            for batch in try RecordBatch.all(in: bytes) where readyBytes < Self.readyBytesMax {
                let header = batch.header
                guard batch.hasValidChecksum else { throw .invalid("the batch fails its checksum") }
                while let next = coming.first, next.firstOffset <= header.lastOffset { aborting.insert(coming.removeFirst().producerId) }
                if header.isControl {
                    // Compaction may leave a control batch without its record.
                    if header.recordCount > 0, case .abort = try batch.controlMarker() { aborting.remove(header.producerID) }
                } else if !(header.isTransactional && aborting.contains(header.producerID)) {
                    for record in try batch.records(limit: batchBytesMax) where record.offset >= fetchOffset {
                        readyBytes += recordBytes(key: record.key, value: record.value, headers: record.headers)
                        ready.append(
                            ConsumerRecord(
                                partition: partition, offset: record.offset, timestamp: record.timestamp, key: record.key,
                                value: record.value, headers: record.headers, hasLogAppendTime: header.timestampType == .logAppendTime))
                    }
                }
                fetchOffset = max(fetchOffset, header.nextOffset)
                epochs.note(header.partitionLeaderEpoch, upTo: fetchOffset)
            }
        } catch {
            throw .invalid("partition \(partition) cannot be read at offset \(fetchOffset): \(error)")
        }
    }

    /// - Returns: for how long fetches have been failing.
    mutating func noteFailure(_ code: ErrorCode?, at now: ContinuousClock.Instant, retryTimeout: Duration) -> Duration {
        var since = failingSince ?? now
        if code == .kafkaStorageError {
            since = storageErrors?.since ?? since
            storageErrors = (since, areLasting: now - since >= retryTimeout)
        }
        failingSince = since
        return now - since
    }

    mutating func noteSuccess(fetchingFrom offset: Int64, readableEnd: Int64) {
        if fetchOffset > offset || offset >= readableEnd { storageErrors = nil }
        if storageErrors?.areLasting != true { failingSince = nil }
    }

    mutating func forgetFailures() {
        failingSince = nil
        storageErrors = nil
    }
}
