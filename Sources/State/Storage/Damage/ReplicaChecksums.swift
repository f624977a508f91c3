import Environment
import Raft
import RecordLog
import Replication

/// Gets the checksums of a partition's batches from its replicas.
struct ReplicaChecksums {
    let partition: PartitionView
    /// Unowned, because it keeps the completions of pending requests.
    unowned let peers: any RepairPeers

    /// The other voters, starting with the one after this node. If each replica matches its successor, all match.
    var others: [NodeID] {
        guard !partition.isRemoved else { return [] }
        let own = partition.replica.node
        let voters = Set(partition.replica.configuration.voters.map(\.node)).sorted()
        return voters.contains(own) ? voters.filter { $0 > own } + voters.filter { $0 < own } : []
    }

    /// Lists the first batches of a range in this replica.
    /// - Parameter done: gets nil if they cannot be read. The log has then noted any damage.
    static func read(_ offsets: Range<Int64>, of partition: PartitionView, done: @escaping (ChecksumList?) -> Void) {
        partition.runSearch(ComparedLog(partition.log).search(in: offsets)) { search throws(RecordLogError) -> ChecksumList in
            try search.checksums(in: offsets)
        } done: { result in
            if case .success(let list) = result { done(list) } else { done(nil) }
        }
    }

    /// Lists what another replica has at the offsets of these batches, in as many requests as that takes.
    /// - Parameter done: gets nil if that replica is unavailable.
    func fetch(
        counterpartsOf own: ArraySlice<BatchChecksum>, from node: NodeID, isDisputed: Bool = false,
        after soFar: (batches: [BatchChecksum], end: Int64) = ([], 0), done: @escaping ([BatchChecksum]?) -> Void
    ) {
        let rest = own.drop { $0.offsets.upperBound <= soFar.end }
        guard let first = rest.first, let last = rest.last else { return done(soFar.batches) }
        let offsets = max(first.offsets.lowerBound, soFar.end)..<last.offsets.upperBound
        peers.send(.checksums(offsets, isDisputed: isDisputed), of: partition.group, to: node) { response in
            guard case .checksums(let batches, let end) = response, end > offsets.lowerBound else { return done(nil) }
            // The other replica may have many batches that compaction has removed from this one.
            let found = soFar.batches + batches.filter { !rest.overlapping($0).isEmpty }
            fetch(counterpartsOf: rest, from: node, isDisputed: isDisputed, after: (found, end), done: done)
        }
    }
}
