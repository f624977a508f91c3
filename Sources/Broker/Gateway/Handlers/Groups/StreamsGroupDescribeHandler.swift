import Authorization
import Coordination
import GroupCoordinator
package import KafkaMessages
import KafkaProtocol

/// StreamsGroupDescribe, v0: streams groups (KIP-1071), each described by its coordinator.
struct StreamsGroupDescribeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { $0.start($0.coordinators.streamsGroupDescribe) }

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias Group = StreamsGroupDescribeResponse.Group

    static func admit(_ message: inout StreamsGroupDescribeRequest, for access: Access) -> Admission<StreamsGroupDescribeResponse> {
        .without(access.withhold(from: &message.groups, .describe, on: .group, name: \.self)) { response, withheld in
            response.groups += withheld.map { Group.failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: StreamsGroupDescribeRequest, _ request: Request) {
        let query = GroupDescribeQuery<Group>(request, accessControl, includesOperations: message.includeAuthorizedOperations)
        query.describe(message.groups, through: coordinatorClient, isEnabled: cluster.enablesStreamsProtocol) { name in
            { groups, reply, decision in decision.respond(reply, groups.streams.reporter.describe(name)) }
        } done: { groups in
            request.respond(StreamsGroupDescribeResponse.with { $0.groups = groups })
        }
    }
}

extension StreamsGroupDescribeResponse.Group: DescribableGroup {
    package static var blank: Self { .with { $0.topology = nil } }

    private var internalTopics: [StreamsGroupDescribeResponse.TopicInfo] {
        (topology?.subtopologies ?? []).flatMap { $0.stateChangelogTopics + $0.repartitionSourceTopics }
    }

    package var revealedTopics: [String] {
        (topology?.subtopologies ?? []).flatMap { $0.sourceTopics + $0.repartitionSinkTopics } + internalTopics.map(\.topic)
    }

    package var wireBytes: Int {
        var bytes = revealedTopics.reduce(64 + groupId.utf8.count) { $0 + 16 + $1.utf8.count }
        for part in topology?.subtopologies ?? [] { bytes += part.subtopologyId.utf8.count }
        for config in internalTopics.flatMap(\.configs) { bytes += 4 + config.key.utf8.count + config.value.utf8.count }
        for member in members {
            let names = [member.memberId, member.clientId, member.clientHost, member.processId, member.rackId, member.userEndpoint?.host]
            bytes += (names + [member.instanceId]).reduce(64) { $0 + ($1?.utf8.count ?? 0) }
            for tag in member.clientTags { bytes += 4 + tag.key.utf8.count + tag.value.utf8.count }
            for tasks in [member.assignment, member.targetAssignment].flatMap({ $0.activeTasks + $0.standbyTasks }) {
                bytes += 4 + tasks.subtopologyId.utf8.count + 4 * tasks.partitions.count
            }
        }
        return bytes
    }
}
