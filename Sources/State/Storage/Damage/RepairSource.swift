package import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// A partition's replica as the source from which another replica repairs its files.
package struct RepairSource {
    private let partition: PartitionView
    private let compactor: PartitionCompactor
    private let snapshotter: PartitionSnapshotter
    private let agreement: CompactionAgreement

    /// How long after its last request another replica counts as damaged. It repeats its requests more often than this.
    private static let damagedFor: Duration = .seconds(12)

    package init(_ partition: Partition) {
        self.partition = partition.state.view
        compactor = partition.compactor
        snapshotter = partition.snapshotter
        agreement = partition.compactionAgreement
    }

    /// - Parameter done: called on this core.
    package func respond(to request: RepairRequest, of node: NodeID, done: @escaping (RepairResponse) -> Void) {
        guard !partition.isRemoved else { return done(.unavailable) }
        let finish = { [partition] (response: RepairResponse) in
            // If this replica is damaged too, there is no reason to keep the leadership from the requester.
            if response != .noHealthyCopy, !partition.isRemoved { partition.replica.noteDamaged(on: node, for: Self.damagedFor) }
            done(response)
        }
        switch request {
        case .checksums(let offsets, _):
            ReplicaChecksums.read(offsets, of: partition) { done($0.map { .checksums($0.batches, end: $0.end) } ?? .unavailable) }
        case .manifest(let position): sendManifest(including: position, to: node, finish)
        case .records(let offsets, let cleanedUpTo, let bytesMax):
            guard offsets.lowerBound >= partition.log.startOffset, offsets.upperBound <= partition.highWatermark else {
                return finish(.unavailable)
            }
            let isCompactedEnough = partition.cleanedUpTo >= cleanedUpTo
            if !isCompactedEnough { compactor.requestCompaction(upTo: cleanedUpTo) }
            // The read may take long, and a reassignment must not remove this copy meanwhile.
            if !partition.log.isDamaged { partition.replica.noteDamaged(on: node, for: Self.damagedFor) }
            let search = partition.log.search(from: offsets.lowerBound)
            Self.readVerified(offsets, of: partition, by: search, bytesMax: bytesMax) { response in
                finish(isCompactedEnough || response == .noHealthyCopy ? response : .unavailable)
            }
        }
    }

    /// The leader responds, because it must forget how far the other replica had compacted. Without a leader any replica does: the group
    /// may need the other replica's vote.
    private func sendManifest(including position: LogPosition, to node: NodeID, _ done: @escaping (RepairResponse) -> Void) {
        // After a restart, and without a leader, this replica may have the entry and not know that it is committed.
        partition.replica.noteCommitted(position)
        // Only a leader could send the entry.
        if partition.leader == nil, partition.replica.last < max(position.index, LogIndex(1)) {
            guard partition.replica.last > .zero else { return done(.noHealthyCopy) }
            // With these positions this replica is never the builder, but its records count.
            let count = partition.log.endOffset - partition.log.startOffset
            return done(.manifestLost(RebuildOffer(released: .zero, last: .zero, offsetCount: count, isDamaged: false)))
        }
        guard let mark = partition.replica.appliedMark, mark.index > .zero, mark.index >= position.index else { return done(.unavailable) }
        if partition.isLeading {
            let members = partition.replica.members.map(\.id).filter { $0.node == node }
            guard agreement.prepareToAdd(members) else { return done(.unavailable) }
        } else if partition.leader != nil {
            return done(.unavailable)
        }
        snapshotter.encodeManifest(at: mark) { done($0.map { .manifest($0) } ?? .unavailable) }
    }

    /// Reads the first batches of a range of offsets for a repair.
    /// - Parameter done: called on this core.
    static func readVerified(
        _ offsets: Range<Int64>, of partition: PartitionView, by search: LogSearch, bytesMax: Int, done: @escaping (RepairResponse) -> Void
    ) {
        partition.runSearch(search) { search throws(RecordLogError) -> RepairResponse in
            let read = try search.read(from: offsets.lowerBound, upTo: offsets.upperBound, maxBytes: bytesMax, minOneBatch: true)
            if read.byteCount == 0 {
                // Replicas that differ may cut their batches differently. A batch that crosses the range's end is no gap.
                let next = try search.read(from: offsets.lowerBound, upTo: .max, maxBytes: 1, minOneBatch: true)
                if next.byteCount > 0, next.baseOffset < offsets.upperBound { return .unavailable }
            }
            return .records(try read.bytes(), end: read.byteCount == 0 ? offsets.upperBound : read.nextOffset)
        } done: { result in
            switch result {
            case .success(let response): done(response)
            case .failure: done(partition.log.damage.contains { $0.offsets.contains(offsets.lowerBound) } ? .noHealthyCopy : .unavailable)
            }
        }
    }
}
