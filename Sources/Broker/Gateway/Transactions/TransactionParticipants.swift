import Coordination
package import Environment
import GroupCoordinator
import KafkaProtocol
package import Storage
import TransactionCoordinator

/// Serves the transaction coordinators' calls to the partitions and group coordinators of this node. Confined to its core.
package final class TransactionParticipants: CorePart {
    package let runtime: CoreRuntime
    private let localNode: LocalNode
    private let engine: any StorageEngine
    private let groupShards: OwnedShards<ConsumerGroups>
    private let transactionalAppends: TransactionalAppends

    init(
        runtime: CoreRuntime, localNode: LocalNode, engine: any StorageEngine, groupShards: OwnedShards<ConsumerGroups>,
        transactionalAppends: TransactionalAppends
    ) {
        self.runtime = runtime
        self.localNode = localNode
        self.engine = engine
        self.groupShards = groupShards
        self.transactionalAppends = transactionalAppends
    }

    package static func part(of core: GatewayCore) -> TransactionParticipants { core.transactionParticipants }

    /// Writes a transaction marker to a partition or a group coordinator that this node leads.
    /// - Parameter done: whether it is written.
    package func endTransaction(_ end: TransactionEnd, in participant: RaftGroupID, done: @escaping (Bool) -> Void) {
        on(
            localNode.owner(of: participant),
            { owner, done in
                guard !participant.isPartition else {
                    owner.engine.endTransaction(end, in: participant) { if case .success = $0 { done(true) } else { done(false) } }
                    return owner.transactionalAppends.releaseBatchesAfterMarker(of: end.producerID, in: participant)
                }
                guard let shard = owner.groupShards[participant] else { return done(false) }
                let transaction = GroupTransaction(producerID: end.producerID, number: end.serial)
                func ended(_ result: Result<Void, CoordinatorError>) { if case .success = result { done(true) } else { done(false) } }
                shard.perform(onFullDisk: true, reply: ended) { groups, decision in
                    groups.offsets.endTransaction(transaction, commits: end.commits, reply: ended, &decision)
                }
            }, done: done)
    }

    /// Whether a producer has an open transaction in a partition or a group coordinator that this node leads.
    /// - Parameter done: gets nil if this node does not know.
    package func hasOpenTransaction(of producer: Int64, in participant: RaftGroupID, done: @escaping (Bool?) -> Void) {
        on(
            localNode.owner(of: participant),
            { owner, done in
                guard !participant.isPartition else { return owner.engine.hasOpenTransaction(of: producer, in: participant, done: done) }
                guard let shard = owner.groupShards[participant] else { return done(nil) }
                func answered(_ result: Result<Bool, CoordinatorError>) {
                    if case .success(let isOpen) = result { done(isOpen) } else { done(nil) }
                }
                shard.perform(onFullDisk: true, reply: answered) { groups, decision in
                    groups.offsets.hasOpenTransaction(of: producer, reply: answered, &decision)
                }
            }, done: done)
    }
}
