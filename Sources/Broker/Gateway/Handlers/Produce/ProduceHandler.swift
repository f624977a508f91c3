import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Produce, v0-v13.
///
/// - v0-v2: message sets of magic 0 and 1 as well as batches. Kafka 4 has dropped these versions; Martlet serves them for old clients.
/// - v3: transactional id; only magic 2.
/// - v7: zstd.
/// - v8: error message and per-record errors (KIP-467).
/// - v9: flexible.
/// - v10: the current leader and its address, if this node is not the leader (KIP-951).
/// - v12: partitions are added to the transaction implicitly (KIP-890).
/// - v13: topic ids.
///
/// A partition that occurs twice in a request gets two appends, in order, and two results. Kafka keeps only the later batch. acks=1 is
/// served as acks=all, so an acknowledged record is committed. acks=0 has no response: an error closes the connection, as in Kafka.
final class ProduceHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...13
    static let forwarding = ForwardingRule { $0.start($0.partitions.produce) }

    // A class, so that each pending request holds all of these through one reference.
    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let cluster: ClusterState
    let accessControl: AccessControl
    let workers: RequestWorkers
    let allowances: TurnAllowances
    let partitions: PartitionClient
    let appendQueues: AppendQueues
    let transactionalAppends: TransactionalAppends
    unowned let starter: any RequestStarter

    init(
        runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, cluster: ClusterState, accessControl: AccessControl,
        workers: RequestWorkers,
        allowances: TurnAllowances, partitions: PartitionClient, appendQueues: AppendQueues, transactionalAppends: TransactionalAppends,
        starter: any RequestStarter
    ) {
        self.runtime = runtime
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.cluster = cluster
        self.accessControl = accessControl
        self.workers = workers
        self.allowances = allowances
        self.partitions = partitions
        self.appendQueues = appendQueues
        self.transactionalAppends = transactionalAppends
        self.starter = starter
    }

    static func admit(_ message: inout ProduceRequest, for access: Access) -> Admission<ProduceResponse> {
        // With acks=0 a denial must not cause a response, so `PendingProduce` authorizes each topic.
        .served
    }

    func handle(_ message: ProduceRequest, _ request: Request) {
        guard (-1...1).contains(message.acks) else {
            return PendingProduce(message, request, self).fail(.invalidRequiredAcks)
        }
        guard request.context.take(work: message.topicData.reduce(0) { $0 + max(1, $1.partitionData.count) }) else {
            return PendingProduce(message, request, self).fail(.policyViolation)
        }
        // Without a transactional id, no coordinator would ever end the transaction of these records.
        guard message.transactionalId != nil || !Self.hasTransactionalRecords(message) else {
            return PendingProduce(message, request, self).fail(.transactionalIdAuthorizationFailed)
        }
        if let id = message.transactionalId, !accessControl.access(of: request).allows(.write, on: .transactionalID, id) {
            return PendingProduce(message, request, self).fail(.transactionalIdAuthorizationFailed)
        }
        if message.transactionalId != nil, let refusal = cluster.metadata.transactionRefusal {
            return PendingProduce(message, request, self).fail(ErrorCode(transaction: refusal, toProduce: request.version))
        }
        PendingProduce(message, request, self).start()
    }

    private static func hasTransactionalRecords(_ message: ProduceRequest) -> Bool {
        message.topicData.contains { topic in
            topic.partitionData.contains { $0.records?.buffer.map(RecordBatchHeader.isTransactional(peeking:)) ?? false }
        }
    }
}
