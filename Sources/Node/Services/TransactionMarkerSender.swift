import ClusterMetadata
import Coordination
import Environment
import Gateway
import NIOCore
import Raft
import Replication
import Storage
import TransactionCoordinator

// The coordinators of transactions that this core owns, and how what they decide gets to the partitions.

extension NodeCore {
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
        logic.takeProducerID = { [weak gateway] in gateway?.takeProducerID() }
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
        shard.replica = try add(
            group, shard, checkpoint?.mark ?? .initial(first), in: TransactionShard.directory(of: group), isNewcomer: isNewcomer)
        gateway.transactions.insert(shard)
    }

    func transactionSettings(_ image: MetadataImage) -> TransactionSettings {
        let configuration = node.configuration
        func value(_ name: String) -> String? { image.brokerValue(name, node: configuration.id, staticConfigs: configuration.settings) }
        var settings = TransactionSettings()
        settings.firstEpoch = configuration.firstProducerEpoch
        settings.timeoutMillisecondsMax = value("transaction.max.timeout.ms").flatMap { Int32($0) } ?? settings.timeoutMillisecondsMax
        settings.expirationMilliseconds = value("transactional.id.expiration.ms").flatMap { Int64($0) } ?? settings.expirationMilliseconds
        return settings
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
            of: participant, gone: false, OpenTransactionCoding.question(producer, in: participant), read: OpenTransactionCoding.isOpen,
            here: { gateway.hasOpenTransaction(of: producer, in: participant, done: $0) }, done: done)
    }

    private func write(_ end: TransactionEnd, in partition: RaftGroupID, done: @escaping (Bool) -> Void) {
        askLeader(
            of: partition, gone: true, TransactionEndCoding.question(end, in: partition),
            read: { answer throws(EntryCodingError) in try TransactionEndCoding.isWritten(answer) },
            here: { done in gateway.endTransaction(end, in: partition) { done($0) } }, done: { done($0 ?? false) })
    }

    /// Asks whoever leads what takes part in a transaction.
    /// - Parameters:
    ///   - gone: the answer for one that was deleted.
    ///   - here: asks this node.
    ///   - done: gets nil if there was no answer.
    private func askLeader(
        of participant: RaftGroupID, gone: Bool, _ question: @autoclosure () -> ByteBuffer,
        read: @escaping @Sendable (ByteBuffer) throws(EntryCodingError) -> Bool?, here: (@escaping (Bool?) -> Void) -> Void,
        done: @escaping (Bool?) -> Void
    ) {
        guard let leader = gateway.shared.leaders.leader(of: participant)?.node else {
            return done(gateway.metadata.isDeleted(participant) ? gone : nil)
        }
        guard leader != node.configuration.id else { return here(done) }
        let question = question()
        gateway.ask(for: Transactions.retryPause) { [questions = node.questions] answer in
            let number = questions.ask(leader, question, read: read, done: { answer($0 ?? nil) })
            return { questions.close(number) }
        } done: { (told: Bool??) in
            done(told ?? nil)
        }
    }
}

extension MetadataImage {
    /// Whether a partition was deleted: it has a number that was given out, and no topic has it.
    fileprivate func isDeleted(_ partition: RaftGroupID) -> Bool {
        partition.isPartition && partition < nextGroup && !topics.values.contains { $0.partitions.contains { $0.group == partition } }
    }
}

extension Node {
    /// Another node coordinates a transaction with records in a partition that is led here.
    func take(end question: ByteBuffer, number: UInt64, from peer: NodeID) {
        guard let (partition, end) = understood(question, from: peer, TransactionEndCoding.end) else { return }
        inboxes[gateway.owner(of: partition)].post { [questions] core in
            core.gateway.endTransaction(end, in: partition) { isWritten in
                questions.answer(number, of: peer, TransactionEndCoding.answer(isWritten))
            }
        }
    }

    /// What another node asks, or tells; nil if it does so in a way that this one does not know.
    func understood<Asked>(
        _ question: ByteBuffer, from peer: NodeID, _ read: (ByteBuffer) throws(EntryCodingError) -> Asked
    ) -> Asked? {
        do throws(EntryCodingError) {
            return try read(question)
        } catch {
            environment.log(.warning, "cannot decode a request from node \(peer): \(error)")
            return nil
        }
    }
}
