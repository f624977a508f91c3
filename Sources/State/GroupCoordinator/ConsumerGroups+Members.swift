package import Coordination
package import Environment
package import KafkaMessages
import KafkaProtocol

// The classic requests, and events on connections, go to whichever protocol has the group's members. `ClassicProtocol` documents them.
extension ConsumerGroups {
    package func join(
        _ request: JoinGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<JoinGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        if let group = consumer.table.live[request.groupId] {
            let response = consumer.bridge.join(request, version: version, to: group, from: client, &decision)
            return decision.respond(reply, response)
        }
        if state.membership(of: request.groupId)?.consumer != nil || state.membership(of: request.groupId)?.streams != nil {
            if let code = classic.admission.refusal(of: request) ?? (request.memberId.isEmpty ? nil : .unknownMemberId) {
                return decision.respond(reply, .failed(code, member: request.memberId))
            }
            consumer.roster.migration.reopenAsClassic(request.groupId, &decision)
        }
        classic.join(request, version: version, from: client, reply: reply, &decision)
    }

    package func sync(
        _ request: SyncGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<SyncGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        guard let group = consumer.table.live[request.groupId] else {
            return classic.sync(request, version: version, from: client, reply: reply, &decision)
        }
        let response = consumer.bridge.sync(request, version: version, in: group, from: client, &decision)
        decision.respond(reply, response)
    }

    package func heartbeat(
        _ request: HeartbeatRequest, from client: GroupClient, holdFor: Duration?, reply: @escaping Reply<HeartbeatResponse>,
        _ decision: inout GroupDecision
    ) {
        guard let group = consumer.table.live[request.groupId] else {
            return classic.heartbeat(request, from: client, holdFor: holdFor, reply: reply, &decision)
        }
        consumer.bridge.heartbeat(request, in: group, from: client, holdFor: holdFor, reply: reply, &decision)
    }

    package func leave(
        _ request: LeaveGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<LeaveGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        guard let group = consumer.table.live[request.groupId] else {
            return classic.leave(request, version: version, from: client, reply: reply, &decision)
        }
        let response = consumer.bridge.leave(request, version: version, from: group, client: client, &decision)
        decision.respond(reply, response)
    }

    package func releaseHeartbeat(of member: String, in name: String, _ decision: inout GroupDecision) {
        guard let group = consumer.table.live[name] else { return classic.releaseHeartbeat(of: member, in: name, &decision) }
        if let member = group.members[member] { consumer.heartbeats.release(member, in: group, &decision) }
    }

    /// Notes that a member's connection has closed. This shortens no session: `disconnected` follows if it may.
    /// - Parameter isProxied: whether the connection is known to have come through a load balancer or a tunnel.
    package func connectionClosed(_ connection: ConnectionID, member id: String, of name: String, at closedAt: Instant, isProxied: Bool) {
        if let group = streams.table.live[name] {
            return streams.table.connectionClosed(connection, member: id, in: group, at: closedAt, isProxied: isProxied)
        }
        guard let group = consumer.table.live[name] else {
            return classic.liveness.connectionClosed(connection, member: id, of: name, at: closedAt, isProxied: isProxied)
        }
        guard let member = group.members[id], member.connection?.id == connection, member.loss == nil else { return }
        member.holdTolerance.noteClose(of: connection)
        member.loss = ConnectionLoss(of: id, at: closedAt, isProxied: isProxied, latest: &group.latestLoss)
    }

    /// Notes that the node which forwarded a classic member's requests on `connection` has stopped or become unresponsive.
    package func formerCoordinatorLost(_ connection: ConnectionID, member id: String, of name: String, isSilent: Bool, at now: Instant) {
        guard let group = classic.table.live[name], case .stable = group.phase else { return }
        guard let member = group.members[id], member.connection == connection else { return }
        member.awaitReconnection(until: now + classic.table.rediscoveryTime(afterSilence: isSilent))
        group.reconnectionWait = ReconnectionWait(since: now, state.limits)
    }

    package func disconnected(
        _ connection: ConnectionID, member: String, of name: String, closedAt: Instant, isGone: Bool, _ decision: inout GroupDecision
    ) {
        if let group = streams.table.live[name] {
            return streams.table.disconnected(connection, member: member, in: group, closedAt: closedAt, isGone: isGone)
        }
        if let group = share.table.live[name] {
            return share.table.disconnected(connection, member: member, in: group, closedAt: closedAt, isGone: isGone)
        }
        guard let group = consumer.table.live[name] else {
            return classic.liveness.disconnected(connection, member: member, of: name, closedAt: closedAt, isGone: isGone, &decision)
        }
        guard let member = group.members[member], member.connection?.id == connection else { return }
        member.noteAbsence(since: closedAt, isGone: isGone, state.limits)
        consumer.table.armExpiry(of: member, in: group)
    }
}
