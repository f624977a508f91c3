import Raft
import TestTraits
import Testing

/// Some bugs show only when several unlikely things meet. These profiles make them likely, as `scripts/mutants` proves.
@Suite(.slow) struct HarshSimulationTests {
    @Test func slowSyncsAndQuickRestartsBreakNoLaw() {
        run { profile in
            profile.crash = 0.03
            profile.syncMax = 60
            profile.delayMax = 10
            profile.downMax = 3
            profile.propose = 0.02
            profile.loss = 0.05
        }
    }

    @Test func singleEntriesOnALossyNetworkBreakNoLaw() {
        run { profile in
            profile.syncMax = 1
            profile.delayMax = 2
            profile.downMax = 40
            profile.propose = 0.1
            profile.loss = 0.5
            profile.duplication = 0.2
            profile.crash = 0.001
            profile.partition = 0.01
            profile.transfer = 0.1
            profile.limits.appendBytesMax = 1
            profile.limits.inFlightAppendsMax = 1
        }
    }

    /// Members leave, forget everything, return and restart while they catch up. No log is compacted.
    @Test func returningMembersThatRestartBreakNoLaw() {
        run { profile in
            profile.voters = 1
            profile.membership = 0.05
            profile.crash = 0.004
            profile.downMax = 5
            profile.syncMax = 1
            profile.delayMax = 2
            profile.loss = 0
            profile.partition = 0
            profile.propose = 0.3
            profile.limits.appendBytesMax = 1
            profile.limits.inFlightAppendsMax = 1
        }
    }

    private func run(_ adjust: (inout Profile) -> Void) {
        for seed in SimulationTests.seeds(default: 1...30) {
            do {
                var cluster = try Cluster(seed: seed) { profile in
                    profile.nodes = 3
                    profile.voters = 3
                    profile.membership = 0
                    profile.compact = 0
                    profile.quiesce = 0
                    profile.limits.electionTicks = 3
                    adjust(&profile)
                }
                try cluster.run(steps: 1200)
            } catch {
                Issue.record("seed \(seed): \(error)\nto repeat: MARTLET_SEEDS=\(seed)..\(seed) swift test --filter HarshSimulationTests")
                return
            }
        }
    }
}
