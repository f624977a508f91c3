import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import Storage

/// What the replicas of a partition report about its offsets and producers.
struct ReplicaQueryTests {
    private let script: PartitionScript

    init() throws {
        script = PartitionScript(try ClusterFixture(nodes: 3))
        try script.create(on: [1, 2, 3], policy: "delete")
        try script.write("a", "1", inTransaction: true)
    }

    private func awaitEnd(_ end: Int64) throws {
        try script.cluster.run(until: "the replicas have applied the log") {
            [1, 2, 3].allSatisfy { script.partition(on: $0)?.state.highWatermark == end }
        }
    }

    @Test func everyReplicaReportsTheCoordinatorEpochOfTheLastMarker() throws {
        let end = TransactionEnd(producerID: 7, producerEpoch: 0, commits: true, serial: 1, coordinatorEpoch: 12)
        script.engine(on: 1)?.endTransaction(end, in: script.group) { _ in }
        try awaitEnd(2)
        let request = DescribeProducersRequest.with { $0.topics = [.with { ($0.name, $0.partitionIndexes) = ("kv", [0]) }] }
        for node: Int32 in 1...3 {
            let response = try ClusterConnection(to: node, of: script.cluster).send(request, version: 0)
            #expect(response.topics[0].partitions[0].activeProducers.map(\.coordinatorEpoch) == [12])
        }
    }
}
