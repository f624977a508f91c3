import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Serves JoinGroup, SyncGroup, Heartbeat and LeaveGroup for consumer groups that have members.
///
/// A classic member's generation is its member epoch, and the coordinator assigns. The member takes its steps in JoinGroup, whose
/// subscription names the partitions that it still owns. Heartbeat tells it when to rejoin.
struct ClassicMemberBridge {
    /// A client whose id was forgotten only has to ask for another, and only if it claims partitions.
    private static let issuedIDsMax = 1024

    let roster: ConsumerRoster
    let classic: ClassicProtocol

    private var state: GroupShardState { roster.state }
    private var table: ConsumerGroupTable { roster.table }
    private var reconciler: MemberReconciler { MemberReconciler(state: state, table: table) }

    /// Responds at once, without a group leader and without members.
    func join(
        _ request: JoinGroupRequest, version: Int16, to group: LiveConsumerGroup, from client: GroupClient, _ decision: inout GroupDecision
    ) -> JoinGroupResponse {
        do throws(MemberRefusal) {
            if let code = classic.admission.refusal(of: request) { return .failed(code, member: request.memberId) }
            let former = try formerMember(of: request, in: group)
            let protocols = request.protocols.map { MemberProtocol(name: $0.name, metadata: Bytes($0.metadata.readableBytesView)) }
            let joiner = MemberImage(
                id: request.memberId, instanceID: request.groupInstanceId ?? former.flatMap { group.logged($0).info.instanceID },
                clientID: client.clientID, clientHost: client.host, sessionTimeoutMilliseconds: request.sessionTimeoutMs,
                rebalanceTimeoutMilliseconds: request.rebalanceTimeoutMs, protocols: protocols)
            guard isCompatible(request, former: former, with: group) else { return .failed(.inconsistentGroupProtocol, member: "") }
            let isNewID = request.memberId.isEmpty
            let id = isNewID ? classic.makeMemberID(request.groupInstanceId ?? client.clientID) : request.memberId
            if isNewID, request.groupInstanceId == nil, version >= 4 {
                if group.issuedIDs.count >= Self.issuedIDsMax { group.issuedIDs = [] }
                group.issuedIDs.insert(Name(id).hashValue)
                return .failed(.memberIdRequired, member: id)
            }
            guard let (info, owned) = GroupMigration.parse(joiner) else { return .failed(.inconsistentGroupProtocol, member: "") }
            // A member that was removed must learn that its partitions are lost. Otherwise it would commit their old offsets.
            if !isNewID, former == nil, group.issuedIDs.remove(Name(id).hashValue) == nil, !owned.isEmpty {
                return .failed(.unknownMemberId, member: "")
            }
            try roster.checkRoom(for: info, id: id, replacing: former.map { group.logged($0) }, in: group.name, from: client)

            let member = roster.enroll(id, as: info, replacing: isNewID ? former : nil, in: group, reason: request.reason, &decision)
            touch(member, in: group, from: client, &decision)
            roster.planner.refresh(group, &decision)
            reconciler.advance(member, in: group, owned: held(by: member, in: group, among: owned), &decision)
            member.rebalanceDeadline = (decision.now + info.rebalanceTimeout, .notSynced)
            table.armExpiry(of: member, in: group)
            var response = JoinGroupResponse()
            response.generationId = group.logged(member).progress.epoch
            response.memberId = id
            response.protocolType = request.protocolType
            response.protocolName = protocols.first?.name
            // It may have replaced the last member of the consumer protocol.
            if isNewID, former != nil { _ = roster.migration.downgradeIfReady(group, &decision) }
            return response
        } catch {
            return .failed(error.code, member: "")
        }
    }

    /// The member that rejoins, or the static member that is replaced; nil for a new member.
    private func formerMember(of request: JoinGroupRequest, in group: LiveConsumerGroup) throws(MemberRefusal) -> LiveConsumer? {
        let former: LiveConsumer?
        if request.memberId.isEmpty {
            former = request.groupInstanceId.flatMap { group.member(instance: $0) }
        } else if request.groupInstanceId != nil || group.members[request.memberId] != nil {
            former = try classicMember(request.memberId, instance: request.groupInstanceId, in: group)
        } else {
            former = nil
        }
        if former == nil { try roster.checkPlace(among: group.members.count) }
        return former
    }

    /// All classic members must share a protocol, so that the group can become classic again.
    private func isCompatible(_ request: JoinGroupRequest, former: LiveConsumer?, with group: LiveConsumerGroup) -> Bool {
        let settings = state.catalog.settings
        // Without migration, a group never mixes the two protocols (KAFKA-20640).
        guard settings.allowsUpgrade || settings.allowsDowngrade || former.flatMap({ group.logged($0).info.classic }) != nil else {
            return false
        }
        let index = group.logged.index
        return request.protocolType == ConsumerProtocolBytes.protocolType
            && request.protocols.contains { index.protocolSupporters[$0.name] ?? 0 == index.classicMembers }
    }

    /// Those of the member's partitions that it names as owned.
    private func held(by member: LiveConsumer, in group: LiveConsumerGroup, among owned: [GroupPartition]) -> Set<GroupTopicPartition> {
        let owned = Set(owned)
        var held: Set<GroupTopicPartition> = []
        for run in group.logged(member).progress.holdings.map(\.item).byTopic {
            guard let name = group.name(ofTopic: run.topic) else { continue }
            for partition in run.partitions where owned.contains(GroupPartition(topic: name, partition: partition)) {
                held.insert(GroupTopicPartition(topic: run.topic, partition: partition))
            }
        }
        return held
    }

    /// Returns the member's assignment. Assignments in the request are ignored.
    func sync(
        _ request: SyncGroupRequest, version: Int16, in group: LiveConsumerGroup, from client: GroupClient, _ decision: inout GroupDecision
    ) -> SyncGroupResponse {
        if version >= 5, request.protocolType == nil || request.protocolName == nil { return .failed(.inconsistentGroupProtocol) }
        let member: LiveConsumer
        do throws(MemberRefusal) {
            member = try classicMember(request.memberId, instance: request.groupInstanceId, generation: request.generationId, in: group)
        } catch {
            return .failed(error.code)
        }
        let logged = group.logged(member)
        let names = logged.info.classic?.protocols.map(\.name) ?? []
        guard request.protocolType ?? ConsumerProtocolBytes.protocolType == ConsumerProtocolBytes.protocolType,
            request.protocolName.map({ names.contains($0) }) ?? true
        else { return .failed(.inconsistentGroupProtocol) }
        touch(member, in: group, from: client, &decision)
        // A member that has to revoke needs its assignment to know what.
        if logged.progress.epoch != group.logged.assignmentEpoch, logged.progress.revoking.isEmpty { return .failed(.rebalanceInProgress) }
        member.rebalanceDeadline = nil
        var response = SyncGroupResponse()
        response.protocolType = request.protocolType
        response.protocolName = request.protocolName
        response.assignment = group.classicAssignment(of: logged)
        _ = roster.migration.downgradeIfReady(group, &decision)
        return response
    }

    /// - Parameter holdFor: how long the response may be held; nil to respond at once.
    func heartbeat(
        _ request: HeartbeatRequest, in group: LiveConsumerGroup, from client: GroupClient, holdFor: Duration?,
        reply: @escaping Reply<HeartbeatResponse>, _ decision: inout GroupDecision
    ) {
        let member: LiveConsumer
        do throws(MemberRefusal) {
            member = try classicMember(request.memberId, instance: request.groupInstanceId, generation: request.generationId, in: group)
        } catch {
            return decision.respond(reply, HeartbeatResponse(error.code))
        }
        let now = decision.now
        // After a rebalance the time since the last heartbeat says nothing about the interval.
        let former = member.classicHeartbeat
        let interval = former?.arrival == member.lastSeen ? now - member.lastSeen : former?.interval
        member.classicHeartbeat = (now, interval)
        touch(member, in: group, from: client, &decision)
        member.holdTolerance.replicate(for: member.id, of: group.name, in: state, &decision)
        let holdFor = member.holdTolerance.allowsHold ? holdFor : nil
        let hold = ClassicProtocol.hold(atMost: holdFor, interval: interval, session: member.sessionDeadline - now, state.limits)
        resume(ParkedHeartbeat(reply: reply, until: now + (hold ?? .zero)), of: member, in: group, &decision)
    }

    /// Responds to a heartbeat if the member has to rejoin or the hold is over, and otherwise holds it.
    func resume(_ heartbeat: ParkedHeartbeat, of member: LiveConsumer, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        roster.planner.refresh(group, &decision)
        let logged = group.logged(member)
        if reconciler.hasStep(for: logged, in: group) {
            if member.rebalanceDeadline == nil { member.rebalanceDeadline = (decision.now + logged.info.rebalanceTimeout, .notRejoined) }
            table.armExpiry(of: member, in: group)
            decision.respondToHeartbeat(heartbeat.reply, .rebalanceInProgress)
        } else if heartbeat.until > decision.now {
            table.hold(.classic(heartbeat), of: member, in: group, until: heartbeat.until)
        } else {
            decision.respondToHeartbeat(heartbeat.reply, .none)
        }
    }

    /// Removes members of either protocol. An admin can name a static member by its instance id alone.
    func leave(
        _ request: LeaveGroupRequest, version: Int16, from group: LiveConsumerGroup, client: GroupClient, _ decision: inout GroupDecision
    ) -> LeaveGroupResponse {
        var leavers: [(member: LiveConsumer, cause: RebalanceCause)] = []
        var taken: Set<Name> = []
        let response = LeaveGroupResponse(to: request, version: version) { identity in
            let holder = identity.groupInstanceId.flatMap { group.member(instance: $0) }
            let member: LiveConsumer
            do throws(MemberRefusal) {
                member = try group.find(
                    identity.memberId.isEmpty ? holder?.id ?? "" : identity.memberId, instance: identity.groupInstanceId)
            } catch {
                return error.code
            }
            guard taken.insert(Name(member.id)).inserted else { return .unknownMemberId }
            let logged = group.logged(member)
            let isOwn = member.connection?.id == client.connection || logged.info.clientID.hasSameBytes(as: client.clientID)
            leavers.append((member, RebalanceCause(isOwn ? .memberLeft : .memberRemoved, of: logged, reason: identity.reason)))
            return .none
        }
        roster.remove(leavers, from: group, &decision)
        return response
    }

    private func classicMember(
        _ id: String, instance: String?, generation: Int32? = nil, in group: LiveConsumerGroup
    ) throws(MemberRefusal) -> LiveConsumer {
        let member = try group.find(id, instance: instance)
        let logged = group.logged(member)
        guard logged.info.classic != nil else { throw MemberRefusal(.unknownMemberId, "The member uses the consumer protocol.") }
        if let generation, generation != logged.progress.epoch { throw MemberRefusal(.illegalGeneration, "The generation is not current.") }
        return member
    }

    private func touch(_ member: LiveConsumer, in group: LiveConsumerGroup, from client: GroupClient, _ decision: inout GroupDecision) {
        member.noteRequest(from: client)
        table.failHeartbeat(of: member, in: group, with: .none, &decision)
        let session = table.sessionTimeout(of: group.logged(member).info, in: group)
        table.touch(member, in: group, from: client, session: session, at: decision.now)
    }
}
