import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

extension LinkedPair {
    /// The codes of the findings that block a promotion.
    func blockers() throws -> [String] {
        try perform(.promotion { $0.isDryRun = true }).findings.filter { $0.severity == .blocker }.map(\.code)
    }
}

/// An application moves as a whole, or not at all.
@Suite struct ApplicationMoveTests {
    private let pair: LinkedPair
    private var source: NodeFixture { pair.source }
    private var mirror: NodeFixture { pair.mirror }

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
        try pair.link()
    }

    private func update(excluding excluded: [String]) throws {
        var changes = LinkUpdate()
        changes.excludedTopics = excluded
        try pair.succeed(.update(link: "old", changes: changes))
    }

    /// Runs the `update` command with this option that a finding's remedy prints.
    private func follow(_ code: String, _ option: String) throws {
        let remedy = try #require(pair.perform(.promotion { $0.isDryRun = true }).findings.first { $0.code == code }).remedy
        let command = try #require(remedy.split(separator: "`").first { $0.hasPrefix("martlet mirror update old \(option) ") })
        let argument: String = try #require(command.split(separator: " ").last).filter { $0 != "'" }
        let patterns: [String] = argument.split(separator: ",").map { String($0) }
        var changes = LinkUpdate()
        switch option {
        case "--topics": changes.topics = patterns
        case "--exclude-topics": changes.excludedTopics = patterns
        default: changes.excludedGroups = patterns
        }
        _ = try pair.perform(.update(link: "old", changes: changes))
    }

    private func runOnSource() throws {
        try pair.commit(3, on: source, epoch: pair.join(on: source).memberEpoch)
        try pair.leave(on: source)
    }

    @Test func aStreamsApplicationWaitsForItsChangelog() throws {
        for topic in ["g-totals-changelog", "g-changelog", "g2-totals-changelog"] { try pair.create(topic, on: source) }
        try runOnSource()
        try update(excluding: [".*-changelog"])
        #expect(try pair.blockers() == ["group-partly-mirrored"])
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        #expect(try pair.status.groups.first?.detail == "it also uses topics that are not mirrored: g-totals-changelog")
        try update(excluding: [])
        try follow("group-waiting", "--topics")
        #expect(try pair.status.topicPatterns == ["orders.*", "g-totals-changelog"])
        try pair.run { try pair.join(on: mirror).errorCode == .none }
        #expect(try pair.offset(on: mirror) == 3)
    }

    @Test(arguments: [false, true]) func aGroupDoesNotWaitForTheChangelogOfAnother(isOwnerKnown: Bool) throws {
        try pair.create("g-stats-totals-changelog", on: source)
        try runOnSource()
        if isOwnerKnown {
            try pair.create("g-stats-keys-repartition", on: source)
            var commit = OffsetCommitRequest.with { $0.groupId = "g-stats" }
            commit.topics = [.with { $0.name = "g-stats-keys-repartition" }]
            commit.topics[0].partitions = [.with { $0.committedOffset = 0 }]
            try #require(pair.ask(commit, version: 8, on: source).topics[0].partitions[0].errorCode == .none)
        } else {
            // A plain consumer with a longer id proves nothing.
            try pair.join(on: source, group: "g-stats", topic: "t")
            try follow("group-partly-mirrored", "--exclude-topics")
        }
        #expect(try pair.blockers().isEmpty)
        #expect(try pair.join(on: mirror).errorCode == .none)
    }

    @Test func aGroupWaitsForATopicThatItReadsUnlessThatIsExcluded() throws {
        try runOnSource()
        try pair.commit(0, on: source, topic: "t")
        try pair.run(for: .seconds(2))
        try pair.restart(mirror)
        try pair.run(for: .seconds(1))
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        #expect(try pair.status.groups.first?.detail == "it also uses topics that are not mirrored: t")
        try update(excluding: ["t"])
        try pair.run { try pair.join(on: mirror).errorCode == .none }
    }

    @Test(arguments: [false, true]) func aGroupDoesNotWaitForAnInternalTopic(isSubscriptionKnown: Bool) throws {
        let topics = ["orders", "payments", "__consumer_offsets", "_vendor_state"]
        var group = SourceGroup(kind: .consumer, hasProtocol: true, subscription: isSubscriptionKnown ? topics : [])
        for topic in topics { group.offsets[GroupPartition(topic: topic, partition: 0)] = CopiedOffset(0) }
        let catalog = SourceCatalog([SourceTopic(name: "_vendor_state", id: .zero, isInternal: true, partitionCount: 0)])
        let link = try #require(mirror.image.mirrors.link("old"))
        let facts = GroupFacts(
            name: "g", link: link, image: mirror.image, catalog: catalog, watch: CommitWatch(group, at: .origin), now: .origin,
            quiet: .seconds(3))
        #expect(facts.unmirroredTopics == ["payments"])
    }

    private func joinWorker(on node: NodeFixture) throws -> JoinGroupResponse {
        var join = JoinGroupRequest.with {
            ($0.groupId, $0.sessionTimeoutMs, $0.rebalanceTimeoutMs, $0.protocolType) = ("workers", 60_000, 60_000, "connect")
        }
        join.protocols = [.with { ($0.name, $0.metadata) = ("sessioned", ByteBuffer(string: "worker")) }]
        return try pair.ask(join, version: 3, on: node)
    }

    @Test func aConnectWorkerWaitsForThoseOnTheSourceAndForItsTopics() throws {
        try pair.create("connect-offsets", on: source)
        let member = try joinWorker(on: source).memberId
        #expect(try pair.blockers() == ["group-on-source"])
        #expect(try joinWorker(on: mirror).errorCode == .coordinatorLoadInProgress)
        try pair.create("connect-offsets", on: mirror)
        _ = try pair.ask(LeaveGroupRequest.with { ($0.groupId, $0.memberId) = ("workers", member) }, version: 1, on: source)
        #expect(try joinWorker(on: mirror).errorCode == .coordinatorLoadInProgress)
        try update(excluding: ["connect-offsets"])
        #expect(try joinWorker(on: mirror).errorCode == .none)
    }

    @Test func anExcludedGroupOfWorkersNeitherWaitsNorBlocks() throws {
        _ = try joinWorker(on: source)
        try follow("group-on-source", "--exclude-groups")
        #expect(try pair.blockers().isEmpty)
        #expect(try joinWorker(on: mirror).errorCode == .none)
    }

    @Test func aConsumerThatCommitsRarelyBlocksThePromotionUntilItsGroupMoves() throws {
        try pair.commit(1, on: source)
        try pair.run(for: .seconds(8))
        #expect(try pair.blockers() == ["group-on-source"])
        try pair.succeed(.moveGroups(link: "old", groups: ["g"]))
        #expect(try pair.blockers().isEmpty)
    }

    @Test func aPromotionWaitsLongerForAConsumerWithLongPauses() {
        var group = SourceGroup(kind: .classic)
        var (watch, now) = (CommitWatch(group, at: .origin), Instant.origin)
        var patience: [Duration] = []
        for pause: Int64 in [30, 100, 5, 86_400] {
            now = now + Duration.seconds(pause)
            group.offsets[GroupPartition(topic: "orders", partition: 0)] = CopiedOffset(pause)
            watch.observe(group, at: now)
            patience.append(watch.patience(quiet: .seconds(12)))
        }
        #expect(patience == [.seconds(120), .seconds(300), .seconds(300), .seconds(3600)])
    }

    @Test(arguments: [false, true]) func aTopicOfTheSourceDoesNotAppearHereUnnoticed(isUnrelated: Bool) throws {
        try pair.create("invoices", on: source)
        try pair.create("invoices", on: mirror)
        #expect(try pair.blockers() == ["topic-on-both-sides"])
        try pair.run { mirror.problems == [.mirrorStalled] }
        try follow("topic-on-both-sides", isUnrelated ? "--exclude-topics" : "--topics")
        if !isUnrelated {
            _ = try pair.ask(DeleteTopicsRequest.with { ($0.topicNames, $0.timeoutMs) = (["invoices"], 1000) }, version: 4, on: mirror)
            try pair.run(for: .seconds(2))
            #expect(mirror.image.topics["invoices"]?.id == source.image.topics["invoices"]?.id)
        }
        try pair.run { try mirror.problems.isEmpty && pair.blockers().isEmpty }
    }
}
