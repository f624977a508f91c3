import Authorization
import ClusterHealth
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Replication
import Synchronization
import TestTraits
import Testing

@testable import Gateway

private func produce(_ topic: String, _ partitions: [Int32] = [0], acks: Int16 = -1, sequence: Int32? = nil, bytes: Int = 10) throws
    -> ProduceRequest
{
    var options = RecordBatchBuilder.Options()
    if let sequence { (options.producerID, options.producerEpoch, options.baseSequence) = (5, 0, sequence) }
    var builder = RecordBatchBuilder(options)
    try builder.append(key: nil, value: ByteBuffer(repeating: 1, count: bytes), timestamp: 1_700_000_000_000)
    let batch = try builder.finish()
    var request = ProduceRequest.with { ($0.acks, $0.timeoutMs) = (acks, 10_000) }
    request.topicData = [.with { $0.name = topic }]
    request.topicData[0].partitionData = partitions.map { index in .with { ($0.index, $0.records) = (index, .bytes(batch)) } }
    return request
}

private func fetch(_ topic: String, _ partitions: [Int32] = [0], from offset: Int64 = 0, waitMs: Int32 = 0, epoch: Int32 = -1)
    -> FetchRequest
{
    var request = FetchRequest.with { ($0.maxWaitMs, $0.minBytes, $0.topics) = (waitMs, 1, [.with { $0.topic = topic }]) }
    request.topics[0].partitions = partitions.map { index in
        .with { ($0.partition, $0.fetchOffset, $0.partitionMaxBytes, $0.currentLeaderEpoch) = (index, offset, 1 << 20, epoch) }
    }
    return request
}

private func latest(_ topic: String) -> ListOffsetsRequest {
    .with { $0.topics = [.with { ($0.name, $0.partitions) = (topic, [.with { $0.timestamp = -1 }]) }] }
}

extension ProduceResponse {
    fileprivate var offsets: [Int64] { responses.flatMap(\.partitionResponses).map(\.baseOffset) }
    fileprivate var codes: [ErrorCode] { responses.flatMap(\.partitionResponses).map(\.errorCode) }
}

extension FetchResponse {
    fileprivate var codes: [ErrorCode] { responses.flatMap(\.partitions).map(\.errorCode) }
    fileprivate var haveRecords: [Bool] { responses.flatMap(\.partitions).map { ($0.records?.count ?? 0) > 0 } }
}

@Suite struct SingleAddressTests {
    @Test func everyNodeServesEveryRequestAsOneBroker() throws {
        let nodes = try SingleAddressCluster()
        let broker = NodeID.singleAddress.rawValue
        for node in 1...3 as ClosedRange<Int32> {
            let (client, round) = (try nodes.connect(to: node), Int64(node - 1))
            let metadata = try client.send(MetadataRequest.with { $0.topics = nil }, version: 12)
            #expect(metadata.brokers.map(\.nodeId) == [broker] && metadata.controllerId == broker)
            #expect(metadata.topics.flatMap(\.partitions).allSatisfy { $0.leaderId == broker && $0.leaderEpoch >= 0 })
            #expect(try client.send(FindCoordinatorRequest.with { $0.key = "g" }, version: 3).nodeId == broker)

            let produced = try client.send(try produce("narrow", [2, 0, 9, 1]), version: 11)
            #expect(produced.offsets == [round, round, -1, round] && produced.codes[2] == .unknownTopicOrPartition)
            for version in [2, 12] as [Int16] {
                #expect(try client.send(fetch("narrow", [0, 1, 2], from: round), version: version).haveRecords == [true, true, true])
            }
            #expect(try client.send(fetch("narrow", [0, 1, 2], from: 50), version: 12).codes.allSatisfy { $0 == .offsetOutOfRange })
            #expect(try client.send(latest("narrow"), version: 7).topics[0].partitions[0].offset == round + 1)

            #expect(try client.send(OffsetCommitRequest.wide(at: round), version: 8).topics[0].partitions[0].errorCode == .none)
            let offsets = try client.send(
                OffsetFetchRequest.with { $0.groups = [.with { ($0.groupId, $0.topics) = ("g", nil) }] }, version: 8)
            #expect(offsets.groups[0].topics[0].partitions[0].committedOffset == round)
            #expect(try client.send(ListGroupsRequest(), version: 4).groups.map(\.groupId) == ["g"])
            let directories = try client.send(DescribeLogDirsRequest.with { $0.topics = nil }, version: 4).results
            #expect(directories.map { $0.logDir.prefix(7) } == ["node-1:", "node-2:", "node-3:"])
            let resources = try client.send(ListConfigResourcesRequest.with { $0.resourceTypes = [4] }, version: 1).configResources
            #expect(resources.map(\.resourceName) == ["\(broker)"])
        }
    }

    @Test(.slow, arguments: [10, 1100])
    func groupsAreListedInOrderWhetherTheCoreOrAWorkerSortsThem(count: Int) throws {
        let nodes = try SingleAddressCluster()
        let client = try nodes.connect(to: nodes.roles(ofGroups: true).leader)
        let names = (0..<count).map { "group-\($0)" }
        for name in names {
            var request = OffsetCommitRequest.wide(at: 1)
            request.groupId = name
            try #require(try client.send(request, version: 8).topics[0].partitions[0].errorCode == .none)
        }
        #expect(try client.send(ListGroupsRequest(), version: 4).groups.map(\.groupId) == names.sorted())
    }

    @Test func aLongPollEndsWhenALocalOrARemotePartitionHasRecords() throws {
        let nodes = try SingleAddressCluster()
        let (consumer, producer) = (try nodes.connect(to: 1), try nodes.connect(to: 2))
        for (written, asked) in [(2, [0, 1, 2]), (0, [0, 1])] as [(Int32, [Int32])] {
            let poll = try consumer.submit(fetch("narrow", asked, waitMs: 20_000), version: 12)
            try nodes.cluster.advance(by: .milliseconds(200))
            #expect(!consumer.hasResponse)
            _ = try producer.send(try produce("narrow", [written]), version: 11)
            #expect(consumer.hasResponse)
            #expect(try consumer.receive(poll).haveRecords == asked.map { $0 == written })
        }
    }

    @Test func aFollowerServesItsRecordsAndAsksTheLeaderForLaterOnes() throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let (producer, consumer) = (try nodes.connect(to: leader), try nodes.connect(to: entry))
        _ = try producer.send(try produce("wide"), version: 11)
        try nodes.cluster.advance(by: .milliseconds(200))

        nodes.cluster.isolated = [entry]
        let local = try consumer.submit(fetch("wide"), version: 12)
        nodes.cluster.settle()
        #expect(consumer.hasResponse)
        #expect(try consumer.receive(local).haveRecords == [true])

        for _ in 0..<2 { _ = try producer.send(try produce("wide"), version: 11) }
        let ahead = try consumer.submit(fetch("wide", from: 2), version: 12)
        nodes.cluster.settle()
        #expect(!consumer.hasResponse)
        nodes.cluster.isolated = []
        let response = try consumer.receive(ahead)
        #expect(response.codes == [.none] && response.haveRecords == [true])
    }

    private func epochOfWide(_ client: ClusterConnection) throws -> Int32 {
        try client.send(MetadataRequest.with { $0.topics = [.with { $0.name = "wide" }] }, version: 12).topics[0].partitions[0].leaderEpoch
    }

    /// A client that has reconnected may have missed a restore.
    @Test func anOldLeaderEpochIsFencedUnlessTheConnectionWasReadingBeforeTheElection() throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let reading = try nodes.connect(to: entry)
        _ = try reading.send(try produce("wide"), version: 11)
        let old = try epochOfWide(reading)
        #expect(try reading.send(fetch("wide", epoch: old), version: 12).haveRecords == [true])
        try nodes.cluster.stop(leader)
        try nodes.cluster.advance(by: .seconds(2))
        let new = try epochOfWide(reading)
        try #require(new > old)

        #expect(try reading.send(fetch("wide", epoch: old), version: 12).haveRecords == [true])
        for node in 1...3 as ClosedRange<Int32> where node != leader {
            let client = try nodes.connect(to: node)
            for _ in 0..<2 {
                let fenced = try client.send(fetch("wide", epoch: old), version: 12)
                #expect(fenced.codes == [.fencedLeaderEpoch] && fenced.haveRecords == [false])
            }
            #expect(try client.send(fetch("wide", from: 50, epoch: old), version: 12).codes == [.fencedLeaderEpoch])
            #expect(try client.send(fetch("wide", epoch: new + 1), version: 12).codes == [.unknownLeaderEpoch])
            #expect(try client.send(fetch("wide", epoch: new), version: 12).haveRecords == [true])
        }
    }

    @Test func aConnectionIsFencedAfterAnUncleanElectionOrIfItWaitedPastTheEnd() {
        var fence = EpochFence()
        func admits(_ clientEpoch: Int32, in epoch: Int32, isPastEnd: Bool = false) -> Bool {
            fence.admits(clientEpoch, to: .metadata, inEpoch: epoch, hidesNextElection: !isPastEnd)
        }
        let unclean = [admits(3, in: 3), admits(3, in: 4), admits(3, in: 55), admits(3, in: 55), admits(55, in: 55)]
        #expect(unclean == [true, true, false, false, true])
        let promoted = [admits(55, in: 55, isPastEnd: true), admits(55, in: 56), admits(-1, in: 56)]
        #expect(promoted == [true, false, true])
    }

    /// Its successor may have written that offset, and the fetch has no leader epoch that would show it.
    @Test func aLeaderThatMayBeDeposedDoesNotCallALaterOffsetOutOfRange() throws {
        let nodes = try SingleAddressCluster()
        let (leader, _) = try nodes.roles()
        let consumer = try nodes.connect(to: leader)
        #expect(try consumer.send(fetch("wide", from: 2), version: 12).codes == [.offsetOutOfRange])
        nodes.cluster.isolated = [leader]
        #expect(try consumer.send(fetch("wide", from: 2), version: 12).codes == [.notLeaderOrFollower])
    }

    /// A client that stops at the end of each partition would otherwise miss records that were committed before it connected.
    @Test func aFollowerThatIsBehindDoesNotReportItsEndBesideTheRecordsOfAnotherPartition() throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let (producer, consumer) = (try nodes.connect(to: leader), try nodes.connect(to: entry))
        #expect(try consumer.send(try produce("narrow", [entry - 1]), version: 11).codes == [.none])
        nodes.cluster.isolated = [entry]
        #expect(try producer.send(try produce("wide"), version: 11).codes == [.none])

        var both = fetch("wide", waitMs: 10_000)
        both.topics += fetch("narrow", [entry - 1]).topics
        let pending = try consumer.submit(both, version: 12)
        nodes.cluster.settle()
        #expect(!consumer.hasResponse)
        nodes.cluster.isolated = []
        #expect(try consumer.receive(pending).haveRecords == [true, true])
    }

    @Test func aPartitionWithoutALocalReplicaHasNoNewRecordsWhileItLacksALeaderAndFailsLater() throws {
        let nodes = try SingleAddressCluster()
        let (client, both) = (try nodes.connect(to: 1), fetch("narrow", [0, 1], waitMs: 100))
        #expect(try client.send(try produce("narrow", [0, 1]), version: 11).codes == [.none, .none])
        #expect(try client.send(both, version: 12).haveRecords == [true, true])
        try nodes.cluster.stop(2)
        try nodes.cluster.advance(by: .milliseconds(200))

        let hidden = try client.send(both, version: 12)
        #expect(hidden.codes == [.none, .none] && hidden.haveRecords == [true, false])
        #expect(hidden.responses.flatMap(\.partitions).map(\.highWatermark) == [1, 1])
        try nodes.cluster.advance(by: .seconds(4))
        #expect(try client.send(both, version: 12).codes == [.none, .notLeaderOrFollower])
    }

    @Test func pipelinedBatchesKeepTheirOrderThroughAnElection() throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let client = try nodes.connect(to: entry)
        try nodes.cluster.stop(leader)
        let first = try client.submit(try produce("wide"), version: 11)
        nodes.cluster.settle()
        let end = try nodes.connect(to: entry).send(latest("wide"), version: 7).topics[0].partitions[0].offset
        try #require(end == 0, "a new leader serves, and the first batch still waits for its retry")
        let second = try client.submit(try produce("wide"), version: 11)
        let offsets = try client.receive(first).offsets + client.receive(second).offsets
        #expect(offsets == [0, 1])
    }

    /// The leader dies after its followers have got the batch, and before it responds.
    @Test(arguments: [false, true])
    func aBatchWithAnUnknownOutcomeIsRetriedOnlyIfItIsIdempotent(isIdempotent: Bool) throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let client = try nodes.connect(to: entry)
        _ = try client.send(latest("wide"), version: 7)
        let pending = try client.submit(try produce("wide", sequence: isIdempotent ? 0 : nil), version: 11)
        for node in [entry, leader] {
            nodes.cluster.run(node)
            nodes.cluster.deliver()
        }
        nodes.cluster.isolated = [leader]
        try nodes.cluster.stop(leader)
        let response = try client.receive(pending)
        #expect(response.codes == [isIdempotent ? .none : .requestTimedOut])
        #expect(try client.send(latest("wide"), version: 7).topics[0].partitions[0].offset == 1)
    }

    @Test func aBatchWithoutAcknowledgementOutlivesItsConnectionAndHoldsMemoryOnBothNodes() throws {
        let nodes = try SingleAddressCluster()
        let (leader, entry) = try nodes.roles()
        let client = try nodes.connect(to: entry)
        _ = try client.send(latest("wide"), version: 7)
        try client.submit(try produce("wide", acks: 0, bytes: 5000), version: 11)
        client.connection.closedByPeer()
        nodes.cluster.run(entry)
        nodes.cluster.deliver()
        nodes.cluster.run(leader)
        #expect([entry, leader].allSatisfy { (nodes.cluster.members[$0]?.node.budget.bytesUsed ?? 0) > 5000 })
        #expect(try nodes.connect(to: entry).send(fetch("wide", waitMs: 1000), version: 12).haveRecords == [true])
        #expect(nodes.cluster.members.values.allSatisfy { $0.node.budget.bytesUsed == 0 })
    }

    /// Each of three entry nodes has an allowance of 200,000 bytes, and a client that holds much memory gets half of it.
    @Test func batchesWaitOnTheEntryNodeForTheLeadersMemoryAndOtherClientsPassThem() throws {
        let nodes = try SingleAddressCluster(requestMemory: 1_200_000)
        let (leader, entry) = try nodes.roles()
        let large = try nodes.connect(to: entry)
        let small = try ClusterConnection(to: entry, of: nodes.cluster, from: "192.0.2.1:1")
        _ = try large.send(latest("wide"), version: 7)
        let waiting = try (0..<10).map { _ in try large.submit(try produce("wide", bytes: 50_000), version: 11) }
        let passing = try small.submit(try produce("wide", bytes: 20_000), version: 11)
        nodes.cluster.run(entry)
        nodes.cluster.deliver()
        nodes.cluster.run(leader)
        let served = try #require(nodes.cluster.members[leader]).node
        #expect((100_000..<200_000).contains(served.budget.bytesUsed))

        let (passed, offsets) = (try small.receive(passing).offsets, try waiting.flatMap { try large.receive($0).offsets })
        #expect(passed.allSatisfy { (0...3).contains($0) })
        #expect(offsets == (0...10 as ClosedRange<Int64>).filter { !passed.contains($0) })
        let peer = try #require(nodes.cluster.members[entry]).node.gateway.forwardingPeers[NodeID(leader)]
        let charged = peer.bytesCharged.load(ordering: .relaxed)
        #expect(charged == 0 && served.budget.bytesUsed == 0)
        // The only other connection is the one that created the topics.
        let connections = try #require(nodes.cluster.members[leader]).cores[0].gateway.connections
        #expect(connections?.clientConnectionCount == (leader == 1 ? 1 : 0))
    }

    @Test func aDeadForwardingConnectionIsReportedAndItsClientsReconnect() throws {
        let nodes = try SingleAddressCluster()
        let gateway = try #require(nodes.cluster.members[1]).node.gateway
        func problems() -> [HealthProblem.Kind] { gateway.health.localProblems(gateway.metadata.current, diskRoomBytes: nil).map(\.kind) }
        let client = try nodes.connect(to: 1)
        nodes.cluster.brokenLane = .forwarding
        #expect(try client.send(try produce("narrow", [1]), version: 11).codes == [.notLeaderOrFollower])
        #expect(client.output.closes == [true])

        // Both verdicts need no client.
        try nodes.cluster.advance(by: .seconds(4))
        #expect(problems() == [.nodesApart] && gateway.forwardingPeers.stalled == [NodeID(2)])
        nodes.cluster.brokenLane = nil
        try nodes.cluster.advance(by: .milliseconds(200))
        #expect(problems().isEmpty)
        #expect(try nodes.connect(to: 1).send(try produce("narrow", [1]), version: 11).offsets == [0])
    }

    @Test func aNodeThatStopsDoesNotWaitForAHeldHeartbeat() throws {
        let nodes = try SingleAddressCluster()
        let entry = try nodes.roles(ofGroups: true).entry
        let client = try nodes.connect(to: entry)
        let heartbeat = try join(client)
        _ = try client.send(heartbeat, version: 4)
        try nodes.cluster.advance(by: .seconds(1))
        try client.submit(heartbeat, version: 4)
        nodes.cluster.settle()
        #expect(!client.hasResponse)
        try #require(nodes.cluster.members[entry]).cores[0].gateway.drain()
        nodes.cluster.settle()
        #expect(client.hasResponse && !client.connection.isOpen)
    }

    @Test func theServingNodeAuthorizesTheClientsOwnPrincipalAndAddress() throws {
        let nodes = try SingleAddressCluster(hasACLs: true)
        let acl = CreateAclsRequest.AclCreation.with {
            ($0.resourceType, $0.resourceName, $0.resourcePatternType) = (2, "narrow", 3)
            ($0.principal, $0.host, $0.operation, $0.permissionType) = ("User:alice", "192.0.2.1", 4, 3)
        }
        _ = try nodes.connect(to: 1).send(CreateAclsRequest.with { $0.creations = [acl] }, version: 3)
        try nodes.cluster.advance(by: .milliseconds(200))
        let codes = try [("alice", "192.0.2.1:1"), ("alice", "192.0.2.2:1"), ("bob", "192.0.2.1:1")].flatMap { name, remote in
            try ClusterConnection(to: 1, of: nodes.cluster, as: Principal(name: name), from: remote)
                .send(try produce("narrow", [1]), version: 11).codes
        }
        #expect(codes == [.none, .topicAuthorizationFailed, .topicAuthorizationFailed])
    }

    @Test func onlyTheEntryNodeChargesQuotas() throws {
        let nodes = try SingleAddressCluster()
        let entry = AlterClientQuotasRequest.EntryData.with {
            $0.entity = [.with { ($0.entityType, $0.entityName) = ("client-id", "tester") }]
            $0.ops = [.with { ($0.key, $0.value) = ("producer_byte_rate", 1000) }]
        }
        _ = try nodes.connect(to: 1).send(AlterClientQuotasRequest.with { $0.entries = [entry] }, version: 1)
        try nodes.cluster.advance(by: .milliseconds(200))
        // The burst allowance is 10,000 bytes on each node.
        let throttled = try [1, 2, 1].map {
            try nodes.connect(to: $0).send(try produce("narrow", [1], bytes: 7000), version: 11).throttleTimeMs > 0
        }
        #expect(throttled == [false, false, true])
    }

    @Test func aHeldHeartbeatIsReleasedByTheNextRequestAndSurvivesItsCoordinator() throws {
        let nodes = try SingleAddressCluster()
        let (coordinator, entry) = try nodes.roles(ofGroups: true)
        let client = try nodes.connect(to: entry)
        let heartbeat = try join(client)
        _ = try client.send(heartbeat, version: 4)
        try nodes.cluster.advance(by: .seconds(1))

        let held = try client.submit(heartbeat, version: 4)
        nodes.cluster.settle()
        #expect(!client.hasResponse)
        let next = try client.submit(MetadataRequest(), version: 12)
        nodes.cluster.settle()
        #expect(client.hasResponse)
        #expect(try client.receive(held).errorCode == .none)
        _ = try client.receive(next)

        try nodes.cluster.advance(by: .seconds(1))
        let orphaned = try client.submit(heartbeat, version: 4)
        try nodes.cluster.stop(coordinator)
        #expect(try client.receive(orphaned).errorCode == .none)
    }

    @Test(arguments: [true, false])
    func noDisconnectShortensASession(isClientGone: Bool) throws {
        let nodes = try SingleAddressCluster()
        let (coordinator, entry) = try nodes.roles(ofGroups: true)
        let client = try nodes.connect(to: entry)
        _ = try join(client)
        _ = try client.send(fetch("wide"), version: 12)
        if isClientGone { client.connection.closedByPeer() } else { try nodes.cluster.stop(entry) }
        try nodes.cluster.advance(by: .seconds(9))
        let described = try nodes.connect(to: coordinator).send(DescribeGroupsRequest.with { $0.groups = ["g"] }, version: 5)
        #expect(described.groups[0].members.map(\.clientHost) == ["/198.51.100.7"])
    }

    @Test(arguments: [false, true]) func aLeaderSkipsTheWaitingReadOfAClientThatIsGone(isReset: Bool) throws {
        let nodes = try SingleAddressCluster(cachesRecords: false)
        let client = try nodes.connect(to: 1)
        #expect(try client.send(try produce("narrow", [1], bytes: 10_000), version: 11).codes == [.none])
        let leader = try #require(nodes.cluster.members[2]).environment
        leader.reads.hold()
        let pending = try client.submit(fetch("narrow", [1]), version: 12)
        try nodes.cluster.advance(by: .milliseconds(100))
        try #require(leader.reads.jobCount == 1)

        let now = try #require(nodes.cluster.members[1]).environment.clock.now
        if isReset { client.connection.closedByPeer() } else { client.connection.receivedEnd(at: now) }
        try nodes.cluster.advance(by: .milliseconds(100))
        #expect(!client.connection.isOpen)
        if !isReset { #expect(try client.receive(pending).codes == [.notLeaderOrFollower]) }
        let before = leader.simulatedDisk.statistics.bytesRead
        leader.reads.release()
        #expect(leader.simulatedDisk.statistics.bytesRead == before)
    }

    @Test func aNodeThatIsCutOffRespondsWithAnErrorAndClosesTheConnection() throws {
        let nodes = try SingleAddressCluster()
        let client = try nodes.connect(to: 1)
        nodes.cluster.isolated = [1]
        #expect(try client.send(try produce("narrow", [1]), version: 11).codes == [.notLeaderOrFollower])
        #expect(client.output.closes == [true])
    }

    /// Makes the client the only member of `g`.
    private func join(_ client: ClusterConnection) throws -> HeartbeatRequest {
        _ = try client.send(
            ApiVersionsRequest.with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = ("librdkafka", "2.5.0") }, version: 3)
        var join = JoinGroupRequest.with { ($0.groupId, $0.sessionTimeoutMs, $0.rebalanceTimeoutMs) = ("g", 60_000, 60_000) }
        (join.protocolType, join.protocols) = ("test", [.with { $0.name = "any" }])
        let joined = try client.send(join, version: 3)
        let sync = SyncGroupRequest.with { ($0.groupId, $0.generationId, $0.memberId) = ("g", joined.generationId, joined.memberId) }
        #expect(try client.send(sync, version: 3).errorCode == .none)
        return .with { ($0.groupId, $0.generationId, $0.memberId) = ("g", joined.generationId, joined.memberId) }
    }
}
