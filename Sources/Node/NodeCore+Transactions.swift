import ClusterMetadata
import Coordination
import Environment
import Gateway
import PeerCalls
import Raft
import Replication
import Storage
import TransactionCoordinator

// The coordinators of transactions that this core owns, and how what they decide gets to the partitions.

extension CoordinatorHost {
    func openTransactionShard(
        _ group: RaftGroupID, _ first: Configuration, _ settings: TransactionSettings, isNewcomer: Bool
    ) throws(StartError) {
        let checkpoint = try checkpoint(of: group, TransactionShard.self)
        let logic = Transactions(
            settings: settings, mutant: node.configuration.mutant,
            memory: .limited(for: "a transactional id", by: gateway.shared, budget: node.coordinatorBudget))
        let shard = TransactionShard(
            group: group, logic: logic, image: checkpoint?.image ?? TransactionsImage(), environment: node.environment,
            mutant: node.configuration.mutant)
        logic.takeProducerID = { [weak gateway] in gateway?.producerIDs.take() }
        logic.tell = { [weak self, weak shard] outcomes in
            guard let self, let shard else { return }
            for outcome in outcomes { tell(outcome, of: shard) }
        }
        logic.ask = { [weak self, weak shard] doubtful in
            guard let self, let shard else { return }
            for participant in doubtful.participants {
                hasOpenTransaction(of: doubtful.producerID, in: participant) { [weak shard] isOpen in
                    guard let isOpen else { return }
                    shard?.tell { transactions, decision in transactions.learned(doubtful, isOpen: isOpen, in: participant, &decision) }
                }
            }
        }
        shard.replica = try opener.add(
            group, shard, checkpoint?.mark ?? .initial(first), in: TransactionShard.directory(of: group), isNewcomer: isNewcomer)
        gateway.transactions.insert(shard)
    }

    func transactionSettings(_ image: MetadataImage) -> TransactionSettings {
        TransactionSettings(node.configuration.brokerSettings(in: image), firstEpoch: node.configuration.firstProducerEpoch)
    }

    /// Has every participant write an outcome. One that does not answer is told again by the coordinator.
    private func tell(_ outcome: TransactionOutcome, of shard: TransactionShard) {
        let end = TransactionEnd(
            producerID: outcome.producer.id, producerEpoch: outcome.producer.epoch, commits: outcome.commits, serial: outcome.serial,
            coordinatorEpoch: shard.replica.term.leaderEpoch, raisesEpoch: outcome.raisesEpoch)
        for participant in outcome.participants {
            write(end, in: participant) { [weak shard] isWritten in
                guard isWritten else { return }
                shard?.tell { transactions, decision in transactions.written(outcome.name, outcome.serial, by: [participant], &decision) }
            }
        }
    }

    /// - Parameter done: gets nil if nobody has told: it is asked again.
    private func hasOpenTransaction(of producer: Int64, in participant: RaftGroupID, done: @escaping (Bool?) -> Void) {
        askLeader(
            of: participant, gone: false, OpenTransactionCall(participant: participant, producerID: producer),
            here: { gateway.transactionParticipants.hasOpenTransaction(of: producer, in: participant, done: $0) }, done: { done($0 ?? nil) }
        )
    }

    private func write(_ end: TransactionEnd, in partition: RaftGroupID, done: @escaping (Bool) -> Void) {
        askLeader(
            of: partition, gone: true, WriteMarkerCall(participant: partition, marker: end),
            here: { done in gateway.transactionParticipants.endTransaction(end, in: partition) { done($0) } }, done: { done($0 ?? false) })
    }

    /// Sends a call to the leader of a transaction's participant.
    /// - Parameters:
    ///   - gone: the response for a participant that was deleted.
    ///   - here: handles the call if this node is the leader.
    ///   - done: gets nil if there was no response.
    private func askLeader<Call: PeerCall>(
        of participant: RaftGroupID, gone: Call.Response, _ call: Call, here: (@escaping (Call.Response) -> Void) -> Void,
        done: @escaping (Call.Response?) -> Void
    ) {
        guard let leader = gateway.shared.leaders.leader(of: participant)?.node else {
            return done(gateway.metadata.isDeleted(participant) ? gone : nil)
        }
        guard leader != node.configuration.id else { return here { done($0) } }
        gateway.runtime.ask(for: Transactions.retryPause) {
            node.peerClient.send(call, to: leader, done: $0)
        } done: {
            done($0 ?? nil)
        }
    }
}

extension MetadataImage {
    /// Whether a partition was deleted: it has a number that was given out, and no topic has it.
    fileprivate func isDeleted(_ partition: RaftGroupID) -> Bool {
        partition.isPartition && partition < nextGroup && !topics.values.contains { $0.partitions.contains { $0.group == partition } }
    }
}
