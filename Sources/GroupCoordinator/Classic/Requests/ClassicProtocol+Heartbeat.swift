public import Coordination
import Environment
public import KafkaMessages
import KafkaProtocol

extension ConsumerGroups {
    /// Heartbeat, all versions. While nothing happens in a stable group the answer may be held open, so that the member hears of a rebalance at
    /// once; its session counts from the request's arrival.
    ///
    /// - Parameter holdFor: how long the answer may be held open; nil: answer at once. It is never held longer than three tenths of the
    ///   session timeout and nineteen twentieths of the time between the member's heartbeats.
    public func heartbeat(
        _ request: HeartbeatRequest, from client: GroupClient, holdFor: Duration?, reply: @escaping Reply<HeartbeatResponse>,
        _ decision: inout Decision<GroupRecord>
    ) {
        if request.groupId.isEmpty {
            decision.answer(reply, HeartbeatResponse(.invalidGroupId))
            return
        }
        guard let group = live[request.groupId] else {
            decision.answer(reply, HeartbeatResponse(.unknownMemberId))
            return
        }
        if let error = memberRefusal(request.memberId, instance: request.groupInstanceId, in: group) {
            decision.answer(reply, HeartbeatResponse(error))
            return
        }
        guard request.generationId == group.generation || mutant == .skipGenerationFence, let member = group.members[request.memberId]
        else {
            decision.answer(reply, HeartbeatResponse(.illegalGeneration))
            return
        }
        member.touch(from: client, for: .working, at: decision.now)
        answerHeartbeat(of: member, .none, &decision)
        member.noteHeartbeat(of: group.generation, at: decision.now)
        switch group.phase {
        case .empty, .preparing: answerHeartbeat(reply, .rebalanceInProgress, &decision)
        case .completing: answerHeartbeat(reply, .none, &decision)
        case .stable:
            guard let hold = hold(for: member, atMost: holdFor) else {
                answerHeartbeat(reply, .none, &decision)
                return
            }
            let until = decision.now + hold
            member.heartbeat = ParkedHeartbeat(reply: reply, until: until)
            deadlines.armHold(of: member, until: until, in: group)
        }
    }

    /// Another request arrived on the connection: its heartbeat held open for this member is answered now.
    public func releaseHeartbeat(of member: String, in group: String, _ decision: inout Decision<GroupRecord>) {
        guard let member = live[group]?.members[member] else { return }
        answerHeartbeat(of: member, .none, &decision)
    }

    func answerHeartbeat(of member: LiveMember, _ error: ErrorCode, _ decision: inout Decision<GroupRecord>) {
        if let heartbeat = member.takeHeartbeat() { answerHeartbeat(heartbeat.reply, error, &decision) }
    }

    /// A successful heartbeat changes nothing for the member, so one from a deposed coordinator is no worse than one that the network delayed.
    /// Confirming it would keep the Raft groups of idle consumer groups awake. REBALANCE_IN_PROGRESS only causes a JoinGroup, which is confirmed
    /// or logged, and confirming it would add a round trip to every rebalance.
    private func answerHeartbeat(_ reply: @escaping Reply<HeartbeatResponse>, _ error: ErrorCode, _ decision: inout Decision<GroupRecord>) {
        let response = HeartbeatResponse(error)
        let isHarmless = error.isNone || error == .rebalanceInProgress
        if isHarmless { decision.answerUnconfirmed(reply, response) } else { decision.answer(reply, response) }
    }

    private func hold(for member: LiveMember, atMost holdFor: Duration?) -> Duration? {
        guard let holdFor else { return nil }
        let interval = member.heartbeatInterval ?? limits.heartbeatIntervalAssumed
        // Nearly all of the interval: in what is left of it the member hears of no rebalance.
        let hold = min(holdFor, limits.heartbeatHoldMax, member.sessionTimeout / 10 * 3, interval / 20 * 19)
        // Shorter than this it is not worth a timer.
        return hold >= .milliseconds(20) ? hold : nil
    }
}
