import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import Testing

@testable import Gateway

/// Streams groups (KIP-1071) on a whole node. The client tests have ACLs, the audit log and a failover.
@Suite struct StreamsProtocolTests {
    private typealias Request = StreamsGroupHeartbeatRequest
    private typealias Response = StreamsGroupHeartbeatResponse

    private static func heartbeat(epoch: Int32, changelog: Request.TopicInfo = .with { $0.topic = "changes" }) -> Request {
        var part = Request.Subtopology()
        (part.subtopologyId, part.sourceTopics, part.stateChangelogTopics) = ("0", [NodeFixture.topic], [changelog])
        return .with {
            ($0.groupId, $0.memberId, $0.memberEpoch, $0.rebalanceTimeoutMs) = ("g", "a", epoch, 30_000)
            ($0.instanceId, $0.rackId, $0.taskOffsets, $0.taskEndOffsets) = (nil, nil, nil, nil)
            $0.topology = epoch == 0 ? .with { $0.subtopologies = [part] } : nil
        }
    }

    /// Joins, and sends heartbeats until the initial rebalance delay has passed.
    private func join(_ fixture: NodeFixture, with request: Request = heartbeat(epoch: 0)) throws -> Response {
        let client = fixture.connect()
        var response = try fixture.ask(request, version: 0, on: client, as: Response.self)
        for _ in 0..<2 where response.errorCode.isNone {
            fixture.advance(by: .seconds(2))
            response = try fixture.ask(Self.heartbeat(epoch: response.memberEpoch), version: 0, on: client, as: Response.self)
        }
        return response
    }

    @Test func theProtocolIsOffered() throws {
        let fixture = try NodeFixture()
        let request = ApiVersionsRequest.with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = ("test", "1") }
        let response = try fixture.ask(request, version: 3, on: fixture.connect(), as: ApiVersionsResponse.self)
        #expect(response.apiKeys.count { $0.apiKey == 88 || $0.apiKey == 89 } == 2)
        #expect(response.finalizedFeatures.first { $0.name == "streams.version" }?.maxVersionLevel == 1)
        #expect(try join(fixture).errorCode == .none)
    }

    @Test func aGroupGetsItsChangelogAndKeepsItsTasksThroughARestart() throws {
        let fixture = try NodeFixture()
        let joined = try join(fixture)
        #expect(joined.activeTasks?.map(\.partitions) == [[0, 1, 2]])
        try fixture.restart()
        let request = StreamsGroupDescribeRequest.with { $0.groups = ["g"] }
        let group = try fixture.ask(request, version: 0, on: fixture.connect(), as: StreamsGroupDescribeResponse.self).groups.first
        #expect(group?.state == "Stable" && group?.epoch == joined.memberEpoch)
        #expect(group?.topology?.subtopologies?.first?.stateChangelogTopics.map(\.numPartitions) == [3])
        #expect(group?.members.first?.assignment.activeTasks.map(\.partitions) == [[0, 1, 2]])
    }

    @Test func theStatusSaysWhyAnInternalTopicCannotBeCreated() throws {
        let changelog = Request.TopicInfo.with { ($0.topic, $0.replicationFactor) = ("changes", 5) }
        let response = try join(NodeFixture(), with: Self.heartbeat(epoch: 0, changelog: changelog))
        #expect(response.status?.contains { $0.statusCode == 3 && $0.statusDetail.contains("replication factor") } == true)
    }

    @Test(arguments: ["no name!", "__consumer_offsets", RegistryTopic.name]) func anInternalTopicNeedsAFreeAndValidName(name: String) throws
    {
        let request = Self.heartbeat(epoch: 0, changelog: .with { $0.topic = name })
        #expect(try join(NodeFixture(), with: request).errorCode == .streamsInvalidTopology)
    }
}
