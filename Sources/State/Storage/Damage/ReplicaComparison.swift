import Algorithms
import Environment
import RecordLog

/// Compares some batches of this replica with what the other voters have at the same offsets.
///
/// A batch that a replica lacks is no difference, because replicas apply, compact and delete at their own pace.
struct ReplicaComparison {
    /// In ascending order of gravity.
    enum Verdict: Comparable {
        /// A majority has this replica's batch.
        case othersAreWrong
        /// A majority has other batches, which a segment repair can put in place.
        case repairable
        case noMajority
        /// A majority has other batches. This replica's leader epochs or transactions may be wrong too, and segments do not hold those.
        case beyondRepair
    }

    struct Difference {
        var batch: BatchChecksum
        /// The nodes that have something else.
        var nodes: [NodeID]
        var verdict: Verdict
    }

    var own: [BatchChecksum]
    /// The batches of the voters that responded.
    var others: [(node: NodeID, batches: [BatchChecksum])] = []
    var voterCount: Int

    /// In offset order.
    var differences: [Difference] { own.compactMap(difference) }

    private func difference(at batch: BatchChecksum) -> Difference? {
        guard others.contains(where: { !$0.batches[...].overlapping(batch).allSatisfy(batch.matches) }) else { return nil }
        let copies = others.map { (node: $0.node, batches: $0.batches[...].overlapping(batch)) }
        let differing = copies.filter { !$0.batches.allSatisfy(batch.matches) }
        // Only equal copies vote together: a batch without a checksum matches both sides.
        func votes(for batches: ArraySlice<BatchChecksum>) -> Int { copies.count { $0.batches == batches } }
        var verdict = 1 + votes(for: [batch]) > voterCount / 2 ? Verdict.othersAreWrong : .noMajority
        if let winner = differing.first(where: { votes(for: $0.batches) > voterCount / 2 }) {
            let isPlain = ([batch] + winner.batches).allSatisfy { !$0.isTransactional && $0.leaderEpoch == batch.leaderEpoch }
            verdict = isPlain ? .repairable : .beyondRepair
        }
        return Difference(batch: batch, nodes: differing.map(\.node).sorted(), verdict: verdict)
    }
}

extension ArraySlice<BatchChecksum> {
    /// Those that share an offset with a batch. The elements must be in offset order.
    func overlapping(_ batch: BatchChecksum) -> Self {
        let first = partitioningIndex { $0.offsets.upperBound > batch.offsets.lowerBound }
        return self[first...].prefix { $0.offsets.lowerBound < batch.offsets.upperBound }
    }
}
