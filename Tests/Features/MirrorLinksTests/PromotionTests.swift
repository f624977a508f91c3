import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

@Suite struct PromotionTests {
    private let pair: LinkedPair
    private var source: NodeFixture { pair.source }
    private var mirror: NodeFixture { pair.mirror }

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
        try pair.link()
    }

    private func begin(_ operation: MirrorOperation) throws {
        try mirror.send(DescribeClusterRequest.with { $0.mirrorRequest = operation.encodedValue() }, version: 0, on: mirror.connect())
    }

    private func expectOneWriter() {
        pair.observe = { [source, mirror] in
            let phases = [source, mirror].map { $0.orders?.phase ?? .local }
            let isSafe = !phases.allSatisfy(\.acceptsWrites) && !phases.allSatisfy(\.followsSource)
            #expect(isSafe, "\(phases)")
        }
    }

    @Test func promotionWorksByTopicAndReportsAForgottenProducer() throws {
        try pair.create("orders-2", on: source)
        #expect(try pair.produce(1, on: mirror) == 10 && source.end == 11)
        #expect(try pair.succeed(.promotion { $0.isDryRun = true }).message == "would promote 2 topics")
        let start = mirror.environment.clock.now
        #expect(try pair.succeed(.promotion(["orders"])).topics == ["orders"])
        #expect(mirror.environment.clock.now - start < .seconds(2))
        #expect(try pair.status.topics.map(\.state) == ["promoted", "copying"])
        #expect(try pair.produce(1, on: mirror) == 11 && source.end == 11)
        try pair.produce(2, on: source)
        try pair.run { mirror.problems == [.mirrorSourceWritten] }
        #expect(try pair.perform(.delete(link: "old", deletesTopics: false, isDryRun: false)).code == .policyViolation)
        #expect(try pair.succeed(.delete(link: "old", deletesTopics: true, isDryRun: false)).findings.first?.code == "forgotten-producer")
        #expect(mirror.image.topicNamesInOrder == ["orders", "t"] && mirror.problems.isEmpty)
    }

    @Test func aGroupThatIsLeftBehindStaysHeldAndSkipsNoRecord() throws {
        let epoch = try pair.join(on: source).memberEpoch
        let refusal = try pair.perform(.promotion())
        #expect(refusal.code == .policyViolation && refusal.findings.first?.code == "group-on-source" && mirror.orders?.serial == 1)
        try pair.succeed(.promotion { $0.ignoresClients = true })
        for node in [source, mirror] { try pair.produce(5, on: node) }
        try pair.commit(15, on: source, epoch: epoch)
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        try pair.leave(on: source)
        #expect(try pair.join(on: mirror).errorCode == .none && pair.offset(on: mirror) == 10)
        pair.unreachable = ["source"]
        #expect(try pair.join(on: mirror, group: "new").errorCode == .none)
    }

    @Test func theNextControllerCompletesAPromotion() throws {
        try begin(.promotion())
        try pair.run { mirror.orders?.phase == .draining }
        try pair.restart(mirror)
        try pair.run { mirror.orders?.groupRule == .remaining }
        #expect(try pair.produce(1, on: mirror) == 10 && source.end == 10)
    }

    @Test func aDrainThatTakesTooLongReturnsToForwarding() throws {
        var draining: [UInt64: ClosedRange<Instant>] = [:]
        pair.observe = { [unowned pair] in
            guard let state = pair.mirror.orders, state.phase == .draining else { return }
            let now = pair.mirror.environment.clock.now
            (pair.unreachable, draining[state.serial]) = (["source"], (draining[state.serial]?.lowerBound ?? now)...now)
        }
        let reply = try pair.perform(.promotion())
        #expect(reply.code == .policyViolation && reply.findings.first?.code == "promotion-failed")
        #expect(draining.count == 3 && draining.values.allSatisfy { $0.upperBound - $0.lowerBound < .seconds(2) })
        pair.unreachable = []
        try pair.run(for: .seconds(4))
        #expect(try pair.produce(1, on: mirror) == 10 && source.end == 11)
    }

    @Test func aLinkReversesTwiceWhileItsGroupKeepsRunning() throws {
        expectOneWriter()
        let epoch = try pair.join(on: source).memberEpoch
        try pair.succeed(.reversal(to: "mirror"))
        #expect(try pair.produce(1, on: source) == 10 && mirror.end == 11 && pair.status.state == "reversed")
        #expect(try pair.commit(11, on: source, epoch: epoch) == .none)
        try pair.run { try pair.offset(on: mirror) == 11 }
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        try pair.succeed(.reversal(to: nil), on: source)
        #expect(try pair.produce(1, on: mirror) == 11 && source.end == 12 && mirror.orders?.phase == .copying)
        #expect(try pair.commit(12, on: source, epoch: epoch) == .none)
        try pair.run { try pair.offset(on: mirror) == 12 }
        #expect(source.problems + mirror.problems == [])
    }

    @Test func aYieldingSourceWaitsForAnUnreachableMirrorAndSurvivesRestarts() throws {
        expectOneWriter()
        try begin(.reversal(to: "mirror"))
        try pair.run { source.orders?.phase == .yielding }
        pair.unreachable = ["mirror"]
        try pair.run { source.problems.contains(.mirrorStalled) }
        #expect(try pair.produce(1, on: source) == -1)
        for node in [source, mirror] { try pair.restart(node) }
        try pair.run { source.orders?.phase == .copying }
    }

    @Test func aDelayedHandoverPromotesNothingAfterItsCancellation() throws {
        var asked = TopicHandover()
        (asked.sourceID, asked.serial, asked.partitionCount) = (try #require(mirror.image.topics["orders"]).id, 1, 1)
        for step in [HandoverStep.cancel, .promote] {
            let state = try pair.succeed(.handOver(cluster: "\(source.image.clusterID)", topics: [asked], step: step)).handovers.first
            #expect(state?.phase == .copying && state?.serial == 2)
        }
    }

    @Test func aDeposedControllerCannotPromoteFromAnEarlierDrain() throws {
        var image = mirror.image
        let seen = try #require(LinkedTopic.all(of: "old", in: image).first)
        let transition = TopicTransition(seen, to: seen.state.entering(.promoted))
        #expect(!TopicTransition.changes([transition], in: image).isEmpty)
        image.replay(.mirror(.setTopics([(seen.record.id, seen.state.entering(.copying))])))
        #expect(TopicTransition.changes([transition], in: image).isEmpty)
    }

    @Test(arguments: [7, 10, 14] as [Int64]) func aForcedPromotionLowersOnlyOffsetsPastTheCopy(offset: Int64) throws {
        #expect(try pair.commit(offset, on: mirror) == .none)
        pair.unreachable = ["source"]
        let codes: [String] = try pair.succeed(.promotion { $0.isForced = true }).findings.map(\.code)
        #expect(codes.filter { $0.hasPrefix("offsets-") } == (offset > 10 ? ["offsets-lowered"] : []))
        #expect(try pair.offset(on: mirror) == min(offset, 10))
    }

    @Test func aRepeatedForcedPromotionLowersALateCommitToThePromotionOffset() throws {
        pair.unreachable = ["source"]
        try pair.succeed(.promotion { $0.isForced = true })
        #expect(try pair.produce(2, on: mirror) == 10 && pair.commit(14, on: mirror) == .none)
        let codes: [String] = try pair.succeed(.promotion { $0.isForced = true }).findings.map(\.code)
        #expect(try codes.contains("offsets-lowered") && pair.offset(on: mirror) == 10)
    }

    @Test func aFailbackSavesWhatTheForcedPromotionHasLost() throws {
        pair.unreachable = ["source"]
        try pair.produce(4, on: source)
        #expect(try pair.perform(.promotion()).findings.first?.code == "source-unavailable")
        #expect(try pair.succeed(.promotion { $0.isForced = true }).findings.first?.code == "estimated-loss")
        #expect(try pair.produce(2, on: mirror) == 10 && pair.commit(12, on: mirror) == .none)
        pair.unreachable = []
        #expect(try pair.succeed(.reversal(to: "mirror")).findings.first?.code == "records-saved")
        try pair.run { try source.end == 12 && pair.offset(on: source) == 12 }
        #expect(try MetadataImage(decoding: source.image.encoded).mirrors[#require(source.image.topics["orders"]).id] == source.orders)
    }

    @Test func goingBackAfterThePromotionWritesRecordsAndOffsets() throws {
        try pair.succeed(.promotion())
        try pair.produce(3, on: mirror)
        try pair.commit(12, on: mirror)
        try pair.succeed(.revert(link: "old", cancels: false, isDryRun: false))
        try pair.run { try source.end == 13 && pair.offset(on: source) == 12 }

        func stalls() throws -> [String] { try pair.status.findings.filter { $0.code == "partition-stalled" }.map(\.text) }
        try pair.produce(1, on: source)
        try pair.run(for: .seconds(5))
        #expect(try stalls().isEmpty)
        try pair.produce(1, on: mirror)
        #expect(try stalls().first?.hasPrefix("the source lacks orders-0 from offset 13") == true)
        try pair.run { mirror.problems.contains(.mirrorStalled) }
    }

    @Test func aTopicWhoseValidationWouldRejectEveryWriteIsPromotedOnlyByForce() throws {
        let configs = ["confluent.value.schema.validation": "true", "schema.validation.payload": "true"]
        try pair.create("orders-2", on: source, configs: configs)
        let refusal = try pair.perform(.promotion())
        #expect(refusal.code == .policyViolation && refusal.findings.map(\.code).contains("schemas-missing"))
        #expect(mirror.image.topics["orders-2"]?.configs == configs)
        let forced = try pair.succeed(.promotion { $0.isForced = true })
        #expect(forced.findings.map(\.code).contains("schemas-missing"))
    }

    @Test func aPauseIsTimedFromItsStartAndARestartDoesNotRenewIt() throws {
        var topic = try #require(LinkedTopic.all(of: "old", in: mirror.image).first)
        topic.state = topic.state.entering(.draining)
        let (start, limit) = (Instant.origin, Duration.seconds(4))
        let later: Instant = start + Duration.seconds(2)
        var (follower, restarted) = (PauseClock(), PauseClock())
        follower.observe([], at: start, drainMax: limit)
        for now in [start, later] { follower.observe([topic], at: now, drainMax: limit) }
        restarted.observe([topic], at: later, drainMax: limit)
        #expect(follower.age(of: topic, at: later) == .seconds(2))
        #expect(restarted.age(of: topic, at: later) == .seconds(3))
        topic.state = topic.state.entering(.draining)
        restarted.observe([topic], at: later, drainMax: limit)
        #expect(restarted.age(of: topic, at: later) == .zero)
    }

    @Test func aFreshCopyLeavesRoomForLaterElectionsOfTheDiscardedPartition() throws {
        var (image, report) = (mirror.image, PartitionProgress())
        let topic = try #require(LinkedTopic.all(of: "old", in: image).first)
        (report.stage, report.leaderEpoch) = (.stopped, 50)
        for change in PhaseRules.recopy(topic, [report], in: image) { image.replay(.mirror(change)) }
        #expect(image.mirrors[topic.record.id]?.epochMin == 150)
    }
}
