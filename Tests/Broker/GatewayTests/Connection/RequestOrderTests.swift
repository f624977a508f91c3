import Authorization
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Testing

@testable import Gateway

/// A request sees the effects of the earlier ones on its connection, although its client has not awaited their responses.
@Suite struct RequestOrderTests {
    private static let topic = NodeFixture.topic

    private func connections() -> ConnectionsFixture {
        let fixture = ConnectionsFixture()
        for key in [ApiKey.offsetCommit, .createTopics, .deleteTopics] { fixture.server.served[key] = 0...4 }
        return fixture
    }

    private func frames(_ keys: [ApiKey]) -> ByteBuffer {
        Frames.stream(keys.enumerated().map { Frames.request(Int32($0), apiKey: $1.rawValue) })
    }

    @Test func anAdministrativeWriteRunsAloneAndOtherRequestsOverlap() {
        let fixture = connections()
        let (connection, output) = fixture.connect()
        connection.received(frames([.produce, .offsetCommit, .createTopics, .deleteTopics, .produce, .metadata]), at: .origin)
        connection.receivedEnd(at: .origin)
        var started: [Int] = []
        for id in 0..<6 {
            fixture.settle()
            started.append(fixture.server.requests.count)
            guard id < fixture.server.requests.count else { break }
            fixture.server.requests[id].respond(frame: Frames.response(Int32(id)))
        }
        fixture.settle()
        #expect(started == [2, 2, 3, 4, 6, 6])
        #expect(Frames.correlationIDs(output.sent) == Array(0..<6) && fixture.budget.bytesUsed == 0)
    }

    @Test func aStoppingNodeDoesNotStartAWriteThatWaits() {
        let fixture = connections()
        let (connection, _) = fixture.connect()
        connection.received(frames([.produce, .createTopics]), at: .origin)
        fixture.connections.drain(.shutdown)
        fixture.server.requests[0].respond(frame: Frames.response(0))
        fixture.settle()
        #expect(fixture.server.requests.count == 1 && !connection.isOpen && fixture.budget.bytesUsed == 0)
    }

    @Test func everyAuditedAPIOfAdministratorsRunsAlone() throws {
        let ofApplications: [ApiKey] = [.offsetCommit, .txnOffsetCommit, .leaveGroup, .initProducerId]
        let fixture = try NodeFixture()
        for route in fixture.cores[0].gateway.router.routes {
            let isWrite = route.forwarding.audit != nil && !ofApplications.contains(route.apiKey)
            #expect(RequestHead.isAdministrativeWrite(ByteBuffer(integer: route.apiKey.rawValue)) == isWrite, "\(route.apiKey)")
        }
    }

    /// Sends both requests before the node runs.
    private func together<First: RequestMessage, Second: RequestMessage>(
        _ first: First, _ firstVersion: Int16, _ second: Second, _ secondVersion: Int16, on client: ClusterConnection
    ) throws -> (First.Response, Second.Response) {
        let pending = (try client.submit(first, version: firstVersion), try client.submit(second, version: secondVersion))
        return (try client.receive(pending.0), try client.receive(pending.1))
    }

    /// A cluster with one partition, which node 1 leads.
    private func connect(nodes: Int32) throws -> (ClusterFixture, ClusterConnection) {
        let cluster = try ClusterFixture(nodes: nodes) { configuration in
            var authorization = Authorizer.Settings()
            authorization.superUsers = [Name("\(Principal.anonymous)")]
            configuration.authorization = authorization
        }
        let client = try ClusterConnection(to: 1, of: cluster)
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (Self.topic, -1, -1) }
        topic.assignments = [.with { $0.brokerIds = Array(1...nodes) }]
        let (_, described) = try together(
            CreateTopicsRequest.with { ($0.timeoutMs, $0.topics) = (5000, [topic]) }, 7, Self.metadata, 9, on: client)
        try #require(described.topics.map(\.partitions.count) == [1])
        try cluster.advance(by: .milliseconds(200))
        return (cluster, client)
    }

    private static var metadata: MetadataRequest { .with { $0.topics = nil } }

    private static func deleteRecords(before offset: Int64) -> DeleteRecordsRequest {
        var request = DeleteRecordsRequest.with { $0.timeoutMs = 5000 }
        request.topics = [.with { ($0.name, $0.partitions) = (topic, [.with { $0.offset = offset }]) }]
        return request
    }

    @Test(arguments: [Int32(1), 3]) func recordsAreDeletedInOrder(nodes: Int32) throws {
        let (_, client) = try connect(nodes: nodes)
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        for _ in 0..<2 { try builder.append(key: nil, value: ByteBuffer(string: "x"), timestamp: 1_700_000_000_000) }
        let batch = try builder.finish()
        _ = try client.send(NodeFixture.produce(batch), version: 9)
        var earliest = ListOffsetsRequest.with { $0.replicaId = -1 }
        earliest.topics = [.with { ($0.name, $0.partitions) = (Self.topic, [.with { $0.timestamp = -2 }]) }]
        #expect(try together(Self.deleteRecords(before: 1), 2, earliest, 7, on: client).1.topics[0].partitions[0].offset == 1)
        let (_, purge) = try together(NodeFixture.produce(batch), 9, Self.deleteRecords(before: -1), 2, on: client)
        #expect(purge.topics[0].partitions[0].lowWatermark == 4)
    }

    @Test func aWriteEndsALongPollBeforeIt() throws {
        let (cluster, client) = try connect(nodes: 1)
        let clock = try #require(cluster.members[1]).environment.clock
        let start = clock.now
        _ = try together(NodeFixture.fetch(from: 0, maxWaitMs: 5000), 12, Self.deleteRecords(before: 0), 2, on: client)
        #expect(clock.now - start < .seconds(1))
    }

    @Test(arguments: [Int32(1), 3]) func topicsChangeInOrder(nodes: Int32) throws {
        let (_, client) = try connect(nodes: nodes)
        var growth = CreatePartitionsRequest.with { $0.timeoutMs = 5000 }
        growth.topics = [.with { ($0.name, $0.count, $0.assignments) = (Self.topic, 2, nil) }]
        #expect(try together(growth, 3, Self.metadata, 9, on: client).1.topics.map(\.partitions.count) == [2])

        var change = IncrementalAlterConfigsRequest.with { $0.resources = [.with { ($0.resourceType, $0.resourceName) = (2, Self.topic) }] }
        change.resources[0].configs = [.with { ($0.name, $0.value) = ("retention.ms", "12345") }]
        var query = DescribeConfigsRequest.with { $0.resources = [.with { ($0.resourceType, $0.resourceName) = (2, Self.topic) }] }
        query.resources[0].configurationKeys = ["retention.ms"]
        #expect(try together(change, 1, query, 4, on: client).1.results[0].configs.map(\.value) == ["12345"])

        let deletion = DeleteTopicsRequest.with { ($0.timeoutMs, $0.topicNames) = (5000, [Self.topic]) }
        #expect(try together(deletion, 5, Self.metadata, 9, on: client).1.topics.isEmpty)
    }

    @Test(arguments: [Int32(1), 3]) func aclsAndQuotasChangeInOrder(nodes: Int32) throws {
        let (_, client) = try connect(nodes: nodes)
        let acl = CreateAclsRequest.AclCreation.with {
            ($0.resourceType, $0.resourceName, $0.resourcePatternType) = (2, Self.topic, 3)
            ($0.principal, $0.host, $0.operation, $0.permissionType) = ("User:alice", "*", 4, 3)
        }
        let all = DescribeAclsRequest.with {
            ($0.resourceTypeFilter, $0.patternTypeFilter, $0.operation, $0.permissionType) = (1, 1, 1, 1)
            ($0.resourceNameFilter, $0.principalFilter, $0.hostFilter) = (nil, nil, nil)
        }
        #expect(try together(CreateAclsRequest.with { $0.creations = [acl] }, 3, all, 3, on: client).1.resources.count == 1)

        let filter = DeleteAclsRequest.DeleteAclsFilter.with {
            ($0.resourceTypeFilter, $0.patternTypeFilter, $0.operation, $0.permissionType) = (1, 1, 1, 1)
            ($0.resourceNameFilter, $0.principalFilter, $0.hostFilter) = (nil, nil, nil)
        }
        let (deleted, left) = try together(DeleteAclsRequest.with { $0.filters = [filter] }, 3, all, 3, on: client)
        #expect(left.resources.isEmpty)
        #expect(deleted.filterResults[0].errorMessage == nil && deleted.filterResults[0].matchingAcls.map(\.errorMessage) == [nil])

        let quota = AlterClientQuotasRequest.EntryData.with {
            $0.entity = [.with { ($0.entityType, $0.entityName) = ("client-id", "other") }]
            $0.ops = [.with { ($0.key, $0.value) = ("producer_byte_rate", 1000) }]
        }
        let (_, quotas) = try together(
            AlterClientQuotasRequest.with { $0.entries = [quota] }, 1, DescribeClientQuotasRequest(), 1, on: client)
        #expect(quotas.entries?.count == 1)
    }

    @Test(arguments: [Int32(1), 3]) func offsetsAreDeletedInOrder(nodes: Int32) throws {
        let (cluster, first) = try connect(nodes: nodes)
        let coordinator = try first.send(FindCoordinatorRequest.with { $0.key = "g" }, version: 3).nodeId
        let client = try ClusterConnection(to: coordinator, of: cluster)
        var commit = OffsetCommitRequest.with { $0.groupId = "g" }
        commit.topics = [.with { ($0.name, $0.partitions) = (Self.topic, [.with { $0.committedOffset = 0 }]) }]
        var deletion = OffsetDeleteRequest.with { $0.groupId = "g" }
        deletion.topics = [.with { ($0.name, $0.partitions) = (Self.topic, [.with { $0.partitionIndex = 0 }]) }]
        let fetch = OffsetFetchRequest.with { ($0.groupId, $0.topics) = ("g", nil) }
        #expect(try together(commit, 8, fetch, 7, on: client).1.topics.count == 1)
        #expect(try together(deletion, 0, fetch, 7, on: client).1.topics.isEmpty)
        let (_, deleted) = try together(commit, 8, DeleteGroupsRequest.with { $0.groupsNames = ["g"] }, 2, on: client)
        #expect(deleted.results.map(\.errorCode) == [.none])
        #expect(try client.send(fetch, version: 7).topics.isEmpty)
    }
}
