import Environment
import Testing

@testable import Simulator

/// Seeds 8, 21 and 34 of `SimulationTests` use a single-address listener too, but have neither transactions nor the consumer protocol.
@Suite struct SingleAddressSimulationTests {
    @Test(arguments: [(4, 5), (22, 8)] as [(UInt64, Int)])
    func transactionsAndTheConsumerProtocolWorkThroughRandomNodes(seed: UInt64, seconds: Int) throws {
        let world = SimulatedWorld(seed: seed) { profile in
            profile.resize(to: 3)
            profile.duration = .seconds(seconds)
            profile.useSingleAddress(seed: seed)
        }
        defer { world.end() }
        try world.live()
        #expect(world.profile.traffic.transactors > 0 || world.coverage[.partitionHandedOver] != nil)
        #expect(world.responseCount > 100)
    }
}
