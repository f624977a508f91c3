package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

/// Serves ShareGroupHeartbeat for one shard. A member revokes nothing, so it gets its assignment with its next heartbeat.
package struct ShareHeartbeats {
    /// ShareFetch accepts no longer member id.
    private static let memberIDBytesMax = 36

    let state: GroupShardState
    let table: ShareGroupTable
    let keeper: ShareStateKeeper

    /// - Parameter followsRecovery: whether a partition may just have lost the group's state in an unclean election.
    package func heartbeat(
        _ request: ShareGroupHeartbeatRequest, from client: GroupClient, followsRecovery: Bool = false,
        reply: @escaping Reply<ShareGroupHeartbeatResponse>, _ decision: inout GroupDecision
    ) {
        do throws(MemberRefusal) {
            if let problem = problem(with: request) { throw MemberRefusal(.invalidRequest, problem) }
            if followsRecovery { keeper.hastenAudit(of: request.groupId) }
            var response = request.memberEpoch < 0 ? try leave(request, &decision) : try serve(request, from: client, &decision)
            response.errorMessage = nil
            // A response that changes nothing does no harm when it comes from a deposed coordinator.
            let isHarmless = response.assignment == nil && response.memberEpoch == request.memberEpoch
            if isHarmless { decision.answerUnconfirmed(reply, response) } else { decision.respond(reply, response) }
        } catch {
            decision.respond(
                reply,
                .with {
                    $0.errorCode = error.code
                    $0.errorMessage = error.message
                    $0.memberId = nil
                })
        }
    }

    private func problem(with request: ShareGroupHeartbeatRequest) -> String? {
        func isBlank(_ text: String?) -> Bool { text?.utf8.allSatisfy { $0 <= 0x20 } ?? false }
        let names = request.subscribedTopicNames ?? []
        if isBlank(request.memberId) || request.memberId.utf8.count > Self.memberIDBytesMax {
            return "MemberId must have 1 to \(Self.memberIDBytesMax) characters."
        }
        if isBlank(request.groupId) { return "GroupId can't be empty." }
        if isBlank(request.rackId) { return "RackId can't be empty." }
        if request.memberEpoch < HeartbeatContents.leaveEpoch { return "MemberEpoch is invalid." }
        if request.memberEpoch == 0, names.isEmpty { return "A join must have SubscribedTopicNames." }
        guard names.reduce(0, { $0 + 2 + $1.utf8.count }) > state.limits.memberMetadataBytesMax else { return nil }
        return "SubscribedTopicNames exceeds limits.groups.member-metadata-bytes-max."
    }

    private func leave(
        _ request: ShareGroupHeartbeatRequest, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> ShareGroupHeartbeatResponse {
        guard state.membership(of: request.groupId)?.share != nil else {
            throw MemberRefusal(.groupIdNotFound, "There is no share group with this id.")
        }
        let (group, member) = try find(request)
        table.remove(member, from: group, &decision)
        return .with {
            $0.memberId = request.memberId
            $0.memberEpoch = request.memberEpoch
        }
    }

    /// The group may have been deleted. Kafka's GROUP_ID_NOT_FOUND is fatal; after UNKNOWN_MEMBER_ID the client joins again.
    private func find(_ request: ShareGroupHeartbeatRequest) throws(MemberRefusal) -> (LiveShareGroup, LiveShareMember) {
        guard let group = table.live[request.groupId], let member = group.members[request.memberId] else {
            throw MemberRefusal(.unknownMemberId, "The group has no such member.")
        }
        return (group, member)
    }

    private func serve(
        _ request: ShareGroupHeartbeatRequest, from client: GroupClient, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> ShareGroupHeartbeatResponse {
        let settings = state.catalog.shareSettings(of: request.groupId)
        if request.memberEpoch == 0 {
            try checkJoin(request, settings, decision)
        } else if try find(request).0.logged.assignmentEpoch < request.memberEpoch {
            throw MemberRefusal(.fencedMemberEpoch, "The member epoch is higher than the group's. Join again.")
        }
        let (group, member) = try enroll(request, from: client, &decision)
        member.pace.noteHeartbeat(
            of: client.traits, isReconnected: member.connection.map { $0 != client.connection } ?? false,
            crowd: table.load.members(sharingWithGroupOf: group.members.count), settings.timing, state.limits)
        member.connection = client.connection
        table.renew(member, in: group, session: settings.timing.sessionTimeout, interval: member.pace.interval, at: decision.now)
        table.noteReconnection(to: group, session: settings.timing.sessionTimeout, at: decision.now)
        keeper.advance(group, &decision)
        ShareAssignments(state: state, group: group).refresh(settings, &decision)
        try checkRejection(of: member, in: group, &decision)

        member.epoch = group.logged.assignmentEpoch
        var response = ShareGroupHeartbeatResponse()
        response.memberId = member.id
        response.memberEpoch = member.epoch
        response.heartbeatIntervalMs = member.pace.advertise()
        // This also repeats an assignment whose response was lost.
        if request.memberEpoch < member.assignedIn || request.subscribedTopicNames != nil {
            var assignment = ShareGroupHeartbeatResponse.Assignment()
            assignment.topicPartitions = (group.logged.members[member.id]?.partitions ?? []).byTopic.map { run in
                .with {
                    $0.topicId = run.topic
                    $0.partitions = run.partitions
                }
            }
            response.assignment = assignment
        }
        return response
    }

    private func checkJoin(
        _ request: ShareGroupHeartbeatRequest, _ settings: ShareMemberSettings, _ decision: GroupDecision
    ) throws(MemberRefusal) {
        try table.checkName(request.groupId, decision)
        guard let group = table.live[request.groupId], group.members[request.memberId] == nil else { return }
        guard group.upkeep.requests.isEmpty else {
            throw MemberRefusal(.coordinatorLoadInProgress, "The group's offsets are being changed.")
        }
        guard group.members.count < settings.membersMax else {
            throw MemberRefusal(.groupMaxSizeReached, "The group has reached group.share.max.size, \(settings.membersMax) members.")
        }
    }

    /// Adds or updates the member, and raises the group epoch if its topics have changed.
    private func enroll(
        _ request: ShareGroupHeartbeatRequest, from client: GroupClient, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> (LiveShareGroup, LiveShareMember) {
        let name = request.groupId
        let id = request.memberId
        let former = table.live[name]?.logged.members[id]?.info
        let kept = request.subscribedTopicNames == nil ? former?.subscription : nil
        let subscription = kept ?? TopicSubscription(names: (request.subscribedTopicNames ?? []).map { Name($0) }, pattern: nil)
        let info = ShareMemberInfo(
            rackID: request.rackId ?? former?.rackID, clientID: client.clientID, clientHost: client.host, subscription: subscription)
        guard info != former else { return try find(request) }
        let isNewSubscription = table.live[name]?.logged.subscriptions[subscription] == nil
        let growth = info.footprint(id: id) - (former?.footprint(id: id) ?? 0) + (isNewSubscription ? subscription.footprint : 0)
        try table.checkMemory(for: growth, in: name, from: client)
        let group = table.open(name, &decision)
        group.log(.member(id, info), &decision)
        if subscription != former?.subscription { group.raiseEpoch(&decision) }
        if isNewSubscription { group.upkeep.checkedVersion = nil }
        return (group, group.members[id] ?? table.track(id, in: group, at: decision.now))
    }

    /// A member that gets no partitions because their leaders have no room for the group must not wait in silence.
    private func checkRejection(of member: LiveShareMember, in group: LiveShareGroup, _ decision: inout GroupDecision) throws(MemberRefusal)
    {
        guard let topic = group.upkeep.rejectedTopic, group.logged.epoch == group.logged.assignmentEpoch, !group.needsAssignment,
            let logged = group.logged.members[member.id], logged.partitions.isEmpty, logged.info.subscription.names.contains(Name(topic))
        else { return }
        table.remove(member, from: group, &decision)
        throw MemberRefusal(
            .groupMaxSizeReached, "Topic \(topic) has no room for another share group. Delete unused groups, or raise limits.shares.")
    }
}
