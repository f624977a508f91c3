/// A known fault that a test can switch on, to show that its checkers would catch it. Production code never sets one.
public enum Mutant: String, CaseIterable, Sendable {
    /// Raft sends a vote before it is on disk.
    case voteNotSynced
    /// A leader answers or commits before its own journal has synced.
    case answerBeforeSync
    /// Raft counts replicas for an entry of an older term (Raft §5.4.2, figure 8).
    case commitOlderTerm
    /// A torn tail of the journal is taken as valid.
    case tornTailAccepted
    /// A member that left a group, and comes again without its log, votes as any other.
    case newcomerVotes
    /// Two votes in one term.
    case doubleVote
    /// An append's conflict check is skipped: a follower keeps a conflicting suffix.
    case conflictKept
    /// A read is answered without asking whether the leader still leads.
    case readUnconfirmed
    /// What follows the refused first batch of a producer is stored before it.
    case refusedBeginningForgotten
    /// Producer sequence state is not part of the image.
    case dedupTableForgotten
    /// Log start offset moves without an entry in the log.
    case logStartUnlogged
    /// A partition's checkpoint names bytes of its segments that were never synced.
    case segmentNotSynced
    /// What a segment has beyond the last checkpoint is kept when it is opened, though the journal brings it again.
    case segmentTailKept
    /// Records are served from a segment file without being verified.
    case damagedRecordsServed
    /// A repair accepts records from a replica that is less compacted, which brings back values that were replaced.
    case repairRevivesRecords
    /// A snapshot is taken as whole when the first piece of its records has come.
    case snapshotSuffixLost
    /// An installed snapshot is answered before its data are on disk.
    case installNotSynced
    /// Entries in the journal that conflict with the checkpoint's mark are kept when the group is opened.
    case staleSuffixKept
    /// A coordinator answers when its decision is in the log, not when it is committed.
    case answerBeforeQuorum
    /// Commits, syncs and heartbeats of another generation are accepted.
    case skipGenerationFence
    /// A new coordinator does not watch the sessions of members that it has from the log.
    case sessionNotRebuilt
    /// A member that joins without an id is taken for another of the same client id.
    case memberDedupedByClientID
    /// Who joins while the leader assigns is parked, and no rebalance begins.
    case lateJoinerOrphaned
    /// Members that go are not removed in the log.
    case leaveUnlogged
    /// A static member's old client goes on being heard after it was replaced.
    case staticNotFenced
    /// A commit of an old generation, or of one who is no member, is accepted.
    case zombieCommitAccepted
    /// Committed offsets never expire.
    case expiryForgotten
    /// Offsets expire whether or not the group has members, as while it rebalances (KAFKA-13636).
    case expiryWhileMembers
    /// A group's deletion is not logged.
    case deletedGroupResurrects
    /// A new coordinator begins without the committed offsets.
    case offsetsNotRebuilt
    /// An operation on the metadata that changes nothing is answered without asking whether this node still leads.
    case controllerUnconfirmed
    /// A coordinator answers what logs nothing without asking whether it still leads.
    case coordinatorUnconfirmed
    /// Blocks of producer ids are given out without an entry in the log.
    case producerIDsUnlogged
    /// Producer state is not taken from a partition's checkpoint.
    case producersNotRestored
    /// A fetch session keeps to what a partition was first asked from.
    case sessionChangeForgotten
    /// A fetch session does not name a partition whose records are no news to it.
    case sessionRecordsKeptBack
    /// What a full disk refuses is acknowledged.
    case fullDiskAcknowledged
    /// Committed entries that find no space are taken as applied.
    case stalledEntriesDropped
    /// A partition without a majority tells its end as it knows it.
    case caretakerTellsEnd
    /// A replica that follows gives its readers what has come, committed or not.
    case followerReadsAhead
    /// Who reads committed records gets those of transactions without an outcome, too.
    case undecidedRead
    /// Who reads committed records is not told which transactions were aborted.
    case abortedNotTold
    /// A read ignores the segments' indexes of aborted transactions.
    case abortIndexIgnored
    /// An aborted transaction that continues past the end of an archived object is not listed again after it was left to the indexes.
    case archivedAbortsForgotten
    /// A partition writes the outcome of a transaction each time it is told.
    case markerWrittenTwice
    /// A batch that comes after its transaction has ended begins another.
    case lateTransactionalBatchTaken
    /// The coordinator of a transactional id goes on hearing who was replaced.
    case fencedProducerHeard
    /// Who is told of a commit again hears that the transaction was aborted.
    case outcomeForgotten
    /// Offsets of a transaction count before it has an outcome.
    case offsetsCountEarly
    /// A new leader takes a producer that it does not know at any sequence.
    case beginningAtFormerLeaderForgotten
    /// Who takes part in a transaction without a record of it hears no outcome.
    case carriedForgotten
    /// Records of a transaction are written before the outcome of the last.
    case outcomeOvertaken
    /// A leader refuses readers who know of more than it does.
    case leaderRefusesAhead
    /// A replica removes tombstones though another may still have what they delete.
    case tombstonesGoAlone
    /// Compaction takes the newest record of a key, too.
    case newestRecordCleaned
    /// Batches move up into the holes that compaction made before them.
    case cleanedOffsetsMove
    /// A connection keeps the rights that it began with.
    case rightsKept
    /// The same of its quotas.
    case quotasKept
    /// Replicas drop records that are not in the archive yet.
    case unarchivedDropped
    /// An object that the store has not taken counts as archived.
    case unsentCountsAsArchived
    /// A new cluster takes objects that were sent and never logged for a part of the partition.
    case leftoversRestored
    /// Tombstones go when all replicas are compacted, though the archive still has what they delete.
    case tombstonesGoBeforeArchive
    /// What another system has in its memory counts as stored there.
    case publishedTooEarly
    /// The files of deleted partitions stay.
    case deletedFilesKept
    /// The health verdict treats drained and leaving nodes as active.
    case healthIgnoresNodeState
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
    /// A Raft group stays without a leader for too long after a node's disk has begun to hang.
    case slowDiskDelaysElection

    // Bugs that the simulator once found. Each has a scripted regression test that runs with and without it.

    /// A learner that missed its leader's last heartbeat before the group went to sleep never asks for the leader.
    case learnerNeverAsksForLeader
    /// A snapshot head that a follower is still fetching is evicted for another one.
    case fetchedHeadEvicted
    /// A follower requests the same snapshot head again although its records were deleted.
    case staleHeadRequestedAgain
    /// Snapshots are fetched in the order of their Raft groups' ids, not in the order of their waiting.
    case snapshotsFetchedByGroupID
    /// A follower keeps requesting snapshot records that its source has lost.
    case lostSnapshotRecordsAwaited
    /// A starting node truncates the journal up to a checkpoint whose directory entry may not be durable.
    case checkpointNameNotSynced
    /// A leader's first entry is applied, but reported as pending when the batches after it find no disk space.
    case epochEntryNotCounted
    /// A new leader of an empty partition accepts an unknown producer at any sequence number.
    case emptyPartitionAcceptsAnySequence
    /// A restarted node does not open a replica that is being reassigned to other nodes.
    case reassignedReplicaNotOpened
    /// A node deletes its replica before the partition's reassignment is complete.
    case replicaDeletedDuringReassignment
    /// The metadata image tracks former coordinators at feature levels whose checkpoints do not store them.
    case formerCoordinatorsTrackedEarly
    /// A restarted node accepts clients before it has the current ACLs.
    case staleACLsServed
    /// Transactional clients get a fatal error while a bootstrapping cluster waits for a node to register.
    case transactionsRejectedAtBootstrap
    /// The marker of a transaction without records in a partition ends the producer's next transaction there.
    case markerEndsNextTransaction
    /// A new transaction coordinator keeps a transaction in doubt although it has just allowed a write to it.
    case transactionStaysInDoubt
    /// A node whose disk hangs keeps its leaderships.
    case slowDiskKeepsLeadership
    /// The journal recycles the files that an erasure has emptied, with the deleted records still in them.
    case erasedJournalFileRecycled
    /// In the simulator: a paused node never learns that a client has disconnected.
    case disconnectLostWhilePaused
    /// In the simulator: the checkers compare replicas of deleted partitions.
    case deletedPartitionChecked
    /// In the simulator: the final check reads archived records that the leader has already deleted.
    case deletedArchiveChecked
}
