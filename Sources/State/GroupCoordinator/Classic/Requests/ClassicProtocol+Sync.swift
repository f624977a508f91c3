package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol
import NIOCore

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
        // The previous coordinator may have responded to the JoinGroup. A leader that has skipped the assignment sends none.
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
