import Environment
import KafkaMessages
import KafkaProtocol
import Node
import Testing

@testable import Gateway
@testable import Storage

/// The events of real replicas that end the idleness of a partition in a fetch session.
struct PartitionWatchTests {
    /// A session on a partition of three replicas, whose client has read the only record.
    private final class WatchScript: PartitionScript {
        private let client: ClusterConnection
        private let node: Int32
        var request = FetchRequest()

        init(node: Int32 = 1, rack: String = "", isolationLevel: Int8 = 0) throws {
            let cluster = try ClusterFixture(nodes: 3) { $0.rack = "rack-\($0.id.rawValue)" }
            client = try ClusterConnection(to: node, of: cluster)
            self.node = node
            super.init(cluster)
            try create(on: [1, 2, 3], policy: "delete")
            try write("first", "x")
            request = GatewayFixture.fetch([0: 1])
            request.topics[0].topic = "kv"
            request.rackId = rack
            request.isolationLevel = isolationLevel
            request.sessionEpoch = 0
            request.sessionId = try client.receive(try submit(waitMs: 0)).sessionId
            request.topics = []
            _ = try poll()
        }

        var isIdle: Bool { cluster.members[node]?.node.gateway.fetchSessions.change(request.sessionId) { $0.idle.count } == 1 }

        private func submit(waitMs: Int32) throws -> ClusterConnection.Pending<FetchResponse> {
            request.maxWaitMs = waitMs
            defer { request.sessionEpoch += 1 }
            return try client.submit(request, version: 12)
        }

        func poll() throws -> FetchResponse.PartitionData? { try client.receive(try submit(waitMs: 0)).responses.first?.partitions.first }

        /// The fetch's wait is longer than the test's, so only a wake-up can end it.
        func longPoll(during event: () throws -> Void) throws -> FetchResponse.PartitionData {
            let pending = try submit(waitMs: 300_000)
            cluster.settle()
            try #require(isIdle && !client.hasResponse)
            try event()
            return try #require(try client.receive(pending).responses.first?.partitions.first)
        }

        func startWatch(offset: Int64 = 1, highWatermark: Int64 = 1, logStart: Int64 = 0, epoch: Int32? = nil, nearer: [NodeID] = [])
            -> Bool?
        {
            var read = ReadRequest(offset: offset, bytesMax: 1000, atLeastOneBatch: true, currentLeaderEpoch: epoch)
            read.nearer = nearer
            read.mayFollow = true
            let watch = PartitionWatch(id: .init(session: 0, epoch: 0), request: read, highWatermark: highWatermark, logStart: logStart)
            return engine(on: node)?.startWatch(watch, in: group) {}
        }
    }

    @Test func aRecordEndsTheWait() throws {
        let script = try WatchScript()
        let data = try script.longPoll { try script.write("second", "x") }
        #expect(data.highWatermark == 2 && data.records?.count ?? 0 > 0)
    }

    @Test func thePartitionIsActiveBeforeTheProducerHasItsResult() throws {
        let script = try WatchScript()
        try #require(script.isIdle)
        var wasIdle: Bool?
        let batch = AppendBatch(bytes: try GatewayFixture.batch(at: 0), recordCount: 1, maxTimestamp: 1000)
        script.engine(on: 1)?.append(batch, to: script.group) { _ in wasIdle = script.isIdle }
        try script.cluster.run(until: "the batch is committed") { wasIdle != nil }
        #expect(wasIdle == false)
    }

    @Test func readCommittedLearnsOfAnOpenTransactionAndWakesForItsMarker() throws {
        let script = try WatchScript(isolationLevel: 1)
        try #require(script.isIdle)
        try script.write("open", "x", inTransaction: true)
        #expect(try script.poll()?.highWatermark == 2)
        #expect(try script.poll() == nil)
        let data = try script.longPoll { try script.abort() }
        #expect(data.lastStableOffset == 3 && data.abortedTransactions?.count == 1)
    }

    @Test func anotherIsolationLevelReadsTheOpenTransaction() throws {
        let script = try WatchScript(isolationLevel: 1)
        try script.write("open", "x", inTransaction: true)
        for _ in 0..<2 { _ = try script.poll() }
        try #require(script.isIdle)
        script.request.isolationLevel = 0
        #expect(try script.poll()?.records?.count ?? 0 > 0)
    }

    @Test func aNewLogStartIsReported() throws {
        let script = try WatchScript()
        try #require(script.isIdle)
        script.engine(on: 1)?.deleteRecords(before: 1, in: script.group) { #expect($0 == .success(1)) }
        try script.cluster.run(until: "the record is deleted") { script.partition(on: 1)?.logStart == 1 }
        #expect(try script.poll()?.logStartOffset == 1)
    }

    @Test func aLeadershipTransferEndsTheWait() throws {
        let script = try WatchScript()
        let data = try script.longPoll { for core in script.cluster.members[1]?.cores ?? [] { _ = core.resign() } }
        #expect(data.errorCode == .notLeaderOrFollower)
    }

    @Test func aLeaderThatIsCutOffEndsTheWait() throws {
        let script = try WatchScript()
        #expect(try script.longPoll { script.cluster.isolated = [1] }.errorCode == .notLeaderOrFollower)
    }

    @Test func aReassignmentEndsTheWait() throws {
        let script = try WatchScript()
        #expect(try script.longPoll { try script.beginMove(to: [2, 3]) }.errorCode == .notLeaderOrFollower)
    }

    @Test func deletingTheTopicEndsTheWait() throws {
        let script = try WatchScript()
        let data = try script.longPoll {
            let _: DeleteTopicsResponse = try script.cluster.send(DeleteTopicsRequest.with { $0.topicNames = ["kv"] }, version: 5)
        }
        #expect(data.errorCode == .unknownTopicOrPartition)
    }

    @Test func newSettingsActivateThePartition() throws {
        let script = try WatchScript()
        try #require(script.isIdle)
        let partition = try #require(script.partition(on: 1))
        partition.configure(partition.settings)
        #expect(!script.isIdle)
    }

    @Test func aFollowerIsReadByEveryFetch() throws {
        let script = try WatchScript(node: 2, rack: "rack-2")
        #expect(try script.poll() == nil)
        #expect(!script.isIdle)
        #expect(script.startWatch() == false)
    }

    @Test func aLeaderWatchesOnlyAReadThatStaysEmpty() throws {
        let script = try WatchScript()
        #expect(script.startWatch(offset: 0) == false)
        #expect(script.startWatch(offset: 2) == false)
        #expect(script.startWatch(highWatermark: 0) == false)
        #expect(script.startWatch(logStart: 1) == false)
        #expect(script.startWatch(epoch: 99) == false)
        #expect(script.startWatch(nearer: [NodeID(2)]) == false)
        #expect(script.startWatch() == true)
    }
}
