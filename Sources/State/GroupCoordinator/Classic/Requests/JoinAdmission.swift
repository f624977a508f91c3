import Environment
import KafkaMessages
import KafkaProtocol

/// Decides whether a JoinGroup is valid, and whether its group has room for the member.
final class JoinAdmission {
    private let state: GroupShardState
    private let table: ClassicGroupTable

    init(state: GroupShardState, table: ClassicGroupTable) {
        self.state = state
        self.table = table
    }

    /// The checks of a JoinGroup that do not depend on the group's members; nil if it passes.
    func refusal(of request: JoinGroupRequest) -> ErrorCode? {
        if request.groupId.isEmpty { return .invalidGroupId }
        if !state.settings.sessionTimeoutMilliseconds.contains(request.sessionTimeoutMs) { return .invalidSessionTimeout }
        let bytes = request.protocols.reduce(0) { $0 + $1.name.utf8.count + $1.metadata.readableBytes }
        if bytes > state.limits.memberMetadataBytesMax { return .invalidRequest }
        switch state.membership(of: request.groupId) {
        case .classic, .consumer: return nil
        case .streams(let streams): return streams.members.isEmpty ? nil : .inconsistentGroupProtocol
        case .share: return .inconsistentGroupProtocol
        case nil: if table.live[request.groupId] != nil { return nil }
        }
        // A request with an unknown member id must not create a group.
        if !request.memberId.isEmpty { return .unknownMemberId }
        return max(state.image.groups.count, table.live.count) < state.limits.groupsMax ? nil : .coordinatorNotAvailable
    }

    /// Checks that the group has room for the member and shares a protocol with it; nil if so.
    func refusal(of join: JoinAttempt, by group: LiveGroup) -> ErrorCode? {
        let member = group.members[join.memberID]
        let isReplacement = join.memberID.isEmpty && join.request.groupInstanceId.flatMap { group.instances[$0] } != nil
        if member == nil, !isReplacement {
            let room = min(Int(state.settings.membersMax), state.limits.parkedMax)
            if group.members.count >= room { return .groupMaxSizeReached }
        } else if case .preparing = group.phase, member?.join == nil, group.joined >= Int(state.settings.membersMax) {
            // `group.max.size` was lowered, so the last members to rejoin are rejected.
            return .groupMaxSizeReached
        }
        let former = member?.info.protocols.reduce(0) { $0 + $1.metadata.count } ?? 0
        if group.metadataBytes - former + join.metadataBytes > state.limits.groupMetadataBytesMax { return .groupMaxSizeReached }
        guard group.supports(type: join.request.protocolType, join.protocols) else { return .inconsistentGroupProtocol }
        return state.memory.admits(growth(of: group, by: join), for: group.name, by: join.client) ? nil : .groupMaxSizeReached
    }

    /// The memory that the join adds to the group. A known member that changes nothing adds none.
    private func growth(of group: LiveGroup, by join: JoinAttempt) -> Int {
        if let member = group.members[join.memberID] {
            return MemberImage.footprint(names: 0, join.protocols) - MemberImage.footprint(names: 0, member.info.protocols)
        }
        let clientID = join.client.clientID
        let instance = join.request.groupInstanceId
        // A member id is one of these names, a dash and a UUID.
        let names = (instance ?? clientID).utf8.count + 37 + clientID.utf8.count + (instance?.utf8.count ?? 0)
        let replaced = instance.flatMap { group.instances[$0] }.flatMap { group.members[$0]?.info.footprint }
        let type = group.members.isEmpty ? join.request.protocolType.utf8.count : 0
        return MemberImage.footprint(names: names, join.protocols) + type - (replaced ?? 0)
    }
}
