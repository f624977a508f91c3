package import Environment
package import KafkaRecords
import Replication

/// Validates the batches of idempotent and transactional producers, and decides when a partition forgets a producer.
package final class PartitionProducers {
    struct WriteKey { fileprivate init() {} }

    struct LeaderState {
        /// The producers that have batches in flight, as they will be when those are committed.
        fileprivate var pending: [Int64: ProducerState] = [:]
        fileprivate var ages: LogAges
        /// When a batch that the producer may retry was last rejected: for a leadership transfer, a limit or an unverified transaction.
        fileprivate(set) var refusedAt: Instant?
        /// The producers below this offset are removed, unless they had an open transaction.
        fileprivate var evictedBelow: Int64 = 0
        /// When this leader last logged that it evicts producers.
        fileprivate var evictionLoggedAt: Instant?
        /// When to look for expired producers among those of earlier leaders.
        fileprivate var nextInheritedExpiry: Instant
        /// Whether a worker thread is choosing producers to remove.
        fileprivate var isChoosing = false

        init(end: Int64, at now: Instant) {
            ages = LogAges(end: end, at: now)
            nextInheritedExpiry = now + PartitionProducers.inheritedExpiryInterval
        }
    }

    /// What to do with a valid batch.
    enum Admission {
        case append
        /// The batch is a retry of this one, which is committed or in flight.
        case duplicate(ProducerState.Batch)
    }

    private static let limit = StoredLimit(
        "partition_producers", counts: "producers", effect: "forgets producers and may write their retries twice",
        remedy: "reuse producers, lower `producer.id.expiration.ms`, or raise `limits.memory.bytes-max` "
            + "(`limits.record-log.producers-max` if that is set)")
    /// The estimated memory of one producer.
    private static let producerBytes = 320
    /// How long an eviction stays in the health verdict, and how often evictions are logged.
    private static let evictionReported: Duration = .seconds(600)
    /// Also the time that a new leader leaves all producers for their retries, whatever their timestamps are.
    private static let inheritedExpiryInterval: Duration = .seconds(900)

    private let partition: PartitionState
    private var batchesOfFormerLeaders = BatchesOfFormerLeaders()
    private var refusedBeginnings = RejectedFirstBatches()

    init(_ partition: PartitionState) { self.partition = partition }

    private var table: ProducerTable { partition.image.producers }

    /// The producer as it will be when everything in flight is committed.
    func pendingState(of id: Int64) -> ProducerState? { partition.leadership?.producers.pending[id] ?? partition.image.producers[id] }

    /// The transactions that are open in the committed log.
    package var openTransactions: [(producerID: Int64, epoch: Int16, number: UInt64, offsets: ClosedRange<Int64>)] {
        partition.image.producers.open.compactMap { id, state in state.openOffsets.map { (id, state.epoch, state.transactionNumber, $0) } }
    }

    /// The offsets of a producer's open transaction, counting batches and markers in flight; nil if it has none.
    package func openOffsets(of id: Int64) -> ClosedRange<Int64>? { pendingState(of: id)?.openOffsets }

    /// See ``StorageEngine/producers(in:done:)``.
    func summaries() -> Result<[ProducerSummary], StorageError> {
        guard !partition.isRemoved else { return .failure(.notLeader(leader: nil)) }
        return .success(
            partition.image.producers.all.map { id, state in
                ProducerSummary(
                    producerID: id, epoch: state.epoch, lastSequence: state.batches.last?.lastSequence ?? -1,
                    lastTimestamp: state.lastTimestamp, transactionStart: state.transactionStart,
                    coordinatorEpoch: state.markerOffset >= 0 ? state.coordinatorEpoch : -1)
            })
    }

    // MARK: - Validating

    /// Checks the batch's epoch, sequence and transaction against its producer's pending state.
    func validate(_ batch: AppendBatch, _ leadership: PartitionLeadership) throws(StorageError) -> Admission {
        let known = batch.producerID >= 0 ? pendingState(of: batch.producerID) : nil
        if let known {
            if batch.isTransactional, known.finishedTransactionUsed(sequence: batch.baseSequence, epoch: batch.producerEpoch) {
                throw .sequenceReused
            }
            switch known.judge(epoch: batch.producerEpoch, first: batch.baseSequence, last: batch.lastSequence) {
            case .append: break
            case .duplicate(let original): return .duplicate(original)
            case .outOfOrder(let expected) where mayHaveLostBatches(known) && ProducerState.isAhead(batch.baseSequence, of: expected):
                if awaitsEarlierBatch(than: batch, leadership) { throw .earlierBatchAwaited }
            case .outOfOrder(let expected):
                if ProducerState.isAhead(expected, of: batch.baseSequence), let original = overtakenOriginal(of: batch, known) {
                    return .duplicate(original)
                }
                throw leadership.awaitsEarlier(than: batch.baseSequence, expected: expected, at: partition.environment.clock.now)
                    ? .earlierBatchAwaited : .outOfOrderSequence(expected: expected, got: batch.baseSequence)
            case .staleEpoch(let current): throw .staleProducerEpoch(current: current, got: batch.producerEpoch)
            }
        } else if batch.producerID >= 0, awaitsEarlierBatch(than: batch, leadership) {
            throw .earlierBatchAwaited
        }
        try validateTransaction(of: batch, known, leadership)
        return .append
    }

    /// Whether the producer has written nothing since a mirror's last gap. The source may have acknowledged batches that never came here.
    private func mayHaveLostBatches(_ known: ProducerState) -> Bool { known.newestOffset < partition.rules.lastGap }

    /// The committed batch that this one repeats, if later batches have pushed it out of the producer's pending state.
    private func overtakenOriginal(of batch: AppendBatch, _ known: ProducerState) -> ProducerState.Batch? {
        guard let committed = partition.image.producers[batch.producerID], committed.epoch == batch.producerEpoch else { return nil }
        let candidates = batchesOfFormerLeaders.batches(of: batch.producerID, epoch: committed.epoch) + committed.batches
        // The sequence numbers of a finished transaction may now stand for other records.
        let start = batch.isTransactional ? known.transactionStart ?? .max : 0
        return candidates.last {
            $0.firstSequence == batch.baseSequence && $0.lastSequence == batch.lastSequence && $0.firstOffset >= start
        }
    }

    /// Whether an unknown producer may still retry an earlier batch, which this replica rejected or the previous leader never responded to.
    func awaitsEarlierBatch(than batch: AppendBatch, _ leadership: PartitionLeadership) -> Bool {
        let now = partition.environment.clock.now
        // After a forced promotion the earlier batches may never come. A producer retries only its oldest unacknowledged batch.
        if partition.rules.mayLackFirstBatches,
            refusedBeginnings.isRetry(producer: batch.producerID, epoch: batch.producerEpoch, sequence: batch.baseSequence)
        {
            return false
        }
        if leadership.awaitsBeginning(before: batch.baseSequence, at: now) { return true }
        return refusedBeginnings.awaitsEarlier(producer: batch.producerID, epoch: batch.producerEpoch, than: batch.baseSequence, at: now)
    }

    /// The coordinator must know of a transaction's first batch. Otherwise the transaction would never end.
    private func validateTransaction(of batch: AppendBatch, _ known: ProducerState?, _ leadership: PartitionLeadership) throws(StorageError)
    {
        let isOpen = known.map { $0.transactionStart != nil && $0.epoch == batch.producerEpoch } ?? false
        guard batch.isTransactional else {
            // Whatever its epoch, the batch would lie inside the transaction's offsets.
            if known?.transactionStart != nil { throw .invalidTransactionState }
            return
        }
        if isOpen, let known { return try validateContinuation(by: batch, known, leadership) }
        guard let transaction = batch.transaction else { throw .transactionUnknown }
        // A delayed batch must not reopen a transaction that has ended.
        guard transaction > known?.outcomes ?? 0 else { throw .invalidTransactionState }
        guard known?.transactionStart == nil else { throw .outcomeAwaited }
    }

    /// A leader verifies a transaction that it has inherited once more. An unclean election may have lost the marker, and the epoch does
    /// not tell the producer's next transaction from the open one.
    private func validateContinuation(by batch: AppendBatch, _ known: ProducerState, _ leadership: PartitionLeadership) throws(StorageError)
    {
        guard known.transactionNumber > 0, known.newestOffset < leadership.inheritedEnd else { return }
        guard let transaction = batch.transaction else {
            // If the coordinator is unavailable, the producer retries this batch. Those that it has sent after it are then no gap.
            expectRetry(leadership)
            throw .transactionUnknown
        }
        if transaction < known.transactionNumber { throw .invalidTransactionState }
        if transaction > known.transactionNumber { throw .outcomeAwaited }
    }

    // MARK: - Tracking batches

    /// The number to log with a valid batch; nil unless the batch is the first of its transaction here.
    func transactionOpened(by batch: AppendBatch) -> UInt64? {
        guard batch.isTransactional, let number = batch.transaction, pendingState(of: batch.producerID)?.transactionStart == nil else {
            return nil
        }
        return number
    }

    func noteRejected(_ batch: AppendBatch) {
        guard batch.producerID >= 0, partition.rules.hasSource || pendingState(of: batch.producerID).map(mayHaveLostBatches) ?? true else {
            return
        }
        refusedBeginnings.note(
            producer: batch.producerID, epoch: batch.producerEpoch, sequence: batch.baseSequence, at: partition.environment.clock.now)
    }

    func noteProposed(_ batch: AppendBatch, at baseOffset: Int64, opening number: UInt64?, _ leadership: PartitionLeadership) {
        guard batch.producerID >= 0 else { return }
        let known = pendingState(of: batch.producerID)
        if known.map(mayHaveLostBatches) ?? true { refusedBeginnings.forget(producer: batch.producerID) }
        var state = known ?? ProducerState(epoch: batch.producerEpoch)
        state.note(
            ProducerState.Batch(
                firstSequence: batch.baseSequence, lastSequence: batch.lastSequence, firstOffset: baseOffset,
                lastOffset: baseOffset + Int64(batch.recordCount) - 1, timestamp: batch.maxTimestamp), epoch: batch.producerEpoch)
        if batch.isTransactional { state.transactionStart = state.transactionStart ?? baseOffset }
        if let number { state.transactionNumber = number }
        leadership.producers.pending[batch.producerID] = state
    }

    func noteProposed(
        _ end: TransactionEnd, of known: ProducerState?, markerAt offset: Int64, timestamp: Int64, _ leadership: PartitionLeadership
    ) {
        var state = known ?? ProducerState(epoch: end.producerEpoch)
        state.endTransaction(serial: end.serial, epoch: end.producerEpoch, markerAt: offset, timestamp: timestamp)
        leadership.producers.pending[end.producerID] = state
    }

    func noteForwarded(_ batch: AppendBatch) { refusedBeginnings.forget(producer: batch.producerID) }

    func expectRetry(_ leadership: PartitionLeadership) { leadership.producers.refusedAt = partition.environment.clock.now }

    /// Records a committed batch in the image.
    func replayBatch(_ header: RecordBatchHeader, opening number: UInt64?) {
        guard header.isIdempotent else { return }
        batchesOfFormerLeaders.willApply(
            header, to: partition.image.producers[header.producerID], at: partition.environment.clock.now)
        partition.noteBatch(header, opening: number, WriteKey())
    }

    func replay(_ command: ProducerCommand) {
        partition.replay(command, WriteKey())
        if case .evictProducers(let offset) = command { partition.leadership?.producers.evictedBelow = offset }
    }

    /// Forgets what was learned from the entries that a snapshot has replaced.
    func noteSnapshotInstalled() { batchesOfFormerLeaders = BatchesOfFormerLeaders() }

    /// Drops a producer's pending state if it has nothing in flight any more. Only the newest batch is compared, because the committed
    /// state has fewer batches if the producer expired in between.
    func dropPendingState(of id: Int64, _ leadership: PartitionLeadership) {
        let known = partition.image.producers[id]
        guard let pending = leadership.producers.pending[id], pending.batches.last == known?.batches.last,
            pending.outcomes == known?.outcomes ?? 0, pending.transactionStart == known?.transactionStart
        else { return }
        leadership.producers.pending[id] = nil
    }

    // MARK: - Expiry and eviction

    /// Proposes to forget the producers that have written nothing for this long (`producer.id.expiration.ms`), by the leader's clock.
    ///
    /// The log entry selects producers by their own timestamps. An idle producer therefore expires only if its records are older than those
    /// of every active producer. Otherwise it stays until those are idle too, or until the partition has more than one
    /// turn may visit.
    package func expire(silentFor expiration: Duration) {
        let now = partition.environment.clock.now
        refusedBeginnings.forgetOld(at: now)
        batchesOfFormerLeaders.forgetOld(at: now)
        guard let leadership = partition.leadership, table.isSwept else { return }
        guard partition.settings.expiresProducers else { return evictIfFull(leadership) }
        leadership.producers.ages.note(end: partition.highWatermark, at: now, upTo: expiration)
        let silentBelow = leadership.producers.ages.end(atLeast: expiration, before: now)
        if isLarge {
            guard leadership.commands.areSettled else { return }
            // This avoids a pass over the producers in each round.
            if silentBelow > leadership.producers.evictedBelow {
                partition.proposeQuietly(ProducerCommand.evictProducers(below: silentBelow))
            }
            if silentBelow < leadership.inheritedEnd, now >= leadership.producers.nextInheritedExpiry {
                leadership.producers.nextInheritedExpiry = now + Self.inheritedExpiryInterval
                expireInherited(olderThan: expiration, leadership)
            }
            return evictIfFull(leadership)
        }
        // The batches in flight precede this entry in the log.
        var horizon = leadership.producers.pending.values.map(\.lastTimestamp).min() ?? .max
        for state in partition.image.producers.states where state.newestOffset >= silentBelow {
            horizon = min(horizon, state.lastTimestamp)
        }
        if partition.image.producers.states.contains(where: { $0.lastTimestamp < horizon && $0.transactionStart == nil }) {
            partition.proposeQuietly(ProducerCommand.expireProducers(before: horizon))
        }
        // No horizon lies past the largest timestamp.
        if partition.image.producers.states.contains(where: {
            $0.lastTimestamp == .max && $0.newestOffset < silentBelow && $0.transactionStart == nil
        }) {
            partition.proposeQuietly(ProducerCommand.evictProducers(below: silentBelow))
        }
        evictIfFull(leadership)
    }

    private var isLarge: Bool { table.count > min(ProducerTable.stepsPerTurn, partition.limits.recordLog.producersAssured) }

    /// Proposes the removal that a pass over all producers chooses. For a large table, a worker thread makes the pass over a copy. That is
    /// safe for a removal by offset: a producer that writes meanwhile is past it.
    private func proposeRemoval(_ leadership: PartitionLeadership, choose: @escaping @Sendable (ProducerTable) -> ProducerCommand?) {
        let propose = { [partition] (command: ProducerCommand?) in
            leadership.producers.isChoosing = false
            if let command, partition.leadership === leadership { partition.proposeQuietly(command) }
        }
        guard table.count > ProducerTable.stepsPerTurn else { return propose(choose(table)) }
        leadership.producers.isChoosing = true
        partition.replica.runOnWorker({ [table] in choose(table) }, done: propose)
    }

    /// Removes producers that wrote only under earlier leaders and have timestamps of that age. This leader's clock cannot tell their age,
    /// so it trusts the timestamps, as Kafka does. It spares the newest ``RecordLogLimits/producersAssured``.
    private func expireInherited(olderThan age: Duration, _ leadership: PartitionLeadership) {
        let assured = partition.limits.recordLog.producersAssured
        guard table.count > assured, !leadership.producers.isChoosing, let wall = partition.environment.clock.confirmedWallTime else {
            return
        }
        let horizon = wall.milliseconds - age.nanosecondsSaturating / 1_000_000
        proposeRemoval(leadership) { [inheritedEnd = leadership.inheritedEnd] table in
            let states = Array(table.states)
            let firstRecent = states.lazy.filter { $0.lastTimestamp >= horizon }.map(\.newestOffset).min() ?? .max
            let end = min(firstRecent, inheritedEnd)
            let expired = states.filter { $0.newestOffset < end && $0.transactionStart == nil }.map(\.newestOffset).sorted()
            return expired.prefix(max(0, states.count - assured)).last.map { .evictProducers(below: $0 + 1) }
        }
    }

    /// How many producers the partition may remember now. It leaves an eighth of the memory that the other replicas do not use, so the
    /// partition with the most producers is the first to be full. Followers count for at most half of the memory, because this node
    /// cannot make them forget.
    private var capacity: Int {
        let limits = partition.limits.recordLog
        let budget = partition.limits.memory.producers / Self.producerBytes
        let others = partition.extraProducersOfOthers
        let spare = max(0, budget - others.led - min(others.followed, budget / 2))
        return min(limits.producersMax, limits.producersAssured + spare - spare / 8)
    }

    /// Nil unless this replica leads, and uses more of its capacity than `ratio`. A recent eviction counts as full use.
    package func usage(above ratio: Double) -> LimitUsage? {
        guard let leadership = partition.leadership else { return nil }
        let capacity = capacity
        let used = hasEvictedRecently(leadership) ? capacity : partition.image.producers.count
        return Double(used) > ratio * Double(capacity) ? Self.limit.usage(used, of: capacity, in: partition.name) : nil
    }

    private func hasEvictedRecently(_ leadership: PartitionLeadership) -> Bool {
        leadership.producers.evictionLoggedAt.map { partition.environment.clock.now - $0 < Self.evictionReported } ?? false
    }

    /// At the limit, evicts the eighth of the producers that wrote least recently. Offsets give that order; record timestamps are the
    /// clients' choice.
    func evictIfFull(_ leadership: PartitionLeadership) {
        let count = partition.image.producers.count
        guard count > partition.limits.recordLog.producersAssured, count > capacity, leadership.commands.areSettled else { return }
        guard table.isSwept, !leadership.producers.isChoosing, table.open.count < count else { return }
        if !hasEvictedRecently(leadership) {
            leadership.producers.evictionLoggedAt = partition.environment.clock.now
            partition.environment.log(
                .warning, "\(partition.name) has \(count) producers, so it \(Self.limit.effect): \(Self.limit.remedy)")
        }
        proposeRemoval(leadership) { [pending = leadership.producers.pending] table in
            let idle: [ProducerState] = table.all.filter { $0.state.transactionStart == nil }.map { pending[$0.id] ?? $0.state }
            return .evictProducers(below: idle.map(\.newestOffset).sorted()[idle.count / 8] + 1)
        }
    }
}

extension AppendBatch {
    fileprivate var lastSequence: Int32 { ProducerState.sequence(baseSequence, advancedBy: recordCount - 1) }
}

extension ProducerState {
    fileprivate var openOffsets: ClosedRange<Int64>? { transactionStart.map { $0...max($0, newestOffset) } }
}

extension ProducerState.Batch {
    package init(_ header: RecordBatchHeader) {
        self.init(
            firstSequence: header.baseSequence, lastSequence: header.lastSequence, firstOffset: header.baseOffset,
            lastOffset: header.lastOffset, timestamp: header.maxTimestamp)
    }
}
