public import Coordination
import Environment
public import KafkaMessages
import KafkaProtocol

extension ClassicProtocol {
    /// Heartbeat, all versions. While nothing happens in a stable group the answer may be held open, so that the member hears of a rebalance at
    /// once; its session counts from the request's arrival.
    ///
    /// - Parameter holdFor: how long the answer may be held open; nil: answer at once. It is never held longer than three tenths of the
    ///   session timeout and nineteen twentieths of the time between the member's heartbeats.
    public func heartbeat(
        _ request: HeartbeatRequest, from client: GroupClient, holdFor: Duration?, reply: @escaping Reply<HeartbeatResponse>,
        _ decision: inout GroupDecision
    ) {
        if request.groupId.isEmpty {
            decision.answer(reply, HeartbeatResponse(.invalidGroupId))
            return
        }
        guard let group = table.live[request.groupId] else {
            decision.answer(reply, HeartbeatResponse(table.refusal(forAbsent: request.groupId)))
            return
        }
        if let error = table.memberRefusal(request.memberId, instance: request.groupInstanceId, in: group) {
            decision.answer(reply, HeartbeatResponse(error))
            return
        }
        guard request.generationId == group.generation || state.mutant == .skipGenerationFence, let member = group.members[request.memberId]
        else {
            decision.answer(reply, HeartbeatResponse(.illegalGeneration))
            return
        }
        member.touch(from: client, for: .working, at: decision.now)
        member.answerHeartbeat(.none, &decision)
        member.noteHeartbeat(of: group.generation, at: decision.now)
        switch group.phase {
        case .empty, .preparing: decision.answerHeartbeat(reply, .rebalanceInProgress)
        case .completing: decision.answerHeartbeat(reply, .none)
        case .stable:
            guard let hold = hold(for: member, atMost: holdFor) else {
                decision.answerHeartbeat(reply, .none)
                return
            }
            let until = decision.now + hold
            member.heartbeat = ParkedHeartbeat(reply: reply, until: until)
            table.deadlines.armHold(of: member, until: until, in: group)
        }
    }

    /// Another request arrived on the connection: its heartbeat held open for this member is answered now.
    public func releaseHeartbeat(of member: String, in group: String, _ decision: inout GroupDecision) {
        guard let member = table.live[group]?.members[member] else { return }
        member.answerHeartbeat(.none, &decision)
    }

    private func hold(for member: LiveMember, atMost holdFor: Duration?) -> Duration? {
        guard let holdFor else { return nil }
        let interval = member.heartbeatInterval ?? state.limits.heartbeatIntervalAssumed
        // Nearly all of the interval: in what is left of it the member hears of no rebalance.
        let hold = min(holdFor, state.limits.heartbeatHoldMax, member.sessionTimeout / 10 * 3, interval / 20 * 19)
        // Shorter than this it is not worth a timer.
        return hold >= .milliseconds(20) ? hold : nil
    }
}
