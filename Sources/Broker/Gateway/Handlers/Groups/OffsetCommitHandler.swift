import ClusterMetadata
import KafkaMessages
import KafkaProtocol

/// OffsetCommit, v0-v10. Responds when the offsets are committed by a quorum.
///
/// - v1: members; commit timestamps. v2-v4: retention times. v3: throttle time.
/// - v6: leader epochs. v7: static members. v8: flexible. v9: KIP-848. v10: topics by id (KIP-848).
///
/// Unknown partitions are rejected here. The coordinator gets the others, by topic name.
struct OffsetCommitHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...10
    static let forwarding = ForwardingRule { $0.start($0.coordinators.offsetCommit) }

    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?

    private typealias Topic = OffsetCommitResponse.OffsetCommitResponseTopic

    static func admit(_ message: inout OffsetCommitRequest, for access: Access) -> Admission<OffsetCommitResponse> {
        guard access.allowsCommit(for: message.groupId, in: message.generationIdOrMemberEpoch) else {
            return .refused(failure(message, .groupAuthorizationFailed))
        }
        let isByID = access.request.version >= 10
        let names = access.metadata.topicNames
        let withheld = access.withhold(from: &message.topics, .read, on: .topic) { isByID ? names[$0.topicId] : $0.name }
        return .without(withheld) { response, withheld in
            response.topics += failure(.with { $0.topics = withheld }, .topicAuthorizationFailed).topics
        }
    }

    func handle(_ message: OffsetCommitRequest, _ request: Request) {
        guard let gate, gate.isActive else { return perform(message, request) }
        let topics = message.topics.compactMap { request.version >= 10 ? cluster.metadata.topicNames[$0.topicId] : $0.name }
        gate.pass(request, of: message.groupId, reading: topics, moves: true) { passes in
            if passes { perform(message, request) } else { request.respond(Self.failure(message, .coordinatorLoadInProgress)) }
        }
    }

    private func perform(_ message: OffsetCommitRequest, _ request: Request) {
        let metadata = cluster.metadata
        let version = request.version
        guard request.context.take(work: message.topics.reduce(0) { $0 + 1 + $1.partitions.count }) else {
            return request.respond(Self.failure(message, .policyViolation))
        }
        var message = message
        var refused: [Topic] = []
        if version >= 10 || !message.topics.allSatisfy({ Self.isKnown($0, metadata) }) {
            Self.refreshStaleMetadata(of: request, message, metadata)
            refused = Self.divide(&message, metadata, byID: version >= 10)
        }
        guard !message.topics.isEmpty else { return request.respond(OffsetCommitResponse.with { $0.topics = refused }) }
        let restore = PendingRestore(in: metadata)
        let held = restore.map { restore in message.topics.count { restore.holds(metadata.topics[$0.name]) } } ?? 0
        let isRestore = held == message.topics.count && message.memberId == restore?.memberID
        guard held == 0 || isRestore else { return request.respond(Self.failure(message, .coordinatorLoadInProgress)) }
        let client = disconnects.noteMember(isRestore ? "" : message.memberId, of: message.groupId, on: request)
        let asked = message
        // The metadata image is large, so retain it only if the response needs topic ids.
        let named = version >= 10 ? metadata : nil
        // A commit is about as large in the log as on the wire.
        coordinatorClient.onGroup(message.groupId, for: request, bytes: request.body.readableBytes, onFullDisk: false) {
            groups, reply, decision in
            groups.offsets.commit(asked, version: version, from: client, isRestore: isRestore, reply: reply, &decision)
        } done: { result in
            var response: OffsetCommitResponse
            switch result {
            case .success(let answer): response = answer
            case .failure(let error): response = Self.failure(asked, ErrorCode(error, to: request.apiKey))
            }
            if let named { Self.name(&response.topics, named) }
            if version >= 10 {
                response.topics.merge(refused, by: \.topicId, \.partitions)
            } else {
                response.topics.merge(refused, by: { Name($0.name) }, \.partitions)
            }
            request.respond(response)
        }
    }

    /// Java's consumer learns of a topic's deletion from its heartbeat at once, often before it has new metadata. It would then repeat a
    /// commit with the old topic id for minutes, and consume nothing. Only a closed connection makes it ask for metadata.
    static func refreshStaleMetadata(of request: Request, _ message: OffsetCommitRequest, _ metadata: MetadataImage) {
        let connection = request.connection
        guard request.version >= 10, !connection.isForwarded, !message.memberId.isEmpty, !connection.traits.contains(.dropsStaleCommits),
            message.topics.contains(where: { metadata.topicNames[$0.topicId] == nil })
        else { return }
        connection.finish(.server("the client commits offsets for an unknown topic id, and will refresh its metadata when it reconnects"))
    }

    private static func isKnown(_ topic: OffsetCommitRequest.OffsetCommitRequestTopic, _ metadata: MetadataImage) -> Bool {
        guard let count = metadata.topics[topic.name]?.partitions.count, !topic.partitions.isEmpty else { return false }
        return topic.partitions.allSatisfy { $0.partitionIndex >= 0 && Int($0.partitionIndex) < count }
    }

    /// Removes unknown partitions from the request, and fills in the names of the remaining topics.
    /// - Returns: the errors for the removed partitions.
    private static func divide(_ message: inout OffsetCommitRequest, _ metadata: MetadataImage, byID: Bool) -> [Topic] {
        var refused: [Topic] = []
        var kept: [OffsetCommitRequest.OffsetCommitRequestTopic] = []
        for var topic in message.topics {
            let record = byID ? metadata.topic(id: topic.topicId) : metadata.topics[topic.name]
            let code: ErrorCode = byID && record == nil ? .unknownTopicId : .unknownTopicOrPartition
            let count = record?.partitions.count ?? 0
            let unknown = topic.partitions.filter { $0.partitionIndex < 0 || Int($0.partitionIndex) >= count }
            if !unknown.isEmpty {
                refused.append(
                    .with {
                        $0.name = topic.name
                        $0.topicId = topic.topicId
                        $0.partitions = unknown.map { makeResponse($0.partitionIndex, code) }
                    })
                topic.partitions.removeAll { $0.partitionIndex < 0 || Int($0.partitionIndex) >= count }
            }
            if let record, !topic.partitions.isEmpty {
                topic.name = record.name
                kept.append(topic)
            }
        }
        message.topics = kept
        return refused
    }

    private static func makeResponse(_ partition: Int32, _ code: ErrorCode) -> OffsetCommitResponse.OffsetCommitResponsePartition {
        .with {
            $0.partitionIndex = partition
            $0.errorCode = code
        }
    }

    private static func failure(_ message: OffsetCommitRequest, _ code: ErrorCode) -> OffsetCommitResponse {
        .with {
            $0.topics = message.topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.topicId = topic.topicId
                    $0.partitions = topic.partitions.map { makeResponse($0.partitionIndex, code) }
                }
            }
        }
    }

    /// Fills in the topic ids, for a request that identified its topics by id.
    private static func name(_ topics: inout [Topic], _ metadata: MetadataImage) {
        for position in topics.indices { topics[position].topicId = metadata.topics[topics[position].name]?.id ?? .zero }
    }
}
