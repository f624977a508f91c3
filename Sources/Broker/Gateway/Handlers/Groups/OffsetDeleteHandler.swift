import ClusterMetadata
import KafkaMessages
import KafkaProtocol

/// OffsetDelete, v0: deletes the committed offsets of topics that the group is not subscribed to (KIP-496).
struct OffsetDeleteHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { $0.start($0.coordinators.offsetDelete) }

    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient

    private typealias Topic = OffsetDeleteResponse.OffsetDeleteResponseTopic

    static func admit(_ message: inout OffsetDeleteRequest, for access: Access) -> Admission<OffsetDeleteResponse> {
        guard access.allows(.delete, on: .group, message.groupId) else {
            return .refused(.with { $0.errorCode = .groupAuthorizationFailed })
        }
        return .without(access.withhold(from: &message.topics, .read, on: .topic, name: \.name)) { response, withheld in
            guard response.errorCode.isNone else { return }
            response.topics += withheld.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition.partitionIndex
                            $0.errorCode = .topicAuthorizationFailed
                        }
                    }
                }
            }
        }
    }

    func handle(_ message: OffsetDeleteRequest, _ request: Request) {
        guard request.context.take(work: message.topics.reduce(0) { $0 + 1 + $1.partitions.count }) else {
            return request.respond(OffsetDeleteResponse.with { $0.errorCode = .policyViolation })
        }
        let (asked, refused) = Self.divide(message, cluster.metadata)
        let client = request.groupSession.client
        coordinatorClient.onGroup(message.groupId, for: request) { groups, reply, decision in
            groups.offsets.deleteOffsets(asked, from: client, reply: reply, &decision)
        } done: { result in
            switch result {
            case .success(var response):
                if response.errorCode == .none { response.topics.merge(refused, by: { Name($0.name) }, \.partitions) }
                request.respond(response)
            case .failure(let error): request.respond(OffsetDeleteResponse.with { $0.errorCode = ErrorCode(error, to: request.apiKey) })
            }
        }
    }

    /// Returns the request for the coordinator, and the errors for unknown partitions.
    private static func divide(_ message: OffsetDeleteRequest, _ metadata: MetadataImage) -> (OffsetDeleteRequest, refused: [Topic]) {
        var asked = message
        asked.topics = []
        var refused: [Topic] = []
        for topic in message.topics {
            let known = topic.partitions.filter { metadata.partition(topic.name, $0.partitionIndex) != nil }
            let unknown = topic.partitions.filter { metadata.partition(topic.name, $0.partitionIndex) == nil }
            if !known.isEmpty {
                asked.topics.append(
                    .with {
                        $0.name = topic.name
                        $0.partitions = known
                    })
            }
            if !unknown.isEmpty {
                refused.append(
                    .with {
                        $0.name = topic.name
                        $0.partitions = unknown.map { partition in
                            .with {
                                $0.partitionIndex = partition.partitionIndex
                                $0.errorCode = .unknownTopicOrPartition
                            }
                        }
                    })
            }
        }
        return (asked, refused)
    }
}
