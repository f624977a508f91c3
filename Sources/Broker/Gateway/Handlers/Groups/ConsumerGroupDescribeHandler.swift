import Authorization
import GroupCoordinator
package import KafkaMessages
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
            response.groups += withheld.map { Group.failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: ConsumerGroupDescribeRequest, _ request: Request) {
        let query = GroupDescribeQuery<Group>(request, accessControl, includesOperations: message.includeAuthorizedOperations)
        query.describe(message.groupIds, through: coordinatorClient, isEnabled: cluster.enablesConsumerProtocol) { name in
            { groups, reply, decision in groups.describeConsumerGroup(name, reply: reply, &decision) }
        } done: { groups in
            request.respond(ConsumerGroupDescribeResponse.with { $0.groups = groups })
        }
    }
}

extension ConsumerGroupDescribeResponse.DescribedGroup: DescribableGroup {
    package var revealedTopics: Set<String> {
        Set(members.flatMap { $0.assignment.topicPartitions + $0.targetAssignment.topicPartitions }.map(\.topicName))
    }

    package var wireBytes: Int {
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
