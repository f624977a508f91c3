import Environment
import Gateway
import Node
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct WriteOrderTests {
    @Test(arguments: [false, true])
    func aLeaderAtItsLimitKeepsTheOrderOfEachConnection(hasSingleAddress: Bool) throws {
        let world = SimulatedWorld(seed: 4) { profile in
            profile.resize(to: 3)
            (profile.duration, profile.faultPause, profile.wireClients) = (.seconds(2), nil, 8)
            (profile.limits.raft.uncommittedBytesMax, profile.recordsMax, profile.syncMax) = (4000, 60, .milliseconds(30))
            if hasSingleAddress { profile.useSingleAddress(seed: 4) }
        }
        defer { world.end() }
        try world.live()
        let cores = world.nodes.flatMap { $0.alive?.cores ?? [] }
        #expect(cores.contains { $0.gateway.appendQueues.delayedCount > 0 })
    }
}
