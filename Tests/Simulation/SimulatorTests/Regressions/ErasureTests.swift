import ClusterMetadata
import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import Raft
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

/// No file holds a deleted record for longer than the limit.
@Suite(.slow) struct ErasureTests {
    private let limit = Duration.seconds(4)
    private let secret = "passport-number"

    /// The partition has the secret at offset 0 and another record after it, on every node.
    private func cluster(nodes: Int) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes) { profile in
            profile.limits.disk.erasureMax = limit
            profile.limits.journal.growthBytes = 4096
        }
        try cluster.createPartition(on: cluster.nodeIDs)
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        try builder.append(key: nil, value: ByteBuffer(string: secret), timestamp: SimulatedClock.epoch)
        let batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: SimulatedClock.epoch, producerID: -1, producerEpoch: -1,
            baseSequence: -1)
        try #require(try cluster.append(batch, on: 1) == .success(0))
        try #require(try cluster.append(.record(), on: 1) == .success(1))
        try cluster.run(for: .milliseconds(200))
        for id in cluster.nodeIDs { try #require(try holders(cluster, id) == ["journal", "partitions"]) }
        return cluster
    }

    /// The top-level directories of a node in which a file has the secret.
    private func holders(_ cluster: ScriptedCluster, _ id: Int) throws -> Set<String> {
        let disk = cluster.world.nodes[id - 1].disk
        func holds(_ directory: String) throws -> Bool {
            try disk.list(directory).contains { name in
                let path = "\(directory)/\(name)"
                if directory == "partitions" { return try holds(path) }
                return try disk.contents(path, max: 1 << 20)?.firstRange(of: Array(secret.utf8)) != nil
            }
        }
        return Set(try ["journal", "partitions"].filter(holds))
    }

    private func deleteFirstRecord(_ cluster: ScriptedCluster) throws {
        let start: Result<Int64, StorageError> = try cluster.perform(on: 1) {
            $0.engine.deleteRecords(before: 1, in: cluster.partition, done: $1)
        }
        try #require(start == .success(1))
    }

    @Test func aDeletedTopicLeavesTheFilesOfIdleNodes() throws {
        let cluster = try cluster(nodes: 3)
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: limit)
        for id in cluster.nodeIDs {
            #expect(try holders(cluster, id).isEmpty)
            #expect(cluster.problems(on: id).isEmpty)
        }
    }

    @Test func deletedRecordsLeaveASegmentThatHasOthers() throws {
        let cluster = try cluster(nodes: 3)
        try deleteFirstRecord(cluster)
        try cluster.run(for: limit)
        #expect(try cluster.append(.record(), on: 1) == .success(2))
        cluster.world.end(2, power: true)
        cluster.start(3)
        try cluster.run(until: "all nodes have all records") { cluster.nodeIDs.allSatisfy { cluster.replica(on: $0)?.highWatermark == 3 } }
        for id in cluster.nodeIDs {
            #expect(try holders(cluster, id).isEmpty)
            let replica = try #require(cluster.replica(on: id))
            for offset in Int64(1)...2 {
                var bytes = WireBytes()
                let records = try bytes.gather(try replica.replicatedRecords(from: offset, bytesMax: 1 << 20))
                #expect(try RecordBatchHeader(parsing: records).baseOffset == offset)
            }
        }
    }

    @Test func aRestartDoesNotPostponeTheErasure() throws {
        let cluster = try cluster(nodes: 1)
        try deleteFirstRecord(cluster)
        cluster.kill(1)
        cluster.start(1)
        try #require(try holders(cluster, 1).contains("journal"))
        try cluster.run(for: limit / 2 - .milliseconds(100))
        #expect(try holders(cluster, 1).isEmpty)
    }

    @Test func anIdleNodeStopsWriting() throws {
        let cluster = try cluster(nodes: 1)
        try deleteFirstRecord(cluster)
        try cluster.run(for: limit * 2)
        let before = cluster.world.nodes[0].disk.statistics
        try cluster.run(for: limit * 10)
        #expect(cluster.world.nodes[0].disk.statistics == before)
    }

    /// The entry is neither committed nor dropped, so no checkpoint can release it.
    @Test func anUncommittedEntryDoesNotKeepOldJournalFiles() throws {
        let cluster = try cluster(nodes: 3)
        try deleteFirstRecord(cluster)
        cluster.isolate(1)
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: limit)
        #expect(try holders(cluster, 1).isEmpty)
        #expect(cluster.problems(on: 1).isEmpty)
        let last = try #require(cluster.core(1)?.replication.replica(cluster.partition)).last
        try #require(last > cluster.core(1)?.replication.replica(cluster.partition)?.applied ?? last)
        cluster.world.end(0, power: true)
        cluster.start(1)
        #expect(cluster.core(1)?.replication.replica(cluster.partition)?.last == last)
    }

    @Test func aFullDiskIsReportedAndTheErasureFollowsLater() throws {
        let cluster = try cluster(nodes: 1)
        try deleteFirstRecord(cluster)
        cluster.world.nodes[0].disk.fill(leaving: 1 << 20)
        try cluster.run(for: limit + .seconds(1))
        #expect(try holders(cluster, 1) == ["journal", "partitions"])
        #expect(cluster.problems(on: 1) == [.erasureOverdue, .erasureOverdue])
        cluster.world.nodes[0].disk.faults.capacity = .max
        try cluster.run(for: limit)
        #expect(try holders(cluster, 1).isEmpty)
        #expect(cluster.problems(on: 1).isEmpty)
    }
}
