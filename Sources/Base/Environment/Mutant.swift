/// A deliberate bug that a test can enable, to prove that its checkers catch it. Production code never enables one.
///
/// The product has no switches for them. They are patches in `Tests/mutant-patches.txt`.
///
/// The names are values of `martlet simulate --mutant`. Add none for a single bug: write a scripted test, and state the invariant.
public enum Mutant: String, CaseIterable, Sendable {
    /// Raft sends a vote before it is on disk.
    case voteNotSynced
    /// A leader responds or commits before its own journal has synced.
    case answerBeforeSync
    /// Raft counts replicas for an entry of an older term (Raft §5.4.2, figure 8).
    case commitOlderTerm
    /// A torn tail of the journal is accepted as valid.
    case tornTailAccepted
    /// A member that left a Raft group and rejoins without its log votes like any other member.
    case newcomerVotes
    /// A voter votes twice in one term.
    case doubleVote
    /// An append's conflict check is skipped: a follower keeps a conflicting suffix.
    case conflictKept
    /// A leader serves a read without confirming its leadership.
    case readUnconfirmed
    /// After a producer's first batch is rejected, its later batches are stored ahead of it.
    case refusedBeginningForgotten
    /// Producer sequence state is not part of the image.
    case dedupTableForgotten
    /// Log start offset moves without an entry in the log.
    case logStartUnlogged
    /// A partition's checkpoint refers to segment bytes that were never synced.
    case segmentNotSynced
    /// The journal refers to segment bytes that were never synced.
    case bypassNotSynced
    /// Opening a segment keeps the data past the last checkpoint, although journal replay appends it again.
    case segmentTailKept
    /// Records are served from a segment file without being verified.
    case damagedRecordsServed
    /// A snapshot counts as complete once the first chunk of its records has arrived.
    case snapshotSuffixLost
    /// A follower acknowledges an installed snapshot before its data is on disk.
    case installNotSynced
    /// Entries in the journal that conflict with the checkpoint's mark are kept when the group is opened.
    case staleSuffixKept
    /// A leader has no send window, and each heartbeat repeats a probe with its entries.
    case resentWithoutBackpressure
    /// A replica requests each piece of a snapshot only when the previous one has arrived.
    case oneSnapshotPieceInFlight
    /// A coordinator responds once its decision is appended to the log, before it is committed.
    case answerBeforeQuorum
    /// Commits, syncs and heartbeats of another generation are accepted.
    case skipGenerationFence
    /// A new coordinator does not start session timers for the members that it restores from the log.
    case sessionNotRebuilt
    /// A member that joins without a member id is mistaken for another with the same client id.
    case memberDedupedByClientID
    /// A member that joins while the group leader computes the assignment is parked, and no rebalance starts.
    case lateJoinerOrphaned
    /// The removal of a member is not written to the log.
    case leaveUnlogged
    /// A static member's old client is not fenced after it was replaced.
    case staticNotFenced
    /// An offset commit from an old generation or from a non-member is accepted.
    case zombieCommitAccepted
    /// Committed offsets never expire.
    case expiryForgotten
    /// Offsets expire even if the group has members, for example during a rebalance (KAFKA-13636).
    case expiryWhileMembers
    /// A group's deletion is not logged.
    case deletedGroupResurrects
    /// A new coordinator begins without the committed offsets.
    case offsetsNotRebuilt
    /// A consumer group gives a partition to a member while another member still has to revoke it.
    case partitionGivenBeforeRevoked
    /// A consumer group's epoch starts again when its last member leaves.
    case memberEpochReused
    /// A member that has reached the target's epoch never gets the partitions that it waits for.
    case waitingMemberForgotten
    /// A commit with an old member epoch is accepted for any partition.
    case staleMemberEpochCommits
    /// The migration of a classic group to the consumer protocol forgets which partitions its members own.
    case migrationForgetsOwners
    /// An assignment that was computed for an earlier group epoch becomes the target of the current one.
    case staleAssignmentInstalled
    /// A new topic is not matched against the regular expressions of consumer groups.
    case newTopicUnmatched
    /// A group's deletion leaves no entry in its offset history.
    case deletionNotInHistory
    /// A new coordinator begins without the offset history.
    case historyNotRebuilt
    /// The controller responds to a no-op metadata operation without confirming its leadership.
    case controllerUnconfirmed
    /// A coordinator responds to a request that logs nothing without confirming its leadership.
    case coordinatorUnconfirmed
    /// Blocks of producer ids are given out without an entry in the log.
    case producerIDsUnlogged
    /// Producer state is not restored from a partition's checkpoint.
    case producersNotRestored
    /// A fetch session ignores updates to a partition's fetch offset.
    case sessionChangeForgotten
    /// An incremental fetch response omits a partition that has records but is otherwise unchanged.
    case sessionRecordsKeptBack
    /// A write that failed on a full disk is acknowledged.
    case fullDiskAcknowledged
    /// Committed entries that cannot be applied for lack of disk space count as applied.
    case stalledEntriesDropped
    /// A partition without a majority reports its local end offset, which may be stale.
    case caretakerTellsEnd
    /// A follower serves uncommitted records to consumers.
    case followerReadsAhead
    /// A `read_committed` consumer gets records of open transactions.
    case undecidedRead
    /// A `read_committed` consumer does not get the list of aborted transactions.
    case abortedNotTold
    /// A read ignores the segments' indexes of aborted transactions.
    case abortIndexIgnored
    /// An aborted transaction that continues past the end of an archived object is not listed again after it was left to the indexes.
    case archivedAbortsForgotten
    /// A partition writes a transaction marker again for each retry.
    case markerWrittenTwice
    /// A batch that arrives after its transaction has ended starts a new transaction.
    case lateTransactionalBatchTaken
    /// The transaction coordinator keeps accepting requests from a fenced producer.
    case fencedProducerHeard
    /// A retried commit gets the response that the transaction was aborted.
    case outcomeForgotten
    /// Transactional offsets take effect before their transaction commits or aborts.
    case offsetsCountEarly
    /// A new leader accepts an unknown producer at any sequence number.
    case beginningAtFormerLeaderForgotten
    /// A partition remembers only a producer's last five batches, even if a former leader has yet to respond to an earlier one.
    case overtakenBatchForgotten
    /// A leader rejects consumers whose fetch offset is past the end that it knows.
    case leaderRefusesAhead
    /// A replica removes tombstones although another replica may still have the records that they delete.
    case tombstonesGoAlone
    /// Compaction also removes the newest record of a key.
    case newestRecordCleaned
    /// Compaction shifts the offsets of batches down into the gaps before them.
    case cleanedOffsetsMove
    /// A connection keeps its initial ACLs and ignores later changes.
    case rightsKept
    /// A connection keeps its initial quotas and ignores later changes.
    case quotasKept
    /// Replicas drop records that are not in the archive yet.
    case unarchivedDropped
    /// An object whose upload failed counts as archived.
    case unsentCountsAsArchived
    /// A restore treats objects that were uploaded but never logged as part of the partition.
    case leftoversRestored
    /// A restore keeps the transactions that committed after the recovery point.
    case restorePassesRecoveryPoint
    /// Transactions go on committing while a recovery point is taken.
    case recoveryPointWithoutHold
    /// A recovery point is published before its records are in the archive.
    case recoveryPointBeforeUpload
    /// Tombstones are removed once all replicas are compacted, although the archive still has the records that they delete.
    case tombstonesGoBeforeArchive
    /// Published records count as stored while the other system has them only in memory.
    case publishedTooEarly
    /// The files of deleted partitions are not removed.
    case deletedFilesKept
    /// The health verdict treats drained and leaving nodes as active.
    case healthIgnoresNodeState
    /// A node that has started counts as in sync until a leader reports the opposite.
    case unprovenCountsAsInSync
    /// A node that was merely started becomes a voter.
    case startedNodeVotes
    /// Healing goes on after the node has returned.
    case healingNotCancelled
    /// A replica that returns after a reassignment keeps records that the other replicas have compacted away.
    case returningReplicaKeepsRecords
    /// A node keeps a replica that was reassigned while the node was down.
    case movedReplicaKept
    /// An abort gets `INVALID_TXN_STATE` while the markers of the previous commit are being written.
    case abortAfterCommitRejected
    /// A deposed transaction coordinator acknowledges a commit from its stale state.
    case staleCommitAcknowledged
    /// Fencing a producer at its last epoch does not rotate the producer id (KAFKA-20090).
    case lastEpochNotRotated
    /// Transactional offsets take effect in the order of their markers, not in the order in which they were written.
    case offsetsAppliedInMarkerOrder
    /// Participants are carried over at every feature level, so a new coordinator does not see that a transaction is open.
    case openTransactionHidden
    /// A new transaction coordinator restarts the timeout of each open transaction.
    case transactionTimeoutRestarted
    /// A non-transactional batch with the next producer epoch is accepted inside an open transaction.
    case plainBatchInsideTransaction
    /// A partition with too many producers evicts them by record timestamp.
    case producersEvictedByTimestamp
    /// Compaction fails on a tombstone whose timestamp is too far from the delete horizon.
    case tombstoneStopsCompaction
    /// A batch with the sequence numbers of an aborted transaction is acknowledged as a retry, and is not written.
    case reusedSequenceAcknowledged
    /// A batch is acknowledged when it is committed, although `min.insync.replicas` demands more copies.
    case minimumIgnored
    /// The controller lets a replica continue alone that was left out, and has not caught up.
    case staleVoterGranted
    /// A voter uses its grant to continue alone although it has reached the grant's term.
    case expiredGrantUsed
    /// A voter continues alone without knowing that the two voters are committed.
    case uncommittedPairLeft
    /// A group of two voters adds or removes one without a joint configuration.
    case pairChangedInOneStep
    /// A replica that has lost history rejoins although it may have been the lone voter.
    case loneVoterRollbackIgnored
    /// The controller grants as usual after a recovery of the metadata, which may have lost earlier grants.
    case lostGrantsIgnored
    /// The controller accepts a leader's confirmation from before a recovery of the metadata.
    case staleConfirmationAdmitted
}
