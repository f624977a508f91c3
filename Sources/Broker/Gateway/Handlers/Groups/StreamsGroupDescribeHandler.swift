import Authorization
import Coordination
import GroupCoordinator
import KafkaMessages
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
            response.groups += withheld.map { failure($0, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: StreamsGroupDescribeRequest, _ request: Request) {
        let names = message.groups
        let fanOut = GroupFanOut<Group>(count: names.count, for: request, bytes: \.wireBytes) { position in
            Self.failure(names[position], .policyViolation, "The response would be too large: request fewer groups at a time")
        } ask: { position, done in
            let name = names[position]
            guard cluster.enablesStreamsProtocol else { return done(Self.failure(name, .unsupportedVersion)) }
            guard !name.isEmpty else { return done(Self.failure(name, .invalidGroupId)) }
            coordinatorClient.onGroup(name, for: request) { groups, reply, decision in
                decision.respond(reply, groups.streams.reporter.describe(name))
            } done: { (result: Result<Group, CoordinatorError>) in
                switch result {
                case .success(let group): done(authorized(group, includesOperations: message.includeAuthorizedOperations, for: request))
                case .failure(let error): done(Self.failure(name, ErrorCode(error, to: request.apiKey)))
                }
            }
        } done: { groups in
            request.respond(StreamsGroupDescribeResponse.with { $0.groups = groups })
        }
        fanOut.begin()
    }

    /// As in Kafka, a group is not described at all if its topology has a topic that the client may not describe.
    private func authorized(_ group: Group, includesOperations: Bool, for request: Request) -> Group {
        guard group.errorCode.isNone else { return group }
        let access = accessControl.access(of: request)
        guard !accessControl.isEnabled || group.topics.allSatisfy({ access.shows(.topic, $0) }) else {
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
            $0.topology = nil
        }
    }
}

extension StreamsGroupDescribeResponse.Group {
    private var internalTopics: [StreamsGroupDescribeResponse.TopicInfo] {
        (topology?.subtopologies ?? []).flatMap { $0.stateChangelogTopics + $0.repartitionSourceTopics }
    }

    fileprivate var topics: [String] {
        (topology?.subtopologies ?? []).flatMap { $0.sourceTopics + $0.repartitionSinkTopics } + internalTopics.map(\.topic)
    }

    /// The approximate encoded size.
    fileprivate var wireBytes: Int {
        var bytes = topics.reduce(64 + groupId.utf8.count) { $0 + 16 + $1.utf8.count }
        for part in topology?.subtopologies ?? [] { bytes += part.subtopologyId.utf8.count }
        for config in internalTopics.flatMap(\.configs) { bytes += 4 + config.key.utf8.count + config.value.utf8.count }
        for member in members {
            let names = [member.memberId, member.clientId, member.clientHost, member.processId, member.rackId, member.userEndpoint?.host]
            bytes += names.reduce(64) { $0 + ($1?.utf8.count ?? 0) }
            for tag in member.clientTags { bytes += 4 + tag.key.utf8.count + tag.value.utf8.count }
            for tasks in [member.assignment, member.targetAssignment].flatMap({ $0.activeTasks + $0.standbyTasks }) {
                bytes += 4 + tasks.subtopologyId.utf8.count + 4 * tasks.partitions.count
            }
        }
        return bytes
    }
}
