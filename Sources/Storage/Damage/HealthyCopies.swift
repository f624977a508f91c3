import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// Finds an intact copy of a partition's records: on the other replicas, and then in tiered storage.
struct HealthyCopies {
    let partition: Partition
    let peers: any RepairPeers

    /// - Parameters:
    ///   - first: the replica to try first.
    ///   - done: gets the response, and the replica that gave it if the records were found on one. Called on this core.
    func fetch(_ offsets: Range<Int64>, bytesMax: Int, first: NodeID?, done: @escaping (RepairResponse, NodeID?) -> Void) {
        let cleaned = offsets.lowerBound < partition.cleanedUpTo && partition.mutant != .repairRevivesRecords ? partition.cleanedUpTo : 0
        let configuration = partition.replica.configuration
        let others = Set((configuration.voters + configuration.outgoing + configuration.learners).map(\.node))
            .subtracting([partition.replica.node]).sorted()
        let nodes = others.filter { $0 == first } + others.filter { $0 != first }
        ask(nodes[...], .records(offsets, cleanedUpTo: cleaned, bytesMax: bytesMax), soFar: .noHealthyCopy) { response, node in
            if case .records = response { return done(response, node) }
            readArchive(offsets, cleanedUpTo: cleaned, bytesMax: bytesMax) { done($0 == .noHealthyCopy ? response : $0, nil) }
        }
    }

    private func ask(
        _ nodes: ArraySlice<NodeID>, _ request: RepairRequest, soFar: RepairResponse, done: @escaping (RepairResponse, NodeID?) -> Void
    ) {
        guard let node = nodes.first else { return done(soFar, nil) }
        peers.send(request, of: partition.group, to: node) { response in
            if case .records = response { return done(response, node) }
            ask(nodes.dropFirst(), request, soFar: response == .noHealthyCopy ? soFar : .unavailable, done: done)
        }
    }

    private func readArchive(_ offsets: Range<Int64>, cleanedUpTo: Int64, bytesMax: Int, done: @escaping (RepairResponse) -> Void) {
        let archive = partition.image.archive
        guard !partition.isRemoved, offsets.lowerBound >= archive.startOffset, let segment = archive.segment(holding: offsets.lowerBound)
        else { return done(.noHealthyCopy) }
        guard archive.cleanedUpTo >= cleanedUpTo else { return done(.unavailable) }
        partition.cold.find(segment, of: partition) { [partition] copy in
            guard case .success(let copy) = copy, !partition.isRemoved else { return done(.unavailable) }
            let covered = offsets.clamped(to: offsets.lowerBound..<segment.endOffset)
            partition.readVerified(covered, by: partition.search(in: copy), bytesMax: bytesMax, done: done)
        }
    }
}
