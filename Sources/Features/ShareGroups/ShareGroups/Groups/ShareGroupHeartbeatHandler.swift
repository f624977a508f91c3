import Authorization
import ClusterMetadata
import Coordination
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// ShareGroupHeartbeat, v1 (KIP-932). Clients that are known to tolerate it (`ClientTraits`) get a short interval.
struct ShareGroupHeartbeatHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...1
    /// A retry is safe, because the coordinator repeats an assignment that is newer than the request's epoch.
    static let forwarding = ForwardingRule(carriesMembers: true) { planner in
        planner.start { (message: ShareGroupHeartbeatRequest) -> CoordinatorPlans.Whole<ShareGroupHeartbeatRequest>? in
            var plan = CoordinatorPlans.Whole<ShareGroupHeartbeatRequest>.whole(
                message, to: planner.coordinators.group(message.groupId), .inOrder, code: \.errorCode)
            plan?.outlivesConnection = message.memberEpoch < 0
            return plan
        }
    }

    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?
    let liveCluster: LiveCluster

    static func admit(_ message: inout ShareGroupHeartbeatRequest, for access: Access) -> Admission<ShareGroupHeartbeatResponse> {
        guard access.allows(.read, on: .group, message.groupId) else { return .refused(failure(.groupAuthorizationFailed)) }
        let topics = message.subscribedTopicNames ?? []
        let isDenied = access.needsCheck(ofNames: topics.count) && !topics.allSatisfy { access.allows(.describe, on: .topic, $0) }
        return isDenied ? .refused(failure(.topicAuthorizationFailed)) : .served
    }

    func handle(_ message: ShareGroupHeartbeatRequest, _ request: Request) {
        guard message.memberEpoch == 0, let gate, gate.isActive else { return perform(message, request) }
        let topics = message.subscribedTopicNames ?? []
        gate.pass(request, of: message.groupId, reading: topics, moves: true) { passes in
            if passes { perform(message, request) } else { request.respond(Self.failure(.coordinatorLoadInProgress, gate.reason)) }
        }
    }

    private func perform(_ message: ShareGroupHeartbeatRequest, _ request: Request) {
        guard request.context.take(work: message.subscribedTopicNames?.count ?? 0) else {
            return request.respond(Self.failure(.invalidRequest, "The request names too many topics."))
        }
        let isLeave = message.memberEpoch < 0
        let client = isLeave ? request.groupSession.client : disconnects.noteMember(message.memberId, of: message.groupId, on: request)
        if isLeave { disconnects.forgetMembers([message.memberId], of: message.groupId, in: request.groupSession) }
        // A closing client sends its leave once, so it is served even if the connection has closed.
        coordinatorClient.onGroup(message.groupId, for: isLeave ? nil : request) { [liveCluster] groups, reply, decision in
            let followsRecovery = liveCluster.hasJustRecovered(at: decision.wallTime)
            groups.share.heartbeats.heartbeat(message, from: client, followsRecovery: followsRecovery, reply: reply, &decision)
        } done: { (result: Result<ShareGroupHeartbeatResponse, CoordinatorError>) in
            switch result {
            case .success(let response): request.respond(response)
            case .failure(let error): request.respond(Self.failure(ErrorCode(error, to: request.apiKey)))
            }
        }
    }

    private static func failure(_ code: ErrorCode, _ message: String? = nil) -> ShareGroupHeartbeatResponse {
        .with {
            $0.errorCode = code
            $0.errorMessage = message
            $0.memberId = nil
        }
    }
}
