import Environment
import Raft

/// Lets a follower with a full disk skip ahead to a snapshot that is smaller than its own state.
///
/// Such a follower accepts no entries, so it never receives the ones that would let it delete records, for example because they have been
/// archived. It therefore fetches the head of a snapshot without an offer. If that snapshot frees space, its records may use the reserve.
package struct SpaceFreeingSnapshot {
    private let replica: Replica

    package init(for replica: Replica) { self.replica = replica }

    /// Fetches the leader's latest head, if the replica is stuck. Call it periodically while the disk is nearly full.
    package func request() {
        let core = replica.core
        guard replica.raft.role == .follower, let leader = replica.leader,
            !core.hasSpace(for: core.limits.snapshots.pieceBytesMax) || isDropping
        else { return }
        if replica.fetch == nil, isDropping { core.beginFetch(SnapshotFetch(), for: replica) }
        replica.fetch?.seeksSpace = true
        guard var fetch = replica.fetch, fetch.isComing, !fetch.isActive, !fetch.isSaving else { return }
        if case .records(let intake) = fetch.phase, !mayUseReserve {
            fetch.previous = intake
            fetch.phase = .head(nil)
            fetch.wanted = max(fetch.wanted, intake.mark.index.next)
        }
        fetch.source = leader
        fetch.wanted = max(fetch.wanted, replica.raft.applied.next)
        replica.fetch = fetch
        core.wantsFetchRound = true
    }

    private var isDropping: Bool { replica.droppedThrough > replica.raft.applied }

    /// Whether the fetch may send its next request although the disk is full. A head is only kept in memory.
    var mayUseReserve: Bool {
        guard let fetch = replica.fetch, fetch.seeksSpace else { return false }
        guard case .records(let intake) = fetch.phase else { return true }
        return intake.bytesToFreeSpace.map(replica.core.hasSpaceForSmall) ?? false
    }
}
