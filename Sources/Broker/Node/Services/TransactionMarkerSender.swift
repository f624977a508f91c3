import ClusterMetadata
import Coordination
import Environment
import Gateway
import PeerCalls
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

    /// A response still counts after the coordinator has repeated its call. This limit only frees the calls that get none.
    private static let responseMax: Duration = .seconds(5)

    /// Weak, because the gateway owns the shard, which owns its performer.
    private weak var gateway: GatewayCore?
    private let nodeID: NodeID
    private let peerClient: any PeerClient

    init(_ context: CoreContext) {
        gateway = context.gateway
        nodeID = context.nodeID
        peerClient = context.peerClient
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
        let confirm: ([RaftGroupID]) -> Void = { [weak shard] written in
            shard?.submit { transactions, decision in transactions.markersWritten(outcome.name, outcome.serial, by: written, &decision) }
        }
        // A retry sends each marker alone, so that a participant that is stuck does not keep the others unconfirmed.
        let combines = !outcome.isRetry
        var remote: [(leader: NodeID, participants: [RaftGroupID])] = []
        for participant in outcome.participants {
            guard combines, let leader = gateway?.shared.leaders.leader(of: participant)?.node, leader != nodeID else {
                sendMarker(end, to: participant) { if $0 { confirm([participant]) } }
                continue
            }
            if let place = remote.firstIndex(where: { $0.leader == leader }) {
                remote[place].participants.append(participant)
            } else {
                remote.append((leader, [participant]))
            }
        }
        for (leader, participants) in remote {
            gateway?.runtime.ask(for: Self.responseMax) {
                peerClient.send(WriteMarkersCall(participants: participants, marker: end), to: leader, done: $0)
            } done: { (response: [RaftGroupID]??) in
                if let written = response ?? nil { confirm(written) }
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
            of: participant, gone: false, OpenTransactionCall(participant: participant, producerID: producer),
            here: { $0.transactionParticipants.hasOpenTransaction(of: producer, in: participant, done: $1) }, done: { done($0 ?? nil) })
    }

    private func sendMarker(_ end: TransactionEnd, to partition: RaftGroupID, done: @escaping (Bool) -> Void) {
        askLeader(
            of: partition, gone: true, WriteMarkerCall(participant: partition, marker: end),
            here: { gateway, done in gateway.transactionParticipants.endTransaction(end, in: partition) { done($0) } },
            done: { done($0 ?? false) })
    }

    /// Sends a call to the leader of a transaction's participant.
    /// - Parameters:
    ///   - gone: the response for a participant that was deleted.
    ///   - here: handles the call if this node is the leader.
    ///   - done: gets nil if there was no response.
    private func askLeader<Call: PeerCall>(
        of participant: RaftGroupID, gone: Call.Response, _ call: Call, here: (GatewayCore, @escaping (Call.Response) -> Void) -> Void,
        done: @escaping (Call.Response?) -> Void
    ) {
        guard let gateway else { return }
        guard let leader = gateway.shared.leaders.leader(of: participant)?.node else {
            return done(gateway.metadata.isDeleted(participant) ? gone : nil)
        }
        guard leader != nodeID else { return here(gateway) { done($0) } }
        gateway.runtime.ask(for: Self.responseMax) {
            peerClient.send(call, to: leader, done: $0)
        } done: {
            done($0 ?? nil)
        }
    }
}

extension MetadataImage {
    /// Whether a partition was deleted: its Raft group id has been assigned, and no topic has it.
    fileprivate func isDeleted(_ partition: RaftGroupID) -> Bool {
        partition.isPartition && partition < nextGroup && !topics.values.contains { $0.partitions.contains { $0.group == partition } }
    }
}
