import Coordination
package import Environment
import KafkaMessages
import KafkaProtocol

extension MemberLiveness {
    /// Notes a close at once, before anything is known about the client.
    func connectionClosed(_ connection: ConnectionID, member id: String, of name: String, at closedAt: Instant, isProxied: Bool) {
        table.live[name]?.members[id]?.holdTolerance.noteClose(of: connection)
        guard let group = table.live[name], let member = group.members[id], member.connection == connection, member.livesOnItsConnection,
            member.loss == nil
        else { return }
        member.loss = ConnectionLoss(of: id, at: closedAt, isProxied: isProxied, latest: &group.latestLoss)
    }

    /// Handles the end of a shortened session.
    /// - Returns: false if the close proves nothing. The member then has its full session again.
    func absencePassed(of member: LiveMember, in group: LiveGroup, _ decision: inout GroupDecision) -> Bool {
        let now = decision.now
        let sessionEnd = member.lastSeen + member.sessionTimeout
        guard let absence = member.absence, let loss = member.loss, !loss.isInconclusive else { return false }
        let cause = RebalanceCause(.disconnected, of: member, milliseconds: (now - absence.since).milliseconds)
        let witnesses = group.inOrder.lazy.compactMap { $0.witness(at: now) }
        if absence.until > now {
            member.sessionDeadline = absence.until
            table.deadlines.armSession(of: member, in: group)
            if case .stable = group.phase, witnesses.contains(where: { $0.connectedAt <= loss.closedAt }) {
                rebalancer.beginRebalance(of: group, cause, &decision)
            }
        } else if loss.provesDeath(given: witnesses, state.limits, at: now) {
            rebalancer.remove([(member, cause)], from: group, answering: .unknownMemberId, &decision)
        } else {
            guard now < sessionEnd else { return false }
            member.sessionDeadline = min(sessionEnd, now + ConnectionLoss.recheckInterval)
            table.deadlines.armSession(of: member, in: group)
        }
        return true
    }

    /// Handles the close of a member's connection, by the client or by something in between.
    ///
    /// A dynamic member that depends on the connection is removed unless it sends a request in time. The deadline is the later of
    /// `GroupLimits.disconnectReturn` after its next heartbeat is due and `GroupLimits.disconnectGrace` after the close. If its heartbeat
    /// interval is not known yet, the session timeout applies. A member whose client never received its id is removed at once, because no
    /// request can ever name it. Any other removal needs the evidence of ``ConnectionLoss``.
    ///
    /// - Parameters:
    ///   - member: if empty, all members and pending ids whose last request used this connection. A first JoinGroup has no member id.
    ///   - closedAt: when the connection was closed.
    ///   - isGone: the client had several connections and has none left, so it is presumed dead. An unknown heartbeat interval is then
    ///     assumed to be the usual one. If other members only learn of a rebalance at their next heartbeat, the rebalance begins now, and
    ///     this member can still rejoin until the deadline above.
    package func disconnected(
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

    /// Called when a client joins as a new member. A disconnected member with the same client id and host is presumed to be that client
    /// before a restart, because a client that only reconnects keeps its member id.
    func supersede(by newcomer: LiveMember, in group: LiveGroup, _ decision: inout GroupDecision) {
        guard group.mayHaveAbsent else { return }
        let absent = group.inOrder.filter { $0.absence != nil }
        group.mayHaveAbsent = !absent.isEmpty
        for former in absent where former.info.isSameClient(as: newcomer.info) {
            former.loss?.isSuperseded = true
            if let absence = former.absence { cutSession(of: former, in: group, absence.since, isGone: true, &decision) }
        }
    }

    private func cutSession(
        of member: LiveMember, in group: LiveGroup, _ closedAt: Instant, isGone: Bool, _ decision: inout GroupDecision
    ) {
        // A static member may be restarting, which its session timeout is meant to cover.
        guard !member.isStatic, member.livesOnItsConnection else { return }
        if member.idIsUnknownToClient, member.join != nil {
            rebalancer.remove([(member, RebalanceCause(.disconnected, of: member))], from: group, answering: .unknownMemberId, &decision)
            return
        }
        member.respondToHeartbeat(.none, &decision)
        guard member.loss?.isInconclusive == false else { return }
        // A client with a request in flight retries it at once.
        let isRequesting = member.join != nil || member.sync != nil
        let assumed = isGone || isRequesting ? state.limits.heartbeatIntervalAssumed : nil
        let due = member.heartbeatDue(lostAt: isGone ? nil : closedAt, assuming: assumed)
        let grace = max(state.limits.disconnectGrace, isGone ? .zero : state.limits.reconnectWait)
        let silentUntil = due.map { max(closedAt + grace, $0 + state.limits.disconnectReturn) }
        let until = min(member.sessionDeadline, silentUntil ?? .distantFuture)
        member.absence = (closedAt, until)
        group.mayHaveAbsent = true
        // If other members only learn of a rebalance at their next heartbeat, start it before this member is known to be dead. Waiting for
        // the grace period first would leave its partitions unconsumed for twice as long.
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
