import Simulator
import Testing

struct FoundingSimulationTests {
    private static let seeds: Range<UInt64> = 0..<300

    @Test func noSecondClusterAcknowledgesWrites() {
        var reached: Set<FoundingSimulation.Situation> = []
        for seed in Self.seeds {
            var simulation = FoundingSimulation(seed: seed)
            #expect(throws: Never.self, "FoundingSimulation(seed: \(seed))") { reached.formUnion(try simulation.run()) }
        }
        #expect(reached == Set(FoundingSimulation.Situation.allCases))
    }

    @Test func nodesThatBootstrapByThemselvesBreakTheLaw() {
        let failures = Self.seeds.compactMap { seed -> SimulationFailure? in
            var simulation = FoundingSimulation(seed: seed, joinsOnly: false)
            do throws(SimulationFailure) {
                _ = try simulation.run()
                return nil
            } catch {
                return error
            }
        }
        #expect(!failures.isEmpty && failures.allSatisfy { $0.kind == .safety })
    }
}
