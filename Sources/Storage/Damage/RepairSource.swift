public import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// A partition's replica as the source from which another replica repairs its files.
public struct RepairSource {
    private let partition: Partition

    /// How long after its last request a damaged replica does not get the leadership back. It repeats its requests more often than this.
    private static let leadershipHold: Duration = .seconds(12)

    public init(_ partition: Partition) { self.partition = partition }

    /// - Parameter done: called on this core.
    public func respond(to request: RepairRequest, of node: NodeID, done: @escaping (RepairResponse) -> Void) {
        guard !partition.isRemoved else { return done(.unavailable) }
        switch request {
        case .manifest(let index): done(manifest(atLeast: index, for: node))
        case .records(let offsets, let cleanedUpTo, let bytesMax):
            guard offsets.lowerBound >= partition.log.startOffset, offsets.upperBound <= partition.highWatermark else {
                return done(.unavailable)
            }
            guard partition.cleanedUpTo >= cleanedUpTo else {
                partition.cleanings.wantedUpTo = max(partition.cleanings.wantedUpTo, cleanedUpTo)
                return done(.unavailable)
            }
            partition.readVerified(offsets, by: partition.log.search(from: offsets.lowerBound), bytesMax: bytesMax) {
                [partition] response in
                if case .records = response, !partition.isRemoved {
                    partition.replica.withholdLeadership(from: node, for: Self.leadershipHold)
                }
                done(response)
            }
        }
    }

    /// The leader responds, because it must forget how far the other replica had compacted. Without a leader any replica does: the group may need
    /// the other replica's vote.
    private func manifest(atLeast index: UInt64, for node: NodeID) -> RepairResponse {
        guard let mark = partition.replica.appliedMark, mark.index.rawValue >= max(1, index) else { return .unavailable }
        if partition.isLeading {
            let members = partition.replica.members.map(\.id).filter { $0.node == node }
            guard partition.prepareToAdd(members) else { return .unavailable }
        } else if partition.leader != nil {
            return .unavailable
        }
        partition.replica.withholdLeadership(from: node, for: Self.leadershipHold)
        let state = partition.ownerState(mark.configuration, partition.image)
        return .manifest(partition.log.encodedManifest(applied: AppliedPosition(mark.position), ownerState: state))
    }
}

extension Partition {
    /// Below this offset, this replica has only the newest record of each key.
    var cleanedUpTo: Int64 { max(log.cleanedUpTo, image.cleanedUpTo) }

    /// Reads the first batches of a range of offsets for a repair.
    /// - Parameter done: called on this core.
    func readVerified(_ offsets: Range<Int64>, by search: LogSearch, bytesMax: Int, done: @escaping (RepairResponse) -> Void) {
        run(search.distrustingMemory) { search throws(RecordLogError) -> RepairResponse in
            let read = try search.read(from: offsets.lowerBound, upTo: offsets.upperBound, maxBytes: bytesMax, minOneBatch: true)
            return .records(try read.bytes(), end: read.byteCount == 0 ? offsets.upperBound : read.nextOffset)
        } done: { [self] result in
            switch result {
            case .success(let response): done(response)
            case .failure: done(log.damage.contains { $0.offsets.contains(offsets.lowerBound) } ? .noHealthyCopy : .unavailable)
            }
        }
    }
}
