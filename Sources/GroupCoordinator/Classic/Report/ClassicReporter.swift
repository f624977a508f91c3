public import Coordination
import Environment
public import KafkaMessages
import KafkaProtocol
import NIOCore

extension ConsumerGroups {
    /// One group of DescribeGroups. An unknown group is `Dead`, from v6 on with GROUP_ID_NOT_FOUND.
    public func describe(
        _ group: String, version: Int16, reply: @escaping Reply<DescribeGroupsResponse.DescribedGroup>,
        _ decision: inout Decision<GroupRecord>
    ) {
        var description = DescribeGroupsResponse.DescribedGroup()
        description.groupId = group
        if let group = live[group] {
            describe(group, in: &description)
        } else if let group = image.groups[group] {
            description.groupState = LivePhase.empty.name
            description.protocolType = group.protocolType ?? ""
        } else {
            description.groupState = "Dead"
            if version >= 6 {
                description.errorCode = .groupIdNotFound
                description.errorMessage = "Group \(group) not found."
            }
        }
        decision.answer(reply, description)
    }

    private func describe(_ group: LiveGroup, in description: inout DescribeGroupsResponse.DescribedGroup) {
        let former = image.groups[group.name]
        description.groupState = group.phase.name
        description.protocolType = (group.members.isEmpty ? former?.protocolType : group.protocolType) ?? ""
        // Only a stable generation's protocol means anything.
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
