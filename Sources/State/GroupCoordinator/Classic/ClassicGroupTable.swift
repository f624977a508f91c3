import Coordination
import Environment
import KafkaProtocol

/// The leader-only state of one shard's classic groups, with their deadlines.
final class ClassicGroupTable {
    /// The groups that have members, joins in progress or pending member ids. The image describes all other groups.
    private(set) var live = NameTable<LiveGroup>()
    var deadlines = Deadlines()
    let state: GroupShardState

    init(state: GroupShardState) { self.state = state }

    /// The group's last logged generation, which may not be committed yet. Nil if the pending image has no classic group of that name.
    func logged(_ name: String) -> ClassicMembership? {
        switch state.membership(of: name) {
        case .classic(let membership): membership
        case .consumer, .share, .streams, nil: nil
        }
    }

    /// Adds the group if it is not in the table yet.
    func keep(_ group: LiveGroup) {
        guard live[group.name] == nil else { return }
        group.generation = logged(group.name)?.generation ?? 0
        insert(group)
    }

    /// Adds the group, or replaces the one with its name, and counts its memory from now on.
    func insert(_ group: LiveGroup) {
        live[group.name] = group
        state.memory.watch(group)
    }

    /// Drops all groups and their deadlines. The caller must respond to their parked requests first.
    func removeAll() {
        live = [:]
        deadlines.removeAll()
    }

    /// Removes the group if it has neither members nor pending member ids.
    func forgetIfIdle(_ group: LiveGroup) {
        guard group.isIdle else { return }
        group.isGone = true
        deadlines.forget(group.armedAt)
        live[group.name] = nil
    }

    /// Withdraws the member ids that were handed out and not used yet.
    func forgetPendingMembers(of group: LiveGroup) {
        for id in group.pending.names {
            group.removePending(id)
            deadlines.forgetPending()
        }
        forgetIfIdle(group)
    }

    /// The error for a member's request to a group that is not in this table.
    func refusal(forAbsent name: String) -> ErrorCode {
        // The cases are listed so that the compiler asks for a decision when a group protocol is added.
        switch state.membership(of: name) {
        case .classic, .consumer, .share, .streams, nil: .unknownMemberId
        }
    }

    /// Checks that the member id and the instance id name a member.
    /// - Returns: UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID if they do not.
    func memberRefusal(_ id: String, instance: String?, in group: LiveGroup) -> ErrorCode? {
        if let instance {
            guard let owner = group.instances[instance] else { return .unknownMemberId }
            return owner.hasSameBytes(as: id)
                ? (group.members[owner] == nil ? .unknownMemberId : nil) : .fencedInstanceId
        }
        return group.members[id] == nil ? .unknownMemberId : nil
    }

    /// Records a request from the member, which restarts its session.
    func touch(_ member: LiveMember, in group: LiveGroup, from client: GroupClient, for purpose: LiveMember.Purpose, at now: Instant) {
        // A former coordinator forwards the requests of libraries that would rejoin if they lost it (see ``MemberContact``). Such a
        // member has not had to reconnect, so it says nothing about how long the others need.
        let isRelayed = client.isForwarded && !client.traits.contains(.toleratesHeldHeartbeats)
        if member.connection == nil, !isRelayed { noteReconnection(of: client, to: group, at: now) }
        member.touch(from: client, for: purpose, at: now)
    }
}
