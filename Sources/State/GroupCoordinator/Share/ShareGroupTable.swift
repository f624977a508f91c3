import Coordination
import Environment
import KafkaProtocol

/// The settings in force for one share group's members.
package struct ShareMemberSettings: Equatable, Sendable {
    package var timing: ConsumerTiming
    package var membersMax: Int
    /// How many members each partition is assigned to at least.
    package var partitionMembersMin: Int

    package init(timing: ConsumerTiming, membersMax: Int, partitionMembersMin: Int) {
        self.timing = timing
        self.membersMax = membersMax
        self.partitionMembersMin = partitionMembersMin
    }
}

/// The leader-only state of a member of a share group.
final class LiveShareMember: TrackedMember {
    let id: String
    /// The epoch in the member's last response.
    var epoch: Int32
    /// The member's partitions have not changed since this epoch.
    var assignedIn: Int32
    var connection: ConnectionID?
    var lastSeen: Instant
    /// When the member counts as unresponsive, so that others get its partitions too; nil if it already does.
    var unresponsiveAt: Instant?
    /// When the member is removed.
    var sessionDeadline: Instant
    var pace = HeartbeatPace()
    let timer = TimerSlot()

    init(_ id: String, epoch: Int32, at now: Instant) {
        self.id = id
        self.epoch = epoch
        assignedIn = epoch
        lastSeen = now
        unresponsiveAt = now
        sessionDeadline = now
    }
}

/// The leader-only state of a share group that has members, or unfinished work for its partitions' leaders.
final class LiveShareGroup: TrackedGroup {
    let name: String
    var members = NameTable<LiveShareMember>()
    /// Whether the assignor's input has changed without a new group epoch.
    var needsAssignment = true
    var noAssignmentBefore = Instant.origin
    /// The setting with which the last assignment was computed.
    var partitionMembersMin = 0
    /// Set while members have extended sessions, and none of them has reconnected.
    var reconnectionWait: ReconnectionWait?
    var upkeep = ShareUpkeep()
    private let state: GroupShardState

    init(_ name: String, state: GroupShardState) {
        self.name = name
        self.state = state
    }

    /// The group in the pending image. Do not keep it across a change, which would then copy its tables.
    var logged: ShareMembership { state.membership(of: name)?.share ?? ShareMembership() }

    func log(_ change: ShareChange, _ decision: inout GroupDecision) { state.log(.share(change), of: name, in: &decision) }

    func raiseEpoch(_ decision: inout GroupDecision) { log(.epoch(Rebalancer.next(logged.epoch)), &decision) }
}

/// The leader-only state of one shard's share groups, with their timers.
final class ShareGroupTable: MemberTable {
    typealias Group = LiveShareGroup

    enum Timer {
        case member(LiveShareGroup, LiveShareMember)
        case upkeep(LiveShareGroup)
        case idleGroups
    }

    /// A member is unresponsive after two heartbeat intervals and this long.
    private static let lateness: Duration = .seconds(2)
    private static let idleCheckInterval: Duration = .seconds(10)

    private(set) var live = NameTable<LiveShareGroup>()
    /// The position of the scan that watches the topics of closed groups for added partitions; nil between two scans.
    private var idleScan: NameCursor?
    /// Whether another scan must follow the current one.
    private var hasIdleGroups = false
    private var idleTimer = TimerSlot()
    var timers = LazyTimers<Timer>()
    let state: GroupShardState
    let load: HeartbeatLoad
    private let memberships: Memberships

    init(state: GroupShardState, load: HeartbeatLoad, memberships: Memberships) {
        self.state = state
        self.load = load
        self.memberships = memberships
    }

    // MARK: - Groups

    /// Checks that the name is a share group's, or that a new one may have it. Groups of other types never become share groups.
    func checkName(_ name: String, _ decision: GroupDecision) throws(MemberRefusal) {
        let membership = state.membership(of: name)
        if membership?.share != nil { return }
        guard membership == nil, memberships.isEmpty(name), !state.image.transactional.has(name) else {
            throw MemberRefusal(.groupIdNotFound, "Group \(name.prefix(bytesMax: 1024)) is not a share group.")
        }
        guard state.image.groups.count < state.limits.groupsMax else {
            throw MemberRefusal(.coordinatorNotAvailable, "The coordinator has too many groups (limits.groups.groups-max).")
        }
    }

    func checkMemory(for growth: Int, in name: String, from client: GroupClient) throws(MemberRefusal) {
        // Other groups may have used the memory up. That can pass, so the code must not be fatal to the client.
        guard state.memory.admits(growth, for: name, by: client) else {
            throw MemberRefusal(.coordinatorLoadInProgress, "The coordinator has no memory left for this group.")
        }
    }

    /// Creates the group if it is new. The name must have passed ``checkName(_:_:)``.
    func open(_ name: String, _ decision: inout GroupDecision) -> LiveShareGroup {
        let group = live[name] ?? LiveShareGroup(name, state: state)
        if state.membership(of: name) == nil { group.log(.created, &decision) }
        live[name] = group
        return group
    }

    func closeIfIdle(_ group: LiveShareGroup, at now: Instant) {
        guard group.members.isEmpty, group.upkeep.isIdle, !group.logged.topics.values.contains(where: \.isDeleting) else { return }
        timers.cancel(group.upkeep.timer)
        live[group.name] = nil
        if !group.logged.topics.isEmpty { watchIdleGroups(at: now) }
    }

    private func watchIdleGroups(at now: Instant) {
        hasIdleGroups = true
        timers.arm(idleTimer, for: .idleGroups, at: now + Self.idleCheckInterval)
    }

    /// Scans a slice of the closed groups, and reopens those that need state in added partitions. Their lag must include those partitions
    /// before a member joins.
    func checkIdleGroups(_ decision: inout GroupDecision) {
        if idleScan == nil { hasIdleGroups = false }
        var cursor = idleScan.take() ?? NameCursor()
        let catalog = state.catalog
        for _ in 0..<NameCursor.stepsPerTurn {
            guard let name = cursor.next(in: state.image.index.shareGroups) else {
                if hasIdleGroups { watchIdleGroups(at: decision.now) }
                return
            }
            guard live[name] == nil, let logged = state.membership(of: name)?.share, !logged.topics.isEmpty else { continue }
            if logged.grownTopics(in: catalog).isEmpty {
                hasIdleGroups = true
            } else {
                let group = open(name, &decision)
                timers.arm(group.upkeep.timer, for: .upkeep(group), at: decision.now)
            }
        }
        idleScan = cursor
        timers.arm(idleTimer, for: .idleGroups, at: decision.now)
    }

    // MARK: - Members

    /// The caller must renew the member's session.
    func track(_ id: String, in group: LiveShareGroup, at now: Instant) -> LiveShareMember {
        let member = LiveShareMember(id, epoch: group.logged.assignmentEpoch, at: now)
        insert(member, into: group)
        return member
    }

    func renew(_ member: LiveShareMember, in group: LiveShareGroup, session: Duration, interval: Duration, at now: Instant) {
        if member.unresponsiveAt == nil { group.needsAssignment = true }
        member.lastSeen = now
        member.unresponsiveAt = now + interval * 2 + Self.lateness
        member.sessionDeadline = now + session
        armExpiry(of: member, in: group)
    }

    func remove(_ member: LiveShareMember, from group: LiveShareGroup, _ decision: inout GroupDecision) {
        drop(member, from: group)
        timers.cancel(member.timer)
        group.log(.removed(member.id), &decision)
        group.raiseEpoch(&decision)
        // No heartbeat will bring the assignment epoch up to date (KAFKA-20442).
        if group.members.isEmpty { group.log(.assignment([]), &decision) }
        closeIfIdle(group, at: decision.now)
    }

    func timerPassed(of member: LiveShareMember, in group: LiveShareGroup, _ decision: inout GroupDecision) {
        guard member.sessionDeadline > decision.now else { return remove(member, from: group, &decision) }
        if let due = member.unresponsiveAt, due <= decision.now {
            member.unresponsiveAt = nil
            group.needsAssignment = true
        }
        armExpiry(of: member, in: group)
    }

    /// Shortens the session of a member whose connection has closed. That needs no proof of its death: a member that is removed in error
    /// keeps its locks, and joins again.
    func disconnected(_ connection: ConnectionID, member id: String, in group: LiveShareGroup, closedAt: Instant, isGone: Bool) {
        guard let member = group.members[id], member.connection == connection else { return }
        let grace = max(state.limits.disconnectGrace, isGone ? .zero : state.limits.reconnectWait)
        member.sessionDeadline = min(member.sessionDeadline, closedAt + member.pace.interval + grace)
        if isGone {
            member.unresponsiveAt = nil
            group.needsAssignment = true
        }
        armExpiry(of: member, in: group)
    }

    func armExpiry(of member: LiveShareMember, in group: LiveShareGroup) {
        let due = min(member.unresponsiveAt ?? member.sessionDeadline, member.sessionDeadline)
        timers.arm(member.timer, for: .member(group, member), at: due)
    }

    // MARK: - Leadership

    /// Rebuilds the table from the image. Every member keeps its partitions and gets a full session.
    func adoptMembers(_ adoption: Adoption) {
        let now = adoption.now
        for name in adoption.groups(where: { $0.share != nil }) {
            let group = LiveShareGroup(name.text, state: state)
            let timing = state.catalog.shareSettings(of: group.name).timing
            let session = adoption.extended(timing.sessionTimeout)
            live[group.name] = group
            group.reconnectionWait = adoption.reconnectionWait
            for (id, _) in group.logged.members.inOrder {
                renew(track(id, in: group, at: now), in: group, session: session, interval: timing.heartbeatInterval, at: now)
            }
            timers.arm(group.upkeep.timer, for: .upkeep(group), at: now)
        }
        if state.image.hasShareGroups { watchIdleGroups(at: now) }
    }

    /// Fails every waiting request with the error, and drops all state that was not logged.
    func resign(_ error: CoordinatorError) {
        let groups = live.inOrder.map(\.value)
        live = [:]
        timers = LazyTimers()
        idleScan = nil
        idleTimer = TimerSlot()
        for group in groups {
            load.resizeGroup(from: group.members.count, to: 0)
            for request in group.upkeep.requests { request.reply(.failure(error)) }
        }
    }
}
