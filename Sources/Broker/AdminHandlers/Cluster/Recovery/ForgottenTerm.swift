import ClusterMetadata
import Environment
import Raft
import Replication

/// Bounds the last term of a partition that has no replica left, when every node has restarted since and has forgotten its leaders.
///
/// The clock is no such bound soon after a recovery or a restore. The metadata shows both: a topic keeps the first epoch of its restore,
/// and each earlier loss of a disk may have caused a recovery.
enum ForgottenTerm {
    /// More than a recovery and the elections that follow it add to the term.
    private static let termsPerRecovery: UInt64 = 100

    static func bound(of group: RaftGroupID, in topic: TopicRecord, _ image: MetadataImage, at time: WallTime) -> Term {
        let restored: Int32 = ArchiveOrigin(TopicConfigs.archiveOrigin.value(in: topic.configs))?.epoch ?? 0
        let base: UInt64 = max(Term(afterLossAt: time).rawValue, UInt64(clamping: restored))
        let replacements: [DirectoryRecord] = image.directories.values.flatMap { $0.dropFirst() }
        let lostDisks: Int = replacements.count { $0.since > group }
        // The last of them is the loss that is being recovered.
        return Term(base + UInt64(clamping: lostDisks - 1) * termsPerRecovery)
    }
}
