import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import PeerCalls
import Storage
import TransactionCoordinator

/// Aborts hanging transactions in the partitions and group coordinator shards that a core leads. Confined to its core.
///
/// In an unclean election, a participant can lose a marker, and a coordinator can lose a transaction. A coordinator lists a participant
/// from before its first record until after its marker. So a transaction hangs if it is open both before and after no coordinator lists it.
final class HangingTransactionAborter {
    /// A producer's transaction in one participant.
    private struct Place: Hashable {
        var participant: RaftGroupID
        var producerID: Int64
    }

    /// Identifies the transaction that a round found.
    private enum Found {
        /// - `number`: 0 if the partition does not know it.
        case records(epoch: Int16, number: UInt64, offsets: ClosedRange<Int64>)
        case offsets(number: UInt64)

        /// False if the coordinator lists the participant only for a later transaction.
        func isCovered(by pending: PendingParticipants) -> Bool {
            switch self {
            case .records(let epoch, let number, _): epoch >= pending.epochMin && (number == 0 || number >= pending.numberMin)
            case .offsets(let number): number >= pending.numberMin
            }
        }

        /// Whether the producer can still write records with the epoch of these.
        func sharesEpoch(with pending: PendingParticipants) -> Bool {
            if case .records(let epoch, _, _) = self { epoch >= pending.epochMin } else { false }
        }
    }

    private static let timeout: Duration = .seconds(5)

    private let context: CoreContext
    private let stalls: StalledTransactionWatch
    private var found: [Place: Found] = [:]

    init(_ context: CoreContext, stalls: StalledTransactionWatch) {
        self.context = context
        self.stalls = stalls
    }

    /// Call it for each partition, and then ``finishRound()``.
    func inspect(_ partition: Partition) {
        guard partition.isLeading, partition.lastStableOffset < partition.highWatermark, !partition.hasSource else { return }
        for (producer, epoch, number, offsets) in partition.producers.openTransactions {
            found[Place(participant: partition.group, producerID: producer)] = .records(epoch: epoch, number: number, offsets: offsets)
        }
    }

    /// Asks all transaction coordinators about the producers that have open transactions.
    func finishRound() {
        defer { found = [:] }
        let metadata = context.gateway.metadata
        guard let shards = metadata.transactionShards else { return }
        for shard in context.gateway.coordinators.all where shard.isLeading {
            for open in shard.image.transactional.allOpen {
                found[Place(participant: shard.group, producerID: open.producerID)] = .offsets(number: open.number)
            }
        }
        // No coordinator has assigned a higher id (see `ProducerIDBlock`). A caller of the engine that writes its own markers may use one.
        abortUnlisted(found.filter { $0.key.producerID < ProducerIDBlock.limit }, joinable: [], asking: shards.groups[...])
    }

    /// Asks one shard after the other. If one does not respond, nothing is aborted in this round.
    /// - Parameter joinable: where the producer's next transaction would have the epoch of the open one.
    private func abortUnlisted(_ open: [Place: Found], joinable: Set<Place>, asking shards: ArraySlice<RaftGroupID>) {
        guard !open.isEmpty else { return }
        guard let shard = shards.first else {
            let inOrder = open.sorted { ($0.key.participant, $0.key.producerID) < ($1.key.participant, $1.key.producerID) }
            for (place, found) in inOrder { abort(found, in: place, isFenced: !joinable.contains(place)) }
            return
        }
        guard let leader = context.liveCluster.leader(of: shard)?.node else { return }
        let call = PendingParticipantsCall(shard: shard, producerIDs: Set(open.keys.map(\.producerID)).sorted())
        context.gateway.runtime.ask(for: Self.timeout) {
            context.peerClient.send(call, to: leader, done: $0)
        } done: { [weak self] response in
            guard let listed = (response ?? nil) ?? nil else { return }
            var unlisted = open
            for pending in listed {
                for participant in pending.participants {
                    let place = Place(participant: participant, producerID: pending.producerID)
                    if unlisted[place]?.isCovered(by: pending) == true { unlisted[place] = nil }
                }
            }
            let byProducer = Dictionary(grouping: listed, by: \.producerID)
            let current = unlisted.filter { place, found in byProducer[place.producerID]?.contains(where: found.sharesEpoch) == true }
            self?.abortUnlisted(unlisted, joinable: joinable.union(current.keys), asking: shards.dropFirst())
        }
    }

    /// Does nothing if the transaction has ended since it was found, as most have.
    private func abort(_ found: Found, in place: Place, isFenced: Bool) {
        let participant = place.participant
        let producer = place.producerID
        switch found {
        case .records(let epoch, _, let offsets):
            stalls.noteHanging(in: participant, firstOffset: offsets.lowerBound)
            guard let partition = context.engine.partition(participant), let open = partition.producers.openOffsets(of: producer),
                open.lowerBound == offsets.lowerBound
            else { return }
            // Newer records may belong to a transaction with the same epoch that began after its coordinator responded.
            guard isFenced || open == offsets else { return }
            let end = TransactionEnd(producerID: producer, producerEpoch: epoch, commits: false, serial: 0, coordinatorEpoch: 0)
            // The marker is proposed at once, so no batch of a later transaction gets in between. The next round retries a failure.
            context.engine.endTransaction(end, in: participant) { [weak self, name = partition.name] result in
                if case .success = result { self?.report("\(producer) that began at offset \(offsets.lowerBound)", in: name) }
            }
        case .offsets(let number):
            guard context.gateway.coordinators[participant]?.image.transactional.open(of: producer) == number else { return }
            let end = TransactionEnd(producerID: producer, producerEpoch: 0, commits: false, serial: number, coordinatorEpoch: 0)
            context.gateway.transactionParticipants.endTransaction(end, in: participant) { [weak self] isWritten in
                if isWritten { self?.report("\(producer)", in: "group coordinator shard \(participant)") }
            }
        }
    }

    private func report(_ producer: String, in name: String) {
        context.environment.log(.warning, "\(name): aborted a hanging transaction of producer \(producer); it may be committed elsewhere")
    }
}
