import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Replication
import Testing

@Suite struct CoordinatorTests {
    @Test func keysGoToShardsByTheirHashInJava() {
        let placement = ShardPlacement(count: 50, replicas: [NodeID(1)])
        #expect(placement.group(for: "").rawValue == 1)
        #expect(placement.group(for: "a").rawValue == 97 % 50 + 1)
        // "polygenelubricants".hashCode() is Int32.min: without its sign, 0.
        #expect(placement.group(for: "polygenelubricants").rawValue == 1)
        // Beyond the basic plane Java counts two units.
        let hash: UInt64 = 0xD83D * 31 + 0xDE00
        let shard: UInt64 = hash % 50 + 1
        #expect(placement.group(for: "\u{1F600}").rawValue == shard)
    }

    @Test(arguments: Int16(0)...6) func everyNodeReturnsAGroupsCoordinator(version: Int16) throws {
        let fixture = try NodeFixture()
        let request = FindCoordinatorRequest.with {
            $0.key = "g"
            $0.coordinatorKeys = ["g", "h"]
        }
        let response: FindCoordinatorResponse = try fixture.ask(request, version: version, on: fixture.connect())
        guard version >= 4 else {
            #expect(response.errorCode == .none && response.nodeId == 1 && response.host == "node.example" && response.port == 9092)
            return
        }
        #expect(response.coordinators.map(\.key) == ["g", "h"])
        #expect(
            response.coordinators.allSatisfy { $0.errorCode == .none && $0.nodeId == 1 && $0.host == "node.example" && $0.port == 9092 })
    }

    @Test func aTransactionalIDHasACoordinator() throws {
        let fixture = try NodeFixture()
        let request = FindCoordinatorRequest.with {
            $0.keyType = 1
            $0.coordinatorKeys = ["x"]
        }
        let response: FindCoordinatorResponse = try fixture.ask(request, version: 6, on: fixture.connect())
        #expect(response.coordinators.map(\.errorCode) == [.none])
    }

    @Test(arguments: ["a", "b", "c", "d"], [0, 1]) func aMemberJoinsFromAnyCore(group: String, core: Int) throws {
        let fixture = try NodeFixture()
        var member = SimulatedMember(fixture, group: group, core: core)
        #expect(try member.joinAlone() == .none)
        #expect(try member.heartbeat() == .none)
        let described = try #require(try fixture.describe(group))
        #expect(described.groupState == "Stable")
        #expect(described.members.map(\.memberId) == [member.id])
        #expect(described.members.map(\.clientHost) == ["/198.51.100.7"])
    }

    @Test func aListHasTheGroupsOfAllShardsInOrder() throws {
        let fixture = try NodeFixture()
        let names = (0..<20).map { "group-\($0)" }.sorted()
        for name in names {
            let member = SimulatedMember(fixture, group: name)
            let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(1), version: 8, on: member.client)
        }
        let client = fixture.connect(core: 1)
        let all: ListGroupsResponse = try fixture.ask(ListGroupsRequest(), version: 5, on: client)
        #expect(all.errorCode == .none && all.groups.map(\.groupId) == names)
        let none: ListGroupsResponse = try fixture.ask(ListGroupsRequest.with { $0.statesFilter = ["Stable"] }, version: 5, on: client)
        #expect(none.groups.isEmpty)
        let deletion = DeleteGroupsRequest.with { $0.groupsNames = Array(names[..<2]) + ["no-such"] }
        let deleted: DeleteGroupsResponse = try fixture.ask(deletion, version: 3, on: client)
        #expect(deleted.results.last?.errorMessage == "The group does not exist.")
        #expect(deleted.results.map(\.errorCode) == [.none, .none, .groupIdNotFound])
        let left: ListGroupsResponse = try fixture.ask(ListGroupsRequest(), version: 0, on: client)
        #expect(left.groups.map(\.groupId) == Array(names[2...]))
    }

    @Test func aRestartKeepsMembersGenerationAndOffsets() throws {
        let fixture = try NodeFixture()
        var member = SimulatedMember(fixture, group: "g")
        #expect(try member.joinAlone() == .none)
        let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(42), version: 8, on: member.client)
        try fixture.restart()
        #expect(try fixture.committed("g") == 42)
        let described = try #require(try fixture.describe("g"))
        #expect(described.groupState == "Stable" && described.members.map(\.memberId) == [member.id])
        // The same member goes on with its generation, on a new connection.
        var again = SimulatedMember(fixture, group: "g")
        (again.id, again.generation) = (member.id, member.generation)
        #expect(try again.heartbeat() == .none)
        // Silent, it is gone after its session.
        fixture.advance(by: .seconds(11))
        #expect(try fixture.describe("g")?.groupState == "Empty")
    }

    @Test func aStoppingNodeRespondsToPendingJoins() throws {
        let fixture = try NodeFixture()
        var first = SimulatedMember(fixture, group: "g")
        #expect(try first.joinAlone() == .none)
        let second = SimulatedMember(fixture, group: "g", core: 1)
        // v3 needs no id first: it waits for the other member to join again.
        try fixture.send(second.joinRequest, version: 3, on: second.client)
        #expect(try fixture.answers(second.client, version: 3, as: JoinGroupResponse.self).isEmpty)
        for core in fixture.cores { core.gateway.drain() }
        fixture.settle()
        let responses = try fixture.answers(second.client, version: 3, as: JoinGroupResponse.self)
        #expect(responses.map(\.errorCode) == [.notCoordinator])
        #expect(fixture.cores.allSatisfy { $0.gateway.connections.connectionCount == 0 })
    }
}
