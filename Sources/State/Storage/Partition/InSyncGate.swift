import Raft
import Replication

/// Enforces `min.insync.replicas` on a partition's leader. As in Kafka, it checks the in-sync replicas before an append, and the copies
/// before the response. Commits, and so consumers, do not wait for it.
struct InSyncGate {
    let partition: PartitionState

    private var copiesMin: Int { partition.settings.copiesMin }

    /// - Parameter awaitsCopies: without it a majority will do, which a lone voter is not.
    func admits(awaitsCopies: Bool) -> Bool {
        copiesMin == 1 || partition.replica.hasVotersInSync(awaitsCopies ? copiesMin : min(copiesMin, 2))
    }

    func hasCopies(of index: LogIndex) -> Bool { copiesMin == 1 || partition.replica.hasCopies(copiesMin, of: index) }

    /// A completion that holds a success back until the entry has its copies.
    func afterCopies<Value>(
        of index: LogIndex, _ done: @escaping (Result<Value, StorageError>) -> Void
    ) -> (Result<Value, StorageError>) -> Void {
        guard !hasCopies(of: index) else { return done }
        return { [unowned replica = partition.replica!, copiesMin] result in
            guard case .success = result else { return done(result) }
            replica.awaitCopies(copiesMin, of: index) { outcome in
                switch outcome {
                case .copied: done(result)
                case .tooFewVoters: done(.failure(.tooFewCopies))
                case .leadershipLost: done(.failure(.outcomeUnknown))
                }
            }
        }
    }
}
