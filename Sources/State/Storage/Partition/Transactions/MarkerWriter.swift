import Environment
import KafkaRecords
import NIOCore
import Raft
import Replication

/// A request to write a transaction's commit or abort marker to one of its partitions.
package struct TransactionEnd: Hashable, Sendable {
    package var producerID: Int64
    /// After the marker, the partition rejects batches with an older epoch.
    package var producerEpoch: Int16
    package var commits: Bool
    /// The transaction's serial number within its transactional id, from 1; 0 if it is ended without its coordinator.
    package var serial: UInt64
    package var coordinatorEpoch: Int32
    /// If set, the transaction's records have an earlier epoch. Records with ``producerEpoch`` belong to the next transaction, which may
    /// have begun already.
    package var raisesEpoch: Bool

    package init(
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

/// The log entry that commits or aborts a transaction. Since `FeatureLevel.transactions`.
struct MarkerCommand {
    /// See ``TransactionEnd/serial``.
    var serial: UInt64
    /// The transaction marker, which is appended to the log like any other batch.
    var batch: ByteBuffer

    /// Records the marker in the image, after it is appended.
    func replay(_ header: RecordBatchHeader, in partition: PartitionState) {
        do throws(RecordsError) {
            let marker = try RecordBatch(parsing: batch).controlMarker()
            let commits = if case .commit = marker { true } else { false }
            let epoch: Int32 =
                switch marker {
                case .commit(let epoch)?, .abort(let epoch)?: epoch
                case .other?, nil: 0
                }
            partition.endTransaction(of: header, serial: serial, commits: commits, coordinatorEpoch: epoch, MarkerWriter.WriteKey())
        } catch {
            violated("a transaction marker that a leader wrote must be valid: \(error)")
        }
    }
}

extension MarkerCommand: PartitionCommand {
    private static let kind: UInt8 = 4

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind else { return nil }
        self.init(serial: UInt64(bitPattern: frame.value), batch: frame.payload)
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, value: Int64(bitPattern: serial), payload: batch) }
}

/// Writes the markers that end transactions in a partition, exactly once for each transaction.
struct MarkerWriter {
    struct WriteKey { fileprivate init() {} }

    typealias Completion = (Result<Void, StorageError>) -> Void

    let partition: PartitionState
    let producers: PartitionProducers

    /// See ``StorageEngine/endTransaction(_:in:done:)``.
    func endTransaction(_ end: TransactionEnd, done: @escaping Completion) {
        var end = end
        do throws(StorageError) {
            let leadership = try partition.requireLeadership()
            // A mirror's transactions end on its source. A local marker would take one of the source's offsets.
            if partition.rules.hasSource { return respondWithoutMarker(done) }
            // Kafka writes markers with `acks=all`, and its coordinator retries them.
            let gate = InSyncGate(partition: partition)
            guard gate.admits(awaitsCopies: true) else { throw .tooFewInSync }
            let known = producers.pendingState(of: end.producerID)
            if let known {
                if end.serial > 0, known.outcomes >= end.serial {
                    return respondToRetry(of: end, leadership, gate.afterCopies(of: partition.replica.last, done))
                }
                if end.raisesEpoch, known.transactionStart != nil, known.epoch >= end.producerEpoch {
                    return respondWithoutMarker(done)
                }
                if known.epoch > end.producerEpoch { throw .staleProducerEpoch(current: known.epoch, got: end.producerEpoch) }
                if end.commits, end.serial > 0, known.transactionNumber > 0, known.transactionNumber != end.serial {
                    guard known.transactionNumber < end.serial else { return respondWithoutMarker(done) }
                    // An unclean election has lost the marker of the open transaction, and all records of the one that commits.
                    end.commits = false
                    partition.environment.log(
                        .warning, "\(partition.name): aborted a hanging transaction of producer \(end.producerID), whose marker was lost")
                }
            }
            if partition.rules.isClosing, known?.transactionStart == nil { return respondWithoutMarker(done) }
            try proposeMarker(for: end, known, leadership, done)
        } catch {
            done(.failure(error))
        }
    }

    /// Whether a producer has an open transaction with records in this partition; nil if this replica does not lead.
    func hasOpenTransaction(of producer: Int64, done: @escaping (Bool?) -> Void) {
        guard partition.isLeading else { return done(nil) }
        partition.replica.confirmLeadership { confirmed in
            done(confirmed && partition.isLeading ? producers.pendingState(of: producer)?.transactionStart != nil : nil)
        }
    }

    private func proposeMarker(
        for end: TransactionEnd, _ known: ProducerState?, _ leadership: PartitionLeadership, _ done: @escaping Completion
    ) throws(StorageError) {
        let now = partition.environment.clock.wallTime.milliseconds
        let offset = leadership.appends.nextOffset
        let command = MarkerCommand(serial: end.serial, batch: Self.marker(for: end, at: offset, epoch: leadership.epoch, timestamp: now))
        let index: LogIndex
        do throws(ProposalRefused) {
            index = try partition.replica.propose(command.frame.encoded, onFullMemory: true)
        } catch {
            throw StorageError(error)
        }
        producers.noteProposed(end, of: known, markerAt: offset, timestamp: now, leadership)
        // `PartitionAppender.apply` calls `done` when the entry is committed.
        leadership.appends.addMarker(at: index, WriteKey()) { done($0.map { _ in }) }
    }

    /// The marker is committed or in flight.
    private func respondToRetry(of end: TransactionEnd, _ leadership: PartitionLeadership, _ done: @escaping Completion) {
        let isCommitted = (partition.image.producers[end.producerID]?.outcomes ?? 0) >= end.serial
        if isCommitted || !leadership.appends.awaitAll({ done($0.map { _ in }) }) { done(.success(())) }
    }

    /// This replica has no records of the transaction, but already some of the next one. A newer leader might have both, so confirm the
    /// leadership.
    private func respondWithoutMarker(_ done: @escaping Completion) {
        partition.replica.confirmLeadership { confirmed in
            done(confirmed && partition.isLeading ? .success(()) : .failure(.notLeader(leader: nil)))
        }
    }

    static func marker(for end: TransactionEnd, at offset: Int64, epoch: Int32, timestamp: Int64) -> ByteBuffer {
        do throws(RecordsError) {
            return try RecordBatch.endOfTransaction(
                end.commits ? .commit(coordinatorEpoch: end.coordinatorEpoch) : .abort(coordinatorEpoch: end.coordinatorEpoch),
                producerID: end.producerID, producerEpoch: end.producerEpoch, timestamp: timestamp, baseOffset: offset, leaderEpoch: epoch)
        } catch {
            violated("encoding a transaction marker must not fail: \(error)")
        }
    }
}
