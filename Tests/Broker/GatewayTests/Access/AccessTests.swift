import Authorization
import ClusterMetadata
import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import Testing

@testable import Gateway

/// Rules of who may do what, as clients meet them. What each request needs is held against Kafka's own answers by
/// `scripts/suites/behaviour acls`.
@Suite struct AccessTests {
    private static let refusals: Set<ErrorCode> = [
        .topicAuthorizationFailed, .groupAuthorizationFailed, .clusterAuthorizationFailed, .transactionalIdAuthorizationFailed,
    ]
    /// Answered to everybody: before a login, where the nodes are, and lists, in which the client finds what it may describe. Tokens are
    /// for who has logged in.
    private static let open: Set<ApiKey> = [
        .apiVersions, .saslHandshake, .saslAuthenticate, .describeCluster, .listGroups, .listTransactions,
        .createDelegationToken, .renewDelegationToken, .expireDelegationToken, .describeDelegationToken,
    ]

    private static func samples() -> [(api: ApiKey, version: Int16, message: any RequestMessage)] {
        let small: [(ApiKey, Int16, any RequestMessage)] = [
            (.initProducerId, 4, InitProducerIdRequest.with { ($0.producerId, $0.producerEpoch) = (-1, -1) }),
            (.heartbeat, 4, HeartbeatRequest()), (.unregisterBroker, 0, UnregisterBrokerRequest()),
            (.addOffsetsToTxn, 3, AddOffsetsToTxnRequest()), (.endTxn, 3, EndTxnRequest()), (.describeAcls, 3, DescribeAclsRequest()),
        ]
        return RequestSamples.all.map { ($0.key, $0.value.version, $0.value.make(3)) }.sorted { $0.0 < $1.0 } + small
    }

    @Test func aUserWithoutACLsIsDeniedEveryRequest() throws {
        let samples = Self.samples()
        #expect(Set(samples.map(\.api)).union(Self.open) == Set(ApiKey.allCases.filter { Router.allAPIs.versions(of: $0) != nil }))
        for (api, version, message) in samples where !Self.open.contains(api) {
            let fixture = GatewayFixture(partitions: 2, authorization: Authorizer.Settings())
            let (connection, _) = fixture.connect()
            try fixture.send(message, version: version, on: connection)
            let reported = Set(fixture.cores[0].connections.meter.failures.keys.map(\.error))
            #expect(!reported.isEmpty && reported.isSubset(of: Self.refusals), "\(api): \(reported)")
        }
    }

    @Test func aRuleLetsItsPrincipalIn() throws {
        let rule = AccessRule(
            .allow, .describe, on: ResourcePattern(.topic, GatewayFixture.topic), to: "User:ANONYMOUS", from: "198.51.100.0/24")
        let fixture = GatewayFixture(partitions: 1, authorization: Authorizer.Settings()) { $0.replay(.addRules([rule])) }
        let client = fixture.connect()
        let wanted = DescribeTopicPartitionsRequest.with {
            $0.topics = [GatewayFixture.topic, "other"].map { name in .with { $0.name = name } }
        }
        let response = try #require(try fixture.ask(wanted, version: 0, on: client, as: DescribeTopicPartitionsResponse.self))
        #expect(response.topics.first { $0.name == "other" }?.errorCode == .topicAuthorizationFailed)
        #expect(response.topics.first { $0.name == GatewayFixture.topic }?.partitions.count == 1)
        let all = try #require(try fixture.ask(MetadataRequest.with { $0.topics = nil }, version: 9, on: client, as: MetadataResponse.self))
        #expect(all.topics.map(\.name) == [GatewayFixture.topic])
    }

    private func gateway(allowing grants: [(AccessOperation, ResourceType, String)]) -> GatewayFixture {
        let rules = grants.map { AccessRule(.allow, $0.0, on: ResourcePattern($0.1, $0.2), to: "User:ANONYMOUS", from: "198.51.100.0/24") }
        return GatewayFixture(partitions: 1, authorization: Authorizer.Settings()) { $0.replay(.addRules(rules)) }
    }

    @Test(arguments: [5, 6] as [Int16])
    func describeIsEnoughToLearnThatATopicToDeleteIsMissing(version: Int16) throws {
        let fixture = gateway(allowing: [(.describe, .topic, "missing"), (.describe, .topic, GatewayFixture.topic)])
        let names = ["missing", GatewayFixture.topic, "hidden"]
        var request = DeleteTopicsRequest()
        if version < 6 { request.topicNames = names } else { request.topics = names.map { name in .with { $0.name = name } } }
        let response = try #require(try fixture.ask(request, version: version, on: fixture.connect(), as: DeleteTopicsResponse.self))
        #expect(response.responses.map(\.errorCode) == [.unknownTopicOrPartition, .topicAuthorizationFailed, .topicAuthorizationFailed])
    }

    @Test(arguments: [(true, false), (false, true), (true, true)])
    func aFetchWithAReplicaIDNeedsClusterActionAndRead(mayRead: Bool, mayAct: Bool) throws {
        let fixture = gateway(allowing: [
            (mayRead ? .read : .describe, .topic, GatewayFixture.topic),
            (mayAct ? .clusterAction : .describe, .cluster, ResourceType.clusterName),
        ])
        let request = GatewayFixture.fetch([0: 0]) { ($0.replicaId, $0.maxWaitMs) = (7, 0) }
        let response = try #require(try fixture.ask(request, version: 12, on: fixture.connect(), as: FetchResponse.self))
        #expect(response.responses.flatMap(\.partitions).map(\.errorCode) == [mayRead && mayAct ? .none : .topicAuthorizationFailed])
    }

    @Test func clusterActionIsEnoughForOffsetForLeaderEpoch() throws {
        let fixture = gateway(allowing: [(.clusterAction, .cluster, ResourceType.clusterName)])
        let request = OffsetForLeaderEpochRequest.with { $0.topics = [.with { ($0.topic, $0.partitions) = ("missing", [.init()]) }] }
        let response = try #require(try fixture.ask(request, version: 4, on: fixture.connect(), as: OffsetForLeaderEpochResponse.self))
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [.unknownTopicOrPartition])
    }

    @Test func inATrialNothingIsRefusedAndAllIsNoted() throws {
        var settings = Authorizer.Settings()
        settings.isTrial = true
        let fixture = GatewayFixture(partitions: 1, authorization: settings)
        let client = fixture.connect()
        for _ in 0..<3 {
            let wanted = DescribeTopicPartitionsRequest.with { $0.topics = [.with { $0.name = GatewayFixture.topic }] }
            let response = try fixture.ask(wanted, version: 0, on: client, as: DescribeTopicPartitionsResponse.self)
            #expect(response?.topics.first?.errorCode == ErrorCode.none)
        }
        let noted = try #require(fixture.shared.refusals.all.first)
        #expect(noted.refusal.operation == .describe && noted.refusal.name == Name(GatewayFixture.topic) && noted.count.times == 3)
        #expect(noted.refusal.principal == Name("User:ANONYMOUS") && noted.refusal.address == "198.51.100.7")
    }

    /// The cluster's owner may ask more than Kafka does of who moves offsets from outside.
    @Test(arguments: ["read", "delete"]) func resettingOffsetsNeedsTheConfiguredOperation(needed: String) throws {
        let acls = [
            AccessRule(.allow, .read, on: ResourcePattern(.topic, GatewayFixture.topic), to: "User:*"),
            AccessRule(.allow, .read, on: ResourcePattern(.group, "g"), to: "User:*"),
        ]
        let fixture = GatewayFixture(partitions: 1, authorization: Authorizer.Settings()) {
            $0.replay(.addRules(acls))
            $0.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: "group.reset.operation", value: needed)]))
        }
        func commit(generation: Int32) throws -> ErrorCode? {
            let request = OffsetCommitRequest.with {
                ($0.groupId, $0.generationIdOrMemberEpoch, $0.memberId) = ("g", generation, "member")
                $0.topics = [
                    .with { ($0.name, $0.partitions) = (GatewayFixture.topic, [OffsetCommitRequest.OffsetCommitRequestPartition()]) }
                ]
            }
            let response = try fixture.ask(request, version: 8, on: fixture.connect(), as: OffsetCommitResponse.self)
            return response?.topics.first?.partitions.first?.errorCode
        }
        // There is no coordinator here: who is let through hears so, or waits for one.
        #expect(try commit(generation: 3) != .groupAuthorizationFailed)
        #expect(try (commit(generation: -1) == .groupAuthorizationFailed) == (needed == "delete"))
    }

    /// A fetch waits long: the rules may be others by the time that there are records.
    @Test func aWaitingRequestIsDeniedOnceItsACLIsDeleted() throws {
        let rule = AccessRule(.allow, .read, on: ResourcePattern(.topic, GatewayFixture.topic), to: "User:*")
        let fixture = GatewayFixture(partitions: 1, authorization: Authorizer.Settings()) { $0.replay(.addRules([rule])) }
        let (connection, output) = fixture.connect()
        try fixture.send(GatewayFixture.fetch([0: 0]), version: 11, on: connection)
        #expect(try fixture.answers(output, version: 11).isEmpty)
        var image = fixture.shared.metadata.current
        image.replay(.removeRules([rule]))
        fixture.shared.metadata.publish(image)
        try fixture.put(GatewayFixture.batch(at: 0), in: 0)
        let response = try #require(try fixture.answers(output, version: 11).first)
        #expect(response.responses.first?.partitions.first?.errorCode == .topicAuthorizationFailed)
        #expect(response.recordBytes == [0: 0])
    }
}
