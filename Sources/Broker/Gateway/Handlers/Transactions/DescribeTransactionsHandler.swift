import ClusterMetadata
import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// DescribeTransactions, v0 (KIP-664): each transactional id is described by its coordinator.
struct DescribeTransactionsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { $0.start($0.coordinators.describeTransactions) }

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias State = DescribeTransactionsResponse.TransactionState

    static func admit(_ message: inout DescribeTransactionsRequest, for access: Access) -> Admission<DescribeTransactionsResponse> {
        .without(access.withhold(from: &message.transactionalIds, .describe, on: .transactionalID, name: \.self)) { response, withheld in
            response.transactionStates += withheld.map { failure($0, .transactionalIdAuthorizationFailed) }
        }
    }

    func handle(_ message: DescribeTransactionsRequest, _ request: Request) {
        let ids = message.transactionalIds
        let metadata = cluster.metadata
        let fanOut = GroupFanOut<State>(count: ids.count, for: request, bytes: Self.bytes) { position in
            Self.failure(ids[position], .policyViolation)
        } ask: { position, done in
            let id = ids[position]
            guard !id.isEmpty else { return done(Self.failure(id, .invalidRequest)) }
            coordinatorClient.onTransaction(id, for: request) { transactions, reply, decision in
                transactions.describe(id, reply: reply, &decision)
            } done: { (result: Result<TransactionImage?, CoordinatorError>) in
                switch result {
                case .failure(let error): done(Self.failure(id, ErrorCode(error, to: request.apiKey)))
                case .success(nil): done(Self.failure(id, .transactionalIdNotFound))
                case .success(let transaction?): done(Self.state(of: id, transaction, metadata))
                }
            }
        } done: { states in
            let access = accessControl.access(of: request)
            request.respond(
                DescribeTransactionsResponse.with {
                    $0.transactionStates = states
                    for place in states.indices { $0.transactionStates[place].topics.removeAll { !access.shows(.topic, $0.topic) } }
                })
        }
        fanOut.begin()
    }

    private static func bytes(_ state: State) -> Int {
        40 + state.topics.reduce(0) { $0 + 8 + $1.topic.utf8.count + 4 * $1.partitions.count }
    }

    private static func failure(_ id: String, _ code: ErrorCode) -> State {
        .with {
            $0.transactionalId = id
            $0.errorCode = code
        }
    }

    private static func state(of id: String, _ transaction: TransactionImage, _ metadata: MetadataImage) -> State {
        .with {
            $0.transactionalId = id
            $0.transactionState = transaction.phase.kafkaName
            $0.transactionTimeoutMs = transaction.timeoutMilliseconds
            $0.transactionStartTimeMs = transaction.startedAt?.milliseconds ?? -1
            $0.producerId = transaction.producer.id
            $0.producerEpoch = transaction.producer.epoch
            $0.topics = metadata.places(of: transaction.participants).map { topic, partitions in
                .with {
                    $0.topic = topic
                    $0.partitions = partitions
                }
            }
        }
    }
}

extension TransactionImage.Phase {
    /// The state's name in Kafka.
    var kafkaName: String {
        switch self {
        case .empty: "Empty"
        case .ongoing: "Ongoing"
        case .committing: "PrepareCommit"
        case .aborting: "PrepareAbort"
        case .committed: "CompleteCommit"
        case .aborted: "CompleteAbort"
        }
    }
}

extension MetadataImage {
    /// Maps Raft groups to topic partitions, sorted. Group coordinator shards appear as partitions of `__consumer_offsets`.
    fileprivate func places(of participants: Set<RaftGroupID>) -> [(topic: String, partitions: [Int32])] {
        var left = participants.filter(\.isPartition).count
        var places: [(topic: String, partitions: [Int32])] = []
        if let shards, left < participants.count {
            let numbers = participants.filter { !$0.isPartition }.map { Int32(truncatingIfNeeded: $0.rawValue - shards.first.rawValue) }
            places.append(("__consumer_offsets", numbers.sorted()))
        }
        for topic in topics.values where left > 0 {
            let found = topic.partitions.indices.filter { participants.contains(topic.partitions[$0].group) }
            guard !found.isEmpty else { continue }
            places.append((topic.name, found.map { Int32($0) }))
            left -= found.count
        }
        return places.sorted { $0.topic < $1.topic }
    }
}
