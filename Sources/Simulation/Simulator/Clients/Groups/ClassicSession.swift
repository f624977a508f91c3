import KafkaMessages
import KafkaProtocol
import NIOCore

/// A client's side of the classic group protocol: its state, the requests that follow from it, and how responses change it.
///
/// Every simulated classic member has one. The members decide when to send, and what to check.
struct ClassicSession {
    enum Phase {
        case joining
        case syncing
        case stable
    }

    var group: String
    /// The instance id of a static member.
    var instance: String?
    var assignor = "range"
    /// In milliseconds, as is `rebalanceTimeout`.
    let sessionTimeout: Int32
    let rebalanceTimeout: Int32
    var phase = Phase.joining
    var memberID = ""
    private(set) var generation: Int32 = -1
    /// What a group leader sends in SyncGroup.
    private(set) var assignments: [SyncGroupRequest.SyncGroupRequestAssignment] = []

    func joinRequest(subscription: ByteBuffer) -> JoinGroupRequest {
        var offered = JoinGroupRequest.JoinGroupRequestProtocol()
        offered.name = assignor
        offered.metadata = subscription
        return .with {
            $0.groupId = group
            $0.memberId = memberID
            $0.groupInstanceId = instance
            $0.sessionTimeoutMs = sessionTimeout
            $0.rebalanceTimeoutMs = rebalanceTimeout
            $0.protocolType = "consumer"
            $0.protocols = [offered]
        }
    }

    var syncRequest: SyncGroupRequest {
        .with {
            $0.groupId = group
            $0.generationId = generation
            $0.memberId = memberID
            $0.groupInstanceId = instance
            $0.protocolType = "consumer"
            $0.protocolName = assignor
            $0.assignments = assignments
        }
    }

    var heartbeatRequest: HeartbeatRequest {
        .with {
            $0.groupId = group
            $0.generationId = generation
            $0.memberId = memberID
            $0.groupInstanceId = instance
        }
    }

    /// - Parameter isBatch: whether the request has version 3 or later.
    func leaveRequest(isBatch: Bool = false) -> LeaveGroupRequest {
        var member = LeaveGroupRequest.MemberIdentity()
        member.memberId = memberID
        member.groupInstanceId = instance
        return .with {
            $0.groupId = group
            if isBatch { $0.members = [member] } else { $0.memberId = memberID }
        }
    }

    /// - Returns: whether the response gave a new dynamic member its id, with which it must join again (KIP-394).
    mutating func acceptMemberID(from response: JoinGroupResponse) -> Bool {
        guard response.errorCode == .memberIdRequired, instance == nil, memberID.isEmpty, !response.memberId.isEmpty else { return false }
        memberID = response.memberId
        return true
    }

    /// Enters the generation of a successful response. A group leader deals the partitions out to the members in turn.
    ///
    /// - Parameter encode: gets a member's position in the response and its partitions, and returns its assignment.
    mutating func enter<Partition>(_ response: JoinGroupResponse, dealing all: [Partition], encode: (Int, [Partition]) -> ByteBuffer) {
        memberID = response.memberId
        generation = response.generationId
        phase = .syncing
        let members = response.leader == memberID && !response.skipAssignment ? response.members : []
        assignments = members.indices.map { number in
            let share = stride(from: number, to: all.count, by: members.count).map { all[$0] }
            return .with {
                $0.memberId = members[number].memberId
                $0.assignment = encode(number, share)
            }
        }
    }

    /// Prepares to join again after an error, without the member id if the coordinator has rejected that.
    mutating func rejoin(after code: ErrorCode) {
        if code == .unknownMemberId || code == .fencedInstanceId { memberID = "" }
        phase = .joining
    }

    /// Forgets the membership, as a new process does.
    mutating func reset() {
        memberID = ""
        generation = -1
        phase = .joining
    }
}
