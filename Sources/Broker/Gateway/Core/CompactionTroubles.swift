package import Environment
import Synchronization

/// Partitions whose logs cannot be compacted on this node, and why: for `martlet doctor`. Any thread.
package final class CompactionTroubles: Sendable {
    private let troubles = Mutex<[RaftGroupID: String]>([:])

    init() {}

    ///
    /// - Parameter trouble: nil clears the partition's entry.
    package func note(_ trouble: String?, of partition: RaftGroupID) { troubles.withLock { $0[partition] = trouble } }

    /// Sorted by Raft group id.
    var all: [(partition: RaftGroupID, trouble: String)] { troubles.withLock { $0.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } } }
}
