import Environment
import TestTraits
import Testing

@testable import Simulator

/// Seeds 8, 21 and 34 of `SimulationTests` use a single-address listener too, but have neither transactions nor the consumer protocol.
@Suite(.slow) struct SingleAddressSimulationTests {
    /// Runs the seed, and returns whether it has reached the situation.
    private func run(seed: UInt64, seconds: Int, reaching isReached: (SimulatedWorld) -> Bool) throws -> Bool {
        let world = SimulatedWorld(seed: seed) { profile in
            profile.resize(to: 3)
            profile.duration = .seconds(seconds)
            profile.useSingleAddress(seed: seed)
        }
        defer { world.end() }
        try world.live()
        #expect(world.responseCount > 100)
        return isReached(world)
    }

    @Test func transactionsWorkThroughRandomNodes() throws {
        #expect(try run(seed: 4, seconds: 5) { $0.profile.traffic.transactors > 0 })
    }

    /// These seeds have the consumer protocol. Whether a partition changes its owner in a short run depends on the timing.
    @Test func theConsumerProtocolWorksThroughRandomNodes() throws {
        let isHandedOver = try [22, 30, 38, 46].contains { seed in
            try run(seed: seed, seconds: 8) { $0.coverage[.partitionHandedOver] != nil }
        }
        #expect(isHandedOver)
    }
}
