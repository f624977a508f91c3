public import Environment

/// A replica's progress in receiving a snapshot.
public enum SnapshotReception: Sendable, Equatable {
    /// Other snapshots are received first.
    case queued
    /// `position` is the next offset that it needs; 0 before the records begin.
    case receiving(position: Int64)
}

extension ReplicationCore {
    /// Nil if the group has no replica here, or the replica needs no snapshot.
    public func snapshotProgress(of group: RaftGroupID) -> SnapshotReception? {
        guard let fetch = replicas[group]?.fetch else { return nil }
        if fetch.isComing, !fetch.isActive { return .queued }
        return .receiving(position: fetch.intake?.needs?.lowerBound ?? 0)
    }
}
