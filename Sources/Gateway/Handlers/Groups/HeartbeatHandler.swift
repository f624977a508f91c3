import KafkaMessages
import KafkaProtocol

/// Heartbeat, v0-v4. Of clients that are proven to take it (``ProvenClients``) it is held open, so that they hear of a rebalance when it begins and
/// not at their next heartbeat.
///
/// - v1: throttle time. v3: static members. v4: flexible.
struct HeartbeatHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...4

    let shared: GatewayShared
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects

    static func admit(_ message: inout HeartbeatRequest, for access: Access) -> Admission<HeartbeatResponse> {
        access.toGroup(message.groupId, .read) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: HeartbeatRequest, _ request: Request) {
        let client = disconnects.noteMember(message.memberId, of: message.groupId, on: request)
        // Answers leave in order: behind requests that wait already it could not tell anything, and one more behind it would wait.
        let isAlone = request.connection.requestsInFlight == 1
        let isAwaited = message.groupInstanceId != nil && ProvenClients.staticMembersAwaitHeartbeats(request.connection.clientSoftware)
        let holdFor = isAlone && client.isProven && !isAwaited ? shared.limits.groups.heartbeatHoldMax : nil
        if holdFor != nil {
            request.groupSession.held = GroupSession.Held(
                slot: request.slot, member: GroupSession.Member(group: message.groupId, id: message.memberId))
        }
        // Asked again, it is answered at once: what came behind it meanwhile has released it already, and would wait for as long as it is held.
        let again: GroupOperation<HeartbeatResponse> = { groups, reply, decision in
            groups.classic.heartbeat(message, from: client, holdFor: nil, reply: reply, &decision)
        }
        coordinatorClient.onGroup(message.groupId, for: request, again: again) { groups, reply, decision in
            groups.classic.heartbeat(message, from: client, holdFor: holdFor, reply: reply, &decision)
        } done: { result in
            if let session = request.connection.groupSession, session.held?.slot == request.slot { session.held = nil }
            request.respond(
                HeartbeatResponse.with {
                    switch result {
                    case .success(let response): $0 = response
                    case .failure(let error): $0.errorCode = ErrorCode(error, to: request.apiKey)
                    }
                })
        }
    }
}
