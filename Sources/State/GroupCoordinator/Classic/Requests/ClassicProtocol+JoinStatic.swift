import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

extension ClassicProtocol {
    /// Replaces a static member whose client has restarted, under a new member id (KIP-345). Requests with the old id are fenced.
    ///
    /// A stable group does not rebalance if it would select the same protocol again.
    func replaceStatic(_ old: LiveMember, _ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        var info = old.info
        info.id = makeMemberID(join.request.groupInstanceId ?? "")
        info.clientID = join.client.clientID
        info.clientHost = join.client.host
        info.protocols = join.protocols
        info.sessionTimeoutMilliseconds = join.request.sessionTimeoutMs
        info.rebalanceTimeoutMilliseconds = join.request.rebalanceTimeoutMs
        let member = LiveMember(info, imageID: old.imageID, order: old.order, idIsUnknownToClient: true, at: now)
        let formerLeader = group.leader ?? ""
        rebalancer.discard(old, from: group, answering: .fencedInstanceId, &decision)
        group.add(member)
        if formerLeader == old.id { group.leader = member.id }
        if let bytes = group.formerAssignments.removeValue(forKey: old.id) { group.formerAssignments[member.id] = bytes }
        table.touch(member, in: group, from: join.client, for: .joining, at: now)
        table.deadlines.armSession(of: member, in: group)

        switch group.phase {
        case .empty: violated("an empty group must have no members")
        case .preparing:
            park(join, of: member, group, &decision)
            rebalancer.completeIfReady(group, &decision)
        case .stable where Name(group.chooseProtocol()) == group.protocolName.map(Name.init):
            takePlace(of: old.id, member, formerLeader: formerLeader, join, group, &decision)
        case .stable, .completing:
            // The leader may be assigning to the old id at this moment.
            park(join, of: member, group, &decision)
            rebalancer.beginRebalance(of: group, RebalanceCause(.staticReplaced, of: member, reason: join.request.reason), &decision)
            joinedLast(member, group)
            rebalancer.completeIfReady(group, &decision)
        }
    }

    private func takePlace(
        of old: String, _ member: LiveMember, formerLeader: String, _ join: JoinAttempt, _ group: LiveGroup,
        _ decision: inout GroupDecision
    ) {
        member.imageID = member.id
        member.idIsUnknownToClient = false
        state.log(.memberReplaced(old: old, with: member.info), of: group.name, in: &decision)
        var response = group.joinResponse(to: member)
        if join.version >= 9 {
            response.skipAssignment = member.id == group.leader
        } else {
            // Before v9 a client cannot skip the assignment, so it must not see itself as the group leader.
            response.leader = formerLeader
            response.members = []
        }
        decision.respond(join.reply, response)
    }
}
