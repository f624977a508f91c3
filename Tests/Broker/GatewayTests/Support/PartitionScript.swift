import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import Testing

@testable import Storage

/// The steps of scripted tests with one partition, which node 1 leads at first.
class PartitionScript {
    let cluster: ClusterFixture
    private(set) var group = RaftGroupID(0)
    /// Each batch gets a later timestamp, so each starts a segment.
    private(set) var timestamp: Int64 = 1_700_000_000_000

    init(_ cluster: ClusterFixture) { self.cluster = cluster }

    func engine(on node: Int32) -> EmbeddedEngine? {
        cluster.members[node]?.cores.first { $0.engine.partition(group) != nil }?.engine
    }

    func partition(on node: Int32) -> Partition? { engine(on: node)?.partition(group) }

    func create(on replicas: [Int32], policy: String = "compact") throws {
        let configs = ["cleanup.policy": policy, "segment.ms": "1", "delete.retention.ms": "100", "min.cleanable.dirty.ratio": "0.01"]
        let request = CreateTopicsRequest.with {
            $0.topics = [
                .with { topic in
                    (topic.name, topic.numPartitions, topic.replicationFactor) = ("kv", -1, -1)
                    topic.assignments = [.with { $0.brokerIds = replicas }]
                    topic.configs = configs.sorted { $0.key < $1.key }.map { name, value in .with { ($0.name, $0.value) = (name, value) } }
                }
            ]
        }
        let response: CreateTopicsResponse = try cluster.send(request, version: 7)
        try #require(response.topics.map(\.errorCode) == [.none])
        group = try #require(cluster.members[1]?.cores[0].gateway.metadata.partition("kv", 0)).group
        try cluster.run(until: "node 1 leads") { partition(on: 1)?.state.leadership != nil }
    }

    func beginMove(to replicas: [Int32]) throws {
        let request = AlterPartitionReassignmentsRequest.with {
            $0.topics = [.with { ($0.name, $0.partitions) = ("kv", [.with { $0.replicas = replicas }]) }]
        }
        let response: AlterPartitionReassignmentsResponse = try cluster.send(request, version: 0)
        try #require(response.responses.flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    func move(to replicas: [Int32]) throws {
        try beginMove(to: replicas)
        try cluster.run(until: "the reassignment completes") {
            partition(on: 1)?.replica.configuration.voters.map(\.node.rawValue) == replicas
                && cluster.members[1]?.cores[0].gateway.metadata.moves.isEmpty == true
        }
    }

    func write(_ key: String, _ value: String?, inTransaction: Bool = false) throws {
        // Markers carry the wall clock's time, and a batch must be later than those too.
        timestamp = max(timestamp, try #require(cluster.members[1]).environment.clock.wallTime.milliseconds) + 10
        var options = RecordBatchBuilder.Options()
        if inTransaction { (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (7, 0, 0, true) }
        var builder = RecordBatchBuilder(options)
        try builder.append(key: ByteBuffer(string: key), value: value.map { ByteBuffer(string: $0) }, timestamp: timestamp)
        var batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: timestamp, producerID: options.producerID,
            producerEpoch: options.producerEpoch, baseSequence: options.baseSequence)
        if inTransaction { (batch.isTransactional, batch.transaction) = (true, 1) }
        var result: Result<AppendOutcome, StorageError>?
        engine(on: 1)?.append(batch, to: group) { result = $0 }
        try cluster.run(until: "the batch is committed") { result != nil }
        _ = try result?.get()
    }

    func abort() throws {
        var result: Result<Void, StorageError>?
        let end = TransactionEnd(producerID: 7, producerEpoch: 0, commits: false, serial: 1, coordinatorEpoch: 0)
        engine(on: 1)?.endTransaction(end, in: group) { result = $0 }
        try cluster.run(until: "the marker is committed") { result != nil }
        try result?.get()
    }

    /// Writes filler records, which seal segments and trigger compaction, until the condition holds.
    func compact(until isDone: () throws -> Bool) throws {
        for _ in 0..<40 where try !isDone() {
            try write("filler", "x")
            try cluster.advance(by: .milliseconds(200))
        }
        try #require(try isDone())
    }

    /// What a `read_committed` consumer gets from a replica, without the filler.
    func committed(on node: Int32) throws -> [String] {
        let partition = try #require(self.partition(on: node))
        var (found, offset): ([String], Int64) = ([], 0)
        while offset < partition.highWatermark {
            var search = partition.state.log.search(from: offset)
            let bytes = try search.read(from: offset, upTo: partition.highWatermark, maxBytes: 1, minOneBatch: true).bytes()
            let batch = try RecordBatch(parsing: bytes)
            offset = batch.header.nextOffset
            let isAborted =
                batch.header.isTransactional && !partition.state.image.transactions.aborted(in: batch.header.baseOffset..<offset).isEmpty
            guard !batch.header.isControl, !isAborted else { continue }
            for record in try batch.records(limit: 1000) {
                found.append("\(String(buffer: record.key ?? ByteBuffer()))=\(record.value.map { String(buffer: $0) } ?? "null")")
            }
        }
        return found.filter { $0 != "filler=x" }
    }
}
