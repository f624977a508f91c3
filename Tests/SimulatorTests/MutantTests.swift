import Environment
import Simulator
import Testing

/// A checker that cannot fail proves nothing: whole nodes with a known fault are caught. (`martlet simulate --mutants` runs the rest.)
@Suite struct WholeNodeMutantTests {
    @Test(
        arguments: [
            Mutant.answerBeforeSync, .conflictKept, .dedupTableForgotten, .logStartUnlogged, .segmentNotSynced, .segmentTailKept,
            .producerIDsUnlogged, .producersNotRestored, .sessionChangeForgotten, .sessionRecordsKeptBack, .fullDiskAcknowledged,
            .stalledEntriesDropped, .skipGenerationFence, .zombieCommitAccepted, .memberDedupedByClientID, .expiryForgotten,
            .deletedGroupResurrects, .offsetsNotRebuilt, .leaveUnlogged, .staticNotFenced, .expiryWhileMembers, .sessionNotRebuilt,
            .controllerUnconfirmed, .coordinatorUnconfirmed, .answerBeforeQuorum, .refusedBeginningForgotten,
            .beginningAtFormerLeaderForgotten, .newestRecordCleaned, .cleanedOffsetsMove, .undecidedRead, .abortedNotTold,
            .markerWrittenTwice, .lateTransactionalBatchTaken, .fencedProducerHeard, .outcomeForgotten, .offsetsCountEarly,
            .carriedForgotten, .outcomeOvertaken, .unarchivedDropped, .unsentCountsAsArchived, .leftoversRestored, .publishedTooEarly,
            .tombstonesGoBeforeArchive,
        ])
    func everyMutantIsCaught(mutant: Mutant) {
        // The rarest is caught by one seed in 25, and any change of the nodes changes by which.
        for seed in 1...200 as ClosedRange<UInt64> {
            var simulation = Simulation(seed: seed)
            simulation.mutant = mutant
            do throws(Simulation.Failed) {
                _ = try simulation.run()
            } catch {
                // A cluster that only hangs is no proof.
                if error.failure.kind != .liveness { return }
            }
        }
        Issue.record("\(mutant) survived 200 seeds")
    }
}
