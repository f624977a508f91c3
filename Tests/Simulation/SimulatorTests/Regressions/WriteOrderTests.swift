import Environment
import Gateway
import Node
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct WriteOrderTests {
    @Test(arguments: [false, true])
    func aLeaderAtItsLimitKeepsTheOrderOfEachConnection(hasSingleAddress: Bool) throws {
        // Every run checks the order, but not every seed reaches the limit.
        let isReached = try (UInt64(4)...20).contains { try reachesLimit(seed: $0, hasSingleAddress: hasSingleAddress) }
        #expect(isReached)
    }

    private func reachesLimit(seed: UInt64, hasSingleAddress: Bool) throws -> Bool {
        let world = SimulatedWorld(seed: seed) { profile in
            profile.startsRecent = true
            profile.resize(to: 3)
            (profile.duration, profile.faultPause, profile.wireClients) = (.seconds(2), nil, 8)
            (profile.limits.raft.uncommittedBytesMax, profile.recordsMax, profile.syncMax) = (4000, 60, .milliseconds(30))
            if hasSingleAddress { profile.useSingleAddress(seed: seed) }
        }
        defer { world.end() }
        try world.live()
        let cores = world.nodes.flatMap { $0.alive?.cores ?? [] }
        return cores.contains { $0.gateway.appendQueues.delayedCount > 0 }
    }
}
