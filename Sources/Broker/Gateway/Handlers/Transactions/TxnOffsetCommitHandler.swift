import ClusterMetadata
import Coordination
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// TxnOffsetCommit, v0-v6: commits a consumer group's offsets in a transaction. They take effect when the transaction commits. The client
/// sends it to the group's coordinator, which checks with the transaction coordinator.
///
/// - v1: throttle time. v2: leader epochs. v3: flexible; members and generations (KIP-447).
/// - v5: the group is added to the transaction implicitly (KIP-890). v6: topics by id (KIP-1319).
struct TxnOffsetCommitHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...6
    static let forwarding = ForwardingRule { $0.start($0.coordinators.txnOffsetCommit) }

    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient
    let transactionJoiner: TransactionJoiner
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?

    private typealias Topic = TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic

    static func admit(_ message: inout TxnOffsetCommitRequest, for access: Access) -> Admission<TxnOffsetCommitResponse> {
        let asked = message.topics
        func refusal(_ code: ErrorCode) -> Admission<TxnOffsetCommitResponse> {
            .refused(.with { $0.topics = topics(asked) { _, _ in code } })
        }
        guard access.allows(.write, on: .transactionalID, message.transactionalId) else {
            return refusal(.transactionalIdAuthorizationFailed)
        }
        guard access.allowsCommit(for: message.groupId, in: message.generationId) else { return refusal(.groupAuthorizationFailed) }
        let isByID = access.request.version >= 6
        let names = access.metadata.topicNames
        let withheld = access.withhold(from: &message.topics, .read, on: .topic) { isByID ? names[$0.topicId] : $0.name }
        return .without(withheld) { response, withheld in
            response.topics += topics(withheld) { _, _ in .topicAuthorizationFailed }
        }
    }

    func handle(_ message: TxnOffsetCommitRequest, _ request: Request) {
        guard request.version >= 6 else { return passGate(message, request) }
        var named = message
        for index in named.topics.indices { named.topics[index].name = cluster.metadata.topicNames[message.topics[index].topicId] ?? "" }
        passGate(named, request)
    }

    private func passGate(_ message: TxnOffsetCommitRequest, _ request: Request) {
        guard let gate, gate.isActive else { return commit(message, request) }
        gate.pass(request, of: message.groupId, reading: message.topics.map(\.name), moves: true) { passes in
            if passes { commit(message, request) } else { Self.respond(message, request) { _, _ in .coordinatorLoadInProgress } }
        }
    }

    /// - Parameter message: a topic with an unknown id has an empty name.
    private func commit(_ message: TxnOffsetCommitRequest, _ request: Request) {
        func fail(_ code: ErrorCode) { Self.respond(message, request) { _, _ in code } }
        guard request.context.take(work: message.topics.reduce(0) { $0 + 1 + $1.partitions.count }) else { return fail(.policyViolation) }
        guard let shard = cluster.metadata.shards?.group(for: message.groupId) else { return fail(.coordinatorNotAvailable) }
        let metadata = cluster.metadata
        var known = message
        for topic in known.topics.indices {
            known.topics[topic].partitions.removeAll { metadata.partition(message.topics[topic].name, $0.partitionIndex) == nil }
        }
        known.topics.removeAll(where: \.partitions.isEmpty)
        guard !known.topics.isEmpty else { return fail(.unknownTopicOrPartition) }
        if let restore = PendingRestore(in: metadata), known.topics.contains(where: { restore.holds(metadata.topics[$0.name]) }) {
            return fail(.coordinatorLoadInProgress)
        }
        let producer = ProducerIdentity(id: message.producerId, epoch: message.producerEpoch)
        let client = disconnects.noteMember(message.memberId, of: message.groupId, on: request)
        let commit = known
        let version = request.version
        transactionJoiner.enter(TransactionJoin(message.transactionalId, producer, [shard], adds: request.version >= 5)) { answer in
            guard case .success(let number) = answer else {
                guard case .failure(let error) = answer else { return }
                return fail(ErrorCode(transaction: error, toCommitOffsets: request.version))
            }
            let transaction = GroupTransaction(producerID: producer.id, number: number)
            coordinatorClient.onGroup(message.groupId, for: request, bytes: request.body.readableBytes, onFullDisk: false) {
                groups, reply, decision in
                groups.offsets.commit(commit, version: version, in: transaction, from: client, reply: reply, &decision)
            } done: { (result: Result<TxnOffsetCommitResponse, CoordinatorError>) in
                switch result {
                case .failure(let error): fail(ErrorCode(error, to: request.apiKey))
                case .success(let response):
                    var codes: [NamedPartition: ErrorCode] = [:]
                    for topic in response.topics {
                        for partition in topic.partitions {
                            codes[NamedPartition(topic.name, partition.partitionIndex)] = partition.errorCode
                        }
                    }
                    Self.respond(message, request) { codes[NamedPartition($0, $1)] ?? .unknownTopicOrPartition }
                }
            }
        }
    }

    private static func respond(_ message: TxnOffsetCommitRequest, _ request: Request, _ code: (String, Int32) -> ErrorCode) {
        let topics = topics(message.topics) { request.version >= 6 && $0.isEmpty ? .unknownTopicId : code($0, $1).known(to: request) }
        request.respond(TxnOffsetCommitResponse.with { $0.topics = topics })
    }

    private static func topics(
        _ asked: [TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic], _ code: (String, Int32) -> ErrorCode
    ) -> [Topic] {
        asked.map { topic in
            .with {
                $0.name = topic.name
                $0.topicId = topic.topicId
                $0.partitions = topic.partitions.map { partition in
                    .with {
                        $0.partitionIndex = partition.partitionIndex
                        $0.errorCode = code(topic.name, partition.partitionIndex)
                    }
                }
            }
        }
    }
}
