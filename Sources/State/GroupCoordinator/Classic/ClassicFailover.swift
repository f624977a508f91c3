import Coordination
import Environment
import KafkaProtocol

// How a classic group survives the loss of its coordinator without a rebalance. A rebalance stops the group's consumers, and nothing
// about them has changed when a server fails.
//
// The generation, the member ids and the assignments were committed before any member learned of them, so every replica of the shard has
// them in its image. Only parked requests and deadlines are lost. A failover has four steps, and this file follows them:
//
// 1. The old coordinator, if it is alive, fails its parked requests.
// 2. The new one *adopts* each group: it rebuilds the `LiveGroup` from the image. The members' next heartbeats pass its checks.
// 3. It waits for the members to find it. That can take longer than a session timeout, so a stable group's sessions are extended. The
//    extension is cut short if a member reconnects promptly, or if a rebalance starts.
// 4. Some client libraries send JoinGroup whenever they lose their coordinator. They get the current generation again. A group leader
//    then computes the assignment again, and `ClassicProtocol.sync` starts a rebalance only if it differs from the logged one.
//
// A group that was logged as rebalancing goes on with that, and a member that never returns expires as usual.
//
// Invariants:
// - Adoption logs nothing. A group keeps the generation, members, group leader and phase that the image has.
// - Every adopted member starts with a full session. An extension that is cut short still lasts that long after the adoption.
// - A member that resumes its generation gets the assignment that was logged for it.

// MARK: - 1. The old coordinator resigns

extension ClassicGroupTable {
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

// MARK: - 2. Adopting the groups

extension ClassicGroupTable {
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
    /// - Parameter afterSilence: the old coordinator stopped responding without closing its connections. Clients notice that only when
    ///   a request times out, so they get the longer time.
    func rediscoveryTime(afterSilence: Bool) -> Duration {
        afterSilence ? state.limits.unheardMin : ReconnectionWait.promptTime(state.limits)
    }

    /// Takes over a group that was a consumer group until its last records.
    /// - Parameter cause: that of its rebalance, if it has one.
    func adopt(_ name: String, cause: RebalanceCause, at now: Instant) {
        if let logged = logged(name) { adopt(logged, name, sessionMin: .zero, cause: cause, at: now) }
    }

    /// - Parameter sessionMin: shorter sessions are extended to this length.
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
            adopted.phase = .preparing(LivePhase.Preparing(deadline: deadline, initialDelay: nil, draft: draft))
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
}

// MARK: - 3. Waiting for the members

extension ClassicGroupTable {
    /// Shortens the extended sessions if this is the first member to reconnect, and it is prompt (``ReconnectionWait``). Those that are
    /// still missing then have one session timeout from now, or somewhat more if their client library may be slow to reconnect.
    func noteReconnection(of client: GroupClient, to group: LiveGroup, at now: Instant) {
        guard let wait = group.reconnectionWait.take(), wait.isEnded(byFirstReconnectionAt: now) else { return }
        for member in group.inOrder where member.connection == nil {
            var deadline = now + member.sessionTimeout
            // The image does not say which client library a member uses. Guess it from the member that has reconnected, and from the
            // missing member's client id, which may be its library's default.
            if !client.traits.contains(.reconnectsPromptly) || ClientTraits.reconnectsLate(clientID: member.info.clientID) {
                deadline = max(deadline, wait.promptUntil)
            }
            member.sessionDeadline = min(member.sessionDeadline, deadline)
            deadlines.watchSession(of: member, in: group, at: now)
        }
    }
}

extension Rebalancer {
    /// Cuts the extended session of a member that has sent no request to this leader back to its normal timeout. It may have died with the
    /// previous coordinator. In a stable group that only stalls its own partitions, but in a rebalance all members wait for it.
    func endExtendedSession(of member: LiveMember, in group: LiveGroup, at now: Instant) {
        guard member.connection == nil, member.lastSeen + member.sessionTimeout < member.sessionDeadline else { return }
        member.sessionDeadline = max(now, member.lastSeen + member.sessionTimeout)
        table.deadlines.armSession(of: member, in: group)
    }
}

// MARK: - 4. Members that rejoin

/// Distinguishes two kinds of JoinGroup request: one that a failover has caused, and one that asks for a rebalance.
///
/// Sarama, kafka-go, KafkaJS and ruby-kafka rejoin when they lose their coordinator, before they send another heartbeat. Commits do not
/// count as contact, because Sarama commits between the two.
struct MemberContact {
    private enum Path {
        /// The member has yet to reach this node, which took over from another coordinator.
        case formerCoordinator
        /// Another node forwards the member's requests over this connection. That node may fail too.
        case forwarded(ConnectionID)
        case direct
    }

    private var path = Path.direct
    /// The member leads the group and has rejoined the current generation, so its SyncGroup has an assignment to compare.
    var isReassigning = false

    /// False from a failover until the member's next JoinGroup, SyncGroup or Heartbeat request. A commit does not count.
    var hasFoundCoordinator: Bool { if case .formerCoordinator = path { false } else { true } }

    mutating func noteCoordinatorChange() { path = .formerCoordinator }

    /// Notes a JoinGroup, SyncGroup or Heartbeat request.
    mutating func noteRequest(from client: GroupClient) { path = client.isForwarded ? .forwarded(client.connection) : .direct }

    /// Whether the member may have lost its coordinator just before this request. The libraries that tolerate held heartbeats
    /// are also known not to rejoin when they lose their coordinator, so their JoinGroup has another cause.
    func wasInterrupted(before client: GroupClient) -> Bool {
        guard !client.traits.contains(.toleratesHeldHeartbeats) else { return false }
        return switch path {
        case .formerCoordinator: true
        case .forwarded(let connection): connection != client.connection
        case .direct: false
        }
    }
}

extension ClassicProtocol {
    /// Whether a consumer rejoins because of a failover, and its metadata has nothing new but its current assignment.
    func resumesWithAssignment(_ member: LiveMember, _ join: JoinAttempt, _ group: LiveGroup) -> Bool {
        guard case .stable = group.phase, group.protocolType == ConsumerProtocolBytes.protocolType,
            member.contact.isReassigning || member.contact.wasInterrupted(before: join.client),
            let logged = member.imageID.flatMap({ table.logged(group.name)?.members[$0] })
        else { return false }
        return SubscriptionComparison.onlyRestatesAssignment(join.protocols, of: logged, generation: group.generation)
    }

    /// Whether a group leader's requests may be due to a failover. It then stays in its generation and computes the assignment again, and
    /// only a different result starts a rebalance. Otherwise a leader rejoins to ask for a rebalance, which it gets at once, as in Kafka.
    func mayResume(_ member: LiveMember, in group: LiveGroup, from client: GroupClient) -> Bool {
        guard member.id == group.leader, group.protocolType == ConsumerProtocolBytes.protocolType else { return false }
        // This is KafkaJS's assignor. That library also rejoins whenever one of its partitions gets another leader.
        if group.protocolName == "RoundRobinAssigner" { return true }
        return member.contact.isReassigning || member.contact.wasInterrupted(before: client)
    }
}
