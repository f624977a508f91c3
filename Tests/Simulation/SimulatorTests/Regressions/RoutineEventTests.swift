import ClusterHealth
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Raft
import Replication
import Testing

@testable import ClusterMetadata
@testable import Simulator

/// An election is not an outage, and a pause is not a failure.
@Suite struct RoutineEventTests {
    var cluster: ScriptedCluster

    init() throws {
        cluster = try ScriptedCluster(nodes: 3)
        try #require(cluster.nodeIDs.allSatisfy { cluster.metadata(on: $0)?.transactionShards != nil }, "a ready cluster is complete")
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(for: .seconds(6))
    }

    func leader(of group: RaftGroupID, on id: Int = 2) -> LeaderTable.Leader? {
        cluster.node(id)?.gateway.liveCluster.leader(of: group)
    }

    func leadingNode(of group: RaftGroupID) throws -> Int { Int(try #require(leader(of: group)).node.rawValue) }

    func pause(_ id: Int, seconds: Int64) { cluster.world.pause(cluster.world.nodes[id - 1], for: seconds * 1_000_000_000) }

    func send<Message: RequestMessage>(_ request: Message, version: Int16, on link: ClientLink) throws -> Message.Response {
        var received: Message.Response?
        link.ask(request, version...version, cluster.world) { response, _ in received = response }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { received != nil }
        return try #require(received)
    }

    /// The pause is long enough to end all other forwarding on the connection.
    @Test(arguments: ["librdkafka", "ClickHouse", nil]) func aPausedCoordinatorRelaysLibrdkafkasAdminCalls(software: String?) throws {
        let coordinator = try leadingNode(of: RaftGroupID(1))
        let link = try cluster.connect(to: coordinator)
        if let software { link.introduce(as: software, version: "2.16.0", cluster.world) }
        var commit = OffsetCommitRequest.with { $0.groupId = "g" }
        commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        _ = try send(commit, version: 8, on: link)
        pause(coordinator, seconds: 4)
        try cluster.run(for: .seconds(3))
        let successor = try #require(leader(of: RaftGroupID(1), on: coordinator % 3 + 1))
        try #require(Int(successor.node.rawValue) != coordinator)
        let fetch = OffsetFetchRequest.with { $0.groups = ["g", "h"].map { name in .with { ($0.groupId, $0.topics) = (name, nil) } } }
        let groups = try send(fetch, version: 8, on: link).groups
        #expect(groups.map(\.errorCode.isNone) == [true, true] && groups.map(\.topics.count) == [1, 0])
    }

    @Test(arguments: [(4, [true]), (4, [true, true]), (12, [false]), (12, [false, false])] as [(Int64, [Bool])])
    func aPausedCoordinatorRelaysLibrdkafkasCommitsUnlessTheyAreOld(seconds: Int64, expected: [Bool]) throws {
        let coordinator = try leadingNode(of: RaftGroupID(1))
        let link = try cluster.connect(to: coordinator)
        link.introduce(as: "librdkafka", version: "2.16.0", cluster.world)
        var commit = OffsetCommitRequest.with { $0.groupId = "g" }
        commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        // An overlap that has ended does not count.
        link.ask(commit, 8...8, cluster.world) { _, _ in }
        _ = try send(commit, version: 8, on: link)
        // Commits overlap only if the node reads them before it learns of the election.
        let overlap = expected.count > 1
        if overlap { cluster.isolate(coordinator) } else { pause(coordinator, seconds: seconds) }
        commit.topics[0].partitions[0].committedOffset = 1
        var succeeded: [Bool?] = []
        for _ in expected {
            link.ask(commit, 8...8, cluster.world) { response, _ in succeeded.append(response?.topics[0].partitions[0].errorCode.isNone) }
        }
        link.flush(cluster.world)
        if overlap {
            try cluster.run(for: .milliseconds(50))
            pause(coordinator, seconds: seconds)
            try cluster.run(for: .seconds(seconds - 1))
            cluster.healNetwork()
        }
        try cluster.run(until: "the node responds") { succeeded.count == expected.count }
        #expect(succeeded.compactMap(\.self) == expected)
    }

    @Test func aPausedCoordinatorRelaysOverlappingChangesOfOneGroupInOrder() throws {
        let coordinator = try leadingNode(of: RaftGroupID(1))
        let topic = cluster.world.topics[0].name
        let link = try cluster.connect(to: coordinator)
        link.introduce(as: "librdkafka", version: "2.16.0", cluster.world)
        var commit = OffsetCommitRequest.with { $0.groupId = "g" }
        commit.topics = [.with { ($0.name, $0.partitions) = (topic, [.with { $0.committedOffset = 0 }]) }]
        var deletion = OffsetDeleteRequest.with { $0.groupId = "g" }
        deletion.topics = [.with { ($0.name, $0.partitions) = (topic, [.with { $0.partitionIndex = 0 }]) }]
        _ = try send(commit, version: 8, on: link)
        cluster.isolate(coordinator)
        var succeeded: [Bool?] = []
        for offset: Int64 in [1, 2, 3] {
            link.ask(deletion, 0...0, cluster.world) { response, _ in succeeded.append(response?.errorCode.isNone) }
            commit.topics[0].partitions[0].committedOffset = offset
            link.ask(commit, 8...8, cluster.world) { response, _ in succeeded.append(response?.topics[0].partitions[0].errorCode.isNone) }
        }
        link.flush(cluster.world)
        try cluster.run(for: .milliseconds(50))
        pause(coordinator, seconds: 4)
        try cluster.run(for: .seconds(3))
        let successor = try #require(leader(of: RaftGroupID(1), on: coordinator % 3 + 1))
        try #require(Int(successor.node.rawValue) != coordinator && succeeded.isEmpty)
        cluster.healNetwork()
        try cluster.run(until: "the node responds") { succeeded.count == 6 }
        #expect(succeeded.allSatisfy { $0 == true })
        let fetch = OffsetFetchRequest.with { $0.groups = [.with { ($0.groupId, $0.topics) = ("g", nil) }] }
        #expect(try send(fetch, version: 8, on: link).groups.first?.topics.first?.partitions.first?.committedOffset == 3)
    }

    @Test mutating func aCommitDoesNotOvertakeTheDeletionOfItsGroupBesideAForwardedCommit() throws {
        cluster = try ScriptedCluster(nodes: 3) { $0.limits.groups.shards = 3 }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.run(for: .seconds(6))
        let shards = try #require(cluster.metadata(on: 1)?.shards)
        let names: [String] = (0..<100).map { "g\($0)" }
        let own = try #require(names.first { leader(of: shards.group(for: $0))?.node == NodeID(1) })
        let remote = try #require(names.first { leader(of: shards.group(for: $0))?.node == NodeID(2) })
        let link = try cluster.connect(to: 1)
        link.introduce(as: "librdkafka", version: "2.16.0", cluster.world)
        var commit = OffsetCommitRequest.with { $0.groupId = own }
        commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        _ = try send(commit, version: 8, on: link)
        var responses = 0
        pause(2, seconds: 1)
        commit.groupId = remote
        link.ask(commit, 8...8, cluster.world) { _, _ in responses += 1 }
        link.flush(cluster.world)
        try cluster.run(for: .milliseconds(50))
        try #require(responses == 0, "the commit is forwarded")
        link.ask(DeleteGroupsRequest.with { $0.groupsNames = [own] }, 2...2, cluster.world) { _, _ in responses += 1 }
        commit.groupId = own
        link.ask(commit, 8...8, cluster.world) { _, _ in responses += 1 }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { responses == 3 }
        let fetch = OffsetFetchRequest.with { $0.groups = [.with { ($0.groupId, $0.topics) = (own, nil) }] }
        #expect(try send(fetch, version: 8, on: link).groups.first?.topics.count == 1)
    }

    @Test func aPausedCoordinatorRelaysOverlappingCommitsOfDifferentGroups() throws {
        let coordinator = try leadingNode(of: RaftGroupID(1))
        let shards = try #require(cluster.metadata(on: coordinator)?.shards)
        let groups: [String] = (0..<1000).map { "g\($0)" }.filter { shards.group(for: $0) == RaftGroupID(1) }
        let link = try cluster.connect(to: coordinator)
        link.introduce(as: "librdkafka", version: "2.16.0", cluster.world)
        var commit = OffsetCommitRequest.with { $0.groupId = groups[0] }
        commit.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [.with { $0.committedOffset = 0 }]) }]
        _ = try send(commit, version: 8, on: link)
        cluster.isolate(coordinator)
        var succeeded: [Bool?] = []
        for group in groups.prefix(20) {
            commit.groupId = group
            link.ask(commit, 8...8, cluster.world) { response, _ in succeeded.append(response?.topics[0].partitions[0].errorCode.isNone) }
        }
        link.flush(cluster.world)
        try cluster.run(for: .milliseconds(50))
        pause(coordinator, seconds: 4)
        try cluster.run(for: .seconds(3))
        let successor = try #require(leader(of: RaftGroupID(1), on: coordinator % 3 + 1))
        try #require(Int(successor.node.rawValue) != coordinator)
        cluster.healNetwork()
        try cluster.run(until: "the node responds") { succeeded.count == 20 }
        #expect(succeeded.allSatisfy { $0 == true })
    }

    @Test(arguments: ["librdkafka", "ClickHouse", "apache-kafka-java"])
    func aPausedLeaderRelaysOffsetQueriesUnlessTheClientRetriesThem(software: String) throws {
        let before = try #require(leader(of: cluster.partition))
        let link = try cluster.connect(to: 1)
        link.introduce(as: software, version: "2.16.0", cluster.world)
        var partition = ListOffsetsRequest.ListOffsetsPartition()
        partition.timestamp = -1
        partition.currentLeaderEpoch = Int32(before.term.rawValue) - 1
        var query = ListOffsetsRequest.with { $0.replicaId = -1 }
        query.topics = [.with { ($0.name, $0.partitions) = (cluster.world.topics[0].name, [partition]) }]
        func succeeds() throws -> Bool { try send(query, version: 7, on: link).topics[0].partitions[0].errorCode.isNone }
        try #require(try succeeds())
        pause(1, seconds: 4)
        #expect(try succeeds() == (software != "apache-kafka-java"))
        try cluster.run(until: "node 1 leads again") { leader(of: cluster.partition)?.node == NodeID(1) }
        try #require(leader(of: cluster.partition) != before)
        #expect(try succeeds() == (software != "apache-kafka-java"))
    }

    @Test func aStoppedNodeIsOmittedAtOnceOnlyForJavaAndSarama() throws {
        cluster.kill(3)
        try cluster.run(until: "node 1 knows it") { cluster.node(1)?.gateway.liveCluster.presence.gone == [NodeID(3)] }
        for (software, count) in [("sarama", 2), ("kafka-python", 3), ("apache-kafka-java", 2), ("librdkafka", 3)] {
            let link = try cluster.connect(to: 1)
            link.introduce(as: software, version: "2.0.0", cluster.world)
            #expect(try send(MetadataRequest.with { $0.topics = [] }, version: 9, on: link).brokers.count == count)
        }
    }

    /// kafka-python fails on a hint at a node that has returned since its last Metadata response.
    @Test func aFetchNamesTheLeaderOnlyTogetherWithItsAddress() throws {
        let link = try cluster.connect(to: 2)
        var fetch = FetchRequest()
        fetch.topics = [.with { ($0.topicId, $0.partitions) = (cluster.world.topics[0].id, [.with { $0.partitionMaxBytes = 1024 }]) }]
        for version: Int16 in [15, 16] {
            let partition = try #require(try send(fetch, version: version, on: link).responses.first?.partitions.first)
            #expect(partition.errorCode == .notLeaderOrFollower)
            #expect(partition.currentLeader.leaderId == (version == 16 ? 1 : -1))
        }
    }

    @Test(arguments: [false, true]) func aDeposedControllerCompletesAChangeExactlyOnce(isReplicated: Bool) throws {
        let controller = try leadingNode(of: .metadata)
        let before = try #require(cluster.metadata(on: controller)).version
        for other in cluster.nodeIDs where other != controller { cluster.world.network.cut(from: other - 1, to: controller - 1) }
        if !isReplicated { cluster.isolate(controller) }
        var decisions = 0
        let pending: ScriptedCluster.Pending<Result<Void, MetadataError>> = try cluster.begin(on: controller) { core, done in
            let decide = { (_: MetadataImage) in
                decisions += 1
                return MetadataDecision([.endMoves([])], ())
            }
            core.gateway.controller?.perform(within: .seconds(60), decide, done: done)
        }
        try cluster.run(for: .seconds(3))
        try #require(cluster.core(controller)?.gateway.controller?.isLeading == false && pending.result == nil)
        cluster.healNetwork()
        try cluster.run(until: "the change ends") { pending.result != nil }
        try pending.result?.get()
        #expect(cluster.metadata(on: controller)?.version == before + 1 && decisions == (isReplicated ? 1 : 2))
    }

    @Test func aChangeOnANodeThatStaysCutOffFailsAndIsNotAppliedLater() throws {
        let follower = try leadingNode(of: .metadata) % 3 + 1
        let before = try #require(cluster.metadata(on: follower)).version
        cluster.isolate(follower)
        let pending: ScriptedCluster.Pending<Result<Void, MetadataError>> = try cluster.begin(on: follower) { core, done in
            core.gateway.controller?.perform(within: .seconds(60), { _ in MetadataDecision([.endMoves([])], ()) }, done: done)
        }
        try cluster.run(for: .seconds(8))
        let result = try #require(pending.result)
        #expect(throws: MetadataError.self) { try result.get() }
        cluster.healNetwork()
        try cluster.run(for: .seconds(3))
        #expect(cluster.metadata(on: follower)?.version == before)
    }

    @Test func aMissingLeaderBecomesAnOutageAfterFiveSeconds() throws {
        let node = try #require(cluster.node(2))
        for id in [1, 3] { pause(id, seconds: 20) }
        for isOutage in [false, true] {
            try cluster.run(for: .seconds(4))
            try #require(leader(of: cluster.partition) == nil)
            let facts = node.gateway.health.facts
            #expect(facts.partitions[0].leader == (isOutage ? nil : NodeID(1)))
            #expect(facts.hasController != isOutage && (facts.shardsWithoutLeader > 0) == isOutage)
            #expect((node.obstacle(isServing: true) != nil) == isOutage)
        }
    }

    @Test func aNodeThatStallsItselfWaitsLongerBeforeItReportsAnOutage() throws {
        let node = try #require(cluster.node(2))
        for id in [1, 3] { pause(id, seconds: 30) }
        try cluster.run(for: .seconds(3))
        for (stalls, isOutage) in [(3, false), (4, true)] {
            for _ in 0..<stalls {
                pause(2, seconds: 1)
                try cluster.run(for: .seconds(2))
            }
            try #require(leader(of: cluster.partition) == nil)
            #expect((node.obstacle(isServing: true) != nil) == isOutage)
        }
    }

    @Test func aReportFromBeforeTheEndOfAReassignmentShowsNoOutage() throws {
        let (sync, group, nodes) = (SyncTable(), cluster.partition, [NodeID(1), NodeID(2), NodeID(3)])
        let members = ChangingMembers(group: group, voters: [nodes[0]], caughtUp: [])
        sync.note([group: [nodes[1], nodes[2]]], changing: [group: members], from: nodes[0], core: 0)
        let image = try #require(cluster.metadata(on: 1))
        #expect(ReplicaSet(group, target: nodes, ledBy: nodes[0], in: image, sync.view).outOfSync.isEmpty)
    }

    @Test func aRepeatedPauseCausesNoElectionButAKillDoes() throws {
        pause(1, seconds: 2)
        try cluster.run(until: "the first pause causes an election") { cluster.leader(among: [2, 3]) != nil }
        try cluster.run(until: "node 1 leads again") { leader(of: cluster.partition)?.node == NodeID(1) }
        try cluster.run(for: .milliseconds(200))
        let before = leader(of: cluster.partition)
        pause(1, seconds: 2)
        try cluster.run(for: .seconds(3))
        #expect(leader(of: cluster.partition) == before)
        cluster.kill(1)
        try cluster.run(for: .milliseconds(400))
        #expect(cluster.leader(among: [2, 3]) != nil)
    }

    @Test func nodesThatStallThemselvesWaitLongerForTheirPeers() throws {
        let before = leader(of: cluster.partition)
        for id in cluster.nodeIDs { pause(id, seconds: id == 1 ? 4 : 1) }
        try cluster.run(for: .seconds(5))
        #expect(leader(of: cluster.partition) == before)
    }

    @Test func aRecreatedTopicContinuesItsLeaderEpochs() throws {
        pause(1, seconds: 2)
        try cluster.run(for: .seconds(15))
        let before = try #require(leader(of: cluster.partition)).term
        try #require(before > Term(2))
        var topic = try #require(cluster.metadata(on: 1)?.topics[cluster.world.topics[0].name])
        let group = RaftGroupID(cluster.partition.rawValue + 1)
        topic.partitions[0].group = group
        try cluster.commit(.deleteTopic(id: topic.id))
        try cluster.commit(.createTopic(topic))
        try cluster.run(until: "the new partition has a leader") { leader(of: group) != nil }
        #expect(try #require(leader(of: group)).term >= before)
    }

    @Test func aSnapshotOfTheMetadataShowsWhichTopicsWereDeleted() throws {
        let before = try #require(cluster.metadata(on: 1))
        let topic = try #require(before.topics[cluster.world.topics[0].name])
        try cluster.commit(.deleteTopic(id: topic.id))
        try cluster.run(for: .seconds(1))
        let after = try #require(cluster.metadata(on: 1))
        #expect(MetadataDelta(from: before, to: after).deletedRecords.map(\.id) == [topic.id])
    }

    @Test func aDrainedNodeLeadsWhileTheLinkBetweenTheOthersIsBroken() throws {
        try cluster.commit(.setBrokerConfigs(node: NodeID(3), [ConfigUpdate(name: NodeState.setting, value: "drained")]))
        try cluster.run(until: "node 3 leads nothing") { cluster.ledGroups(on: 3).isEmpty }
        LinkFaults(cluster.world).begin(.brokenLink, on: 0, partner: 1, for: 1_000_000_000_000)
        try cluster.run(until: "node 3 leads everything") { cluster.ledGroups(on: 3).count == 4 }
    }
}
