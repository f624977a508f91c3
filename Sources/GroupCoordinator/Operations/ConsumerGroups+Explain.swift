public import Coordination
import Environment

extension ConsumerGroups {
    /// What `martlet groups explain` looks at; nil: no such group. The phase is as clients see it; a rebalance under way stands last in the history,
    /// with the number that its generation will have.
    public func explain(_ group: String, reply: @escaping Reply<GroupImage?>, _ decision: inout Decision<GroupRecord>) {
        var explained = image.groups[group]
        if let alive = live[group], case .preparing(let preparing) = alive.phase {
            var now = explained ?? GroupImage()
            now.phase = .preparing
            now.protocolType = alive.protocolType
            let next = now.generation == .max ? 1 : now.generation + 1
            now.history.append(preparing.draft.fact(generation: next, members: alive.members.count, at: decision))
            explained = now
        } else if live[group] != nil, explained == nil {
            explained = GroupImage()
        }
        decision.answer(reply, explained)
    }
}
