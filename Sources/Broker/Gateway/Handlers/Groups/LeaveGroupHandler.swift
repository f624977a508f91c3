import KafkaMessages
import KafkaProtocol
import PeerCalls

/// LeaveGroup, v0-v5.
///
/// - v1: throttle time. v3: many members at once (KIP-345). v4: flexible. v5: reason (KIP-800).
struct LeaveGroupHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule { $0.start($0.coordinators.leaveGroup) }

    let runtime: CoreRuntime
    let localNode: LocalNode
    let peerClient: any PeerClient
    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects

    /// How long to wait for another node that coordinates the group.
    static let forwardingTimeout: Duration = .seconds(1)

    static func admit(_ message: inout LeaveGroupRequest, for access: Access) -> Admission<LeaveGroupResponse> {
        access.toGroup(message.groupId, .read) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: LeaveGroupRequest, _ request: Request) {
        let session = request.groupSession
        disconnects.forgetMembers([message.memberId] + message.members.map(\.memberId), of: message.groupId, in: session)
        let leave = GroupLeave(message, version: request.version, client: session.client)
        coordinatorClient.leave(leave) { result in
            switch result {
            case .success(let response): request.respond(response)
            case .failure(.notCoordinator(let leader?)) where leader != localNode.id:
                let call = LeaveGroupCall(
                    clientID: leave.client.clientID, host: leave.client.host, version: leave.version, message: leave.message)
                runtime.ask(for: Self.forwardingTimeout) {
                    peerClient.send(call, to: leader, done: $0)
                } done: { response in
                    request.respond(response.flatMap(\.self).flatMap(\.self) ?? .with { $0.errorCode = .notCoordinator })
                }
            case .failure(let error): request.respond(LeaveGroupResponse.with { $0.errorCode = ErrorCode(error, to: request.apiKey) })
            }
        }
    }
}
