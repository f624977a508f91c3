import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

extension LiveMember {
    func takeSync() -> ParkedSync? {
        defer { sync = nil }
        return sync
    }

    func takeHeartbeat() -> ParkedHeartbeat? {
        defer { heartbeat = nil }
        return heartbeat
    }

    /// Responds to the member's held heartbeat, if it has one.
    func respondToHeartbeat(_ error: ErrorCode, _ decision: inout GroupDecision) {
        if let held = takeHeartbeat() { decision.respondToHeartbeat(held.reply, error) }
    }
}

extension Decision where Record == GroupRecord {
    /// A successful heartbeat changes nothing for the member, so one from a deposed coordinator is no worse than one that the network
    /// delayed. Confirming it would keep the Raft groups of idle consumer groups awake. REBALANCE_IN_PROGRESS only causes a JoinGroup,
    /// which is confirmed or logged, and confirming it would add a round trip to every rebalance.
    mutating func respondToHeartbeat(_ reply: @escaping Reply<HeartbeatResponse>, _ error: ErrorCode) {
        let response = HeartbeatResponse(error)
        let isHarmless = error.isNone || error == .rebalanceInProgress
        if isHarmless { answerUnconfirmed(reply, response) } else { respond(reply, response) }
    }
}

extension LiveGroup {
    /// The JoinGroup response for the current generation. Only the leader gets the list of members.
    func joinResponse(to member: LiveMember) -> JoinGroupResponse {
        var response = JoinGroupResponse()
        response.generationId = generation
        response.protocolType = protocolType
        response.protocolName = protocolName
        response.leader = leader ?? ""
        response.memberId = member.id
        if member.id == leader { response.members = joinedMembers }
        return response
    }

    private var joinedMembers: [JoinGroupResponse.JoinGroupResponseMember] {
        inOrder.map { member in
            var entry = JoinGroupResponse.JoinGroupResponseMember()
            entry.memberId = member.id
            entry.groupInstanceId = member.info.instanceID
            entry.metadata = ByteBuffer(bytes: member.metadata(for: protocolName ?? ""))
            return entry
        }
    }
}

extension JoinGroupResponse {
    static func failed(_ error: ErrorCode, member: String) -> JoinGroupResponse {
        var response = JoinGroupResponse()
        response.errorCode = error
        response.protocolName = nil
        response.memberId = member
        return response
    }
}

extension SyncGroupResponse {
    static func failed(_ error: ErrorCode) -> SyncGroupResponse {
        var response = SyncGroupResponse()
        response.errorCode = error
        return response
    }
}

extension HeartbeatResponse {
    init(_ error: ErrorCode) {
        self.init()
        errorCode = error
    }
}

extension LeaveGroupResponse {
    /// - Parameter leave: is called for each member that the request names, and returns its error code.
    init(to request: LeaveGroupRequest, version: Int16, leave: (LeaveGroupRequest.MemberIdentity) -> ErrorCode) {
        self.init()
        guard version >= 3 else {
            errorCode = leave(.with { $0.memberId = request.memberId })
            return
        }
        for identity in request.members {
            let code = leave(identity)
            members.append(
                .with {
                    $0.memberId = identity.memberId
                    $0.groupInstanceId = identity.groupInstanceId
                    $0.errorCode = code
                })
        }
    }
}
