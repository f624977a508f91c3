import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import Testing

/// What one request may cost, and what it is told when that is used up.
@Suite struct RequestBudgetTests {
    private func fixture(answerBytes: Int = 64 << 20, work: Int = 500_000) throws -> NodeFixture {
        var limits = Limits()
        limits.groups.shards = 3
        limits.connections.requestAnswerBytesMax = answerBytes
        limits.connections.requestWorkMax = work
        return try NodeFixture(limits: limits)
    }

    private func bytesSent(_ fixture: NodeFixture) -> Int { fixture.cores.reduce(0) { $0 + Int($1.gateway.connections.traffic.bytesOut) } }

    @Test func aRepeatedGroupIsDescribedWithinTheBudget() throws {
        let fixture = try fixture(answerBytes: 100_000)
        var member = SimulatedMember(fixture, group: "g")
        #expect(try member.joinAlone(work: String(repeating: "w", count: 1000)) == .none)
        func describe(_ count: Int) throws -> [DescribeGroupsResponse.DescribedGroup] {
            let request = DescribeGroupsRequest.with { $0.groups = Array(repeating: "g", count: count) }
            return try fixture.ask(request, version: 6, on: fixture.connect(), as: DescribeGroupsResponse.self).groups
        }
        let few = try describe(10)
        #expect(few.count == 10 && few.allSatisfy { $0.errorCode == .none && $0.members.count == 1 })
        let before = bytesSent(fixture)
        let many = try describe(1000)
        #expect(many.count == 1000)
        #expect(many.first?.errorCode == ErrorCode.none && many.last?.errorCode == .policyViolation)
        #expect(many.last?.errorMessage?.contains("fewer groups") == true)
        #expect(bytesSent(fixture) - before < 300_000, "the refusals are short")
    }

    @Test func settingsAreReturnedWithinTheBudget() throws {
        let fixture = try fixture(answerBytes: 100_000)
        let request = DescribeConfigsRequest.with {
            $0.resources = (0..<1000).map { _ in
                .with {
                    $0.resourceType = 2
                    $0.resourceName = NodeFixture.topic
                    $0.configurationKeys = nil
                }
            }
        }
        let response: DescribeConfigsResponse = try fixture.ask(request, version: 4, on: fixture.connect())
        #expect(response.results.count == 1000)
        #expect(response.results.first?.errorCode == ErrorCode.none && response.results.first?.configs.isEmpty == false)
        #expect(response.results.last?.errorCode == .policyViolation)
        #expect(response.results.last?.errorMessage?.contains("fewer resources") == true)
    }

    @Test(arguments: [Int16(1), 5, 8]) func committedMetadataIsReturnedWithinTheBudget(version: Int16) throws {
        let fixture = try fixture(answerBytes: 100_000)
        let member = SimulatedMember(fixture, group: "g")
        var commit = member.commitRequest(5)
        commit.topics[0].partitions[0].committedMetadata = String(repeating: "m", count: 4000)
        let _: OffsetCommitResponse = try fixture.ask(commit, version: 8, on: member.client)
        let partitions = [Int32](repeating: 0, count: 1000)
        let request = OffsetFetchRequest.with {
            $0.groupId = "g"
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitionIndexes = partitions
                }
            ]
            $0.groups = [
                .with {
                    $0.groupId = "g"
                    $0.topics = [
                        .with {
                            $0.name = NodeFixture.topic
                            $0.partitionIndexes = partitions
                        }
                    ]
                }
            ]
        }
        let response: OffsetFetchResponse = try fixture.ask(request, version: version, on: member.client)
        let code =
            switch version {
            case 8...: response.groups[0].errorCode
            case 2...: response.errorCode
            default: response.topics[0].partitions[0].errorCode
            }
        #expect(code == .policyViolation)
        #expect(try fixture.committed("g") == 5)
    }

    /// Every API that takes lists refuses one that is too long, by an error in its answer: the connection stays.
    @Test(arguments: RequestSamples.all.keys.sorted()) func tooManyNamesAreRefusedByAnAnswer(_ api: ApiKey) throws {
        let sample = try #require(RequestSamples.all[api])
        let fixture = try fixture(work: 100)
        let client = fixture.connect()
        client.connection.received(try fixture.frame(sample.make(1000), version: sample.version), at: fixture.environment.clock.now)
        fixture.settle()
        for _ in 0..<100 where client.connection.requestsInFlight > 0 { fixture.advance(by: .milliseconds(5)) }
        #expect(client.connection.isOpen && client.connection.requestsInFlight == 0)
        // Bounded by other limits: what a group keeps of its members, how long a setting may be. ListOffsets tells first that a partition
        // was named twice, DescribeTransactions and ConsumerGroupDescribe that there is none of the name.
        let others: Set<ApiKey> = [
            .joinGroup, .syncGroup, .leaveGroup, .listGroups, .listConfigResources, .incrementalAlterConfigs, .listOffsets,
            .listTransactions, .describeTransactions, .consumerGroupHeartbeat, .consumerGroupDescribe, .shareGroupHeartbeat,
            .shareGroupDescribe, .streamsGroupHeartbeat, .streamsGroupDescribe,
        ]
        let reported = fixture.cores[0].gateway.connections.meter.failures.keys.filter { $0.apiKey == api }.map(\.error)
        if !others.contains(api) { #expect(reported.contains(.policyViolation), "\(api): \(reported)") }
    }

    @Test func thePrincipalIsFixedWhenTheRequestIsAdmitted() throws {
        let fixture = try fixture()
        let server = ScriptedServer()
        let connections = CoreConnections(
            core: 0, environment: fixture.environment, limits: ConnectionLimits(),
            budget: NodeBudget(bytesMax: 1 << 20, cores: fixture.environment.cores), server: server)
        let connection = connections.open(
            remote: "198.51.100.7:4242", listener: ListenerName("INSIDE"), principal: Principal(name: "alice"),
            output: ScriptedOutput(highWatermark: 1 << 20), at: .origin)
        connection.received(try fixture.frame(HeartbeatRequest(), version: 4), at: .origin)
        connection.principal = Principal(name: "bob")
        connection.received(try fixture.frame(HeartbeatRequest(), version: 4), at: .origin)
        #expect(server.requests.map(\.context.principal.name) == ["alice", "bob"])
        #expect(server.requests.map(\.context.listener.rawValue) == ["INSIDE", "INSIDE"])
    }
}
