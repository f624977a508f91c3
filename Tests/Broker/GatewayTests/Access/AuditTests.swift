import AdminProtocol
import Authentication
import Authorization
import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import RecordFormats
import Synchronization
import Testing

@testable import Gateway

/// `Tests/Clients/security/test_audit.py` has the events of real clients.
@Suite struct AuditTests {
    private final class Output: Sendable {
        let time = ScriptedEnvironment()
        let lane = HeldLane()
        private let lines = Mutex<[String]>([])

        func makeLog(_ limits: AuditLimits = AuditLimits()) -> AuditLog {
            AuditLog(Set(AuditEvent.Kind.allCases), node: NodeID(1), limits: limits, clock: time.clock, lane: lane) { line in
                self.lines.withLock { $0.append(line) }
            }
        }

        /// The lines since the last call.
        func take() -> [String] { lines.withLock { exchange(&$0, with: []) } }

        /// Their actions and outcomes.
        func takeSummaries() throws -> [String] {
            try take().map { try JSONValue(parsing: ArraySlice($0.utf8)) }.map {
                "\($0["action"]?.string ?? "") \($0["outcome"]?.string ?? "")"
            }
        }

        func advance(by duration: Duration) { time.time.withLock { $0 = $0 + duration } }

        func problems(of log: AuditLog) -> [String] {
            let own = log.problems(given: HealthInputs(now: time.clock.now, image: MetadataImage(), diskRoomBytes: nil))
            return (log.watch.overdue.map { $0.problem("the audit log") } + own).map(\.text)
        }
    }

    private let output = Output()

    private func event(_ kind: AuditEvent.Kind, _ outcome: AuditEvent.Outcome, from address: String = "192.0.2.1") -> AuditEvent {
        var event = AuditEvent(kind, "Act", by: .init("User:a", at: address, on: "PLAINTEXT"))
        event.add("topic", "t", outcome)
        return event
    }

    private func node(_ change: @escaping (inout NodeConfiguration) -> Void = { _ in }) throws -> NodeFixture {
        let fixture = try NodeFixture()
        fixture.reconfigure = { [output] in
            $0.audit = output.makeLog()
            change(&$0)
        }
        try fixture.restart()
        return fixture
    }

    // MARK: - The log

    @Test func aFloodFromManyAddressesKeepsToItsRateAndDisplacesNoChange() {
        let log = output.makeLog()
        for second in 0..<100 {
            for address in 0..<50 { log.record(event(.denial, .denied, from: "10.0.\(second).\(address)")) }
            log.record(event(.change, .succeeded))
            output.advance(by: .seconds(1))
        }
        #expect(output.take().filter { $0.contains("denial") }.reduce(0) { $0 + $1.utf8.count } <= 400 * AuditLimits().bytesPerSecond)
        #expect(log.count(of: .change, .written) == 100 && log.count(of: .denial, .omitted) == 5000 - log.count(of: .denial, .written))
        #expect(output.problems(of: log).count == 1)
        output.advance(by: .seconds(600))
        #expect(output.problems(of: log).isEmpty)
    }

    @Test func oneClientsFloodHidesNoOtherClientsDenial() {
        let log = output.makeLog()
        for _ in 0..<1000 { log.record(event(.denial, .denied)) }
        let omitted = log.count(of: .denial, .omitted)
        log.record(event(.denial, .denied, from: "192.0.2.2"))
        let last = output.take().last ?? ""
        #expect(omitted > 0 && last.contains("192.0.2.2") && last.contains(#""missedEvents":\#(omitted),"#))
    }

    private func routine(_ action: String, of clientID: String) -> AuditEvent {
        var event = event(.change, .succeeded)
        event.action = action
        event.routineSender = ClientRole(clientID: clientID)
        return event
    }

    @Test(arguments: [
        ("InitProducerId", "rdkafka", "rdkafka"), ("InitProducerId", "martlet", "martlet"), ("OffsetCommit", "rdkafka", "kafka-ui-admin-1"),
        ("OffsetCommit", "admin-service", "martlet"),
    ])
    func aUsersApplicationsDoNotDisplaceItsResets(action: String, application: String, tool: String) {
        let log = output.makeLog()
        for _ in 0..<1000 { log.record(routine(action, of: application)) }
        let skipped = 1000 - output.take().count
        for _ in 0..<10 { log.record(routine("OffsetCommit", of: tool)) }
        let lines = output.take()
        #expect(skipped > 0 && lines.count == 10)
        #expect(lines.first?.contains(#""skippedEvents":\#(skipped),"#) == true)
    }

    @Test func routineChangesWithAToolsIDLeaveRoomInAStalledQueue() {
        var limits = AuditLimits()
        limits.queuedChangeBytesMax = 4096
        let log = output.makeLog(limits)
        output.lane.hold()
        defer { output.lane.release() }
        for _ in 0..<100 { log.record(routine("InitProducerId", of: "martlet")) }
        let lost = log.count(of: .change, .lost)
        log.record(event(.change, .succeeded))
        #expect(lost > 0 && log.count(of: .change, .lost) == lost)
    }

    @Test func aGapThatNoEventFollowsIsReportedOnce() throws {
        let log = output.makeLog()
        for _ in 0..<2 { log.skipRepetition() }
        log.omit(.denial)
        for _ in 0..<2 { log.reportGaps() }
        let lines = output.take()
        try #require(lines.count == 2)
        #expect(lines[0].contains(#""kind":"change","action":"EventsNotLogged""#) && lines[0].contains(#""skippedEvents":2,"#))
        #expect(lines[1].contains(#""kind":"denial""#) && lines[1].contains(#""missedEvents":1,"#))
    }

    @Test func aStalledOutputKeepsRoomForChangesAndCountsWhatIsLost() {
        var limits = AuditLimits()
        limits.queuedOtherBytesMax = 1
        limits.queuedChangeBytesMax = 2 * event(.change, .succeeded).bytes
        let log = output.makeLog(limits)
        output.lane.hold()
        for _ in 0..<3 { log.record(event(.denial, .denied)) }
        for _ in 0..<3 { log.record(event(.change, .succeeded)) }
        output.advance(by: .seconds(10))
        #expect(!log.isIdle && output.problems(of: log) == ["the audit log has been unable to write for 10 s"])
        output.lane.release()
        #expect(log.isIdle && output.problems(of: log).first?.hasSuffix("its output is too slow") == true)
        #expect([log.count(of: .change, .written), log.count(of: .change, .lost), log.count(of: .denial, .lost)] == [2, 1, 2])
    }

    @Test func failedNamesCannotPushAChangedOneOutOfAnEvent() throws {
        var event = event(.change, .denied)
        for index in 0..<1000 { event.add("topic", String(repeating: "\n", count: 600) + "\(index)", .denied) }
        for index in 0..<500 { event.add("topic", "deleted-\(index)", .succeeded) }
        output.makeLog().record(event)
        let lines = output.take()
        let parts = try lines.map { try JSONValue(parsing: ArraySlice($0.utf8)) }
        let resources = parts.flatMap { $0["resources"]?.items ?? [] }
        #expect(lines.allSatisfy { $0.utf8.count < 16 << 10 } && parts.map { $0["part"]?.integer } == (1...parts.count).map(\.self))
        #expect(resources.count { $0["outcome"]?.string == "succeeded" } == 500)
        #expect(parts[0]["omittedResources"]?.integer == 1501 - resources.count && resources.count < 510)
    }

    @Test func aResourceWithManyDetailsContinuesInFurtherLines() {
        var event = AuditEvent(.change, "Act", by: .init("User:a", at: "192.0.2.1", on: nil))
        event.add("link", "l", .succeeded, (0..<3000).map { "group=\($0)" })
        output.makeLog().record(event)
        let lines = output.take()
        #expect(lines.allSatisfy { $0.utf8.count < 16 << 10 } && lines.joined().ranges(of: "group=").count == 3000)
    }

    // MARK: - Requests

    @Test func aClientThatHangsUpIsLoggedWithTheTrueOutcome() throws {
        let fixture = try node()
        let client = fixture.connect()
        fixture.environment.journal.hold()
        try fixture.send(DeleteTopicsRequest.with { $0.topicNames = [NodeFixture.topic] }, version: 4, on: client)
        client.connection.closedByPeer()
        #expect(output.take().isEmpty)
        fixture.environment.journal.release()
        fixture.advance(by: .milliseconds(10))
        #expect(try output.takeSummaries() == ["DeleteTopics succeeded"])
    }

    @Test func aConsumerThatAssignsItsOwnPartitionsIsLoggedOnlyAtFirst() throws {
        let fixture = try node()
        var commit = OffsetCommitRequest.wide(at: 1)
        commit.topics[0].name = NodeFixture.topic
        for client in [fixture.connect(), fixture.connect()] {
            // Commits without an effect do not count.
            for _ in 0..<3 {
                let _: OffsetCommitResponse = try fixture.ask(OffsetCommitRequest.with { $0.groupId = "g" }, version: 8, on: client)
            }
            for _ in 0..<10 { let _: OffsetCommitResponse = try fixture.ask(commit, version: 8, on: client) }
            #expect(try output.takeSummaries() == Array(repeating: "OffsetCommit succeeded", count: 3))
        }
    }

    @Test func anApplicationsCommitsAreLimitedInSizeAndRateWithoutAWarning() throws {
        var limits = AuditLimits()
        limits.bytesPerSecond = 200
        let log = output.makeLog(limits)
        let fixture = try node { $0.audit = log }
        var commit = OffsetCommitRequest.wide(at: 1)
        commit.topics[0].name = NodeFixture.topic
        commit.topics[0].partitions = Array(repeating: commit.topics[0].partitions[0], count: 500)
        for _ in 0..<10 { let _: OffsetCommitResponse = try fixture.ask(commit, version: 8, on: fixture.connect()) }
        #expect(output.take().reduce(0) { $0 + $1.utf8.count } < 24 << 10 && log.count(of: .change, .skipped) == 8)
        #expect(output.problems(of: log).isEmpty)
    }

    @Test(arguments: ["kafka-ui-admin-1", "adminclient-1", "martlet-console"])
    func everyResetOnAToolsConnectionIsLogged(clientID: String) throws {
        let fixture = try node()
        let client = fixture.connect()
        var commit = OffsetCommitRequest.wide(at: 1)
        commit.topics[0].name = NodeFixture.topic
        for _ in 0..<5 {
            var writer = WireWriter()
            let frame = try commit.frame(correlationId: 7, clientId: clientID, version: 8, with: &writer).joined()
            client.connection.received(try #require(frame), at: fixture.environment.clock.now)
            fixture.settle()
            fixture.advance(by: .milliseconds(100))
        }
        #expect(try output.takeSummaries() == Array(repeating: "OffsetCommit succeeded", count: 5))
    }

    @Test func bothFormsOfAnOperationAreLoggedAndItsPollsAreNot() throws {
        let fixture = try node()
        for _ in 0..<2 {
            let _: DescribeClusterResponse = try fixture.ask(
                DescribeClusterRequest.with { $0.archiveFlushId = 7 }, version: 2, on: fixture.connect())
            let _: MartletAdminResponse = try fixture.ask(
                MartletAdminRequest(FlushArchive.with { $0.id = 8 }), version: 0, on: fixture.connect())
        }
        for action in [BalanceCluster.Action.plan, .start] {
            let _: MartletAdminResponse = try fixture.ask(
                MartletAdminRequest(BalanceCluster.with { $0.action = action.rawValue }), version: 0, on: fixture.connect())
        }
        #expect(try output.takeSummaries() == ["FlushArchive succeeded", "FlushArchive succeeded", "BalanceCluster succeeded"])
    }

    @Test(arguments: [false, true]) func aDeniedOperationIsADenialAndAChange(isTrial: Bool) throws {
        let fixture = try node {
            $0.authorization = Authorizer.Settings()
            $0.authorization?.isTrial = isTrial
        }
        let _: MartletAdminResponse = try fixture.ask(
            MartletAdminRequest(FlushArchive.with { $0.id = 8 }), version: 0, on: fixture.connect())
        let expected = isTrial ? ["Alter would-be-denied", "FlushArchive succeeded"] : ["Alter denied", "FlushArchive denied"]
        #expect(try output.takeSummaries() == expected)
    }

    @Test func aPlainMessageThatLacksAPartDoesNotShowItsPassword() throws {
        let fixture = try node { $0.logins[ListenerName("PLAINTEXT")] = SaslSettings([.plain]) }
        let client = fixture.connect()
        let _: SaslHandshakeResponse = try fixture.ask(SaslHandshakeRequest.with { $0.mechanism = "PLAIN" }, version: 1, on: client)
        fixture.advance(by: .milliseconds(5))
        try fixture.send(SaslAuthenticateRequest.with { $0.authBytes = ByteBuffer(string: "alice\0hush") }, version: 2, on: client)
        let lines = output.take()
        #expect(lines.count == 1 && lines.allSatisfy { $0.contains("mechanism=PLAIN") && $0.contains("denied") && !$0.contains("hush") })
    }

    @Test(arguments: [false, true]) func aForwardedChangeWithoutAResultIsLoggedOnlyIfTheACLsAllowIt(isAllowed: Bool) throws {
        let cluster = try ClusterFixture(nodes: 3) { [output] configuration in
            configuration.settings["single.address.listeners"] = "plaintext"
            configuration.authorization = Authorizer.Settings()
            configuration.authorization?.sharesUnruled = isAllowed
            configuration.audit = output.makeLog()
        }
        let gateway = try #require(cluster.members[1]).node.gateway
        let shard = try #require(gateway.metadata.current.shards?.group(for: "g"))
        let coordinator = try #require(gateway.leaders.leader(of: shard)).node.rawValue
        let client = try ClusterConnection(to: coordinator % 3 + 1, of: cluster)
        try client.submit(DeleteGroupsRequest.with { $0.groupsNames = ["g"] }, version: 2)
        client.connection.closedByPeer()
        try cluster.advance(by: .milliseconds(200))
        #expect(try output.takeSummaries() == [isAllowed ? "DeleteGroups unknown" : "Delete denied"])
    }

    /// Nothing is described, allocated or looked up for an unaudited API.
    @Test func produceAndFetchHaveNoEvent() throws {
        #expect(!ProduceHandler.isAudited && !FetchHandler.isAudited && DeleteGroupsHandler.isAudited)
        #expect([ApiKey.produce, .fetch].allSatisfy { Router.allAPIs.forwarding(of: $0)?.audit == nil })
    }
}
