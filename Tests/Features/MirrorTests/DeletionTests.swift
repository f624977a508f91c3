import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore
import Node
import NodeFixtures
import Storage
import Testing

/// Sources that delete or compact records before they are copied.
@Suite struct MirrorDeletionTests {
    private let mirror: MirrorFixture
    private var source: ScriptedSource { mirror.source }

    init() throws { mirror = try MirrorFixture() }

    private func compact(tombstoneMilliseconds: Int = 86_400_000) throws {
        let retention = ConfigUpdate(name: "delete.retention.ms", value: "\(tombstoneMilliseconds)")
        mirror.commit([.setTopicConfigs(topic: try mirror.topic.id, [ConfigUpdate(name: "cleanup.policy", value: "compact"), retention])])
    }

    @Test(arguments: [5, 8, 10, 13, 15] as [Int64]) func theCopyContinuesAtTheSourcesLogStart(start: Int64) throws {
        try source.append(batch(5))
        try mirror.enter(.copying)
        for _ in 0..<2 { try source.append(batch(5)) }
        source.start = start
        try mirror.run(for: .seconds(1))
        #expect(try mirror.report.startOffset == start && mirror.report.endOffset == 15)
        #expect(try mirror.fetch(from: start - 1).errorCode == .offsetOutOfRange)
        try mirror.node.restart()
        try source.append(batch())
        try mirror.run(for: .seconds(1))
        #expect(try mirror.batches(from: start).map(\.bytes) == source.log.filter { $0.next > start }.map(\.bytes))
        try mirror.promote()
    }

    @Test(arguments: [3, 5, 10] as [Int64]) func anEmptyCopyContinuesAtTheSourcesLogStart(start: Int64) throws {
        try mirror.enter(.copying)
        for _ in 0..<2 { try source.append(batch(5)) }
        source.start = start
        try mirror.run(for: .seconds(1))
        let report = try mirror.report
        #expect(report.phase == .copying && report.startOffset == start && report.endOffset == 10)
    }

    @Test func aTransactionWhoseMarkerIsDeletedDoesNotJoinTheNextOne() throws {
        try source.append(batch(producer: 1, isTransactional: true))
        try source.append(batch(producer: 2, isTransactional: true))
        try source.append(batch(producer: 3))
        try mirror.enter(.copying)
        try source.append(marker(of: 1, commits: true))
        try source.append(batch(4, producer: 3, sequence: 1))
        source.start = source.end
        try source.append(batch(producer: 2, sequence: 1, isTransactional: true))
        try source.append(marker(of: 2, commits: true))
        try mirror.run(for: .seconds(1))
        let read = try mirror.fetch(from: 8, committedOnly: true)
        #expect(read.logStartOffset == 8 && read.lastStableOffset == 10 && (read.abortedTransactions ?? []).isEmpty)
        try mirror.promote()
        #expect(try mirror.produce(batch(producer: 3, sequence: 5)).baseOffset == 10)
    }

    @Test func theCopyStopsIfTheDeletedOffsetsCannotEndTheOpenTransactions() throws {
        for producer: Int64 in 1...2 { try source.append(batch(producer: producer, isTransactional: true)) }
        try mirror.enter(.copying)
        try source.append(marker(of: 1, commits: true))
        source.start = 3
        try mirror.run(for: .seconds(1))
        #expect(try mirror.report.phase == .stopped && mirror.report.trouble?.contains("offsets 2 to 2") == true)
    }

    @Test func aGapAtTheEndOfACompactedLogDoesNotBlockThePromotion() throws {
        try compact()
        try source.append(batch(10))
        source.compactedEnd = 12
        source.elect(epoch: 42)
        source.compactedEnd = 15
        source.elect(epoch: 45)
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(11))
        #expect(try mirror.batches().map(\.header.partitionLeaderEpoch) == [40, 42])
        try mirror.node.restart()
        try mirror.run()
        try mirror.promote()
        #expect(try mirror.produce(batch()).baseOffset == 15)
    }

    @Test func aLogThatCompactionHasEmptiedDoesNotBlockThePromotion() throws {
        try compact()
        source.elect(epoch: 40)
        source.compactedEnd = 15
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(11))
        try mirror.promote()
        #expect(try mirror.produce(batch()).baseOffset == 15)
    }

    @Test(arguments: [(5, 0), (10, 0), (10, 15)] as [(Int64, Int64)])
    func recordsInSlowTieredStorageAreNoGap(localStart: Int64, compactedEnd: Int64) throws {
        try compact()
        for _ in 0..<2 { try source.append(batch(5)) }
        (source.localStart, source.compactedEnd) = (localStart, compactedEnd)
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(11))
        #expect(source.fetches.contains { $0.sessionEpoch == -1 })
        source.localStart = 0
        try mirror.run(for: .seconds(1))
        #expect(try mirror.batches().map(\.bytes) == source.log.map(\.bytes))
    }

    @Test func aSlowFirstCopyOfACompactedTopicExceedsTheRateInsteadOfStopping() throws {
        let reconfigure = mirror.node.reconfigure
        mirror.node.reconfigure = {
            reconfigure(&$0)
            $0.limits.mirrorPacing.firstCopyMin = .zero
        }
        try mirror.node.restart()
        try compact(tombstoneMilliseconds: 6000)
        for index: Int64 in 0..<30 { try source.append(batch(10), at: 11 * index) }
        mirror.settings.bytesPerSecond = 100
        try mirror.enter(.copying)
        try mirror.run(for: .seconds(2))
        #expect(try mirror.report.lag > 200)
        try mirror.run(for: .seconds(5))
        #expect(try mirror.report.phase == .copying && mirror.report.endOffset == source.end)
    }
}
