import Environment
import Foundation
import Simulator
import TestTraits
import Testing

/// A checker that cannot fail proves nothing: whole nodes with a known fault are caught. `martlet simulate --mutants` and
/// `scripts/mutants` run the rest.
///
/// Any change to the nodes changes which seeds catch a mutant, so each budget follows from the share of seeds that catch it. A mutant that
/// exceeds its budget has probably become much harder to find: improve its profile in `Simulation+Mutants.swift` before you move it to a
/// larger budget.
@Suite(.slow) struct WholeNodeMutantTests {
    /// Nearly every seed catches these.
    @Test(arguments: [Mutant.dedupTableForgotten, .producersNotRestored, .undecidedRead, .lateTransactionalBatchTaken])
    func isCaughtWithinSixSeeds(mutant: Mutant) { expectCaught(mutant, seeds: 6) }

    /// Each of these runs the edge case that was written for it. The words show that the intended check fails.
    @Test(arguments: [
        (Mutant.openTransactionHidden, "is open, but its coordinator describes it"),
        (.plainBatchInsideTransaction, "inside an open transaction"), (.producersEvictedByTimestamp, "an active producer was evicted"),
        (.reusedSequenceAcknowledged, "of an aborted transaction"),
    ])
    func anEdgeCaseCatchesItWithinFifteenSeeds(mutant: Mutant, words: String) { expectCaught(mutant, seeds: 15, by: words) }

    /// About one seed in three catches these, or more.
    @Test(arguments: [Mutant.answerBeforeSync, .stalledEntriesDropped, .answerBeforeQuorum, .outcomeOvertaken])
    func isCaughtWithinFifteenSeeds(mutant: Mutant) { expectCaught(mutant, seeds: 15) }

    /// One seed in four to ten catches these.
    @Test(arguments: [Mutant.conflictKept, .coordinatorUnconfirmed, .beginningAtFormerLeaderForgotten, .overtakenBatchForgotten])
    func isCaughtWithinFiftySeeds(mutant: Mutant) { expectCaught(mutant, seeds: 50) }

    @Test func eachMutantWithoutASwitchHasAPatch() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../mutant-patches.txt")
        let patched = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n").filter { $0.hasPrefix("mutant ") }
        let expected = Mutant.allCases.filter(RetiredMutants.needsPatch).map { "mutant \($0)" }
        #expect(patched.sorted() == expected.sorted())
    }

    private func expectCaught(_ mutant: Mutant, seeds: UInt64, by words: String? = nil) {
        for seed in 1...seeds {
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
        Issue.record("\(mutant) survived: martlet simulate --mutant \(mutant) --seeds 1..\(seeds)")
    }
}
