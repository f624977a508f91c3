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

@Suite struct CopyTests {
    private let mirror: MirrorFixture
    private var source: ScriptedSource { mirror.source }

    init() throws { mirror = try MirrorFixture() }

    /// What Kafka's compaction leaves of a producer's last marker.
    private func emptyMarker(of producer: Int64) -> ByteBuffer {
        var bytes = RecordBatchBuilder.empty(at: 0, leaderEpoch: 0)
        bytes.setInteger(RecordBatchAttributes(isTransactional: true, isControl: true).rawValue, at: 21)
        bytes.setInteger(producer, at: 43)
        bytes.withUnsafeMutableReadableBytes { RecordBatchHeader.writeTimestamps(into: $0, type: .createTime, maxTimestamp: recordTime) }
        return bytes
    }

    @Test(arguments: [false, true]) func offsetsGapsMarkersAndEpochsSurviveARestart(afterCheckpoint: Bool) throws {
        source.epoch = 2
        try source.append(batch(3), at: 100)
        source.start = 101
        try source.append(emptyMarker(of: 4), at: 110)
        source.elect(epoch: 7)
        try source.append(batch(2, producer: 5, isTransactional: true), at: 1 << 33)
        try source.append(marker(of: 5, commits: false))
        try source.append(batch(producer: 6, isTransactional: true))
        try mirror.enter(.copying)
        let group = try mirror.partition.group
        if afterCheckpoint { for core in mirror.node.cores { core.replication.checkpoint([group], always: true) } }
        try mirror.run()
        try mirror.node.restart()
        try source.append(batch())
        try mirror.run()

        #expect(try mirror.partition.replica.hasCheckpoint == afterCheckpoint)
        #expect(try mirror.batches(from: 101).map(\.bytes) == source.log.map(\.bytes))
        let read = try mirror.fetch(from: 200, committedOnly: true)
        #expect(read.logStartOffset == 101 && read.lastStableOffset == source.end - 2)
        #expect(read.abortedTransactions?.map(\.firstOffset) == [1 << 33])
        #expect(try mirror.end(ofEpoch: 2).endOffset == 1 << 33)
        #expect(try mirror.end(ofEpoch: 7).endOffset == .max)
    }

    @Test func theLeaderEpochStaysAboveTheSources() throws {
        try source.append(batch())
        try mirror.enter(.copying)
        let first = try mirror.report.leaderEpoch
        #expect(first > 40)
        source.elect(epoch: 41)
        try mirror.run()
        #expect(try mirror.report.leaderEpoch == first)
        source.elect(epoch: first)
        try source.append(batch())
        try mirror.run()
        #expect(try mirror.report.leaderEpoch > first)
        #expect(try mirror.batches().map(\.header.partitionLeaderEpoch) == [40, first])
    }

    @Test func aConsumerThatIsAheadOfTheMirrorWaits() throws {
        for _ in 0..<10 { try source.append(batch(10)) }
        source.elect(epoch: 41)
        try source.append(batch(10))
        mirror.settings.bytesPerSecond = 100
        try mirror.enter(.copying)
        #expect(try mirror.report.lag == 100)
        #expect(try mirror.fetch(from: 105).errorCode == .none)
        #expect(try mirror.end(ofEpoch: 40).endOffset >= 100)
        #expect(try mirror.end(ofEpoch: 41).endOffset == .max)
    }

    @Test func theLatestOffsetFallsToTheCopysEndOnlyAfterALongOutage() throws {
        for _ in 0..<10 { try source.append(batch(10)) }
        mirror.settings.bytesPerSecond = 100
        try mirror.enter(.copying)
        #expect(try mirror.offset(at: -1).offset == 100)
        source.isDown = true
        try mirror.node.restart()
        try mirror.run()
        #expect(try mirror.offset(at: -1).errorCode == .offsetNotAvailable)
        try mirror.run(for: .seconds(6))
        #expect(try mirror.offset(at: -1).offset == 10)
    }

    @Test func timestampLookupsWaitForTheRestOfATransaction() throws {
        for index: Int32 in 0..<10 { try source.append(batch(10, producer: 1, sequence: 10 * index, isTransactional: true)) }
        try source.append(marker(of: 1, commits: true))
        mirror.settings.bytesPerSecond = 100
        try mirror.enter(.copying)
        for timestamp: Int64 in [1, -3] { #expect(try mirror.offset(at: timestamp).errorCode == .offsetNotAvailable) }
        mirror.settings.bytesPerSecond = 0
        try mirror.enter(.copying)
        #expect(try mirror.offset(at: 1).offset == 0)
    }

    @Test func theCopyKeepsToItsRate() throws {
        for _ in 0..<100 { try source.append(batch(of: String(repeating: "x", count: 930))) }
        mirror.settings.bytesPerSecond = 10_000
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(3))
        #expect(try (28_000...36_000).contains(mirror.report.copiedBytes))
        #expect(try mirror.report.lagTime >= .seconds(3))
        mirror.settings.bytesPerSecond = 0
        try mirror.enter(.copying)
        #expect(try mirror.report.lag == 0 && mirror.report.lagTime == .zero)
    }

    @Test func fetchingStopsWhileTheMemoryIsFull() throws {
        var limits = Limits()
        (limits.memory.bytesMax, limits.raft.uncommittedBytesMax) = (1 << 20, 20_000)
        let mirror = try MirrorFixture(limits: limits)
        try mirror.enter(.copying)
        mirror.node.environment.journal.hold()
        for _ in 0..<100 { try mirror.source.append(batch(of: String(repeating: "x", count: 10_000))) }
        try mirror.run(for: .seconds(1))
        let furthest = try #require(mirror.source.fetches.flatMap(\.topics).flatMap(\.partitions).map(\.fetchOffset).max())
        #expect(furthest < 15)
        mirror.node.environment.journal.release()
        try mirror.run()
        #expect(try mirror.report.endOffset == 100)
    }

    @Test func aBacklogsOldestProducersAreEvicted() throws {
        var limits = Limits()
        limits.recordLog.producersMax = 16
        let mirror = try MirrorFixture(limits: limits)
        for producer: Int64 in 1...40 { try mirror.source.append(batch(producer: producer)) }
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(2))
        let remembered = try #require(try mirror.partition.copiedLog).producerStates
        #expect(remembered.count <= 16 && remembered[40] != nil)
    }

    @Test func idlePartitionsAreInNoRequest() throws {
        let mirror = try MirrorFixture(partitions: 20)
        try mirror.enter(.copying)
        try mirror.run()
        let before = mirror.source.fetches.count
        try mirror.run(for: .seconds(1))
        // One long poll for each core and step.
        #expect(mirror.source.fetches[before...].map(\.topics.count) == Array(repeating: 0, count: 20))
        mirror.source.sessions = [:]
        try mirror.source.append(batch())
        try mirror.run()
        #expect(mirror.reports.map(\.endOffset) == Array(repeating: 1, count: 20))
    }

    @Test(arguments: [MessageSet.Format.magic0, .magic1], [CompressionCodec.none, .gzip])
    func oldMessagesKeepTheirOffsets(format: MessageSet.Format, codec: CompressionCodec) throws {
        for offset: Int64 in [10, 20] {
            var bytes = try batch(3, codec: codec)
            RecordBatchHeader.patch(&bytes, baseOffset: offset, leaderEpoch: -1)
            source.log.append((offset + 3, try MessageSet.downConverted(bytes, to: format, from: 0, limit: 1 << 20)))
        }
        source.start = 11
        try source.append(batch())
        try mirror.enter(.copying)
        let headers = try mirror.batches(from: 11).map(\.header)
        #expect(headers.map { $0.baseOffset..<$0.nextOffset } == [11..<13, 20..<23, 23..<24])
        #expect(headers.map(\.recordCount) == [2, 3, 1])
        #expect(headers.first?.maxTimestamp == (format == .magic0 ? -1 : recordTime + 2))
    }

    @Test func aDamagedBatchIsReportedAndNotSkipped() throws {
        try mirror.enter(.copying)
        try source.append(batch())
        try source.append(batch())
        let intact = source.log[0]
        source.log[0].bytes.setInteger(UInt8(255), at: 65)
        try mirror.run()
        #expect(try mirror.report.endOffset == 0 && mirror.report.trouble?.contains("wrong checksum") == true)
        source.log[0] = intact
        try mirror.run()
        #expect(try mirror.report.endOffset == 2 && mirror.report.trouble == nil)
    }

    @Test func anUncleanElectionStopsTheCopyAndSavesWhatTheSourceLost() throws {
        for _ in 0..<3 { try source.append(batch(2)) }
        try mirror.enter(.copying)
        let lost = source.log.removeLast().bytes
        source.elect(epoch: 41)
        for _ in 0..<3 { try source.append(batch(2, of: "other")) }
        try mirror.run()
        try mirror.node.restart()
        try mirror.run()
        let report = try mirror.report
        #expect(report.phase == .stopped && report.divergedAt == 4 && report.endOffset == 6)
        let path = try #require(report.savedFile?.split(separator: " ").first)
        #expect(try mirror.node.environment.disk.contents(String(path), max: 1000) == Array(lost.readableBytesView))
    }

    @Test func divergedRecordsCountAsSavedOnlyOnceTheirFileCanBeWritten() throws {
        for _ in 0..<3 { try source.append(batch(2)) }
        try mirror.enter(.copying)
        let disk = mirror.node.environment.simulatedDisk
        try disk.createDirectory("diverged")
        disk.faults.unwritable = ["diverged"]
        let lost = source.log.removeLast().bytes
        source.elect(epoch: 41)
        for _ in 0..<3 { try source.append(batch(2, of: "other")) }
        try mirror.run(for: .seconds(2))
        let report = try mirror.report
        #expect(report.savedFile == nil && report.endOffset == 6 && report.trouble?.contains("permission denied") == true, "\(report)")
        disk.faults.unwritable = []
        try mirror.run(for: .seconds(35))
        let path = try #require(try mirror.report.savedFile?.split(separator: " ").first)
        #expect(try disk.contents(String(path), max: 1000) == Array(lost.readableBytesView))
    }

    @Test(arguments: [false, true]) func recordsThatTheSourceLosesBeforeTheCopyDoNotBlockThePromotion(keepsEpoch: Bool) throws {
        for _ in 0..<10 { try source.append(batch(10)) }
        mirror.settings.bytesPerSecond = 100
        try mirror.enter(.copying)
        #expect(try mirror.report.sourceEndOffset == 100)
        source.log.removeLast(5)
        if keepsEpoch { source.isDown = true } else { source.elect(epoch: 41) }
        mirror.settings.bytesPerSecond = 0
        try mirror.enter(.copying)
        source.isDown = false
        try mirror.run(for: .seconds(3))
        #expect(try mirror.report.lag == 0)
        try mirror.promote()
        #expect(try mirror.report.promotionOffset == 50)
    }

    @Test func aRecreatedTopicIsNotCopied() throws {
        try mirror.enter(.copying)
        source.isDown = true
        try mirror.run()
        #expect(try mirror.report.trouble == "the source is down")
        (source.isDown, source.topicID) = (false, KafkaUUID(high: 8, low: 8))
        try source.append(batch())
        try mirror.run(for: .seconds(1))
        #expect(try mirror.report.phase == .stopped && mirror.report.endOffset == 0)
    }

    @Test(arguments: [false, true]) func aSourceWithoutTopicIDsIsRecognizedByTheLastBatch(isRecreated: Bool) throws {
        source.topicID = .zero
        for _ in 0..<2 { try source.append(batch(2)) }
        try mirror.enter(.copying)
        source.isDown = true
        try mirror.run()
        if isRecreated { source.log = [] }
        for _ in 0..<3 { try source.append(batch(2, of: "new")) }
        source.isDown = false
        try mirror.run(for: .seconds(1))
        let report = try mirror.report
        #expect(report.phase == (isRecreated ? .stopped : .copying) && report.endOffset == (isRecreated ? 4 : 10))
    }

    @Test func aFetchIsOutOfRangeOnlyIfItIsPastTheSourcesCurrentEnd() throws {
        try source.append(batch(30))
        try mirror.enter(.copying)
        source.held = [.fetch]
        try source.append(batch(10))
        let client = mirror.node.connect()
        try mirror.node.send(NodeFixture.fetch(from: 100, maxWaitMs: 20_000), version: 12, on: client)
        #expect(try mirror.fetch(from: 40).errorCode == .none)
        try mirror.run(for: .seconds(7))
        let responses = try mirror.node.answers(client, version: 12, as: FetchResponse.self)
        #expect(responses.map { $0.responses[0].partitions[0].errorCode } == [.offsetOutOfRange])
        #expect(try mirror.fetch(from: 40).errorCode == .none && mirror.report.sourceEndOffset == 30)
    }

    @Test(arguments: [false, true]) func aGapStopsACompactedTopicOnlyAfterALongOutage(hasOutage: Bool) throws {
        mirror.commit([
            .setTopicConfigs(
                topic: try mirror.topic.id,
                [ConfigUpdate(name: "cleanup.policy", value: "compact"), ConfigUpdate(name: "delete.retention.ms", value: "2000")])
        ])
        try source.append(batch())
        try mirror.enter(.copying)
        try mirror.run()
        source.isDown = hasOutage
        try mirror.run(for: .seconds(3))
        source.isDown = false
        try source.append(batch(), at: 9)
        try mirror.run(for: .seconds(3))
        #expect(try mirror.report.endOffset == (hasOutage ? 1 : 10))
        #expect(try (mirror.report.trouble?.contains("tombstones") == true) == hasOutage)
    }

    @Test(arguments: [false, true]) func aSourceThatHidesItsEpochIsCheckedWhenItsBatchesHaveANewOne(losesRecord: Bool) throws {
        for _ in 0..<2 { try source.append(batch()) }
        source.epoch = -1
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(2))
        if losesRecord { source.log.removeLast() }
        source.elect(epoch: 41)
        for _ in 0..<2 { try source.append(batch()) }
        source.epoch = -1
        try mirror.run(for: .seconds(1))
        let report = try mirror.report
        #expect(report.endOffset == (losesRecord ? 2 : 4))
        #expect((report.divergedAt == 1) == losesRecord)
    }
}
