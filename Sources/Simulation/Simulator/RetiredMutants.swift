package import Environment

/// Names that a release accepted in `martlet simulate --mutant`, and whose switches no longer exist.
package enum RetiredMutants {
    /// The test suite that builds the situation of the mutant's bug; nil if no mutant of that name was retired.
    package static func suite(replacing name: String) -> String? { namesBySuite.first { $0.value.contains(name) }?.key }

    /// Whether the bug exists only as a patch, in the build of `scripts/mutants`.
    package static func needsPatch(_ mutant: Mutant) -> Bool { !switches.contains(mutant) }

    /// The simulator's own reader puts this bug back, so that every build can show a failure.
    private static let switches: Set<Mutant> = [.undecidedRead]

    private static let namesBySuite: [String: [String]] = [
        "ArchiveBackupTests": ["archiveMarkIgnored", "newerManifestOverwritten"],
        "ArchiveKeepingTests": ["inheritedObjectsDeletedAtOnce", "replacedObjectsDeletedAtOnce"],
        "ArchiveOwnerTests": [
            "formerOwnerKeepsWriting", "ownerNotConfirmedBeforeDeleting", "deletedBeforeManifest", "obsoleteObjectsOnlyListed",
            "lostManifestPageKept",
        ],
        "ArchiveUploadTests": ["archiveDelayRestarted"],
        "CatchUpTests": ["snapshotOutrun", "takeoverHidesLaggingReplicas"],
        "CheckpointNameTests": ["checkpointNameNotSynced"],
        "ClusterRegressionTests": [
            "reassignedReplicaNotOpened", "replicaDeletedDuringReassignment", "formerCoordinatorsTrackedEarly", "staleACLsServed",
            "transactionsRejectedAtBootstrap",
        ],
        "DamagedReplicaTests": ["repairRevivesRecords"],
        "ErasureTests": ["erasedJournalFileRecycled"],
        "LeaseTests": ["leaseHeldAgainstLeader"],
        "PartitionRegressionTests": ["epochEntryNotCounted", "emptyPartitionAcceptsAnySequence", "markerEndsNextTransaction"],
        "RecoveryPointTests": ["compactionPassesRecoveryPoint"],
        "SimulatorRegressionTests": ["disconnectLostWhilePaused", "deletedPartitionChecked", "deletedArchiveChecked"],
        "SingleAddressTests": ["forwardedBatchOvertakes", "forwardedBatchRepeated", "forwardedPrincipalLost", "forwardedAfterPause"],
        "SleepTests": ["learnerNeverAsksForLeader"],
        "SlowDiskTests": ["slowDiskKeepsLeadership", "slowDiskDelaysElection"],
        "SnapshotHeadsTests": ["fetchedHeadEvicted"],
        "SnapshotTests": ["staleHeadRequestedAgain", "snapshotsFetchedByGroupID", "lostSnapshotRecordsAwaited"],
        "TransactionInDoubtTests": ["transactionStaysInDoubt"],
    ]
}
