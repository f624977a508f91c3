import TestTraits
import Testing

@testable import Simulator

/// Thousands of worlds run one after another in one process.
@Suite struct WorldMemoryTests {
    @Test(.slow, arguments: 1...4 as ClosedRange<UInt64>)
    func noWorldOutlivesItsEndAndNoDiskKeepsItsFiles(seed: UInt64) throws {
        weak var gone: SimulatedWorld?
        var lives: [SimulatedNode.EndedIncarnation] = []
        do {
            let world = SimulatedWorld(seed: seed)
            try world.live()
            gone = world
            lives = world.nodes.flatMap(\.lives)
            world.end()
        }
        #expect(gone == nil)
        #expect(!lives.isEmpty && lives.allSatisfy { ($0.environment?.simulatedDisk.usedBytes ?? 0) == 0 })
    }
}
