package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

extension ClassicProtocol {
    /// Serves Heartbeat, all versions. In a stable group the response may be held open, so that the member learns of a rebalance at once.
    /// The session counts from the request's arrival.
    ///
    /// - Parameter holdFor: how long the response may be held; nil to respond at once. It is never held longer than 30% of the session
    ///   timeout or 95% of the member's heartbeat interval, and not at all if the member has hung up on one (``HoldTolerance``).
    package func heartbeat(
        _ request: HeartbeatRequest, from client: GroupClient, holdFor: Duration?, reply: @escaping Reply<HeartbeatResponse>,
        _ decision: inout GroupDecision
    ) {
        if request.groupId.isEmpty {
            decision.respond(reply, HeartbeatResponse(.invalidGroupId))
            return
        }
        guard let group = table.live[request.groupId] else {
            decision.respond(reply, HeartbeatResponse(table.refusal(forAbsent: request.groupId)))
            return
        }
        if let error = table.memberRefusal(request.memberId, instance: request.groupInstanceId, in: group) {
            decision.respond(reply, HeartbeatResponse(error))
            return
        }
        guard request.generationId == group.generation, let member = group.members[request.memberId]
        else {
            decision.respond(reply, HeartbeatResponse(.illegalGeneration))
            return
        }
        member.holdTolerance.noteRequest(from: client, replacesHold: member.heartbeat != nil)
        // The only record that a heartbeat can log: the member has hung up on a held heartbeat, so no coordinator may hold another.
        member.holdTolerance.replicate(for: member.id, of: group.name, in: state, &decision)
        table.touch(member, in: group, from: client, for: .working, at: decision.now)
        member.respondToHeartbeat(.none, &decision)
        member.noteHeartbeat(of: group.generation, at: decision.now)
        member.contact.noteRequest(from: client)
        switch group.phase {
        case .empty, .preparing:
            group.latestLoss?.noteRejoin(ofMemberConnectedAt: client.connectedAt)
            decision.respondToHeartbeat(reply, .rebalanceInProgress)
        case .completing: decision.respondToHeartbeat(reply, .none)
        case .stable:
            let hold = Self.hold(atMost: holdFor, interval: member.heartbeatInterval, session: member.sessionTimeout, state.limits)
            guard let hold, member.holdTolerance.allowsHold else {
                decision.respondToHeartbeat(reply, .none)
                return
            }
            let until = decision.now + hold
            member.heartbeat = ParkedHeartbeat(reply: reply, until: until)
            member.holdTolerance.noteHold(on: client.connection)
            table.deadlines.armHold(of: member, until: until, in: group)
        }
    }

    /// Responds to the member's held heartbeat now, because another request has arrived on its connection.
    package func releaseHeartbeat(of member: String, in group: String, _ decision: inout GroupDecision) {
        guard let member = table.live[group]?.members[member] else { return }
        member.respondToHeartbeat(.none, &decision)
    }

    /// - Parameter interval: the time between the member's last heartbeats; nil if it is not known.
    static func hold(atMost holdFor: Duration?, interval: Duration?, session: Duration, _ limits: GroupLimits) -> Duration? {
        guard let holdFor else { return nil }
        let interval = interval ?? limits.heartbeatIntervalAssumed
        // Hold for nearly the entire interval, because the member cannot learn of a rebalance during the remainder.
        let hold = min(holdFor, limits.heartbeatHoldMax, session / 10 * 3, interval / 20 * 19)
        // A shorter hold is not worth a timer.
        return hold >= .milliseconds(20) ? hold : nil
    }
}
