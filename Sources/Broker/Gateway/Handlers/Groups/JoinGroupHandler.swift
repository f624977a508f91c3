import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// JoinGroup, v0-v9: responds when the new generation is formed.
///
/// - v1: rebalance timeout. v2: throttle time. v4: MEMBER_ID_REQUIRED (KIP-394). v5: static members (KIP-345).
/// - v6: flexible. v7: protocol type. v8: reason (KIP-800). v9: skip assignment (KIP-814).
struct JoinGroupHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...9
    static let forwarding = ForwardingRule(carriesMembers: true) { $0.start($0.coordinators.joinGroup) }

    let coordinatorClient: CoordinatorClient
    let disconnects: GroupDisconnects
    let gate: (any GroupAdmission)?

    static func admit(_ message: inout JoinGroupRequest, for access: Access) -> Admission<JoinGroupResponse> {
        access.toGroup(message.groupId, .read) { code in
            .with {
                $0.errorCode = code
                $0.protocolName = access.request.version < 7 ? "" : nil
            }
        }
    }

    func handle(_ message: JoinGroupRequest, _ request: Request) {
        guard let gate, gate.isActive else { return perform(message, request) }
        gate.pass(request, joining: message) { passes in
            if passes {
                perform(message, request)
            } else {
                request.respond(Self.failure(message, .coordinatorLoadInProgress, request.version))
            }
        }
    }

    private func perform(_ message: JoinGroupRequest, _ request: Request) {
        let version = request.version
        let group = message.groupId
        let client = disconnects.noteMember(message.memberId, of: group, on: request)
        coordinatorClient.onGroup(group, for: request) { groups, reply, decision in
            groups.join(message, version: version, from: client, reply: reply, &decision)
        } done: { result in
            switch result {
            case .success(let response):
                // A new member gets its id in this response. Track it, unless the connection has closed or the join was rejected.
                if request.connection.isOpen, response.errorCode == .none || response.errorCode == .memberIdRequired {
                    _ = disconnects.noteMember(response.memberId, of: group, on: request)
                }
                request.respond(response)
            case .failure(let error): request.respond(Self.failure(message, ErrorCode(error, to: request.apiKey), version))
            }
        }
    }

    private static func failure(_ message: JoinGroupRequest, _ code: ErrorCode, _ version: Int16) -> JoinGroupResponse {
        .with {
            $0.errorCode = code
            $0.memberId = message.memberId
            if version < 7 { $0.protocolName = "" }
        }
    }
}
