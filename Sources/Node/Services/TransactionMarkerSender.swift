import ClusterMetadata
import Coordination
import Environment
import Gateway
import NIOCore
import Raft
import Replication
import Storage
import TransactionCoordinator

/// Performs the effects of a transaction coordinator shard: sends markers to the leaders of a transaction's participants, and reports their
/// responses back to the shard.
///
/// It never retries. The coordinator emits the effect again for each participant that has not confirmed.
final class TransactionMarkerSender: EffectPerformer {
    typealias Logic = Transactions

    /// Weak, because the gateway owns the shard, which owns its performer.
    private weak var gateway: GatewayCore?
    private let nodeID: NodeID
    private let peers: PeerRequests

    init(_ context: CoreContext) {
        gateway = context.gateway
        nodeID = context.nodeID
        peers = context.node.questions
    }

    func perform(_ effect: TransactionEffect, of shard: TransactionShard) {
        switch effect {
        case .sendMarkers(let outcomes): for outcome in outcomes { sendMarkers(of: outcome, for: shard) }
        case .queryParticipants(let doubtful): queryParticipants(of: doubtful, for: shard)
        }
    }

    private func sendMarkers(of outcome: TransactionOutcome, for shard: TransactionShard) {
        let end = TransactionEnd(
            producerID: outcome.producer.id, producerEpoch: outcome.producer.epoch, commits: outcome.commits, serial: outcome.serial,
            coordinatorEpoch: shard.replica.term.leaderEpoch, raisesEpoch: outcome.raisesEpoch)
        for participant in outcome.participants {
            sendMarker(end, to: participant) { [weak shard] isWritten in
                guard isWritten else { return }
                shard?.submit { transactions, decision in
                    transactions.markersWritten(outcome.name, outcome.serial, by: [participant], &decision)
                }
            }
        }
    }

    private func queryParticipants(of doubtful: DoubtfulTransaction, for shard: TransactionShard) {
        for participant in doubtful.participants {
            hasOpenTransaction(of: doubtful.producerID, in: participant) { [weak shard] isOpen in
                guard let isOpen else { return }
                shard?.submit { transactions, decision in
                    transactions.participantResponded(doubtful, isOpen: isOpen, in: participant, &decision)
                }
            }
        }
    }

    /// - Parameter done: gets nil if there was no response.
    private func hasOpenTransaction(of producer: Int64, in participant: RaftGroupID, done: @escaping (Bool?) -> Void) {
        askLeader(
            of: participant, gone: false, OpenTransactionCoding.question(producer, in: participant), read: OpenTransactionCoding.isOpen,
            here: { $0.transactionParticipants.hasOpenTransaction(of: producer, in: participant, done: $1) }, done: done)
    }

    private func sendMarker(_ end: TransactionEnd, to partition: RaftGroupID, done: @escaping (Bool) -> Void) {
        askLeader(
            of: partition, gone: true, TransactionEndCoding.question(end, in: partition),
            read: { answer throws(EntryCodingError) in try TransactionEndCoding.isWritten(answer) },
            here: { gateway, done in gateway.transactionParticipants.endTransaction(end, in: partition) { done($0) } },
            done: { done($0 ?? false) })
    }

    /// Asks whoever leads what takes part in a transaction.
    /// - Parameters:
    ///   - gone: the answer for one that was deleted.
    ///   - here: asks this node.
    ///   - done: gets nil if there was no answer.
    private func askLeader(
        of participant: RaftGroupID, gone: Bool, _ question: @autoclosure () -> ByteBuffer,
        read: @escaping @Sendable (ByteBuffer) throws(EntryCodingError) -> Bool?, here: (GatewayCore, @escaping (Bool?) -> Void) -> Void,
        done: @escaping (Bool?) -> Void
    ) {
        guard let gateway else { return }
        guard let leader = gateway.shared.leaders.leader(of: participant)?.node else {
            return done(gateway.metadata.isDeleted(participant) ? gone : nil)
        }
        guard leader != nodeID else { return here(gateway, done) }
        let question = question()
        gateway.runtime.ask(for: Transactions.retryPause) { [questions = peers] answer in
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
            core.gateway.transactionParticipants.endTransaction(end, in: partition) { isWritten in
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
