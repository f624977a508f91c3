import TestTraits
import Testing

@testable import Simulator

struct GrowthTests {
    @Test(.slow) func clustersGrowHealAndSurviveARack() {
        var reached: Set<GrowthSimulation.Situation> = []
        for seed: UInt64 in 1...19 {
            do {
                reached.formUnion(try GrowthSimulation(seed: seed).run().situations)
            } catch {
                Issue.record("\(error.failure)\nmartlet simulate --growth --seeds \(seed) --trace")
            }
        }
        #expect(reached == Set(GrowthSimulation.Situation.allCases))
    }
}
