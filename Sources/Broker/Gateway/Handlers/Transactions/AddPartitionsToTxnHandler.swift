import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// AddPartitionsToTxn, v0-v5: adds partitions to a producer's transaction.
///
/// - v1: throttle time. v2: PRODUCER_FENCED. v3: flexible. v4: many transactions, sent by brokers (KIP-890). v5: as v4.
struct AddPartitionsToTxnHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule { $0.start($0.coordinators.addPartitionsToTxn) }

    let cluster: ClusterState
    let accessControl: AccessControl
    let transactionJoiner: TransactionJoiner

    private typealias Requested = AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction
    typealias Topic = AddPartitionsToTxnRequest.AddPartitionsToTxnTopic
    typealias TopicResult = AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult

    static func admit(_ message: inout AddPartitionsToTxnRequest, for access: Access) -> Admission<AddPartitionsToTxnResponse> {
        guard access.request.version < 4 else {
            return access.toCluster(.clusterAction) { code in .with { $0.errorCode = code } }
        }
        guard !access.allows(.write, on: .transactionalID, message.v3AndBelowTransactionalId) else { return .served }
        let topics = results(message.v3AndBelowTopics) { _, _ in .transactionalIdAuthorizationFailed }
        return .refused(.with { $0.resultsByTopicV3AndBelow = topics })
    }

    func handle(_ message: AddPartitionsToTxnRequest, _ request: Request) {
        let isOfBrokers = request.version >= 4
        let transactions = isOfBrokers ? message.transactions : [Self.single(message)]
        let isTooMuch = !request.context.take(
            work: transactions.reduce(0) { $0 + 1 + $1.topics.reduce(0) { $0 + 1 + $1.partitions.count } })
        let collector = Collector<[TopicResult]>(count: transactions.count) { results in
            request.respond(
                AddPartitionsToTxnResponse.with { response in
                    guard isOfBrokers else { return response.resultsByTopicV3AndBelow = results[0] }
                    response.resultsByTransaction = zip(transactions, results).map { transaction, topics in
                        .with {
                            $0.transactionalId = transaction.transactionalId
                            $0.topicResults = topics
                        }
                    }
                })
        }
        for (position, transaction) in transactions.enumerated() {
            guard !isTooMuch else {
                collector.set(position, Self.results(transaction.topics) { _, _ in .policyViolation })
                continue
            }
            add(transaction, request) { collector.set(position, $0) }
        }
    }

    private static func single(_ message: AddPartitionsToTxnRequest) -> Requested {
        .with {
            $0.transactionalId = message.v3AndBelowTransactionalId
            $0.producerId = message.v3AndBelowProducerId
            $0.producerEpoch = message.v3AndBelowProducerEpoch
            $0.topics = message.v3AndBelowTopics
        }
    }

    /// Adds all of the partitions, or none.
    private func add(_ transaction: Requested, _ request: Request, _ done: @escaping ([TopicResult]) -> Void) {
        let metadata = cluster.metadata
        let access = accessControl.access(of: request)
        var refused: [NamedPartition: ErrorCode] = [:]
        var participants: [RaftGroupID] = []
        for topic in transaction.topics {
            // From v4 the sender is a broker, which has already authorized its clients.
            let isWithheld = request.version < 4 && !access.allows(.write, on: .topic, topic.name)
            for index in topic.partitions {
                if isWithheld || TopicName.isInternal(topic.name) {
                    refused[NamedPartition(topic.name, index)] = .topicAuthorizationFailed
                } else if let partition = metadata.partition(topic.name, index) {
                    participants.append(partition.group)
                } else {
                    refused[NamedPartition(topic.name, index)] = .unknownTopicOrPartition
                }
            }
        }
        guard refused.isEmpty else {
            return done(Self.results(transaction.topics) { refused[NamedPartition($0, $1)] ?? .operationNotAttempted })
        }
        guard !participants.isEmpty else { return done(Self.results(transaction.topics) { _, _ in .none }) }
        let producer = ProducerIdentity(id: transaction.producerId, epoch: transaction.producerEpoch)
        let join = TransactionJoin(transaction.transactionalId, producer, participants, adds: !transaction.verifyOnly)
        transactionJoiner.enterLocally(join, for: request) { code in done(Self.results(transaction.topics) { _, _ in code }) }
    }

    static func results(_ topics: [Topic], _ code: (String, Int32) -> ErrorCode) -> [TopicResult] {
        topics.map { topic in
            .with {
                $0.name = topic.name
                $0.resultsByPartition = topic.partitions.map { index in
                    .with {
                        $0.partitionIndex = index
                        $0.partitionErrorCode = code(topic.name, index)
                    }
                }
            }
        }
    }
}
