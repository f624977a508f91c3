public import Coordination
public import Environment
import KafkaMessages
import KafkaProtocol

extension MemberLiveness {
    /// The client closed the connection that it had spoken over for this member, or something between it and us did. A dynamic member that lived on it is
    /// removed when it is silent beyond the time at which it had to speak: `GroupLimits.disconnectReturn` after its next heartbeat is due, and
    /// `GroupLimits.disconnectGrace` after the close, whichever is later. When nobody knows yet how often it sends heartbeats, its session decides. Any request
    /// of the member takes that back. A member whose client was never told its id goes at once: nobody could ever speak for it again.
    ///
    /// - Parameters:
    ///   - member: empty: any member or pending id of the group that spoke last on that connection (a join without a member id names none).
    ///   - closedAt: when that was.
    ///   - isGone: the client has no connection any more, of several: it is taken for dead. Then common heartbeats are assumed where they are not known. And
    ///     where others hear of a rebalance only at their next heartbeat, it begins now: the member still has until the time above to join it.
    public func disconnected(
        _ connection: ConnectionID, member: String, of group: String, closedAt: Instant, isGone: Bool,
        _ decision: inout GroupDecision
    ) {
        guard let group = table.live[group] else { return }
        if !member.isEmpty {
            if let known = group.members[member] {
                if known.connection == connection { cutSession(of: known, in: group, closedAt, isGone: isGone, &decision) }
            } else if group.pending[member]?.connection == connection {
                stopAwaiting(member, in: group, &decision)
            }
            return
        }
        for known in group.inOrder where known.connection == connection && !known.isGone {
            cutSession(of: known, in: group, closedAt, isGone: isGone, &decision)
        }
        for (id, pending) in group.pending.inOrder where pending.connection == connection {
            stopAwaiting(id, in: group, &decision)
        }
    }

    /// A client has joined as a new member. If it lost the connection of another before, that was its former life: who goes on keeps its member id.
    func supersede(by newcomer: LiveMember, in group: LiveGroup, _ decision: inout GroupDecision) {
        guard group.mayHaveAbsent else { return }
        let absent = group.inOrder.filter { $0.absence != nil }
        group.mayHaveAbsent = !absent.isEmpty
        for former in absent where former.info.isSameClient(as: newcomer.info) {
            if let absence = former.absence { cutSession(of: former, in: group, absence.since, isGone: true, &decision) }
        }
    }

    private func cutSession(
        of member: LiveMember, in group: LiveGroup, _ closedAt: Instant, isGone: Bool, _ decision: inout GroupDecision
    ) {
        // A static member may be restarting: that is what its session is for.
        guard !member.isStatic, member.livesOnItsConnection else { return }
        if member.idIsUnknownToClient, member.join != nil {
            rebalancer.remove([(member, RebalanceCause(.disconnected, of: member))], from: group, answering: .unknownMemberId, &decision)
            return
        }
        member.answerHeartbeat(.none, &decision)
        // Who had asked for something asks again at once.
        let isAsking = member.join != nil || member.sync != nil
        let assumed = isGone || isAsking ? state.limits.heartbeatIntervalAssumed : nil
        let due = member.heartbeatDue(lostAt: isGone ? nil : closedAt, assuming: assumed)
        let silentUntil = due.map { max(closedAt + state.limits.disconnectGrace, $0 + state.limits.disconnectReturn) }
        let until = min(member.sessionDeadline, silentUntil ?? .distantFuture)
        member.absence = (closedAt, until)
        group.mayHaveAbsent = true
        // Members that hear of a rebalance at their next heartbeat are called before it is certain that they are needed: with the grace to wait for
        // first, what the lost member had would lie idle for twice as long.
        let othersHearLate = group.inOrder.contains { $0 !== member && !$0.hearsAtOnce }
        member.sessionDeadline = isGone && othersHearLate ? min(until, decision.now) : until
        table.deadlines.armSession(of: member, in: group)
    }
}

extension MemberImage {
    fileprivate func isSameClient(as other: MemberImage) -> Bool {
        clientID.hasSameBytes(as: other.clientID) && clientHost.hasSameBytes(as: other.clientHost)
    }
}
