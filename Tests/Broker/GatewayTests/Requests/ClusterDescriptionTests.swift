import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Testing

@testable import Gateway

/// What clients learn about brokers, replicas and settings.
@Suite struct ClusterDescriptionTests {
    private func hello(_ name: String = "librdkafka", _ version: String = "2.16.0") -> ApiVersionsRequest {
        .with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = (name, version) }
    }

    private func metadata(_ client: ClusterConnection) throws -> MetadataResponse {
        try client.send(MetadataRequest.with { $0.topics = nil }, version: 12)
    }

    private func create(_ name: String, replicas: Int16, configs: [String: String] = [:], on client: ClusterConnection) throws {
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, 1, replicas) }
        topic.configs = configs.map { name, value in .with { ($0.name, $0.value) = (name, value) } }
        let request = CreateTopicsRequest.with { ($0.timeoutMs, $0.topics) = (5000, [topic]) }
        try #require(try client.send(request, version: 7).topics[0].errorCode == .none)
    }

    @Test func aSilentNodeStaysListedAsLongAsInKafkaForClientsThatCacheCoordinators() throws {
        let cluster = try ClusterFixture(nodes: 3)
        let clients = try ["some-wrapper", "librdkafka", "apache-kafka-java", nil].map { (name: String?) in
            let client = try ClusterConnection(to: 1, of: cluster)
            if let name { _ = try client.send(hello(name), version: 3) }
            return client
        }
        _ = try clients[1].send(NodeFixture.fetch(from: 0), version: 12)
        cluster.paused = [3]
        try cluster.advance(by: .seconds(4))
        #expect(try clients.map { try metadata($0).brokers.count } == [3, 2, 2, 3])
        try cluster.advance(by: .seconds(7))
        #expect(try clients.map { try metadata($0).brokers.count } == [2, 2, 2, 2])
    }

    @Test func aConsumerRefreshesAgainWhenNoConnectionListsTheSilentNode() throws {
        let cluster = try ClusterFixture(nodes: 3)
        let client = try ClusterConnection(to: 1, of: cluster)
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.numPartitions, $0.replicationFactor) = (-1, -1) }
        topic.name = NodeFixture.topic
        topic.assignments = [.with { $0.brokerIds = [1] }]
        _ = try client.send(CreateTopicsRequest.with { ($0.timeoutMs, $0.topics) = (5000, [topic]) }, version: 7)
        func fetch(after seconds: Int) throws -> ErrorCode {
            try cluster.advance(by: .seconds(seconds))
            return try client.send(NodeFixture.fetch(from: 0), version: 12).responses[0].partitions[0].errorCode
        }
        try #require(try fetch(after: 1) == .none)
        cluster.paused = [3]
        let codes = try [4, 1, 6, 1].map { try fetch(after: $0) }
        #expect(codes == [.notLeaderOrFollower, .none, .notLeaderOrFollower, .none])
    }

    @Test func aSingleAddressHasSpareBrokersForEveryClientThatMayDiscardItsOnlyOne() throws {
        let nodes = try SingleAddressCluster()
        for (name, version, count) in [
            ("librdkafka", "2.16.0", 8), ("confluent-kafka-python", "2.16.0-rdkafka-2.16.0", 8), ("any", "1.0-librdkafka-2.15.1", 8),
            ("librdkafka", "2.14.0", 1), ("apache-kafka-java", "4.3.0", 1), ("ClickHouse", "v25.8.1", 8), ("", "hidden", 8),
        ] {
            let client = try nodes.connect(to: 1)
            _ = try client.send(hello(name, version), version: name.isEmpty ? 2 : 3)
            #expect(try client.send(MetadataRequest(), version: 13).brokers.count == count, "\(name) \(version)")
            let description = MetadataRequest.with { $0.includeClusterAuthorizedOperations = true }
            #expect(try client.send(description, version: 10).brokers.count == count, "\(name) \(version)")
            #expect(try metadata(client).brokers.count == 1, "a client with an older version never bootstraps again")
            try create("\(name)-\(version)", replicas: Int16(count), on: client)
        }
    }

    @Test(arguments: [false, true])
    func aClientThatExpectsAnotherNodeOrClusterMustBootstrapAgain(isSingleAddress: Bool) throws {
        let client = try ClusterConnection(to: 2, of: isSingleAddress ? SingleAddressCluster().cluster : ClusterFixture(nodes: 3))
        let id = try metadata(client).clusterId
        let cases: [(String?, Int32, ErrorCode)] = [
            (nil, -1, .none), (id, 2, .none), (id, 1, .rebootstrapRequired), ("other", 2, .rebootstrapRequired), (nil, 2, .invalidRequest),
            (id, -1, .invalidRequest), (id, 1_000_000, isSingleAddress ? .none : .rebootstrapRequired),
        ]
        for (cluster, node, code) in cases {
            var request = hello()
            (request.clusterId, request.nodeId) = (cluster, node)
            #expect(try client.send(request, version: 5).errorCode == code)
        }
        let directories = try client.send(DescribeLogDirsRequest(), version: 5).results
        #expect(directories.map(\.isCordoned) == (isSingleAddress ? [false, false, false] : [false]))
    }

    @Test func anAssignmentToTheSingleAddressBrokerLetsTheClusterChoose() throws {
        let nodes = try SingleAddressCluster()
        let (client, broker) = (try nodes.connect(to: 1), [NodeID.singleAddress.rawValue])
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("a", -1, -1) }
        for (index, code) in [(1, .invalidReplicaAssignment), (0, .none)] as [(Int32, ErrorCode)] {
            topic.assignments = [.with { ($0.partitionIndex, $0.brokerIds) = (index, broker) }]
            #expect(try client.send(CreateTopicsRequest.with { $0.topics = [topic] }, version: 7).topics[0].errorCode == code)
        }
        var increase = CreatePartitionsRequest.CreatePartitionsTopic.with { ($0.name, $0.count) = ("a", 2) }
        increase.assignments = [.with { $0.brokerIds = broker }]
        #expect(try client.send(CreatePartitionsRequest.with { $0.topics = [increase] }, version: 3).results[0].errorCode == .none)
        var move = AlterPartitionReassignmentsRequest.with { $0.topics = [.with { $0.name = "a" }] }
        move.topics[0].partitions = [.with { $0.replicas = broker }]
        #expect(try client.send(move, version: 0).responses[0].partitions[0].errorCode == .none)
        #expect(try metadata(client).topics[0].partitions.map(\.replicaNodes.count) == [3, 3])
    }

    @Test(arguments: [1, 3] as [Int16])
    func theReportedReplicationSettingsAreTheEffectiveOnes(nodes: Int16) throws {
        let client = try ClusterConnection(to: 1, of: ClusterFixture(nodes: Int32(nodes)))
        func values(of key: String, type: Int8 = 4, _ names: [String] = ["1"]) throws -> [Int16?] {
            var request = DescribeConfigsRequest()
            request.resources = names.map { name in .with { ($0.resourceType, $0.resourceName) = (type, name) } }
            return try client.send(request, version: 4).results.map { result in
                result.configs.first { $0.name == key }?.value.flatMap { Int16($0) }
            }
        }
        let majority = nodes / 2 + 1
        for prefix in ["default", "offsets.topic", "transaction.state.log"] {
            #expect(try values(of: "\(prefix).replication.factor") == [nodes])
        }
        for key in ["min.insync.replicas", "transaction.state.log.min.isr"] { #expect(try values(of: key) == [majority]) }
        try create("all", replicas: -1, on: client)
        try create("one", replicas: 1, on: client)
        try create(
            "set", replicas: -1, configs: ["min.insync.replicas": "3", "remote.copy.lag.ms": "5", "remote.copy.lag.bytes": "-1"], on: client
        )
        #expect(try values(of: "min.insync.replicas", type: 2, ["all", "one", "set"]) == [majority, 1, 3])
        #expect(try values(of: "remote.copy.lag.ms", type: 2, ["set"]) == [5])
    }

    @Test func everyReplicaDescribesAProducerWithTheLargestTimestampUntilItExpires() throws {
        let cluster = try ClusterFixture(nodes: 3) {
            $0.settings = ["producer.id.expiration.ms": "3000"]
        }
        let clients = try (1...3).map { try ClusterConnection(to: $0, of: cluster) }
        try create("a", replicas: 3, configs: ["message.timestamp.after.max.ms": "\(Int64.max)"], on: clients[0])
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence) = (5, 0, 0)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: .max)
        let leader = Int(try metadata(clients[0]).topics[0].partitions[0].leaderId)
        _ = try clients[leader - 1].send(NodeFixture.produce(try builder.finish(), to: "a"), version: 11)
        func timestamps() throws -> [Int64] {
            let request = DescribeProducersRequest.with { $0.topics = [.with { ($0.name, $0.partitionIndexes) = ("a", [0]) }] }
            return try clients.flatMap { try $0.send(request, version: 0).topics[0].partitions[0].activeProducers.map(\.lastTimestamp) }
        }
        #expect(try timestamps() == [.max, .max, .max])
        try cluster.advance(by: .seconds(7))
        #expect(try timestamps().isEmpty)
    }
}
