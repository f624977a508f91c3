import Coordination
public import Environment
import GroupCoordinator
import KafkaProtocol
public import Storage
import TransactionCoordinator

extension GatewayCore {
    /// Asks the coordinator of a transactional id who its producer is from now on. It is asked again while it has no producer id at hand: they come from the
    /// controller.
    func onProducer(
        of name: String, for request: Request, onFullDisk: Bool, until deadline: Instant? = nil,
        _ operation: @escaping CoordinatorOperation<Transactions, ProducerAnswer>,
        done: @escaping (Result<ProducerAnswer, CoordinatorError>) -> Void
    ) {
        let deadline = deadline ?? now + shared.limits.groups.electionWaitMax
        onTransaction(name, for: request, onFullDisk: onFullDisk, operation) { [unowned self] result in
            guard case .success(.failure(.coordinatorLoadInProgress)) = result, now < deadline, request.connection.isOpen else {
                return done(result)
            }
            _ = setTimer(at: now + Self.electionRetry) { [weak self] in
                self?.onProducer(of: name, for: request, onFullDisk: onFullDisk, until: deadline, operation, done: done)
            }
        }
    }

    /// Has a partition that this node leads, or a coordinator of consumer groups, write the outcome of a transaction.
    /// - Parameter done: whether it is written.
    public func endTransaction(_ end: TransactionEnd, in participant: RaftGroupID, done: @escaping (Bool) -> Void) {
        on(
            shared.owner(of: participant),
            { core, done in
                guard !participant.isPartition else {
                    core.engine.endTransaction(end, in: participant) { if case .success = $0 { done(true) } else { done(false) } }
                    return core.outcomeWritten(of: end.producerID, in: participant)
                }
                guard let shard = core.coordinators[participant] else { return done(false) }
                let transaction = GroupTransaction(producerID: end.producerID, number: end.serial)
                func ended(_ result: Result<Void, CoordinatorError>) { if case .success = result { done(true) } else { done(false) } }
                shard.perform(onFullDisk: true, reply: ended) { groups, decision in
                    groups.offsets.endTransaction(transaction, commits: end.commits, reply: ended, &decision)
                }
            }, done: done)
    }

    /// Whether a producer has something of a transaction without an outcome in a partition that this node leads, or with a coordinator of consumer groups.
    /// - Parameter done: gets nil if this node cannot tell.
    public func hasOpenTransaction(of producer: Int64, in participant: RaftGroupID, done: @escaping (Bool?) -> Void) {
        on(
            shared.owner(of: participant),
            { core, done in
                guard !participant.isPartition else { return core.engine.hasOpenTransaction(of: producer, in: participant, done: done) }
                guard let shard = core.coordinators[participant] else { return done(nil) }
                func answered(_ result: Result<Bool, CoordinatorError>) {
                    if case .success(let isOpen) = result { done(isOpen) } else { done(nil) }
                }
                shard.perform(onFullDisk: true, reply: answered) { groups, decision in
                    groups.offsets.hasOpenTransaction(of: producer, reply: answered, &decision)
                }
            }, done: done)
    }
}
