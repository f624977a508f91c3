import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@Suite struct GroupConnectionTests {
    private func member(_ fixture: NodeFixture, group: String = "g", core: Int = 0) throws -> SimulatedMember {
        var member = SimulatedMember(fixture, group: group, core: core)
        member.client.connection.clientSoftware = ClientSoftware(name: "librdkafka", version: "2.12.1")
        #expect(try member.joinAlone() == .none)
        return member
    }

    private func heldHeartbeats(_ member: SimulatedMember) throws -> [ErrorCode] {
        try member.fixture.answers(member.client, version: 4, as: HeartbeatResponse.self).map(\.errorCode)
    }

    @Test(arguments: [0, 1]) func aHeldHeartbeatReportsARebalanceWhenItBegins(core: Int) throws {
        let fixture = try NodeFixture()
        let first = try member(fixture, core: core)
        try fixture.send(first.heartbeatRequest, version: 4, on: first.client)
        #expect(try heldHeartbeats(first) == [])
        let second = SimulatedMember(fixture, group: "g")
        try fixture.send(second.joinRequest, version: 3, on: second.client)
        #expect(try heldHeartbeats(first) == [.rebalanceInProgress])
    }

    @Test(arguments: [0, 1]) func nothingWaitsBehindAHeldHeartbeat(core: Int) throws {
        let fixture = try NodeFixture()
        let member = try member(fixture, core: core)
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        #expect(try heldHeartbeats(member) == [])
        try fixture.send(member.commitRequest(5), version: 8, on: member.client)
        var frame = try #require(member.client.output.takeFrame())
        frame.moveReaderIndex(forwardBy: 5)
        #expect(try HeartbeatResponse.decode(frame.slice(), version: 4).errorCode == .none)
        let commits = try fixture.answers(member.client, version: 8, as: OffsetCommitResponse.self)
        #expect(commits.flatMap(\.topics).flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    /// The coordinator is being elected when both come: they are asked again until it is there, and the heartbeat must not be held open
    /// then.
    @Test func nothingWaitsBehindAHeartbeatThatIsAskedAgain() throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        let coordinators = fixture.cores.map(\.gateway.coordinators.all)
        for core in fixture.cores { for shard in core.gateway.coordinators.all { core.gateway.coordinators.remove(shard.group) } }
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        try fixture.send(member.commitRequest(5), version: 8, on: member.client)
        for (core, shards) in zip(fixture.cores, coordinators) { shards.forEach(core.gateway.coordinators.insert) }
        for _ in 0..<3 { fixture.advance(by: .milliseconds(10)) }
        var frame = try #require(member.client.output.takeFrame())
        frame.moveReaderIndex(forwardBy: 5)
        #expect(try HeartbeatResponse.decode(frame.slice(), version: 4).errorCode == .none)
        let commits = try fixture.answers(member.client, version: 8, as: OffsetCommitResponse.self)
        #expect(commits.flatMap(\.topics).flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    @Test func aHeldHeartbeatIsAnsweredInTime() throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
        fixture.advance(by: .seconds(2))
        #expect(try heldHeartbeats(member) == [])
        fixture.advance(by: .seconds(1))
        #expect(try heldHeartbeats(member) == [.none])
    }

    @Test func clientsThatAreNotProvenAreAnsweredAtOnce() throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        for software in [nil, ClientSoftware(name: "librdkafka", version: "0.9"), ClientSoftware(name: "kafkajs", version: "9.9.9")] {
            member.client.connection.clientSoftware = software
            try fixture.send(member.heartbeatRequest, version: 4, on: member.client)
            #expect(try heldHeartbeats(member) == [.none])
            fixture.advance(by: .seconds(3))
        }
    }

    /// It closes without leaving, and awaits the answer to its heartbeat before.
    @Test func aStaticMemberOfJavasClientIsAnsweredAtOnce() throws {
        let fixture = try NodeFixture()
        var member = SimulatedMember(fixture, group: "g")
        member.client.connection.clientSoftware = ClientSoftware(name: "apache-kafka-java", version: "4.3.0")
        var join = member.joinRequest
        join.groupInstanceId = "i"
        let joined: JoinGroupResponse = try fixture.ask(join, version: 9, on: member.client)
        (member.id, member.generation) = (joined.memberId, joined.generationId)
        let sync = SyncGroupRequest.with {
            $0.groupId = "g"
            $0.generationId = joined.generationId
            $0.memberId = joined.memberId
            $0.groupInstanceId = "i"
            $0.protocolType = "consumer"
            $0.protocolName = "range"
        }
        let synced: SyncGroupResponse = try fixture.ask(sync, version: 5, on: member.client)
        #expect(synced.errorCode == .none)
        var heartbeat = member.heartbeatRequest
        heartbeat.groupInstanceId = "i"
        try fixture.send(heartbeat, version: 4, on: member.client)
        #expect(try heldHeartbeats(member) == [.none])
    }

    @Test func anOnlyMemberKeepsItsSessionAlthoughAllItsConnectionsClose() throws {
        // Its fetches go over another connection, of which another core may know.
        for reader in 0...1 {
            let fixture = try NodeFixture()
            let member = try member(fixture, core: 1)
            let second = fixture.connect(core: reader)
            _ = try fixture.ask(MetadataRequest(), version: 9, on: second, as: MetadataResponse.self)
            second.connection.closedByPeer()
            member.client.connection.closedByPeer()
            for _ in 0..<9 { fixture.advance(by: .seconds(1)) }
            #expect(try fixture.describe("g")?.groupState == "Stable")
            fixture.advance(by: .milliseconds(1100))
            #expect(try fixture.describe("g")?.groupState == "Empty")
        }
    }

    /// A proxy or an address translation drops what was idle: the client has others, or connects again to go on reading.
    @Test(arguments: [false, true]) func oneConnectionThatIsDroppedSaysNothingOfTheClient(all: Bool) throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        let second = fixture.connect(core: 1)
        _ = try fixture.ask(MetadataRequest(), version: 9, on: second, as: MetadataResponse.self)
        member.client.connection.closedByPeer()
        if all {
            second.connection.closedByPeer()
            fixture.advance(by: .milliseconds(100))
            _ = try fixture.ask(MetadataRequest(), version: 9, on: fixture.connect(core: 1), as: MetadataResponse.self)
        }
        for _ in 0..<8 { fixture.advance(by: .seconds(1)) }
        #expect(try fixture.describe("g")?.groupState == "Stable")
        // Nobody knows when its next heartbeat is due: its session decides.
        for _ in 0..<3 { fixture.advance(by: .seconds(1)) }
        #expect(try fixture.describe("g")?.groupState == "Empty")
    }

    @Test func aMemberThatComesBackIsNotGone() throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        member.client.connection.closedByPeer()
        fixture.advance(by: .seconds(1))
        var again = SimulatedMember(fixture, group: "g")
        (again.id, again.generation) = (member.id, member.generation)
        #expect(try again.heartbeat() == .none)
        fixture.advance(by: .seconds(5))
        #expect(try fixture.describe("g")?.groupState == "Stable")
    }

    @Test func aConnectionThatWeCloseSaysNothingOfItsMember() throws {
        let fixture = try NodeFixture()
        let member = try member(fixture)
        member.client.connection.close(.idle)
        fixture.advance(by: .seconds(5))
        #expect(try fixture.describe("g")?.groupState == "Stable")
    }

    @Test func whenManyGoAtOnceNobodyIsTakenForDead() throws {
        var limits = Limits()
        limits.groups.disconnectStormMin = 3
        let fixture = try NodeFixture(limits: limits)
        var members: [SimulatedMember] = []
        for number in 0..<6 {
            var member = SimulatedMember(fixture, group: "g\(number)")
            #expect(try member.joinAlone() == .none)
            members.append(member)
        }
        for member in members { member.client.connection.closedByPeer() }
        fixture.advance(by: .seconds(5))
        for number in 0..<6 { #expect(try fixture.describe("g\(number)")?.groupState == "Stable") }
        // Their sessions end as ever.
        fixture.advance(by: .seconds(6))
        for number in 0..<6 { #expect(try fixture.describe("g\(number)")?.groupState == "Empty") }
    }
}
