import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery
import Storage
import Testing

@testable import Gateway
@testable import Simulator

@Suite struct ShareKeyOrderScenarioTests {
    /// Has one batch, with a record for each key.
    private func queue(keys: [String], codec: CompressionCodec = .none, in cluster: ScriptedCluster) throws -> ScriptedWorker {
        try cluster.createQueue(records: 0, settings: ["share.ordering": "key"])
        var builder = RecordBatchBuilder()
        builder.options.codec = codec
        for (number, key) in keys.enumerated() {
            try builder.append(key: ByteBuffer(string: key), value: ByteBuffer(string: "\(number)"), timestamp: SimulatedClock.epoch)
        }
        let batch = AppendBatch(bytes: try builder.finish(), recordCount: Int32(keys.count), maxTimestamp: SimulatedClock.epoch)
        _ = try cluster.append(batch, on: 1).get()
        return try ScriptedWorker(cluster)
    }

    @Test(arguments: [CompressionCodec.none, .zstd]) func aResponseHasOnlyTheAcquiredRecords(codec: CompressionCodec) throws {
        let cluster = try ScriptedCluster(nodes: 1)
        let worker = try queue(keys: (0..<100).map { $0 < 50 ? "a" : "b" }, codec: codec, in: cluster)
        for expected: [Int64] in [[0, 50], [1, 51]] {
            let response = try worker.finish(worker.beginFetch())
            let batch = try RecordBatch(parsing: #require(response.topics.first?.partitions.first?.records))
            #expect(try batch.records(limit: 1 << 20).map(\.offset) == expected)
            #expect(response.offsets == expected)
            try worker.acknowledge(expected, .accept)
        }
    }
}
