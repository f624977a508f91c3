import Coordination
import Environment
import KafkaProtocol
import Raft
import Replication
import Storage
import TransactionCoordinator

/// A request that a simulated client sends directly to a node's engine, bypassing the Kafka protocol.
struct ClientRequest: Sendable {
    enum Operation: Sendable {
        case append(AppendBatch)
        case endTransaction(TransactionEnd)
        /// A request to a transaction coordinator.
        case transaction(TransactionCall)
        case read(ReadRequest)
        case offset(OffsetQuery)
        case deleteRecords(before: Int64)
        /// Looks up the leader, as Metadata does.
        case leader
    }

    var client: Int
    /// The client's correlation number.
    var number: UInt64
    var group: RaftGroupID
    var operation: Operation
}

enum TransactionCall: Sendable {
    case initialize(String, timeoutMilliseconds: Int32, as: ProducerIdentity? = nil)
    case join(String, ProducerIdentity, Set<RaftGroupID>)
    case find(String, ProducerIdentity)
    case end(String, ProducerIdentity, commits: Bool, raisesEpoch: Bool)
    case describe(String)

    enum Answer: Sendable {
        case producer(ProducerIdentity)
        case open(OpenTransaction)
        case described(ObservedTransaction)
        case refused(ErrorCode)
    }

    /// Performs the call on the node that leads the shard.
    func perform(on shard: CoordinatorShard<Transactions>, _ done: @escaping (Result<Answer, CoordinatorError>) -> Void) {
        shard.perform(onFullDisk: true, reply: done) { transactions, decision in
            func answered(_ result: Result<ProducerResult, CoordinatorError>) {
                done(
                    result.map { response in
                        switch response {
                        case .success(let producer): .producer(producer)
                        case .failure(let code): .refused(code)
                        }
                    })
            }
            func found(_ result: Result<OpenTransactionResult, CoordinatorError>) {
                done(
                    result.map { response in
                        switch response {
                        case .success(let open): .open(open)
                        case .failure(let code): .refused(code)
                        }
                    })
            }
            switch self {
            case .initialize(let name, let timeout, let expected):
                transactions.initialize(name, timeoutMilliseconds: timeout, as: expected, reply: answered, &decision)
            case .join(let name, let producer, let groups):
                transactions.join(name, producer, groups, reply: found, &decision)
            case .find(let name, let producer): transactions.participants(name, producer, reply: found, &decision)
            case .end(let name, let producer, let commits, let raisesEpoch):
                transactions.end(name, producer, commits: commits, raisesEpoch: raisesEpoch, reply: answered, &decision)
            case .describe(let name):
                let term = shard.replica.term
                let time = decision.wallTime
                transactions.describe(
                    name, reply: { done($0.map { .described(ObservedTransaction(transaction: $0, term: term, time: time)) }) }, &decision
                )
            }
        }
    }
}

struct SimulatedResponse: Sendable {
    enum Outcome: Sendable {
        case append(Result<AppendOutcome, StorageError>)
        case endTransaction(Result<Void, StorageError>)
        case transaction(Result<TransactionCall.Answer, CoordinatorError>)
        case read(Result<ReadOutcome, StorageError>)
        case offset(Result<OffsetOutcome, StorageError>)
        case deleteRecords(Result<Int64, StorageError>)
        case leader(LeaderTable.Leader?)
    }

    var client: Int
    var number: UInt64
    var from: Int
    var outcome: Outcome
}
