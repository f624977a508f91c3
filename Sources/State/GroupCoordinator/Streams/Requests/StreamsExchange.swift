import Algorithms
import Coordination
import Environment
import KafkaMessages
import KafkaProtocol

/// One valid heartbeat of a member of a streams group. It moves the member a step towards its target, and builds the response.
struct StreamsExchange {
    /// The heartbeat interval of Kafka Streams while it waits for its first tasks or for internal topics, and the pause between two
    /// members' attempts to create those. It logs a warning for each response with a status.
    private static let waitingInterval: Duration = .seconds(1)

    let table: StreamsGroupTable
    let group: LiveStreamsGroup
    let member: LiveConsumer
    let request: StreamsGroupHeartbeatRequest
    let client: GroupClient
    let timing: ConsumerTiming

    private var isJoin: Bool { request.memberEpoch == 0 }

    /// What a heartbeat shows about the member's view of its assignment.
    private enum TaskReport {
        case current
        /// The member may have missed its tasks, so the response repeats them.
        case mayHaveMissedTasks
        /// A client without a name may use a new connection for each heartbeat. It takes its step, and the response has its tasks.
        case reconnected
        /// It is from an earlier epoch or connection, so the member takes no step.
        case outdated
    }

    /// - Parameter owned: the tasks that the member runs; nil if it does not say.
    func respond(owned: Set<StreamsTask>?, _ decision: inout GroupDecision) -> StreamsHeartbeatResult {
        let isReconnected = member.connection.map { $0.id != client.connection } ?? false
        let before = group.logged(member).progress
        let report = noteReport(owned: owned, of: before)
        table.touch(member, in: group, from: client, session: timing.sessionTimeout, at: decision.now)
        if report == .current || report == .reconnected { advance(owned: owned, &decision) }

        let logged = group.logged(member)
        var response = StreamsGroupHeartbeatResponse.bare(member: member.id, epoch: logged.progress.epoch)
        if isJoin || report == .mayHaveMissedTasks || report == .reconnected || !logged.progress.hasSameAssignment(as: before) {
            response.activeTasks = taskIDs(logged.assigned.filter { !$0.isStandby })
            response.standbyTasks = taskIDs(logged.assigned.filter(\.isStandby))
            response.warmupTasks = []
        }
        let statuses = statuses(of: logged)
        response.status = statuses.map { status, detail in
            .with {
                $0.statusCode = status.rawValue
                $0.statusDetail = detail
            }
        }
        response.heartbeatIntervalMs = interval(with: statuses.map(\.status), isReconnected: isReconnected)
        response.endpointInformationEpoch = group.logged.endpointEpoch
        // The epoch of a joining member may be from a former group of this name.
        if request.endpointInformationEpoch != response.endpointInformationEpoch || (isJoin && response.endpointInformationEpoch != 0) {
            response.partitionsByUserEndpoint = group.endpoints.entries(of: group.logged)
        }
        return StreamsHeartbeatResult(response: response, topicsToCreate: topicsToCreate(at: decision.now))
    }

    // MARK: - Reconciliation

    /// Records an acknowledgement. Call it before the session is renewed, which replaces the member's connection.
    private func noteReport(owned: Set<StreamsTask>?, of progress: Reconciliation<StreamsTask>) -> TaskReport {
        let isOnOtherConnection = member.connection?.id != client.connection
        // Such a request may have been overtaken by a later one, so what it says about the member's tasks may be outdated.
        if isOnOtherConnection, let former = member.connection, client.connectedAt < former.openedAt {
            return isJoin ? .outdated : .mayHaveMissedTasks
        }
        let namesAssignment = owned.map(progress.isAssignment) == true
        if namesAssignment { member.isAcknowledged = true }
        if isJoin { return .current }
        if request.memberEpoch != progress.epoch { return namesAssignment ? .outdated : .mayHaveMissedTasks }
        if namesAssignment { return .current }
        if isOnOtherConnection { return client.reusesConnections ? .mayHaveMissedTasks : .reconnected }
        guard let owned else { return .current }
        // Kafka Streams names its tasks only after a change or an error. It would never acknowledge a step that it has missed, nor one
        // that undoes such a step.
        if client.traits.contains(.toleratesShortIntervals) { return .mayHaveMissedTasks }
        return progress.assigned.allSatisfy { owned.contains($0.item) } ? .current : .mayHaveMissedTasks
    }

    private func advance(owned: Set<StreamsTask>?, _ decision: inout GroupDecision) {
        let logged = group.logged(member)
        if !group.logged.isSettled(logged) {
            // A member may still be starting the tasks that it was given, so only an explicit revocation frees them.
            let claimed = isJoin ? owned : owned?.union(logged.assigned)
            let next = logged.progress.advanced(to: logged.target, epoch: group.logged.assignmentEpoch, owned: claimed) {
                group.holders.blocks($0, in: logged.info.processID)
            }
            let beginsRevocation = !next.revoking.isEmpty && next.revoking != logged.progress.revoking
            // If a task came and went between two of its heartbeats, the client would see nothing to acknowledge.
            let isTooSoon = beginsRevocation && !member.isAcknowledged && decision.now < member.assignedAt + timing.heartbeatInterval
            guard next != logged.progress, !isTooSoon else { return }
            group.log(.progress(member: member.id, next), of: member.id, &decision)
            if !next.hasSameAssignment(as: logged.progress) {
                member.assignedAt = decision.now
                member.isAcknowledged = owned.map(next.isAssignment) ?? false
            }
            if next.revoking.isEmpty { member.rebalanceDeadline = nil }
            if beginsRevocation { member.rebalanceDeadline = (decision.now + logged.info.rebalanceTimeout, .notRevoked) }
            table.armExpiry(of: member, in: group)
        }
        guard group.logged.isSettled, let fact = group.logged.history.last, fact.syncMilliseconds == nil else { return }
        group.log(.settled(milliseconds: fact.millisecondsSinceTarget(at: decision.wallTime), lastMember: member.id), &decision)
    }

    // MARK: - The response

    private func taskIDs(_ tasks: [StreamsTask]) -> [StreamsGroupHeartbeatResponse.TaskIDs] {
        group.logged.topology.bySubtopology(tasks).map { id, partitions in
            .with {
                $0.subtopologyId = id
                $0.partitions = partitions
            }
        }
    }

    private func statuses(of logged: StreamsMember) -> [(status: StreamsStatus, detail: String)] {
        let membership = group.logged
        var statuses: [(status: StreamsStatus, detail: String)] = []
        if logged.info.topologyEpoch < membership.topology.epoch {
            let detail = "The member's topology epoch \(logged.info.topologyEpoch) is older than the group's, \(membership.topology.epoch)"
            statuses.append((.staleTopology, detail))
        }
        // This status makes Kafka Streams count as rebalancing, so members that have tasks do not get it.
        if !membership.hasCurrentTarget, logged.target.isEmpty {
            let cause = group.isDelayInitial ? "initial rebalance delay" : "assignment interval"
            statuses.append((.assignmentDelayed, "Assignment delayed due to the configured \(cause)."))
        }
        if let obstacle = group.obstacle { statuses.append((obstacle.status, obstacle.detail)) }
        if let requester = membership.shutdownRequester {
            statuses.append((.shutdownApplication, "Member \(requester.prefix(bytesMax: 256)) has asked the application to shut down"))
        }
        return statuses
    }

    /// A status that can last gets the configured interval. Kafka Streams waits for missing source topics for only two intervals.
    private func interval(with statuses: [StreamsStatus], isReconnected: Bool) -> Int32 {
        var timing = timing
        let isBrief = statuses.allSatisfy { $0 == .assignmentDelayed || ($0 == .missingInternalTopics && group.creationFailure == nil) }
        if isBrief, !statuses.isEmpty, client.traits.contains(.toleratesShortIntervals) {
            timing.heartbeatInterval = min(timing.heartbeatInterval, Self.waitingInterval)
        }
        member.pace.noteHeartbeat(
            of: statuses.isEmpty ? client.traits : [], isReconnected: isReconnected,
            crowd: table.load.members(sharingWithGroupOf: group.members.count), timing, table.state.limits)
        return member.pace.advertise()
    }

    /// Members take turns, because they may have different permissions.
    private func topicsToCreate(at now: Instant) -> [CreateTopicsRequest.CreatableTopic] {
        let missing = group.logged.layout.missing
        guard !missing.isEmpty else { return [] }
        if let (last, time) = group.creation, now < time + (last == member.id ? timing.heartbeatInterval : Self.waitingInterval) {
            return []
        }
        group.creation = (member.id, now)
        return missing.map { topic in
            var creatable = CreateTopicsRequest.CreatableTopic()
            creatable.name = topic.name
            creatable.numPartitions = topic.partitions
            creatable.replicationFactor = topic.replicationFactor == 0 ? -1 : topic.replicationFactor
            creatable.configs = topic.configs.map { config in
                .with {
                    $0.name = config.key
                    $0.value = config.value
                }
            }
            return creatable
        }
    }
}

/// The partitions that each endpoint for interactive queries serves. All members get the same list, so it is built once for each change.
struct EndpointDirectory {
    private var epoch: Int32?
    private var entries: [StreamsGroupHeartbeatResponse.PartitionsByUserEndpoint] = []

    /// The threads of a process share its endpoint, and have one entry.
    mutating func entries(of group: StreamsMembership) -> [StreamsGroupHeartbeatResponse.PartitionsByUserEndpoint] {
        guard epoch != group.endpointEpoch else { return entries }
        var served: [StreamsMemberInfo.Endpoint: [StreamsTask]] = [:]
        for (_, member) in group.members.inOrder {
            if let endpoint = member.info.endpoint { served[endpoint, default: []] += member.assigned }
        }
        epoch = group.endpointEpoch
        entries = served.sorted { ($0.key.host, $0.key.port) < ($1.key.host, $1.key.port) }.map { endpoint, tasks in
            func partitions(isStandby: Bool) -> [(key: String, value: [Int32])] {
                group.partitions(of: tasks.filter { $0.isStandby == isStandby }.sorted()).sorted { $0.key < $1.key }
            }
            var entry = StreamsGroupHeartbeatResponse.PartitionsByUserEndpoint()
            entry.userEndpoint.host = endpoint.host
            entry.userEndpoint.port = endpoint.port
            entry.activePartitions = partitions(isStandby: false).map { topic, partitions in
                .with {
                    $0.topic = topic
                    $0.partitions = partitions
                }
            }
            entry.standbyPartitions = partitions(isStandby: true).map { topic, partitions in
                .with {
                    $0.topic = topic
                    $0.partitions = partitions
                }
            }
            return entry
        }
        return entries
    }
}

extension StreamsTopology {
    /// - Parameter tasks: sorted, and all in one role.
    func bySubtopology(_ tasks: [StreamsTask]) -> [(id: String, partitions: [Int32])] {
        tasks.chunked(on: \.subtopology).compactMap { _, run in
            subtopology(of: run[run.startIndex]).map { ($0.id, run.map(\.partition)) }
        }
    }
}
