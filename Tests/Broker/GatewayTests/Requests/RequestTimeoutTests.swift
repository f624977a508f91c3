import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Raft
import Replication
import Storage
import Testing

@testable import Gateway

/// Clients whose timeouts are shorter than a node's waits.
@Suite struct RequestTimeoutTests {
    private func heldMember(_ fixture: NodeFixture, core: Int, for timeout: Int) throws -> SimulatedMember {
        var member = SimulatedMember(fixture, group: "g", core: core)
        member.client.connection.clientSoftware = ClientSoftware(name: "librdkafka", version: "2.12.1")
        #expect(try member.joinAlone() == .none)
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        fixture.advance(by: .milliseconds(timeout))
        #expect(try fixture.answers(member.client, version: 4, as: HeartbeatResponse.self).isEmpty)
        return member
    }

    /// The responses that arrive without any time passing.
    private func heartbeat(_ member: SimulatedMember) throws -> [ErrorCode] {
        try member.fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        return try member.fixture.answers(member.client, version: 4, as: HeartbeatResponse.self).map(\.errorCode)
    }

    @Test(arguments: [(50, 0), (50, 1), (1500, 0), (2800, 1)]) func aMemberThatHangsUpIsNotHeldAgain(timeout: Int, core: Int) throws {
        let fixture = try NodeFixture()
        let member = try heldMember(fixture, core: core, for: timeout)
        member.client.connection.closedByPeer()
        fixture.advance(by: .milliseconds(100))
        var again = SimulatedMember(fixture, group: "g")
        again.client.connection.clientSoftware = member.client.connection.clientSoftware
        (again.id, again.generation) = (member.id, member.generation)
        for _ in 0..<5 {
            #expect(try heartbeat(again) == [.none])
            fixture.advance(by: .seconds(3))
        }
    }

    @Test(arguments: [0, 1]) func librdkafkaIsNotHeldAgainAfterItRepeatsAHeartbeatOnItsConnection(core: Int) throws {
        let fixture = try NodeFixture()
        let member = try heldMember(fixture, core: core, for: 1500)
        #expect(try heartbeat(member) == [.none, .none])
        fixture.advance(by: .seconds(3))
        #expect(try heartbeat(member) == [.none])
    }

    @Test(arguments: [(0, 1000), (50, 50), (250, 250), (30_000, 30_000)])
    func deleteRecordsRespondsAtItsTimeout(requested: Int32, expected: Int) throws {
        let fixture = GatewayFixture(partitions: 2)
        for engine in fixture.engines { engine.holdsDeletions = true }
        var request = DeleteRecordsRequest()
        request.timeoutMs = requested
        request.topics = [.with { ($0.name, $0.partitions) = (GatewayFixture.topic, [.init(), .with { $0.partitionIndex = 1 }]) }]
        let client = fixture.connect()
        func results() throws -> [DeleteRecordsResponse.DeleteRecordsPartitionResult] {
            try fixture.answers(client.output, version: 2, as: DeleteRecordsResponse.self).flatMap(\.topics).flatMap(\.partitions)
        }
        try fixture.send(request, version: 2, on: client.connection)
        let deletions = fixture.engines.flatMap(\.heldDeletions)
        try #require(deletions.count == 2)
        deletions[0](.success(7))
        fixture.advance(by: .milliseconds(expected - 1))
        #expect(try results().isEmpty)
        fixture.advance(by: .milliseconds(1))
        let timedOut = try results()
        #expect(timedOut.map(\.errorCode) == [.none, .requestTimedOut] && timedOut.map(\.lowWatermark) == [7, -1])
        deletions[1](.success(7))
        fixture.settle()
        #expect(try results().isEmpty)
    }

    @Test func metadataDoesNotWaitForAStalledElectionButForTheNext() throws {
        let fixture = GatewayFixture(partitions: 1)
        let request = MetadataRequest.with { $0.topics = [.with { $0.name = GatewayFixture.topic }] }
        // Like a client with a timeout of 50 ms, which retries after 450 ms.
        func respondsInTime() throws -> Bool {
            let client = fixture.connect()
            try fixture.send(request, version: 12, on: client.connection)
            fixture.advance(by: .milliseconds(50))
            let responses = try fixture.answers(client.output, version: 12, as: MetadataResponse.self)
            client.connection.closedByPeer()
            fixture.advance(by: .milliseconds(450))
            return responses.count == 1
        }
        #expect(try (0..<8).map { _ in try respondsInTime() } == [false, false, false, false, false, true, true, true])
        fixture.leaders.announce(.firstPartition, LeaderTable.Leader(node: NodeID(1), term: Term(1)))
        #expect(try respondsInTime())
        fixture.leaders.resign(.firstPartition, from: NodeID(1))
        #expect(try !respondsInTime())
    }
}
