import MirrorLinks
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

@Suite struct GroupMoveTests {
    private let pair: LinkedPair
    private var source: NodeFixture { pair.source }
    private var mirror: NodeFixture { pair.mirror }

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
        try pair.link { $0.excludedGroups = ["local-.*"] }
    }

    private func fetchOffsets() throws -> OffsetFetchResponse {
        var request = OffsetFetchRequest.with { $0.groupId = "g" }
        request.topics = [.with { ($0.name, $0.partitionIndexes) = ("orders", [0]) }]
        return try pair.ask(request, version: 7, on: mirror)
    }

    @Test(arguments: ["orders", "ord.*"])
    func aGroupStartsWithItsFinalOffsetsAfterItsLastMemberHasLeft(subscription: String) throws {
        let epoch = try pair.join(on: source).memberEpoch
        try pair.commit(3, on: source, epoch: epoch)
        #expect(try pair.join(on: mirror, topic: subscription).errorCode == .coordinatorLoadInProgress)
        let waiting = try #require(pair.status.groups.first)
        #expect(waiting.state == .waiting && waiting.sourceMembers == ["tester at 198.51.100.7"])
        try pair.commit(7, on: source, epoch: epoch)
        try pair.leave(on: source)
        #expect(try pair.join(on: mirror, topic: subscription).errorCode == .none)
        let copied = try fetchOffsets().topics[0].partitions[0]
        #expect((copied.committedOffset, copied.committedLeaderEpoch, copied.metadata) == (7, -1, "note"))
    }

    @Test func aLongWaitForMembersOnTheSourceIsAnOverdueJob() throws {
        _ = try pair.join(on: source)
        let start = mirror.environment.clock.now
        try pair.run {
            try #require(pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
            return !mirror.problems.isEmpty
        }
        #expect(mirror.problems == [.mirrorGroupStuck] && mirror.environment.clock.now - start >= .seconds(25))
        #expect(mirror.environment.jobs.overdue.map(\.job) == [.mirror])
        try pair.leave(on: source)
        #expect(try pair.join(on: mirror).errorCode == .none)
        try pair.run { mirror.problems.isEmpty }
    }

    @Test func aClassicGroupWaitsForItsMembersOnTheSource() throws {
        var subscription = ByteBuffer(integer: Int16(0))
        subscription.writeImmutableBuffer(
            try #require(ConsumerProtocolSubscription.with { $0.topics = ["orders"] }.encode(version: 0).joined()))
        var join = JoinGroupRequest.with {
            ($0.groupId, $0.sessionTimeoutMs, $0.rebalanceTimeoutMs, $0.protocolType) = ("g", 30_000, 30_000, "consumer")
        }
        join.protocols = [.with { ($0.name, $0.metadata) = ("range", subscription) }]
        let member = try pair.ask(join, version: 3, on: source).memberId
        #expect(try pair.ask(join, version: 3, on: mirror).errorCode == .coordinatorLoadInProgress)
        _ = try pair.ask(LeaveGroupRequest.with { ($0.groupId, $0.memberId) = ("g", member) }, version: 1, on: source)
        #expect(try pair.ask(join, version: 3, on: mirror).errorCode == .none)
    }

    @Test func aShareGroupMovesWithItsStartOffset() throws {
        var reset = AlterShareGroupOffsetsRequest.with { $0.groupId = "g" }
        reset.topics = [.with { ($0.topic, $0.partitions) = ("orders", [.with { $0.startOffset = 4 }]) }]
        #expect(try pair.ask(reset, version: 0, on: source).errorCode == .none)
        var beat = ShareGroupHeartbeatRequest.with {
            ($0.groupId, $0.memberId, $0.rackId, $0.subscribedTopicNames) = ("g", "m", nil, ["orders"])
        }
        let join = beat
        #expect(try pair.ask(join, version: 1, on: source).errorCode == .none)
        #expect(try pair.ask(join, version: 1, on: mirror).errorCode == .coordinatorLoadInProgress)
        beat.memberEpoch = -1
        _ = try pair.ask(beat, version: 1, on: source)
        #expect(try pair.ask(join, version: 1, on: mirror).errorCode == .none)
        let describe = DescribeShareGroupOffsetsRequest.with { $0.groups = [.with { ($0.groupId, $0.topics) = ("g", nil) }] }
        #expect(try pair.ask(describe, version: 0, on: mirror).groups[0].topics.first?.partitions.first?.startOffset == 4)
    }

    @Test func consumersWithoutMembersWaitUntilTheSourceIsQuiet() throws {
        for offset: Int64 in 1...4 {
            try pair.commit(offset, on: source)
            #expect(try fetchOffsets().errorCode == .coordinatorLoadInProgress)
            #expect(try pair.commit(9, on: mirror) == .coordinatorLoadInProgress)
            try pair.run(for: .seconds(1))
        }
        try pair.run { try fetchOffsets().errorCode == .none }
        // Reading the offsets has not moved the group, so they still follow.
        try pair.commit(5, on: source)
        try pair.run { try pair.offset(on: mirror) == 5 }
        try pair.run { try pair.commit(9, on: mirror) == .none }
        try pair.restart(mirror)
        try pair.run(for: .seconds(5))
        #expect(try pair.offset(on: mirror) == 9)
    }

    @Test func aGroupWaitsForTheRecordsBelowItsOffsets() throws {
        try pair.commit(15, on: source, epoch: pair.join(on: source).memberEpoch)
        try pair.leave(on: source)
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        #expect(try pair.offset(on: mirror) == 10)
        try pair.produce(5, on: source)
        try pair.run { try pair.join(on: mirror).errorCode == .none }
        #expect(try pair.offset(on: mirror) == 15)
    }

    @Test func aSourceThatIsDownHoldsOnlyGroupsThatMayRunThere() throws {
        #expect(try pair.join(on: mirror, group: "moved").errorCode == .none)
        pair.unreachable = ["source"]
        let start = mirror.environment.clock.now
        #expect(try pair.join(on: mirror, group: "moved").errorCode == .none)
        #expect(try pair.join(on: mirror, group: "local-1").errorCode == .none)
        #expect(try pair.join(on: mirror, group: "other", topic: "t").errorCode == .none)
        #expect(try pair.commit(1, on: mirror, topic: "t") == .none)
        #expect(mirror.environment.clock.now - start < .milliseconds(200))
        try pair.run {
            try #require(pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
            return mirror.problems.contains(.mirrorGroupStuck) && mirror.problems.contains(.mirrorSourceDown)
        }
        try pair.succeed(.moveGroups(link: "old", groups: ["g"]))
        #expect(try pair.join(on: mirror).errorCode == .none)
        pair.unreachable = []
        try pair.run { mirror.problems.isEmpty }
    }

    @Test func aGroupThatRestartsOnTheSourceKeepsItsOffsetsWhileItRunsHere() throws {
        try pair.commit(8, on: mirror, epoch: pair.join(on: mirror).memberEpoch)
        try pair.commit(2, on: source, epoch: pair.join(on: source).memberEpoch)
        try pair.run { mirror.problems == [.mirrorGroupStuck] }
        #expect(try pair.status.findings.map(\.code) == ["group-on-both-sides"] && pair.offset(on: mirror) == 8)
        try pair.leave(on: mirror)
        try pair.run { try pair.offset(on: mirror) == 2 && mirror.problems.isEmpty }
    }

    @Test func copiedOffsetsDoNotExpireWhileTheSourceIsDown() throws {
        try pair.commit(3, on: source)
        try pair.commit(1, on: mirror, topic: "t")
        try pair.run { try pair.offset(on: mirror) == 3 }
        pair.unreachable = ["source"]
        mirror.advance(by: .seconds(8 * 86_400))
        try pair.run(for: .seconds(1))
        let kept = try pair.ask(OffsetFetchRequest.with { ($0.groupId, $0.topics) = ("g", nil) }, version: 7, on: mirror)
        #expect(kept.topics.map(\.name) == ["orders"])
    }

    @Test func goingBackReturnsTheOffsetsAndHoldsTheGroup() throws {
        let epoch = try pair.join(on: mirror).memberEpoch
        try pair.commit(6, on: mirror, epoch: epoch)
        #expect(try pair.succeed(.revert(link: "old", cancels: false, isDryRun: false)).findings.map(\.code) == ["group-returning"])
        #expect(try pair.offset(on: source) == 6)
        try pair.commit(8, on: mirror, epoch: epoch)
        try pair.leave(on: mirror)
        try pair.run { try pair.status.groups.first?.state == .idle }
        #expect(try pair.offset(on: source) == 8 && pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        try pair.succeed(.revert(link: "old", cancels: true, isDryRun: false))
        try pair.run { try pair.join(on: mirror).errorCode == .none }
    }

    @Test func aShareFetchGetsNoRecordsWhileItsGroupRunsOnTheSource() throws {
        var reset = AlterShareGroupOffsetsRequest.with { $0.groupId = "g" }
        reset.topics = [.with { ($0.topic, $0.partitions) = ("orders", [.with { $0.startOffset = 4 }]) }]
        #expect(try pair.ask(reset, version: 0, on: source).errorCode == .none)
        var beat = ShareGroupHeartbeatRequest.with {
            ($0.groupId, $0.memberId, $0.rackId, $0.subscribedTopicNames) = ("g", "m", nil, ["orders"])
        }
        #expect(try pair.ask(beat, version: 1, on: source).errorCode == .none)
        try pair.run(for: .seconds(3))
        let id = try #require(mirror.image.topics["orders"]).id
        var fetch = ShareFetchRequest.with { ($0.groupId, $0.memberId, $0.maxRecords, $0.maxWaitMs) = ("g", "m", 10, 500) }
        fetch.topics = [.with { ($0.topicId, $0.partitions) = (id, [ShareFetchRequest.Partition()]) }]
        (fetch.minBytes, fetch.batchSize) = (1, 10)
        func firstAcquired() throws -> Int64? {
            try pair.ask(fetch, version: 1, on: mirror).topics.first?.partitions.first?.acquiredRecords.first?.firstOffset
        }
        let held = try firstAcquired()
        #expect(held == nil)
        beat.memberEpoch = -1
        _ = try pair.ask(beat, version: 1, on: source)
        let later = try (0..<4).compactMap { _ in try firstAcquired() }
        #expect(later.first == 4)
    }

    @Test func aTransactionalCommitWaitsForTheGroupsMembersOnTheSource() throws {
        let start = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = ("app", 60_000) }
        try pair.run { try pair.ask(start, version: 1, on: mirror).errorCode == .none }
        let producer = try pair.ask(start, version: 1, on: mirror)
        var commit = TxnOffsetCommitRequest.with {
            ($0.transactionalId, $0.groupId, $0.producerId, $0.producerEpoch) = ("app", "g", producer.producerId, producer.producerEpoch)
        }
        commit.topics = [.with { ($0.name, $0.partitions) = ("orders", [.with { $0.committedOffset = 1 }]) }]
        try pair.join(on: source)
        #expect(try pair.ask(commit, version: 5, on: mirror).topics[0].partitions[0].errorCode == .coordinatorLoadInProgress)
        try pair.leave(on: source)
        #expect(try pair.ask(commit, version: 5, on: mirror).topics[0].partitions[0].errorCode == .none)
    }
}
