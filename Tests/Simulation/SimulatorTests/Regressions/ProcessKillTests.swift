import Environment
import Node
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// A process that is killed in the middle of a change to its disk starts again, and needs no help from a third node.
@Suite(.slow) struct ProcessKillTests {
    /// The changes of a flush are its write, its seal, the sync and the durable mark.
    @Test(arguments: 0..<4) func twoNodesAcceptWritesAfterAllWereKilledDuringAFlush(changes: Int) throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.limits.journal.growthBytes = 0 }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(until: "the nodes witness each other") {
            cluster.nodeIDs.allSatisfy { cluster.node($0)?.history.ledger.saved.isWitnessed ?? false }
        }
        let acknowledged = try cluster.append(.record(), on: 1).get()
        try cluster.run(until: "the followers have applied the record") {
            [2, 3].allSatisfy { cluster.replica(on: $0)?.highWatermark == acknowledged + 1 }
        }
        let disks = cluster.world.nodes.map(\.disk)
        for disk in disks[1...] { disk.faults.changesUntilKill = changes }
        _ = try cluster.beginAppend(.record(bytes: 5000), on: 1)
        try cluster.run(until: "the followers are killed") { cluster.node(2) == nil && cluster.node(3) == nil }
        try #require(disks[1...].allSatisfy { $0.killedAt?.hasPrefix("journal") == true })
        cluster.kill(1)

        for id in [2, 3] { cluster.start(id) }
        for node in cluster.world.nodes { try ProcessKills.check(node) }
        try cluster.run(until: "the two nodes elect a leader") { cluster.leader(among: [2, 3]) != nil }
        #expect(try cluster.append(.record(), on: try #require(cluster.leader(among: [2, 3]))).get() > acknowledged)
    }

    /// Each process gets a little further with its start, with the snapshots that it needs, and with a checkpoint.
    @Test func aNodeThatIsKilledAgainAndAgainNeverEntersQuarantine() throws {
        let cluster = try ScriptedCluster(nodes: 3) { profile in
            profile.limits.raft.appliedEntriesKept = 0
            profile.limits.journal.segmentBytes = 2000
            profile.backgroundMax = .milliseconds(1)
        }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(until: "node 3 has witnesses") { cluster.node(3)?.history.ledger.saved.isWitnessed ?? false }
        cluster.kill(3)
        try cluster.run(for: .seconds(1))
        let victim = cluster.world.nodes[2]
        var paths: [String] = []
        for changes in 0..<48 {
            let offset = try cluster.append(.record(), on: 1).get()
            let disk = victim.disk
            disk.faults.changesUntilKill = changes
            cluster.start(3)
            try ProcessKills.check(victim)
            try cluster.run(until: "node 3 catches up or is killed") {
                cluster.node(3) == nil || cluster.replica(on: 3)?.highWatermark == offset + 1
            }
            try ProcessKills.check(victim)
            cluster.node(3)?.checkpointAll {}
            try cluster.run(for: .milliseconds(10))
            cluster.kill(3)
            if let path = disk.killedAt { paths.append(path) }
        }
        for folder in ["journal/", "history/", "partitions/"] { #expect(paths.contains { $0.hasPrefix(folder) }, "\(folder) in \(paths)") }
        #expect(cluster.world.coverage[.partitionCaughtUpBySnapshot] != nil)

        cluster.start(3)
        try cluster.run(until: "node 3 catches up") { cluster.replica(on: 3)?.highWatermark == 48 }
        try ProcessKills.check(victim)
    }
}
