import Authorization
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import Testing

@testable import Gateway

/// Requests with too long strings or too many names, and long names that an earlier release has stored.
@Suite struct OversizedRequestTests {
    private static func find(_ keys: [String]) -> FindCoordinatorRequest { .with { $0.coordinatorKeys = keys } }

    @Test(arguments: [(32_767, true), (32_768, false)]) func aStringHasKafkasLimit(bytes: Int, isServed: Bool) throws {
        let fixture = GatewayFixture(partitions: 1)
        let client = fixture.connect()
        let request = Self.find([String(repeating: "x", count: bytes)])
        let response = try fixture.ask(request, version: 4, on: client, as: FindCoordinatorResponse.self)
        #expect(client.connection.isOpen == isServed)
        #expect(response?.coordinators.first?.key.utf8.count == (isServed ? bytes : nil))
        #expect(fixture.environment.lines.contains { $0.contains("a string of 32768 bytes") } == !isServed)
    }

    @Test func anErrorMessageThatQuotesALongNameIsShortened() throws {
        let fixture = try NodeFixture()
        let name = String(repeating: "é", count: 16_383)
        let response: DescribeGroupsResponse = try fixture.ask(
            DescribeGroupsRequest.with { $0.groups = [name] }, version: 6, on: fixture.connect())
        let message = try #require(response.groups.first?.errorMessage)
        #expect(response.groups.first?.groupId == name)
        #expect((32_760...32_767).contains(message.utf8.count) && message.hasSuffix("é..."))
    }

    @Test func aStoredGroupWithALongNameOpensListsAndExpires() throws {
        let fixture = try NodeFixture()
        // Past the decoder, as in an earlier release.
        let scripted = ConnectionsFixture()
        scripted.connect().connection.received(Frames.request(1), at: .origin)
        let commit = SimulatedMember(fixture, group: String(repeating: "g", count: 40_000)).commitRequest(5)
        let core = fixture.cores[0].gateway
        let handler = OffsetCommitHandler(
            cluster: core.cluster, coordinatorClient: core.coordinatorClient, disconnects: core.disconnects, gate: core.groupAdmission)
        handler.handle(commit, scripted.server.requests[0])
        for _ in 0..<10 { fixture.advance(by: .milliseconds(5)) }
        try fixture.restart()
        func listed(_ version: Int16) throws -> [Int] {
            let response: ListGroupsResponse = try fixture.ask(ListGroupsRequest(), version: version, on: fixture.connect())
            return response.groups.map(\.groupId.utf8.count)
        }
        #expect(try listed(2) == [32_767])
        #expect(try listed(5) == [32_767])
        for _ in 0..<10 { fixture.advance(by: .seconds(86_400)) }
        #expect(try listed(5).isEmpty)
    }

    @Test func aListFarAboveTheLimitIsNotDecoded() throws {
        let fixture = GatewayFixture(partitions: 1, authorization: Authorizer.Settings())
        let client = fixture.connect()
        try fixture.send(Self.find(Array(repeating: "", count: 200_001)), version: 4, on: client.connection)
        #expect(!client.connection.isOpen)
        #expect(fixture.environment.lines.contains { $0.contains("more than 200000 elements") })
        #expect(fixture.shared.refusals.all.isEmpty)
    }

    @Test(arguments: [(100_000, 500), (20_000, 0)])
    func manyRefusedNamesPauseTheConnectionAndFewAreRecorded(workMax: Int, recorded: Int) throws {
        var limits = Limits()
        limits.connections.requestWorkMax = workMax
        let fixture = GatewayFixture(partitions: 1, limits: limits, authorization: Authorizer.Settings())
        let client = fixture.connect()
        let response = try fixture.ask(
            Self.find(Array(repeating: "g", count: 20_001)), version: 4, on: client, as: FindCoordinatorResponse.self)
        #expect(response?.coordinators.count { $0.errorCode == (recorded > 0 ? .groupAuthorizationFailed : .policyViolation) } == 20_001)
        #expect(fixture.shared.refusals.all.reduce(0) { $0 + $1.count.times } == recorded)
        #expect(fixture.environment.lines.count { $0.contains("20001 refused names") } == 1)
        #expect(try fixture.ask(Self.find(["g"]), version: 4, on: client, as: FindCoordinatorResponse.self) == nil)
        fixture.environment.time.withLock { $0 = $0 + .milliseconds(501) }
        fixture.settle()
        #expect(try fixture.answers(client.output, version: 4, as: FindCoordinatorResponse.self).count == 1)
    }

    @Test func aLongBurstOfRequestsIsServedOverSeveralTurns() throws {
        let fixture = GatewayFixture(partitions: 1)
        let client = fixture.connect()
        var writer = WireWriter()
        var burst = ByteBuffer()
        for _ in 0..<100 {
            let frame = try Self.find(["g"]).frame(correlationId: 7, clientId: "tester", version: 4, with: &writer)
            burst.writeImmutableBuffer(try #require(frame.joined()))
        }
        client.connection.received(burst, at: .origin)
        #expect(client.connection.counters.requests == 16)
        fixture.settle()
        #expect(try fixture.answers(client.output, version: 4, as: FindCoordinatorResponse.self).count == 100)
    }

    @Test func theElementsOfAllListsCountTogether() throws {
        let request = OffsetFetchRequest.with { $0.topics = Array(repeating: .with { $0.partitionIndexes = [0, 1, 2] }, count: 3) }
        let bytes = try #require(try request.encode(version: 7).joined())
        var limits = DecodingLimits()
        limits.elementsMax = 12
        #expect(try OffsetFetchRequest.decode(prefixOf: bytes, version: 7, limits: limits).topics?.count == 3)
        limits.elementsMax = 11
        #expect(throws: ProtocolError.tooMuchMemory) { try OffsetFetchRequest.decode(prefixOf: bytes, version: 7, limits: limits) }
    }

    /// In a trial of the ACLs every check is counted and none refuses, so each handler reaches its lists.
    @Test(arguments: RequestSamples.all.keys.sorted()) func tooManyNamesAreNeitherAuthorizedNorServed(_ api: ApiKey) throws {
        let sample = try #require(RequestSamples.all[api])
        var limits = Limits()
        limits.connections.requestWorkMax = 20
        var settings = Authorizer.Settings()
        settings.isTrial = true
        let fixture = GatewayFixture(partitions: 2, limits: limits, authorization: settings)
        try fixture.send(sample.make(200), version: sample.version, on: fixture.connect().connection)
        let checks = fixture.shared.refusals.all.reduce(0) { $0 + Int($1.1.times) }
        #expect(checks <= 21, "\(api)")
        #expect(fixture.engines.allSatisfy { $0.appended.isEmpty && $0.queries.isEmpty && $0.reads == 0 }, "\(api)")
    }

    @Test func namesThatWereNotAuthorizedAreAllRefused() throws {
        var limits = Limits()
        limits.connections.requestWorkMax = 20
        let fixture = GatewayFixture(partitions: 1, limits: limits, authorization: Authorizer.Settings())
        // Without the duplicates this would be within the limit.
        let request = DeleteGroupsRequest.with { $0.groupsNames = Array(repeating: "g", count: 21) }
        let response = try fixture.ask(request, version: 2, on: fixture.connect(), as: DeleteGroupsResponse.self)
        #expect(response?.results.map(\.errorCode) == [.policyViolation])
        #expect(fixture.shared.refusals.all.isEmpty)
    }
}
