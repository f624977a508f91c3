import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import Raft
import TestTraits
import Testing

@testable import Replication
@testable import Simulator

/// A member of the classic protocol whose coordinator moves to another node.
@Suite(.slow) struct FormerCoordinatorTests {
    /// A group of one member on three nodes.
    private final class Scene {
        let cluster: ScriptedCluster
        let shard: RaftGroupID
        let first: Int
        var link: ClientLink
        var clientID = "sarama"
        var memberID = ""

        init() throws {
            let cluster = try ScriptedCluster(nodes: 3)
            try cluster.createPartition(on: [1, 2, 3])
            try cluster.run(for: .seconds(2))
            let shard = try #require(cluster.metadata(on: 1)?.shards?.group(for: "g"))
            let first = try #require(cluster.nodeIDs.first { cluster.core($0)?.gateway.coordinators[shard]?.isLeading == true })
            (self.cluster, self.shard, self.first) = (cluster, shard, first)
            link = try cluster.connect(to: first)
        }

        var others: [Int] { cluster.nodeIDs.filter { $0 != first } }

        func leads(_ node: Int) -> Bool { cluster.core(node)?.gateway.coordinators[shard]?.isLeading == true }

        func begin<Message: RequestMessage>(_ request: Message, _ version: Int16) -> ScriptedCluster.Pending<Message.Response> {
            let pending = ScriptedCluster.Pending<Message.Response>()
            link.ask(request, version...version, as: clientID, cluster.world) { response, _ in pending.result = response }
            link.flush(cluster.world)
            return pending
        }

        func finish<Response>(_ pending: ScriptedCluster.Pending<Response>) throws -> Response {
            try cluster.run(until: "the node responds") { pending.result != nil }
            return try #require(pending.result)
        }

        /// - Returns: the generation.
        @discardableResult
        func joinAndSync() throws -> Int32 {
            var join = JoinGroupRequest()
            (join.groupId, join.memberId, join.protocolType) = ("g", memberID, "consumer")
            (join.sessionTimeoutMs, join.rebalanceTimeoutMs) = (10_000, 30_000)
            join.protocols = [.with { $0.name = "range" }]
            let joined = try finish(begin(join, 1))
            try #require(joined.errorCode == .none)
            memberID = joined.memberId
            var sync = SyncGroupRequest()
            (sync.groupId, sync.memberId, sync.generationId) = ("g", memberID, joined.generationId)
            sync.assignments = [.with { ($0.memberId, $0.assignment) = (memberID, ByteBuffer(string: "all")) }]
            try #require(try finish(begin(sync, 0)).assignment == ByteBuffer(string: "all"))
            return joined.generationId
        }

        func heartbeat() throws -> ErrorCode {
            try finish(begin(HeartbeatRequest.with { ($0.groupId, $0.memberId, $0.generationId) = ("g", memberID, 1) }, 0)).errorCode
        }

        func beginCommit(_ offset: Int64) -> ScriptedCluster.Pending<OffsetCommitResponse> {
            var commit = OffsetCommitRequest()
            (commit.groupId, commit.memberId, commit.generationIdOrMemberEpoch) = ("g", memberID, 1)
            commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = offset }]) }]
            return begin(commit, 2)
        }

        func committedOffset() throws -> Int64? {
            var fetch = OffsetFetchRequest()
            fetch.groupId = "g"
            fetch.topics = [.with { ($0.name, $0.partitionIndexes) = (cluster.world.topics[0].name, [0]) }]
            return try finish(begin(fetch, 1)).topics.first?.partitions.first?.committedOffset
        }

        func moveCoordinator() throws {
            let core = try #require(cluster.core(first))
            let replica = try #require(core.replication.replica(shard))
            try replica.raft.transferLeadership(to: try #require(cluster.node(others[0])).identity.voter)
            core.replication.markDirty(replica)
            cluster.world.nodes[first - 1].alive?.environment.cores.wake(core: 0)
            try cluster.run(until: "another node is the coordinator") { leads(others[0]) }
        }
    }

    @Test(arguments: [false, true]) func aFormerCoordinatorForwardsTheRequestsOfItsMembers(beginsWithCommit: Bool) throws {
        let scene = try Scene()
        try scene.joinAndSync()
        try scene.moveCoordinator()
        if beginsWithCommit { #expect(try scene.finish(scene.beginCommit(1)).topics[0].partitions[0].errorCode == .none) }
        #expect(try scene.heartbeat() == .none)
        for commit in (2...5).map(scene.beginCommit) { #expect(try scene.finish(commit).topics[0].partitions[0].errorCode == .none) }
        #expect(try scene.committedOffset() == 5)
        try #require(!scene.leads(scene.first), "the requests were forwarded")

        // The member does not notice either that its present coordinator is killed.
        scene.cluster.kill(scene.others[0])
        #expect(try scene.heartbeat() == .none)
        #expect(try scene.committedOffset() == 5)
    }

    @Test(arguments: [false, true]) func aStoppingNodeSendsItsMembersToTheNewCoordinator(wasForwarding: Bool) throws {
        let scene = try Scene()
        try scene.joinAndSync()
        try scene.moveCoordinator()
        if wasForwarding { #expect(try scene.heartbeat() == .none) }
        _ = try scene.cluster.perform(on: scene.first) { core, done in done(core.resign()) } as Int
        #expect(try scene.heartbeat() == .notCoordinator)
    }

    @Test func aMemberOutlastsItsSessionTimeoutWhenItsFormerCoordinatorIsUnresponsive() throws {
        let scene = try Scene()
        try scene.joinAndSync()
        try scene.moveCoordinator()
        #expect(try scene.heartbeat() == .none)
        scene.cluster.isolate(scene.first)
        try scene.cluster.run(for: .seconds(40))
        try #require(scene.leads(scene.others[0]), "the coordinator has not changed")
        scene.link = try scene.cluster.connect(to: scene.others[0])
        #expect(try scene.heartbeat() == .none)
    }

    @Test(arguments: [false, true]) func aMemberOutlastsItsSessionTimeoutWhileItRetriesAKilledNode(wasForwarding: Bool) throws {
        let scene = try Scene()
        try scene.joinAndSync()
        if wasForwarding { try scene.moveCoordinator() }
        #expect(try scene.heartbeat() == .none)
        scene.cluster.kill(scene.first)
        try scene.cluster.run(for: .seconds(15))
        scene.link = try scene.cluster.connect(to: try #require(scene.others.first { scene.leads($0) }))
        #expect(try scene.joinAndSync() == 1)
    }

    @Test func metadataOmitsAKilledNodeAtOnceOnlyForSarama() throws {
        let scene = try Scene()
        scene.cluster.kill(scene.first)
        try scene.cluster.run(for: .seconds(1))
        scene.link = try scene.cluster.connect(to: scene.others[0])
        #expect(try scene.finish(scene.begin(MetadataRequest(), 5)).brokers.map { Int($0.nodeId) } == scene.others)
        scene.clientID = "rdkafka"
        #expect(try scene.finish(scene.begin(MetadataRequest(), 5)).brokers.count == 3)
    }

    @Test func aClientThatFollowsItsCoordinatorIsSentThere() throws {
        let scene = try Scene()
        scene.clientID = "aiokafka-0.14.0"
        try scene.joinAndSync()
        try scene.moveCoordinator()
        #expect(try scene.heartbeat() == .notCoordinator)
    }

    @Test func aNodeThatWasNeverTheMembersCoordinatorForwardsNothing() throws {
        let scene = try Scene()
        try scene.joinAndSync()
        scene.link = try scene.cluster.connect(to: scene.others[0])
        #expect(try [scene.heartbeat(), scene.heartbeat()] == [.notCoordinator, .notCoordinator])
    }

    @Test(arguments: [false, true]) func aLeaderThatRejoinsAfterItsNodeIsKilledKeepsItsGeneration(wasForwarding: Bool) throws {
        let scene = try Scene()
        try scene.joinAndSync()
        if wasForwarding { try scene.moveCoordinator() }
        #expect(try scene.heartbeat() == .none)
        scene.cluster.kill(scene.first)
        try scene.cluster.run(until: "another node is the coordinator") { scene.others.contains(where: scene.leads) }
        scene.link = try scene.cluster.connect(to: try #require(scene.others.first { scene.leads($0) }))
        #expect(try scene.joinAndSync() == 1)
    }

    @Test func membersThatRejoinDisturbNoOtherUnderRandomFaults() throws {
        var missing: Set<Coverage> = [.followerResumed, .leaderResumed]
        for seed in UInt64(1)...20 where !missing.isEmpty {
            let world = SimulatedWorld(seed: seed) { profile in
                profile.resize(to: 3)
                (profile.producers, profile.consumers, profile.wireClients, profile.producePause) = (1, 0, 0, .milliseconds(500))
                (profile.traffic, profile.edgeCases, profile.hasBitRot) = (.none, [], false)
                SickDisks.adjust(&profile, isOn: false)
                profile.limits.groups.shards = 1
                profile.traffic.groups = GroupTraffic(groups: 2, members: 2, committers: 0, keepers: 0, admins: 0, goingChance: 0)
                profile.traffic.groups.hasRejoiningMembers = true
            }
            defer { world.end() }
            #expect(throws: Never.self, "seed \(seed)") { try world.live() }
            missing.subtract(world.coverage.keys)
        }
        #expect(missing.isEmpty)
    }
}
