import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import PeerCalls
import RecordFormats
import Testing

@testable import Mirror
@testable import MirrorLinks

@Suite struct ImportTests {
    let pair: LinkedPair
    var queue: SimulatedQueue { pair.queue }
    var node: NodeFixture { pair.mirror }

    init() throws { pair = try LinkedPair() }

    static var settings: LinkSettings {
        var settings = LinkSettings()
        (settings.bootstrap, settings.topics, settings.forwardsWrites) = (
            [SourceAddress(host: "seaweedmq://kafka", port: 0)], [".*"], false
        )
        return settings
    }

    /// `{"a": 5}`
    static let row = "\u{0A}\u{07}\u{0A}\u{01}a\u{12}\u{02}\u{18}\u{05}"

    static func schemas() throws -> GatewaySchemas {
        let schema = try ParsedSchema(type: .avro, text: #"{"type":"record","name":"R","fields":[{"name":"a","type":"long"}]}"#)
        return GatewaySchemas(values: [GatewaySchemas.Version(id: 7, schema: schema)])
    }

    func promoteOnlyDespite(_ code: FindingCode, naming text: String) throws {
        try pair.run(for: .seconds(4))
        let blockers = try pair.perform(.promotion()).findings.filter { $0.severity == .blocker && $0.code == code.text }
        #expect(blockers.count == 1 && blockers.allSatisfy { $0.text.contains(text) && $0.remedy.contains("--accept-differences") })
        #expect(node.orders?.phase == .copying)
        var options = PromotionOptions()
        options.isDryRun = false
        try pair.succeed(.promoteDespiteDifferences(link: "old", topics: ["orders"], options: options))
        #expect(node.orders?.phase == .promoted)
    }

    /// Imports ten records.
    func link() throws {
        queue.publish(10)
        queue.flush()
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 10 }
    }

    func records() throws -> [Record] {
        var (request, found) = (NodeFixture.fetch(from: 0), [Record]())
        request.topics[0].topic = "orders"
        while request.topics[0].partitions[0].fetchOffset < node.end ?? 0 {
            let data = try pair.ask(request, version: 11, on: node).responses[0].partitions[0]
            let batches = try RecordBatch.all(in: data.records?.buffer ?? ByteBuffer())
            guard let last = batches.last else { break }
            for batch in batches { found += try batch.records(limit: 1 << 20) }
            request.topics[0].partitions[0].fetchOffset = last.header.nextOffset
        }
        return found
    }

    func values() throws -> [String] { try records().map { String(buffer: $0.value ?? ByteBuffer()) } }

    private func publish(_ topic: String, to destination: String) throws -> ErrorCode {
        var request = IncrementalAlterConfigsRequest()
        request.resources = [.with { ($0.resourceType, $0.resourceName) = (2, topic) }]
        request.resources[0].configs = [.with { ($0.name, $0.value) = ("seaweedmq.topic", destination) }]
        return try pair.ask(request, version: 1, on: node).responses[0].errorCode
    }

    func deleteTopic() throws {
        let request = DeleteTopicsRequest.with { ($0.topicNames, $0.timeoutMs) = (["orders"], 1000) }
        try #require(pair.ask(request, version: 5, on: node).responses[0].errorCode == .none)
    }

    @Test func recordsKeepTheirOffsetsAndTimesAndCloseMessagesAreLeftOut() throws {
        try link()
        queue.append("")
        queue.publish(1)
        queue.append("")
        queue.flush()
        queue.append("")
        queue.flush()
        try pair.run { node.end == 14 }
        let found = try records()
        #expect(found.map(\.offset) == [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 11])
        #expect(found.allSatisfy { $0.timestamp == 1_600_000_000_000 + $0.offset && $0.key == nil })
        #expect(try values() == queue.stored)
        #expect(node.image.topics["orders"]?.configs["retention.ms"] == "-1")
        #expect(try pair.produce(1, on: node) == -1)
    }

    /// Every run has each fault, in the order and with the sizes that its seed chooses.
    @Test(arguments: [UInt64(1), 2])
    func eachStoredRecordIsImportedOnceThroughKillsOnBothSides(seed: UInt64) throws {
        enum Fault: CaseIterable { case reusedOffsets, lostOffsets, repeatedChunk, oldTimestamps, filerKilled, nodeKilled }
        var random = SeededRandom(seed: seed)
        try link()
        for fault in Fault.allCases.shuffled(using: &random) + [.nodeKilled] {
            queue.publish(Int.random(in: 1...5, using: &random))
            queue.flush(to: fault == .oldTimestamps ? SimulatedQueue.oldFile : nil, copies: fault == .repeatedChunk ? 2 : 1)
            queue.isFilerDown = fault == .filerKilled
            try pair.run(for: .milliseconds(Int.random(in: 300...1500, using: &random)))
            queue.isFilerDown = false
            queue.publish(3)
            switch fault {
            case .reusedOffsets: queue.killBroker(resumingAt: queue.nextOffset - Int64.random(in: 4...20, using: &random))
            case .lostOffsets: queue.killBroker(resumingAt: queue.nextOffset)
            case .nodeKilled: try pair.restart(node)
            case .repeatedChunk, .oldTimestamps, .filerKilled: break
            }
        }
        queue.flush()
        var found: [String] = []
        try pair.run {
            found = try values()
            return found.last == queue.stored.last
        }
        #expect(found == queue.stored)
    }

    @Test func aChunkInAnOldFileIsFoundWithoutLaterOnes() throws {
        try link()
        queue.publish(2)
        queue.flush(to: SimulatedQueue.oldFile)
        try pair.run { node.end == 12 }
        #expect(try values() == queue.stored)
    }

    @Test(arguments: [0, 4])
    func whatAFollowerWritesAgainIsImportedOnce(unflushed: Int) throws {
        try link()
        queue.publish(2)
        queue.flush()
        queue.publish(unflushed)
        queue.flushFollower(repeating: 5)
        try pair.restart(node)
        try pair.run { node.end == Int64(17 + unflushed) }
        #expect(try values() == queue.stored)
    }

    @Test func aClockThatIsSetBackRepeatsNothing() throws {
        try link()
        for (error, restarts) in [(0, false), (0, false), (-15, false), (-15, true), (-1000, true)] as [(Int64, Bool)] {
            queue.clockError = error
            queue.publish(5)
            queue.flush()
            if restarts { try pair.restart(node) }
            try pair.run { node.end ?? 0 >= queue.nextOffset }
            #expect(try values() == queue.stored)
        }
    }

    @Test func offsetsThatFillAGapAfterACrashComeLast() throws {
        try link()
        for offset: Int64 in [15, 10] {
            queue.killBroker(resumingAt: offset)
            queue.publish(5)
            queue.flush()
        }
        try pair.run { node.end == 25 }
        #expect(try values() == queue.stored)
    }

    @Test func aRestartReadsFewChunksAndNumbersTheRecordsAsBefore() throws {
        func write(files: Int) {
            for number in 0..<files {
                queue.publish(2)
                queue.flush(byNextRecord: number % 3 == 0)
            }
        }
        write(files: 100)
        queue.killBroker(resumingAt: queue.nextOffset - 1)
        write(files: 100)
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 400 }
        // The last imported chunk is then inside a run.
        write(files: 3)
        try pair.restart(node)
        try pair.run { node.end == 406 }
        #expect(queue.chunksRead.count <= 10 && queue.warnings.isEmpty)

        queue.flushFollower(repeating: 30)
        try pair.restart(node)
        try pair.run { node.end == 436 }
        #expect(try values() == queue.stored)
    }

    @Test func anIdleGroupIsReadRarelyButMovesWithItsLastCommit() throws {
        queue.committed = ImportCommit(offset: 2, committedAt: 1000, metadata: "")
        try link()
        try pair.run(for: .seconds(6))
        let before = queue.commitReads
        try pair.run(for: .seconds(20))
        #expect(before > 0 && queue.commitReads - before <= 1)
        queue.committed?.offset = 7
        try pair.run { try pair.join(on: node).errorCode == .none }
        #expect(try pair.offset(on: node) == 7)
    }

    @Test func aLinkFromKafkaCannotBeTurnedToSeaweedMQ() throws {
        try pair.link()
        var update = LinkUpdate()
        (update.bootstrap, update.security) = (Self.settings.bootstrap, SourceSecurity())
        let operations: [MirrorOperation] = [
            .update(link: "old", changes: update), .reversal(to: "seaweedmq://kafka"),
            .yield(link: "new", cluster: "other", settings: Self.settings, topics: [], isDryRun: false),
        ]
        for operation in operations { #expect(try pair.perform(operation).message.hasPrefix("a link from SeaweedMQ")) }
    }

    @Test func aLeaderContinuesInsideAChunk() throws {
        queue.publish(200)
        queue.flush()
        var settings = Self.settings
        settings.bytesPerSecond = 2000
        try pair.succeed(.create(link: "old", settings: settings, isDryRun: false))
        try pair.run { node.end ?? 0 > 0 }
        try pair.restart(node)
        try #require(node.end ?? 0 < 200)
        try pair.run { node.end == 200 }
        #expect(try values() == queue.stored)
    }

    @Test func aGroupMovesWithItsTranslatedOffsetAndThePromotedTopicOutlivesTheLink() throws {
        try link()
        queue.killBroker(resumingAt: 6)
        queue.publish(10)
        queue.flush()
        queue.committed = ImportCommit(offset: 12, committedAt: 1000, metadata: "")
        #expect(try pair.join(on: node).errorCode == .coordinatorLoadInProgress)
        try pair.run { try pair.join(on: node).errorCode == .none }
        #expect(try pair.offset(on: node) == 16)

        try promoteOnlyDespite(.importDiffers, naming: "other offsets")
        #expect(try pair.produce(1, on: node) == 20)
        try pair.run { try pair.perform(.delete(link: "old", deletesTopics: false, isDryRun: false)).code == .none }
        #expect(try values() == queue.stored + ["v"])
        #expect(try publish("orders", to: "kafka/orders") == .none)
    }

    @Test func aLatePublisherIsReportedWithoutAdviceToFenceIt() throws {
        try link()
        try pair.run(for: .seconds(4))
        try pair.succeed(.promotion())
        queue.publish(2)
        queue.flush()
        try pair.run { node.problems.contains(.mirrorSourceWritten) }
        let remedies = try pair.status.findings.map(\.remedy) + node.node.problems.all.map(\.remedy)
        #expect(remedies.count == 2 && remedies.allSatisfy { $0.hasPrefix("Move the publisher") })
    }

    @Test func aCommittedOffsetNeverSkipsARecord() {
        var index = ImportIndex()
        for offsets in [0...9, 6...15, 20...29] as [ClosedRange<Int64>] {
            index.append(ImportIndex.Span(chunk: ImportFile.Chunk(id: "\(offsets)", size: 1, writtenAt: 0), file: "", offsets: offsets))
        }
        let translated: [Int64?] = ([0, 8, 10, 11, 18, 30, 31] as [Int64]).map { index.translate($0) }
        #expect(translated == [0, 8, 10, 15, 24, 34, nil])
    }

    @Test func aTopicIsNeverBothImportedAndPublishedTo() throws {
        #expect(try publish("t", to: "kafka/orders") == .none)
        let reply = try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        #expect(reply.findings.contains { $0.text.contains("this cluster publishes to it") })
        #expect(reply.topics.isEmpty && node.image.topics["orders"] == nil)

        #expect(try publish("t", to: "kafka/t") == .none)
        try pair.run { node.image.topics["orders"] != nil }
        #expect(try publish("t", to: "kafka/orders") == .invalidConfig)
        #expect(try publish("orders", to: "kafka/orders") == .invalidConfig)
        #expect(try publish("orders", to: "other/orders") == .none)
        var creation = CreateTopicsRequest.with { $0.timeoutMs = 1000 }
        creation.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = ("u", 1, 1) }]
        creation.topics[0].configs = [.with { ($0.name, $0.value) = ("seaweedmq.topic", "kafka/orders") }]
        #expect(try pair.ask(creation, version: 7, on: node).topics[0].errorCode == .invalidConfig)
    }

    @Test func aPartitionReadsTheRecordTypeWithEachNewChunk() throws {
        let partition = ImportPartition(directory: try #require(queue.layout?.directories[0]), ofTopic: SimulatedQueue.topic, files: queue)
        var read: Result<ByteBuffer, SourceFailure>?
        queue.layout?.columns = ["a"]
        queue.append(Self.row)
        queue.flush()
        partition.refresh { _ in partition.read(from: 0, bytes: 1000) { read = $0 } }
        try pair.run { read != nil }
        let batches = try RecordBatch.all(in: read?.get() ?? ByteBuffer())
        let batch = try #require(batches.first)
        #expect(try batch.records(limit: 1000).map(\.value) == [ByteBuffer(string: #"{"a":5}"#)])
    }

    @Test func aLostFilerOrChunkIsAProblemUntilItReturns() throws {
        try link()
        queue.isFilerDown = true
        try pair.run { node.problems.contains(.mirrorSourceDown) }
        queue.publish(1)
        queue.flush()
        let chunks = exchange(&queue.chunks, with: [:])
        queue.isFilerDown = false
        try pair.run { queue.warnings.contains { $0.contains("the volume is lost") } && node.problems == [.mirrorStalled] }
        queue.chunks = chunks
        try pair.run { node.end == 11 && node.problems.isEmpty }
    }

    @Test func aMistypedNamespaceIsNotBlamedOnACLs() throws {
        var settings = Self.settings
        settings.bootstrap[0].host = "seaweedmq://kafak"
        let reply = try pair.succeed(.create(link: "old", settings: settings, isDryRun: false))
        #expect(reply.findings.contains { $0.remedy.hasPrefix("Check the namespace") })
    }

    @Test func aLinkChangesNothingInSeaweedMQ() throws {
        var (forwarding, outside) = (Self.settings, Self.settings)
        forwarding.forwardsWrites = true
        outside.bootstrap[0].host = "seaweedmq://.."
        for settings in [forwarding, outside] {
            #expect(try pair.perform(.create(link: "old", settings: settings, isDryRun: false)).code == .invalidRequest)
        }
        try link()
        var update = LinkUpdate()
        update.forwardsWrites = true
        let operations: [MirrorOperation] = [
            .update(link: "old", changes: update), .revert(link: "old", cancels: false, isDryRun: false), .reversal(to: "mirror"),
        ]
        for operation in operations { #expect(try pair.perform(operation).message.hasPrefix("a link from SeaweedMQ")) }
        #expect(try pair.status.bootstrap == ["seaweedmq://kafka"])
    }

    @Test func damagedEntriesAreRejectedOrDecodedWithinTheirBytes() throws {
        var random = SeededRandom(seed: 1)
        queue.publish(3)
        queue.flush()
        let intact = try #require(queue.chunks.values.first)
        var rejected = 0
        for _ in 0..<500 {
            var bytes = intact
            bytes.setInteger(UInt8.random(in: 0...255, using: &random), at: Int.random(in: 0..<bytes.readableBytes, using: &random))
            do {
                let piece = try ImportPiece(bytes)
                #expect(piece.size <= bytes.readableBytes)
            } catch {
                rejected += 1
            }
        }
        #expect(rejected > 0)
    }
}
