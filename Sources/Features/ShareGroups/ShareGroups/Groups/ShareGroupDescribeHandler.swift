import Authorization
import Coordination
import Gateway
import GroupCoordinator
package import KafkaMessages
import KafkaProtocol

/// ShareGroupDescribe, v1: the members of share groups (KIP-932), each group described by its coordinator.
struct ShareGroupDescribeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...1
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: ShareGroupDescribeRequest) -> RequestPlan<ShareGroupDescribeRequest, Group>? in
            .byName(
                message, items: \.groupIds, name: { $0 }, shards: planner.coordinators.metadata.shards, .always, results: \.groups,
                resultName: \.groupId, code: \.errorCode)
        }
    }

    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias Group = ShareGroupDescribeResponse.Group

    static func admit(_ message: inout ShareGroupDescribeRequest, for access: Access) -> Admission<ShareGroupDescribeResponse> {
        .without(access.withhold(from: &message.groupIds, .describe, on: .group, name: \.self)) { response, withheld in
            response.groups += withheld.map { Group.failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: ShareGroupDescribeRequest, _ request: Request) {
        let query = GroupDescribeQuery<Group>(request, accessControl, includesOperations: message.includeAuthorizedOperations)
        query.describe(message.groupIds, through: coordinatorClient) { name in
            { groups, reply, decision in decision.respond(reply, groups.share.reporter.describe(name)) }
        } done: { groups in
            request.respond(ShareGroupDescribeResponse.with { $0.groups = groups })
        }
    }
}

extension ShareGroupDescribeResponse.Group: DescribableGroup {
    package var revealedTopics: Set<String> { Set(members.flatMap(\.assignment.topicPartitions).map(\.topic)) }

    package var wireBytes: Int {
        var bytes = groupId.utf8.count + 64
        for member in members {
            bytes += 128 + member.clientId.utf8.count + (member.rackId?.utf8.count ?? 0)
            for name in member.subscribedTopicNames { bytes += 2 + name.utf8.count }
            for topic in member.assignment.topicPartitions { bytes += 20 + topic.topic.utf8.count + 4 * topic.partitions.count }
        }
        return bytes
    }
}
