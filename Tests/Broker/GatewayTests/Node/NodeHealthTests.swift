import ClusterHealth
import Coordination
import Environment
import Gateway
import KafkaMessages
import NodeFixtures
import Replication
import Testing

@testable import Node

struct NodeHealthTests {
    private func reported(by fixture: NodeFixture) throws -> [DescribeClusterResponse.ReportedProblem] {
        let request = DescribeClusterRequest.with { $0.includeNode = true }
        return try fixture.ask(request, version: 2, on: fixture.connect(), as: DescribeClusterResponse.self).problems
    }

    @Test(arguments: NodeProblem.Kind.all)
    func aNodesProblemReachesCommandsAndMetricsUntilItIsCleared(kind: NodeProblem.Kind) throws {
        let fixture = try NodeFixture()
        fixture.node.problems.set("key", NodeProblem(kind, "the text", remedy: "the remedy"))
        #expect(try reported(by: fixture).map { [$0.kind, $0.text, $0.remedy] } == [[kind.rawValue, "the text", "the remedy"]])
        let problems = HealthVerdict(fixture.node.gateway.health.facts).problems
        #expect(problems.map { [$0.kind.rawValue, $0.text, $0.remedy] } == [[kind.rawValue, "node 1: the text", "the remedy"]])
        fixture.node.problems.set("key", nil)
        #expect(try reported(by: fixture).isEmpty)
        #expect(HealthVerdict(fixture.node.gateway.health.facts).isWell)
    }

    @Test func manyProblemsOfOneKindHideNoOtherKind() throws {
        let fixture = try NodeFixture()
        for number in 0..<150 { fixture.node.problems.set("a\(number)", NodeProblem(.damagedData, "damaged", remedy: "wait")) }
        fixture.node.problems.set("z", NodeProblem(.slowDisk, "slow", remedy: "replace it"))
        let texts = try reported(by: fixture).map(\.text)
        #expect(texts.count == 101 && texts.contains("slow") && texts.contains("damaged (and 50 more of this kind)"))
    }

    @Test func aRejectedConnectionIsReportedForAMinuteUnlessItsAddressWasLimited() throws {
        let fixture = try NodeFixture()
        let connections = fixture.node.gateway.connections
        connections.note(rejected: .addressFull(0), at: fixture.environment.clock.now)
        #expect(try reported(by: fixture).isEmpty)
        connections.note(rejected: .filesFull(1024), at: fixture.environment.clock.now)
        #expect(try reported(by: fixture).map(\.kind) == ["limit_reached"])
        fixture.advance(by: .seconds(60))
        #expect(try reported(by: fixture).isEmpty)
    }

    @Test func everyLimitOnStoredStateHasAUsageAndWarnsAt80Percent() throws {
        var limits = Limits()
        limits.metadata.partitionsMax = 5
        let fixture = try NodeFixture(partitions: 4, limits: limits)
        for _ in 0..<2 { fixture.advance(by: .seconds(10)) }
        let gateway = fixture.node.gateway
        #expect(
            gateway.health.limitUsages(gateway.metadata.current).map(\.limit.name) == [
                "acls", "delegation_tokens", "group_memory", "group_settings", "partition_producers", "partitions", "quotas",
                "shard_group_memory", "shard_groups", "shard_transaction_memory", "share_memory", "topic_settings", "transaction_memory",
                "users",
            ])
        #expect(try reported(by: fixture).map(\.kind) == ["limit_near"])
    }

    @Test func aCoreDecidesForAFewShardsInATurnAndLeavesNoneOut() throws {
        let fixture = try NodeFixture()
        let shards = fixture.cores[0].gateway.transactions
        fixture.environment.advance(by: .seconds(3600))
        let now = fixture.environment.clock.now
        for due in stride(from: 24, to: 0, by: -4) {
            #expect(shards.all.count { $0.hasDueWork(at: now) } == due)
            #expect((shards.timePassed(at: now) == now) == (due > 4))
        }
        #expect(!shards.all.contains { $0.hasDueWork(at: now) })
    }

    @Test func aStalledMoveIsReported() throws {
        let gateway = try NodeFixture().node.gateway
        gateway.health.cores.note(.init(stalledMoves: ["t-1"]), ofCore: 0, at: gateway.localNode.environment.clock.now)
        let texts = HealthVerdict(gateway.health.facts).problems.map(\.text)
        #expect(texts == ["node 1: the reassignment of 1 partition (t-1) has made no progress for 120 s"])
    }
}

struct MoveWatchTests {
    /// Whether the node calls a move from nodes 1, 2 and 3 stalled, at each of a series of looks that are 70 s apart.
    private func stalled(on node: Int32 = 4, to: [Int32] = [1, 2, 4], _ looks: [SnapshotReception?]) -> [Bool] {
        var watch = MoveWatch()
        return looks.enumerated().map { number, snapshot in
            let move = MoveWatch.Move(
                group: .firstPartition, name: "t-0", from: [1, 2, 3].map { NodeID($0) }, to: to.map { NodeID($0) }, snapshot: snapshot)
            return watch.stalled(among: [move], on: NodeID(node), at: .origin + .seconds(70 * number)) == ["t-0"]
        }
    }

    private func copying(_ positions: Int64...) -> [SnapshotReception?] { positions.map { .receiving(position: $0) } }

    @Test func aLongCopyIsNotStuckWhileItAdvancesOrWaitsForItsTurn() {
        #expect(stalled([.queued, .queued, .queued] + copying(1, 2, 3)) == Array(repeating: false, count: 6))
    }

    @Test func aCopyThatStopsOrKeepsStartingAgainIsStuck() {
        #expect(stalled(copying(5, 5, 5, 6)) == [false, false, true, false])
        #expect(stalled(copying(5, 1, 4)) == [false, false, true])
        #expect(stalled([nil, nil, nil]) == [false, false, true])
    }

    @Test func onlyANodeThatCanSeeTheProgressJudges() {
        #expect(stalled(on: 1, [nil, nil, nil]).last == false)
        #expect(stalled(to: [1, 4, 5], [nil, nil, nil]).last == false, "node 5 may still be copying")
        #expect(stalled(to: [1, 4, 5], copying(5, 5, 5)).last == true)
        #expect(stalled(on: 2, to: [2], [nil, nil, nil]).last == true, "nothing is copied, so it should have ended long ago")
    }
}
