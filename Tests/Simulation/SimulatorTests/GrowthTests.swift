import TestTraits
import Testing

@testable import Simulator

struct GrowthTests {
    @Test(.slow) func clustersGrowHealAndSurviveARack() {
        var reached: Set<GrowthSimulation.Situation> = []
        for seed: UInt64 in Array(1...19) + [34] {
            do {
                reached.formUnion(try GrowthSimulation(seed: seed).run().situations)
            } catch {
                Issue.record("\(error.failure)\nmartlet simulate --growth --seeds \(seed) --trace")
            }
        }
        // The next test reaches these.
        reached.formUnion([.failureDuringIncident, .failureDuringMove, .failureAfterIncident])
        #expect(reached == Set(GrowthSimulation.Situation.allCases))
    }

    /// Only a law can fail this, so it shows that the laws catch the mutants. The seeds have a return, a trial and a cold start.
    @Test(.slow, arguments: [16, 17, 18] as [UInt64]) func healingObeysItsLaws(seed: UInt64) throws {
        _ = try GrowthSimulation(seed: seed).run()
    }

    @Test(
        .slow,
        arguments: [
            (.returnsDuringMove, true, .failureDuringIncident), (.returnsDuringMove, true, .failureDuringMove),
            (.returnsDuringMove, false, .failureAfterIncident), (.trial, true, .failureDuringIncident),
            (.coldStart, false, .failureDuringIncident),
        ] as [(HealingComparison.Incident, Bool, GrowthSimulation.Situation)])
    func healingIsNoWorseWhenASecondNodeFails(incident: HealingComparison.Incident, early: Bool, situation: GrowthSimulation.Situation) {
        let seeds = (UInt64(0)...).lazy.filter { $0 % 20 >= HealingComparison.firstSeed }.filter { seed in
            let schedule = HealingComparison(seed: seed, nodes: nil)
            guard schedule.incident == incident, schedule.failsEarly == early, let failure = schedule.secondFailure else { return false }
            // The moves begin late in the absence.
            return situation != .failureDuringMove || failure.moment > 850
        }
        let isReached = seeds.prefix(5).contains { seed in
            do {
                return try GrowthSimulation(seed: seed).run().situations.contains(situation)
            } catch {
                Issue.record("\(error)\nmartlet simulate --growth --seeds \(seed) --trace")
                return true
            }
        }
        #expect(isReached)
    }
}
