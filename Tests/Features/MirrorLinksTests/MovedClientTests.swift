import ClusterMetadata
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

/// What would differ for a client that moves is carried over, or blocks the promotion.
@Suite struct MovedClientTests {
    private static let isolation = "share.isolation.level"
    private static let purged = "orders-keys-repartition"
    private static let lock = "share.record.lock.duration.ms"

    private let pair: LinkedPair
    private var source: NodeFixture { pair.source }
    private var mirror: NodeFixture { pair.mirror }

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
    }

    private func startQueue() throws {
        var reset = AlterShareGroupOffsetsRequest.with { $0.groupId = "g" }
        reset.topics = [.with { $0.topic = "orders" }]
        reset.topics[0].partitions = [.with { $0.startOffset = 0 }]
        try #require(pair.ask(reset, version: 0, on: source).errorCode == .none)
    }

    /// Skips the validation, as a source with other bounds or settings would.
    private func set(_ name: String, to value: String?, on node: NodeFixture, group: String = "g") {
        let command = MetadataCommand.setGroupConfigs(group: group, [ConfigUpdate(name: name, value: value)])
        node.cores[0].gateway.controllerClient.perform({ _ in MetadataDecision([command], ()) }) {
            if case .failure(let error) = $0 { Issue.record("\(error)") }
        }
        node.settle()
    }

    private func joinQueue() throws -> ErrorCode {
        var request = ShareGroupHeartbeatRequest()
        request.groupId = "g"
        request.memberId = "m"
        request.rackId = nil
        request.subscribedTopicNames = ["orders"]
        return try pair.ask(request, version: 1, on: mirror).errorCode
    }

    private func trim(before offset: Int64, in topic: String = Self.purged, on node: NodeFixture) throws -> (code: ErrorCode, start: Int64)
    {
        var request = DeleteRecordsRequest.with { $0.timeoutMs = 10_000 }
        request.topics = [.with { $0.name = topic }]
        request.topics[0].partitions = [.with { $0.offset = offset }]
        let result = try pair.ask(request, version: 1, on: node).topics[0].partitions[0]
        return (result.errorCode, result.lowWatermark)
    }

    @Test func settingsFollowTheSourceUntilTheGroupMoves() throws {
        try startQueue()
        set(Self.isolation, to: "read_committed", on: source)
        set(Self.lock, to: "20000", on: source)
        try pair.link()
        try pair.run { mirror.image.groupConfigs["g"] == source.image.groupConfigs["g"] }
        set(Self.lock, to: nil, on: source)
        #expect(try joinQueue() == .none)
        #expect(mirror.image.groupConfigs["g"] == [Self.isolation: "read_committed"])
        set(Self.isolation, to: nil, on: source)
        #expect(try pair.blockers().isEmpty)
        #expect(mirror.image.groupConfigs["g"] == [Self.isolation: "read_committed"])
    }

    @Test func aGroupThatHasNeverRunGetsItsSettingsAndANewOneKeepsItsOwn() throws {
        set(Self.isolation, to: "read_committed", on: source, group: "later")
        set(Self.lock, to: "20000", on: mirror)
        try pair.link()
        #expect(try joinQueue() == .none)
        try pair.succeed(.promotion())
        #expect(mirror.image.groupConfigs["later"] == [Self.isolation: "read_committed"])
        #expect(mirror.image.groupConfigs["g"] == [Self.lock: "20000"])
    }

    @Test func anUnrelatedGroupOfTheSameNameKeepsItsSettings() throws {
        try pair.commit(0, on: mirror, topic: "t")
        set(Self.isolation, to: "read_committed", on: source)
        try pair.link()
        #expect(try pair.blockers().isEmpty)
        #expect(mirror.image.groupConfigs["g"] == nil)
    }

    @Test(arguments: [false, true]) func aSettingThatIsRejectedHereHoldsTheGroupAndBlocksThePromotion(isAccepted: Bool) throws {
        try startQueue()
        set(Self.lock, to: "900000", on: source)
        try pair.link()
        #expect(try pair.blockers() == ["group-not-copied"])
        let finding = try #require(pair.status.findings.first { $0.code == "group-not-copied" })
        #expect(finding.text.contains(Self.lock) && finding.remedy.contains("`martlet mirror move-group old g`"))
        #expect(try joinQueue() == .coordinatorLoadInProgress)
        if isAccepted { try pair.succeed(.moveGroups(link: "old", groups: ["g"])) } else { set(Self.lock, to: "60000", on: source) }
        #expect(try joinQueue() == .none)
        #expect(try pair.blockers().isEmpty)
    }

    @Test func aPromotionThatIgnoresClientsAcceptsOtherSettings() throws {
        try startQueue()
        set(Self.lock, to: "900000", on: source)
        try pair.link()
        try pair.succeed(.promotion { $0.ignoresClients = true })
        #expect(try joinQueue() == .none)
    }

    @Test func aQueueWaitsForItsDeadLetterTopic() throws {
        try startQueue()
        try pair.create("dlq.orders", on: source)
        set("errors.deadletterqueue.topic.name", to: "dlq.orders", on: source)
        try pair.link()
        #expect(try pair.blockers() == ["group-partly-mirrored"])
        #expect(try joinQueue() == .coordinatorLoadInProgress)
    }

    @Test func theSourceAloneCannotDirectDeadLettersInAClusterWithACLs() throws {
        try pair.link()
        let key = "errors.deadletterqueue.topic.name"
        func decide(_ topic: String) -> MetadataDecision<String?> {
            GroupSettingsPlan(
                link: "old", group: "g", kind: .share, settings: [key: .init(value: topic, isOwn: true)], node: NodeID(1), checksAcls: true,
                hasDeadLetterTopic: true
            ).decide(in: mirror.image)
        }
        #expect(decide("dlq.a").commands.isEmpty && decide("dlq.a").value?.contains("groups configure g --dead-letter-topic dlq.a") == true)
        set(key, to: "dlq.a", on: mirror)
        set("errors.deadletterqueue.owner", to: "User:admin", on: mirror)
        #expect(decide("dlq.a").commands.isEmpty && decide("dlq.a").value == nil)
        #expect(decide("dlq.b").commands.isEmpty && decide("dlq.b").value != nil)
        #expect(decide("dead.a").value?.contains("prefix") == true)
    }

    @Test func aQueueThatJoinedBeforeItsTopicWasMirroredGetsItsSettings() throws {
        try startQueue()
        set(Self.isolation, to: "read_committed", on: source)
        #expect(try joinQueue() == .none)
        try pair.link()
        #expect(try joinQueue() == .none)
        #expect(mirror.image.groupConfigs["g"] == [Self.isolation: "read_committed"])
    }

    @Test func kafkasDefaultsAreCopiedOnlyWhereTheyDecideAboutRecords() throws {
        try pair.link()
        set("share.ordering", to: "key", on: mirror)
        set(Self.isolation, to: "read_committed", on: mirror)
        var settings: [String: GroupSettingsPlan.Setting] = [:]
        let defaults = [
            Self.isolation: "read_uncommitted", Self.lock: "30000", "share.delivery.count.limit": "10",
            "share.partition.max.record.locks": "2000", "consumer.session.timeout.ms": "50000",
        ]
        for (name, value) in defaults { settings[name] = .init(value: value, isOwn: false) }
        for name in ["share.assignor.offload.enable", "streams.future", "share.future"] {
            settings[name] = .init(value: "1", isOwn: true)
        }
        var image = mirror.image
        let decision = GroupSettingsPlan(link: "old", group: "g", kind: .share, settings: settings, node: NodeID(1)).decide(in: image)
        for command in decision.commands { image.replay(command) }
        #expect(image.groupConfigs["g"] == ["share.ordering": "key", "share.delivery.count.limit": "10"])
        #expect(decision.value == "its settings are not copied: Martlet does not support share.future=1, so delete it on the source")
    }

    @Test func aStreamsGroupBringsItsStandbysAndBlocksNothing() throws {
        try pair.link()
        let link = try #require(mirror.image.mirrors.link("old"))
        let group = SourceGroup(kind: .streams, hasProtocol: true, subscription: ["orders"])
        let facts = GroupFacts(
            name: "g", link: link, image: mirror.image, catalog: SourceCatalog([]), watch: CommitWatch(group, at: .origin), now: .origin,
            quiet: .seconds(3))
        #expect(!GroupPlan(facts, progress: LinkProgress(), isArrival: false).status.hasFailed)

        let defaults = [
            "streams.num.standby.replicas": "1", "streams.session.timeout.ms": "45000", "streams.assignment.interval.ms": "1000",
        ]
        var settings = defaults.mapValues { GroupSettingsPlan.Setting(value: $0, isOwn: false) }
        settings["share.future"] = .init(value: "1", isOwn: true)
        var image = mirror.image
        let decision = GroupSettingsPlan(link: "old", group: "g", kind: .streams, settings: settings, node: NodeID(1)).decide(in: image)
        for command in decision.commands { image.replay(command) }
        #expect(image.groupConfigs["g"] == ["streams.num.standby.replicas": "1"] && decision.value == nil)
    }

    @Test func aDeletionReachesBothClustersOrNeither() throws {
        try pair.create(Self.purged, on: source)
        try pair.produce(10, on: source, topic: Self.purged)
        try pair.link()
        try pair.run(for: .seconds(2))
        #expect(try trim(before: 4, in: "orders", on: mirror).code == .policyViolation)
        #expect(try trim(before: 4, on: mirror) == (.none, 4))
        #expect(try trim(before: 11, on: mirror).code == .offsetOutOfRange)
        #expect(try trim(before: 0, on: source).start == 4)
        pair.unreachable = ["source"]
        #expect(try trim(before: 8, on: mirror).code == .notLeaderOrFollower)
        pair.unreachable = []
        try pair.run { try pair.blockers().isEmpty }
        try pair.succeed(.promotion())
        #expect(try trim(before: 0, on: mirror).start == 4)
        #expect(try trim(before: 6, on: mirror) == (.none, 6))
        #expect(try trim(before: 0, on: source).start == 4)
    }

    @Test func aStandbyDeletesNothingOnItsSource() throws {
        try pair.create(Self.purged, on: source)
        try pair.link { $0.forwardsWrites = false }
        #expect(try trim(before: 4, on: mirror).code == .policyViolation)
    }
}
