import Environment
import KafkaRecords
import NIOCore
import Raft
import Replication

/// How a transaction ended, for a partition with records of it.
public struct TransactionEnd: Hashable, Sendable {
    public var producerID: Int64
    /// From now on nothing of an earlier one is taken.
    public var producerEpoch: Int16
    public var commits: Bool
    /// Which of the outcomes under its transactional id it is, from 1 on; 0: somebody ended it without its coordinator.
    public var serial: UInt64
    public var coordinatorEpoch: Int32
    /// The transaction's own records have an earlier epoch, and those with ``producerEpoch`` are of the next one, which may have begun already.
    public var raisesEpoch: Bool

    public init(
        producerID: Int64, producerEpoch: Int16, commits: Bool, serial: UInt64, coordinatorEpoch: Int32, raisesEpoch: Bool = false
    ) {
        self.raisesEpoch = raisesEpoch
        self.producerID = producerID
        self.producerEpoch = producerEpoch
        self.commits = commits
        self.serial = serial
        self.coordinatorEpoch = coordinatorEpoch
    }
}

extension Partition {
    /// Below it every transaction has its outcome: so far `read_committed` consumers read.
    public var lastStableOffset: Int64 { max(logStart, image.transactions.firstOpen ?? highWatermark) }

    /// Whether a batch may come now, of a producer as it will be. The first of a transaction needs to be known to its coordinator, or nobody would end it.
    func admit(_ batch: AppendBatch, of known: ProducerState?) throws(StorageError) {
        let isOpen = known.map { $0.transactionStart != nil && $0.epoch == batch.producerEpoch } ?? false
        guard batch.isTransactional else {
            // Whatever its epoch: the batch would lie inside the transaction's offsets.
            if known?.transactionStart != nil, isOpen || mutant != .plainBatchInsideTransaction { throw .invalidTransactionState }
            return
        }
        guard !isOpen else { return }
        guard let transaction = batch.transaction else { throw .transactionUnknown }
        // It came late, and its transaction has ended since.
        guard transaction > known?.outcomes ?? 0 || mutant == .lateTransactionalBatchTaken else { throw .invalidTransactionState }
        guard known?.transactionStart == nil || mutant == .outcomeOvertaken else { throw .outcomeAwaited }
    }

    /// See ``StorageEngine/endTransaction(_:in:done:)``.
    func endTransaction(_ end: TransactionEnd, done: @escaping (Result<Void, StorageError>) -> Void) {
        do throws(StorageError) {
            let leading = try leading(currentLeaderEpoch: nil)
            let known = pendingProducer(end.producerID)
            if let known, end.serial > 0, known.outcomes >= end.serial, mutant != .markerWrittenTwice { return answerWritten(end, done) }
            if let known, end.raisesEpoch, known.transactionStart != nil, known.epoch >= end.producerEpoch,
                mutant != .markerEndsNextTransaction
            {
                return answerNothingToEnd(done)
            }
            if let known, known.epoch > end.producerEpoch { throw .staleProducerEpoch(current: known.epoch, got: end.producerEpoch) }
            let now = environment.clock.wallTime.milliseconds
            let offset = leading.nextOffset
            let index: LogIndex
            do throws(ProposalRefused) {
                index = try replica.propose(PartitionEntry.endTransaction(serial: end.serial, marker(end, leading, now)).encoded)
            } catch {
                throw StorageError(error)
            }
            var state = known ?? ProducerState(epoch: end.producerEpoch)
            state.endTransaction(serial: end.serial, epoch: end.producerEpoch, markerAt: offset, timestamp: now)
            leadership?.producers[end.producerID] = state
            leadership?.nextOffset = offset + 1
            leadership?.inFlight.append(
                PartitionLeadership.InFlight(index: index, baseOffset: offset, done: [{ done($0.map { _ in }) }]))
        } catch {
            done(.failure(error))
        }
    }

    /// The partition has nothing of the transaction, and already something of the next. Whoever leads it now might have.
    private func answerNothingToEnd(_ done: @escaping (Result<Void, StorageError>) -> Void) {
        replica.confirmLeadership { [self] confirmed in
            done(confirmed && leadership != nil ? .success(()) : .failure(.notLeader(leader: nil)))
        }
    }

    /// Whether a producer has records here of a transaction without an outcome; nil: this replica cannot tell.
    func hasOpenTransaction(of producer: Int64, done: @escaping (Bool?) -> Void) {
        guard leadership != nil else { return done(nil) }
        replica.confirmLeadership { [self] confirmed in
            done(confirmed && leadership != nil ? pendingProducer(producer)?.transactionStart != nil : nil)
        }
    }

    /// The marker is committed, or on the way.
    private func answerWritten(_ end: TransactionEnd, _ done: @escaping (Result<Void, StorageError>) -> Void) {
        guard (image.producers[end.producerID]?.outcomes ?? 0) < end.serial, let newest = leadership?.inFlight.indices.last else {
            return done(.success(()))
        }
        leadership?.inFlight[newest].done.append { done($0.map { _ in }) }
    }

    private func marker(_ end: TransactionEnd, _ leading: LeaderStanding, _ now: Int64) -> ByteBuffer {
        do throws(RecordsError) {
            return try RecordBatch.endOfTransaction(
                end.commits ? .commit(coordinatorEpoch: end.coordinatorEpoch) : .abort(coordinatorEpoch: end.coordinatorEpoch),
                producerID: end.producerID, producerEpoch: end.producerEpoch, timestamp: now, baseOffset: leading.nextOffset,
                leaderEpoch: leading.epoch)
        } catch {
            violated("encoding a transaction marker must not fail: \(error)")
        }
    }

    /// A marker is in the log.
    func finishMarker(_ bytes: ByteBuffer, _ header: RecordBatchHeader, serial: UInt64) {
        do throws(RecordsError) {
            guard case .commit = try RecordBatch(parsing: bytes).controlMarker() else {
                return image.endTransaction(of: header, serial: serial, commits: false)
            }
            image.endTransaction(of: header, serial: serial, commits: true)
        } catch {
            violated("a transaction marker that a leader wrote must be valid: \(error)")
        }
    }
}
