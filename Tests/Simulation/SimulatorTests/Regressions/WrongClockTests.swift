import ClusterMetadata
import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Gateway
@testable import Node
@testable import Simulator

/// Clocks that are a month off, while records and committed offsets are retained for a week.
@Suite(.slow) struct WrongClockTests {
    private static let day: Int64 = 86_400_000_000_000

    /// Node 1 leads a partition with one record, and coordinates a group with one offset. Retention runs far more often than nodes compare
    /// their clocks, so it would win any race.
    private func makeCluster(nodes: Int = 3, replicas: [Int]? = nil, configs: [String: String] = [:]) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes) {
            $0.limits.recordLog.retentionInterval = .milliseconds(10)
            $0.limits.groups.shards = nodes
        }
        try cluster.createPartition(on: replicas ?? cluster.nodeIDs, configs: configs)
        _ = try cluster.append(.record(), on: 1).get()
        try cluster.run(for: .seconds(7))
        try #require(coordinator(in: cluster) == 1)
        try commitOffset(in: cluster)
        return cluster
    }

    /// The shard whose preferred leader is node 1.
    private func shard(in cluster: ScriptedCluster) -> RaftGroupID { RaftGroupID(UInt64(cluster.nodeIDs.count)) }

    private func group(in cluster: ScriptedCluster) throws -> String {
        let shards = cluster.nodeIDs.lazy.compactMap { cluster.metadata(on: $0)?.shards }.first
        let name = ["a", "b", "c", "d", "e", "f"].first { shards?.group(for: $0) == shard(in: cluster) }
        return try #require(name)
    }

    private func coordinator(in cluster: ScriptedCluster) -> Int? {
        cluster.nodeIDs.first { cluster.ledGroups(on: $0).contains(shard(in: cluster)) }
    }

    private func send<Message: RequestMessage>(_ message: Message, in cluster: ScriptedCluster) throws -> Message.Response {
        try cluster.run(until: "the group has a coordinator") { coordinator(in: cluster) != nil }
        let link = try cluster.connect(to: try #require(coordinator(in: cluster)))
        let pending = ScriptedCluster.Pending<Message.Response>()
        link.ask(message, 5...5, as: "test", cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        try cluster.run(until: "the coordinator responds") { pending.result != nil }
        return try #require(pending.result)
    }

    private func commitOffset(in cluster: ScriptedCluster) throws {
        var commit = OffsetCommitRequest()
        commit.groupId = try group(in: cluster)
        commit.topics = [.with { $0.name = cluster.world.topics[0].name }]
        commit.topics[0].partitions = [.with { $0.committedOffset = 1 }]
        let response = try send(commit, in: cluster)
        try #require(response.topics[0].partitions[0].errorCode.isNone)
    }

    /// Which of the record and the offset still exist, after ten more seconds.
    private func survivors(in cluster: ScriptedCluster) throws -> [String] {
        try cluster.run(for: .seconds(10))
        var fetch = OffsetFetchRequest()
        fetch.groupId = try group(in: cluster)
        fetch.topics = nil
        let response = try send(fetch, in: cluster)
        try #require(response.errorCode.isNone)
        let hasRecord = cluster.nodeIDs.compactMap { cluster.replica(on: $0) }.allSatisfy { $0.logStart == 0 }
        return (hasRecord ? ["record"] : []) + (response.topics.isEmpty ? [] : ["offset"])
    }

    private func moveClocks(of ids: [Int], days: Int64, in cluster: ScriptedCluster) {
        for id in ids { cluster.world.nodes[id - 1].clock.setWall(by: days * Self.day) }
    }

    private func reporters(in cluster: ScriptedCluster) -> [Int] {
        cluster.nodeIDs.filter { cluster.problems(on: $0).contains(.clockSkew) }
    }

    private func hasRightTime(_ id: Int, in cluster: ScriptedCluster) -> Bool {
        let right = SimulatedClock.epoch + cluster.world.queue.now / 1_000_000
        return abs(cluster.world.nodes[id - 1].wallTime.milliseconds - right) < 1000
    }

    @Test(arguments: [30, -30] as [Int64]) func aWrongClockIsReportedLeadsNothingAndExpiresNothing(days: Int64) throws {
        let cluster = try makeCluster()
        moveClocks(of: [1], days: days, in: cluster)
        #expect(hasRightTime(1, in: cluster), "before any message")
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(reporters(in: cluster) == [1] && cluster.ledGroups(on: 1).isEmpty)
        moveClocks(of: [1], days: -days, in: cluster)
        try cluster.run(until: "node 1 is healthy and leads") { reporters(in: cluster).isEmpty && cluster.leader(among: [1]) == 1 }
    }

    @Test(arguments: [30, -30] as [Int64]) func whatANodeStampsBeforeItIsReportedExpiresOnTime(days: Int64) throws {
        let cluster = try makeCluster(replicas: [1])
        moveClocks(of: [1], days: days, in: cluster)
        try commitOffset(in: cluster)
        try #require(coordinator(in: cluster) == 1 && reporters(in: cluster).isEmpty)
        moveClocks(of: cluster.nodeIDs, days: 6, in: cluster)
        #expect(try survivors(in: cluster) == ["record", "offset"])
        moveClocks(of: cluster.nodeIDs, days: 2, in: cluster)
        #expect(try survivors(in: cluster).isEmpty)
    }

    @Test(arguments: [30, -30] as [Int64], [false, true])
    func aNodeThatStartsWithAWrongClockHasTheRightTimeWhenItIsReady(days: Int64, isThirdDown: Bool) throws {
        let cluster = try makeCluster(replicas: [1])
        cluster.kill(1)
        if isThirdDown { cluster.kill(3) }
        moveClocks(of: [1], days: days, in: cluster)
        cluster.start(1)
        try cluster.run(until: "node 1 is ready") { cluster.node(1)?.isReady == true }
        #expect(hasRightTime(1, in: cluster))
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(reporters(in: cluster).contains(1))
    }

    @Test(arguments: [false, true]) func ofTwoNodesTheOneThatIsAheadExpiresNothing(doBothRestart: Bool) throws {
        let cluster = try makeCluster(nodes: 2)
        moveClocks(of: [1], days: 30, in: cluster)
        if doBothRestart {
            for id in cluster.nodeIDs { cluster.kill(id) }
            for id in cluster.nodeIDs { cluster.start(id) }
            try cluster.run(until: "node 1 leads again") { cluster.leader(among: [1]) == 1 && coordinator(in: cluster) == 1 }
        }
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(reporters(in: cluster) == (doBothRestart ? [1, 2] : [1]) && hasRightTime(1, in: cluster) != doBothRestart)
        moveClocks(of: [1], days: -30, in: cluster)
        try cluster.run(until: "the problem ends") { reporters(in: cluster).isEmpty && hasRightTime(1, in: cluster) }
    }

    /// The clocks of the first `wrong` nodes go back, and are corrected. Retention runs all the while.
    @Test(arguments: [(1, 1), (3, 1), (3, 2), (3, 3)], [false, true])
    func aClockThatWasBehindShortensNothing(clocks: (nodes: Int, wrong: Int), restarts: Bool) throws {
        let cluster = try makeCluster(nodes: clocks.nodes, configs: ["message.timestamp.type": "LogAppendTime"])
        let wrong = Array(cluster.nodeIDs.prefix(clocks.wrong))
        try setClocks(of: wrong, days: -19_000, restarts: restarts, in: cluster)
        try commitOffset(in: cluster)
        try setClocks(of: wrong, days: 19_000, restarts: restarts, in: cluster)
        #expect(try survivors(in: cluster) == ["record", "offset"])
        moveClocks(of: cluster.nodeIDs, days: 6, in: cluster)
        #expect(try survivors(in: cluster) == ["record", "offset"])
        moveClocks(of: cluster.nodeIDs, days: 2, in: cluster)
        #expect(try survivors(in: cluster).isEmpty)
    }

    @Test(arguments: [false, true]) func aNodeThatIsKilledSoonAfterItsClockWentBackRemembersThat(startsBehind: Bool) throws {
        let cluster = try makeCluster(nodes: 1)
        if startsBehind { cluster.kill(1) }
        moveClocks(of: [1], days: -30, in: cluster)
        if startsBehind { cluster.start(1) }
        try cluster.run(until: "the node is ready") { cluster.node(1)?.isReady == true }
        try commitOffset(in: cluster)
        try cluster.run(for: .seconds(1))
        try setClocks(of: [1], days: 30, restarts: true, in: cluster)
        #expect(try survivors(in: cluster) == ["record", "offset"])
    }

    enum FileFault: CaseIterable { case missing, flippedBit, unreadable }

    /// Node 1 coordinates again afterwards, and its peers give it the corrections.
    @Test(arguments: FileFault.allCases) func aNodeRepairsTheHistoryOfItsClock(fault: FileFault) throws {
        let cluster = try makeCluster()
        try setClocks(of: cluster.nodeIDs, days: -30, restarts: false, in: cluster)
        try commitOffset(in: cluster)
        try setClocks(of: cluster.nodeIDs, days: 30, restarts: false, in: cluster)
        let known = try #require(cluster.node(2)).environment.clock.corrections
        cluster.kill(1)
        let disk = cluster.world.nodes[0].disk
        switch fault {
        case .missing: try disk.remove(ClockFile.path)
        case .flippedBit: disk.damage(ClockFile.path, at: 8, xor: 1)
        case .unreadable: disk.failReads(of: 0..<1, in: ClockFile.path)
        }
        cluster.start(1)
        try cluster.run(until: "node 1 coordinates again") { coordinator(in: cluster) == 1 }
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(cluster.node(1)?.environment.clock.corrections == known && cluster.node(1)?.environment.clock.hasGoneBack == false)
        #expect(try disk.contents(ClockFile.path, max: 4096).flatMap(ChecksumLine.verified) != nil)
    }

    @Test func aNodeThatWasDownLearnsThatTheClocksWereBehind() throws {
        let cluster = try makeCluster()
        cluster.kill(1)
        try setClocks(of: [2, 3], days: -30, restarts: false, in: cluster)
        try commitOffset(in: cluster)
        try setClocks(of: [2, 3], days: 30, restarts: false, in: cluster)
        cluster.start(1)
        try cluster.run(until: "node 1 coordinates again") { coordinator(in: cluster) == 1 }
        #expect(try survivors(in: cluster) == ["record", "offset"])
    }

    /// The opposite fault. Going back to the right time must not delay the expiry of what is written afterwards.
    @Test func aClockThatWasAheadKeepsNothingLonger() throws {
        let cluster = try makeCluster(nodes: 1)
        try setClocks(of: [1], days: 2, restarts: false, in: cluster)
        try setClocks(of: [1], days: -2, restarts: false, in: cluster)
        try commitOffset(in: cluster)
        #expect(cluster.node(1)?.environment.clock.corrections == ClockCorrections())
        cluster.world.nodes[0].clock.jump(by: 8 * Self.day)
        cluster.world.nodes[0].wakeCores()
        #expect(try survivors(in: cluster).isEmpty)
    }

    private func setClocks(of ids: [Int], days: Int64, restarts: Bool, in cluster: ScriptedCluster) throws {
        if restarts { for id in cluster.nodeIDs { cluster.kill(id) } }
        moveClocks(of: ids, days: days, in: cluster)
        if restarts { for id in cluster.nodeIDs { cluster.start(id) } }
        try cluster.run(for: .seconds(12))
    }

    @Test func aNodeThatIsCutOffIgnoresAJump() throws {
        let cluster = try makeCluster(replicas: [1])
        cluster.isolate(1)
        try cluster.run(for: .seconds(10))
        moveClocks(of: [1], days: 30, in: cluster)
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(cluster.leader(among: [1]) == 1 && hasRightTime(1, in: cluster))
    }

    @Test func aLeapOfTheMonotonicClockExpiresNothing() throws {
        let cluster = try makeCluster(replicas: [1])
        cluster.world.nodes[0].clock.jump(by: 30 * Self.day)
        cluster.world.nodes[0].wakeCores()
        #expect(try survivors(in: cluster) == ["record", "offset"])
        #expect(reporters(in: cluster) == [1] && hasRightTime(1, in: cluster))
    }

    @Test(arguments: [1, 2, 3]) func clocksThatAllJumpAreFollowedWithoutAnAlarm(nodes: Int) throws {
        let cluster = try makeCluster(nodes: nodes)
        moveClocks(of: cluster.nodeIDs, days: 30, in: cluster)
        try expectNoAlarm(forSeconds: 4, in: cluster)
        #expect(try survivors(in: cluster).isEmpty)
    }

    @Test func aPausedNodeCausesNoAlarm() throws {
        let cluster = try makeCluster()
        cluster.world.pause(cluster.world.nodes[0], for: 70_000_000_000)
        try expectNoAlarm(forSeconds: 80, in: cluster)
        #expect(cluster.node(1)?.environment.clock.confirmedWallTime != nil)
    }

    private func expectNoAlarm(forSeconds seconds: Int, in cluster: ScriptedCluster) throws {
        for _ in 0..<seconds * 10 {
            try cluster.run(for: .milliseconds(100))
            try #require(reporters(in: cluster).isEmpty)
        }
    }
}
