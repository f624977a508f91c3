package import Environment
package import KafkaRecords
package import NIOCore
import Raft
package import RecordLog
import Replication

/// A partition as the feature uses it that copies a ``PartitionSource``, for one leadership. Proposals fail once that has ended.
package struct CopiedLog {
    struct WriteKey { fileprivate init() {} }

    package let partition: PartitionState
    let producers: PartitionProducers
    let leadership: PartitionLeadership

    package var isLeading: Bool { partition.leadership === leadership }
    package var group: RaftGroupID { partition.group }
    package var leaderEpoch: Int32 { leadership.epoch }
    package var startOffset: Int64 { partition.logStart }
    package var endOffset: Int64 { partition.highWatermark }
    /// The log end once the proposed batches are committed.
    package var nextOffset: Int64 { leadership.appends.nextOffset }
    package var epochs: EpochTable { partition.log.epochs }
    /// `delete.retention.ms`; nil if the topic is not compacted.
    package var tombstoneMilliseconds: Int64? { partition.settings.compaction?.tombstones }
    package var producerStates: ProducerTable { partition.image.producers }

    package var hasOffsetPastEnd: Bool { partition.image.features.hasOffset(past: endOffset) }

    /// By their first offsets.
    package var openTransactions: [CopiedTransaction] {
        guard partition.image.transactions.firstOpen != nil else { return [] }
        let open = producerStates.open.compactMap { id, state in
            state.transactionStart.map {
                CopiedTransaction(producerID: id, producerEpoch: state.epoch, offset: $0, timestamp: state.lastTimestamp)
            }
        }
        return open.sorted { $0.offset < $1.offset }
    }

    // MARK: - The leadership

    package func attach(_ source: (any PartitionSource)?) { leadership.source = source }

    package var isTransferring: Bool {
        guard isLeading, case .transferring = partition.replica.obstacle(toProposing: 0) else { return false }
        return true
    }

    package func confirmLeadership(_ done: @escaping (Bool) -> Void) {
        guard isLeading else { return done(false) }
        partition.replica.confirmLeadership { done($0 && isLeading) }
    }

    /// Ends this leadership, and campaigns for a higher epoch.
    /// - Returns: false if that is impossible now.
    package func campaign(forEpoch epoch: Int32) -> Bool { isLeading && partition.replica.renewLeadership(after: Term(UInt64(epoch))) }

    /// Call it if this leadership has come directly from ``campaign(forEpoch:)``, which is no reason to make producers wait.
    package func resume(after previous: CopiedLog) {
        leadership.resume(after: previous.leadership)
        producers.expectRetry(leadership)
    }

    // MARK: - Proposals

    /// - Parameters:
    ///   - firstOffset: where the copy begins.
    ///   - done: called when the entry is applied, or the leadership has ended.
    package func propose(_ command: some FeatureCommand, firstOffset: Int64, done: @escaping () -> Void) throws(StorageError) {
        try requireLeadership()
        try partition.propose(command) { _ in done() }
        leadership.appends.skip(to: firstOffset, WriteKey())
    }

    /// Proposes a batch with its own offsets and leader epoch. The caller has verified its checksum, and that a marker can be decoded.
    package func append(_ batch: RecordBatch) throws(StorageError) {
        try requireLeadership()
        invariant(partition.rules.hasSourceEpochs && batch.header.baseOffset >= nextOffset, "a copied batch must follow the log end")
        let entry = batch.header.isControl ? MarkerCommand(serial: 0, batch: batch.bytes).frame.encoded : batch.bytes
        // As with producers, leave some room for commands.
        if let obstacle = partition.replica.obstacle(toProposing: entry.readableBytes + partition.limits.raft.uncommittedBytesMax / 16) {
            throw StorageError(.raft(obstacle))
        }
        do throws(ProposalRefused) {
            let index = try partition.replica.propose(entry)
            leadership.appends.addCopied(batch.header, at: index, WriteKey())
        } catch {
            throw StorageError(error)
        }
    }

    package func abort(_ open: CopiedTransaction) throws(StorageError) { try abort(open, epoch: leaderEpoch) }

    private func abort(_ open: CopiedTransaction, epoch: Int32) throws(StorageError) {
        let marker: RecordBatch
        do throws(RecordsError) {
            marker = try RecordBatch(
                parsing: RecordBatch.endOfTransaction(
                    .abort(coordinatorEpoch: 0), producerID: open.producerID, producerEpoch: open.producerEpoch,
                    timestamp: partition.environment.clock.wallTime.milliseconds, baseOffset: nextOffset, leaderEpoch: epoch))
        } catch {
            violated("encoding a transaction marker must not fail: \(error)")
        }
        try append(marker)
    }

    /// A batch without records, which moves the log end to `end`.
    package static func placeholder(endingAt end: Int64, epoch: Int32) -> RecordBatch {
        do throws(RecordsError) {
            return try RecordBatch(parsing: RecordBatchBuilder.empty(at: end - 1, leaderEpoch: epoch))
        } catch {
            violated("an empty batch must be valid: \(error)")
        }
    }

    /// Empties the log, and continues it at a later offset. Nothing may be in flight, and each open transaction needs one skipped offset.
    ///
    /// The markers of the open transactions may be among the skipped offsets, so it aborts them. Their records are deleted first, so no
    /// consumer sees that outcome. A transaction that continues on the source opens again with its next batch.
    package func skip(to offset: Int64, epoch: Int32) throws(StorageError) {
        try requireLeadership()
        try partition.propose(RetentionCommand.advanceLogStart(endOffset)) { _ in }
        for open in openTransactions { try abort(open, epoch: epoch) }
        if nextOffset < offset { try append(Self.placeholder(endingAt: offset, epoch: epoch)) }
        try partition.propose(RetentionCommand.advanceLogStart(offset)) { _ in }
    }

    /// Deletes the records below an offset, unless an earlier command is still in flight.
    package func followLogStart(_ offset: Int64) {
        guard isLeading, min(offset, endOffset) > startOffset, leadership.commands.areSettled else { return }
        partition.proposeQuietly(RetentionCommand.advanceLogStart(min(offset, endOffset)))
    }

    /// A backlog may have far more producers than a partition may remember.
    package func evictProducersIfFull() { if isLeading { producers.evictIfFull(leadership) } }

    private func requireLeadership() throws(StorageError) {
        guard isLeading, partition.replica.term.leaderEpoch == leaderEpoch else { throw .notLeader(leader: nil) }
    }

    // MARK: - Forwarded batches

    /// Whether a producer that the source may not know has yet to retry an earlier batch.
    package func awaitsEarlierBatch(than batch: AppendBatch) -> Bool { producers.awaitsEarlierBatch(than: batch, leadership) }

    /// Whether a retry may still close a gap in a producer's sequence.
    package var expectsRetries: Bool { leadership.awaitsEarlier(than: 1, expected: 0, at: partition.environment.clock.now) }

    package func noteForwarded(_ batch: AppendBatch) { producers.noteForwarded(batch) }

    /// Keeps the producer's later batches from overtaking this one, which it will retry.
    package func noteRejected(_ batch: AppendBatch, with error: StorageError) {
        producers.noteRejected(batch)
        if error != .earlierBatchAwaited { producers.expectRetry(leadership) }
    }

    // MARK: - Reading

    /// Has the waiting fetches read again.
    package func wakeConsumers() { partition.waiters.wakeAll() }

    /// Reads committed batches from the log or from the archive, beginning with the one that holds or follows an offset.
    package func read(from offset: Int64, bytesMax: Int, done: @escaping (Result<ByteBuffer, StorageError>) -> Void) {
        guard isLeading else { return done(.failure(.notLeader(leader: nil))) }
        guard offset >= startOffset else { return done(.failure(.offsetOutOfRange(logStart: startOffset, logEnd: endOffset))) }
        func run(_ search: LogSearch) {
            guard isLeading else { return done(.failure(.notLeader(leader: nil))) }
            partition.runSearch(search) { [endOffset] search throws(RecordLogError) in
                try search.read(from: offset, upTo: endOffset, maxBytes: bytesMax, minOneBatch: true).bytes()
            } done: { found in
                if case .failure = found, search.isOutdated(in: partition.log) { return read(from: offset, bytesMax: bytesMax, done: done) }
                done(found.mapError { StorageError($0) })
            }
        }
        guard let logArchive = partition.logArchive(holding: offset) else { return run(partition.log.search(from: offset)) }
        logArchive.search(from: offset, of: partition) { found in
            switch found {
            case .success((let search, _)): run(search)
            case .failure(let error): done(.failure(error))
            }
        }
    }
}

/// A transaction of the source in one partition.
package struct CopiedTransaction: Hashable, Sendable {
    package var producerID: Int64
    package var producerEpoch: Int16
    /// Of an open transaction, its first offset and its newest timestamp. Of a committed one, those of its marker.
    package var offset: Int64
    package var timestamp: Int64

    package init(producerID: Int64, producerEpoch: Int16, offset: Int64, timestamp: Int64) {
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.offset = offset
        self.timestamp = timestamp
    }
}
