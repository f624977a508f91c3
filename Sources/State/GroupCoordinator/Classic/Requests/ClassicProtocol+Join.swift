package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol
import NIOCore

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
            preparing.gathering?.quietUntil = now + rebalancer.joinQuiet
            group.phase = .preparing(preparing)
        } else {
            rebalancer.beginRebalance(of: group, cause, &decision)
            joinedLast(member, group)
        }
        rebalancer.completeIfReady(group, &decision)
    }

    /// A known member joins again.
    private func rejoin(_ member: LiveMember, _ join: JoinAttempt, _ group: LiveGroup, _ decision: inout GroupDecision) {
        let changes = member.info.protocols != join.protocols && !resumesWithAssignment(member, join, group)
        let isResuming = mayResume(member, in: group, from: join.client)
        table.touch(member, in: group, from: join.client, for: .joining, at: decision.now)
        let cause: RebalanceCause
        switch group.phase {
        case .empty: violated("an empty group must have no members")
        case .preparing:
            park(join, of: member, group, &decision)
            rebalancer.completeIfReady(group, &decision)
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
        joinedLast(member, group)
        rebalancer.completeIfReady(group, &decision)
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
        joinedLast(member, group)
    }

    func joinedLast(_ member: LiveMember, _ group: LiveGroup) {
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
