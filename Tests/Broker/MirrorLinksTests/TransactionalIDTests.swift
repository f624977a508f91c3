import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import PeerCalls
import Testing

/// A job has committed a transaction on the source, and repeats that commit when it starts from its checkpoint.
@Suite struct TransactionalIDTests {
    private let pair: LinkedPair

    init() throws {
        pair = try LinkedPair()
        try pair.link()
    }

    private func start(on node: NodeFixture) throws -> InitProducerIdResponse {
        let request = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = ("job", 60_000) }
        var response = InitProducerIdResponse()
        try pair.run {
            response = try pair.ask(request, version: 1, on: node)
            return response.errorCode == .none
        }
        return response
    }

    private func begin(_ producer: InitProducerIdResponse, on node: NodeFixture) throws -> ErrorCode {
        let request = AddOffsetsToTxnRequest.with {
            ($0.transactionalId, $0.groupId, $0.producerId, $0.producerEpoch) = ("job", "g", producer.producerId, producer.producerEpoch)
        }
        return try pair.ask(request, version: 3, on: node).errorCode
    }

    private func end(_ producer: InitProducerIdResponse, commits: Bool = true, version: Int16, on node: NodeFixture) throws -> ErrorCode {
        let request = EndTxnRequest.with {
            ($0.transactionalId, $0.committed, $0.producerId, $0.producerEpoch) = (
                "job", commits, producer.producerId, producer.producerEpoch
            )
        }
        return try pair.ask(request, version: version, on: node).errorCode
    }

    private func commitOnSource(version: Int16) throws -> InitProducerIdResponse {
        let producer = try start(on: pair.source)
        try #require(begin(producer, on: pair.source) == .none)
        try #require(end(producer, version: version, on: pair.source) == .none)
        return producer
    }

    @Test(arguments: [3, 5] as [Int16]) func aRepeatedCommitSucceedsAfterThePromotionAndANewProducerGetsANewID(version: Int16) throws {
        let old = try commitOnSource(version: version)
        try pair.succeed(.promotion())
        try pair.succeed(.delete(link: "old", deletesTopics: false, isDryRun: false))
        try pair.restart(pair.mirror)
        try pair.run { try end(old, version: version, on: pair.mirror) == .none }
        #expect(try end(old, commits: false, version: version, on: pair.mirror) == .invalidTxnState)
        #expect(try begin(old, on: pair.mirror) == .invalidProducerIdMapping)
        let new = try start(on: pair.mirror)
        #expect(new.producerId != old.producerId && new.producerEpoch == 0)
    }

    @Test func aLaterPromotionUpdatesACopiedIDButNotOneWithAProducerHere() throws {
        for topic in ["orders-2", "orders-3"] { try pair.create(topic, on: pair.source) }
        try pair.run(for: .seconds(2))
        let first = try commitOnSource(version: 3)
        try pair.succeed(.promotion(["orders"]))
        let second = try commitOnSource(version: 3)
        try pair.succeed(.promotion(["orders-2"]))
        #expect(try end(first, version: 3, on: pair.mirror) == .producerFenced)
        #expect(try end(second, version: 3, on: pair.mirror) == .none)
        let local = try start(on: pair.mirror)
        try pair.succeed(.promotion(["orders-3"]))
        #expect(try begin(local, on: pair.mirror) == .none)
    }

    @Test func aPromotionFailsWithoutMemoryForTheIDsAndIsRepeatedAfterARestart() throws {
        let old = try commitOnSource(version: 3)
        try pair.create("orders-2", on: pair.source)
        let usual = pair.mirror.reconfigure
        pair.mirror.reconfigure = {
            usual(&$0)
            $0.limits.memory.shardBytesMax = 1
        }
        try pair.restart(pair.mirror)
        try pair.run(for: .seconds(2))
        let reply = try pair.perform(.promotion(["orders"]))
        let finding = try #require(reply.findings.first { $0.code == "transactions-not-copied" })
        #expect(reply.code == .policyViolation)
        #expect(finding.remedy.hasSuffix("`martlet mirror promote old --topics orders --execute`"))
        #expect(pair.mirror.orders?.phase == .promoted)
        pair.mirror.reconfigure = usual
        try pair.restart(pair.mirror)
        try pair.run(for: .seconds(1))
        try pair.succeed(.promotion(["orders"]))
        #expect(try end(old, version: 3, on: pair.mirror) == .none)
    }

    /// The job has no group. A restarted leader has not seen the commit arrive.
    @Test(arguments: [false, true]) func aJobBetweenTwoCheckpointsBlocksThePromotion(restarts: Bool) throws {
        let producer = try start(on: pair.source)
        var options = RecordBatchBuilder.Options()
        options.producerID = producer.producerId
        options.producerEpoch = producer.producerEpoch
        options.baseSequence = 0
        options.isTransactional = true
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: 1_700_000_000_000)
        var write = try NodeFixture.produce(builder.finish(), to: "orders")
        write.transactionalId = "job"
        try pair.run(for: .seconds(2))
        try #require(pair.ask(write, version: 12, on: pair.source).responses[0].partitionResponses[0].errorCode == .none)
        try pair.run(for: .seconds(25))
        try #require(end(producer, version: 5, on: pair.source) == .none)
        try pair.run { pair.mirror.end == 2 }
        if restarts { try pair.restart(pair.mirror) }
        try pair.run(for: .seconds(10))
        #expect(try pair.blockers() == ["recent-transaction"])
        try pair.succeed(
            .promotion {
                $0.isDryRun = true
                $0.ignoresClients = true
            })
        try pair.run(for: .seconds(22))
        #expect(try pair.blockers().isEmpty)
    }

    @Test func aForcedPromotionConfirmsNoCommit() throws {
        let old = try commitOnSource(version: 3)
        try pair.succeed(.promotion { $0.isForced = true })
        try pair.run(for: .seconds(3))
        #expect(try end(old, version: 3, on: pair.mirror) == .invalidProducerIdMapping)
    }
}
