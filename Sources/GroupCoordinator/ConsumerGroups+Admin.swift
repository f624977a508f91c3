public import Coordination
import Environment
public import KafkaMessages
import KafkaProtocol

extension ConsumerGroups {
    /// This shard's part of ListGroups, by name, filtered by states and types (empty: all; compared as Kafka does, without regard to case).
    public func list(
        states: [String], types: [String], reply: @escaping Reply<[ListGroupsResponse.ListedGroup]>,
        _ decision: inout Decision<GroupRecord>
    ) {
        let (states, types) = (Set(states.map { $0.lowercased() }), Set(types.map { $0.lowercased() }))
        guard types.isEmpty || types.contains("classic") else {
            decision.answer(reply, [])
            return
        }
        var groups: [ListGroupsResponse.ListedGroup] = []
        func add(_ name: String, state: String, type: String?) {
            guard states.isEmpty || states.contains(state.lowercased()) else { return }
            var entry = ListGroupsResponse.ListedGroup()
            entry.groupId = name
            entry.protocolType = type ?? ""
            entry.groupState = state
            entry.groupType = "classic"
            groups.append(entry)
        }
        for (name, group) in image.groups {
            let alive = live[name]
            let type = alive.map { $0.members.isEmpty } ?? true ? group.protocolType : alive?.protocolType
            add(name, state: alive?.phase.name ?? LivePhase.empty.name, type: type)
        }
        for (name, group) in live where image.groups[name] == nil {
            add(name, state: group.phase.name, type: group.members.isEmpty ? nil : group.protocolType)
        }
        groups.sort { Name($0.groupId) < Name($1.groupId) }
        decision.answer(reply, groups)
    }
}
