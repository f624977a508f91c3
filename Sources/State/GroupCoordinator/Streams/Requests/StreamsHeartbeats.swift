package import Coordination
import Environment
package import KafkaMessages
package import KafkaProtocol

/// What the coordinator has decided on a StreamsGroupHeartbeat.
package struct StreamsHeartbeatResult: Sendable {
    package var response: StreamsGroupHeartbeatResponse
    /// The missing internal topics, if it is this member's turn to create them. The host does so with the client's permissions, and
    /// reports to ``StreamsHeartbeats/creationEnded(in:failure:)``.
    package var topicsToCreate: [CreateTopicsRequest.CreatableTopic] = []
}

/// Serves StreamsGroupHeartbeat for one shard. With that one request a member joins, stays alive, learns its tasks and leaves.
package final class StreamsHeartbeats {
    private let state: GroupShardState
    private let table: StreamsGroupTable
    private let classic: ClassicGroupTable
    private let planner: TaskPlanner
    /// Until then this node's metadata may be older than that of the previous coordinator.
    private var catchUpEnd = Instant.origin

    init(table: StreamsGroupTable, classic: ClassicGroupTable) {
        state = table.state
        self.table = table
        self.classic = classic
        planner = TaskPlanner(state: table.state)
    }

    func lead(at now: Instant) { catchUpEnd = now + TargetPlanner.catchUpMax }

    package func heartbeat(
        _ request: StreamsGroupHeartbeatRequest, from client: GroupClient, reply: @escaping Reply<StreamsHeartbeatResult>,
        _ decision: inout GroupDecision
    ) {
        do throws(MemberRefusal) {
            let contents = try StreamsHeartbeatContents(request, state.limits)
            guard request.memberEpoch >= 0 else {
                try leave(request, &decision)
                return decision.respond(
                    reply, StreamsHeartbeatResult(response: .bare(member: request.memberId, epoch: request.memberEpoch)))
            }
            let result = try serve(contents, from: client, &decision)
            // A response that changes nothing does no harm when it comes from a deposed coordinator.
            let response = result.response
            let hasNews = response.activeTasks != nil || response.partitionsByUserEndpoint != nil || !result.topicsToCreate.isEmpty
            guard !hasNews, response.memberEpoch == request.memberEpoch else { return decision.respond(reply, result) }
            decision.answerUnconfirmed(reply, result)
        } catch {
            decision.respond(reply, StreamsHeartbeatResult(response: .failed(error.code, error.message)))
        }
    }

    /// Takes the outcome of ``StreamsHeartbeatResult/topicsToCreate``. The members' status and the node's health show a failure.
    package func creationEnded(in group: String, failure: String?) { table.live[group]?.creationFailure = failure?.prefix(bytesMax: 1024) }

    private func serve(
        _ contents: StreamsHeartbeatContents, from client: GroupClient, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> StreamsHeartbeatResult {
        let request = contents.request
        let settings = state.catalog.streamsSettings(of: request.groupId)
        let predecessor = contents.isJoin ? try predecessor(of: request, session: settings.timing.sessionTimeout, decision) : nil
        let formerID = predecessor?.id ?? request.memberId
        let former = table.live[request.groupId]?.logged.members[formerID]?.info
        let info = contents.applied(to: predecessor == nil ? former : nil, from: client)
        let growth = info.footprint(id: request.memberId) - (former?.footprint(id: formerID) ?? 0)
        let group: LiveStreamsGroup
        var owned: Set<StreamsTask>? = []
        if let topology = contents.topology {
            group = try admit(request.groupId, with: topology, isNew: former == nil, growth: growth, from: client, settings, &decision)
            if let predecessor { table.replace(predecessor, with: request.memberId, in: group, &decision) }
            releaseTasks(of: request.memberId, heldIn: info.processID, in: group, &decision)
        } else {
            let member: LiveConsumer
            (group, member) = try find(request)
            owned = contents.owned(in: group.logged.topology)
            try check(request.memberEpoch, owned, of: group.logged(member), in: group.logged)
            try checkMemory(for: growth, in: group.name, from: client)
        }

        if info != former || group.logged.members[request.memberId]?.isAway == true {
            group.log(.member(request.memberId, info), of: request.memberId, &decision)
        }
        let session = settings.timing.sessionTimeout
        let member = group.members[request.memberId] ?? table.track(request.memberId, in: group, session: session, at: decision.now)
        member.isStatic = info.instanceID != nil
        var causes: [RebalanceCause] = []
        if former.map(info.needsNewTarget) ?? true {
            causes.append(group.cause(former == nil ? .memberJoined : predecessor == nil ? .metadataChanged : .staticReplaced, of: member))
        }
        let isNew = group.logged.epoch == 1 && former == nil
        if let cause = planner.refreshInputs(of: group, mayLag: decision.now < catchUpEnd, &decision), !isNew { causes.append(cause) }
        if !causes.isEmpty { group.raiseEpoch(causes, &decision) }
        planner.refreshTarget(of: group, interval: settings.timing.assignmentInterval, &decision)
        if request.shutdownApplication { requestShutdown(of: group, by: member.id, &decision) }
        return StreamsExchange(table: table, group: group, member: member, request: request, client: client, timing: settings.timing)
            .respond(owned: owned, &decision)
    }

    // MARK: - Joining

    /// The static member whose place a joining member takes; nil if there is none.
    private func predecessor(of request: StreamsGroupHeartbeatRequest, session: Duration, _ decision: GroupDecision) throws(MemberRefusal)
        -> LiveConsumer?
    {
        guard let instance = request.instanceId else { return nil }
        guard let group = table.live[request.groupId], let holder = group.member(instance: instance) else {
            guard max(decision.featureLevel, state.image.featureLevel) < .staticStreamsMembers else { return nil }
            throw MemberRefusal(
                .invalidRequest,
                "Static members of streams groups need feature level \(FeatureLevel.staticStreamsMembers). Finish the upgrade with "
                    + "`martlet cluster upgrade --finalize`, or remove group.instance.id.")
        }
        // A holder that was fenced joins again with its own ids. Kafka rejects it, which is fatal to the client.
        guard !holder.id.hasSameBytes(as: request.memberId) else { return nil }
        guard group.members[request.memberId] == nil else { throw .unreleasedInstance }
        if !group.logged(holder).isAway { try holder.checkTakeover(session: session, state.limits, at: decision.now) }
        return holder
    }

    /// A member that joins from another process gives up the tasks that this process already has. It runs none yet, so it need not revoke.
    private func releaseTasks(of id: String, heldIn process: String, in group: LiveStreamsGroup, _ decision: inout GroupDecision) {
        guard let member = group.logged.members[id], !member.info.processID.hasSameBytes(as: process) else { return }
        var progress = member.progress
        progress.revoking = []
        progress.assigned.removeAll { group.holders.has($0.item, in: process) }
        if progress != member.progress { group.log(.progress(member: id, progress), of: id, &decision) }
    }

    /// Checks a join, and opens the group if it has no members. Epoch 0 with a known member id adds no member. It says that the member has
    /// no tasks.
    /// - Parameter isNew: whether the member needs a place of its own.
    private func admit(
        _ name: String, with topology: StreamsTopology, isNew: Bool, growth: Int, from client: GroupClient,
        _ settings: StreamsGroupSettings, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> LiveStreamsGroup {
        var growth = growth
        switch state.membership(of: name) {
        case .streams(let logged):
            guard topology.epoch < logged.topology.epoch || topology.isEquivalent(to: logged.topology) else {
                throw MemberRefusal(
                    .invalidRequest,
                    "Topology updates are not supported, and the group has another topology. Stop the application, and run `martlet groups "
                        + "delete GROUP`. `martlet groups undo-reset GROUP --execute` then restores its offsets.")
            }
            let limit = min(settings.membersMax, state.limits.parkedMax)
            guard logged.members.count < limit || !isNew else {
                throw MemberRefusal(.groupMaxSizeReached, "The group has reached its maximum size of \(limit) members.")
            }
        case .classic, nil:
            guard classic.live[name]?.members.isEmpty ?? true else {
                throw MemberRefusal(.groupIdNotFound, "Group \(name.prefix(bytesMax: 1024)) has classic members. Stop all of them first.")
            }
            guard state.membership(of: name) != nil || state.image.groups.count < state.limits.groupsMax else {
                throw MemberRefusal(.coordinatorNotAvailable, "The coordinator has too many groups (limits.groups.groups-max).")
            }
            growth += topology.footprint + TaskLayout(topology, planner.inputs(of: topology, in: name)).footprint
        case .consumer, .share: throw MemberRefusal(.groupIdNotFound, "Group \(name.prefix(bytesMax: 1024)) is not a streams group.")
        }
        try checkMemory(for: growth, in: name, from: client)
        if let former = classic.live[name] { classic.forgetPendingMembers(of: former) }
        return table.open(name, with: topology, &decision)
    }

    private func checkMemory(for growth: Int, in name: String, from client: GroupClient) throws(MemberRefusal) {
        // Other groups may have used the memory up. That can pass, so the code must not be fatal to the client.
        guard state.memory.admits(growth, for: name, by: client) else {
            throw MemberRefusal(.coordinatorLoadInProgress, "The coordinator has no memory left for this group.")
        }
    }

    // MARK: - Members

    /// The group may have been deleted. Kafka's GROUP_ID_NOT_FOUND is fatal; after UNKNOWN_MEMBER_ID the client joins again.
    private func find(_ request: StreamsGroupHeartbeatRequest) throws(MemberRefusal) -> (LiveStreamsGroup, LiveConsumer) {
        guard let group = table.live[request.groupId],
            let member = request.instanceId.map({ group.member(instance: $0) }) ?? group.members[request.memberId]
        else {
            let name = request.groupId.prefix(bytesMax: 1024)
            throw MemberRefusal(.unknownMemberId, "Member \(request.memberId.prefix(bytesMax: 256)) is not a member of group \(name).")
        }
        guard member.id.hasSameBytes(as: request.memberId) else {
            throw MemberRefusal(.fencedInstanceId, "Another member has this instance id.")
        }
        return (group, member)
    }

    private func check(_ epoch: Int32, _ owned: Set<StreamsTask>?, of member: StreamsMember, in group: StreamsMembership)
        throws(MemberRefusal)
    {
        guard !member.isAway else { throw MemberRefusal(.fencedMemberEpoch, "The static member has left, and must join again.") }
        let foreign = owned?.subtracting(member.held)
        // The response with the current epoch may have been lost. The member then runs nothing that it was not given.
        guard epoch == member.progress.epoch || (epoch == member.progress.previousEpoch && foreign?.isEmpty == true) else {
            let known = member.progress.epoch
            throw MemberRefusal(
                .fencedMemberEpoch,
                "The streams group member has a \(epoch > known ? "greater" : "smaller") member epoch (\(epoch)) than the one known by "
                    + "the group coordinator (\(known)). The member must abandon all its partitions and rejoin.")
        }
        guard group.layout.obstacle == nil, foreign?.allSatisfy(group.layout.has) == false else { return }
        throw MemberRefusal(.invalidRequest, "The member names a task that does not exist in the topology.")
    }

    private func leave(_ request: StreamsGroupHeartbeatRequest, _ decision: inout GroupDecision) throws(MemberRefusal) {
        guard state.membership(of: request.groupId)?.streams != nil else {
            throw MemberRefusal(.groupIdNotFound, "Streams group \(request.groupId.prefix(bytesMax: 1024)) not found.")
        }
        // The thread that asks may have been removed while it was failing.
        if request.shutdownApplication, let group = table.live[request.groupId] {
            requestShutdown(of: group, by: request.memberId.prefix(bytesMax: 256), &decision)
        }
        let (group, member) = try find(request)
        guard request.memberEpoch != HeartbeatContents.awayEpoch else { return table.vacate(member, in: group, &decision) }
        table.remove(member, from: group, after: group.cause(.memberLeft, of: member), &decision)
    }

    private func requestShutdown(of group: LiveStreamsGroup, by member: String, _ decision: inout GroupDecision) {
        // If all members have stopped, the request would only reach the restarted application.
        guard !group.logged.hasStopped else { return }
        if group.logged.shutdownRequester == nil { group.log(.shutdown(member: member), &decision) }
    }
}

extension StreamsGroupHeartbeatResponse {
    /// A response without tasks, statuses or endpoints.
    static func bare(member: String, epoch: Int32) -> Self {
        .with {
            $0.errorMessage = nil
            $0.memberId = member
            $0.memberEpoch = epoch
            $0.activeTasks = nil
            $0.standbyTasks = nil
            $0.warmupTasks = nil
            $0.partitionsByUserEndpoint = nil
        }
    }

    /// The response with the result of the attempt to create internal topics, in place of the result of any earlier attempt.
    package func reporting(creationFailure: String?) -> Self {
        guard var statuses = status,
            let index = statuses.firstIndex(where: { $0.statusCode == StreamsStatus.missingInternalTopics.rawValue })
        else { return self }
        // Topic names contain no semicolon.
        let missing = String(statuses[index].statusDetail.prefix { $0 != ";" })
        statuses[index].statusDetail = creationFailure.map { "\(missing); \($0.prefix(bytesMax: 1024))" } ?? missing
        var response = self
        response.status = statuses
        return response
    }

    package static func failed(_ code: ErrorCode, _ message: String? = nil) -> Self {
        var response = bare(member: "", epoch: 0)
        response.errorCode = code
        response.errorMessage = message
        return response
    }
}
