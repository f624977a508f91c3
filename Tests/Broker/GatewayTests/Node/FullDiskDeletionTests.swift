import Environment
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import SimulatedDisk
import Testing

@testable import Storage

@Suite struct FullDiskDeletionTests {
    private let script: PartitionScript
    private let disk: SimulatedDisk

    init() throws {
        script = PartitionScript(try ClusterFixture(nodes: 1))
        disk = try #require(script.cluster.members[1]).environment.simulatedDisk
        try script.create(on: [1], policy: "delete")
        for key in ["a", "b", "c"] { try script.write(key, String(repeating: "x", count: 10_000)) }
    }

    private func segmentCount() throws -> Int { try disk.list("partitions/\(script.group)").count { $0.hasSuffix(".log") } }

    /// As on ext4 when root has used its own reserve, no deletion gives the node a free byte.
    @Test(arguments: [true, false])
    func deletedSegmentsLeaveADiskThatStaysFull(hasCheckpoint: Bool) throws {
        if hasCheckpoint { script.cluster.members[1]?.node.checkpointAll {} }
        script.cluster.settle()
        disk.faults.capacity = 0
        for offset in 1...2 {
            script.engine(on: 1)?.deleteRecords(before: Int64(offset), in: script.group) { _ in }
            try script.cluster.run(until: "the segment is removed") { try segmentCount() == 3 - offset }
        }
        try script.cluster.stop(1, checkpoints: false)
        try script.cluster.start(1)
        try script.cluster.run(until: "the partition is open") { script.partition(on: 1) != nil }
        #expect(script.partition(on: 1)?.logStart == 2 && script.partition(on: 1)?.isDamaged == false)

        let restarted = try #require(script.cluster.members[1]).environment.simulatedDisk
        restarted.fill(leaving: 1 << 30)
        try script.cluster.run(until: "the reserve is complete again") { try restarted.list("reserve").count == 4 }
    }

    @Test func aBatchThatWaitsForSpaceDoesNotHoldUpADeletion() throws {
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        try builder.append(key: nil, value: ByteBuffer(string: "waits"), timestamp: script.timestamp)
        let batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: script.timestamp, producerID: -1, producerEpoch: -1, baseSequence: -1
        )
        script.engine(on: 1)?.append(batch, to: script.group) { _ in }
        disk.fill(leaving: 0)
        try script.cluster.advance(by: .seconds(1))
        try #require(script.partition(on: 1)?.highWatermark == 3)

        var result: Result<Int64, StorageError>?
        script.engine(on: 1)?.deleteRecords(before: 2, in: script.group) { result = $0 }
        try script.cluster.run(until: "the deletion is applied") { result != nil }
        #expect(result == .success(2) && script.partition(on: 1)?.highWatermark == 4)
    }
}
