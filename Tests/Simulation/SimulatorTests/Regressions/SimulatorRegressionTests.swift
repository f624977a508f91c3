import ClusterMetadata
import Environment
import Gateway
import NIOCore
import Node
import Raft
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Bugs in the simulator itself, which made it report a correct cluster as broken.
@Suite(.slow) struct SimulatorRegressionTests {
    @Test func aPausedNodeReleasesThePartialRequestOfAClientThatDisconnected() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        let (world, budget) = (cluster.world, try #require(cluster.node(1)).budget)
        let connection = world.nextConnection
        let link = try cluster.connect(to: 1)
        var partial = ByteBuffer(integer: Int32(1000))
        // The start of an ApiVersions request.
        partial.writeInteger(Int16(18))
        partial.writeRepeatingByte(0, count: 500)
        world.queue.post(after: 1, .toNode(world.nodes[0].key, connection: connection, partial))
        try cluster.run(until: "the node has reserved memory for the request") { budget.bytesUsed > 0 }

        world.pause(world.nodes[0], for: 1_000_000_000)
        link.hangUp(world)
        try cluster.run(for: .seconds(2))
        #expect(budget.bytesUsed == 0)
    }

    @Test func aCoreThatNeverPausesFailsTheRun() throws {
        var spins = SpinCheck()
        for turn in 0...2 * SpinCheck.turnsMax { try spins.noteTurn(of: 0, on: 0, leavesWorkDue: turn != SpinCheck.turnsMax) }
        try spins.noteTurn(of: 1, on: 0, leavesWorkDue: false)
        #expect(throws: SimulationFailure.self) { try spins.noteTurn(of: 0, on: 0, leavesWorkDue: true) }
    }

    /// A node that starts with old metadata may recreate a deleted partition empty until it replays the deletion. That replica has a
    /// history of its own.
    @Test func theCheckersIgnoreADeletedPartition() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))

        let otherHistory = [LogEntry(index: LogIndex(1), term: Term(9), kind: .empty, payload: ByteBuffer())]
        CoreObserver(node: 0, world: cluster.world).applied(otherHistory[...], of: cluster.partition)
        #expect(cluster.world.failure == nil)
    }

    /// The leader removes deleted records from the archive at once. A follower that has not heard of the deletion still lists them.
    @Test func theFinalCheckSkipsArchivedRecordsThatTheLeaderHasDeleted() throws {
        let cluster = try ScriptedCluster(nodes: 3) { profile in
            profile.traffic.isArchived = true
            profile.segmentBytes = 2000
        }
        let (world, group) = (cluster.world, cluster.partition)
        // The object store does not fail.
        world.queue.isCalm = true
        try cluster.createPartition(on: [1, 2, 3])
        world.add { Producer(index: $0, group: group, isIdempotent: false, batchesMax: 30, random: $1) }
        try cluster.run(until: "all records are replicated, and the first are only in the archive") {
            world.model(group).acknowledgedCount == 30
                && world.replicas(of: group).allSatisfy {
                    $0.inspector.localStart > 0 && $0.highWatermark == world.model(group).acknowledgedEnd
                }
        }
        let archive = try #require(world.archive)
        let objects = archive.objects.keys
        let end = world.model(group).acknowledgedEnd
        cluster.isolate(3)
        world.model(group).trimRequested(end)
        _ = try cluster.perform(on: 1) { $0.engine.deleteRecords(before: end, in: group, done: $1) }.get()
        try cluster.run(until: "the leader has removed objects") { objects.contains { archive.objects[$0] == nil } }
        try #require(cluster.replica(on: 3)?.logStart == 0)

        try world.verify(group)
    }
}
