import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Produce, v0-v13.
///
/// - v0-v2: message sets of magic 0 and 1 as well as batches; Kafka 4 closes the connection there, we serve them for old clients.
/// - v3: transactional id; only magic 2.
/// - v7: zstd.
/// - v8: error message and the records at fault (KIP-467).
/// - v9: flexible.
/// - v10: the current leader and its address when the node asked is not it (KIP-951).
/// - v12: partitions join the transaction by themselves (KIP-890).
/// - v13: topic ids.
///
/// A partition that stands twice in a request is appended twice, in order, and answered twice; Kafka keeps the later batch alone. acks=1 is served as acks=all: an acknowledged record is committed. acks=0 has no answer; an error closes the connection, as in Kafka.
enum ProduceHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...13

    static func admit(_ message: inout ProduceRequest, for access: Access) -> Admission<ProduceResponse> {
        // An answer is not always wanted: PendingProduce asks for each topic.
        .served
    }

    static func handle(_ message: ProduceRequest, _ request: Request, on core: GatewayCore) {
        guard (-1...1).contains(message.acks) else {
            return PendingProduce(message, request, core).fail(.invalidRequiredAcks)
        }
        guard request.context.take(work: message.topicData.reduce(0) { $0 + max(1, $1.partitionData.count) }) else {
            return PendingProduce(message, request, core).fail(.policyViolation)
        }
        // Without a transactional id nobody would ever end the transaction of such records.
        guard message.transactionalId != nil || !hasTransactionalRecords(message) else {
            return PendingProduce(message, request, core).fail(.transactionalIdAuthorizationFailed)
        }
        if let id = message.transactionalId, !core.access(of: request).allows(.write, on: .transactionalID, id) {
            return PendingProduce(message, request, core).fail(.transactionalIdAuthorizationFailed)
        }
        if message.transactionalId != nil, let refusal = core.metadata.transactionRefusal(core.shared.mutant) {
            return PendingProduce(message, request, core).fail(ErrorCode(transaction: refusal, toProduce: request.version))
        }
        PendingProduce(message, request, core).start()
    }

    private static func hasTransactionalRecords(_ message: ProduceRequest) -> Bool {
        message.topicData.contains { topic in
            topic.partitionData.contains { $0.records?.buffer.map(RecordBatchHeader.isTransactional(peeking:)) ?? false }
        }
    }
}
