import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

extension ConsumerGroups {
    func deadlinesPassed(_ decision: inout Decision<GroupRecord>) {
        for _ in 0..<limits.deadlinesPerTurn {
            guard let target = deadlines.due(at: decision.now) else { return }
            switch target {
            case .session(let group, let member): sessionPassed(of: member, in: group, &decision)
            case .hold(let group, let member): holdPassed(of: member, in: group, &decision)
            case .phase(let group): phasePassed(of: group, &decision)
            case .pending(let group, let id): pendingPassed(id, of: group, &decision)
            }
        }
    }

    private func sessionPassed(of member: LiveMember, in group: LiveGroup, _ decision: inout Decision<GroupRecord>) {
        let now = decision.now
        if member.sessionDeadline > now {
            deadlines.armSession(of: member, in: group)
            return
        }
        if let absence = member.absence {
            let cause = RebalanceCause(.disconnected, of: member, milliseconds: (now - absence.since).milliseconds)
            if absence.until > now {
                member.sessionDeadline = absence.until
                deadlines.armSession(of: member, in: group)
                if case .stable = group.phase { beginRebalance(of: group, cause, &decision) }
            } else {
                remove([(member, cause)], from: group, answering: .unknownMemberId, &decision)
            }
            return
        }
        // Who waits for us cannot be expected to speak: its connection is muted by the open request. A new member's client may have given up
        // and come again under another id, though.
        let hasGivenUp = member.imageID == nil && member.join.map { now - $0.since >= limits.newMemberJoinMax } ?? false
        if !hasGivenUp, member.join != nil || member.sync != nil {
            member.sessionDeadline = now + member.sessionTimeout
            deadlines.armSession(of: member, in: group)
            return
        }
        let cause = RebalanceCause(.sessionExpired, of: member, milliseconds: (now - member.lastSeen).milliseconds)
        remove([(member, cause)], from: group, answering: .unknownMemberId, &decision)
    }

    private func holdPassed(of member: LiveMember, in group: LiveGroup, _ decision: inout Decision<GroupRecord>) {
        guard let heartbeat = member.heartbeat else { return }
        if heartbeat.until > decision.now {
            deadlines.armHold(of: member, until: heartbeat.until, in: group)
        } else {
            answerHeartbeat(of: member, .none, &decision)
        }
    }

    private func phasePassed(of group: LiveGroup, _ decision: inout Decision<GroupRecord>) {
        let now = decision.now
        guard let deadline = group.phaseDeadline else { return }
        guard deadline <= now else {
            deadlines.armPhase(of: group)
            return
        }
        switch group.phase {
        case .empty: break
        case .preparing(let preparing):
            if preparing.gathering == nil {
                dropUnjoined(from: group, preparing, &decision)
            } else {
                completeIfReady(group, &decision)
            }
        case .completing, .stable:
            let late = group.inOrder.filter(\.awaitsSync).map { ($0, RebalanceCause(.notSynced, of: $0)) }
            remove(late, from: group, answering: .unknownMemberId, &decision)
        }
    }

    private func pendingPassed(_ id: String, of group: LiveGroup, _ decision: inout Decision<GroupRecord>) {
        guard let pending = group.pending[id] else { return }
        if pending.expiresAt > decision.now {
            deadlines.arm(pending: id, of: group, at: pending.expiresAt)
            stopAwaiting(id, in: group, &decision)
        } else {
            group.removePending(id)
            completeIfReady(group, &decision)
            forgetIfIdle(group)
        }
    }

    /// A join phase goes on without the member id, though it can still be used.
    func stopAwaiting(_ id: String, in group: LiveGroup, _ decision: inout Decision<GroupRecord>) {
        guard group.awaited.remove(id) != nil, case .preparing(var preparing) = group.phase else { return }
        preparing.draft.note(RebalanceCause(.pendingExpired, member: id, clientID: group.pending[id]?.clientID ?? ""))
        group.phase = .preparing(preparing)
        completeIfReady(group, &decision)
    }
}
