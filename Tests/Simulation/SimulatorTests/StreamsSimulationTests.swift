import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct StreamsSimulationTests {
    /// The second seed has a single-address listener.
    @Test(arguments: [UInt64(2025), 2140])
    func tasksHaveOneOwnerAndConvergeThroughFaults(seed: UInt64) throws {
        var simulation = Simulation(seed: seed)
        simulation.nodes = 3
        #expect(try simulation.run().coverage[.streamsTaskMoved] != nil, "martlet simulate --seeds \(seed) --nodes 3 --trace")
    }
}
