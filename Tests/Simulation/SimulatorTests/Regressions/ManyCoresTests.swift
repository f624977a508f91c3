import Environment
import Node
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

/// One busy partition on nodes with eight cores uses what the other cores leave.
@Suite(.slow) struct ManyCoresTests {
    @Test func aLeaderKeepsMoreEntriesThanAnEqualShareOfTheMemory() throws {
        let cluster = try ScriptedCluster(nodes: 3) {
            $0.cores = 8
            $0.limits.memory.bytesMax = 400_000
        }
        try cluster.createPartition(on: [1, 2, 3])
        cluster.kill(3)
        var most = 0
        for _ in 0..<150 {
            _ = try cluster.append(.record(bytes: 930), on: 1).get()
            most = max(most, cluster.core(1)?.replication.entryMemory.bytes ?? 0)
        }
        #expect(70_000...75_000 ~= most)
    }

    @Test func oneCoreScrubsAtTheNodesWholeRate() throws {
        let cluster = try ScriptedCluster(nodes: 1) {
            $0.cores = 8
            $0.limits.scrub.bytesPerSecond = 1 << 20
        }
        try cluster.createPartition(on: [1])
        for _ in 0..<8 { _ = try cluster.append(.record(bytes: 500_000), on: 1).get() }
        try cluster.run(for: .seconds(50))
        try cluster.run(until: "the pass begins") { cluster.core(1)?.selfRepairCounts.scrubbedBytes != 0 }
        let start = cluster.world.queue.now
        try cluster.run(until: "the pass ends") { cluster.core(1)?.selfRepairCounts.scrubPasses == 1 }
        #expect(try #require(cluster.core(1)).selfRepairCounts.scrubbedBytes >= 4_000_000)
        #expect(3...5 ~= (cluster.world.queue.now - start) / 1_000_000_000)
    }

    @Test func someSeedsHaveEachNumberOfCoresUpToEight() {
        let counts = (101...135 as ClosedRange<UInt64>).map { seed in
            var profile = Profile()
            profile.addCores(seed: seed)
            return profile.cores
        }
        #expect(Set(counts) == [1, 4, 5, 6, 7, 8])
    }
}
