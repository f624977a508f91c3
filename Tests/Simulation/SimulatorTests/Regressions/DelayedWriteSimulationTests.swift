import ClusterMetadata
import Environment
import KafkaProtocol
import NIOCore
import Node
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Whole nodes whose small appends wait in memory.
@Suite(.slow) struct DelayedWriteSimulationTests {
    /// The partition has 20 records. The newest are delayed on every node.
    private func cluster(nodes: Int, seed: UInt64 = 1, adjust: (inout Profile) -> Void = { _ in }) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes, seed: seed) { profile in
            profile.limits.journal.growthBytes = 4096
            profile.limits.recordLog.delayingPartitionsMin = 1
            adjust(&profile)
        }
        try cluster.createPartition(on: cluster.nodeIDs)
        for offset: Int64 in 0..<20 { try #require(try cluster.append(.record(bytes: 1000), on: 1) == .success(offset)) }
        try awaitRecords(20, in: cluster)
        return cluster
    }

    private func awaitRecords(_ count: Int64, in cluster: ScriptedCluster) throws {
        try cluster.run(until: "all replicas have \(count) records") {
            cluster.nodeIDs.allSatisfy { cluster.replica(on: $0)?.highWatermark == count }
        }
    }

    private func appendForAWhile(to cluster: ScriptedCluster) throws {
        for _ in 0..<4 {
            try cluster.run(for: .seconds(1))
            _ = try cluster.append(.record(), on: 1).get()
        }
    }

    private func records(in cluster: ScriptedCluster, on id: Int = 1, sparesMemory: Bool = false) throws -> ByteBuffer {
        let request = ReadRequest(offset: 0, bytesMax: 1 << 20, atLeastOneBatch: true, sparesMemory: sparesMemory)
        let outcome: Result<ReadOutcome, StorageError> = try cluster.perform(on: id) { core, done in
            core.engine.read(request, from: cluster.partition, done: done)
        }
        var bytes = WireBytes()
        return try bytes.gather(try outcome.get().records)
    }

    @Test(arguments: [true, false]) func allNodesFailAndReplayTheSameBytes(isPowerLoss: Bool) throws {
        let cluster = try cluster(nodes: 3)
        let before = try records(in: cluster)
        for index in 0..<3 { cluster.world.end(index, power: isPowerLoss) }
        #expect(cluster.world.coverage[.crashedWithDelayedWrites] == 3)
        for id in cluster.nodeIDs { cluster.start(id) }
        try cluster.run(until: "a node leads") { cluster.leader(among: cluster.nodeIDs) != nil }
        try awaitRecords(20, in: cluster)
        #expect(try records(in: cluster, on: try #require(cluster.leader(among: cluster.nodeIDs))) == before)
    }

    @Test func aFetchThatSparesMemoryWritesThem() throws {
        let cluster = try cluster(nodes: 1)
        try #require(cluster.world.nodes[0].hasDelayedWrites)
        let before = try records(in: cluster)
        #expect(try records(in: cluster, sparesMemory: true) == before)
        #expect(!cluster.world.nodes[0].hasDelayedWrites)
    }

    @Test func aDiskThatFillsAtOnceStillTakesThem() throws {
        let cluster = try cluster(nodes: 1)
        let before = try records(in: cluster)
        let node = cluster.world.nodes[0]
        try #require(node.hasDelayedWrites)
        node.disk.fill(leaving: 0)
        cluster.node(1)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        #expect(try !node.hasDelayedWrites && records(in: cluster) == before)
        cluster.world.end(0, power: true)
        node.disk.faults.capacity = .max
        cluster.start(1)
        try cluster.run(until: "the node leads") { cluster.leader(among: [1]) != nil }
        #expect(try records(in: cluster) == before)
    }

    @Test func aDiskThatNearsItsReserveEndsTheDelay() throws {
        let cluster = try cluster(nodes: 1)
        let node = cluster.world.nodes[0]
        node.disk.fill(leaving: 3 * cluster.world.profile.limits.journal.freeBytesReserve / 2)
        try appendForAWhile(to: cluster)
        #expect(!node.hasDelayedWrites)
        node.disk.faults.capacity = .max
        try appendForAWhile(to: cluster)
        #expect(node.hasDelayedWrites)
    }

    @Test func aNodeWithFewPartitionsWritesAtOnce() throws {
        let cluster = try cluster(nodes: 1) { $0.limits.recordLog.delayingPartitionsMin = 2 }
        #expect(!cluster.world.nodes[0].hasDelayedWrites)
    }

    @Test func onlyThePartitionsThatAreBeingWrittenShareTheCache() throws {
        let memory = 256 << 10
        let cluster = try cluster(nodes: 1) { $0.limits.recordLog.nodeTailBytesMax = memory }
        let groups = (1...9).map { RaftGroupID(cluster.partition.rawValue + $0) }
        var topic = cluster.world.topics[0]
        topic.name = "other"
        topic.id = KafkaUUID(high: 77, low: 77)
        topic.partitions = groups.map { PartitionRecord(group: $0, replicas: [NodeID(1)]) }
        topic.configs["seaweedmq.topic"] = nil
        try cluster.commit(.createTopic(topic))
        let engine = try #require(cluster.core(1)).engine
        try cluster.run(until: "the new partitions lead") { groups.allSatisfy { engine.partition($0)?.isLeading == true } }
        let busy = try #require(cluster.replica(on: 1)).inspector
        #expect(busy.tailBytes.max == memory)

        let batch = try AppendBatch.record(bytes: 100)
        for group in groups.prefix(3) + groups.prefix(3) {
            _ = try cluster.perform(on: 1) { $0.engine.append(batch, to: group, done: $1) }.get()
        }
        let others = groups.compactMap { engine.partition($0)?.inspector }
        try #require(others.contains { $0.delayedByteCount > 0 })
        #expect(busy.tailBytes.max == memory / 4 && others.prefix(3).allSatisfy { $0.tailBytes.max == memory / 4 })

        for _ in 0..<7 {
            try cluster.run(for: .seconds(10))
            _ = try cluster.append(.record(), on: 1).get()
        }
        #expect(busy.tailBytes.max == memory && busy.tailBytes.used > 20_000)
        #expect(others.allSatisfy { $0.tailBytes.used == 0 && $0.delayedByteCount == 0 })
    }

    @Test func aSmallShareEndsTheDelay() throws {
        let cluster = try cluster(nodes: 1) { $0.limits.recordLog.nodeTailBytesMax = 30 << 10 }
        #expect(!cluster.world.nodes[0].hasDelayedWrites)
    }

    /// Takes seeds until both faults have met delayed writes.
    @Test func seedsWithCrashesAndFullDisksPass() throws {
        var missing: Set<Coverage> = [.crashedWithDelayedWrites, .filledWithDelayedWrites]
        for seed: UInt64 in 101...200 where seed % 7 < 3 && !missing.isEmpty {
            missing.subtract(try Simulation(seed: seed).run().coverage.keys)
        }
        #expect(missing.isEmpty)
    }
}
