import Authorization
import ClusterMetadata
import Coordination
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// StreamsGroupHeartbeat, v0 (KIP-1071). It creates the group's missing internal topics as a CreateTopics of the same client would, and
/// audits those itself.
///
/// Kafka Streams treats most error codes as fatal. A passing problem is always COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE or
/// NOT_COORDINATOR.
struct StreamsGroupHeartbeatHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule(carriesMembers: true) { planner in
        planner.start { (message: StreamsGroupHeartbeatRequest) -> CoordinatorPlans.Whole<StreamsGroupHeartbeatRequest>? in
            // If the first attempt began a new member epoch, a repeat without the member's tasks would be fenced.
            let isRepeatable = message.activeTasks != nil || message.memberEpoch < 0
            var plan = CoordinatorPlans.Whole<StreamsGroupHeartbeatRequest>.whole(
                message, to: planner.coordinators.group(message.groupId), isRepeatable ? .inOrder : .ifRejected, code: \.errorCode,
                failure: { .failed($0) })
            plan?.outlivesConnection = message.memberEpoch < 0
            return plan
        }
    }

    let localNode: LocalNode
    let cluster: ClusterState
    let accessControl: AccessControl
    let quotas: QuotaEnforcer
    let topicCreator: TopicCreator
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?

    private typealias Response = StreamsGroupHeartbeatResponse

    static func admit(_ message: inout StreamsGroupHeartbeatRequest, for access: Access) -> Admission<StreamsGroupHeartbeatResponse> {
        guard access.allows(.read, on: .group, message.groupId) else { return .refused(.failed(.groupAuthorizationFailed)) }
        let topics = message.sourceTopics + message.internalTopics
        let isDenied = access.needsCheck(ofNames: topics.count) && !topics.allSatisfy { access.allows(.describe, on: .topic, $0) }
        return isDenied ? .refused(.failed(.topicAuthorizationFailed)) : .served
    }

    func handle(_ message: StreamsGroupHeartbeatRequest, _ request: Request) {
        guard cluster.enablesStreamsProtocol else {
            return request.respond(Response.failed(.unsupportedVersion))
        }
        let sources = message.sourceTopics
        let internals = message.internalTopics
        let owned = ((message.activeTasks ?? []) + (message.standbyTasks ?? [])).reduce(0) { $0 + 1 + $1.partitions.count }
        guard request.context.take(work: owned + sources.count + internals.count) else {
            return request.respond(Response.failed(.invalidRequest, "The request names too many topics and tasks."))
        }
        if let problem = Self.nameProblem(sources: sources, internals: internals) {
            return request.respond(Response.failed(.streamsInvalidTopology, problem))
        }
        guard message.memberEpoch == 0, let gate, gate.isActive else { return perform(message, request) }
        let repartitioned = (message.topology?.subtopologies ?? []).flatMap(\.repartitionSourceTopics).map(\.topic)
        gate.pass(request, of: message.groupId, reading: sources + repartitioned, moves: true) { passes in
            if passes { perform(message, request) } else { request.respond(Response.failed(.coordinatorLoadInProgress, gate.reason)) }
        }
    }

    private static func nameProblem(sources: [String], internals: [String]) -> String? {
        if let name = (sources + internals).first(where: { TopicName.problem($0) != nil }) {
            return "Topic name '\(name.prefix(bytesMax: 256))' is invalid."
        }
        let reserved = sources.first(where: TopicName.isReserved) ?? internals.first(where: TopicName.isInternal)
        return reserved.map { "A topology must not use the cluster's own topic \($0)." }
    }

    private func perform(_ message: StreamsGroupHeartbeatRequest, _ request: Request) {
        let group = message.groupId
        let isLeave = message.memberEpoch < 0
        let client = isLeave ? request.groupSession.client : disconnects.noteMember(message.memberId, of: group, on: request)
        if isLeave { disconnects.forgetMembers([message.memberId], of: group, in: request.groupSession) }
        // A closing client sends its leave once, so it is served even if the connection has closed.
        coordinatorClient.onGroup(group, for: isLeave ? nil : request) { groups, reply, decision in
            groups.streams.heartbeats.heartbeat(message, from: client, reply: reply, &decision)
        } done: { (result: Result<StreamsHeartbeatResult, CoordinatorError>) in
            switch result {
            case .failure(let error): request.respond(Response.failed(ErrorCode(error, to: request.apiKey)))
            case .success(let result) where result.topicsToCreate.isEmpty: request.respond(result.response)
            case .success(let result):
                create(result.topicsToCreate, for: request) { failure in
                    report(failure, to: group) { request.respond(result.response.reporting(creationFailure: failure)) }
                }
            }
        }
    }

    // MARK: - Internal topics

    /// - Parameter done: gets the first failure; nil if all topics exist now.
    private func create(_ topics: [CreateTopicsRequest.CreatableTopic], for request: Request, done: @escaping (String?) -> Void) {
        guard PendingRestore(in: cluster.metadata) == nil else { return done("no topics are created until the restore has ended") }
        let access = accessControl.access(of: request)
        var allowed = CreateTopicsRequest.with { $0.topics = topics }
        _ = CreateTopicsHandler.admit(&allowed, for: access)
        let names = Set(allowed.topics.map(\.name))
        let denied = topics.map(\.name).filter { !names.contains($0) }
        let denial = denied.isEmpty ? nil : "Unauthorized to CREATE on topics \(denied.joined(separator: ", "))."
        guard !allowed.topics.isEmpty else { return done(denial) }
        var wanted = allowed.topics.map { topic in
            var creation = TopicCreation(topic, id: topicCreator.newTopicID())
            creation.configs = PublishingTargets(access: access).attributed(creation.configs)
            return creation
        }
        let charge = MutationCharge(request, quotas: quotas, strictSince: .max)
        let defaults = topicCreator.topicDefaults
        _ = charge.reserve(&wanted) { cluster.metadata.partitionsCreated(by: $0, defaults: defaults, limits: localNode.limits.metadata) }
        topicCreator.createTopics(wanted) { [wanted] result in
            topicCreator.audit(wanted, result, for: request)
            charge.settle(result) { $0.partitions.count }
            switch result {
            case .failure(let error): done("they could not be created: \(ErrorCode(error).message)")
            case .success(let outcomes):
                for case (let topic, .failure(let error)) in zip(wanted, outcomes) where error.kind != .topicExists {
                    return done("\(topic.name) could not be created: \(error.message ?? "\(error.kind)")")
                }
                done(denial)
            }
        }
    }

    /// If the report is lost, the next attempt makes another.
    private func report(_ failure: String?, to group: String, done: @escaping () -> Void) {
        coordinatorClient.onGroup(group, for: nil) { groups, reply, decision in
            groups.streams.heartbeats.creationEnded(in: group, failure: failure)
            decision.answerUnconfirmed(reply, ())
        } done: { (_: Result<Void, CoordinatorError>) in
            done()
        }
    }
}

extension StreamsGroupHeartbeatRequest {
    fileprivate var sourceTopics: [String] { (topology?.subtopologies ?? []).flatMap(\.sourceTopics) }

    fileprivate var internalTopics: [String] {
        (topology?.subtopologies ?? []).flatMap { part in
            part.repartitionSinkTopics + (part.repartitionSourceTopics + part.stateChangelogTopics).map(\.topic)
        }
    }
}
