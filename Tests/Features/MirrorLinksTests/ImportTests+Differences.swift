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

// Rows, generations and changed files: where an import cannot simply follow SeaweedMQ's log.
extension ImportTests {
    @Test func theAgentsRowsBecomeJSONWhichBlocksThePromotionUntilItIsAccepted() throws {
        queue.layout?.columns = ["a"]
        queue.append(Self.row)
        queue.append("text")
        queue.flush()
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 2 }
        #expect(try values() == [#"{"a":5}"#, "text"])
        queue.schemas = try Self.schemas()
        try promoteOnlyDespite(.importDiffers, naming: "imported as JSON")
    }

    @Test func rowsThatBecameJSONGetTheirSchemaWhenTheTopicIsImportedAgain() throws {
        queue.layout?.columns = ["a"]
        queue.append(Self.row)
        queue.flush()
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 1 }
        queue.schemas = try Self.schemas()
        try deleteTopic()
        try pair.succeed(.recopy(link: "old", topics: ["orders"], isDryRun: false))
        try pair.run { node.end == 1 }
        #expect(try values() == ["\0\0\0\0\u{07}\u{0A}"])
    }

    @Test(arguments: [false, true])
    func theGatewaysRowsWaitForTheirSchema(isTyped: Bool) throws {
        if isTyped { queue.layout?.columns = ["a"] }
        queue.layout?.isTypedByGateway = isTyped
        queue.append(Self.row)
        queue.flush()
        let reply = try pair.perform(.create(link: "old", settings: Self.settings, isDryRun: false))
        #expect(reply.findings.map(\.code) == (isTyped ? [FindingCode.rowSchemaMissing.text] : []))
        try pair.run { node.problems.contains(.mirrorStalled) && queue.warnings.contains { $0.contains("has no schema") } }
        #expect(node.end == 0 && node.node.problems.all.map(\.remedy) == [ImportRemedies.forRows])

        queue.schemas = try Self.schemas()
        try pair.run { node.end == 1 && node.problems.isEmpty }
        #expect(try values() == ["\0\0\0\0\u{07}\u{0A}"])
    }

    @Test func aLinkOfTheFirstFormatKeepsItAndNamesWhatItLeavesOut() throws {
        queue.publish(3)
        queue.flush()
        queue.repartition(at: 2, into: 1)
        (queue.layout!.columns, queue.layout!.isTypedByGateway, queue.schemas) = (["a"], true, try Self.schemas())
        queue.append(Self.row)
        queue.flush()
        let link = MirrorLink(name: "old", sourceClusterID: "seaweedmq://kafka", isSourceMartlet: false, settings: Self.settings)
        node.cores[0].gateway.controllerClient.perform({ _ in MetadataDecision([.mirror(.setLink(link))], ()) }) { _ in }
        try pair.run { node.end == 1 }
        var update = LinkUpdate()
        update.bootstrap = Self.settings.bootstrap
        try pair.succeed(.update(link: "old", changes: update))
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        #expect(node.image.mirrors.link("old")?.settings.bootstrap.map(\.importFormat) == [.first])
        #expect(try values() == [#"{"a":5}"#])
        #expect(try pair.status.findings.map(\.code) == [FindingCode.historyUnread.text, FindingCode.importDiffers.text])
        #expect(try pair.perform(.promotion()).findings.contains { $0.severity == .blocker && $0.text.contains("earlier generations") })

        try pair.succeed(.delete(link: "old", deletesTopics: true, isDryRun: false))
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 4 }
        #expect(try values().last == "\0\0\0\0\u{07}\u{0A}")
    }

    /// The generations begin at 1, 2 and 3 s, and have 10, 4 and 5 records. The second one's are those of a partition that is gone.
    @Test(arguments: [[1500, 3, 3], [2500, 3, 3], [3500, 3, 17], [3500, 10, 10]] as [[Int64]])
    func earlierGenerationsComeFirstAndAGroupContinuesInTheOneOfItsCommit(numbers: [Int64]) throws {
        let (committedAt, committed, expected) = (numbers[0], numbers[1], numbers[2])
        for (second, count, number) in [(2, 10, 0), (3, 4, 2)] as [(Int64, Int, Int)] {
            queue.publish(count)
            queue.flush()
            queue.repartition(at: second, into: 2, keepingAs: number)
        }
        queue.publish(5)
        queue.flush()
        queue.committed = ImportCommit(offset: committed, committedAt: committedAt, metadata: "")
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 19 }
        try pair.restart(node)
        queue.publish(1)
        try pair.run { try pair.join(on: node).errorCode == .none }
        #expect(try pair.offset(on: node) == expected)
        queue.flush()
        try pair.run { node.end == 20 }
        #expect(try values() == queue.stored)
        try promoteOnlyDespite(.importDiffers, naming: "other offsets, in partition 0")
    }

    @Test(arguments: [false, true])
    func theDeletionOfAnEarlierGenerationStopsThePartitionInsteadOfSkippingRecords(restarts: Bool) throws {
        queue.publish(3)
        queue.flush()
        queue.repartition(at: 2, into: 1)
        queue.publish(7)
        queue.flush()
        try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false))
        try pair.run { node.end == 10 }
        queue.deleteOldestGeneration()
        if restarts { try pair.restart(node) }
        try pair.run { node.problems.contains(.mirrorStalled) }
        #expect(node.end == 10)
    }

    @Test func aParquetFileBlocksThePromotionOnlyIfItsLogFilesAreGone() throws {
        queue.publish(10)
        queue.flush()
        queue.parquetFiles = [ImportFile(name: "1.parquet")]
        queue.parquetFiles[0].sources = Array(queue.logs.keys)
        #expect(try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false)).findings.isEmpty)
        queue.parquetFiles.append(ImportFile(name: "0.parquet"))
        try pair.run { try !pair.status.findings.isEmpty }
        try promoteOnlyDespite(.historyUnread, naming: "0000-2520/0.parquet")
    }

    @Test func partitionsThatAreAddedToTheGenerationAreImportedToo() throws {
        try link()
        queue.layout?.directories.append("v1/2520-2521")
        queue.publish(1)
        queue.flush()
        try pair.run { node.end == 11 && node.image.topics["orders"]?.partitions.count == 2 }
        #expect(try values() == queue.stored)
    }

    @Test func aNewGenerationStallsUntilTheLocalTopicIsDeleted() throws {
        try link()
        queue.layout = ImportLayout(generation: 2_000_000_000, directories: ["v2/0000-1260", "v2/1260-2520"])
        queue.committed = ImportCommit(offset: 5, committedAt: 1000, metadata: "")
        queue.logs = [:]
        queue.killBroker(resumingAt: 0)
        queue.publish(15)
        queue.flush()
        try pair.run { node.problems.contains(.mirrorStalled) }
        #expect(node.end == 10)

        try deleteTopic()
        try pair.run { node.end == 15 && !node.problems.contains(.mirrorStalled) }
        #expect(node.image.topics["orders"]?.partitions.count == 2)
        #expect(try values() == Array(queue.stored.suffix(15)))
        #expect(try pair.join(on: node).errorCode == .none)
        #expect(try pair.offset(on: node) == nil)
    }

    @Test func filesThatChangeTheNumberingStopThePartitionUntilItIsCopiedAfresh() throws {
        try link()
        queue.killBroker(resumingAt: 0)
        queue.publish(30)
        queue.flush()
        try pair.run { node.end == 40 }
        let oldest = try #require(queue.logs.keys.min())
        queue.logs[oldest] = nil
        queue.publish(30)
        queue.flush()
        try pair.restart(node)
        try pair.run { node.problems.contains(.mirrorStalled) }
        #expect(node.end == 40)

        try pair.run { try pair.perform(.recopy(link: "old", topics: [], isDryRun: false)).code == .none }
        try pair.run { node.end == 60 }
        #expect(try values() == Array(queue.stored.suffix(60)))
    }

    @Test(arguments: [false, true])
    func aTruncatedTopicThatHasOutgrownItsCopyStopsInsteadOfSkippingRecords(restarts: Bool) throws {
        try link()
        queue.logs = [:]
        queue.killBroker(resumingAt: 0)
        queue.publish(15)
        queue.flush()
        if restarts { try pair.restart(node) }
        try pair.run { node.problems.contains(.mirrorStalled) }
        #expect(node.end == 10)

        try pair.run { try pair.perform(.recopy(link: "old", topics: [], isDryRun: false)).code == .none }
        try pair.run { node.end == 15 }
        #expect(try values() == Array(queue.stored.suffix(15)))
    }

    @Test(arguments: [false, true])
    func anImportContinuesAfterACloseMessageWhetherOrNotItsFilesAreDeleted(deletes: Bool) throws {
        try link()
        queue.append("")
        queue.flush()
        try pair.run { node.end == 11 }
        if deletes { queue.logs = [:] }
        queue.publish(4)
        queue.flush()
        try pair.restart(node)
        try pair.run { node.end == 15 }
        #expect(try values() == queue.stored)
    }
}
