import KafkaMessages
import KafkaProtocol

/// SyncGroup, v0-v5: the group's leader sends the assignments, and each member gets its own.
///
/// - v1: throttle time. v3: static members. v4: flexible. v5: protocol type and name (KIP-559).
struct SyncGroupHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule(carriesMembers: true) { $0.start($0.coordinators.syncGroup) }

    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects

    static func admit(_ message: inout SyncGroupRequest, for access: Access) -> Admission<SyncGroupResponse> {
        access.toGroup(message.groupId, .read) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: SyncGroupRequest, _ request: Request) {
        let version = request.version
        let client = disconnects.noteMember(message.memberId, of: message.groupId, on: request)
        coordinatorClient.onGroup(message.groupId, for: request) { groups, reply, decision in
            groups.sync(message, version: version, from: client, reply: reply, &decision)
        } done: { result in
            switch result {
            case .success(let response): request.respond(response)
            case .failure(let error): request.respond(SyncGroupResponse.with { $0.errorCode = ErrorCode(error, to: request.apiKey) })
            }
        }
    }
}
