import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// Heartbeat, v0-v4. For clients that tolerate it (`ClientTraits`) the response is held back, so that they learn of a rebalance when it
/// begins and not at their next heartbeat.
///
/// - v1: throttle time. v3: static members. v4: flexible.
struct HeartbeatHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...4
    static let forwarding = ForwardingRule(carriesMembers: true) { $0.start($0.coordinators.heartbeat) }

    let localNode: LocalNode
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects

    static func admit(_ message: inout HeartbeatRequest, for access: Access) -> Admission<HeartbeatResponse> {
        access.toGroup(message.groupId, .read) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: HeartbeatRequest, _ request: Request) {
        let client = disconnects.noteMember(message.memberId, of: message.groupId, on: request)
        // Hold it only if no other request is in flight. Responses are sent in order, so earlier requests would delay its response, and it
        // would delay later ones.
        let isAlone = request.connection.requestsInFlight == 1
        let mayHold = client.traits.contains(message.groupInstanceId == nil ? .toleratesHeldHeartbeats : .toleratesHeldStaticHeartbeats)
        let holdFor = isAlone && mayHold ? localNode.limits.groups.heartbeatHoldMax : nil
        if holdFor != nil {
            request.groupSession.held = GroupSession.Held(
                slot: request.slot, member: GroupSession.Member(group: message.groupId, id: message.memberId))
        }
        // A retry is not held. A later request may have sent its release already, and would then wait for the whole hold time.
        let again: GroupOperation<HeartbeatResponse> = { groups, reply, decision in
            groups.heartbeat(message, from: client, holdFor: nil, reply: reply, &decision)
        }
        coordinatorClient.onGroup(message.groupId, for: request, again: again) { groups, reply, decision in
            groups.heartbeat(message, from: client, holdFor: holdFor, reply: reply, &decision)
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
