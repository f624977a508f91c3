import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

extension LiveMember {
    func takeSync() -> ParkedSync? {
        defer { sync = nil }
        return sync
    }

    func takeHeartbeat() -> ParkedHeartbeat? {
        defer { heartbeat = nil }
        return heartbeat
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
