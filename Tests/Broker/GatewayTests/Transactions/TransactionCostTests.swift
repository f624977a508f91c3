import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import PeerCalls
import Raft
import Replication
import Storage
import Testing

@testable import TransactionCoordinator

/// The transaction of `martlet bench transactions`: records for six partitions on three nodes, and one offset.
private final class WideTransaction {
    static let name = "payments"
    let cluster: ClusterFixture
    private var producer = ProducerIdentity(id: -1, epoch: -1)

    init() throws {
        cluster = try ClusterFixture(nodes: 3)
        var topic = CreateTopicsRequest.CreatableTopic()
        topic.name = "t"
        topic.numPartitions = 6
        topic.replicationFactor = 3
        let _: CreateTopicsResponse = try cluster.send(CreateTopicsRequest.with { $0.topics = [topic] }, version: 7)
        try cluster.advance(by: .seconds(5))
        var request = InitProducerIdRequest()
        request.transactionalId = Self.name
        request.transactionTimeoutMs = 60_000
        let response = try connect(toLeaderOf: shard).send(request, version: 5)
        try #require(response.errorCode.isNone)
        producer = ProducerIdentity(id: response.producerId, epoch: response.producerEpoch)
    }

    private var gateway: GatewayCore? { cluster.members[1]?.cores[0].gateway }
    private var cores: [NodeCore] { cluster.members.values.flatMap(\.cores) }
    var shard: RaftGroupID? { gateway?.metadata.transactionShards?.group(for: Self.name) }
    var partitions: [RaftGroupID] { gateway?.metadata.topics["t"]?.partitions.map(\.group) ?? [] }
    var coordinator: Transactions? { cores.flatMap(\.gateway.transactions.all).first { $0.group == shard && $0.isLeading }?.logic }
    var syncs: Int { cluster.members.values.reduce(0) { $0 + Int($1.node.durableFlush) } }

    /// Whether all 18 replicas have the record and one marker.
    var isVisible: Bool { cores.flatMap(\.engine.all).map(\.lastStableOffset) == [Int64](repeating: 2, count: 18) }

    func leader(of group: RaftGroupID?) -> Int32? { group.flatMap { gateway?.shared.leaders.leader(of: $0)?.node.rawValue } }

    private func connect(toLeaderOf group: RaftGroupID?) throws -> ClusterConnection {
        let node = try #require(leader(of: group))
        return try ClusterConnection(to: node, of: cluster)
    }

    private func records(for node: Int32) throws -> ProduceRequest {
        var options = RecordBatchBuilder.Options()
        options.producerID = producer.id
        options.producerEpoch = producer.epoch
        options.baseSequence = 0
        options.isTransactional = true
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "x"), timestamp: 1_700_000_000_000)
        var data = ProduceRequest.PartitionProduceData()
        data.records = .bytes(try builder.finish())
        var request = ProduceRequest()
        request.transactionalId = Self.name
        request.acks = -1
        request.topicData = [.with { $0.name = "t" }]
        for (index, group) in partitions.enumerated() where leader(of: group) == node {
            data.index = Int32(index)
            request.topicData[0].partitionData.append(data)
        }
        return request
    }

    /// Sends all requests at once.
    func write() throws {
        let nodes: [Int32] = [1, 2, 3]
        let connections = try nodes.map { try ClusterConnection(to: $0, of: cluster) }
        let requests = try zip(connections, nodes).map { try $0.submit(records(for: $1), version: 12) }
        var offsets = TxnOffsetCommitRequest()
        offsets.transactionalId = Self.name
        offsets.groupId = "g"
        offsets.producerId = producer.id
        offsets.producerEpoch = producer.epoch
        offsets.topics = [.with { $0.name = "t" }]
        offsets.topics[0].partitions = [.with { $0.committedOffset = 1 }]
        let response = try connect(toLeaderOf: gateway?.metadata.shards?.group(for: "g")).send(offsets, version: 5)
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [.none])
        for (connection, request) in zip(connections, requests) {
            let codes = try connection.receive(request).responses.flatMap(\.partitionResponses).map(\.errorCode)
            #expect(codes == [.none, .none])
        }
    }

    func commit() throws {
        var request = EndTxnRequest()
        request.transactionalId = Self.name
        request.producerId = producer.id
        request.producerEpoch = producer.epoch
        request.committed = true
        let response = try connect(toLeaderOf: shard).send(request, version: 5)
        #expect(response.errorCode.isNone)
    }
}

/// The clock stands still during these transactions, so nothing else is counted, and no step may wait for a timer.
@Suite struct TransactionCostTests {
    private struct Cost {
        var entries: [RaftGroupID: Set<LogIndex>] = [:]
        var raftMessages = 0
        /// By kind.
        var calls: [UInt8: Int] = [:]
        var syncs = 0

        mutating func add(_ frame: PeerFrame) {
            raftMessages += frame.messages.count
            for sent in frame.messages {
                if case .append(let append) = sent.message.kind { entries[sent.group, default: []].formUnion(append.entries.map(\.index)) }
            }
            for case .request(_, let bytes) in frame.notes { calls[bytes.readableBytesView.first ?? 0, default: 0] += 1 }
        }
    }

    private func cost() throws -> Cost {
        let transaction = try WideTransaction()
        let syncsBefore = transaction.syncs
        var cost = Cost()
        transaction.cluster.inspect = { cost.add($0) }
        try transaction.write()
        try transaction.commit()
        #expect(transaction.isVisible)
        #expect(transaction.coordinator?.image.transactions[WideTransaction.name]?.phase == .committed)
        cost.syncs = transaction.syncs - syncsBefore
        return cost
    }

    @Test func aTransactionStaysWithinItsEntriesMessagesAndSyncs() throws {
        let cost = try cost()
        // Each participant logs its records and its marker. The coordinator logs seven joins, the commit and its completion.
        #expect(cost.entries.values.map(\.count).sorted() == [2, 2, 2, 2, 2, 2, 2, 9])
        #expect(cost.calls[WriteMarkersCall.kind] == 2)
        #expect(cost.calls[WriteMarkerCall.kind] == nil)
        #expect(cost.raftMessages <= 176)
        #expect(cost.syncs <= 47)
    }

    @Test func aStuckParticipantDoesNotKeepTheOthersOfItsNodeUnconfirmed() throws {
        let transaction = try WideTransaction()
        try transaction.write()
        let remote = transaction.partitions.filter { transaction.leader(of: $0) != transaction.leader(of: transaction.shard) }
        let stuck = try #require(remote.first)
        transaction.cluster.inspect = { frame in frame.messages.removeAll { $0.group == stuck } }
        try transaction.commit()
        try transaction.cluster.advance(by: Transactions.retryPause)
        #expect(transaction.coordinator?.open[WideTransaction.name]?.unwritten == [stuck])
        transaction.cluster.inspect = nil
        try transaction.cluster.run(until: "the transaction completes") {
            transaction.isVisible && transaction.coordinator?.open.isEmpty == true
        }
    }
}
