import Environment
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import RecordFormats
import Testing

@testable import Mirror
@testable import MirrorLinks

// SeaweedFS 4.57 and later, and what an import does not understand.
extension ImportTests {
    private func createLink() throws { try pair.succeed(.create(link: "old", settings: Self.settings, isDryRun: false)) }

    private func promoteDespiteDifferences() throws -> MirrorReply {
        var options = PromotionOptions()
        options.isDryRun = false
        return try pair.perform(.promoteDespiteDifferences(link: "old", topics: ["orders"], options: options))
    }

    private func write(_ count: Int) {
        queue.publish(count)
        queue.flush()
    }

    @Test func anImportContinuesInTheFilesOfAnUpgradedBroker() throws {
        try link()
        queue.isFenced = true
        for _ in 0..<6 { write(2) }
        try #require(queue.logs.keys.count { PartitionFileName($0) == .fencedLog } == 6)
        try pair.run { node.end == 22 }
        try pair.restart(node)
        write(1)
        try pair.run { node.end == 23 }
        #expect(try values() == queue.stored)
        try pair.run(for: .seconds(15))
        #expect(try pair.succeed(.promotion()).findings.isEmpty)
    }

    @Test(arguments: [false, true])
    func retentionOfAGenerationsFirstFileChangesNoOffset(restarts: Bool) throws {
        queue.isFenced = true
        write(3)
        queue.repartition(at: 2, into: 1)
        write(4)
        write(5)
        try createLink()
        try pair.run { node.end == 12 }
        queue.logs[try #require(queue.logs.keys.min())] = nil
        if restarts { try pair.restart(node) }
        try pair.run(for: .seconds(15))
        write(1)
        try pair.run { node.end == 13 }
        #expect(try values() == queue.stored && node.problems.isEmpty)
    }

    @Test func theImportWaitsAtAFileWithAnUnknownNameInsteadOfSkippingIt() throws {
        try link()
        let name = "2020-01-02-00-00-00_next"
        queue.publish(2)
        queue.flush(to: name)
        write(3)
        try pair.run { node.problems.contains(.mirrorStalled) }
        try pair.run(for: .seconds(40))
        let blockers = try promoteDespiteDifferences().findings.filter { $0.code == FindingCode.fileUnreadable.text }
        #expect(blockers.map(\.severity) == [.blocker] && blockers.allSatisfy { $0.text.contains("\(name) (unknown name)") })
        #expect(node.end == 10 && node.orders?.phase == .copying)

        queue.logs[SimulatedQueue.oldFile] = queue.logs.removeValue(forKey: name)
        try pair.run { node.end == 15 && node.problems.isEmpty }
        #expect(try values() == queue.stored)
    }

    @Test func anUnknownFileBlocksThePromotionAsSoonAsItExists() throws {
        try link()
        try pair.run(for: .seconds(4))
        queue.otherNames.append(".lease")
        #expect(try promoteDespiteDifferences().findings.contains { $0.severity == .blocker && $0.text.contains(".lease") })
        #expect(node.orders?.phase == .copying)
    }

    @Test(arguments: [ImportFile.Obstacle.encrypted, .indirect])
    func aFileWithoutPlainChunksIsNamedAndNeverRead(obstacle: ImportFile.Obstacle) throws {
        try link()
        queue.isFenced = true
        queue.obstacle = obstacle
        write(2)
        try pair.run { node.problems.contains(.mirrorStalled) }
        let reason = obstacle == .encrypted ? "-encryptVolumeData" : "plain chunks"
        #expect(try promoteDespiteDifferences().findings.contains { $0.severity == .blocker && $0.text.contains(reason) })
        #expect(node.end == 10 && node.orders?.phase == .copying && queue.chunksRead.count == 1)
    }

    @Test func recordsThatOnlyTheBrokerHasBlockThePromotionUntilItIsAccepted() throws {
        try link()
        queue.publish(2)
        try promoteOnlyDespite(.brokerAhead, naming: "partition 0 ends at offset 12 and its files at 10")
    }

    @Test func aPromotionWaitsForTheFlushEvenIfDifferencesAreAccepted() throws {
        try link()
        try pair.run(for: .seconds(4))
        queue.publish(2)
        queue.after(.seconds(2)) { [queue] in queue.flush() }
        // The flushed records look like those of a producer that still writes.
        #expect(try promoteDespiteDifferences().findings.map(\.code) == [FindingCode.producerOnSource.text])
        try pair.run(for: .seconds(4))
        let reply = try promoteDespiteDifferences()
        #expect(reply.code == .none && node.orders?.phase == .promoted && node.end == 12, "\(reply)")
    }

    @Test func aBrokerThatIsDownBlocksThePromotionUntilItIsAccepted() throws {
        try link()
        queue.isBrokerDown = true
        try promoteOnlyDespite(.brokerUnavailable, naming: "the broker is down")
    }

    @Test func anIcebergTableBlocksThePromotionUntilItIsAccepted() throws {
        queue.layout?.table = "shop.history"
        try link()
        try promoteOnlyDespite(.historyUnread, naming: "Iceberg table shop.history")
    }

    /// The column `a` has a value of type 12, or a date, which the gateway does not write.
    @Test(arguments: ["\u{62}", "\u{4A}"])
    func aRowWithAnUnknownTypeStopsThePartition(tag: String) throws {
        queue.layout?.columns = ["a"]
        queue.layout?.isTypedByGateway = true
        queue.schemas = try Self.schemas()
        queue.append("\u{0A}\u{07}\u{0A}\u{01}a\u{12}\u{02}\(tag)\0")
        queue.flush()
        try createLink()
        try pair.run { node.problems.contains(.mirrorStalled) && queue.warnings.contains { $0.contains("unknown type") } }
        #expect(try promoteDespiteDifferences().code != .none && node.end == 0)
    }

    @Test(arguments: [false, true])
    func protobufValuesOfNewerBrokersGetMessageIndexesWhichMustBeAccepted(isFenced: Bool) throws {
        let schema = try ParsedSchema(type: .protobuf, text: #"syntax = "proto3"; message M { int64 a = 1; }"#)
        queue.layout?.columns = ["a"]
        queue.layout?.isTypedByGateway = true
        queue.schemas = GatewaySchemas(values: [GatewaySchemas.Version(id: 7, schema: schema)])
        queue.isFenced = isFenced
        queue.append(Self.row)
        queue.flush()
        try createLink()
        try pair.run { node.end == 1 }
        #expect(try values() == ["\0\0\0\0\u{07}" + (isFenced ? "\0" : "") + "\u{08}\u{05}"])
        if isFenced { try promoteOnlyDespite(.importDiffers, naming: "Protobuf") } else { #expect(try pair.status.findings.isEmpty) }
    }
}
