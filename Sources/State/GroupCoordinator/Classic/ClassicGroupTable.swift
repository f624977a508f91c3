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

    /// The group's last logged generation; nil if the image has no classic group of that name.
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
        // A relayed member never lost its own connection, so it says nothing about how long the others need.
        let isRelayed = client.isForwarded && !client.traits.contains(.toleratesHeldHeartbeats)
        if member.connection == nil, !isRelayed { noteReconnection(of: client, to: group, at: now) }
        member.touch(from: client, for: purpose, at: now)
    }

    // MARK: - Leadership

    /// Rebuilds the table from the image when this node becomes the leader. Every member gets a full session, a stable group stays stable,
    /// and the timeout of a rebalance in progress restarts.
    func adoptMembers(_ adoption: Adoption) {
        let now = adoption.now
        removeAll()
        let sessionMin = rediscoveryTime(afterSilence: adoption.isAfterSilence)
        for name in adoption.groups(where: \.hasMembers) {
            guard let logged = logged(name.text) else { continue }
            adopt(logged, name.text, sessionMin: logged.phase == .stable ? sessionMin : .zero, at: now)
        }
    }

    /// How long a stable group waits for members that have lost their coordinator, whatever their session timeouts (``ReconnectionWait``).
    func rediscoveryTime(afterSilence: Bool) -> Duration {
        afterSilence ? state.limits.unheardMin : ReconnectionWait.promptTime(state.limits)
    }

    /// If this is the first member to reconnect, and it is prompt, the others get one more session timeout.
    func noteReconnection(of client: GroupClient, to group: LiveGroup, at now: Instant) {
        guard let wait = group.reconnectionWait.take(), wait.isEnded(byFirstReconnectionAt: now) else { return }
        for member in group.inOrder where member.connection == nil {
            var deadline = now + member.sessionTimeout
            // The image has no library names. A library shows in its default client id, or in the member that has reconnected.
            if !client.traits.contains(.reconnectsPromptly) || ClientTraits.reconnectsLate(clientID: member.info.clientID) {
                deadline = max(deadline, wait.promptUntil)
            }
            member.sessionDeadline = min(member.sessionDeadline, deadline)
            deadlines.watchSession(of: member, in: group, at: now)
        }
    }

    /// Takes over a group that was a consumer group until its last records.
    /// - Parameter cause: that of its rebalance, if it has one.
    func adopt(_ name: String, cause: RebalanceCause, at now: Instant) {
        if let logged = logged(name) { adopt(logged, name, sessionMin: .zero, cause: cause, at: now) }
    }

    private func adopt(
        _ group: ClassicMembership, _ name: String, sessionMin: Duration, cause: RebalanceCause = RebalanceCause(.coordinatorMoved),
        at now: Instant
    ) {
        let adopted = LiveGroup(name)
        adopted.generation = group.generation
        adopted.protocolType = group.protocolType
        adopted.protocolName = group.protocolName
        adopted.leader = group.leader
        if sessionMin > .zero { adopted.reconnectionWait = ReconnectionWait(since: now, state.limits) }
        for info in group.members.values.sorted(by: { $0.id < $1.id }) {
            var bare = info
            bare.assignment = []
            let member = LiveMember(bare, imageID: info.id, order: adopted.makeOrder(), idIsUnknownToClient: false, at: now)
            member.sessionDeadline = now + max(member.sessionTimeout, sessionMin)
            if cause.kind == .coordinatorMoved { member.contact.noteCoordinatorChange() }
            member.holdTolerance = HoldTolerance(hasHungUp: state.image.impatient.contains(info.id, of: name))
            adopted.add(member)
            deadlines.watchSession(of: member, in: adopted, at: now)
        }
        let deadline = now + adopted.rebalanceTimeout
        switch group.phase {
        case .empty: break
        case .preparing:
            // The wall-clock time is only available in a decision. The start time is computed when the generation is formed.
            var draft = RebalanceDraft(begunAt: nil, begun: now)
            draft.note(cause)
            adopted.phase = .preparing(LivePhase.Preparing(deadline: deadline, gathering: nil, draft: draft))
        case .completing:
            for member in adopted.inOrder { adopted.setAwaitsSync(true, of: member) }
            adopted.phase = .completing(LivePhase.Syncing(since: now, deadline: deadline))
        case .stable:
            // It is unknown which members have fetched their assignment. Wait for no SyncGroup, and rely on session timeouts.
            adopted.phase = .stable(LivePhase.Syncing(since: now, deadline: deadline))
        }
        insert(adopted)
        deadlines.armPhase(of: adopted)
    }

    /// Fails every parked request with the error, and drops all state that was not logged.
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
        removeAll()
    }
}
