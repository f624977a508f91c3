import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

/// The leader-only state of one shard's consumer groups (KIP-848), with their timers. Members are added, changed and removed only through
/// it, so that this state and the pending image agree.
final class ConsumerGroupTable: MemberTable {
    typealias Group = LiveConsumerGroup

    enum Timer {
        case expiry(LiveConsumerGroup, LiveConsumer)
        /// A held heartbeat has reached its end, or may have something to report.
        case hold(LiveConsumerGroup, LiveConsumer)
        /// The group may need a new target assignment.
        case target(LiveConsumerGroup)
    }

    /// The groups that have members. The image describes all other groups.
    private(set) var live = NameTable<LiveConsumerGroup>()
    var timers = LazyTimers<Timer>()
    var watch = RebalanceWatch()
    let load: HeartbeatLoad
    let state: GroupShardState

    init(state: GroupShardState, load: HeartbeatLoad) {
        self.state = state
        self.load = load
    }

    func sessionTimeout(of info: ConsumerMemberInfo, in group: LiveConsumerGroup) -> Duration {
        info.classic.map { .milliseconds(Int64($0.sessionTimeoutMilliseconds)) } ?? state.catalog.timing(of: group.name).sessionTimeout
    }

    func log(_ change: ConsumerChange, of group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        state.log(.consumer(change), of: group.name, in: &decision)
    }

    // MARK: - Groups

    /// Makes a group without members a consumer group, unless it is one. The caller must add a member.
    func open(_ name: String, epoch: Int32 = 1, _ decision: inout GroupDecision) -> LiveConsumerGroup {
        if let group = live[name] { return group }
        let group = LiveConsumerGroup(name, state: state)
        if state.membership(of: name)?.consumer == nil { log(.begun(epoch: epoch, at: decision.wallTime), of: group, &decision) }
        live[name] = group
        return group
    }

    /// Drops the group's leader-only state. Its members must have no held heartbeats.
    func close(_ group: LiveConsumerGroup) {
        for member in Array(group.members.unordered) { forget(member, in: group) }
        timers.cancel(group.planning.timer)
        watch.forget(group.name)
        live[group.name] = nil
    }

    /// Starts a new group epoch, for which a target assignment is due.
    func raiseEpoch(of group: LiveConsumerGroup, _ causes: [RebalanceCause], _ decision: inout GroupDecision) {
        let epoch = group.logged.epoch
        if group.logged.hasCurrentTarget { watch.beginWait(of: group.name, at: decision.now) }
        log(.epoch(Rebalancer.next(epoch)), of: group, &decision)
        if group.draft == nil { group.draft = RebalanceDraft(begunAt: decision.wallTime, begun: decision.now) }
        for cause in causes { group.draft?.note(cause) }
        // As in Kafka, a target is computed for a heartbeat. One that is held open counts.
        if group.heldHeartbeats > 0 { timers.arm(group.planning.timer, for: .target(group), at: decision.now) }
    }

    // MARK: - Members

    /// Adds a member, or updates one. The caller raises the epoch if the subscription has changed.
    func set(_ info: ConsumerMemberInfo, of id: String, in group: LiveConsumerGroup, _ decision: inout GroupDecision) -> LiveConsumer {
        let former = group.logged.members[id]?.info
        if former != info { log(.member(id, info), of: group, &decision) }
        if former?.assignor != info.assignor { group.planning.checkedVersion = nil }
        let member = group.members[id] ?? track(id, in: group, session: sessionTimeout(of: info, in: group), at: decision.now)
        member.isStatic = info.instanceID != nil
        return member
    }

    /// Gives a static member's place to its successor. The caller then sets the successor's info.
    func replace(_ old: LiveConsumer, with id: String, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        failHeartbeat(of: old, in: group, with: .fencedInstanceId, &decision)
        release(group.logged(old).progress.revoking.map(\.item), in: group, at: decision.now)
        log(.replaced(old: old.id, new: id), of: group, &decision)
        forget(old, in: group)
        group.planning.replacements += 1
    }

    /// Removes members and frees their partitions. The caller decides what becomes of the group.
    func discard(_ members: [LiveConsumer], from group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        for member in members {
            failHeartbeat(of: member, in: group, with: .unknownMemberId, &decision)
            release(group.logged(member).progress.holdings.map(\.item), in: group, at: decision.now)
            forget(member, in: group)
        }
        log(.removed(members.map(\.id), at: decision.wallTime), of: group, &decision)
    }

    /// Logs a member's progress, and wakes the members that wait for what it has given up.
    func set(
        _ progress: Reconciliation<GroupTopicPartition>, isAway: Bool = false, of member: LiveConsumer, in group: LiveConsumerGroup,
        _ decision: inout GroupDecision
    ) {
        let before = group.logged(member).progress.holdings.map(\.item)
        let after = progress.holdings.map(\.item)
        log(.progress(member: member.id, progress, isAway: isAway), of: group, &decision)
        release(before.filter { !after.containsSorted($0) }, in: group, at: decision.now)
        for partition in after where !before.containsSorted(partition) { group.heldPartitions.insert(partition) }
    }

    private func release(_ partitions: [GroupTopicPartition], in group: LiveConsumerGroup, at now: Instant) {
        for partition in partitions {
            group.heldPartitions.remove(partition)
            if let id = group.waiters.removeValue(forKey: partition) { wake(id, in: group, at: now) }
        }
    }

    private func forget(_ member: LiveConsumer, in group: LiveConsumerGroup) {
        drop(member, from: group)
        timers.cancel(member.expiryTimer)
        timers.cancel(member.holdTimer)
    }

    // MARK: - Timers and held heartbeats

    func armExpiry(of member: LiveConsumer, in group: LiveConsumerGroup) {
        timers.arm(member.expiryTimer, for: .expiry(group, member), at: member.expiry.at)
    }

    /// Records a request that renews the member's session.
    func touch(_ member: LiveConsumer, in group: LiveConsumerGroup, from client: GroupClient, session: Duration, at now: Instant) {
        member.touch(from: client, session: session, at: now)
        armExpiry(of: member, in: group)
        noteReconnection(to: group, at: now) { other, wait in
            let info = group.logged(other).info
            let deadline = now + sessionTimeout(of: info, in: group)
            // The image does not say which library a classic member uses.
            return info.classic != nil ? max(deadline, wait.promptUntil) : deadline
        }
    }

    /// Holds a heartbeat open until `end`, or until something that the member waits for has happened.
    func hold(_ heartbeat: LiveConsumer.Held, of member: LiveConsumer, in group: LiveConsumerGroup, until end: Instant) {
        group.hold(heartbeat, of: member)
        timers.arm(member.holdTimer, for: .hold(group, member), at: end)
        let logged = group.logged(member)
        guard logged.progress.assigned.count != logged.target.count else { return }
        for partition in logged.progress.awaited(of: logged.target) where group.heldPartitions.contains(partition) {
            group.waiters[partition] = member.id
        }
    }

    /// Has the member's held heartbeat looked at again. The timers bound how many are in one turn.
    func wake(_ id: String, in group: LiveConsumerGroup, at now: Instant) {
        guard let member = group.members[id], member.held != nil else { return }
        timers.arm(member.holdTimer, for: .hold(group, member), at: now)
    }

    func failHeartbeat(of member: LiveConsumer, in group: LiveConsumerGroup, with code: ErrorCode, _ decision: inout GroupDecision) {
        switch group.takeHeartbeat(of: member) {
        case .consumer(let open): decision.respond(open.reply, .failed(MemberRefusal(code, "The member is no longer in the group.")))
        case .classic(let parked): decision.respondToHeartbeat(parked.reply, code)
        case nil: break
        }
    }

    // MARK: - Leadership

    /// Rebuilds the table from the image when this node becomes the leader. Every member keeps its partitions and gets a full session.
    func adoptMembers(_ adoption: Adoption) {
        let now = adoption.now
        for name in adoption.groups(where: { $0.consumer?.members.isEmpty == false }) {
            let group = LiveConsumerGroup(name.text, state: state)
            live[group.name] = group
            group.reconnectionWait = adoption.reconnectionWait
            watch.beginWait(of: group.name, at: now)
            for (id, logged) in group.logged.members.inOrder {
                let member = track(id, in: group, session: adoption.extended(sessionTimeout(of: logged.info, in: group)), at: now)
                member.isStatic = logged.info.instanceID != nil
                group.heldPartitions.formUnion(logged.progress.holdings.map(\.item))
                guard !logged.progress.revoking.isEmpty else { continue }
                resumeRevocation(of: member, in: group, timeout: logged.info.rebalanceTimeout, adoption)
            }
        }
    }

    /// Fails every held heartbeat with the error, and drops all state that was not logged.
    func failHeld(_ error: CoordinatorError) {
        let groups = live.inOrder.map(\.value)
        live = [:]
        timers = LazyTimers()
        watch = RebalanceWatch()
        for group in groups { load.resizeGroup(from: group.members.count, to: 0) }
        for group in groups where group.heldHeartbeats > 0 {
            for (_, member) in group.members.inOrder {
                switch group.takeHeartbeat(of: member) {
                case .consumer(let open): open.reply(.failure(error))
                case .classic(let parked): parked.reply(.failure(error))
                case nil: break
                }
            }
        }
    }
}

extension RebalanceCause {
    init(_ kind: Kind, of member: ConsumerMember, reason: String? = nil, milliseconds: Int64 = 0) {
        self.init(
            kind, member: member.id, clientID: member.info.clientID, instanceID: member.info.instanceID,
            detail: (reason ?? "").prefix(bytesMax: Self.detailBytesMax), milliseconds: milliseconds)
    }
}

extension ConsumerGroupHeartbeatResponse {
    static func failed(_ refusal: MemberRefusal) -> Self {
        .with {
            $0.errorCode = refusal.code
            $0.errorMessage = refusal.message
        }
    }
}
