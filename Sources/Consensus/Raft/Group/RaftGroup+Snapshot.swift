import Environment

/// Snapshots and compaction. The host transfers the data, and the group only tracks the snapshot's mark.
extension RaftGroup {
    /// Announces that the host will replace its state with the snapshot at `mark`, which takes time and cannot be undone halfway. Until
    /// ``installSnapshot(_:)`` or ``abandonInstall()``, this member does not campaign, and the host must not apply entries.
    /// - Returns: false if this member has already applied `mark`, is not a follower, is already installing, or its term is not durable
    ///   yet. A group that the journal does not know must not have a snapshot.
    public mutating func beginInstall(_ mark: SnapshotMark) -> Bool {
        guard violation == nil, role == .follower, !isInstalling, mark.index > applied, !hardStateDirty,
            writes.durableSequence >= hardStateSequence
        else { return false }
        isInstalling = true
        return true
    }

    /// Cancels ``beginInstall(_:)``. The host's state must be unchanged.
    public mutating func abandonInstall() { isInstalling = false }

    /// Reports that the host has installed the snapshot at `mark` (see ``Ready/offer``). The next ``Ready`` journals the mark.
    /// - Returns: false if the snapshot was ignored, for example because this member has already applied `mark` or is the leader.
    public mutating func installSnapshot(_ mark: SnapshotMark) -> Bool {
        guard violation == nil, role != .leader, mark.index > applied, mark.index < .limit, mark.term < .limit else {
            offer = .missing
            isInstalling = false
            return false
        }
        isInstalling = false
        // Whether the journal matches the snapshot up to the mark. If the mark's entry was never submitted, the journal may hold
        // conflicting entries, which recovery must not find after the mark.
        let journalAgrees = log.term(at: mark.index) == mark.term && handedToJournal >= mark.index
        if log.term(at: mark.index) == mark.term {
            log.compact(to: mark.index)
            membership.compact(to: mark.index)
            handedToJournal = max(handedToJournal, mark.index)
        } else {
            if mark.index <= commit {
                violation = .committedOverwritten(at: mark.index)
                return false
            }
            // The log conflicts with the mark or ends before it. Discard all of it, including entries after the mark: no leader could ever
            // extend a suffix that conflicts with the mark.
            log.reset(to: mark.position)
            membership.reset(to: mark.configuration)
            durableIndex = min(durableIndex, mark.index.previous)
            writes.clamp(to: mark.index.previous)
            handedToJournal = mark.index
        }
        commit = max(commit, mark.index)
        applied = mark.index
        handedToApply = max(handedToApply, mark.index)
        if mark.term > term {
            // The snapshot is from a term that this member has not seen.
            becomeFollower(mark.term, leader: nil)
        }
        clearCatchUpTargetIfReached()
        installed = BoxedOptional(Ready.Installed(mark: mark, keepsSuffix: journalAgrees && (installed.value?.keepsSuffix ?? true)))
        offer = .missing
        offerIsNew = false
        if let leader { sendAfterPersist(to: leader, .appendResponse(.accepted(match: mark.index))) }
        return true
    }

    /// Reports that the snapshot in ``Ready/offer`` could not be fetched or installed. Asks the leader for a new offer.
    public mutating func reportSnapshotFailed() {
        offer = .missing
        offerIsNew = false
        if let leader, role == .follower { send(to: leader, .snapshotResponse(.failed)) }
    }

    /// Reports that the host has applied the entries through `index`. The index is capped at the last entry handed out for applying.
    public mutating func applied(through index: LogIndex) {
        applied = max(applied, min(index, handedToApply))
    }

    /// Drops the entries through `index`, but only those that are applied and durable. Members that still need them get a snapshot offer,
    /// so the host should keep some entries for followers that lag slightly.
    public mutating func compact(to index: LogIndex) {
        let through = min(index, applied, durableIndex)
        guard through > log.start.index else { return }
        log.compact(to: through)
        membership.compact(to: through)
    }
}
