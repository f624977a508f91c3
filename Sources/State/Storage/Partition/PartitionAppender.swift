import DequeModule
import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication

/// Takes a batch from a produce request to the log.
///
/// The leader validates the batch against its pending state, assigns the offsets, and proposes the batch itself as the entry. Every replica
/// appends the batch when it is committed, and the leader responds then.
struct PartitionAppender {
    typealias Completion = (Result<AppendOutcome, StorageError>) -> Void

    let partition: PartitionState
    let producers: PartitionProducers

    private var gate: InSyncGate { InSyncGate(partition: partition) }

    // MARK: - Proposing

    /// See ``StorageEngine/isBusy(for:in:)``.
    func isBusy(for batch: AppendBatch) -> Bool {
        guard let leadership = partition.leadership else { return false }
        if partition.rules.hasSource { return leadership.source?.holds(batch) ?? false }
        // Batches leave some room for transaction markers and commands.
        let bytes = max(batch.bytes.readableBytes, leadership.appends.bytesAwaitingSpace) + partition.limits.raft.uncommittedBytesMax / 16
        switch partition.replica.obstacle(toProposing: bytes) {
        case .uncommittedBytesLimit: return true
        // If the transfer fails, later batches are accepted again. Only sequence numbers would keep them from overtaking this one.
        case .transferring: return batch.producerID < 0
        case .notLeader, nil: return false
        }
    }

    /// See ``StorageEngine/append(_:to:done:)``.
    func append(_ batch: AppendBatch, done: @escaping Completion) {
        do throws(StorageError) {
            let leadership = try partition.requireLeadership(currentLeaderEpoch: batch.currentLeaderEpoch)
            if partition.rules.hasSource {
                guard let source = leadership.source else { throw .notReady(.mirrorStart) }
                return source.forward(batch, done: done)
            }
            if partition.rules.isClosing, producers.openOffsets(of: batch.producerID) == nil {
                producers.expectRetry(leadership)
                throw .notReady(.reversal)
            }
            guard gate.admits(awaitsCopies: batch.awaitsCopies) else {
                producers.expectRetry(leadership)
                throw .tooFewInSync
            }
            switch try producers.validate(batch, leadership) {
            case .append: try propose(batch, leadership, done)
            case .duplicate(let original):
                respondToRetry(of: original, leadership, batch.awaitsCopies ? gate.afterCopies(of: partition.replica.last, done) : done)
            }
        } catch {
            producers.noteRejected(batch)
            guard case .outOfOrderSequence = error else { return done(.failure(error)) }
            // Behind a single address, a producer can reach a deposed leader after its successor has acknowledged the missing batches.
            partition.respondIfStillLeading(.failure(error), to: done)
        }
    }

    /// See ``StorageEngine/noteRejected(_:in:)``.
    func noteRejected(_ batch: AppendBatch) {
        producers.noteRejected(batch)
        if let leadership = partition.leadership { producers.expectRetry(leadership) }
    }

    private func propose(_ batch: AppendBatch, _ leadership: PartitionLeadership, _ done: @escaping Completion) throws(StorageError) {
        let baseOffset = leadership.appends.nextOffset
        // This is the only writer of these bytes: the gateway has handed them over, and nothing reads them before they are committed.
        RecordBatchHeader.unsafePatch(shared: batch.bytes, baseOffset: baseOffset, leaderEpoch: leadership.epoch)
        let number = producers.transactionOpened(by: batch)
        let entry = number.map { OpeningBatchCommand(number: $0, batch: batch.bytes).frame.encoded } ?? batch.bytes
        let index: LogIndex
        do throws(ProposalRefused) {
            if leadership.appends.bytesAwaitingSpace > entry.readableBytes {
                try partition.replica.canPropose(bytes: leadership.appends.bytesAwaitingSpace, onFullDisk: false)
            }
            index = try partition.replica.propose(entry)
            leadership.appends.bytesAwaitingSpace = 0
        } catch {
            if case .diskFull = error {
                leadership.appends.bytesAwaitingSpace = max(leadership.appends.bytesAwaitingSpace, entry.readableBytes)
            }
            producers.expectRetry(leadership)
            throw StorageError(error)
        }
        producers.noteProposed(batch, at: baseOffset, opening: number, leadership)
        leadership.appends.add(recordCount: Int64(batch.recordCount), at: index, awaitsCopies: batch.awaitsCopies, done: done)
        producers.evictIfFull(leadership)
    }

    /// Responds with the offset of the original batch, as soon as that is committed.
    private func respondToRetry(of original: ProducerState.Batch, _ leadership: PartitionLeadership, _ done: @escaping Completion) {
        if original.firstOffset < partition.highWatermark {
            let outcome = AppendOutcome(
                baseOffset: original.firstOffset, logStart: partition.logStart, originalTimestamp: original.timestamp)
            return done(.success(outcome))
        }
        guard let place = leadership.appends.inFlight.firstIndex(where: { $0.baseOffset == original.firstOffset }) else {
            violated("a batch past the high watermark must be in flight")
        }
        leadership.appends.inFlight[place].done.append { outcome in
            done(outcome.map { AppendOutcome(baseOffset: $0.baseOffset, logStart: $0.logStart, originalTimestamp: original.timestamp) })
        }
    }

    // MARK: - Replay

    /// Appends committed batches to the log, updates the producers and transactions, and responds to the waiting requests.
    /// - Returns: false if the disk is full. Nothing has changed then.
    func apply(_ batches: CommittedBatches) -> Bool {
        let logEnd = partition.highWatermark
        guard batches.write(to: partition) else { return false }
        if partition.rules.hasSourceEpochs { noteGaps(in: batches, after: logEnd) }
        for ((header, transaction), batch) in zip(batches.headers, batches.inLog) {
            if let transaction, header.isControl {
                MarkerCommand(serial: transaction, batch: batch.bytes).replay(header, in: partition)
            } else {
                producers.replayBatch(header, opening: transaction)
            }
            guard let leadership = partition.leadership else { continue }
            if header.isIdempotent { producers.dropPendingState(of: header.producerID, leadership) }
            respond(to: LogIndex(batch.applied.index), baseOffset: header.baseOffset, leadership)
        }
        return true
    }

    private func noteGaps(in copied: CommittedBatches, after logEnd: Int64) {
        var end = logEnd
        for (header, _) in copied.headers {
            // Compaction in tiered storage may replace a producer's batch with an empty one.
            if header.baseOffset > end || header.recordCount == 0 && !header.isIdempotent {
                partition.updateSections { $0.noteGap(before: header.baseOffset) }
            }
            end = header.nextOffset
        }
    }

    private func respond(to index: LogIndex, baseOffset: Int64, _ leadership: PartitionLeadership) {
        guard let first = leadership.appends.inFlight.first, first.index == index else { return }
        leadership.appends.inFlight.removeFirst()
        let outcome = AppendOutcome(baseOffset: baseOffset, logStart: partition.logStart)
        for done in first.done { (first.awaitsCopies ? gate.afterCopies(of: index, done) : done)(.success(outcome)) }
    }
}

/// The batches that a leader has proposed and that are not yet committed.
struct PendingAppends {
    struct InFlight {
        var index: LogIndex
        var baseOffset: Int64
        var awaitsCopies = false
        /// Has several elements if a retry arrived before the original was committed.
        var done: [PartitionAppender.Completion]
    }

    /// The offset of the next record to be proposed.
    private(set) var nextOffset: Int64
    fileprivate(set) var inFlight = Deque<InFlight>()
    /// The size of the largest batch that a full disk has rejected. Smaller batches are rejected until it fits, or they would overtake it.
    fileprivate var bytesAwaitingSpace = 0

    init(nextOffset: Int64) { self.nextOffset = nextOffset }

    fileprivate mutating func add(recordCount: Int64, at index: LogIndex, awaitsCopies: Bool, done: @escaping PartitionAppender.Completion)
    {
        inFlight.append(InFlight(index: index, baseOffset: nextOffset, awaitsCopies: awaitsCopies, done: [done]))
        nextOffset += recordCount
    }

    mutating func addMarker(at index: LogIndex, _: MarkerWriter.WriteKey, done: @escaping PartitionAppender.Completion) {
        add(recordCount: 1, at: index, awaitsCopies: true, done: done)
    }

    mutating func addCopied(_ header: RecordBatchHeader, at index: LogIndex, _: CopiedLog.WriteKey) {
        inFlight.append(InFlight(index: index, baseOffset: header.baseOffset, done: []))
        nextOffset = header.nextOffset
    }

    mutating func skip(to offset: Int64, _: CopiedLog.WriteKey) { nextOffset = max(nextOffset, offset) }

    mutating func noteRestored(upTo end: Int64, _: LocalLog.WriteKey) { nextOffset = end }

    /// Calls `done` when every batch that is now in flight is committed, or has failed.
    /// - Returns: false if no batch is in flight. `done` is not called then.
    mutating func awaitAll(_ done: @escaping PartitionAppender.Completion) -> Bool {
        guard let newest = inFlight.indices.last else { return false }
        inFlight[newest].done.append(done)
        return true
    }
}

/// Consecutive committed batches, collected so that the log writes them together.
struct CommittedBatches {
    private(set) var inLog: [LogBatch] = []
    /// The parsed header of each batch. A marker and an opening batch also have their transaction's number.
    private(set) var headers: [(header: RecordBatchHeader, transaction: UInt64?)] = []

    var isEmpty: Bool { inLog.isEmpty }

    /// - Parameter logEnd: the end of the log without these batches.
    mutating func append(_ bytes: ByteBuffer, of entry: LogEntry, logEnd: Int64, transaction: UInt64? = nil) throws(InvalidEntry) {
        let header: RecordBatchHeader
        do throws(RecordsError) { header = try RecordBatchHeader(parsing: bytes) } catch {
            throw InvalidEntry(reason: "its batch is invalid: \(error)")
        }
        let end = headers.last?.header.nextOffset ?? logEnd
        guard header.baseOffset >= end, header.lastOffsetDelta >= 0 else {
            throw InvalidEntry(reason: "its batch has offsets \(header.baseOffset) to \(header.lastOffset), but the next offset is \(end)")
        }
        headers.append((header, transaction))
        inLog.append(
            LogBatch(
                bytes: bytes, baseOffset: header.baseOffset, lastOffset: header.lastOffset, maxTimestamp: header.maxTimestamp,
                leaderEpoch: header.partitionLeaderEpoch, applied: AppliedPosition(entry.position)))
    }

    /// - Returns: false if space, inodes or descriptors have run out. A lack of permission also halts the replica, and any other failure
    ///   stops the node.
    func write(to partition: PartitionState) -> Bool {
        if !partition.hasTailShare { partition.observer?.tails?.add(partition) }
        do throws(RecordLogError) {
            try partition.log.append(inLog)
            return true
        } catch {
            if case .disk(let failure) = error, failure.kind == .tooManyFiles { partition.log.openSegments?.makeRoom() }
            if case .disk(let failure) = error, failure.isDenied, let first = inLog.first {
                partition.replica.halt(at: LogIndex(first.applied.index), because: "\(failure)", isCausedByEntry: false)
            } else if !error.isShortage {
                partition.environment.crash("partition's Raft group \(partition.group): \(error)")
            }
            return false
        }
    }
}

extension AppliedPosition {
    init(_ position: LogPosition) { self.init(index: position.index.rawValue, term: position.term.rawValue) }
}
