import Environment
import KafkaMessages
import KafkaProtocol

extension ConsumerGroups {
    /// What is wrong with a JoinGroup whatever the group does.
    func refusal(of request: JoinGroupRequest) -> ErrorCode? {
        if request.groupId.isEmpty { return .invalidGroupId }
        if !settings.sessionTimeoutMilliseconds.contains(request.sessionTimeoutMs) { return .invalidSessionTimeout }
        let bytes = request.protocols.reduce(0) { $0 + $1.name.utf8.count + $1.metadata.readableBytes }
        if bytes > limits.memberMetadataBytesMax { return .invalidRequest }
        guard live[request.groupId] == nil, image.groups[request.groupId] == nil else { return nil }
        // An id that we did not give makes no group.
        if !request.memberId.isEmpty { return .unknownMemberId }
        return max(image.groups.count, live.count) < limits.groupsMax ? nil : .coordinatorNotAvailable
    }

    /// Whether the group takes this member: there is room, and a protocol in common.
    func refusal(of join: JoinAttempt, by group: LiveGroup) -> ErrorCode? {
        let member = group.members[join.memberID]
        let isReplacement = join.memberID.isEmpty && join.request.groupInstanceId.flatMap { group.instances[$0] } != nil
        if member == nil, !isReplacement {
            let room = min(Int(settings.membersMax), limits.parkedMax)
            if group.members.count >= room { return .groupMaxSizeReached }
        } else if case .preparing = group.phase, member?.join == nil, group.joined >= Int(settings.membersMax) {
            // The limit was lowered: the last to rejoin have no place.
            return .groupMaxSizeReached
        }
        let former = member?.info.protocols.reduce(0) { $0 + $1.metadata.count } ?? 0
        if group.metadataBytes - former + join.metadataBytes > limits.groupMetadataBytesMax { return .groupMaxSizeReached }
        guard group.supports(type: join.request.protocolType, join.protocols) else { return .inconsistentGroupProtocol }
        return memory.admits(growth(of: group, by: join), for: group.name, by: join.client) ? nil : .groupMaxSizeReached
    }

    /// The memory that the join adds to the group. A known member that changes nothing adds none.
    private func growth(of group: LiveGroup, by join: JoinAttempt) -> Int {
        if let member = group.members[join.memberID] {
            return MemberImage.footprint(names: 0, join.protocols) - MemberImage.footprint(names: 0, member.info.protocols)
        }
        let (clientID, instance) = (join.client.clientID, join.request.groupInstanceId)
        // A member id is one of these names, a dash and a UUID.
        let names = (instance ?? clientID).utf8.count + 37 + clientID.utf8.count + (instance?.utf8.count ?? 0)
        let replaced = instance.flatMap { group.instances[$0] }.flatMap { group.members[$0]?.info.footprint }
        let type = group.members.isEmpty ? join.request.protocolType.utf8.count : 0
        return MemberImage.footprint(names: names, join.protocols) + type - (replaced ?? 0)
    }

    /// Whether the id (and instance) names a member: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, or nil.
    func memberRefusal(_ id: String, instance: String?, in group: LiveGroup) -> ErrorCode? {
        if let instance {
            guard let owner = group.instances[instance] else { return .unknownMemberId }
            return owner.hasSameBytes(as: id) || mutant == .staticNotFenced
                ? (group.members[owner] == nil ? .unknownMemberId : nil) : .fencedInstanceId
        }
        return group.members[id] == nil ? .unknownMemberId : nil
    }
}
