import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

/// The leader-only state of a member of a consumer or streams group: its connection, its deadlines and its held heartbeat.
final class LiveConsumer: TrackedMember {
    enum Held {
        case consumer(OpenHeartbeat)
        case classic(ParkedHeartbeat)
    }

    let id: String
    var isStatic = false
    /// The connection of the member's last request; nil if there was none since this node became the leader.
    private(set) var connection: (id: ConnectionID, openedAt: Instant)?
    private(set) var lastSeen: Instant
    var sessionDeadline: Instant
    /// Set while the member has to revoke partitions, or a classic member has to join or sync: until when, and the cause of its removal.
    var rebalanceDeadline: (at: Instant, cause: RebalanceCause.Kind)?
    /// Set when the client closes the connection: the time of the close, and when the client counts as dead.
    var absence: (since: Instant, until: Instant)?
    /// Set from the close of the member's connection until its next request.
    var loss: ConnectionLoss?
    /// When another member first tried to join with this one's instance id.
    var contestedAt: Instant?
    /// Whether the member has named its current assignment as owned.
    var isAcknowledged = false
    /// Whether each heartbeat since the member joined was a full one without partitions.
    var isStarting = false
    /// When the tasks of a member of a streams group last changed, or when this node became the leader.
    var assignedAt: Instant
    var pace = HeartbeatPace()
    /// A classic member chooses its own interval. This is its last heartbeat, and the time since the one before.
    var classicHeartbeat: (arrival: Instant, interval: Duration?)?
    /// Set only by ``LiveConsumerGroup``, which keeps a count.
    var held: Held?
    var holdTolerance = HoldTolerance()
    let expiryTimer = TimerSlot()
    let holdTimer = TimerSlot()

    init(_ id: String, sessionDeadline: Instant, at now: Instant) {
        self.id = id
        self.sessionDeadline = sessionDeadline
        lastSeen = now
        assignedAt = now
    }

    /// Call when a request arrives, before the member's held heartbeat is released.
    func noteRequest(from client: GroupClient) {
        holdTolerance.noteRequest(from: client, replacesHold: held != nil)
    }

    /// Records a request that renews the session.
    func touch(from client: GroupClient, session: Duration, at now: Instant) {
        connection = (client.connection, client.connectedAt)
        absence = nil
        loss = nil
        lastSeen = now
        sessionDeadline = now + session
    }

    /// Checks that a joining member may take the instance id of this one, which has not left. This one may have crashed, and the other may
    /// be its restart, so the rejection is fatal to the client only if this one is known to be alive.
    func checkTakeover(session: Duration, _ limits: GroupLimits, at now: Instant) throws(MemberRefusal) {
        if let loss {
            if absence?.until ?? loss.closedAt + limits.reconnectWait <= now { return }
            throw MemberRefusal(.coordinatorLoadInProgress, "The member with this instance id has disconnected and may still return.")
        }
        // A machine that crashes closes no connection. Only the member's next heartbeat shows that it is alive.
        let since = contestedAt.flatMap { now - $0 < session ? $0 : nil } ?? now
        guard lastSeen > since else {
            contestedAt = since
            throw MemberRefusal(.coordinatorLoadInProgress, "The member with this instance id may have crashed.")
        }
        contestedAt = nil
        throw .unreleasedInstance
    }

    /// Nil without an open connection.
    var witness: ConnectionLoss.Witness? {
        guard let connection, loss == nil else { return nil }
        return ConnectionLoss.Witness(connectedAt: connection.openedAt, lastSeen: lastSeen)
    }

    /// When the member is removed unless it sends a request, and why.
    var expiry: (at: Instant, cause: RebalanceCause.Kind) {
        var first = (at: sessionDeadline, cause: RebalanceCause.Kind.sessionExpired)
        if let rebalanceDeadline, rebalanceDeadline.at < first.at { first = rebalanceDeadline }
        // A static member may be restarting, which its session timeout is meant to cover.
        if let absence, !isStatic, absence.until < first.at { first = (absence.until, .disconnected) }
        return first
    }

    /// Call when the member's timer fires. If the result is nil, the member stays, and its timer must be armed again.
    /// - Returns: why the member must be removed, and how long its group has waited for it.
    func checkExpiry(
        among members: NameTable<LiveConsumer>, rebalanceTimeout: Duration, _ limits: GroupLimits, at now: Instant
    ) -> (cause: RebalanceCause.Kind, waited: Duration)? {
        let (deadline, cause) = expiry
        guard deadline <= now else { return nil }
        switch cause {
        case .sessionExpired: return (cause, now - lastSeen)
        case .disconnected: return isProvenDead(among: members, limits, at: now) ? (cause, now - (absence?.since ?? lastSeen)) : nil
        default: return (cause, rebalanceTimeout)
        }
    }

    /// If not, it extends the member's absence, or ends it if no evidence can follow.
    private func isProvenDead(among members: NameTable<LiveConsumer>, _ limits: GroupLimits, at now: Instant) -> Bool {
        guard let loss, !loss.isInconclusive else {
            absence = nil
            return false
        }
        if loss.provesDeath(given: members.unordered.lazy.compactMap(\.witness), limits, at: now) { return true }
        absence?.until = now + ConnectionLoss.recheckInterval
        return false
    }

    /// Shortens the wait for a member whose connection has closed. Any request from the member restores its full session.
    /// - Parameter isGone: the client had several connections and has none left, so it is presumed dead. Any other client gets the time
    ///   that the slowest library needs to reconnect.
    func noteAbsence(since closedAt: Instant, isGone: Bool, _ limits: GroupLimits) {
        let interval = pace.advertised ?? classicHeartbeat?.interval ?? limits.heartbeatIntervalAssumed
        let due = (isGone ? lastSeen : closedAt) + interval + limits.disconnectReturn
        let until = max(due, closedAt + (isGone ? limits.disconnectGrace : max(limits.disconnectGrace, limits.reconnectWait)))
        absence = (closedAt, min(until, absence?.until ?? until))
    }
}

/// A valid ConsumerGroupHeartbeat that has no response yet.
struct OpenHeartbeat {
    let reply: Reply<ConsumerGroupHeartbeatResponse>
    /// The member epoch in the request; 0 in a join.
    let epoch: Int32
    /// Nil if the request does not name the member's partitions.
    var owned: Set<GroupTopicPartition>?
    /// Whether the response carries the assignment even if that has not changed.
    let wantsAssignment: Bool
    /// Whether the member has received its assignment, and may yet take the part of it that ``owned`` lacks.
    ///
    /// Java acknowledges an assignment without the topics whose names it has not resolved yet, and takes those right afterwards. The
    /// coordinator must revoke them explicitly. Other clients count only while they are starting, because later librdkafka does not
    /// acknowledge the revocation of partitions that it does not own.
    var mayTakeAssignmentLater = false
    /// Nil if the response may not be held.
    var holdUntil: Instant?

    var isJoin: Bool { epoch == 0 }
}

/// The leader-only state of a consumer group that has members. It is rebuilt from the image when a node becomes the leader.
final class LiveConsumerGroup: TrackedGroup {
    let name: String
    var members = NameTable<LiveConsumer>()
    /// The partitions that any member holds or is revoking. None of them may be given to another member.
    var heldPartitions: Set<GroupTopicPartition> = []
    /// For partitions that are not free yet, the member whose held heartbeat waits for them.
    var waiters: [GroupTopicPartition: String] = [:]
    /// Hashes of the member ids that were handed out with MEMBER_ID_REQUIRED lately and not used yet.
    var issuedIDs: Set<Int> = []
    /// The causes of the next target assignment.
    var draft: RebalanceDraft?
    var planning = TargetPlanning()
    var latestLoss: ConnectionLoss?
    /// Set while members have extended sessions, and none of them has reconnected.
    var reconnectionWait: ReconnectionWait?
    private(set) var heldHeartbeats = 0
    private unowned let state: GroupShardState

    init(_ name: String, state: GroupShardState) {
        self.name = name
        self.state = state
    }

    /// The group in the pending image. Do not keep it across a record, whose replay would then copy all members.
    var logged: ConsumerMembership {
        guard let logged = state.membership(of: name)?.consumer else { violated("a live consumer group must be in the image") }
        return logged
    }

    func logged(_ member: LiveConsumer) -> ConsumerMember {
        guard let logged = logged.members[member.id] else { violated("a live member of a consumer group must be in the image") }
        return logged
    }

    func member(instance: String) -> LiveConsumer? { logged.index.instances[instance].flatMap { members[$0] } }

    /// Checks that the member id and the instance id name a member.
    func find(_ id: String, instance: String?) throws(MemberRefusal) -> LiveConsumer {
        guard let member = instance.map({ self.member(instance: $0) }) ?? members[id] else {
            throw MemberRefusal(.unknownMemberId, "The group has no such member.")
        }
        guard member.id.hasSameBytes(as: id) else { throw MemberRefusal(.fencedInstanceId, "Another member has this instance id.") }
        return member
    }

    func hold(_ heartbeat: LiveConsumer.Held, of member: LiveConsumer) {
        invariant(member.held == nil, "a member has at most one held heartbeat")
        member.held = heartbeat
        if let connection = member.connection { member.holdTolerance.noteHold(on: connection.id) }
        heldHeartbeats += 1
    }

    func takeHeartbeat(of member: LiveConsumer) -> LiveConsumer.Held? {
        guard let held = member.held else { return nil }
        member.held = nil
        heldHeartbeats -= 1
        invariant(heldHeartbeats >= 0, "a heartbeat must be released by the group that holds it")
        return held
    }

    /// The group's own record comes first, because this node's metadata may lag. Nil if the topic was deleted.
    func name(ofTopic id: KafkaUUID) -> String? { logged.topics[id]?.name ?? state.catalog.name(ofTopic: id) }
}

/// Why a request to a consumer group is rejected.
struct MemberRefusal: Error {
    static let unreleasedInstance = MemberRefusal(.unreleasedInstanceId, "Another member has this instance id and has not left.")

    let code: ErrorCode
    let message: String

    init(_ code: ErrorCode, _ message: String) {
        self.code = code
        self.message = message
    }
}
