import Environment
import KafkaProtocol

protocol TrackedMember: AnyObject {
    var id: String { get }
    var sessionDeadline: Instant { get set }
}

protocol TrackedGroup: AnyObject {
    associatedtype Member: TrackedMember

    /// Changed only by ``MemberTable``, which keeps the ``HeartbeatLoad`` in step.
    var members: NameTable<Member> { get set }
    var reconnectionWait: ReconnectionWait? { get set }
}

/// The rules for members' sessions that consumer, share and streams groups have in common.
protocol MemberTable: AnyObject {
    associatedtype Group: TrackedGroup

    var load: HeartbeatLoad { get }

    /// Arms the member's timer for its earliest deadline.
    func armExpiry(of member: Group.Member, in group: Group)
}

extension MemberTable {
    func insert(_ member: Group.Member, into group: Group) {
        group.members[member.id] = member
        load.resizeGroup(from: group.members.count - 1, to: group.members.count)
    }

    /// The caller cancels the member's timers.
    func drop(_ member: Group.Member, from group: Group) {
        group.members[member.id] = nil
        load.resizeGroup(from: group.members.count + 1, to: group.members.count)
    }

    /// Call for each heartbeat. If it is the first to reach this node, and it is prompt, the extended sessions end by `deadline`.
    func noteReconnection(to group: Group, at now: Instant, deadline: (Group.Member, ReconnectionWait) -> Instant) {
        guard let wait = group.reconnectionWait.take(), wait.isEnded(byFirstReconnectionAt: now) else { return }
        for (_, member) in group.members.inOrder {
            member.sessionDeadline = min(member.sessionDeadline, deadline(member, wait))
            armExpiry(of: member, in: group)
        }
    }

    /// The same for a group whose members all have one session timeout.
    func noteReconnection(to group: Group, session: Duration, at now: Instant) {
        noteReconnection(to: group, at: now) { _, _ in now + session }
    }
}

extension MemberTable where Group.Member == LiveConsumer {
    func track(_ id: String, in group: Group, session: Duration, at now: Instant) -> LiveConsumer {
        let member = LiveConsumer(id, sessionDeadline: now + session, at: now)
        insert(member, into: group)
        armExpiry(of: member, in: group)
        return member
    }

    /// Restarts the timeout of a revocation that began under the previous leader.
    func resumeRevocation(of member: LiveConsumer, in group: Group, timeout: Duration, _ adoption: Adoption) {
        member.rebalanceDeadline = (adoption.now + adoption.extended(timeout), .notRevoked)
        armExpiry(of: member, in: group)
    }
}
