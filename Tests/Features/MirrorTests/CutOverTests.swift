import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore
import NodeFixtures
import Storage
import Testing

@Suite struct CutOverTests {
    private let mirror: MirrorFixture
    private var source: ScriptedSource { mirror.source }

    init() throws { mirror = try MirrorFixture() }

    @Test func aWriteGoesToTheSourceWithAllAcks() throws {
        try source.append(batch(5))
        try mirror.enter(.copying)
        #expect(try mirror.results(mirror.send(batch(2), batch())).map(\.baseOffset) == [5, 7])
        #expect(source.produces.map(\.acks) == [-1, -1])
        #expect(try mirror.batches().map(\.bytes) == source.log.map(\.bytes))
    }

    @Test func theLatestOffsetIncludesAForwardedWriteThatIsNotCopiedYet() throws {
        try mirror.enter(.copying)
        source.held = [.fetch]
        #expect(try mirror.produce(batch(3)).baseOffset == 0)
        var request = ListOffsetsRequest()
        request.replicaId = -1
        request.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.timestamp = -1 }]) }]
        let response = try mirror.node.ask(request, version: 6, on: mirror.node.connect(), as: ListOffsetsResponse.self)
        #expect(response.topics[0].partitions[0].offset == 3)
        #expect(try mirror.report.endOffset == 0)
    }

    @Test func aNewProducersSecondBatchDoesNotOvertakeItsFailedFirst() throws {
        try mirror.enter(.copying)
        let (first, second) = (try batch(producer: 1), try batch(producer: 1, sequence: 1))
        source.produceErrors = [.notEnoughReplicas]
        #expect(try mirror.results(mirror.send(first, second)).map(\.errorCode) == [.notEnoughReplicas, .notEnoughReplicas])
        #expect(try mirror.produce(second).errorCode == .notEnoughReplicas)
        #expect(try mirror.results(mirror.send(first, second)).map(\.baseOffset) == [0, 1])
    }

    @Test func theProducerLearnsWhyItsWriteIsNotForwarded() throws {
        try mirror.enter(.copying)
        source.produceErrors = [.topicAuthorizationFailed]
        #expect(try mirror.produce(batch()).errorCode == .topicAuthorizationFailed)
        #expect(try mirror.report.trouble?.contains("denies") == true)
        source.isDown = true
        try mirror.run()
        let client = try mirror.send(batch())
        try mirror.run(for: .seconds(5))
        #expect(try mirror.results(client).first?.errorMessage?.contains("the source is down") == true)
        mirror.settings.forwardsWrites = false
        try mirror.enter(.copying)
        #expect(try mirror.produce(batch()).errorMessage?.contains("read-only") == true)
    }

    @Test func aDrainWaitsForForwardedWritesAndReleasesLaterOnesInOrder() throws {
        try mirror.enter(.copying)
        source.held = [.produce, .fetch]
        let early = try mirror.send(batch(producer: 1))
        try mirror.run(for: .milliseconds(600))
        try mirror.enter(.draining)
        let late = try mirror.send(batch(producer: 1, sequence: 1), batch(producer: 1, sequence: 2))
        #expect(try mirror.report.phase == .draining)
        source.held = [.fetch]
        #expect(try mirror.results(early).map(\.baseOffset) == [0])
        #expect(try mirror.report.phase == .draining)
        source.held = []
        #expect(try mirror.results(late).isEmpty && mirror.report.phase == .drained)

        let epoch = try mirror.report.leaderEpoch
        try mirror.enter(.promoted)
        #expect(try mirror.results(late).map(\.baseOffset) == [1, 2])
        #expect(try mirror.batches().map(\.header.partitionLeaderEpoch) == [40, epoch, epoch])
        #expect(try mirror.end(ofEpoch: 40).endOffset == 1 && source.end == 1)
    }

    @Test func aRetryAcrossARestartAndThePromotionIsADuplicate() throws {
        try mirror.enter(.copying)
        source.held = [.produce]
        _ = try mirror.send(batch(producer: 1))
        try mirror.enter(.draining)
        try mirror.node.restart()
        try mirror.run()
        #expect(try mirror.report.phase == .draining && source.end == 0)
        source.held = []
        try mirror.promote()
        #expect(try mirror.report.promotionOffset == 1)
        #expect(try mirror.produce(batch(producer: 1)).baseOffset == 0)
        #expect(try mirror.report.endOffset == 1)
    }

    @Test func anOpenTransactionBlocksTheDrainAndHeldWritesAreForwardedAfterIt() throws {
        try source.append(batch(producer: 1, isTransactional: true))
        try mirror.enter(.copying)
        try mirror.enter(.draining)
        let client = try mirror.send(batch())
        try mirror.run(for: .seconds(1))
        #expect(try mirror.report.phase == .draining && mirror.report.openTransactions == 1)
        try mirror.enter(.copying)
        #expect(try mirror.results(client).map(\.baseOffset) == [1] && source.end == 2)
    }

    @Test func aProducerContinuesAlthoughTheSourceHasCompactedItsLastBatch() throws {
        try source.append(batch(producer: 1))
        try source.append(batch(producer: 2), at: 2)
        try mirror.enter(.copying)
        try mirror.promote()
        #expect(try mirror.produce(batch(producer: 1)).baseOffset == 0)
        #expect(try mirror.produce(batch(producer: 1, sequence: 2)).baseOffset == 3)
        #expect(try mirror.produce(batch(producer: 1, sequence: 4)).errorCode != .none)
        #expect(try mirror.produce(batch(producer: 2, sequence: 2)).errorCode != .none)
    }

    @Test func aForgottenProducerIsReported() throws {
        try mirror.enter(.copying)
        try mirror.promote()
        try source.append(batch(3))
        try mirror.run(for: .seconds(3))
        #expect(try mirror.report.lateRecords == 3 && mirror.report.endOffset == 0)
    }

    @Test func aForcedPromotionAbortsTransactionsAndLetsProducersContinue() throws {
        try source.append(batch(producer: 1))
        try source.append(batch(producer: 2, isTransactional: true))
        try source.append(marker(of: 2, commits: true))
        try source.append(batch(producer: 3, isTransactional: true))
        try mirror.enter(.copying)
        source.held = [.fetch]
        #expect(try mirror.produce(batch(4, producer: 1, sequence: 1)).baseOffset == 4)
        source.held = [.fetch, .produce, .metadata]
        let inFlight = try mirror.send(batch(producer: 1, sequence: 5))
        let epoch = try mirror.report.leaderEpoch
        try mirror.enter(.forced)
        source.held = [.metadata]

        #expect(try mirror.results(inFlight).map(\.errorCode) == [.notLeaderOrFollower])
        let report = try mirror.report
        #expect(report.phase == .promoted && report.promotionOffset == 4 && report.lag == 4 && report.leaderEpoch > epoch)
        #expect(report.aborted.map(\.producerID) == [3] && report.lastCommits.map(\.producerID) == [2])
        #expect(try mirror.fetch(from: 0, committedOnly: true).lastStableOffset == 5)
        // A consumer of an epoch that the mirror has missed detects the truncation too.
        #expect(try mirror.end(ofEpoch: epoch + 5).endOffset == 4)
        #expect(try mirror.produce(batch(producer: 1, sequence: 6)).errorCode == .notEnoughReplicas)
        #expect(try mirror.produce(batch(producer: 1, sequence: 5)).baseOffset == 5)
        #expect(try mirror.produce(batch(producer: 1, sequence: 9)).errorCode != .none)
    }

    @Test func aYieldingPartitionRejectsWritesUntilItResumes() throws {
        try mirror.enter(.yielding)
        try mirror.node.restart()
        #expect(try mirror.produce(batch()).errorCode == .notEnoughReplicas)
        #expect(try mirror.report.phase == .drained && mirror.report.version == 1)
        try mirror.enter(.local)
        #expect(try mirror.produce(batch()).baseOffset == 0)
    }

    @Test(arguments: ["v", "w"]) func aDemotedPartitionContinuesOnlyIfTheSourceHasItsRecords(value: String) throws {
        #expect(try mirror.produce(batch(2)).baseOffset == 0)
        source.epoch = try mirror.batches()[0].header.partitionLeaderEpoch
        try source.append(batch(2, of: value))
        source.elect(epoch: source.epoch + 1)
        try source.append(batch())
        // These leaders write nothing, and pass the source's epoch.
        for _ in 0..<3 { try mirror.node.restart() }
        try mirror.enter(.yielding)
        source.held = [.fetch]
        try mirror.enter(.copying)
        #expect(try mirror.report.phase == .starting)
        source.held = []
        try mirror.run()
        if value == "v" {
            #expect(try mirror.batches().map(\.bytes) == source.log.map(\.bytes))
        } else {
            #expect(try mirror.report.divergedAt == 0 && mirror.report.savedFile != nil)
        }
    }

    @Test func recordsAreWrittenBackOnceAndAtTheirOffsets() throws {
        try source.append(batch(5))
        try mirror.enter(.copying)
        try mirror.promote()
        for _ in 0..<8 { _ = try mirror.send(batch(2)) }
        source.losesProduceResponse = true
        try mirror.enter(.writingBack)
        try mirror.run()
        try mirror.node.restart()
        _ = try mirror.produce(batch())
        #expect(try source.log.map(\.next) == mirror.batches().map(\.header.nextOffset))
        #expect(try mirror.report.writtenBackOffset == 22 && mirror.report.lateRecords == 0)

        try source.append(batch())
        try mirror.run(for: .seconds(3))
        #expect(try mirror.report.trouble?.contains("another producer") == true)
        #expect(try mirror.report.writtenBackOffset == 22)
    }

    @Test func writingBackStopsAtATransactionMarker() throws {
        try source.append(batch(producer: 1, isTransactional: true))
        try mirror.enter(.copying)
        try mirror.enter(.forced)
        try mirror.enter(.writingBack)
        #expect(try mirror.report.trouble?.contains("offset 1 belongs to a transaction") == true)
        #expect(source.produces.isEmpty)
    }

    @Test func aTransactionIsTornOnlyIfAnotherPartitionHasALaterCommit() {
        var reports = (0..<3).map {
            MirroredPartitionReport(link: "old", topic: "t", partition: $0, group: .firstPartition, leaderEpoch: 0)
        }
        reports[0].aborted = [1, 2].map { .init(producerID: $0, producerEpoch: 3, offset: 9, timestamp: 100) }
        reports[1].lastCommits = [.init(producerID: 1, producerEpoch: 4, offset: 5, timestamp: 50)]
        reports[2].lastCommits = [1, 2].map { .init(producerID: $0, producerEpoch: 3, offset: 5, timestamp: 99) }
        #expect(
            TornTransaction.find(in: reports).map(\.description) == [
                "a transaction of producer 1 is aborted in t-0 from offset 9, but may be committed in t-1"
            ])
    }

    @Test func onlyNewRecordsThatNoLeaderHasForwardedCountAsDirect() throws {
        try source.append(batch(5, producer: 7))
        try mirror.enter(.copying)
        source.held = [.fetch]
        #expect(try mirror.produce(batch(producer: 1)).baseOffset == 5)
        try mirror.node.restart()
        source.held = []
        try mirror.run(for: .seconds(2))
        #expect(try mirror.results(mirror.send(batch(2), batch(producer: 1, sequence: 1))).map(\.baseOffset) == [6, 8])
        source.produceErrors = [.notEnoughReplicas]
        #expect(try mirror.produce(batch()).errorCode == .notEnoughReplicas)
        #expect(try mirror.report.endOffset == 9 && mirror.report.directProducers.isEmpty)

        try source.append(batch())
        try source.append(batch(producer: 8))
        try mirror.run()
        #expect(try mirror.report.directProducers.keys.sorted() == [-1, 8])
    }
}
