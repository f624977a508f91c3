import Coordination
import Environment
import KafkaProtocol

/// Which processes hold each task of a streams group, in which role. Tasks that are being revoked count.
struct TaskHolders {
    private var holders: [StreamsTask: [(process: Name, isStandby: Bool)]] = [:]

    var count: Int { holders.values.reduce(0) { $0 + $1.count } }

    /// Whether a member of the process must wait for the task: a task is active only once, and a process has it only once.
    func blocks(_ task: StreamsTask, in process: String) -> Bool {
        holders[task.asActive]?.contains { $0.process == Name(process) || (!$0.isStandby && !task.isStandby) } ?? false
    }

    /// Whether a member of the process has the task in either role.
    func has(_ task: StreamsTask, in process: String) -> Bool { holders[task.asActive]?.contains { $0.process == Name(process) } ?? false }

    mutating func add(_ member: StreamsMember) {
        for task in member.held { holders[task.asActive, default: []].append((Name(member.info.processID), task.isStandby)) }
    }

    mutating func remove(_ member: StreamsMember) {
        let process = Name(member.info.processID)
        for task in member.held {
            var others = holders[task.asActive] ?? []
            if let index = others.firstIndex(where: { $0 == (process, task.isStandby) }) { others.remove(at: index) }
            holders[task.asActive] = others.isEmpty ? nil : others
        }
    }
}

/// The leader-only state of a streams group that has members. It is rebuilt from the image when a node becomes the leader.
final class LiveStreamsGroup: TrackedGroup {
    let name: String
    /// They have the connections and deadlines of a consumer group's members, but their heartbeats are never held.
    var members = NameTable<LiveConsumer>()
    fileprivate(set) var holders = TaskHolders()
    /// The causes of the next target assignment.
    var draft: RebalanceDraft?
    /// The ``GroupCatalog/version`` with which the group's inputs were last compared.
    var checkedVersion: UInt64?
    var noAssignmentBefore = Instant.origin
    /// Whether ``noAssignmentBefore`` is the end of the initial rebalance delay.
    var isDelayInitial = false
    /// When the group began to wait for a target, or for its members to reach the last one.
    var waitingSince: Instant
    /// The last attempt to create the missing internal topics, and why the last finished one failed.
    var creation: (member: String, at: Instant)?
    var creationFailure: String?
    var endpoints = EndpointDirectory()
    var latestLoss: ConnectionLoss?
    /// Set while members have extended sessions, and none of them has reconnected.
    var reconnectionWait: ReconnectionWait?
    private unowned let state: GroupShardState

    init(_ name: String, state: GroupShardState, at now: Instant) {
        self.name = name
        self.state = state
        waitingSince = now
    }

    /// The group in the pending image. Do not keep it across a record, whose replay would then copy all members.
    var logged: StreamsMembership {
        guard let logged = state.membership(of: name)?.streams else { violated("a live streams group must be in the image") }
        return logged
    }

    func logged(_ member: LiveConsumer) -> StreamsMember {
        guard let logged = logged.members[member.id] else { violated("a live member of a streams group must be in the image") }
        return logged
    }

    func member(instance: String) -> LiveConsumer? { logged.instances[instance].flatMap { members[$0] } }

    /// Why the group has no tasks; nil if it is ready.
    var obstacle: TaskLayout.Obstacle? {
        var obstacle = logged.layout.obstacle
        if obstacle?.status == .missingInternalTopics, let creationFailure { obstacle?.detail += "; \(creationFailure)" }
        return obstacle
    }

    func log(_ change: StreamsChange, _ decision: inout GroupDecision) { state.log(.streams(change), of: name, in: &decision) }

    /// Logs a change to one member, and keeps ``holders`` in step.
    func log(_ change: StreamsChange, of id: String, _ decision: inout GroupDecision) {
        if let former = logged.members[id] { holders.remove(former) }
        log(change, &decision)
        if let member = logged.members[id] { holders.add(member) }
    }

    /// Starts a new group epoch, for which a target assignment is due.
    func raiseEpoch(_ causes: [RebalanceCause], _ decision: inout GroupDecision) {
        if logged.hasCurrentTarget { waitingSince = max(decision.now, noAssignmentBefore) }
        log(.epoch(Rebalancer.next(logged.epoch)), &decision)
        if draft == nil { draft = RebalanceDraft(begunAt: decision.wallTime, begun: decision.now) }
        for cause in causes { draft?.note(cause) }
    }

    func cause(_ kind: RebalanceCause.Kind, of member: LiveConsumer, milliseconds: Int64 = 0) -> RebalanceCause {
        let info = logged(member).info
        return RebalanceCause(kind, member: member.id, clientID: info.clientID, instanceID: info.instanceID, milliseconds: milliseconds)
    }
}

/// The leader-only state of one shard's streams groups, with their timers. Members are added and removed only through it.
final class StreamsGroupTable: MemberTable {
    typealias Group = LiveStreamsGroup

    /// The groups that have members. The image describes all other groups.
    private(set) var live = NameTable<LiveStreamsGroup>()
    private(set) var timers = LazyTimers<(group: LiveStreamsGroup, member: LiveConsumer)>()
    let state: GroupShardState
    let load: HeartbeatLoad

    init(state: GroupShardState, load: HeartbeatLoad) {
        self.state = state
        self.load = load
    }

    // MARK: - Members

    /// Makes a group without members a streams group, unless it is one. The caller must add a member.
    func open(_ name: String, with topology: StreamsTopology, _ decision: inout GroupDecision) -> LiveStreamsGroup {
        if let group = live[name] { return group }
        let group = LiveStreamsGroup(name, state: state, at: decision.now)
        if state.membership(of: name)?.streams == nil { group.log(.begun(topology, at: decision.wallTime), &decision) }
        group.noAssignmentBefore = decision.now + state.catalog.streamsSettings(of: name).initialDelay
        group.isDelayInitial = true
        group.waitingSince = group.noAssignmentBefore
        live[name] = group
        return group
    }

    func remove(_ member: LiveConsumer, from group: LiveStreamsGroup, after cause: RebalanceCause, _ decision: inout GroupDecision) {
        drop(member, from: group)
        timers.cancel(member.expiryTimer)
        group.log(.removed(member.id, at: decision.wallTime), of: member.id, &decision)
        group.raiseEpoch([cause], &decision)
        if group.members.isEmpty { live[group.name] = nil }
    }

    /// A static member's client has stopped. The tasks that it had to revoke are free, and it keeps the others until its session ends.
    func vacate(_ member: LiveConsumer, in group: LiveStreamsGroup, _ decision: inout GroupDecision) {
        guard !group.logged(member).isAway else { return }
        group.log(.away(member: member.id), of: member.id, &decision)
        member.rebalanceDeadline = nil
        armExpiry(of: member, in: group)
    }

    /// Gives a static member's tasks and target to a new member id. The caller must track the successor.
    func replace(_ member: LiveConsumer, with successor: String, in group: LiveStreamsGroup, _ decision: inout GroupDecision) {
        vacate(member, in: group, &decision)
        drop(member, from: group)
        timers.cancel(member.expiryTimer)
        group.log(.replaced(member: member.id, by: successor), &decision)
    }

    // MARK: - Liveness

    func armExpiry(of member: LiveConsumer, in group: LiveStreamsGroup) {
        timers.arm(member.expiryTimer, for: (group, member), at: member.expiry.at)
    }

    /// Renews the member's session. If it is the first to reach this node, and it is prompt, the others get one more session timeout.
    func touch(_ member: LiveConsumer, in group: LiveStreamsGroup, from client: GroupClient, session: Duration, at now: Instant) {
        member.touch(from: client, session: session, at: now)
        armExpiry(of: member, in: group)
        noteReconnection(to: group, session: session, at: now)
    }

    /// The threads of a dying process lose their connections at once. That is one loss, and not a sign that the network has failed.
    func connectionClosed(_ connection: ConnectionID, member id: String, in group: LiveStreamsGroup, at closedAt: Instant, isProxied: Bool)
    {
        guard let member = group.members[id], member.connection?.id == connection, member.loss == nil else { return }
        let process = group.logged(member).info.processID
        member.loss = ConnectionLoss(of: process, at: closedAt, isProxied: isProxied, latest: &group.latestLoss)
    }

    func disconnected(_ connection: ConnectionID, member id: String, in group: LiveStreamsGroup, closedAt: Instant, isGone: Bool) {
        guard let member = group.members[id], member.connection?.id == connection else { return }
        member.noteAbsence(since: closedAt, isGone: isGone, state.limits)
        armExpiry(of: member, in: group)
    }

    /// Removes the members whose deadlines have passed, or as many as fit one turn.
    func timePassed(_ decision: inout GroupDecision) {
        for _ in 0..<min(state.limits.deadlinesPerTurn, ServerAssignedGroups.timersPerTurn) {
            guard let (group, member) = timers.due(at: decision.now) else { return }
            let timeout = group.logged(member).info.rebalanceTimeout
            if let (kind, waited) = member.checkExpiry(among: group.members, rebalanceTimeout: timeout, state.limits, at: decision.now) {
                remove(member, from: group, after: group.cause(kind, of: member, milliseconds: waited.milliseconds), &decision)
            } else {
                armExpiry(of: member, in: group)
            }
        }
    }

    // MARK: - Leadership

    /// Rebuilds the table from the image when this node becomes the leader. Every member keeps its tasks and gets a full session.
    func adoptMembers(_ adoption: Adoption) {
        let now = adoption.now
        for name in adoption.groups(where: { $0.streams?.members.isEmpty == false }) {
            let group = LiveStreamsGroup(name.text, state: state, at: now)
            let session = adoption.extended(state.catalog.streamsSettings(of: group.name).timing.sessionTimeout)
            live[group.name] = group
            group.reconnectionWait = adoption.reconnectionWait
            for (id, logged) in group.logged.members.inOrder {
                let member = track(id, in: group, session: session, at: now)
                member.isStatic = logged.info.instanceID != nil
                group.holders.add(logged)
                guard !logged.progress.revoking.isEmpty else { continue }
                resumeRevocation(of: member, in: group, timeout: logged.info.rebalanceTimeout, adoption)
            }
        }
    }

    /// Drops all state that was not logged.
    func resign() {
        for group in live.unordered { load.resizeGroup(from: group.members.count, to: 0) }
        live = [:]
        timers = LazyTimers()
    }
}

// The part of `Memberships` for streams groups. That type documents these functions.
extension StreamsMembership {
    /// As in a consumer group, a member may use an older epoch for the active tasks that it has held since then (KIP-1251).
    /// - Parameter version: that of OffsetCommit; nil in a transaction.
    func validateCommit(by committer: Committer, version: Int16?, of partitions: () -> [GroupPartition]) -> ErrorCode? {
        if members.isEmpty, committer.generation < 0 { return nil }
        guard let member = members[committer.member] else { return .unknownMemberId }
        if let version, version < 9 { return .unsupportedVersion }
        guard !member.isAway else { return .staleMemberEpoch }
        let progress = member.progress
        if committer.generation == progress.epoch { return nil }
        guard committer.generation >= 0, committer.generation < progress.epoch else { return .staleMemberEpoch }
        let held = Set(progress.holdings.filter { $0.since <= committer.generation }.map(\.item))
        let isHeld = partitions().allSatisfy { named in
            topology.readers[named.topic].map { held.contains(StreamsTask(subtopology: Int32($0), partition: named.partition)) } ?? false
        }
        return isHeld ? nil : .staleMemberEpoch
    }

    func validateFetch(member id: String?, epoch: Int32) -> ErrorCode? {
        if id == nil, epoch < 0 { return nil }
        guard let member = id.flatMap({ members[$0] }) else { return .unknownMemberId }
        return epoch == member.progress.epoch && !member.isAway ? nil : .staleMemberEpoch
    }
}
