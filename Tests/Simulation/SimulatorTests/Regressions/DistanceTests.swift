import ClusterMetadata
import Environment
import Gateway
import Node
import Raft
import Storage
import TestTraits
import Testing

@testable import Replication
@testable import Simulator

/// Links that have a lasting round trip and a rate.
@Suite(.slow) struct DistanceTests {
    /// Node 1 leads the partition.
    private func cluster(roundTrip: Duration, bytesPerSecond: Int64 = 1 << 30, seed: UInt64 = 1) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3, seed: seed)
        try cluster.createPartition(on: [1, 2, 3], configs: ["segment.bytes": "100000000", "cleanup.policy": "delete"])
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            cluster.world.network.shape(between: one, and: other, roundTrip: roundTrip, bytesPerSecond: bytesPerSecond)
        }
        try cluster.run(for: .seconds(8))
        return cluster
    }

    @Test(arguments: [2, 150])
    func aReturningFollowerGetsEachByteAboutOnce(roundTrip: Int) throws {
        let cluster = try cluster(roundTrip: .milliseconds(roundTrip), bytesPerSecond: 1_000_000)
        cluster.kill(3)
        for _ in 0..<30 { _ = try cluster.append(.record(bytes: 100_000), on: 1).get() }
        let before = try #require(cluster.world.network.sentBytes(from: 0, to: 2))
        let began = cluster.world.queue.now
        cluster.start(3)
        try cluster.run(until: "node 3 has caught up") { cluster.replica(on: 3)?.highWatermark == 30 }
        let sent = try #require(cluster.world.network.sentBytes(from: 0, to: 2)) - before
        #expect(sent < 3_300_000)
        #expect(cluster.world.queue.now - began < 6_000_000_000)
    }

    @Test(arguments: [2, 150, 300], 1...3 as ClosedRange<UInt64>)
    func aFollowerUnderLoadCatchesUpWithTheSpareBandwidth(roundTrip: Int, seed: UInt64) throws {
        let distance = Distance(roundTrip: .milliseconds(roundTrip), bytesPerSecond: 1_500_000, isOneNodeFar: seed != 1)
        try CatchUpDrill(distance, seed: seed + UInt64(roundTrip)).run()
    }

    @Test(arguments: [0, 0.02])
    func anImageOfManyPiecesTakesFewRoundTrips(loss: Double) throws {
        let cluster = try ScriptedCluster(nodes: 3) { profile in
            profile.limits.raft.appliedEntriesKept = 0
            profile.limits.snapshots.pieceBytesMax = 50
            profile.loss = loss
        }
        cluster.kill(3)
        try cluster.run(for: .seconds(1))
        for number in 0..<10 {
            let setting = ConfigUpdate(name: "setting.\(number)", value: String(repeating: "x", count: 1000))
            try cluster.commit(.setBrokerConfigs(node: NodeID(1), [setting]))
        }
        for other in [0, 1] { cluster.world.network.shape(between: other, and: 2, roundTrip: .milliseconds(200), bytesPerSecond: 1 << 30) }
        cluster.start(3)
        func arrivingImage() -> SnapshotFetch.Head? {
            if case .head(let head) = cluster.core(3)?.replication.replica(.metadata)?.fetch?.phase { head } else { nil }
        }
        try cluster.run(until: "the first piece has arrived") { arrivingImage() != nil }
        let (image, began) = (try #require(arrivingImage()), cluster.world.queue.now)
        try #require(image.total > 200 * 50)
        try cluster.run(until: "the image is complete") { image.bytes.readableBytes == image.total }
        #expect((cluster.world.queue.now - began) / 200_000_000 < (loss == 0 ? 25 : 100))
    }

    @Test func distantNodesServeTransactionsProducersQueuesAndAdmins() throws {
        let reports = try (0..<3).map { try Simulation(seed: Simulation.firstDistantSeed + $0).run() }
        for event in [Coverage.transformationCommitted, .producerIDGiven, .retryAwaited, .topicMade] {
            #expect(reports.contains { $0.coverage[event] != nil }, "\(event)")
        }
    }

    @Test func membersWithTheShortestSessionsSettleThroughADistantEntryNode() throws {
        let cluster = try ScriptedCluster(nodes: 3) { profile in
            profile.distance = Distance(roundTrip: .milliseconds(300), bytesPerSecond: 1 << 30, isOneNodeFar: false)
            profile.useSingleAddress(seed: 1)
            profile.traffic.groups = GroupTraffic(
                members: 4, committers: 0, staticChance: 0, keepers: 0, admins: 0, sessionMax: .milliseconds(500), goingChance: 0)
        }
        try cluster.createPartition(on: [1, 2, 3])
        cluster.world.profile.traffic.groups.addClients(to: cluster.world)
        let members = cluster.world.clients.compactMap { $0 as? SimulatedMember }
        try #require(members.count == 4)
        try cluster.run(until: "the members have started") { !members.contains(where: \.isAway) }
        for member in members { member.finish() }
        try cluster.run(until: "the group is stable") { members.allSatisfy(\.isIdle) }
        let entryNodes = Set(members.compactMap { $0.links.toCoordinator(cluster.world)?.peer?.node })
        try #require(entryNodes.count > 1)
        let generations = members.map(\.generation)
        try cluster.run(for: .seconds(5))
        #expect(members.map(\.generation) == generations)
    }

    @Test func aBurstWaitsInTheLogAndNotInTheLinksQueue() throws {
        let cluster = try cluster(roundTrip: .milliseconds(2), bytesPerSecond: 2_000_000)
        let before = try #require(cluster.world.network.sentBytes(from: 0, to: 2))
        for _ in 0..<24 { _ = try cluster.beginAppend(.record(bytes: 500_000), on: 1) }
        try cluster.run(for: .milliseconds(300))
        #expect(try #require(cluster.world.network.sentBytes(from: 0, to: 2)) - before < 4_000_000)
        try cluster.run(for: .seconds(6.5))
        #expect(cluster.replica(on: 3)?.highWatermark == 24)
    }

    @Test func aLongBacklogKeepsTheLinkBusyAndItsQueueShort() throws {
        let cluster = try ScriptedCluster(nodes: 3) { profile in
            profile.limits.peers.socketBytesMax = 100_000
            profile.limits.raft.appendBytesMax = 110_000
        }
        try cluster.createPartition(on: [1, 2, 3], configs: ["segment.bytes": "100000000", "cleanup.policy": "delete"])
        cluster.world.network.shape(between: 0, and: 2, roundTrip: .milliseconds(100), bytesPerSecond: 1_000_000)
        try cluster.run(for: .seconds(3))
        let before = try #require(cluster.world.network.sentBytes(from: 0, to: 2))
        for _ in 0..<200 { _ = try cluster.beginAppend(.record(bytes: 50_000), on: 1) }
        var queuedMax = 0
        for _ in 0..<110 {
            try cluster.run(for: .milliseconds(100))
            let sent = try #require(cluster.world.network.sentBytes(from: 0, to: 2)) - before
            queuedMax = max(queuedMax, sent - 50_000 * Int(cluster.replica(on: 3)?.highWatermark ?? 0))
        }
        #expect(queuedMax < 1_400_000)
        #expect(cluster.replica(on: 3)?.highWatermark == 200)
    }

    @Test func aFollowerThatIsOneRoundTripBehindIsInSync() throws {
        let cluster = try cluster(roundTrip: .milliseconds(300))
        cluster.world.network.shape(between: 0, and: 1, roundTrip: .milliseconds(1), bytesPerSecond: 1 << 30)
        let leader = try #require(cluster.replica(on: 1)?.replica)
        for _ in 0..<30 {
            for _ in 0..<150 { _ = try cluster.beginAppend(.record(), on: 1) }
            try cluster.run(for: .milliseconds(100))
            #expect(leader.membersInSync.count == 2)
        }
        #expect(leader.members.contains { $0.match.rawValue + 256 < leader.last.rawValue })
    }

    @Test func aRarelyWrittenPartitionSleepsAsSoonAsItsFollowersHaveTheRecord() throws {
        let cluster = try cluster(roundTrip: .milliseconds(2))
        _ = try cluster.append(.record(), on: 1).get()
        try cluster.run(for: .milliseconds(20))
        for node in cluster.nodeIDs {
            #expect(cluster.replica(on: node)?.highWatermark == 1)
            #expect(cluster.replica(on: node)?.replica.raft.isQuiescent == true)
        }
    }

    /// Such an operation has no entry in the log, so only the controller's response can end it.
    @Test func aDistantControllerConfirmsAnOperationWithoutCommands() throws {
        let cluster = try cluster(roundTrip: .milliseconds(300))
        let follower = try #require(cluster.nodeIDs.first { cluster.core($0)?.replication.isLed(.metadata) == false })
        let result: Result<Void, MetadataError> = try cluster.perform(on: follower) { core, done in
            core.gateway.controller?.perform({ _ in MetadataDecision([], ()) }, done: done)
        }
        try result.get()
    }

    @Test func aBusyControllerLetsTheChangeOfADistantNodeThrough() throws {
        let cluster = try cluster(roundTrip: .milliseconds(150))
        let controller = try #require(cluster.nodeIDs.first { cluster.core($0)?.replication.isLed(.metadata) == true })
        let follower = try #require(cluster.nodeIDs.first { $0 != controller })
        var changes: [ScriptedCluster.Pending<Result<Void, MetadataError>>] = []
        for number in 0..<40 {
            let command = MetadataCommand.allocateProducerIDs(node: NodeID(1), next: Int64(number))
            let change: ScriptedCluster.Pending<Result<Void, MetadataError>> = try cluster.begin(on: number == 5 ? follower : controller) {
                core, done in
                core.gateway.controller?.perform(within: .zero, { _ in MetadataDecision([command], ()) }, done: done)
            }
            changes.append(change)
            try cluster.run(for: .milliseconds(50))
        }
        #expect(changes[5].result != nil, "it is done while the controller is still busy")
        try cluster.run(for: .seconds(1))
        for change in changes { try #require(change.result).get() }
    }

    @Test func aLongerRouteIsMeasuredWithinThreeSeconds() throws {
        let cluster = try cluster(roundTrip: .milliseconds(2))
        cluster.world.network.shape(between: 0, and: 1, roundTrip: .milliseconds(80), bytesPerSecond: 1 << 30)
        try cluster.run(for: .seconds(3))
        #expect(try #require(cluster.world.nodes[0].alive?.node.nodes.roundTrips[NodeID(2)]) >= .milliseconds(79))
    }

    @Test(arguments: [30, 80, 220, 300], 1...3 as ClosedRange<UInt64>)
    func aKilledLeaderIsReplacedWithinFiveRoundTrips(roundTrip: Int, seed: UInt64) throws {
        let cluster = try cluster(roundTrip: .milliseconds(roundTrip), seed: seed)
        try #require(cluster.leader(among: [1]) == 1)
        let began = cluster.world.queue.now
        cluster.kill(1)
        try cluster.run(until: "another replica leads") { cluster.leader(among: [2, 3]) != nil }
        #expect((cluster.world.queue.now - began) / 1_000_000 <= 200 + 5 * roundTrip)
    }
}
