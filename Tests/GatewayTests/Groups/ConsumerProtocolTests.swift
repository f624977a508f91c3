import Authorization
import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@testable import Gateway

/// The consumer protocol (KIP-848) on a whole node.
@Suite struct ConsumerProtocolTests {
    private typealias Response = ConsumerGroupHeartbeatResponse

    private static func join(_ member: String, topics: [String] = [NodeFixture.topic]) -> ConsumerGroupHeartbeatRequest {
        .with {
            ($0.groupId, $0.memberId, $0.rebalanceTimeoutMs) = ("g", member, 30_000)
            ($0.subscribedTopicNames, $0.topicPartitions) = (topics, [])
        }
    }

    private static func acknowledge(_ response: Response) -> ConsumerGroupHeartbeatRequest {
        .with {
            ($0.groupId, $0.memberId, $0.memberEpoch) = ("g", response.memberId ?? "", response.memberEpoch)
            $0.topicPartitions = response.assignment?.topicPartitions.map { topic in
                .with { ($0.topicId, $0.partitions) = (topic.topicId, topic.partitions) }
            }
        }
    }

    private static func partitionCount(_ response: Response?) -> Int? { response?.assignment?.topicPartitions.flatMap(\.partitions).count }

    /// A Java client whose heartbeat is being held.
    private func heldMember(_ fixture: NodeFixture, core: Int = 0) throws -> NodeFixture.Client {
        let client = fixture.connect(core: core)
        client.connection.clientSoftware = ClientSoftware(name: "apache-kafka-java", version: "4.3.0")
        let joined = try fixture.ask(Self.join("a"), version: 1, on: client, as: Response.self)
        try fixture.send(Self.acknowledge(joined), version: 1, on: client)
        #expect(try fixture.answers(client, version: 1, as: Response.self).isEmpty)
        return client
    }

    private func describe(_ fixture: NodeFixture) throws -> ConsumerGroupDescribeResponse.DescribedGroup? {
        let request = ConsumerGroupDescribeRequest.with { $0.groupIds = ["g"] }
        return try fixture.ask(request, version: 1, on: fixture.connect(), as: ConsumerGroupDescribeResponse.self).groups.first
    }

    @Test(arguments: [false, true]) func theProtocolIsOfferedFromItsFeatureLevel(hasLevel: Bool) throws {
        let fixture = try NodeFixture(features: .first...(hasLevel ? .consumerProtocol : FeatureLevel.consumerProtocol.previous))
        let request = ApiVersionsRequest.with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = ("test", "1") }
        let response = try fixture.ask(request, version: 3, on: fixture.connect(), as: ApiVersionsResponse.self)
        #expect(response.apiKeys.count { $0.apiKey == 68 || $0.apiKey == 69 } == (hasLevel ? 2 : 0))
        #expect(response.finalizedFeatures.first { $0.name == "group.version" }?.maxVersionLevel == (hasLevel ? 1 : nil))
    }

    @Test(arguments: [0, 1]) func aHeldHeartbeatReportsAJoinAtOnce(core: Int) throws {
        let fixture = try NodeFixture(partitions: 4)
        let first = try heldMember(fixture, core: core)
        try fixture.send(Self.join("b"), version: 1, on: fixture.connect())
        fixture.advance(by: .milliseconds(1))
        #expect(try Self.partitionCount(fixture.answers(first, version: 1, as: Response.self).first) == 2)
    }

    @Test(arguments: [0, 1]) func aLeaveDoesNotWaitBehindAHeldHeartbeat(core: Int) throws {
        let fixture = try NodeFixture()
        let client = try heldMember(fixture, core: core)
        let leave = ConsumerGroupHeartbeatRequest.with { ($0.groupId, $0.memberId, $0.memberEpoch) = ("g", "a", -1) }
        try fixture.send(leave, version: 1, on: client)
        #expect(try fixture.answers(client, version: 1, as: Response.self).map(\.memberEpoch) == [2, -1])
    }

    @Test func aMemberWhoseClientIsGoneIsRemovedWithinFiveSeconds() throws {
        let fixture = try NodeFixture()
        let (client, reader) = (try heldMember(fixture), fixture.connect())
        _ = try fixture.ask(MetadataRequest(), version: 9, on: reader, as: MetadataResponse.self)
        // The fixture's own connection must be older than the close, or it would count as the client's return.
        fixture.advance(by: .milliseconds(10))
        reader.connection.closedByPeer()
        client.connection.closedByPeer()
        for _ in 0..<10 { fixture.advance(by: .milliseconds(500)) }
        let state = try describe(fixture)?.groupState
        #expect(state == "Empty")
    }

    @Test func aGroupThatIsAssignedOnAWorkerSurvivesARestart() throws {
        var limits = Limits()
        limits.groups.inlineAssignmentMax = 1
        let fixture = try NodeFixture(limits: limits)
        let joined = try fixture.ask(Self.join("a"), version: 1, on: fixture.connect(), as: Response.self)
        #expect(Self.partitionCount(joined) == 3)
        try fixture.restart()
        let response = try fixture.ask(Self.acknowledge(joined), version: 1, on: fixture.connect(), as: Response.self)
        #expect(response.errorCode == .none && response.memberEpoch == joined.memberEpoch)
        #expect(try describe(fixture)?.members.first?.assignment.topicPartitions.map(\.topicName) == [NodeFixture.topic])
    }

    @Test func aSubscriptionNeedsDescribeOnItsTopics() throws {
        let rule = AccessRule(.allow, .read, on: ResourcePattern(.group, "g"), to: "User:ANONYMOUS", from: "*")
        let fixture = GatewayFixture(partitions: 1, authorization: Authorizer.Settings()) { $0.replay(.addRules([rule])) }
        let response = try fixture.ask(Self.join("a", topics: [GatewayFixture.topic]), version: 1, on: fixture.connect(), as: Response.self)
        #expect(response?.errorCode == .topicAuthorizationFailed)
    }

    @Test func theCatalogAppliesACLsAndSettings() {
        var image = MetadataImage()
        image.replay(.addRules([AccessRule(.allow, .read, on: ResourcePattern(.topic, "open"), to: "User:alice", from: "*")]))
        let settings = BrokerSettings(staticConfigs: [
            "group.consumer.assignors": "org.apache.kafka.coordinator.group.assignor.RangeAssignor,com.example.Custom,uniform",
            "group.consumer.migration.policy": "UPGRADE", "group.consumer.session.timeout.ms": "50000",
        ])
        let catalog = MetadataCatalog(image, settings, authorization: Authorizer.Settings())
        #expect(catalog.describable(["open", "secret"], by: "User:alice", at: "10.0.0.1") == ["open"])
        #expect(
            catalog.settings
                == ConsumerGroupSettings(
                    assignors: ["range", "uniform"], membersMax: Int(Int32.max), allowsUpgrade: true, allowsDowngrade: false))
        #expect(catalog.timing(of: "g").sessionTimeout == .seconds(50))
    }
}
