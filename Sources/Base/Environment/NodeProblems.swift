import Synchronization

/// Something that is wrong on one node, which only that node can know. The health verdict shows it.
public struct NodeProblem: Sendable, Equatable {
    /// The raw values appear in metrics and JSON.
    public enum Kind: String, Sendable, CaseIterable {
        /// Degraded: A node's disk is slow or stalled. Remedy: Check the disk and other programs that use it, or replace it. A graceful
        /// stop waits for the disk; SIGKILL is safe.
        case slowDisk = "slow_disk"
        /// Degraded: A node has run out of file descriptors or inodes. Reads and writes that need another file wait, and other nodes lead.
        /// Remedy: Raise the open file limit, or free inodes.
        case outOfFiles = "out_of_files"
        /// Unavailable: Writes have waited or been rejected for 10 s, or a core has been blocked for 30 s.
        /// Remedy: Check the disks and the network that the problem names.
        case writesStalled = "writes_stalled"
        /// Degraded: A follower has been unable to apply committed records for 10 s. Remedy: Check the node's log and its disk.
        case replicaStalled = "replica_stalled"
        /// Degraded: A transaction is still open 30 s after it should have ended, so `read_committed` consumers wait.
        /// Remedy: Fix unavailable partitions and coordinators, or run `martlet transactions abort`.
        case transactionStalled = "transaction_stalled"
        /// Degraded: A node has found damaged data on its disk. Remedy: Wait for the repair, and replace the disk if this recurs. If no
        /// copy is intact, follow the advice in the message.
        case damagedData = "damaged_data"
        /// Degraded: A node has a damaged journal or checkpoint, or its disk was rolled back. Its replicas do not vote until they have
        /// caught up. Remedy: Start all other nodes, and wait. Do not empty the node. The message says if a recovery is needed.
        case lostHistory = "lost_history"
        /// Degraded: A node of another cluster takes this cluster's nodes for its peers. One of the two was probably bootstrapped by
        /// mistake. Remedy: Decide which has your data, and restart the other's nodes with empty data directories and `--join-only`.
        case secondCluster = "second_cluster"
        /// Degraded: Objects of a partition that the node leads, the recovery point or offset files are missing from tiered storage.
        /// Remedy: Put the objects back, or see docs/operate/recovery.md.
        case archiveIncomplete = "archive_incomplete"
        /// Degraded: The controller cannot renew the recovery point, so a restore would go back further than it should. Remedy: Fix the
        /// reported cause. Every archived partition needs a leader and must finish its uploads.
        case recoveryPointStalled = "recovery_point_stalled"
        /// Degraded: A node still holds deleted records past their deadline. Remedy: Look for a full, slow or failing disk. With many
        /// active partitions, raise `limits.disk.erasure-max-ms`.
        case erasureOverdue = "erasure_overdue"
        /// Degraded: Another cluster owns the archive, so this one writes and deletes nothing there. Remedy: After a restore, move the
        /// clients and stop this cluster, or undo it with `martlet archive reclaim`. Otherwise give it a prefix of its own.
        case archiveNotOwned = "archive_not_owned"
        /// Degraded: A node's bucket and prefix do not hold the cluster's archive, so it writes and deletes nothing there. Remedy: Correct
        /// the node's `archive` setting, and restart it.
        case archiveMisplaced = "archive_misplaced"
        /// Degraded: The archive has changes that the cluster does not know, usually because it was started from a backup. It writes and
        /// deletes nothing there. Remedy: Keep the cluster's history with `martlet archive reclaim`, or restore into a new cluster.
        case archiveAhead = "archive_ahead"
        /// Degraded: A restore from tiered storage is running or was interrupted, so consumers of its topics wait. Remedy: If it was
        /// interrupted, run the same `martlet archive restore` again.
        case restoreIncomplete = "restore_incomplete"
        /// Degraded: Records wait for SeaweedMQ, which has stored no record of their partition for 120 s. Remedy: Check SeaweedMQ's broker
        /// and filer. The problem names the last error.
        case publishingStalled = "publishing_stalled"
    }

    public var kind: Kind
    /// What is wrong, in one sentence without a full stop. It does not name the node.
    public var text: String
    /// What an operator should do, in one sentence without a full stop.
    public var remedy: String

    public init(_ kind: Kind, _ text: String, remedy: String) {
        self.kind = kind
        self.text = text
        self.remedy = remedy
    }
}

/// The current problems of a node. Any thread may set, clear and read them.
public final class NodeProblems: Sendable {
    private let byKey = Mutex<[String: NodeProblem]>([:])

    public init() {}

    /// Replaces the problem that has this key. `nil` clears it.
    public func set(_ key: String, _ problem: NodeProblem?) { byKey.withLock { $0[key] = problem } }

    /// All problems, ordered by key.
    public var all: [NodeProblem] { byKey.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) }
}
