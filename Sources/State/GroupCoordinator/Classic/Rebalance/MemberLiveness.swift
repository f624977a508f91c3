import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

/// Removes the members of classic groups that miss a deadline or lose their connection.
package final class MemberLiveness {
    let state: GroupShardState
    let table: ClassicGroupTable
    let rebalancer: Rebalancer

    init(state: GroupShardState, table: ClassicGroupTable, rebalancer: Rebalancer) {
        self.state = state
        self.table = table
        self.rebalancer = rebalancer
    }

    /// Handles the deadlines that are due, up to `GroupLimits.deadlinesPerTurn`.
    func timePassed(_ decision: inout GroupDecision) {
        for _ in 0..<state.limits.deadlinesPerTurn {
            guard let target = table.deadlines.due(at: decision.now) else { return }
            switch target {
            case .session(let group, let member): sessionPassed(of: member, in: group, &decision)
            case .hold(let group, let member): holdPassed(of: member, in: group, &decision)
            case .phase(let group): phasePassed(of: group, &decision)
            case .pending(let group, let id): pendingPassed(id, of: group, &decision)
            }
        }
    }

    private func sessionPassed(of member: LiveMember, in group: LiveGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        if member.sessionDeadline > now {
            table.deadlines.watchSession(of: member, in: group, at: now)
            return
        }
        if member.absence != nil {
            if absencePassed(of: member, in: group, &decision) { return }
            member.absence = nil
            member.sessionDeadline = member.lastSeen + member.sessionTimeout
            return sessionPassed(of: member, in: group, &decision)
        }
        // A member with a parked request cannot send heartbeats, because that request blocks its connection. A new member still expires
        // eventually: its client may have given up and rejoined under another id.
        let hasGivenUp = member.imageID == nil && member.join.map { now - $0.since >= state.limits.newMemberJoinMax } ?? false
        if !hasGivenUp, member.join != nil || member.sync != nil {
            member.sessionDeadline = now + member.sessionTimeout
            table.deadlines.armSession(of: member, in: group)
            return
        }
        let reason = member.contact.hasFoundCoordinator ? nil : "none had arrived since the coordinator's failover"
        let cause = RebalanceCause(.sessionExpired, of: member, reason: reason, milliseconds: (now - member.lastSeen).milliseconds)
        rebalancer.remove([(member, cause)], from: group, answering: .unknownMemberId, &decision)
    }

    private func holdPassed(of member: LiveMember, in group: LiveGroup, _ decision: inout GroupDecision) {
        guard let heartbeat = member.heartbeat else { return }
        if heartbeat.until > decision.now {
            table.deadlines.armHold(of: member, until: heartbeat.until, in: group)
        } else {
            member.respondToHeartbeat(.none, &decision)
        }
    }

    private func phasePassed(of group: LiveGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        guard let deadline = group.phaseDeadline else { return }
        guard deadline <= now else {
            table.deadlines.armPhase(of: group)
            return
        }
        switch group.phase {
        case .empty: break
        case .preparing(let preparing):
            if preparing.initialDelay == nil {
                rebalancer.dropUnjoined(from: group, preparing, &decision)
            } else {
                rebalancer.formGenerationIfReady(group, &decision)
            }
        case .completing, .stable:
            let late = group.inOrder.filter(\.awaitsSync).map { ($0, RebalanceCause(.notSynced, of: $0)) }
            rebalancer.remove(late, from: group, answering: .unknownMemberId, &decision)
        }
    }

    private func pendingPassed(_ id: String, of group: LiveGroup, _ decision: inout GroupDecision) {
        guard let pending = group.pending[id] else { return }
        if pending.expiresAt > decision.now {
            table.deadlines.arm(pending: id, of: group, at: pending.expiresAt)
            stopAwaiting(id, in: group, &decision)
        } else {
            group.removePending(id)
            rebalancer.formGenerationIfReady(group, &decision)
            table.forgetIfIdle(group)
        }
    }

    /// Lets the join phase continue without this pending member id. The id remains valid.
    func stopAwaiting(_ id: String, in group: LiveGroup, _ decision: inout GroupDecision) {
        guard group.awaited.remove(id) != nil, case .preparing(var preparing) = group.phase else { return }
        preparing.draft.note(RebalanceCause(.pendingExpired, member: id, clientID: group.pending[id]?.clientID ?? ""))
        group.phase = .preparing(preparing)
        rebalancer.formGenerationIfReady(group, &decision)
    }
}
