package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol
import NIOCore

// How a group of the classic protocol rebalances. Its members must agree on who belongs to the group and on who consumes what. The
// coordinator settles the first question, and each answer is a *generation*. One member, the *group leader*, settles the second. It is a
// client, and has nothing to do with the Raft leader on which this code runs.
//
// A rebalance has three steps, and this file follows them:
//
// 1. A member joins, changes its metadata, leaves or expires. The group enters `preparing`, and heartbeat responses tell the others to
//    rejoin. Each JoinGroup request is *parked*: it stays on its member, without a response.
// 2. The join phase ends when all members have rejoined, or at the rebalance timeout, which removes the dynamic members that have not.
//    It also waits for clients that were just given a member id, and for the initial delay of a group that was empty.
//    The coordinator logs the new generation and responds to the parked requests. The group enters `completing`.
// 3. The group leader sends the assignment in its SyncGroup request. The coordinator logs it, and gives each member its part. The group
//    is `stable`.
//
// The file ends with the removal of members. `MemberLiveness` has the timers, and ClassicFailover.swift continues on a new coordinator.
// Parked requests and deadlines exist only in the `LiveGroup`. `state.log` and `decision.respond` only queue: the shard sends a response
// once the records are committed (CoordinatorShard.swift).
//
// Invariants:
// - A generation or an assignment is committed before any member learns of it.
// - A member has at most one parked JoinGroup and one parked SyncGroup, and each gets exactly one response.
// - Forming a generation responds to every parked JoinGroup. The group then awaits a SyncGroup from every member, and a new rebalance
//   ends that wait.
// - A new generation's group leader is a member whose JoinGroup was parked.
// - Between decisions, a group in the phase `empty` has no members.

/// Serves the classic group protocol for one shard: JoinGroup, SyncGroup, Heartbeat and LeaveGroup. The last two are in `Requests/`.
package final class ClassicProtocol {
    package let liveness: MemberLiveness
    let state: GroupShardState
    let table: ClassicGroupTable
    let rebalancer: Rebalancer
    let admission: JoinAdmission
    let reporter: ClassicReporter

    init(state: GroupShardState) {
        let table = ClassicGroupTable(state: state)
        let rebalancer = Rebalancer(state: state, table: table)
        self.state = state
        self.table = table
        self.rebalancer = rebalancer
        liveness = MemberLiveness(state: state, table: table, rebalancer: rebalancer)
        admission = JoinAdmission(state: state, table: table)
        reporter = ClassicReporter(state: state, table: table)
    }
}

/// A group's state as its clients see it.
enum LivePhase {
    /// The group has no members, but may have pending member ids.
    case empty
    /// A rebalance is collecting JoinGroup requests.
    case preparing(Preparing)
    /// The generation is formed and logged; the leader's assignment is awaited.
    case completing(Syncing)
    /// Assigned. Members that have not fetched their assignment yet are still awaited.
    case stable(Syncing)

    struct Preparing {
        /// Dynamic members that have not rejoined by then are removed.
        var deadline: Instant
        /// Set only if the group was empty. No member has to rejoin then, but more new members may arrive.
        var initialDelay: InitialDelay?
        var draft: RebalanceDraft
    }

    /// The short wait for further members of a group that was empty. It ends at `quietUntil`, which each new member postpones, and at
    /// `until` at the latest.
    struct InitialDelay {
        var quietUntil: Instant
        var until: Instant
    }

    struct Syncing {
        /// When the generation was formed.
        var since: Instant
        /// Members that have not sent SyncGroup by then are removed.
        var deadline: Instant
    }
}

// MARK: - 1. Joining

/// A JoinGroup request that is being processed.
struct JoinAttempt {
    let request: JoinGroupRequest
    let version: Int16
    let client: GroupClient
    /// The request's protocols, copied out of the network buffer.
    let protocols: [MemberProtocol]
    let reply: Reply<JoinGroupResponse>
    var memberID: String

    init(
        request: JoinGroupRequest, version: Int16, client: GroupClient, protocols: [MemberProtocol],
        reply: @escaping Reply<JoinGroupResponse>
    ) {
        self.request = request
        self.version = version
        self.client = client
        self.protocols = protocols
        self.reply = reply
        memberID = request.memberId
    }

    var metadataBytes: Int { protocols.reduce(0) { $0 + $1.metadata.count } }

    func parked(at now: Instant) -> ParkedJoin { ParkedJoin(reply: reply, version: version, since: now) }
}

extension ClassicProtocol {
    /// Serves JoinGroup, all versions. The response is sent when the generation is formed. Errors, MEMBER_ID_REQUIRED and a rejoin that
    /// changes nothing get an immediate response.
    ///
    /// - v0: has no rebalance timeout, so the session timeout is used.
    /// - v4: a dynamic member without an id gets one and must join again (KIP-394). Older clients do not understand that response.
    /// - v5: static members (KIP-345).
    /// - v9: a static group leader that restarts gets the member list and skips the assignment (KIP-814).
    package func join(
        _ request: JoinGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<JoinGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        if let error = admission.refusal(of: request) {
            decision.respond(reply, .failed(error, member: request.memberId))
            return
        }
        let group = table.live[request.groupId] ?? LiveGroup(request.groupId)
        let protocols = request.protocols.map { MemberProtocol(name: $0.name, metadata: Bytes($0.metadata.readableBytesView)) }
        let join = JoinAttempt(request: request, version: version, client: client, protocols: protocols, reply: reply)
        if let error = admission.refusal(of: join, by: group) {
            // As in Kafka, the response has no member id if the group is full.
            let returnsID = error != .groupMaxSizeReached
            decision.respond(reply, .failed(error, member: returnsID ? join.memberID : ""))
            return
        }
        if join.memberID.isEmpty {
            joinWithoutID(join, group, &decision)
        } else if group.pending[join.memberID] != nil {
            group.removePending(join.memberID)
            table.deadlines.forgetPending()
            addMember(id: join.memberID, join, to: group, &decision)
        } else if let error = table.memberRefusal(join.memberID, instance: request.groupInstanceId, in: group) {
            decision.respond(reply, .failed(error, member: join.memberID))
        } else if let member = group.members[join.memberID] {
            rejoin(member, join, group, &decision)
        }
    }

    private func joinWithoutID(_ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        if let instance = join.request.groupInstanceId {
            if let old = group.instances[instance].flatMap({ group.members[$0] }) {
                replaceStatic(old, join, group, &decision)
            } else {
                addMember(id: makeMemberID(instance), join, to: group, &decision)
            }
        } else if join.version >= 4 {
            requireID(join, group, &decision)
        } else {
            addMember(id: makeMemberID(join.client.clientID), join, to: group, &decision)
        }
    }

    /// Responds with MEMBER_ID_REQUIRED, so that a client that times out and retries does not become two members (KIP-394).
    private func requireID(_ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        guard group.pending.count < state.limits.pendingMembersMax else {
            decision.respond(join.reply, .failed(.coordinatorNotAvailable, member: ""))
            return
        }
        let id = makeMemberID(join.client.clientID)
        let session = Duration.milliseconds(Int64(join.request.sessionTimeoutMs))
        let awaitedUntil = decision.now + min(session, state.limits.pendingAwaitMax)
        group.addPending(
            PendingMember(clientID: join.client.clientID, connection: join.client.connection, expiresAt: decision.now + session), id: id)
        table.keep(group)
        table.deadlines.arm(pending: id, of: group, at: awaitedUntil)
        decision.respond(join.reply, .failed(.memberIdRequired, member: id))
    }

    private func addMember(id: String, _ join: JoinAttempt, to group: LiveGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        let info = MemberImage(
            id: id, instanceID: join.request.groupInstanceId, clientID: join.client.clientID, clientHost: join.client.host,
            sessionTimeoutMilliseconds: join.request.sessionTimeoutMs, rebalanceTimeoutMilliseconds: join.request.rebalanceTimeoutMs,
            protocols: join.protocols)
        let member = LiveMember(info, imageID: nil, order: group.makeOrder(), idIsUnknownToClient: join.memberID.isEmpty, at: now)
        if group.members.isEmpty { group.protocolType = join.request.protocolType }
        group.add(member)
        table.keep(group)
        table.touch(member, in: group, from: join.client, for: .joining, at: now)
        group.park(join.parked(at: now), of: member)
        table.deadlines.armSession(of: member, in: group)
        liveness.supersede(by: member, in: group, &decision)
        let cause = RebalanceCause(.memberJoined, of: member, reason: join.request.reason)
        if case .preparing(var preparing) = group.phase {
            preparing.draft.note(cause)
            preparing.draft.lastToJoin = member.id
            preparing.initialDelay?.quietUntil = now + rebalancer.initialDelayPerMember
            group.phase = .preparing(preparing)
        } else {
            rebalancer.beginRebalance(of: group, cause, &decision)
            noteLastToJoin(member, group)
        }
        rebalancer.formGenerationIfReady(group, &decision)
    }

    /// A known member joins again. If its metadata is the same, it gets the current generation and no rebalance starts. A stable
    /// group's leader is the exception: it rejoins to ask for a rebalance, unless a failover has made it rejoin.
    private func rejoin(_ member: LiveMember, _ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        let changes = member.info.protocols != join.protocols && !resumesWithAssignment(member, join, group)
        let isResuming = mayResume(member, in: group, from: join.client)
        table.touch(member, in: group, from: join.client, for: .joining, at: decision.now)
        let cause: RebalanceCause
        switch group.phase {
        case .empty: violated("an empty group must have no members")
        case .preparing:
            park(join, of: member, group, &decision)
            rebalancer.formGenerationIfReady(group, &decision)
            return
        case .completing where !changes, .stable where !changes && (member.id != group.leader || isResuming):
            member.contact.isReassigning = member.id == group.leader
            table.deadlines.armSession(of: member, in: group)
            decision.respond(join.reply, group.joinResponse(to: member))
            return
        case .completing where member.id == group.leader, .stable where member.id == group.leader:
            let stated = join.request.reason ?? ""
            cause = RebalanceCause(.leaderRejoined, of: member, reason: stated.isEmpty && changes ? "its metadata had changed" : stated)
        case .completing, .stable: cause = RebalanceCause(.metadataChanged, of: member, reason: join.request.reason)
        }
        park(join, of: member, group, &decision)
        rebalancer.beginRebalance(of: group, cause, &decision)
        noteLastToJoin(member, group)
        rebalancer.formGenerationIfReady(group, &decision)
    }

    /// Updates the member's protocols and timeouts from the request, and parks the request.
    func park(_ join: JoinAttempt, of member: LiveMember, _ group: LiveGroup, _ decision: inout GroupDecision) {
        group.setProtocols(join.protocols, of: member)
        member.info.sessionTimeoutMilliseconds = join.request.sessionTimeoutMs
        member.info.rebalanceTimeoutMilliseconds = join.request.rebalanceTimeoutMs
        table.touch(member, in: group, from: join.client, for: .joining, at: decision.now)
        // The member already has a parked JoinGroup. Fail that one, so that no request is left without a response.
        if let older = group.takeJoin(of: member) { decision.respond(older.reply, .failed(.rebalanceInProgress, member: member.id)) }
        group.park(join.parked(at: decision.now), of: member)
        table.deadlines.armSession(of: member, in: group)
        noteLastToJoin(member, group)
    }

    /// Records whom the rebalance has waited for the longest, for the group's history.
    func noteLastToJoin(_ member: LiveMember, _ group: LiveGroup) {
        guard case .preparing(var preparing) = group.phase else { return }
        preparing.draft.lastToJoin = member.id
        group.phase = .preparing(preparing)
    }

    /// Kafka's format: the instance or client id, then a UUID. A very long name is truncated, so that the id fits in a protocol string.
    func makeMemberID(_ name: String) -> String {
        let name = name.prefix(bytesMax: 1024)
        let high = (state.random.next() & 0xFFFF_FFFF_FFFF_0FFF) | 0x0000_0000_0000_4000
        let low = (state.random.next() & 0x3FFF_FFFF_FFFF_FFFF) | 0x8000_0000_0000_0000
        func hex(_ bits: UInt64, _ digits: Int) -> String {
            let text = String(bits & (1 << (4 * UInt64(digits)) - 1), radix: 16)
            return String(repeating: "0", count: digits - text.count) + text
        }
        return "\(name)-\(hex(high >> 32, 8))-\(hex(high >> 16, 4))-\(hex(high, 4))-\(hex(low >> 48, 4))-\(hex(low, 12))"
    }
}

extension ClassicProtocol {
    /// Replaces a static member whose client has restarted, under a new member id (KIP-345). Requests with the old id are fenced.
    ///
    /// A stable group does not rebalance if it would select the same protocol again.
    func replaceStatic(_ old: LiveMember, _ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        let now = decision.now
        var info = old.info
        info.id = makeMemberID(join.request.groupInstanceId ?? "")
        info.clientID = join.client.clientID
        info.clientHost = join.client.host
        info.protocols = join.protocols
        info.sessionTimeoutMilliseconds = join.request.sessionTimeoutMs
        info.rebalanceTimeoutMilliseconds = join.request.rebalanceTimeoutMs
        let member = LiveMember(info, imageID: old.imageID, order: old.order, idIsUnknownToClient: true, at: now)
        let formerLeader = group.leader ?? ""
        rebalancer.discard(old, from: group, answering: .fencedInstanceId, &decision)
        group.add(member)
        if formerLeader == old.id { group.leader = member.id }
        if let bytes = group.formerAssignments.removeValue(forKey: old.id) { group.formerAssignments[member.id] = bytes }
        table.touch(member, in: group, from: join.client, for: .joining, at: now)
        table.deadlines.armSession(of: member, in: group)

        switch group.phase {
        case .empty: violated("an empty group must have no members")
        case .preparing:
            park(join, of: member, group, &decision)
            rebalancer.formGenerationIfReady(group, &decision)
        case .stable where Name(group.chooseProtocol()) == group.protocolName.map(Name.init):
            replaceWithoutRebalance(old.id, member, formerLeader: formerLeader, join, group, &decision)
        case .stable, .completing:
            // The leader may be assigning to the old id at this moment.
            park(join, of: member, group, &decision)
            rebalancer.beginRebalance(of: group, RebalanceCause(.staticReplaced, of: member, reason: join.request.reason), &decision)
            noteLastToJoin(member, group)
            rebalancer.formGenerationIfReady(group, &decision)
        }
    }

    /// Gives the new member the generation and the assignment of the member with the id `old`.
    private func replaceWithoutRebalance(
        _ old: String, _ member: LiveMember, formerLeader: String, _ join: JoinAttempt, _ group: LiveGroup,
        _ decision: inout GroupDecision
    ) {
        member.imageID = member.id
        member.idIsUnknownToClient = false
        state.log(.memberReplaced(old: old, with: member.info), of: group.name, in: &decision)
        var response = group.joinResponse(to: member)
        if join.version >= 9 {
            response.skipAssignment = member.id == group.leader
        } else {
            // Before v9 a client cannot skip the assignment, so it must not see itself as the group leader.
            response.leader = formerLeader
            response.members = []
        }
        decision.respond(join.reply, response)
    }
}

// MARK: - 2. The join phase

/// Moves a classic group through a rebalance: starts it, waits until the members have rejoined, and logs the new generation.
final class Rebalancer {
    let state: GroupShardState
    let table: ClassicGroupTable

    init(state: GroupShardState, table: ClassicGroupTable) {
        self.state = state
        self.table = table
    }

    /// How long a group that was empty waits for a further member.
    var initialDelayPerMember: Duration { max(state.limits.joinQuiet, state.settings.initialRebalanceDelay) }

    /// Makes the members rejoin. Parked SyncGroup requests and held heartbeats get REBALANCE_IN_PROGRESS. If a JoinGroup is the cause, the
    /// caller has already parked it.
    func beginRebalance(of group: LiveGroup, _ cause: RebalanceCause, _ decision: inout GroupDecision) {
        let now = decision.now
        var initialDelay: LivePhase.InitialDelay?
        switch group.phase {
        case .empty:
            let waitMax = state.settings.initialRebalanceDelay > .zero ? group.rebalanceTimeout : state.limits.joinWaitMax
            initialDelay = LivePhase.InitialDelay(quietUntil: now + initialDelayPerMember, until: now + waitMax)
        case .preparing: violated("a rebalance must not start while one is being prepared")
        case .completing: group.formerAssignments = [:]
        case .stable: break
        }
        for member in group.inOrder {
            group.setAwaitsSync(false, of: member)
            if let sync = member.takeSync() { decision.respond(sync.reply, .failed(.rebalanceInProgress)) }
            member.respondToHeartbeat(.rebalanceInProgress, &decision)
            endExtendedSession(of: member, in: group, at: now)
        }
        invariant(group.unsynced == 0, "a group that starts a rebalance must await no SyncGroup")
        var draft = RebalanceDraft(begunAt: decision.wallTime, begun: now)
        draft.note(cause)
        let deadline = now + group.rebalanceTimeout
        group.phase = .preparing(LivePhase.Preparing(deadline: deadline, initialDelay: initialDelay, draft: draft))
        table.deadlines.armPhase(of: group)
    }

    /// Forms the generation if there are no more members to wait for.
    func formGenerationIfReady(_ group: LiveGroup, _ decision: inout GroupDecision) {
        guard case .preparing(let preparing) = group.phase, group.joined > 0 else { return }
        if let initialDelay = preparing.initialDelay {
            let isQuiet = group.awaited.isEmpty && initialDelay.quietUntil <= decision.now
            guard isQuiet || initialDelay.until <= decision.now else {
                table.deadlines.armPhase(of: group)
                return
            }
        } else if !group.hasAllJoined {
            return
        }
        formGeneration(group, preparing.draft, &decision)
    }

    /// Handles the rebalance timeout by removing the dynamic members that have not rejoined. Static members stay until their session
    /// expires (KIP-345), but the rebalance does not wait for them.
    func dropUnjoined(from group: LiveGroup, _ preparing: LivePhase.Preparing, _ decision: inout GroupDecision) {
        var preparing = preparing
        let waited = (decision.now - preparing.draft.begun).milliseconds
        let dropped = group.inOrder.filter { $0.join == nil && !$0.isStatic }
        for member in dropped {
            preparing.draft.note(RebalanceCause(.notRejoined, of: member, milliseconds: waited))
            discard(member, from: group, answering: .unknownMemberId, &decision)
        }
        group.awaited = []
        if group.joined > 0 {
            formGeneration(group, preparing.draft, &decision)
            return
        }
        if group.members.isEmpty {
            becomeEmpty(group, preparing.draft, &decision)
        } else {
            logRemoval(of: dropped, from: group, &decision)
            // Only static members remain, and none has rejoined. Keep waiting until one does or their sessions expire.
            preparing.deadline = decision.now + group.rebalanceTimeout
            group.phase = .preparing(preparing)
            table.deadlines.armPhase(of: group)
        }
    }

    /// Ends the join phase. Every member that is still in the group enters the generation, whether it has rejoined or not, so the
    /// caller must first remove those that should not (``dropUnjoined(from:_:_:)``).
    private func formGeneration(_ group: LiveGroup, _ draft: RebalanceDraft, _ decision: inout GroupDecision) {
        let now = decision.now
        let members = group.inOrder
        if let leader = group.leader, group.members[leader]?.join != nil {
            // The group leader has rejoined and remains the leader.
        } else {
            group.leader = members.first { $0.join != nil }?.id
        }
        guard let leader = group.leader else { violated("a generation must have a member that joined") }
        let former = table.logged(group.name)
        let generation = Self.next(former?.generation ?? 0)
        let protocolName = group.chooseProtocol()
        group.formerAssignments = [:]
        for member in members {
            guard let imageID = member.imageID, let bytes = former?.members[imageID]?.assignment, !bytes.isEmpty else { continue }
            group.formerAssignments[member.id] = bytes
        }
        state.log(
            .generation(
                GroupRecord.Generation(
                    number: generation, protocolType: group.protocolType ?? "", protocolName: protocolName, leader: leader,
                    members: members.map(\.info), fact: draft.fact(generation: generation, members: members.count, at: decision))),
            of: group.name, in: &decision)
        group.generation = generation
        group.protocolName = protocolName
        for member in members {
            member.imageID = member.id
            group.setAwaitsSync(true, of: member)
            guard let join = group.takeJoin(of: member) else { continue }
            member.idIsUnknownToClient = false
            if member.absence == nil {
                member.heard(at: now)
                table.deadlines.armSession(of: member, in: group)
            }
            decision.respond(join.reply, group.joinResponse(to: member))
        }
        invariant(group.joined == 0, "forming a generation must respond to every parked JoinGroup")
        invariant(group.unsynced == members.count, "a new generation must await a SyncGroup from each of its members")
        group.phase = .completing(LivePhase.Syncing(since: now, deadline: now + group.rebalanceTimeout))
        table.deadlines.armPhase(of: group)
    }

    /// Generations wrap to 1 after 2^31 - 1.
    static func next(_ generation: Int32) -> Int32 { generation == .max ? 1 : generation + 1 }
}

// MARK: - 3. Distributing the assignment

extension ClassicProtocol {
    /// Serves SyncGroup, all versions. The group leader sends the assignment, and the other members' responses wait for it.
    ///
    /// - v3: static members (KIP-345).
    /// - v5: names the protocol, which must match the generation's (KIP-559).
    package func sync(
        _ request: SyncGroupRequest, version: Int16, from client: GroupClient, reply: @escaping Reply<SyncGroupResponse>,
        _ decision: inout GroupDecision
    ) {
        if let error = refusal(of: request, version: version) {
            decision.respond(reply, .failed(error))
            return
        }
        guard let group = table.live[request.groupId], let member = group.members[request.memberId] else {
            decision.respond(reply, .failed(.unknownMemberId))
            return
        }
        // Whether this is an assignment that the group leader has computed again because of a failover. Either this node responded to
        // its JoinGroup (`contact.isReassigning`), or the previous coordinator did, and only the assignments in the request show it. A
        // static leader that was told to skip the assignment sends none, which must not count as a different assignment.
        let isReassigning = mayResume(member, in: group, from: client) && (member.contact.isReassigning || !request.assignments.isEmpty)
        member.contact.isReassigning = false
        table.touch(member, in: group, from: client, for: .joining, at: decision.now)
        switch group.phase {
        case .empty, .preparing: decision.respond(reply, .failed(.rebalanceInProgress))
        case .completing where member.id == group.leader && !hasRoom(for: request, from: client):
            decision.respond(reply, .failed(.policyViolation))
        case .completing(let syncing):
            group.setAwaitsSync(false, of: member)
            // The member already has a parked SyncGroup. Fail that one, so that no request is left without a response.
            if let older = member.takeSync() { decision.respond(older.reply, .failed(.rebalanceInProgress)) }
            member.sync = ParkedSync(reply: reply)
            if member.id == group.leader { assign(request, group, syncing, &decision) }
        case .stable:
            if isReassigning, let logged = table.logged(group.name),
                let change = AssignmentComparison.difference(of: assignments(in: request, to: group), from: logged)
            {
                // The partitions of a static member that was replaced meanwhile only seem to be missing.
                let namesStranger = request.assignments.contains { group.members[$0.memberId] == nil }
                let reason = namesStranger ? "its assignment named an unknown member" : change
                rebalancer.beginRebalance(of: group, RebalanceCause(.leaderRejoined, of: member, reason: reason), &decision)
                return decision.respond(reply, .failed(.rebalanceInProgress))
            }
            group.setAwaitsSync(false, of: member)
            let assignment = member.imageID.flatMap { table.logged(group.name)?.members[$0]?.assignment } ?? []
            decision.respond(reply, syncResponse(assignment, of: group))
        }
    }

    private func refusal(of request: SyncGroupRequest, version: Int16) -> ErrorCode? {
        if version >= 5, request.protocolType == nil || request.protocolName == nil { return .inconsistentGroupProtocol }
        if request.groupId.isEmpty { return .invalidGroupId }
        guard let group = table.live[request.groupId] else { return table.refusal(forAbsent: request.groupId) }
        if let error = table.memberRefusal(request.memberId, instance: request.groupInstanceId, in: group) { return error }
        if request.generationId != group.generation { return .illegalGeneration }
        if let type = request.protocolType, Name(type) != group.protocolType.map(Name.init) { return .inconsistentGroupProtocol }
        if let name = request.protocolName, Name(name) != group.protocolName.map(Name.init) { return .inconsistentGroupProtocol }
        let bytes = request.assignments.reduce(0) { $0 + $1.assignment.readableBytes }
        return bytes <= state.limits.groupMetadataBytesMax ? nil : .invalidRequest
    }

    private func hasRoom(for request: SyncGroupRequest, from client: GroupClient) -> Bool {
        let bytes = request.assignments.reduce(0) { $0 + $1.assignment.readableBytes }
        return state.memory.admits(bytes - (state.memory.shard[request.groupId]?.assignments ?? 0), for: request.groupId, by: client)
    }

    private func assignments(in request: SyncGroupRequest, to group: LiveGroup) -> [String: Bytes] {
        var byMember: [String: Bytes] = [:]
        for entry in request.assignments where group.members[entry.memberId] != nil {
            byMember[entry.memberId] = Bytes(entry.assignment.readableBytesView)
        }
        return byMember
    }

    /// Logs the group leader's assignment, and responds to the parked SyncGroup requests.
    private func assign(
        _ request: SyncGroupRequest, _ group: LiveGroup, _ syncing: LivePhase.Syncing, _ decision: inout GroupDecision
    ) {
        let byMember = assignments(in: request, to: group)
        let took = (decision.now - syncing.since).milliseconds
        state.log(.assignment(generation: group.generation, byMember: byMember, syncMilliseconds: took), of: group.name, in: &decision)
        group.phase = .stable(syncing)
        group.formerAssignments = [:]
        for member in group.inOrder {
            guard let sync = member.takeSync() else { continue }
            if member.absence == nil { member.heard(at: decision.now) }
            decision.respond(sync.reply, syncResponse(byMember[member.id] ?? [], of: group))
        }
    }

    private func syncResponse(_ assignment: Bytes, of group: LiveGroup) -> SyncGroupResponse {
        var response = SyncGroupResponse()
        response.protocolType = group.protocolType
        response.protocolName = group.protocolName
        response.assignment = ByteBuffer(bytes: assignment)
        return response
    }
}

// MARK: - Removing members

extension Rebalancer {
    /// Removes members that left, expired or were evicted. Their parked requests fail with `error`, and the rest of the group rebalances.
    func remove(
        _ leavers: [(member: LiveMember, cause: RebalanceCause)], from group: LiveGroup, answering error: ErrorCode,
        _ decision: inout GroupDecision
    ) {
        guard let first = leavers.first else { return }
        for (member, _) in leavers { discard(member, from: group, answering: error, &decision) }
        if group.members.isEmpty {
            var draft = RebalanceDraft(begunAt: decision.wallTime, begun: decision.now)
            if case .preparing(let preparing) = group.phase { draft = preparing.draft }
            for (_, cause) in leavers { draft.note(cause) }
            becomeEmpty(group, draft, &decision)
            return
        }
        switch group.phase {
        case .empty: violated("an empty group must have no members to remove")
        case .preparing(var preparing):
            for (_, cause) in leavers { preparing.draft.note(cause) }
            group.phase = .preparing(preparing)
            formGenerationIfReady(group, &decision)
            // If a generation was formed, its record lists the members, so the removal needs no record of its own.
            if case .preparing = group.phase { logRemoval(of: leavers.map(\.member), from: group, &decision) }
        case .completing, .stable:
            logRemoval(of: leavers.map(\.member), from: group, &decision)
            beginRebalance(of: group, first.cause, &decision)
            for (_, cause) in leavers.dropFirst() { note(cause, in: group) }
        }
    }

    /// Removes the member from the live group and fails its parked requests. Logs nothing.
    func discard(_ member: LiveMember, from group: LiveGroup, answering error: ErrorCode, _ decision: inout GroupDecision) {
        let join = group.takeJoin(of: member)
        let sync = member.takeSync()
        group.remove(member)
        table.deadlines.forget(member.sessionArmedAt)
        table.deadlines.forget(member.holdArmedAt)
        if let join { decision.respond(join.reply, .failed(error, member: member.id)) }
        if let sync { decision.respond(sync.reply, .failed(error)) }
        member.respondToHeartbeat(error, &decision)
    }

    func logRemoval(of members: [LiveMember], from group: LiveGroup, _ decision: inout GroupDecision) {
        let ids = members.compactMap(\.imageID)
        guard !ids.isEmpty else { return }
        state.log(.membersRemoved(ids, at: decision.wallTime), of: group.name, in: &decision)
        group.generation = table.logged(group.name)?.generation ?? 0
    }

    func note(_ cause: RebalanceCause, in group: LiveGroup) {
        guard case .preparing(var preparing) = group.phase else { return }
        preparing.draft.note(cause)
        group.phase = .preparing(preparing)
    }

    /// Called when the last member is gone. Logs a generation without members, which records the cause.
    func becomeEmpty(_ group: LiveGroup, _ draft: RebalanceDraft, _ decision: inout GroupDecision) {
        invariant(group.members.isEmpty, "only a group without members may become empty")
        if let former = table.logged(group.name), !former.members.isEmpty {
            let number = Self.next(former.generation)
            var fact = draft.fact(generation: number, members: 0, at: decision)
            // Replay derives `emptySince` from this. Make that the current time, even if the wall clock jumped during the rebalance.
            fact.begunAt = WallTime(milliseconds: decision.wallTime.milliseconds.saturatingAdd(-fact.joinMilliseconds))
            let type = group.protocolType ?? ""
            let nobody = GroupRecord.Generation(
                number: number, protocolType: type, protocolName: "", leader: "", members: [], fact: fact)
            state.log(.generation(nobody), of: group.name, in: &decision)
            group.generation = number
        }
        group.phase = .empty
        group.leader = nil
        group.protocolName = nil
        group.formerAssignments = [:]
        table.forgetIfIdle(group)
    }
}
