package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

extension ClassicProtocol {
    /// Serves LeaveGroup, all versions. The error for an unknown group or member is top-level before v3, and per member from v3 on.
    ///
    /// - v3: several members at once. An admin can name a static member by its instance id alone (KIP-345).
    /// - v5: has a reason (KIP-800).
    package func leave(
        _ request: LeaveGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<LeaveGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        if request.groupId.isEmpty { return decision.respond(reply, .with { $0.errorCode = .invalidGroupId }) }
        var leavers: [(LiveMember, RebalanceCause)] = []
        let group = table.live[request.groupId]
        let response = LeaveGroupResponse(to: request, version: version) { identity in
            guard let group else { return table.refusal(forAbsent: request.groupId) }
            return takeLeave(identity, of: group, client, &leavers)
        }
        if let group {
            rebalancer.remove(leavers, from: group, answering: .unknownMemberId, &decision)
            rebalancer.formGenerationIfReady(group, &decision)
            table.forgetIfIdle(group)
        }
        decision.respond(reply, response)
    }

    private func takeLeave(
        _ identity: LeaveGroupRequest.MemberIdentity, of group: LiveGroup, _ client: GroupClient,
        _ leavers: inout [(LiveMember, RebalanceCause)]
    ) -> ErrorCode {
        let member: LiveMember
        if identity.memberId.isEmpty {
            guard let instance = identity.groupInstanceId, let named = group.instances[instance].flatMap({ group.members[$0] }) else {
                return .unknownMemberId
            }
            member = named
        } else if group.pending[identity.memberId] != nil {
            group.removePending(identity.memberId)
            table.deadlines.forgetPending()
            return .none
        } else {
            if let error = table.memberRefusal(identity.memberId, instance: identity.groupInstanceId, in: group) { return error }
            guard let named = group.members[identity.memberId] else { return .unknownMemberId }
            member = named
        }
        // If a request names the same member twice, by either id, the second entry gets UNKNOWN_MEMBER_ID.
        guard !member.isLeaving else { return .unknownMemberId }
        member.isLeaving = true
        let isOwn = member.connection == client.connection || member.info.clientID.hasSameBytes(as: client.clientID)
        leavers.append((member, RebalanceCause(isOwn ? .memberLeft : .memberRemoved, of: member, reason: identity.reason)))
        return .none
    }
}
