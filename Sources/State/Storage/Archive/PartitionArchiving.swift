package import ArchiveFormat

/// What a partition needs from tiered storage. TieredStorage's `PartitionArchiver` implements it.
///
/// An instance lasts until the replica's role changes. A leader that has archived objects always has one.
package protocol PartitionArchiving: AnyObject {
    var report: ArchiveReport { get }
    /// The manifest in the store covers all records below this offset; nil until this leader has written or checked it.
    var manifestEnd: Int64? { get }
    /// Whether the store may still have objects to delete, even if the topic has disabled tiered storage.
    var mayHaveLeftovers: Bool { get }

    /// Whether the replicas may delete their copies of archived records.
    /// - Parameter isPressed: the disk is nearly full.
    func permitsLocalDeletion(isPressed: Bool) -> Bool

    /// May be called during replay, so it must not propose anything.
    func handle(_ event: ArchiveEvent)
}

/// What a partition reports to its leader's archiver.
package enum ArchiveEvent {
    /// The replica has become the leader of a partition that already uses tiered storage.
    case leadershipBegan
    /// Retention or DeleteRecords has removed these objects from the replicated list.
    case objectsDeleted([ArchivedName])
    case objectsReplaced([ArchivedName], by: ArchivedSegment)
    /// The topic has disabled tiered storage, which has removed these last objects from the list.
    case archiveLeft([ArchivedName])
    /// A download has not found this object.
    case readMissed(ArchivedName)
    case compactionDisabled
}
