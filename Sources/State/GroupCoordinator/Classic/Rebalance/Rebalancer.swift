import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

/// Moves a classic group through a rebalance: starts it, waits until the members have rejoined, and logs the new generation.
final class Rebalancer {
    let state: GroupShardState
    let table: ClassicGroupTable

    init(state: GroupShardState, table: ClassicGroupTable) {
        self.state = state
        self.table = table
    }

    /// How long a group that was empty waits for a further member.
    var joinQuiet: Duration { max(state.limits.joinQuiet, state.settings.initialRebalanceDelay) }

    /// Makes the members rejoin. Parked SyncGroup requests and held heartbeats get REBALANCE_IN_PROGRESS. If a JoinGroup is the cause, the
    /// caller has already parked it.
    func beginRebalance(of group: LiveGroup, _ cause: RebalanceCause, _ decision: inout GroupDecision) {
        let now = decision.now
        var gathering: LivePhase.Gathering?
        switch group.phase {
        case .empty:
            let waitMax = state.settings.initialRebalanceDelay > .zero ? group.rebalanceTimeout : state.limits.joinWaitMax
            gathering = LivePhase.Gathering(quietUntil: now + joinQuiet, until: now + waitMax)
        case .preparing: violated("a rebalance must not start while one is being prepared")
        case .completing: group.formerAssignments = [:]
        case .stable: break
        }
        for member in group.inOrder {
            group.setAwaitsSync(false, of: member)
            if let sync = member.takeSync() { decision.respond(sync.reply, .failed(.rebalanceInProgress)) }
            member.respondToHeartbeat(.rebalanceInProgress, &decision)
            endPatience(with: member, in: group, at: now)
        }
        var draft = RebalanceDraft(begunAt: decision.wallTime, begun: now)
        draft.note(cause)
        let deadline = now + group.rebalanceTimeout
        group.phase = .preparing(LivePhase.Preparing(deadline: deadline, gathering: gathering, draft: draft))
        table.deadlines.armPhase(of: group)
    }

    /// Forms the generation if there are no more members to wait for.
    func completeIfReady(_ group: LiveGroup, _ decision: inout GroupDecision) {
        guard case .preparing(let preparing) = group.phase, group.joined > 0 else { return }
        if let gathering = preparing.gathering {
            let isQuiet = group.awaited.isEmpty && gathering.quietUntil <= decision.now
            guard isQuiet || gathering.until <= decision.now else {
                table.deadlines.armPhase(of: group)
                return
            }
        } else if !group.hasAllJoined {
            return
        }
        complete(group, preparing.draft, &decision)
    }

    /// Handles the rebalance timeout by removing the dynamic members that have not rejoined. Static members stay until their session
    /// expires (KIP-345), but the rebalance does not wait for them.
    func dropUnjoined(from group: LiveGroup, _ preparing: LivePhase.Preparing, _ decision: inout GroupDecision) {
        var preparing = preparing
        let waited = (decision.now - preparing.draft.begun).milliseconds
        let dropped = group.inOrder.filter { $0.join == nil && !$0.isStatic }
        for member in dropped {
            preparing.draft.note(RebalanceCause(.notRejoined, of: member, milliseconds: waited))
            discard(member, from: group, answering: .unknownMemberId, &decision)
        }
        group.awaited = []
        if group.joined > 0 {
            complete(group, preparing.draft, &decision)
            return
        }
        if group.members.isEmpty {
            becomeEmpty(group, preparing.draft, &decision)
        } else {
            logRemoval(of: dropped, from: group, &decision)
            // Only static members remain, and none has rejoined. Keep waiting until one does or their sessions expire.
            preparing.deadline = decision.now + group.rebalanceTimeout
            group.phase = .preparing(preparing)
            table.deadlines.armPhase(of: group)
        }
    }

    private func complete(_ group: LiveGroup, _ draft: RebalanceDraft, _ decision: inout GroupDecision) {
        let now = decision.now
        let members = group.inOrder
        if let leader = group.leader, group.members[leader]?.join != nil {
            // The group leader has rejoined and remains the leader.
        } else {
            group.leader = members.first { $0.join != nil }?.id
        }
        guard let leader = group.leader else { violated("a generation must have a member that joined") }
        let former = table.logged(group.name)
        let generation = Self.next(former?.generation ?? 0)
        let protocolName = group.chooseProtocol()
        group.formerAssignments = [:]
        for member in members {
            guard let imageID = member.imageID, let bytes = former?.members[imageID]?.assignment, !bytes.isEmpty else { continue }
            group.formerAssignments[member.id] = bytes
        }
        state.log(
            .generation(
                GroupRecord.Generation(
                    number: generation, protocolType: group.protocolType ?? "", protocolName: protocolName, leader: leader,
                    members: members.map(\.info), fact: draft.fact(generation: generation, members: members.count, at: decision))),
            of: group.name, in: &decision)
        group.generation = generation
        group.protocolName = protocolName
        for member in members {
            member.imageID = member.id
            group.setAwaitsSync(true, of: member)
            guard let join = group.takeJoin(of: member) else { continue }
            member.idIsUnknownToClient = false
            if member.absence == nil {
                member.heard(at: now)
                table.deadlines.armSession(of: member, in: group)
            }
            decision.respond(join.reply, group.joinResponse(to: member))
        }
        group.phase = .completing(LivePhase.Syncing(since: now, deadline: now + group.rebalanceTimeout))
        table.deadlines.armPhase(of: group)
    }

    /// Generations wrap to 1 after 2^31 - 1.
    static func next(_ generation: Int32) -> Int32 { generation == .max ? 1 : generation + 1 }
}
