import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// Finds an intact copy of a partition's records: on the other replicas, and then in the archive.
struct HealthyCopies {
    let partition: PartitionView
    let peers: any RepairPeers

    struct Outcome {
        var response = RepairResponse.noHealthyCopy
        /// The replica that returned the records; nil for the archive.
        var source: NodeID?
        /// The replicas that returned no records, and are not known to be damaged.
        var undecided: [NodeID] = []
    }

    /// - Parameters:
    ///   - first: the replica to try first.
    ///   - done: called on this core.
    func fetch(_ offsets: Range<Int64>, bytesMax: Int, first: NodeID?, done: @escaping (Outcome) -> Void) {
        let cleaned = offsets.lowerBound < partition.cleanedUpTo ? partition.cleanedUpTo : 0
        let configuration = partition.replica.configuration
        let others = Set((configuration.voters + configuration.outgoing + configuration.learners).map(\.node))
            .subtracting([partition.replica.node]).sorted()
        let nodes = others.filter { $0 == first } + others.filter { $0 != first }
        ask(nodes[...], .records(offsets, cleanedUpTo: cleaned, bytesMax: bytesMax), Outcome()) { outcome in
            guard outcome.source == nil else { return done(outcome) }
            readArchived(offsets, cleanedUpTo: cleaned, bytesMax: bytesMax) { response in
                done(response == .noHealthyCopy ? outcome : Outcome(response: response, undecided: outcome.undecided))
            }
        }
    }

    private func ask(_ nodes: ArraySlice<NodeID>, _ request: RepairRequest, _ soFar: Outcome, done: @escaping (Outcome) -> Void) {
        guard let node = nodes.first else { return done(soFar) }
        peers.send(request, of: partition.group, to: node) { response in
            switch response {
            case .records: done(Outcome(response: response, source: node))
            case .noHealthyCopy: ask(nodes.dropFirst(), request, soFar, done: done)
            case .manifest, .manifestLost, .checksums, .unavailable:
                ask(nodes.dropFirst(), request, Outcome(response: .unavailable, undecided: soFar.undecided + [node]), done: done)
            }
        }
    }

    private func readArchived(_ offsets: Range<Int64>, cleanedUpTo: Int64, bytesMax: Int, done: @escaping (RepairResponse) -> Void) {
        guard !partition.isRemoved, let logArchive = partition.logArchive, partition.archivedOffsets?.contains(offsets.lowerBound) == true
        else { return done(.noHealthyCopy) }
        guard partition.archiveCleanedUpTo >= cleanedUpTo else { return done(.unavailable) }
        partition.search(logArchive, from: offsets.lowerBound) { [partition] found in
            guard case .success((let search, let end)) = found, !partition.isRemoved else { return done(.unavailable) }
            let covered = offsets.clamped(to: offsets.lowerBound..<end)
            RepairSource.readVerified(covered, of: partition, by: search, bytesMax: bytesMax, done: done)
        }
    }
}
