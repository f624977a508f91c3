import Environment

/// The timers of a shard's classic groups. Confined to the shard's core.
///
/// Timers are rearmed lazily. When a deadline moves later, as with a heartbeat, its entry is left alone, fires early, and is rearmed then.
struct Deadlines {
    enum Target {
        case session(LiveGroup, LiveMember)
        /// A heartbeat held open.
        case hold(LiveGroup, LiveMember)
        case phase(LiveGroup)
        case pending(LiveGroup, String)
    }

    /// Equal deadlines fire in the order in which they were armed.
    private var queue = TimeQueue<Target>()
    /// The number of entries known to be stale.
    private var dead = 0

    /// When the next entry fires. That entry may be stale or early.
    var next: Instant? { queue.nextTime }
    var count: Int { queue.count }

    mutating func armSession(of member: LiveMember, in group: LiveGroup) {
        armSession(of: member, until: member.sessionDeadline, in: group)
    }

    /// For a session that may have been extended. The member's next request shortens it again, without arming anything, so it is checked
    /// at least once in each session timeout.
    mutating func watchSession(of member: LiveMember, in group: LiveGroup, at now: Instant) {
        armSession(of: member, until: min(member.sessionDeadline, now + max(member.sessionTimeout, .milliseconds(100))), in: group)
    }

    private mutating func armSession(of member: LiveMember, until deadline: Instant, in group: LiveGroup) {
        if replaces(member.sessionArmedAt, deadline) {
            member.sessionArmedAt = deadline
            queue.add(.session(group, member), at: deadline)
        }
    }

    mutating func armHold(of member: LiveMember, until deadline: Instant, in group: LiveGroup) {
        if replaces(member.holdArmedAt, deadline) {
            member.holdArmedAt = deadline
            queue.add(.hold(group, member), at: deadline)
        }
    }

    mutating func armPhase(of group: LiveGroup) {
        guard let deadline = group.phaseDeadline, replaces(group.armedAt, deadline) else { return }
        group.armedAt = deadline
        queue.add(.phase(group), at: deadline)
    }

    mutating func arm(pending id: String, of group: LiveGroup, at deadline: Instant) { queue.add(.pending(group, id), at: deadline) }

    /// Whether a new entry is needed. False if the existing entry fires early enough, since it is rearmed then.
    private mutating func replaces(_ armedAt: Instant?, _ deadline: Instant) -> Bool {
        guard let armedAt else { return true }
        guard deadline < armedAt else { return false }
        forget(armedAt)
        return true
    }

    /// Counts the entry of a removed target as stale, if there is one.
    mutating func forget(_ armedAt: Instant?) {
        if armedAt != nil { noteDead() }
    }

    /// A pending member id was removed before its deadline.
    mutating func forgetPending() { noteDead() }

    private mutating func noteDead() {
        dead += 1
        guard dead > 64, dead > queue.count / 2 else { return }
        queue.removeAll { deadline, target in !Self.isLive(target, at: deadline) }
        dead = 0
    }

    /// Removes and returns the next due entry that is not stale.
    mutating func due(at now: Instant) -> Target? {
        while let (deadline, target) = queue.popFirst(through: now) {
            if Self.isLive(target, at: deadline) {
                switch target {
                case .session(_, let member): member.sessionArmedAt = nil
                case .hold(_, let member): member.holdArmedAt = nil
                case .phase(let group): group.armedAt = nil
                case .pending: break
                }
                return target
            }
            dead = max(0, dead - 1)
        }
        return nil
    }

    mutating func removeAll() { self = Deadlines() }

    private static func isLive(_ target: Target, at deadline: Instant) -> Bool {
        switch target {
        case .session(_, let member): !member.isGone && member.sessionArmedAt == deadline
        case .hold(_, let member): !member.isGone && member.holdArmedAt == deadline
        case .phase(let group): !group.isGone && group.armedAt == deadline
        case .pending(let group, let id): !group.isGone && group.pending[id] != nil
        }
    }
}
