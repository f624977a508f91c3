import Authorization
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// ConsumerGroupDescribe, v0-v1: groups of the consumer protocol (KIP-848), each described by its coordinator.
///
/// - v1: whether each member uses the classic protocol (KIP-1099).
struct ConsumerGroupDescribeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule { $0.start($0.coordinators.consumerGroupDescribe) }

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias Group = ConsumerGroupDescribeResponse.DescribedGroup

    static func admit(_ message: inout ConsumerGroupDescribeRequest, for access: Access) -> Admission<ConsumerGroupDescribeResponse> {
        .without(access.withhold(from: &message.groupIds, .describe, on: .group, name: \.self)) { response, withheld in
            response.groups += withheld.map { failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: ConsumerGroupDescribeRequest, _ request: Request) {
        let names = message.groupIds
        let fanOut = GroupFanOut<Group>(count: names.count, for: request, bytes: \.wireBytes) { position in
            Self.failure(names[position], .policyViolation, "The response would be too large: request fewer groups at a time")
        } ask: { position, done in
            let name = names[position]
            guard cluster.enablesConsumerProtocol else { return done(Self.failure(name, .unsupportedVersion)) }
            guard !name.isEmpty else { return done(Self.failure(name, .invalidGroupId)) }
            coordinatorClient.onGroup(name, for: request) { groups, reply, decision in
                groups.describeConsumerGroup(name, reply: reply, &decision)
            } done: { result in
                switch result {
                case .success(let group): done(authorized(group, includesOperations: message.includeAuthorizedOperations, for: request))
                case .failure(let error): done(Self.failure(name, ErrorCode(error, to: request.apiKey)))
                }
            }
        } done: { groups in
            request.respond(ConsumerGroupDescribeResponse.with { $0.groups = groups })
        }
        fanOut.begin()
    }

    /// As in Kafka, a group is not described at all if it has partitions of a topic that the client may not describe.
    private func authorized(_ group: Group, includesOperations: Bool, for request: Request) -> Group {
        guard group.errorCode.isNone else { return group }
        let access = accessControl.access(of: request)
        if accessControl.isEnabled {
            let topics = group.members.flatMap { $0.assignment.topicPartitions + $0.targetAssignment.topicPartitions }
            guard Set(topics.map(\.topicName)).allSatisfy({ access.shows(.topic, $0) }) else {
                return Self.failure(group.groupId, .topicAuthorizationFailed, "The group has topics that the client may not describe.")
            }
        }
        var group = group
        if includesOperations { group.authorizedOperations = access.operations(on: .group, group.groupId) }
        return group
    }

    private static func failure(_ name: String, _ code: ErrorCode, _ message: String? = nil) -> Group {
        .with {
            $0.groupId = name
            $0.errorCode = code
            $0.errorMessage = message
        }
    }
}

extension ConsumerGroupDescribeResponse.DescribedGroup {
    /// The approximate encoded size.
    fileprivate var wireBytes: Int {
        var bytes = groupId.utf8.count + 64
        for member in members {
            bytes += 64 + member.memberId.utf8.count + member.clientId.utf8.count + member.clientHost.utf8.count
            bytes +=
                (member.instanceId?.utf8.count ?? 0) + (member.rackId?.utf8.count ?? 0) + (member.subscribedTopicRegex?.utf8.count ?? 0)
            for name in member.subscribedTopicNames { bytes += 2 + name.utf8.count }
            for topic in member.assignment.topicPartitions + member.targetAssignment.topicPartitions {
                bytes += 20 + topic.topicName.utf8.count + 4 * topic.partitions.count
            }
        }
        return bytes
    }
}
