import Coordination
public import Environment
public import KafkaProtocol
import PeerCalls
public import TransactionCoordinator

/// A producer that has records for partitions, or offsets for coordinators of groups: its transaction must know of them, or they would never hear its outcome.
public struct TransactionJoin: Sendable {
    /// The transactional id.
    public var name: String
    public var producer: ProducerIdentity
    public var participants: [RaftGroupID]
    /// They are added (KIP-890); else the client has done that before.
    public var adds: Bool

    public init(_ name: String, _ producer: ProducerIdentity, _ participants: [RaftGroupID], adds: Bool) {
        (self.name, self.producer, self.participants, self.adds) = (name, producer, participants, adds)
    }
}

/// Which transaction under its transactional id it is (see `OpenTransaction`), or why they do not take part in it.
public typealias TransactionNumber = Result<UInt64, ErrorCode>

extension GatewayCore {
    /// How long the node that coordinates the transaction is waited for. It waits itself until the outcome of the transaction before is written.
    private static let joinPatience: Duration = .seconds(2)

    /// Asks the coordinator, wherever that is. During an election it is asked again, for `GroupLimits.electionWaitMax`.
    func enter(_ join: TransactionJoin, until deadline: Instant? = nil, done: @escaping (TransactionNumber) -> Void) {
        guard let shard = metadata.transactionShards?.group(for: join.name) else { return done(.failure(.coordinatorNotAvailable)) }
        let deadline = deadline ?? now + shared.limits.groups.electionWaitMax
        whenLed([shard], within: max(.zero, deadline - now)) { [unowned self] in
            let answered: (TransactionNumber?) -> Void = { [unowned self] answer in
                if let answer { return done(answer) }
                guard now < deadline else { return done(.failure(.coordinatorNotAvailable)) }
                _ = setTimer(at: now + Self.electionRetry) { [weak self] in self?.enter(join, until: deadline, done: done) }
            }
            guard let leader = shared.leaders.leader(of: shard)?.node else { return answered(nil) }
            guard leader != shared.node else { return take(join, done: answered) }
            let call = JoinTransactionCall(
                transactionalID: join.name, producer: join.producer, participants: join.participants, adds: join.adds)
            ask(for: Self.joinPatience) {
                shared.peerClient.send(call, to: leader, done: $0)
            } done: {
                answered(($0 ?? nil) ?? nil)
            }
        }
    }

    /// The transaction is coordinated here.
    /// - Parameter done: gets nil if it is not.
    public func take(_ join: TransactionJoin, done: @escaping (TransactionNumber?) -> Void) {
        let participants = Set(join.participants)
        onTransaction(join.name, for: nil, onFullDisk: false) { transactions, reply, decision in
            if join.adds {
                transactions.join(join.name, join.producer, participants, reply: reply, &decision)
            } else {
                transactions.participants(join.name, join.producer, reply: reply, &decision)
            }
        } done: { (result: Result<TransactionAnswer, CoordinatorError>) in
            switch result {
            case .failure: done(nil)
            case .success(.failure(let error)): done(.failure(error))
            case .success(.success(let open)):
                done(open.participants.isSuperset(of: participants) ? .success(open.number) : .failure(.invalidTxnState))
            }
        }
    }

    /// Does what a client asks of the coordinator of its transaction.
    func answer(_ join: TransactionJoin, to request: Request, _ done: @escaping (ErrorCode) -> Void) {
        guard metadata.transactionShards != nil else { return done(.notCoordinator) }
        take(join) { answer in
            switch answer {
            case nil: done(.notCoordinator)
            case .success: done(.none)
            case .failure(let error): done(error.told(in: request.version, fencedSince: 2))
            }
        }
    }
}
