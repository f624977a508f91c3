/// What a run has seen happen: a simulation whose clients do nothing proves nothing.
public enum Coverage: String, CaseIterable, Sendable {
    /// A batch of an idempotent producer was acknowledged when it was sent again.
    case retryAcknowledged
    case sequenceOutOfOrder
    case producerIDGiven
    case recordsOfFullFetch
    /// Records were read of a partition that had lost its majority.
    case recordsWithoutMajority
    case recordsOfIncrementalFetch
    /// Records were read from a replica that follows.
    case recordsOfFollower
    case partitionLeftOutOfSession
    case sessionLost
    /// A partition was sent to other nodes.
    case partitionMoved
    /// A node was to lead nothing, or to have nothing.
    case nodeDrained
    /// A node heard that a rule was gone.
    case ruleTakenBack
    case topicMade
    case topicMadeAgain
    case topicDeleted
    case partitionsAdded
    case recordsDeleted
    /// Records of a partition stood in the archive alone.
    case recordsInArchiveAlone
    /// A compaction of what the archive has came to its end.
    case archiveCompacted
    /// A new cluster got records from the archive of a lost one.
    case recordsRestored
    /// Committed offsets stood in the archive.
    case offsetsCopied
    /// Records went to another system, too.
    case recordsPublished
    /// Records were gone since their keys had newer ones.
    case recordsCompacted
    case transactionCommitted
    case transactionAborted
    /// A coordinator had the partitions write what its client had asked for.
    case transactionCoordinated
    /// One aborted what took too long.
    case transactionTimedOut
    /// A group was moved on together with the records that followed from it.
    case transformationCommitted
    /// Who had done so heard that another had taken over.
    case transformerFenced
    /// A reader of committed records was told of aborted transactions.
    case abortedRecordsSkipped
    /// A batch came after the end of its transaction, under the same epoch.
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
    case metadataCaughtUpBySnapshot
    case shardCaughtUpBySnapshot
    case partitionCaughtUpBySnapshot
    /// A node came back with an empty disk, and was made anew from the others.
    case diskLost
    /// Every node was upgraded, and the cluster uses what only the new release knows.
    case featureLevelRaised
    case generationJoined
    case assignmentGiven
    /// A generation went on under another coordinator.
    case generationOutlivedCoordinator
    /// A group was described as its members knew it.
    case groupDescribed
    /// Offsets that were to be kept for a moment were there later, since the group had members.
    case offsetKept
    /// A file of a partition was damaged on a running node.
    case fileDamaged
    case segmentRepaired
    case memberLeft
    /// The node that was told does not coordinate the group (any more), and passed it on.
    case memberLeftThroughAnother
    /// It died, or was about to leave.
    case memberWentAway
    case memberCommitted
    /// A commit of a member that is none any more was refused.
    case commitFenced
    case offsetCommitted
    case offsetsFetched
    case offsetExpired
    case groupDeleted
}
