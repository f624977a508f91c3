import Authorization
import ClusterMetadata
import Coordination
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// DeleteShareGroupOffsets, v0: deletes the delivery state that a share group without members has in whole topics.
struct DeleteShareGroupOffsetsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: DeleteShareGroupOffsetsRequest) -> CoordinatorPlans.Whole<DeleteShareGroupOffsetsRequest>? in
            .whole(message, to: planner.coordinators.group(message.groupId), .ifRejected, code: \.errorCode)
        }
    }

    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient

    typealias Response = DeleteShareGroupOffsetsResponse

    private static let messages: [ErrorCode: String] = [
        .unknownTopicOrPartition: "The group has no offsets of this topic.",
        .coordinatorNotAvailable: "A partition is unavailable. Its offset will be deleted when it is back.",
    ]

    static func admit(_ message: inout DeleteShareGroupOffsetsRequest, for access: Access) -> Admission<Response> {
        guard access.allows(.delete, on: .group, message.groupId) else { return .refused(failure(.groupAuthorizationFailed)) }
        return .without(access.withhold(from: &message.topics, .read, on: .topic, name: \.topic)) { response, withheld in
            if response.errorCode.isNone { response.topics += withheld.map { result(for: $0.topic, .zero, .topicAuthorizationFailed) } }
        }
    }

    static func change(in message: DeleteShareGroupOffsetsRequest, _ scope: AuditScope) -> AuditedChange<Response>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.topics, whole: response?.errorCode, name: \.topic, code: \.errorCode)
            for topic in message.topics.map(\.topic) { event.add("group", message.groupId, codes[topic]?.ifFinal, ["topic=\(topic)"]) }
        }
    }

    func handle(_ message: DeleteShareGroupOffsetsRequest, _ request: Request) {
        guard request.context.take(work: message.topics.count) else {
            return request.respond(Self.failure(.policyViolation, "The request names too many topics."))
        }
        guard !message.groupId.isEmpty else { return request.respond(Self.failure(.invalidGroupId)) }
        let ids = message.topics.map { cluster.metadata.topics[$0.topic]?.id ?? .zero }
        coordinatorClient.onGroup(message.groupId, for: request) { groups, reply, decision in
            groups.share.keeper.deleteOffsets(of: message.groupId, in: Set(ids), reply: reply, &decision)
        } done: { (outcome: Result<ShareAdminResult, CoordinatorError>) in
            let result = ShareAdminResult(outcome, to: request)
            guard result.code.isNone else { return request.respond(Self.failure(result.code, result.message)) }
            let codes = Dictionary(result.partitions.sorted { $0.key < $1.key }.map { ($0.key.topic, $0.value) }) { $0.isNone ? $1 : $0 }
            let topics = zip(message.topics, ids).map { Self.result(for: $0.topic, $1, codes[$1] ?? .unknownTopicOrPartition) }
            request.respond(
                Response.with {
                    $0.topics = topics
                    $0.errorMessage = nil
                })
        }
    }

    private static func result(for name: String, _ id: KafkaUUID, _ code: ErrorCode) -> Response.Topic {
        let message = code.isNone ? nil : messages[code] ?? code.message
        return .with {
            $0.topic = name
            $0.topicId = id
            $0.errorCode = code
            $0.errorMessage = message
        }
    }

    private static func failure(_ code: ErrorCode, _ message: String? = nil) -> Response {
        .with {
            $0.errorCode = code
            $0.errorMessage = message ?? code.message
        }
    }
}
