import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Describes classic groups for admin requests, debug pages and metrics. It changes nothing.
final class ClassicReporter {
    let state: GroupShardState
    let table: ClassicGroupTable

    init(state: GroupShardState, table: ClassicGroupTable) {
        self.state = state
        self.table = table
    }

    /// The groups that have members, joins in progress or pending member ids, in no order.
    var livingGroups: [GroupsReport.Living] {
        table.live.unordered.map { GroupsReport.Living(name: $0.name, state: $0.phase.state, members: $0.members.count) }
    }

    /// The groups that are not in the image yet, in no order.
    var unloggedGroups: [String] { table.live.unordered.map(\.name).filter { state.image.groups[$0] == nil } }

    func listEntry(of name: String, _ logged: ClassicMembership?) -> ListGroupsResponse.ListedGroup {
        let live = table.live[name]
        var entry = ListGroupsResponse.ListedGroup()
        entry.groupId = name
        entry.protocolType = (live?.members.isEmpty ?? true ? logged?.protocolType : live?.protocolType) ?? ""
        entry.groupState = (live?.phase ?? .empty).name
        entry.groupType = "classic"
        return entry
    }

    /// The description with the group's rebalance history. A rebalance in progress comes last, has no generation, and lists the members
    /// that have not rejoined.
    func describeExplained(_ name: String, version: Int16, at decision: GroupDecision) -> DescribeGroupsResponse.DescribedGroup {
        var description = describe(name, version: version)
        guard let explained = explain(name, at: decision) else { return description }
        var awaited: [String]?
        if let group = table.live[name], case .preparing = group.phase { awaited = group.inOrder.filter { $0.join == nil }.map(\.id) }
        description.explain(by: explained, awaited: awaited)
        return description
    }

    /// The logged membership, with a rebalance in progress appended to its history; nil if the group is unknown.
    func explain(_ name: String, at decision: GroupDecision) -> ClassicMembership? {
        guard let group = table.live[name] else { return table.logged(name) }
        var explained = table.logged(name) ?? ClassicMembership()
        if case .preparing(let preparing) = group.phase {
            explained.phase = .preparing
            explained.protocolType = group.protocolType
            let next = Rebalancer.next(explained.generation)
            explained.history.append(preparing.draft.fact(generation: next, members: group.members.count, at: decision))
        }
        return explained
    }

    func describe(_ name: String, version: Int16) -> DescribeGroupsResponse.DescribedGroup {
        var description = DescribeGroupsResponse.DescribedGroup()
        description.groupId = name
        if let group = table.live[name] {
            describe(group, in: &description)
        } else if let logged = table.logged(name) {
            description.groupState = LivePhase.empty.name
            description.protocolType = logged.protocolType ?? ""
        } else {
            return .dead(name, version: version, "not found")
        }
        return description
    }

    private func describe(_ group: LiveGroup, in description: inout DescribeGroupsResponse.DescribedGroup) {
        let former = table.logged(group.name)
        description.groupState = group.phase.name
        description.protocolType = (group.members.isEmpty ? former?.protocolType : group.protocolType) ?? ""
        // The protocol is only reported for a stable group.
        let stable: String? = if case .stable = group.phase { group.protocolName } else { nil }
        description.protocolData = stable ?? ""
        description.members = group.inOrder.map { member in
            var entry = DescribeGroupsResponse.DescribedGroupMember()
            entry.memberId = member.id
            entry.groupInstanceId = member.info.instanceID
            entry.clientId = member.info.clientID
            entry.clientHost = member.info.clientHost
            if let stable { entry.memberMetadata = ByteBuffer(bytes: member.metadata(for: stable)) }
            let assigned = member.imageID.flatMap { former?.members[$0]?.assignment } ?? []
            entry.memberAssignment = ByteBuffer(bytes: assigned.isEmpty ? group.formerAssignments[member.id] ?? [] : assigned)
            return entry
        }
    }
}

extension DescribeGroupsResponse.DescribedGroup {
    /// What DescribeGroups returns if there is no such classic group.
    static func dead(_ name: String, version: Int16, _ reason: String) -> Self {
        var description = Self()
        description.groupId = name
        description.groupState = "Dead"
        if version >= 6 {
            description.errorCode = .groupIdNotFound
            description.errorMessage = "Group \(name) \(reason)."
        }
        return description
    }
}
