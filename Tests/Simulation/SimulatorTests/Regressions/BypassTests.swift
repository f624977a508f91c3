import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import Raft
import Replication
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Whole nodes whose large appends bypass the journal.
@Suite(.slow) struct BypassTests {
    private static let bytes = 70_000
    private let directory = "partitions/\(RaftGroupID.firstPartition)"
    private var segment: String { "\(directory)/00000000000000000000.log" }

    /// The partition has one small record on every node, and a checkpoint of it.
    private func cluster(nodes: Int, seed: UInt64 = 1) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes, seed: seed) { profile in
            profile.limits.journal.growthBytes = 4096
            profile.limits.recordLog.tailBytesMax = 0
        }
        try cluster.run(until: "the nodes have the feature level, and witness each other") {
            cluster.nodeIDs.allSatisfy { id in
                cluster.core(id)?.replication.featureLevel ?? .first >= .journalBypass
                    && (nodes == 1 || cluster.node(id)?.history.ledger.saved.isWitnessed == true)
            }
        }
        try cluster.createPartition(on: cluster.nodeIDs)
        try #require(try cluster.append(.record(), on: 1) == .success(0))
        try awaitRecords(1, in: cluster)
        try checkpoint(cluster)
        return cluster
    }

    private func checkpoint(_ cluster: ScriptedCluster) throws {
        for id in cluster.nodeIDs { cluster.node(id)?.checkpointAll {} }
        try cluster.run(for: .milliseconds(300))
    }

    private func awaitRecords(_ count: Int64, in cluster: ScriptedCluster) throws {
        try cluster.run(until: "all replicas have \(count) records, and no problems") {
            cluster.nodeIDs.allSatisfy { cluster.replica(on: $0)?.highWatermark == count && cluster.problems(on: $0).isEmpty }
        }
    }

    /// Appends large records after the first, and waits for all replicas.
    private func appendLarge(_ count: Int64, to cluster: ScriptedCluster) throws {
        for offset in 1...count { try #require(try cluster.append(.record(bytes: Self.bytes), on: 1) == .success(offset)) }
        try awaitRecords(count + 1, in: cluster)
    }

    private func disk(_ cluster: ScriptedCluster, _ id: Int) -> SimulatedDisk { cluster.world.nodes[id - 1].disk }

    /// Reads the replica's files, and checks that they are the same on all nodes.
    private func verifiedRecords(_ cluster: ScriptedCluster) throws -> ByteBuffer {
        let all = try cluster.nodeIDs.map { id in
            let replica = try #require(cluster.replica(on: id))
            try replica.inspector.verifySegments()
            var records = ByteBuffer()
            for offset in 0..<replica.highWatermark {
                var bytes = WireBytes()
                records.writeImmutableBuffer(try bytes.gather(try replica.replicatedRecords(from: offset, bytesMax: 1)))
            }
            return records
        }
        #expect(all.allSatisfy { $0 == all[0] })
        return all[0]
    }

    /// Node 1 stores two large batches that it cannot commit. The others commit a batch of the same size at the first one's offset.
    private func deposeLeaderWithUncommittedBatches(_ cluster: ScriptedCluster) throws {
        cluster.isolate(1)
        for _ in 0..<2 { _ = try cluster.beginAppend(.record(bytes: Self.bytes), on: 1) }
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        try #require(try disk(cluster, 1).open(segment, .read).size() > 2 * Int64(Self.bytes))
        #expect(cluster.replica(on: 1)?.highWatermark == 1)
        try #require(try cluster.append(.record(bytes: Self.bytes), on: try #require(cluster.leader(among: [2, 3]))) == .success(1))
    }

    @Test func leadersAndFollowersWriteEachByteOnce() throws {
        let cluster = try cluster(nodes: 3)
        let before = cluster.nodeIDs.map { disk(cluster, $0).statistics.bytesWritten }
        try appendLarge(10, to: cluster)
        try checkpoint(cluster)
        for id in cluster.nodeIDs {
            #expect(disk(cluster, id).statistics.bytesWritten - before[id - 1] < 11 * Int64(Self.bytes))
            #expect(try disk(cluster, id).list("journal.links").isEmpty)
        }
    }

    /// The changes are those of two flushes: a link, the file's write and syncs, the journal's write, its seal, its sync and its mark.
    @Test(arguments: 0..<16, [true, false])
    func allNodesFailAtTheSameStepAndLoseNothing(changes: Int, isPowerLoss: Bool) throws {
        let cluster = try cluster(nodes: 3, seed: UInt64(1 + 30 * changes))
        for id in cluster.nodeIDs { disk(cluster, id).faults.changesUntilKill = changes }
        var acknowledged: Int64 = 1
        while cluster.nodeIDs.allSatisfy({ cluster.node($0) != nil }) {
            let append = try cluster.beginAppend(.record(bytes: Self.bytes), on: 1)
            try cluster.run(until: "the append ends, or a node") {
                append.result != nil || cluster.nodeIDs.contains { cluster.node($0) == nil }
            }
            if case .success = append.result { acknowledged += 1 }
        }
        for node in cluster.world.nodes {
            cluster.kill(node.index + 1)
            node.end(power: isPowerLoss)
        }
        for id in cluster.nodeIDs { cluster.start(id) }
        try cluster.run(until: "a node leads") { cluster.leader(among: cluster.nodeIDs) != nil }
        let offset = try cluster.append(.record(), on: try #require(cluster.leader(among: cluster.nodeIDs))).get()
        #expect(offset >= acknowledged)
        try awaitRecords(offset + 1, in: cluster)
        _ = try verifiedRecords(cluster)
    }

    @Test func theUncommittedBatchesOfADeposedLeaderLeaveItsFile() throws {
        let cluster = try cluster(nodes: 3)
        try deposeLeaderWithUncommittedBatches(cluster)
        cluster.healNetwork()
        try awaitRecords(2, in: cluster)
        try checkpoint(cluster)
        #expect(try disk(cluster, 1).open(segment, .read).size() == Int64(try verifiedRecords(cluster).readableBytes))
    }

    @Test func theManifestOfAnotherReplicaAdoptsNoUncommittedBatch() throws {
        let cluster = try cluster(nodes: 3)
        try deposeLeaderWithUncommittedBatches(cluster)
        cluster.kill(1)
        try disk(cluster, 1).remove("\(directory)/manifest")
        cluster.healNetwork()
        cluster.start(1)
        try awaitRecords(2, in: cluster)
        _ = try verifiedRecords(cluster)
    }

    /// The small batch is in the journal of node 3, and the large one follows its place in the file.
    @Test func theManifestOfAnotherReplicaAdoptsNoGap() throws {
        let cluster = try cluster(nodes: 3)
        cluster.kill(2)
        cluster.world.network.cut(from: 2, to: 0)
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .milliseconds(20))
        _ = try cluster.beginAppend(.record(bytes: Self.bytes), on: 1)
        try cluster.run(for: .milliseconds(20))
        try #require(try disk(cluster, 3).open(segment, .read).size() > Int64(Self.bytes) && cluster.replica(on: 3)?.highWatermark == 1)
        cluster.kill(3)
        try disk(cluster, 3).remove("\(directory)/manifest")
        cluster.healNetwork()
        cluster.start(2)
        try cluster.run(until: "the others commit both") { [1, 2].allSatisfy { cluster.replica(on: $0)?.highWatermark == 3 } }
        cluster.start(3)
        try cluster.run(until: "node 3 opens its replica") { cluster.replica(on: 3) != nil }
        #expect(cluster.replica(on: 3)?.isDamaged == true)
        try awaitRecords(3, in: cluster)
        _ = try verifiedRecords(cluster)
    }

    @Test func aReplicaWhoseEntryIsDamagedCopiesItFromTheOthers() throws {
        let cluster = try cluster(nodes: 3)
        try appendLarge(3, to: cluster)
        let records = try verifiedRecords(cluster)
        cluster.kill(3)
        disk(cluster, 3).damage(segment, at: Int64(Self.bytes * 3 / 2), xor: 1)
        cluster.world.nodes[2].hasLostGroup = true
        cluster.start(3)
        #expect(cluster.core(3)?.replication.quarantine.groups == [cluster.partition])
        try cluster.run(until: "node 3 has recovered") { cluster.node(3)?.history.isRecovering == false }
        try awaitRecords(4, in: cluster)
        #expect(try verifiedRecords(cluster) == records)
    }

    @Test func aSingleNodeKeepsAPartitionWithADamagedEntryOffline() throws {
        let cluster = try cluster(nodes: 1)
        try appendLarge(3, to: cluster)
        cluster.kill(1)
        disk(cluster, 1).damage(segment, at: Int64(Self.bytes * 3 / 2), xor: 1)
        cluster.start(1)
        try cluster.run(until: "the node reports the replica") {
            cluster.node(1)?.problems.all.contains { $0.kind == .replicaOffline && $0.remedy.contains("--accept-data-loss") } == true
        }
        #expect(cluster.replica(on: 1) == nil)
        #expect(try disk(cluster, 1).open(segment, .read).size() > 3 * Int64(Self.bytes), "the start has cut nothing")
    }

    @Test func aNodeOnAFullDiskReplaysItsEntries() throws {
        let cluster = try cluster(nodes: 1)
        try appendLarge(5, to: cluster)
        let records = try verifiedRecords(cluster)
        cluster.kill(1)
        disk(cluster, 1).fill(leaving: 10_000)
        cluster.start(1)
        try cluster.run(until: "the node has all records") { cluster.replica(on: 1)?.highWatermark == 6 }
        #expect(try verifiedRecords(cluster) == records)
    }
}
