import Coordination
import Environment
import KafkaProtocol

extension ConsumerGroups {
    /// A new leader's view of the image: all members live, each with a full session; a running rebalance's timeout begins anew. Stable groups stay
    /// stable. If the former leader fell silent, members have as long as their clients may need to turn away from it.
    func adoptMembers(at now: Instant) {
        live = [:]
        deadlines.removeAll()
        // The order shows in deadlines that are equal.
        let sessionMin = hasSilentPeer?() ?? false ? limits.unheardMin : .zero
        for (name, group) in image.groups.inOrder where !group.members.isEmpty {
            adopt(group, name, sessionMin: group.phase == .stable ? sessionMin : .zero, at: now)
        }
    }

    private func adopt(_ group: GroupImage, _ name: String, sessionMin: Duration, at now: Instant) {
        let adopted = LiveGroup(name)
        adopted.generation = group.generation
        adopted.protocolType = group.protocolType
        adopted.protocolName = group.protocolName
        adopted.leader = group.leader
        for info in group.members.values.sorted(by: { $0.id < $1.id }) {
            var bare = info
            bare.assignment = []
            let member = LiveMember(bare, imageID: info.id, order: adopted.makeOrder(), idIsUnknownToClient: false, at: now)
            member.sessionDeadline = now + max(member.sessionTimeout, sessionMin)
            adopted.add(member)
            if mutant != .sessionNotRebuilt { deadlines.armSession(of: member, in: adopted) }
        }
        let deadline = now + adopted.rebalanceTimeout
        switch group.phase {
        case .empty: break
        case .preparing:
            // The time of day is known when a decision is made; the next one that notes anything fills it in.
            var draft = RebalanceDraft(begunAt: nil, begun: now)
            draft.note(RebalanceCause(.coordinatorMoved))
            adopted.phase = .preparing(LivePhase.Preparing(deadline: deadline, gathering: nil, draft: draft))
        case .completing:
            for member in adopted.inOrder { adopted.setAwaitsSync(true, of: member) }
            adopted.phase = .completing(LivePhase.Syncing(since: now, deadline: deadline))
        case .stable:
            // Who has fetched the assignment is not known: sessions tell who lives.
            adopted.phase = .stable(LivePhase.Syncing(since: now, deadline: deadline))
        }
        live[name] = adopted
        memory.watch(adopted)
        deadlines.armPhase(of: adopted)
    }

    /// Every parked request gets the error; all that was not logged is forgotten.
    func failParked(_ error: CoordinatorError) {
        for group in live.inOrder.map(\.value) {
            group.isGone = true
            for member in group.inOrder {
                member.isGone = true
                group.takeJoin(of: member)?.reply(.failure(error))
                member.takeSync()?.reply(.failure(error))
                member.takeHeartbeat()?.reply(.failure(error))
            }
        }
        live = [:]
        deadlines.removeAll()
    }
}
