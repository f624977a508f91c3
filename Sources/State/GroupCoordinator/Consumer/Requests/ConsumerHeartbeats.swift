package import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

/// Serves ConsumerGroupHeartbeat for one shard. With that one request a member joins, stays alive, learns its assignment and leaves.
package final class ConsumerHeartbeats {
    private let state: GroupShardState
    private let table: ConsumerGroupTable
    private let roster: ConsumerRoster
    private let reconciler: MemberReconciler
    private let memberships: Memberships

    init(roster: ConsumerRoster, memberships: Memberships) {
        state = roster.state
        table = roster.table
        self.roster = roster
        reconciler = MemberReconciler(state: roster.state, table: roster.table)
        self.memberships = memberships
    }

    /// Serves v0 and v1. In v0 the coordinator makes the member id if the client has none. v1 adds regular expressions.
    /// - Parameter mayHold: whether the response may be held open until there is something to report.
    package func heartbeat(
        _ request: ConsumerGroupHeartbeatRequest, version: Int16, from client: GroupClient, mayHold: Bool,
        reply: @escaping Reply<ConsumerGroupHeartbeatResponse>, _ decision: inout GroupDecision
    ) {
        do throws(MemberRefusal) {
            let contents = try HeartbeatContents(request, version: version, state.catalog.settings, state.limits)
            if request.memberEpoch < 0 {
                try leave(request, &decision)
                return decision.respond(
                    reply,
                    .with {
                        $0.memberId = request.memberId
                        $0.memberEpoch = request.memberEpoch
                    })
            }
            let (group, member) =
                request.memberEpoch == 0 ? try join(contents, from: client, &decision) : try update(contents, from: client, &decision)
            // Without a member id, a client that retries its join would become a second member.
            serve(contents, of: member, in: group, from: client, mayHold: mayHold && !request.memberId.isEmpty, reply: reply, &decision)
        } catch {
            decision.respond(reply, .failed(error))
        }
    }

    // MARK: - Membership

    /// Epoch 0 with a known member id adds no member. It says that the member owns nothing.
    private func join(
        _ contents: HeartbeatContents, from client: GroupClient, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> (LiveConsumerGroup, LiveConsumer) {
        let name = contents.request.groupId
        let instance = contents.request.instanceId
        let id = contents.request.memberId.isEmpty ? "\(KafkaUUID.random(using: &state.random))" : contents.request.memberId
        if state.membership(of: name) == nil, state.image.groups.count >= state.limits.groupsMax {
            throw MemberRefusal(.coordinatorNotAvailable, "The coordinator has too many groups (limits.groups.groups-max).")
        }
        switch state.membership(of: name) {
        case .classic, .consumer, nil: break
        case .share: throw MemberRefusal(.groupIdNotFound, "Group \(name.prefix(bytesMax: 1024)) is a share group, not a consumer group.")
        case .streams:
            throw MemberRefusal(.groupIdNotFound, "Group \(name.prefix(bytesMax: 1024)) is a streams group, not a consumer group.")
        }
        let live = table.live[name]
        let isUpgrade = live == nil && !memberships.isEmpty(name)
        let migrants = isUpgrade ? try roster.migration.migrants(of: name, mayLag: roster.planner.isCatchingUp(at: decision.now)) : []
        let known = live?.logged.members[id]
        var replaced: LiveConsumer?
        if let live { replaced = try predecessor(of: id, instance, in: live, at: decision.now) }
        let replacedMigrant = migrants.first { instance != nil && $0.info.instanceID.map(Name.init) == instance.map(Name.init) }
        if let replacedMigrant, replacedMigrant.id != id, migrants.contains(where: { $0.id == id }) {
            throw MemberRefusal(.unreleasedInstanceId, "Another member has this instance id.")
        }
        // A successor needs no new place, so it can return to a full group (KAFKA-20601).
        if known == nil, replaced == nil, replacedMigrant == nil { try roster.checkPlace(among: live?.members.count ?? migrants.count) }
        let info = contents.applied(to: known?.info, from: client)
        try roster.checkRoom(for: info, id: id, replacing: known ?? replaced.flatMap { live?.logged($0) }, in: name, from: client)

        let group = isUpgrade ? roster.migration.upgrade(name, with: migrants, &decision) : table.open(name, &decision)
        let holder = instance.flatMap { group.member(instance: $0) }
        let member = roster.enroll(id, as: info, replacing: holder === group.members[id] ? nil : holder, in: group, &decision)
        if !migrants.isEmpty {
            // Whatever the join has changed, the classic members must rejoin: their group may have been in the middle of a rebalance.
            let cause = RebalanceCause(.protocolChanged, detail: "consumer")
            if group.logged.hasCurrentTarget { table.raiseEpoch(of: group, [cause], &decision) } else { group.draft?.note(cause) }
        }
        return (group, member)
    }

    /// The static member whose place a joining member takes; nil if there is none. Unlike in a classic group, the newcomer is rejected
    /// while the holder of the instance id is alive.
    private func predecessor(
        of id: String, _ instance: String?, in group: LiveConsumerGroup, at now: Instant
    ) throws(MemberRefusal) -> LiveConsumer? {
        // A holder that was fenced joins again with its own ids. Kafka rejects it, which is fatal to the client.
        guard let holder = instance.flatMap({ group.member(instance: $0) }), !holder.id.hasSameBytes(as: id) else { return nil }
        let logged = group.logged(holder)
        guard group.members[id] == nil else { throw .unreleasedInstance }
        if logged.isAway || logged.info.classic != nil { return holder }
        try holder.checkTakeover(session: state.catalog.timing(of: group.name).sessionTimeout, state.limits, at: now)
        return holder
    }

    private func update(
        _ contents: HeartbeatContents, from client: GroupClient, _ decision: inout GroupDecision
    ) throws(MemberRefusal) -> (LiveConsumerGroup, LiveConsumer) {
        let request = contents.request
        // The group may have been deleted or become classic. Kafka's GROUP_ID_NOT_FOUND is fatal; after this code the client joins again.
        guard let group = table.live[request.groupId] else { throw MemberRefusal(.unknownMemberId, "The group has no such member.") }
        if group.members[request.memberId] == nil { try roster.checkPlace(among: group.members.count) }
        let member = try group.find(request.memberId, instance: request.instanceId)
        let logged = group.logged(member)
        guard logged.info.classic == nil else { throw MemberRefusal(.unknownMemberId, "The member uses the classic protocol.") }
        let progress = logged.progress
        // The response with the current epoch may have been lost. The member then owns nothing that it was not given.
        let hasMissedEpoch =
            request.memberEpoch == progress.previousEpoch && (contents.owned ?? []).isSubset(of: progress.holdings.map(\.item))
        guard !logged.isAway, request.memberEpoch == progress.epoch || hasMissedEpoch else {
            throw MemberRefusal(.fencedMemberEpoch, "The member epoch is not the current one. Give up all partitions and join again.")
        }
        let info = contents.applied(to: logged.info, from: client)
        if let pattern = info.subscription.pattern, group.planning.overruns[pattern.expression.text] == .rejected {
            let cause = RebalanceCause(.memberLeft, of: logged, reason: "the coordinator rejected its regular expression as too costly")
            roster.remove([(member, cause)], from: group, &decision)
            throw MemberRefusal(
                .invalidRegularExpression,
                "SubscribedTopicRegex takes too many steps to match against the cluster's topics. Simplify it, or name the topics.")
        }
        guard info != logged.info else { return (group, member) }
        try roster.checkRoom(for: info, id: member.id, replacing: logged, in: group.name, from: client)
        return (group, roster.enroll(member.id, as: info, in: group, &decision))
    }

    private func leave(_ request: ConsumerGroupHeartbeatRequest, _ decision: inout GroupDecision) throws(MemberRefusal) {
        guard let group = table.live[request.groupId] else {
            let isKnown = state.membership(of: request.groupId)?.consumer != nil
            throw isKnown
                ? MemberRefusal(.unknownMemberId, "The group has no such member.")
                : MemberRefusal(.groupIdNotFound, "There is no consumer group with this id.")
        }
        let member = try group.find(request.memberId, instance: request.instanceId)
        let logged = group.logged(member)
        guard request.memberEpoch == HeartbeatContents.awayEpoch, logged.info.classic == nil else {
            return roster.remove([(member, RebalanceCause(.memberLeft, of: logged))], from: group, &decision)
        }
        table.failHeartbeat(of: member, in: group, with: .fencedMemberEpoch, &decision)
        table.set(logged.progress.vacated, isAway: true, of: member, in: group, &decision)
        member.rebalanceDeadline = nil
    }

    // MARK: - Responses

    private func serve(
        _ contents: HeartbeatContents, of member: LiveConsumer, in group: LiveConsumerGroup, from client: GroupClient, mayHold: Bool,
        reply: @escaping Reply<ConsumerGroupHeartbeatResponse>, _ decision: inout GroupDecision
    ) {
        let now = decision.now
        let epoch = contents.request.memberEpoch
        let owned = contents.owned
        member.noteRequest(from: client)
        member.holdTolerance.replicate(for: member.id, of: group.name, in: state, &decision)
        release(member, in: group, &decision)
        let former = member.connection
        let isOnOtherConnection = former?.id != client.connection
        // Such a request may have been overtaken by a later one, so what it says about the member's partitions may be outdated.
        let isFromOlderConnection = isOnOtherConnection && former.map { client.connectedAt < $0.openedAt } ?? false
        // A client that is no library may use a new connection for each heartbeat, and must still move on.
        let mayLackAssignment = isOnOtherConnection && !member.isAcknowledged && client.reusesConnections
        // librdkafka repeats a request that timed out as it was, often without its partitions. It never acknowledges a missed step.
        let hasMissedResponse = epoch != 0 && (epoch != group.logged(member).progress.epoch || (mayLackAssignment && owned == nil))
        let isRepeat = hasMissedResponse || (isFromOlderConnection && !group.logged(member).isAway)

        let timing = state.catalog.timing(of: group.name)
        table.touch(member, in: group, from: client, session: timing.sessionTimeout, at: now)
        member.pace.noteHeartbeat(
            of: client.traits, isReconnected: isOnOtherConnection && former != nil,
            crowd: table.load.members(sharingWithGroupOf: group.members.count), timing, state.limits)
        var open = OpenHeartbeat(
            reply: reply, epoch: epoch, owned: owned, wantsAssignment: contents.isFull || isRepeat || mayLackAssignment)
        // librdkafka lists no partitions while it looks up the names of its first assignment, and repeats that until it has one.
        member.isStarting = open.isJoin || (member.isStarting && contents.isFull && owned?.isEmpty == true)
        let isQuick = client.traits.contains(.toleratesShortIntervals)
        open.mayTakeAssignmentLater = !open.isJoin && (isQuick ? !open.wantsAssignment : member.isStarting && !isOnOtherConnection)
        guard !isRepeat else {
            member.isAcknowledged = false
            return respond(to: open, of: member, in: group, isChanged: false, &decision)
        }
        roster.planner.refresh(group, &decision)
        let isAssigning = open.isJoin && roster.planner.isAssigning(group, at: now)
        if mayHold, member.holdTolerance.allowsHold,
            let hold = member.pace.hold(isJoin: open.isJoin, isAssigning: isAssigning, state.limits)
        {
            open.holdUntil = now + hold
        }
        proceed(with: open, of: member, in: group, &decision)
    }

    /// Looks at a held heartbeat again, as if it had just arrived.
    func resume(_ open: OpenHeartbeat, of member: LiveConsumer, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        roster.planner.refresh(group, &decision)
        proceed(with: open, of: member, in: group, &decision)
    }

    /// Responds to the member's held heartbeat now. The member takes no step, because its next request is already under way.
    func release(_ member: LiveConsumer, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        switch group.takeHeartbeat(of: member) {
        case .consumer(let open): respond(to: open, of: member, in: group, isChanged: false, &decision)
        case .classic(let parked): decision.respondToHeartbeat(parked.reply, .none)
        case nil: break
        }
    }

    /// Lets the member take its next step. Responds if there is something to report, and otherwise holds the heartbeat if it may.
    private func proceed(with open: OpenHeartbeat, of member: LiveConsumer, in group: LiveConsumerGroup, _ decision: inout GroupDecision) {
        if let end = gatheringEnd(of: open, of: member, in: group, at: decision.now) {
            var open = open
            open.owned = nil
            open.holdUntil = end
            member.isAcknowledged = true
            return table.hold(.consumer(open), of: member, in: group, until: end)
        }
        let before = group.logged(member).progress
        let claimed = open.mayTakeAssignmentLater ? open.owned?.union(before.assigned.map(\.item)) : open.owned
        reconciler.advance(member, in: group, owned: claimed, &decision)
        let logged = group.logged(member)
        let isChanged = !logged.progress.hasSameAssignment(as: before)
        member.isAcknowledged = open.owned.map(logged.progress.isAssignment) ?? (member.isAcknowledged && !isChanged)
        let isQuiet =
            open.isJoin
            ? logged.progress.assigned.isEmpty && !(logged.target.isEmpty && group.logged.hasCurrentTarget)
            : !isChanged && !open.wantsAssignment && logged.progress.epoch == open.epoch
        // A client sends no acknowledgement while a heartbeat is open, so one that still owes it must not be held.
        guard isQuiet, member.isAcknowledged, logged.progress.revoking.isEmpty, let end = open.holdUntil, end > decision.now else {
            return respond(to: open, of: member, in: group, isChanged: isChanged, &decision)
        }
        var open = open
        // It owns its assignment, so the list is not needed any more.
        open.owned = nil
        table.hold(.consumer(open), of: member, in: group, until: end)
    }

    /// If only some of the partitions that the member waits for are free, until when its heartbeat waits for the others; else nil.
    private func gatheringEnd(of open: OpenHeartbeat, of member: LiveConsumer, in group: LiveConsumerGroup, at now: Instant) -> Instant? {
        guard member.pace.gathersGains, !open.wantsAssignment, let end = open.holdUntil, end > now else { return nil }
        let logged = group.logged(member)
        let progress = logged.progress
        guard progress.assigned.count < logged.target.count, progress.revoking.isEmpty, progress.epoch == group.logged.epoch,
            open.owned.map(progress.isAssignment) ?? member.isAcknowledged
        else { return nil }
        let awaited = progress.awaited(of: logged.target)
        let held = awaited.count(where: group.heldPartitions.contains)
        return held > 0 && held < awaited.count ? min(end, now + state.limits.heartbeatPause) : nil
    }

    private func respond(
        to open: OpenHeartbeat, of member: LiveConsumer, in group: LiveConsumerGroup, isChanged: Bool, _ decision: inout GroupDecision
    ) {
        let progress = group.logged(member).progress
        var response = ConsumerGroupHeartbeatResponse()
        response.memberId = member.id
        response.memberEpoch = progress.epoch
        response.heartbeatIntervalMs = member.pace.advertise()
        if isChanged || open.wantsAssignment {
            var assignment = ConsumerGroupHeartbeatResponse.Assignment()
            assignment.topicPartitions = progress.assigned.map(\.item).byTopic.map { run in
                .with {
                    $0.topicId = run.topic
                    $0.partitions = run.partitions
                }
            }
            response.assignment = assignment
        }
        // A response that changes nothing does no harm when it comes from a deposed coordinator.
        let isHarmless = response.assignment == nil && progress.epoch == open.epoch
        if isHarmless { decision.answerUnconfirmed(open.reply, response) } else { decision.respond(open.reply, response) }
    }
}
