import Authorization
import Coordination
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import PeerCalls

/// ConsumerGroupHeartbeat, v0-v1 (KIP-848). For clients that tolerate it (`ClientTraits`) the response is held back until the member's
/// assignment changes.
///
/// Clients treat most error codes as fatal. A passing problem is always COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE or
/// NOT_COORDINATOR.
///
/// - v1: regular expressions; the client makes its member id (KIP-1082).
struct ConsumerGroupHeartbeatHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule(carriesMembers: true) { planner in
        planner.start { (message: ConsumerGroupHeartbeatRequest) in
            planner.coordinators.consumerGroupHeartbeat(message, in: planner.session)
        }
    }

    let runtime: CoreRuntime
    let localNode: LocalNode
    let peerClient: any PeerClient
    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?

    private typealias Response = ConsumerGroupHeartbeatResponse

    /// One copy of a heartbeat for all the closures that live as long as it is held.
    private final class Heartbeat: Sendable {
        let message: ConsumerGroupHeartbeatRequest
        private let version: Int16
        private let client: GroupClient

        init(_ message: ConsumerGroupHeartbeatRequest, version: Int16, from client: GroupClient) {
            self.message = message
            self.version = version
            self.client = client
        }

        func operation(mayHold: Bool) -> GroupOperation<ConsumerGroupHeartbeatResponse> {
            { [self] groups, reply, decision in
                groups.consumer.heartbeats.heartbeat(message, version: version, from: client, mayHold: mayHold, reply: reply, &decision)
            }
        }
    }

    static func admit(_ message: inout ConsumerGroupHeartbeatRequest, for access: Access) -> Admission<ConsumerGroupHeartbeatResponse> {
        guard access.allows(.read, on: .group, message.groupId) else { return .refused(failure(.groupAuthorizationFailed)) }
        // The coordinator checks the topics that an expression matches.
        let topics = message.subscribedTopicNames ?? []
        guard access.needsCheck(ofNames: topics.count), !topics.allSatisfy({ access.allows(.describe, on: .topic, $0) }) else {
            return .served
        }
        return .refused(failure(.topicAuthorizationFailed))
    }

    func handle(_ message: ConsumerGroupHeartbeatRequest, _ request: Request) {
        guard message.memberEpoch == 0, let gate, gate.isActive else { return perform(message, request) }
        let topics = (message.subscribedTopicNames ?? []) + gate.topics(matching: message.subscribedTopicRegex)
        gate.pass(request, of: message.groupId, reading: topics, moves: true) { passes in
            if passes { perform(message, request) } else { request.respond(Self.failure(.coordinatorLoadInProgress, gate.reason)) }
        }
    }

    private func perform(_ message: ConsumerGroupHeartbeatRequest, _ request: Request) {
        guard cluster.enablesConsumerProtocol else {
            return request.respond(Self.failure(.unsupportedVersion))
        }
        let owned = (message.topicPartitions ?? []).reduce(0) { $0 + 1 + $1.partitions.count }
        guard request.context.take(work: owned + (message.subscribedTopicNames?.count ?? 0)) else {
            return request.respond(Self.failure(.invalidRequest, "The request names too many topics and partitions."))
        }
        guard message.memberEpoch >= 0 else { return leave(message, request) }
        let group = message.groupId
        let heartbeat = Heartbeat(message, version: request.version, from: disconnects.noteMember(message.memberId, of: group, on: request))
        // Responses are sent in order, so hold it only if no other request is in flight.
        let mayHold = request.connection.requestsInFlight == 1
        if mayHold {
            request.groupSession.held = GroupSession.Held(
                slot: request.slot, member: GroupSession.Member(group: group, id: message.memberId))
        }
        // A retry is not held. A later request may have sent its release already.
        let first = heartbeat.operation(mayHold: mayHold)
        let again = heartbeat.operation(mayHold: false)
        coordinatorClient.onGroup(group, for: request, again: again, first) { [disconnects] result in
            if let session = request.connection.groupSession, session.held?.slot == request.slot { session.held = nil }
            switch result {
            case .success(let response):
                // In v0 a new member may get its id in this response.
                if heartbeat.message.memberId.isEmpty, request.connection.isOpen, let id = response.memberId {
                    _ = disconnects.noteMember(id, of: heartbeat.message.groupId, on: request)
                }
                request.respond(response)
            case .failure(let error): request.respond(Self.failure(ErrorCode(error, to: request.apiKey)))
            }
        }
    }

    /// A closing client sends its leave once, to the coordinator that it knows. So it is served even if the connection has closed, and a
    /// node that is no longer the coordinator forwards it as a LeaveGroup.
    private func leave(_ message: ConsumerGroupHeartbeatRequest, _ request: Request) {
        let version = request.version
        let client = request.groupSession.client
        // librdkafka sends its leave without waiting for the held heartbeat, so that one has not timed out.
        request.groupSession.client.hasRepeatedHeartbeat = false
        disconnects.forgetMembers([message.memberId], of: message.groupId, in: request.groupSession)
        coordinatorClient.onGroup(message.groupId, for: nil) { groups, reply, decision in
            groups.consumer.heartbeats.heartbeat(message, version: version, from: client, mayHold: false, reply: reply, &decision)
        } done: { (result: Result<Response, CoordinatorError>) in
            switch result {
            case .success(let response): request.respond(response)
            case .failure(.notCoordinator(let leader?)) where leader != localNode.id && message.memberEpoch == -1:
                let leave = LeaveGroupRequest.with {
                    $0.groupId = message.groupId
                    $0.memberId = message.memberId
                }
                let call = LeaveGroupCall(clientID: client.clientID, host: client.host, version: 0, message: leave)
                runtime.ask(for: LeaveGroupHandler.forwardingTimeout) {
                    peerClient.send(call, to: leader, done: $0)
                } done: { response in
                    let code = response.flatMap(\.self).flatMap(\.self)?.errorCode ?? .notCoordinator
                    guard code.isNone else { return request.respond(Self.failure(code == .unknownMemberId ? code : .notCoordinator)) }
                    request.respond(
                        Response.with {
                            $0.memberId = message.memberId
                            $0.memberEpoch = message.memberEpoch
                        })
                }
            case .failure(let error): request.respond(Self.failure(ErrorCode(error, to: request.apiKey)))
            }
        }
    }

    private static func failure(_ code: ErrorCode, _ message: String? = nil) -> ConsumerGroupHeartbeatResponse {
        .with {
            $0.errorCode = code
            $0.errorMessage = message
        }
    }
}
