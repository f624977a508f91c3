import Environment
import Synchronization
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct HangUpSimulationTests {
    @Test(arguments: [false, true]) func requestsThatOutliveTheirClientsCloseBreakNoRule(hasSingleAddress: Bool) throws {
        let world = SimulatedWorld(seed: 4) { profile in
            profile.resize(to: 3)
            profile.duration = .seconds(4)
            // Shorter than some long polls, so that clients hang up with requests in flight.
            profile.traffic.patience = .milliseconds(250)
            if hasSingleAddress { profile.useSingleAddress(seed: 4) }
        }
        defer { world.end() }
        world.network.closesInOrder.store(true, ordering: .relaxed)
        try world.live()
        let count = world.network.closesDuringRequests.load(ordering: .relaxed)
        #expect(count > 0)
    }
}
