import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

extension Rebalancer {
    /// Removes members that left, expired or were evicted. Their parked requests fail with `error`, and the rest of the group rebalances.
    func remove(
        _ leavers: [(member: LiveMember, cause: RebalanceCause)], from group: LiveGroup, answering error: ErrorCode,
        _ decision: inout GroupDecision
    ) {
        guard let first = leavers.first else { return }
        for (member, _) in leavers { discard(member, from: group, answering: error, &decision) }
        if group.members.isEmpty {
            var draft = RebalanceDraft(begunAt: decision.wallTime, begun: decision.now)
            if case .preparing(let preparing) = group.phase { draft = preparing.draft }
            for (_, cause) in leavers { draft.note(cause) }
            becomeEmpty(group, draft, &decision)
            return
        }
        switch group.phase {
        case .empty: violated("an empty group must have no members to remove")
        case .preparing(var preparing):
            for (_, cause) in leavers { preparing.draft.note(cause) }
            group.phase = .preparing(preparing)
            completeIfReady(group, &decision)
            // If a generation was formed, its record lists the members, so the removal needs no record of its own.
            if case .preparing = group.phase { logRemoval(of: leavers.map(\.member), from: group, &decision) }
        case .completing, .stable:
            logRemoval(of: leavers.map(\.member), from: group, &decision)
            beginRebalance(of: group, first.cause, &decision)
            for (_, cause) in leavers.dropFirst() { note(cause, in: group) }
        }
    }

    /// Removes the member from the live group and fails its parked requests. Logs nothing.
    func discard(_ member: LiveMember, from group: LiveGroup, answering error: ErrorCode, _ decision: inout GroupDecision) {
        let join = group.takeJoin(of: member)
        let sync = member.takeSync()
        group.remove(member)
        table.deadlines.forget(member.sessionArmedAt)
        table.deadlines.forget(member.holdArmedAt)
        if let join { decision.respond(join.reply, .failed(error, member: member.id)) }
        if let sync { decision.respond(sync.reply, .failed(error)) }
        member.respondToHeartbeat(error, &decision)
    }

    func logRemoval(of members: [LiveMember], from group: LiveGroup, _ decision: inout GroupDecision) {
        let ids = members.compactMap(\.imageID)
        guard !ids.isEmpty else { return }
        state.log(.membersRemoved(ids, at: decision.wallTime), of: group.name, in: &decision)
        group.generation = table.logged(group.name)?.generation ?? 0
    }

    func note(_ cause: RebalanceCause, in group: LiveGroup) {
        guard case .preparing(var preparing) = group.phase else { return }
        preparing.draft.note(cause)
        group.phase = .preparing(preparing)
    }

    /// Called when the last member is gone. Logs a generation without members, which records the cause.
    func becomeEmpty(_ group: LiveGroup, _ draft: RebalanceDraft, _ decision: inout GroupDecision) {
        if let former = table.logged(group.name), !former.members.isEmpty {
            let number = Self.next(former.generation)
            var fact = draft.fact(generation: number, members: 0, at: decision)
            // Replay derives `emptySince` from this. Make that the current time, even if the wall clock jumped during the rebalance.
            fact.begunAt = WallTime(milliseconds: decision.wallTime.milliseconds.saturatingAdd(-fact.joinMilliseconds))
            let type = group.protocolType ?? ""
            let nobody = GroupRecord.Generation(
                number: number, protocolType: type, protocolName: "", leader: "", members: [], fact: fact)
            state.log(.generation(nobody), of: group.name, in: &decision)
            group.generation = number
        }
        group.phase = .empty
        group.leader = nil
        group.protocolName = nil
        group.formerAssignments = [:]
        table.forgetIfIdle(group)
    }
}
