/// Events that occurred in a run. A simulation whose clients do nothing proves nothing.
package enum Coverage: String, CaseIterable, Sendable {
    /// A retried batch of an idempotent producer was acknowledged.
    case retryAcknowledged
    case sequenceOutOfOrder
    case producerIDGiven
    case recordsOfFullFetch
    /// Records were read from a partition that had lost its majority.
    case recordsWithoutMajority
    case recordsOfIncrementalFetch
    /// Records were read from a follower.
    case recordsOfFollower
    case partitionLeftOutOfSession
    case sessionLost
    /// A partition was reassigned to other nodes.
    case partitionMoved
    /// A node was told to give up its leaderships or its replicas.
    case nodeDrained
    /// A node stopped applying a deleted rule (see ``RuleHistory``).
    case ruleTakenBack
    case topicMade
    case topicMadeAgain
    case topicDeleted
    case partitionsAdded
    case recordsDeleted
    /// Some records of a partition existed only in the archive.
    case recordsInArchiveAlone
    /// A compaction of archived records completed.
    case archiveCompacted
    /// Small objects in the archive were merged into one.
    case archiveMerged
    /// A replica was opened from a checkpoint with page files.
    case pagedCheckpointOpened
    /// A replica had pages of its list of archived objects only on its disk.
    case objectPagesEvicted
    /// A new cluster restored records from the archive of a lost cluster.
    case recordsRestored
    /// A new cluster dropped transactions that had committed after the recovery point.
    case restoreCut
    /// Committed offsets were copied to the archive.
    case offsetsCopied
    /// Records were published to another system.
    case recordsPublished
    /// Compaction removed records whose keys had newer values.
    case recordsCompacted
    case transactionCommitted
    case transactionAborted
    /// A transaction coordinator completed a transaction as its client had requested.
    case transactionCoordinated
    /// A transaction coordinator aborted a transaction that timed out.
    case transactionTimedOut
    /// A transaction committed a group's offsets together with the output records (consume-transform-produce).
    case transformationCommitted
    /// A consume-transform-produce client was fenced by its successor.
    case transformerFenced
    /// A `read_committed` consumer received a list of aborted transactions.
    case abortedRecordsSkipped
    /// A batch arrived after the end of its transaction, with the same producer epoch.
    case lateBatchRefused
    /// A producer aborted an empty transaction right after a commit.
    case abortAfterCommit
    /// An EndTxn waited at a paused coordinator that another had replaced.
    case deposedCoordinatorAsked
    /// A producer got a new id because its epochs were exhausted.
    case producerIDRotated
    /// Two coordinators described the same open transaction.
    case transactionOutlivedCoordinator
    /// Overlapping transactions committed offsets for the same group and partition.
    case offsetsRaced
    /// A compacted partition was reassigned back to a node that still had its old replica.
    case replicaReturned
    /// A non-transactional batch was sent inside an open transaction.
    case plainBatchRejected
    /// An active producer's retry was deduplicated in a partition that had evicted other producers.
    case producerOutlivedEviction
    case batchTooLarge
    case recordsRefusedByFullDisk
    case journalStoppedByFullDisk
    /// A node lost its power or was killed while committed batches waited in memory for their write.
    case crashedWithDelayedWrites
    /// The same for a disk that filled up.
    case filledWithDelayedWrites
    /// A node got no descriptor for a file, and reported it.
    case descriptorsExhausted
    /// A node got no inode for a file, and reported it.
    case inodesExhausted
    /// A follower left the in-sync replicas, because its connection carried no records.
    case stuckFollowerReported
    case metadataCaughtUpBySnapshot
    case shardCaughtUpBySnapshot
    case partitionCaughtUpBySnapshot
    /// A node restarted with an empty disk, to be rebuilt from the other nodes.
    case diskLost
    /// A node started from an earlier snapshot of its disk.
    case diskRolledBack
    /// Synced bytes of a journal were flipped, truncated or deleted.
    case journalDamaged
    /// A node started with a damaged checkpoint of the metadata or of a coordinator shard.
    case checkpointDamaged
    /// A Raft group continued after an unclean election.
    case recoveredUncleanly
    /// A node stopped because its disk is from before a recovery.
    case retiredDiskRejected
    /// Every node was upgraded, and the cluster raised its feature level.
    case featureLevelRaised
    case generationJoined
    case assignmentGiven
    /// A generation survived a change of coordinator.
    case generationOutlivedCoordinator
    /// A member rejoined after it had lost its coordinator, and kept its generation.
    case followerResumed
    /// The same for a group leader.
    case leaderResumed
    /// DescribeGroups matched what the group's members knew.
    case groupDescribed
    /// Offsets outlived their short retention because the group had members.
    case offsetKept
    /// A file of a partition was damaged on a running node.
    case fileDamaged
    case segmentRepaired
    /// A read of a file failed with an input/output error.
    case readFailed
    case memberLeft
    /// LeaveGroup reached a node that is not, or no longer, the coordinator, and that node forwarded it.
    case memberLeftThroughAnother
    /// A member died or was about to leave.
    case memberWentAway
    case memberCommitted
    /// An offset commit from a former member was rejected.
    case commitFenced
    case offsetCommitted
    case offsetsFetched
    case offsetExpired
    /// A recreated topic did not inherit the offset of its predecessor.
    case offsetEndedWithTopic
    /// All members of the consumer groups lost their connections for longer than the grace period.
    case balancerRestarted
    /// An offset history with samples and several events was checked.
    case offsetHistoryRead
    case groupDeleted
    /// A member of the consumer protocol got a partition that another member had revoked.
    case partitionHandedOver
    /// The coordinator held a ConsumerGroupHeartbeat open, and then returned a new assignment.
    case heldHeartbeatAssigned
    /// A response with a changed assignment was lost, and the member kept its place.
    case assignmentResponseLost
    /// A member of the consumer protocol kept its place through a change of coordinator.
    case memberOutlivedCoordinator
    /// A member that had stalled lost its partitions.
    case stalledMemberRemoved
    /// A static member of the consumer protocol took over from its predecessor.
    case staticMemberReturned
    /// A member got a partition of a topic that only its regular expression matches.
    case matchedTopicAssigned
    /// `__consumer_offsets` had the offsets of the coordinators, and these had some.
    case offsetsTopicCompared
    /// A schema was registered while faults were injected.
    case schemaRegistered
    /// A request to the schema registry got a retriable error, or no response.
    case registryRequestFailed
    /// A commit with an old member epoch was rejected.
    case staleEpochRejected
    /// A classic member stayed while its group became a consumer group.
    case groupUpgraded
    /// A classic member stayed while its consumer group became a classic group.
    case groupDowngraded
    /// A share group got a released record again after its back-off.
    case retryAwaited
    /// With order per key, a record followed one that was delivered more than once.
    case keyWaitedForRetry
    /// A share group stored the backlog of a key by key.
    case backlogStored
    /// With order per key, a record followed one of its key that was redriven.
    case keyOrderAfterRedrive
    /// With order per key, a record followed one of its key that a reset had made unfinished again.
    case keyOrderAfterReset
    case deadLetterWritten
    /// Two leaders delivered the same record to a share group.
    case redeliveredByNewLeader
    /// A worker acknowledged a record whose lock it had lost.
    case lateAcknowledgementRejected
    /// Two members of a streams group committed for the same task, one after the other.
    case streamsTaskMoved
    /// Quiet clients went through a lasting fault of the network (``NetworkDrill``).
    case networkDrilled
    /// A node started with entries that had bypassed its journal.
    case bypassRecovered
    /// One of two replicas acknowledged a record without the other.
    case acknowledgedByLoneVoter
    /// A partition with a grant had both replicas as voters again, with all records.
    case leftOutReplicaReturned
    /// A record was acknowledged by all of three replicas, as its topic demands.
    case acknowledgedAboveMajority
}
