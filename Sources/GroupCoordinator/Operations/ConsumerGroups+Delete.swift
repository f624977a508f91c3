public import Coordination
import Environment
import KafkaMessages
public import KafkaProtocol

extension ConsumerGroups {
    /// One group of DeleteGroups: only one without members goes, with its offsets. Ids given out and not used are forgotten.
    public func delete(_ group: String, reply: @escaping Reply<ErrorCode>, _ decision: inout Decision<GroupRecord>) {
        let alive = live[group]
        if let alive, !alive.members.isEmpty {
            decision.answer(reply, .nonEmptyGroup)
            return
        }
        let isKnown = alive != nil || image.groups[group] != nil
        if let alive {
            for id in alive.pending.names {
                alive.removePending(id)
                deadlines.forgetPending()
            }
            forgetIfIdle(alive)
        }
        if image.groups[group] != nil { log(.deleted, of: group, in: &decision) }
        decision.answer(reply, isKnown ? .none : group.isEmpty ? .invalidGroupId : .groupIdNotFound)
    }
}
