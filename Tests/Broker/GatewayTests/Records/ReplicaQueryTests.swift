import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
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

    @Test func aFollowerChecksTheEpochAndListsOffsetsOnlyForDebugging() throws {
        try awaitEnd(1)
        let client = try ClusterConnection(to: 2, of: script.cluster)
        // A query of an unknown library would be relayed to the leader.
        client.connection.clientSoftware = ClientSoftware(name: "apache-kafka-java", version: "4.3.0")
        func listEnd(epoch: Int32, replica: Int32 = -1) throws -> ListOffsetsResponse.ListOffsetsPartitionResponse {
            var request = ListOffsetsRequest.with { $0.replicaId = replica }
            let partition = ListOffsetsRequest.ListOffsetsPartition.with { ($0.timestamp, $0.currentLeaderEpoch) = (-1, epoch) }
            request.topics = [.with { ($0.name, $0.partitions) = ("kv", [partition]) }]
            return try client.send(request, version: 7).topics[0].partitions[0]
        }
        let epoch = try #require(script.partition(on: 1)?.state.leadership?.epoch)
        let codes = try [-1, epoch, -2, epoch + 1].map { try listEnd(epoch: $0).errorCode }
        #expect(codes == [.notLeaderOrFollower, .notLeaderOrFollower, .fencedLeaderEpoch, .unknownLeaderEpoch])
        #expect(try listEnd(epoch: epoch, replica: -2).offset == 1)
    }

    @Test func aFollowerSendsAReadWithoutARackToTheLeaderWhateverItsEpoch() throws {
        try awaitEnd(1)
        let epoch = try #require(script.partition(on: 1)?.state.leadership?.epoch)
        let follower = ReadAdmission(partition: try #require(script.partition(on: 2)).state)
        for difference: Int32 in -1...1 {
            let request = ReadRequest(offset: 0, bytesMax: 1000, atLeastOneBatch: true, currentLeaderEpoch: epoch + difference)
            #expect(throws: StorageError.notLeader(leader: NodeID(1))) { try follower.admit(request) }
        }
    }

    @Test func everyReplicaReportsTheCoordinatorEpochOfTheLastMarker() throws {
        let end = TransactionEnd(producerID: 7, producerEpoch: 0, commits: true, serial: 1, coordinatorEpoch: 12)
        script.engine(on: 1)?.endTransaction(end, in: script.group) { _ in }
        try awaitEnd(2)
        try script.cluster.stop(3)
        try script.cluster.start(3)
        try script.cluster.run(until: "node 3 is ready") { script.cluster.members[3]?.node.isReady == true }
        try awaitEnd(2)
        let request = DescribeProducersRequest.with { $0.topics = [.with { ($0.name, $0.partitionIndexes) = ("kv", [0]) }] }
        for node: Int32 in 1...3 {
            let response = try ClusterConnection(to: node, of: script.cluster).send(request, version: 0)
            #expect(response.topics[0].partitions[0].activeProducers.map(\.coordinatorEpoch) == [12])
        }
    }
}
