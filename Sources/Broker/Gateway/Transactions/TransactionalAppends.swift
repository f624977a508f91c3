import Environment
import KafkaProtocol
import Storage
import TransactionCoordinator

/// Why a batch of a transaction was not appended.
enum TransactionalAppendError: Error {
    case storage(StorageError)
    /// The transaction coordinator rejected it.
    case transaction(ErrorCode)
}

/// Appends the batches of transactional producers to the partitions of one core. Confined to its core.
///
/// Before a transaction's first batch in a partition is appended, the partition is added or verified at the coordinator. One request covers
/// all partitions of a turn. Later batches wait, so that they stay in order.
final class TransactionalAppends: CorePart {
    typealias Outcome = Result<AppendOutcome, TransactionalAppendError>

    private struct Place: Hashable {
        var producer: Int64
        var partition: RaftGroupID
    }

    private struct Waiting {
        var batch: AppendBatch
        var name: String
        var adds: Bool
        var client: ClientShare
        var done: (Outcome) -> Void
    }

    let runtime: CoreRuntime
    private let engine: any StorageEngine
    private let queues: AppendQueues
    private let transactionJoiner: TransactionJoiner
    /// Batches that wait for a coordinator's response, or for a marker.
    private var waiting: [Place: [Waiting]] = [:]
    /// For batches that arrived before the marker of their producer's previous transaction: the number of their own transaction.
    private var early: [Place: UInt64] = [:]
    /// Sent to the coordinators after all requests of this turn.
    private var joins: [TransactionJoin] = []

    init(runtime: CoreRuntime, engine: any StorageEngine, queues: AppendQueues, transactionJoiner: TransactionJoiner) {
        self.runtime = runtime
        self.engine = engine
        self.queues = queues
        self.transactionJoiner = transactionJoiner
    }

    static func part(of core: GatewayCore) -> TransactionalAppends { core.transactionalAppends }

    /// A turn has few joins, so a linear search is enough.
    private func addJoin(_ name: String, _ producer: ProducerIdentity, _ partition: RaftGroupID, adds: Bool) {
        if let place = joins.lastIndex(where: { $0.producer == producer && $0.adds == adds && $0.name.hasSameBytes(as: name) }) {
            joins[place].participants.append(partition)
        } else {
            joins.append(TransactionJoin(name, producer, [partition], adds: adds))
        }
    }

    /// Appends a batch of a transaction to a partition that this core owns.
    ///
    /// - Parameters:
    ///   - name: the transactional id.
    ///   - adds: see ``TransactionJoin/adds``.
    func append(
        _ batch: AppendBatch, of name: String, to partition: RaftGroupID, adds: Bool, from client: ClientShare,
        done: @escaping (Outcome) -> Void
    ) {
        let next = Waiting(batch: batch, name: name, adds: adds, client: client, done: done)
        guard queues.mustWait(batch, for: partition) else { return append(next, to: partition) }
        let isQueued = queues.enqueue(batch, for: partition, from: client) { [unowned self] in append(next, to: partition) }
        if !isQueued { done(.failure(.storage(.overloaded))) }
    }

    private func append(_ next: Waiting, to partition: RaftGroupID) {
        let batch = next.batch
        let place = Place(producer: batch.producerID, partition: partition)
        guard waiting[place] == nil else {
            waiting[place]?.append(next)
            return
        }
        engine.append(batch, to: partition) { [unowned self] outcome in
            // The engine reports `transactionUnknown` synchronously, so no later batch can overtake this one.
            guard case .failure(.transactionUnknown) = outcome else { return next.done(outcome.mapError { .storage($0) }) }
            waiting[place] = [next]
            if joins.isEmpty { _ = runtime.setTimer(at: .origin) { [weak self] in self?.enterTransactions() } }
            addJoin(next.name, ProducerIdentity(id: batch.producerID, epoch: batch.producerEpoch), partition, adds: next.adds)
        }
    }

    private func enterTransactions() {
        let joins = joins
        self.joins = []
        for join in joins { enterForBatches(join) }
    }

    private func enterForBatches(_ join: TransactionJoin) {
        transactionJoiner.enter(join) { [unowned self] response in
            // Some of the partitions may still be in the transaction, so verify each separately.
            if case .failure(.invalidTxnState) = response, join.participants.count > 1 {
                for partition in join.participants {
                    enterForBatches(TransactionJoin(join.name, join.producer, [partition], adds: join.adds))
                }
                return
            }
            for partition in join.participants {
                let place = Place(producer: join.producer.id, partition: partition)
                release(at: place, response, since: join.producer.epoch)
            }
        }
    }

    /// Appends the waiting batches. Other producers may have used up the partition's room in the meantime.
    private func release(at place: Place, _ response: TransactionNumber, since epoch: Int16) {
        let proceed = { [unowned self] in append(waiting.removeValue(forKey: place) ?? [], at: place, response, since: epoch) }
        guard case .success = response, let first = waiting[place]?.first, engine.isBusy(for: first.batch, in: place.partition),
            queues.enqueue(first.batch, for: place.partition, from: first.client, proceed: proceed)
        else { return proceed() }
    }

    /// How long batches wait for the marker of their producer's previous transaction. The coordinator sends it when it responds to EndTxn.
    private static let markerWaitMax: Duration = .seconds(1)

    ///
    /// - Parameter response: the coordinator's result, which applies only to the batches with this producer epoch.
    private func append(
        _ all: [Waiting], at place: Place, _ response: TransactionNumber, since epoch: Int16
    ) {
        for (position, next) in all.enumerated() {
            guard next.batch.producerEpoch == epoch else {
                // The batch has another producer epoch, so it belongs to another transaction.
                append(next, to: place.partition)
                continue
            }
            switch response {
            case .failure(let error): next.done(.failure(.transaction(error)))
            case .success(let number):
                var batch = next.batch
                batch.transaction = number
                var isEarly = false
                engine.append(batch, to: place.partition) { outcome in
                    // The engine reports `outcomeAwaited` synchronously, so `isEarly` is set before it is read.
                    if case .failure(.outcomeAwaited) = outcome { isEarly = true } else { next.done(outcome.mapError { .storage($0) }) }
                }
                if isEarly { return keep(Array(all[position...]), at: place, in: number) }
            }
        }
    }

    private func keep(_ all: [Waiting], at place: Place, in number: UInt64) {
        waiting[place] = all + (waiting[place] ?? [])
        early[place] = number
        _ = runtime.setTimer(at: runtime.now + Self.markerWaitMax) { [weak self] in
            guard let self, early[place] == number else { return }
            early[place] = nil
            for late in waiting.removeValue(forKey: place) ?? [] {
                late.done(.failure(.transaction(.concurrentTransactions)))
            }
        }
    }

    /// Appends the batches that waited for a producer's marker, which has just been proposed. They are validated again.
    func releaseBatchesAfterMarker(of producer: Int64, in partition: RaftGroupID) {
        let place = Place(producer: producer, partition: partition)
        guard let number = early.removeValue(forKey: place), let first = waiting[place]?.first else { return }
        release(at: place, .success(number), since: first.batch.producerEpoch)
    }
}
