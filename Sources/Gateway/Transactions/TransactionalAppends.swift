import Environment
import KafkaProtocol
import Storage
import TransactionCoordinator

/// Why a batch of a transaction was not appended.
enum TransactionalAppendError: Error {
    case storage(StorageError)
    /// Its coordinator says so.
    case transaction(ErrorCode)
}

/// Batches of transactional producers on their way to partitions of a core. Before the first of a transaction its coordinator is asked, once for all partitions that a
/// turn brings; the ones behind it wait, so that they stay in order.
struct TransactionalAppends {
    typealias Outcome = Result<AppendOutcome, TransactionalAppendError>

    struct Place: Hashable {
        var producer: Int64
        var partition: RaftGroupID
    }

    struct Waiting {
        var batch: AppendBatch
        var name: String
        var adds: Bool
        var done: (Outcome) -> Void
    }

    /// What waits for a coordinator's answer, behind the first.
    var waiting: [Place: [Waiting]] = [:]
    /// Of those that came before the outcome of their producer's last transaction was written, the number of theirs.
    var early: [Place: UInt64] = [:]
    /// What coordinators are asked once all requests of this turn are looked at.
    var joins: [TransactionJoin] = []

    /// A turn brings few: they are not sorted.
    mutating func join(_ name: String, _ producer: ProducerIdentity, _ partition: RaftGroupID, adds: Bool) {
        if let place = joins.lastIndex(where: { $0.producer == producer && $0.adds == adds && $0.name.hasSameBytes(as: name) }) {
            joins[place].participants.append(partition)
        } else {
            joins.append(TransactionJoin(name, producer, [partition], adds: adds))
        }
    }
}

extension GatewayCore {
    /// Appends a batch of a transaction to a partition that this core owns.
    ///
    /// - Parameters:
    ///   - name: the transactional id.
    ///   - adds: see ``TransactionJoin/adds``.
    func append(
        _ batch: AppendBatch, of name: String, to partition: RaftGroupID, adds: Bool, done: @escaping (TransactionalAppends.Outcome) -> Void
    ) {
        let place = TransactionalAppends.Place(producer: batch.producerID, partition: partition)
        let waiting = TransactionalAppends.Waiting(batch: batch, name: name, adds: adds, done: done)
        guard transactionalAppends.waiting[place] == nil else {
            transactionalAppends.waiting[place]?.append(waiting)
            return
        }
        engine.append(batch, to: partition) { [unowned self] outcome in
            // Refused at once, before anything else can come.
            guard case .failure(.transactionUnknown) = outcome else { return done(outcome.mapError { .storage($0) }) }
            transactionalAppends.waiting[place] = [waiting]
            if transactionalAppends.joins.isEmpty { _ = setTimer(at: .origin) { [weak self] in self?.enterTransactions() } }
            transactionalAppends.join(name, ProducerIdentity(id: batch.producerID, epoch: batch.producerEpoch), partition, adds: adds)
        }
    }

    private func enterTransactions() {
        let joins = transactionalAppends.joins
        transactionalAppends.joins = []
        for join in joins { enterForBatches(join) }
    }

    private func enterForBatches(_ join: TransactionJoin) {
        enter(join) { [unowned self] answer in
            // Some of them may take part in it all the same.
            if case .failure(.invalidTxnState) = answer, join.participants.count > 1 {
                for partition in join.participants {
                    enterForBatches(TransactionJoin(join.name, join.producer, [partition], adds: join.adds))
                }
                return
            }
            for partition in join.participants {
                let place = TransactionalAppends.Place(producer: join.producer.id, partition: partition)
                append(transactionalAppends.waiting.removeValue(forKey: place) ?? [], at: place, answer, since: join.producer.epoch)
            }
        }
    }

    /// How long batches wait for the outcome of their producer's last transaction: its coordinator tells it at the same time as the producer.
    private static let outcomeWaitMax: Duration = .seconds(1)

    /// - Parameter answer: what the coordinator says of those with this epoch.
    private func append(
        _ all: [TransactionalAppends.Waiting], at place: TransactionalAppends.Place, _ answer: TransactionNumber, since epoch: Int16
    ) {
        for (position, next) in all.enumerated() {
            guard next.batch.producerEpoch == epoch else {
                // Its producer has begun anew: it is of another transaction.
                append(next.batch, of: next.name, to: place.partition, adds: next.adds, done: next.done)
                continue
            }
            switch answer {
            case .failure(let error): next.done(.failure(.transaction(error)))
            case .success(let number):
                var batch = next.batch
                batch.transaction = number
                var isEarly = false
                engine.append(batch, to: place.partition) { outcome in
                    // Refused at once, before anything else can come.
                    if case .failure(.outcomeAwaited) = outcome { isEarly = true } else { next.done(outcome.mapError { .storage($0) }) }
                }
                if isEarly { return keep(Array(all[position...]), at: place, in: number) }
            }
        }
    }

    private func keep(_ all: [TransactionalAppends.Waiting], at place: TransactionalAppends.Place, in number: UInt64) {
        transactionalAppends.waiting[place] = all + (transactionalAppends.waiting[place] ?? [])
        transactionalAppends.early[place] = number
        _ = setTimer(at: now + Self.outcomeWaitMax) { [weak self] in
            guard let self, transactionalAppends.early[place] == number else { return }
            transactionalAppends.early[place] = nil
            for late in transactionalAppends.waiting.removeValue(forKey: place) ?? [] {
                late.done(.failure(.transaction(.concurrentTransactions)))
            }
        }
    }

    /// The outcome of a producer's transaction is in the log of a partition: what has waited for it comes right behind.
    func outcomeWritten(of producer: Int64, in partition: RaftGroupID) {
        let place = TransactionalAppends.Place(producer: producer, partition: partition)
        guard let number = transactionalAppends.early.removeValue(forKey: place),
            let all = transactionalAppends.waiting.removeValue(forKey: place), let first = all.first
        else { return }
        append(all, at: place, .success(number), since: first.batch.producerEpoch)
    }
}
