import Authorization
import Coordination
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// ShareGroupDescribe, v1: the members of share groups (KIP-932), each group described by its coordinator.
struct ShareGroupDescribeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...1
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: ShareGroupDescribeRequest) -> RequestPlan<ShareGroupDescribeRequest, Group>? in
            .byName(
                message, items: \.groupIds, name: { $0 }, shards: planner.coordinators.shareShards, .always, results: \.groups,
                resultName: \.groupId, code: \.errorCode)
        }
    }

    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient

    private typealias Group = ShareGroupDescribeResponse.Group

    static func admit(_ message: inout ShareGroupDescribeRequest, for access: Access) -> Admission<ShareGroupDescribeResponse> {
        .without(access.withhold(from: &message.groupIds, .describe, on: .group, name: \.self)) { response, withheld in
            response.groups += withheld.map { failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: ShareGroupDescribeRequest, _ request: Request) {
        let names = message.groupIds
        let fanOut = GroupFanOut<Group>(count: names.count, for: request, bytes: Self.wireBytes) { position in
            Self.failure(names[position], .policyViolation, "The response would be too large: request fewer groups at a time")
        } ask: { position, done in
            let name = names[position]
            guard !name.isEmpty else { return done(Self.failure(name, .invalidGroupId)) }
            coordinatorClient.onGroup(name, for: request) { groups, reply, decision in
                decision.respond(reply, groups.share.reporter.describe(name))
            } done: { (result: Result<Group, CoordinatorError>) in
                switch result {
                case .success(let group): done(authorized(group, includesOperations: message.includeAuthorizedOperations, for: request))
                case .failure(let error): done(Self.failure(name, ErrorCode(error, to: request.apiKey)))
                }
            }
        } done: { groups in
            request.respond(ShareGroupDescribeResponse.with { $0.groups = groups })
        }
        fanOut.begin()
    }

    /// As in Kafka, a group is not described at all if it has partitions of a topic that the client may not describe.
    private func authorized(_ group: Group, includesOperations: Bool, for request: Request) -> Group {
        guard group.errorCode.isNone else { return group }
        let access = accessControl.access(of: request)
        let topics = accessControl.isEnabled ? group.members.flatMap(\.assignment.topicPartitions) : []
        guard Set(topics.map(\.topic)).allSatisfy({ access.shows(.topic, $0) }) else {
            return Self.failure(group.groupId, .topicAuthorizationFailed, "The group has topics that the client may not describe.")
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

    /// The approximate encoded size.
    private static func wireBytes(of group: Group) -> Int {
        var bytes = group.groupId.utf8.count + 64
        for member in group.members {
            bytes += 128 + member.clientId.utf8.count + (member.rackId?.utf8.count ?? 0)
            for name in member.subscribedTopicNames { bytes += 2 + name.utf8.count }
            for topic in member.assignment.topicPartitions { bytes += 20 + topic.topic.utf8.count + 4 * topic.partitions.count }
        }
        return bytes
    }
}
