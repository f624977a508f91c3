import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Synchronization

@testable import KafkaClient

/// The leader of `t-0`, and the coordinator of a group with one member and of one transactional id.
struct ScriptedLeader {
    var port: Int32 = 0
    var epoch: Int32 = 0
    /// The leader epoch of each record.
    var log = [Int32](repeating: 0, count: 10)
    var committed: (offset: Int64, epoch: Int32) = (-1, -1)
    var pendingOffset: Int64?
    var endError = ErrorCode.none
    var supportsEpochQueries = true
    var epochQueries = 0

    /// Keeps five records, and appends ten.
    mutating func restore() {
        epoch = 100
        log = log.prefix(5) + [Int32](repeating: epoch, count: 10)
    }

    mutating func respond(to header: RequestHeader, _ body: ByteBuffer) throws -> any ResponseMessage {
        let version = header.requestApiVersion
        switch header.apiKey {
        case .apiVersions:
            return ScriptedServer.apiVersions([
                .metadata: 9...9, .fetch: 11...11, .listOffsets: 5...5, .offsetForLeaderEpoch: supportsEpochQueries ? 3...3 : 0...2,
                .findCoordinator: 3...3, .joinGroup: 5...5, .syncGroup: 3...3, .heartbeat: 3...3, .offsetFetch: 7...7,
                .offsetCommit: 7...7, .initProducerId: 4...4, .addOffsetsToTxn: 3...3, .txnOffsetCommit: 3...3, .endTxn: 3...3,
            ])
        case .findCoordinator: return FindCoordinatorResponse.with { ($0.nodeId, $0.host, $0.port) = (1, "127.0.0.1", port) }
        case .joinGroup:
            let request = try JoinGroupRequest.decode(body, version: version)
            return JoinGroupResponse.with {
                ($0.generationId, $0.memberId, $0.leader) = (1, "m", "m")
                $0.protocolName = request.protocols[0].name
                $0.members = [.with { ($0.memberId, $0.metadata) = ("m", request.protocols[0].metadata) }]
            }
        case .syncGroup:
            let request = try SyncGroupRequest.decode(body, version: version)
            return SyncGroupResponse.with { $0.assignment = request.assignments[0].assignment }
        case .heartbeat: return HeartbeatResponse()
        case .offsetFetch:
            var response = OffsetFetchResponse.with { $0.topics = [.with { $0.name = "t" }] }
            response.topics[0].partitions = [
                .with { ($0.committedOffset, $0.committedLeaderEpoch) = (committed.offset, committed.epoch) }
            ]
            return response
        case .offsetCommit:
            let partition = try OffsetCommitRequest.decode(body, version: version).topics[0].partitions[0]
            committed = (partition.committedOffset, partition.committedLeaderEpoch)
            return OffsetCommitResponse()
        case .initProducerId: return InitProducerIdResponse.with { $0.producerId = 1 }
        case .addOffsetsToTxn: return AddOffsetsToTxnResponse()
        case .txnOffsetCommit:
            pendingOffset = try TxnOffsetCommitRequest.decode(body, version: version).topics[0].partitions[0].committedOffset
            return TxnOffsetCommitResponse()
        case .endTxn:
            let commits = try EndTxnRequest.decode(body, version: version).committed
            if let offset = pendingOffset.take(), commits, endError.isNone { committed = (offset, -1) }
            return EndTxnResponse.with { $0.errorCode = endError }
        case .listOffsets:
            return ListOffsetsResponse.with { $0.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.offset = 0 }]) }] }
        case .offsetForLeaderEpoch:
            epochQueries += 1
            let asked = try OffsetForLeaderEpochRequest.decode(body, version: version).topics[0].partitions[0].leaderEpoch
            let end = Int64(log.firstIndex { $0 > asked } ?? log.count)
            var response = OffsetForLeaderEpochResponse.with { $0.topics = [.with { $0.topic = "t" }] }
            response.topics[0].partitions = [.with { ($0.leaderEpoch, $0.endOffset) = (asked, end) }]
            return response
        case .fetch:
            var response = FetchResponse.with { $0.responses = [.with { $0.topic = "t" }] }
            response.responses[0].partitions = [try read(FetchRequest.decode(body, version: version).topics[0].partitions[0])]
            return response
        default:
            return MetadataResponse.with {
                $0.brokers = [.with { ($0.nodeId, $0.host, $0.port) = (1, "127.0.0.1", port) }]
                $0.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { ($0.leaderId, $0.leaderEpoch) = (1, epoch) }]) }]
            }
        }
    }

    private func read(_ asked: FetchRequest.FetchPartition) throws -> FetchResponse.PartitionData {
        guard asked.currentLeaderEpoch == -1 || asked.currentLeaderEpoch == epoch else {
            return .with { $0.errorCode = .fencedLeaderEpoch }
        }
        var bytes = ByteBuffer()
        for (offset, epoch) in log.enumerated().dropFirst(Int(asked.fetchOffset)) {
            var options = RecordBatchBuilder.Options()
            (options.baseOffset, options.partitionLeaderEpoch) = (Int64(offset), epoch)
            var builder = RecordBatchBuilder(options)
            try builder.append(key: nil, value: ByteBuffer(), timestamp: 1)
            bytes.writeImmutableBuffer(try builder.finish())
        }
        return .with { ($0.highWatermark, $0.records) = (Int64(log.count), RecordData(bytes)) }
    }
}

final class SharedLeader: Sendable {
    let leader = Mutex(ScriptedLeader())
}

func withConsumer(start: OffsetSpec? = .earliest, _ body: (KafkaConsumer, SharedLeader) async throws -> Void) async throws {
    let shared = SharedLeader()
    let server = try await ScriptedServer.start { header, body in
        let response = try shared.leader.withLock { try $0.respond(to: header, body) }
        return .frames([try ScriptedServer.frame(response, to: header)])
    }
    shared.leader.withLock { $0.port = Int32(server.port) }
    let client = try KafkaClient(bootstrap: "127.0.0.1:\(server.port)")
    var options = ConsumerOptions()
    options.start = start
    let consumer = try KafkaConsumer(client, group: "g", topics: ["t"], options: options)
    try await body(consumer, shared)
    await consumer.close()
    try await server.stop()
}

func pollOffsets(_ consumer: KafkaConsumer) async throws -> [Int] {
    try await consumer.poll(wait: .seconds(20)).map { Int($0.offset) }
}
