import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import PeerCalls
import Storage

/// Aborts hanging transactions in the partitions and group coordinator shards that a core leads. Confined to its core.
///
/// An unclean election can make a transaction coordinator forget a transaction whose participants still have its records or offsets. No
/// marker would ever end it. A producer id that no coordinator uses is never used again, so its transaction cannot commit any more.
final class HangingTransactionAborter {
    private static let timeout: Duration = .seconds(5)

    private let context: CoreContext
    /// By producer id, the participants in which the current round has found an open transaction.
    private var found: [Int64: [RaftGroupID]] = [:]

    init(_ context: CoreContext) { self.context = context }

    /// Call it for each partition, and then ``finishRound()``.
    func inspect(_ partition: Partition) {
        guard partition.isLeading, partition.lastStableOffset < partition.highWatermark else { return }
        for producer in partition.producers.withOpenTransaction { found[producer, default: []].append(partition.group) }
    }

    /// Asks all transaction coordinators about the producers that have open transactions.
    func finishRound() {
        defer { found = [:] }
        let metadata = context.gateway.metadata
        guard metadata.featureLevel >= FeatureLevel.fencingAfterRecovery, let shards = metadata.transactionShards else { return }
        for shard in context.gateway.coordinators.all where shard.isLeading {
            for producer in shard.image.transactional.producersWithOffsets { found[producer, default: []].append(shard.group) }
        }
        // Higher ids may still be assigned: see `ProducerIDBlock`.
        let limit = max(metadata.nextProducerID, context.environment.clock.wallTime.milliseconds)
        abortUnused(found.filter { $0.key < limit }, asking: shards.groups[...])
    }

    /// Asks one shard after the other. If one does not respond, nothing is aborted in this round.
    private func abortUnused(_ open: [Int64: [RaftGroupID]], asking shards: ArraySlice<RaftGroupID>) {
        guard !open.isEmpty else { return }
        guard let shard = shards.first else {
            for (producer, participants) in open.sorted(by: { $0.key < $1.key }) {
                for participant in participants { abort(of: producer, in: participant) }
            }
            return
        }
        guard let leader = context.gateway.shared.leaders.leader(of: shard)?.node else { return }
        let call = ProducerIDsInUseCall(shard: shard, producerIDs: open.keys.sorted())
        context.gateway.runtime.ask(for: Self.timeout) {
            context.node.peerClient.send(call, to: leader, done: $0)
        } done: { [weak self] response in
            guard let used = (response ?? nil) ?? nil else { return }
            var unused = open
            for producer in used { unused[producer] = nil }
            self?.abortUnused(unused, asking: shards.dropFirst())
        }
    }

    private func abort(of producer: Int64, in participant: RaftGroupID) {
        // The transaction may have ended in the normal way since it was found.
        context.gateway.transactionParticipants.hasOpenTransaction(of: producer, in: participant) { [weak self] isOpen in
            guard isOpen == true, let context = self?.context else { return }
            let name = context.engine.partition(participant)?.name ?? "group coordinator shard \(participant)"
            let end = TransactionEnd(producerID: producer, producerEpoch: .max, commits: false, serial: .max, coordinatorEpoch: 0)
            context.gateway.transactionParticipants.endTransaction(end, in: participant) { [environment = context.environment] isWritten in
                guard isWritten else { return }
                environment.log(.warning, "\(name): aborted a hanging transaction of producer \(producer), which no coordinator knows")
            }
        }
    }
}
