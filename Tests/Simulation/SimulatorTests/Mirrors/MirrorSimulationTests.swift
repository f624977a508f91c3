import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct MirrorSimulationTests {
    private func run(_ seed: UInt64) -> MirrorSimulation.Summary? {
        do throws(Simulation.Failed) {
            return try MirrorSimulation(seed: seed).run()
        } catch {
            Issue.record("\(error.failure)\nmartlet simulate --mirror --seeds \(seed) --trace")
            return nil
        }
    }

    @Test func everyScenarioSurvivesFaultsOnBothSidesAndOnTheLinkAtEveryStep() {
        var missing = Set(MirrorCoverage.ofMigrations)
        for seed in 0..<40 as Range<UInt64> { missing.subtract((run(seed)?.coverage ?? [:]).keys) }
        // Further cut-overs and failovers reach the situations that need luck.
        for seed in 40..<400 as Range<UInt64> where !missing.isEmpty && [1, 5].contains(seed % 10) {
            missing.subtract((run(seed)?.coverage ?? [:]).keys)
        }
        #expect(missing.isEmpty)
    }

    @Test(arguments: [5027, 5127] as [UInt64]) func aRecopyWaitsForAPartitionWithoutALeader(seed: UInt64) {
        #expect(run(seed)?.coverage[.reached(.copiedAfresh)] != nil)
    }

    @Test func aSeedAlwaysGivesTheSameTrace() {
        #expect(run(24)?.traceHash == run(24)?.traceHash)
    }
}
