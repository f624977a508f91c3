import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import RecordLog
import TestTraits
import Testing

@testable import Simulator
@testable import Storage

/// What a node stamps while its clock is 30 days behind keeps its whole life of 7 days, and no more.
@Suite(.slow) struct LateClockExpiryTests {
    private static let week = "604800000"

    /// - Parameter exists: runs the cleanup, and returns whether the stamped thing has survived it.
    private func expectFullLife(in cluster: ScriptedCluster, stamp: () throws -> Void, exists: () throws -> Bool) throws {
        func moveClock(days: Int64) throws {
            cluster.world.nodes[0].clock.setWall(by: days * 86_400_000_000_000)
            try cluster.run(for: .seconds(3))
        }
        // The node must have confirmed the right time once.
        try moveClock(days: 0)
        try moveClock(days: -30)
        try #require(cluster.node(1)?.environment.clock.hasGoneBack == true)
        try stamp()
        try moveClock(days: 30)
        #expect(try exists(), "after the correction")
        try moveClock(days: 6)
        #expect(try exists(), "after 6 days")
        try moveClock(days: 2)
        #expect(try !exists(), "after 8 days")
    }

    /// Appends a record with the node's time in a segment of its own.
    /// - Returns: its offset.
    @discardableResult
    private func append(key: String, value: String?, in cluster: ScriptedCluster) throws -> Int64 {
        let now = cluster.world.nodes[0].wallTime.milliseconds
        var builder = RecordBatchBuilder()
        try builder.append(key: ByteBuffer(string: key), value: value.map { ByteBuffer(string: $0) }, timestamp: now)
        let offset = try cluster.append(AppendBatch(bytes: builder.finish(), recordCount: 1, maxTimestamp: now), on: 1).get()
        cluster.replica(on: 1)?.state.proposeQuietly(RetentionCommand.rollSegment)
        return offset
    }

    private func send<Message: RequestMessage>(_ message: Message, version: Int16, in cluster: ScriptedCluster) throws -> Message.Response {
        let link = try cluster.connect(to: 1)
        let pending = ScriptedCluster.Pending<Message.Response>()
        link.ask(message, version...version, as: "test", cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result)
    }

    @Test func aTransactionalID() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try expectFullLife(in: cluster) {
            let request = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = ("orders", 60_000) }
            try #require(try send(request, version: 2, in: cluster).errorCode.isNone)
        } exists: {
            // The cleanup runs once an hour.
            cluster.world.nodes[0].clock.jump(by: 3_700_000_000_000)
            cluster.world.nodes[0].wakeCores()
            try cluster.run(for: .seconds(3))
            let response = try send(DescribeTransactionsRequest.with { $0.transactionalIds = ["orders"] }, version: 0, in: cluster)
            let code = try #require(response.transactionStates.first).errorCode
            try #require(code.isNone || code == .transactionalIdNotFound)
            return code.isNone
        }
    }

    /// A leader measures a producer's silence with its monotonic clock, so the correction does not age it at all.
    @Test func aProducerID() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        try cluster.run(for: .seconds(3))
        let node = cluster.world.nodes[0]
        node.clock.setWall(by: -30 * 86_400_000_000_000)
        try cluster.run(for: .seconds(3))
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence) = (7, 0, 0)
        var builder = RecordBatchBuilder(options)
        let stamp = node.wallTime.milliseconds
        try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: stamp)
        let batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: stamp, producerID: 7, producerEpoch: 0, baseSequence: 0)
        let offset = try cluster.append(batch, on: 1).get()
        node.clock.setWall(by: 30 * 86_400_000_000_000)
        for _ in 0..<2 {
            // The cleanup runs every few minutes.
            for _ in 0..<2 {
                node.clock.jump(by: 3_700_000_000_000)
                node.wakeCores()
                try cluster.run(for: .seconds(3))
            }
            #expect(try cluster.append(batch, on: 1).get() == offset, "a retry is recognized")
            try cluster.restart()
        }
    }

    @Test func aTombstone() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        let configs = ["cleanup.policy": "compact", "delete.retention.ms": Self.week, "min.cleanable.dirty.ratio": "0"]
        try cluster.createPartition(on: [1], configs: configs.merging(["min.compaction.lag.ms": "0"]) { $1 })
        let log = try #require(cluster.replica(on: 1)).state.log
        func compact() throws {
            for _ in 0..<2 {
                let offset = try append(key: "filler", value: "x", in: cluster)
                try cluster.run(for: .seconds(17))
                try #require(log.cleanedUpTo >= offset)
            }
        }
        func first() throws -> RecordBatchHeader {
            var search = log.search(from: 0)
            return try RecordBatchHeader(parsing: search.read(from: 0, upTo: log.endOffset, maxBytes: 1, minOneBatch: true).bytes())
        }
        try expectFullLife(in: cluster) {
            try append(key: "deleted", value: nil, in: cluster)
            try compact()
            try #require(try first().hasDeleteHorizon)
        } exists: {
            try compact()
            return try first().baseOffset == 0
        }
    }

    @Test func anArchivedObject() throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1], configs: ["retention.ms": Self.week, "retention.bytes": "-1"])
        try expectFullLife(in: cluster) {
            try append(key: "k", value: "v", in: cluster)
            try cluster.awaitManifest(end: 1)
            try cluster.dropLocalCopies()
        } exists: {
            try cluster.run(for: .seconds(10))
            return !cluster.recordObjects.isEmpty
        }
    }

    @Test func anObjectThatARestoreHasInherited() throws {
        let old = try ScriptedCluster.withArchivedRecords()
        let objects = Set(old.recordObjects)
        let new = try ScriptedCluster.archiving(seed: 3) { $0.keepInherited = .seconds(7 * 86_400) }
        new.store.share(old.bucket)
        try old.bucket.handOver(to: "\(try #require(new.metadata(on: 1)).clusterID)")
        try expectFullLife(in: new) {
            let origin = ArchiveOrigin(topicID: old.place.topicID, epoch: 1000)
            try new.createPartition(on: [1], configs: ["archive.origin": "\(origin)", "retention.ms": "-1"])
            try new.awaitManifest(end: 5)
            try new.archiveRecords(1)
            try new.deleteRecords(before: 6)
        } exists: {
            // A new leader looks at the ages at once.
            try new.restart()
            try new.run(for: .seconds(10))
            return !objects.isDisjoint(with: old.recordObjects)
        }
    }
}
