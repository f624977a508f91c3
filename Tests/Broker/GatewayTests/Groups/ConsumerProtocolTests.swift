import Authorization
import ClusterHealth
import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import Quotas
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

    @Test func theProtocolIsOffered() throws {
        let fixture = try NodeFixture()
        let request = ApiVersionsRequest.with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = ("test", "1") }
        let response = try fixture.ask(request, version: 3, on: fixture.connect(), as: ApiVersionsResponse.self)
        #expect(response.apiKeys.count { $0.apiKey == 68 || $0.apiKey == 69 } == 2)
        #expect(response.apiKeys.filter { $0.apiKey == 28 || $0.apiKey == 42 }.map(\.maxVersion) == [6, 3])
        #expect(response.finalizedFeatures.first { $0.name == "group.version" }?.maxVersionLevel == 1)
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
        let witness = fixture.connect()
        // The fixture's own connection must be older than the close, or it would count as the client's return.
        fixture.advance(by: .milliseconds(10))
        reader.connection.closedByPeer()
        client.connection.closedByPeer()
        for _ in 0..<10 {
            fixture.advance(by: .milliseconds(500))
            try fixture.send(Self.join("b"), version: 1, on: witness)
        }
        #expect(try describe(fixture)?.members.map(\.memberId) == ["b"])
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

    @Test func anExplanationHidesTheTopicsThatADescriptionHides() throws {
        let fixture = try NodeFixture()
        var settings = Authorizer.Settings()
        settings.sharesUnruled = true
        fixture.reconfigure = { [settings] in $0.authorization = settings }
        try fixture.restart()
        let client = fixture.connect()
        let joined = try fixture.ask(Self.join("a"), version: 1, on: client, as: Response.self)
        let growth = CreatePartitionsRequest.with {
            $0.timeoutMs = 1000
            $0.topics = [.with { ($0.name, $0.count, $0.assignments) = (NodeFixture.topic, 4, nil) }]
        }
        _ = try fixture.ask(growth, version: 2, on: client, as: CreatePartitionsResponse.self)
        _ = try fixture.ask(Self.acknowledge(joined), version: 1, on: client, as: Response.self)
        func explain() throws -> DescribeGroupsResponse.DescribedGroup {
            let request = DescribeGroupsRequest.with { ($0.groups, $0.explainRebalances) = (["g"], true) }
            return try #require(try fixture.ask(request, version: 6, on: client, as: DescribeGroupsResponse.self).groups.first)
        }
        #expect(try explain().rebalances.flatMap(\.causes).map(\.detail) == ["", NodeFixture.topic])

        let onlyForAlice = CreateAclsRequest.with {
            $0.creations = [
                .with {
                    ($0.resourceType, $0.resourceName, $0.principal, $0.host) = (2, NodeFixture.topic, "User:alice", "*")
                    ($0.operation, $0.permissionType) = (3, 3)
                }
            ]
        }
        _ = try fixture.ask(onlyForAlice, version: 2, on: client, as: CreateAclsResponse.self)
        let refused = try explain()
        #expect(refused.errorCode == .topicAuthorizationFailed && refused.members.isEmpty && refused.rebalances.isEmpty)
        #expect(try describe(fixture)?.errorCode == .topicAuthorizationFailed)
        let leave = ConsumerGroupHeartbeatRequest.with { ($0.groupId, $0.memberId, $0.memberEpoch) = ("g", "a", -1) }
        _ = try fixture.ask(leave, version: 1, on: client, as: Response.self)
        #expect(try explain().rebalances.flatMap(\.causes).map(\.detail) == ["", "", ""])
    }

    @Test func aRequestQuotaThrottlesBothRequestsAndCostsNoMemberItsPlace() throws {
        let fixture = try NodeFixture()
        let quota = AlterClientQuotasRequest.with {
            $0.entries = [
                .with {
                    $0.entity = [.with { ($0.entityType, $0.entityName) = ("client-id", "tester") }]
                    $0.ops = [.with { ($0.key, $0.value) = ("request_percentage", 1) }]
                }
            ]
        }
        let client = fixture.connect()
        _ = try fixture.ask(quota, version: 1, on: client, as: AlterClientQuotasResponse.self)
        // The fixture's requests take no time, so charge the client for earlier ones.
        let gateway = fixture.node.gateway
        let limit = try #require(gateway.metadata.current.quotas.limit(.requestTime, user: Name("ANONYMOUS"), clientID: Name("tester")))
        _ = gateway.quotas.charge(1, to: limit, at: fixture.environment.clock.now)

        let joined = try fixture.ask(Self.join("a"), version: 1, on: client, as: Response.self)
        #expect(joined.throttleTimeMs == 1000 && Self.partitionCount(joined) == 3)
        try fixture.send(Self.acknowledge(joined), version: 1, on: client)
        #expect(try fixture.answers(client, version: 1, as: Response.self).isEmpty)
        fixture.advance(by: .seconds(1))
        #expect(try fixture.answers(client, version: 1, as: Response.self).map(\.errorCode) == [ErrorCode.none])
        let request = ConsumerGroupDescribeRequest.with { $0.groupIds = ["g"] }
        let described = try fixture.ask(request, version: 1, on: fixture.connect(), as: ConsumerGroupDescribeResponse.self)
        #expect(described.throttleTimeMs == 1000 && described.groups.map(\.groupState) == ["Stable"])
    }

    @Test func aStalledRebalanceIsAWarningUntilItEnds() throws {
        var limits = Limits()
        limits.groups.rebalanceStallMax = .seconds(10)
        let fixture = try NodeFixture(limits: limits)
        let client = fixture.connect()
        let joined = try fixture.ask(Self.join("a"), version: 1, on: client, as: Response.self)
        _ = try fixture.ask(Self.join("b"), version: 1, on: fixture.connect(), as: Response.self)
        _ = try fixture.ask(Self.acknowledge(joined), version: 1, on: client, as: Response.self)
        fixture.advance(by: .seconds(10))
        let problems = HealthVerdict(fixture.node.gateway.health.facts).problems
        #expect(problems.map(\.text) == ["node 1: a rebalance has stalled for 10 s: group g waits for member a to revoke partitions"])
        #expect(problems.map(\.kind) == [.rebalanceStuck] && problems.map(\.severity) == [.warning])
        // The member's rebalance timeout ends.
        fixture.advance(by: .seconds(20))
        fixture.advance(by: .seconds(1))
        #expect(HealthVerdict(fixture.node.gateway.health.facts).problems.isEmpty)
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
