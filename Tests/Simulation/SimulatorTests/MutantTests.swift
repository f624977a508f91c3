import Environment
import Simulator
import Testing

/// A checker that cannot fail proves nothing: whole nodes with a known fault are caught. (`martlet simulate --mutants` runs the rest.)
///
/// Any change to the nodes changes which seeds catch a mutant, so each budget follows from the share of seeds that catch it. A mutant that
/// exceeds its budget has probably become much harder to find: improve its profile in `Simulation+Mutants.swift` before you move it to a
/// larger budget.
@Suite struct WholeNodeMutantTests {
    /// Nearly every seed catches these.
    @Test(arguments: [
        Mutant.dedupTableForgotten, .logStartUnlogged, .segmentNotSynced, .segmentTailKept, .producerIDsUnlogged, .producersNotRestored,
        .sessionChangeForgotten, .sessionRecordsKeptBack, .fullDiskAcknowledged, .skipGenerationFence, .zombieCommitAccepted,
        .memberDedupedByClientID, .expiryForgotten, .deletedGroupResurrects, .staticNotFenced, .expiryWhileMembers, .undecidedRead,
        .abortedNotTold, .markerWrittenTwice, .lateTransactionalBatchTaken, .offsetsCountEarly, .publishedTooEarly,
        .healthIgnoresNodeState, .abortIndexIgnored, .archivedAbortsForgotten, .deletionNotInHistory,
    ])
    func isCaughtWithinSixSeeds(mutant: Mutant) { expectCaught(mutant, seeds: 6) }

    /// Each of these runs the edge case that was written for it. The words show that the intended check fails.
    @Test(arguments: [
        (Mutant.returningReplicaKeepsRecords, "a read_committed consumer"), (.movedReplicaKept, "keeps a replica that has moved away"),
        (.abortAfterCommitRejected, "a correct producer"), (.staleCommitAcknowledged, "although its commit was acknowledged"),
        (.lastEpochNotRotated, "gets epoch 32767"), (.offsetsAppliedInMarkerOrder, "was written last"),
        (.openTransactionHidden, "is open, but its coordinator describes it"), (.transactionTimeoutRestarted, "after its timeout"),
        (.plainBatchInsideTransaction, "inside an open transaction"), (.producersEvictedByTimestamp, "an active producer was evicted"),
        (.tombstoneStopsCompaction, "compaction has stopped"), (.reusedSequenceAcknowledged, "of an aborted transaction"),
    ])
    func anEdgeCaseCatchesItWithinFifteenSeeds(mutant: Mutant, words: String) { expectCaught(mutant, seeds: 15, by: words) }

    @Test(arguments: [Mutant.restorePassesRecoveryPoint, .recoveryPointBeforeUpload])
    func theCheckOfRestoresCatchesItWithinFifteenSeeds(mutant: Mutant) {
        expectCaught(mutant, seeds: 15, by: "a restore to the recovery point")
    }

    /// A recovery point must fall between the markers of one commit, which is rare. The search begins at a seed in which it does.
    @Test func theCheckOfRestoresCatchesARecoveryPointWithoutHold() {
        expectCaught(.recoveryPointWithoutHold, from: 54, seeds: 150, by: "a restore to the recovery point")
    }

    /// About one seed in three catches these, or more.
    @Test(arguments: [
        Mutant.answerBeforeSync, .stalledEntriesDropped, .offsetsNotRebuilt, .leaveUnlogged, .answerBeforeQuorum, .newestRecordCleaned,
        .cleanedOffsetsMove, .fencedProducerHeard, .outcomeForgotten, .carriedForgotten, .outcomeOvertaken, .unarchivedDropped,
        .unsentCountsAsArchived, .leftoversRestored, .damagedRecordsServed, .historyNotRebuilt,
    ])
    func isCaughtWithinFifteenSeeds(mutant: Mutant) { expectCaught(mutant, seeds: 15) }

    /// One seed in four to ten catches these.
    @Test(arguments: [
        Mutant.conflictKept, .sessionNotRebuilt, .controllerUnconfirmed, .coordinatorUnconfirmed,
        .beginningAtFormerLeaderForgotten, .tombstonesGoBeforeArchive, .overtakenBatchForgotten,
    ])
    func isCaughtWithinFiftySeeds(mutant: Mutant) { expectCaught(mutant, seeds: 50) }

    private func expectCaught(_ mutant: Mutant, from first: UInt64 = 1, seeds: UInt64, by words: String? = nil) {
        for seed in first...seeds {
            var simulation = Simulation(seed: seed)
            simulation.mutant = mutant
            do throws(Simulation.Failed) {
                _ = try simulation.run()
            } catch {
                // A cluster that only hangs is no proof.
                guard error.failure.kind != .liveness else { continue }
                if let words { #expect(error.failure.description.contains(words)) }
                return print("\(mutant) is caught by seed \(seed) of \(seeds)")
            }
        }
        Issue.record("\(mutant) survived: martlet simulate --mutant \(mutant) --seeds \(first)..\(seeds)")
    }
}
