import Coordination
package import Environment
package import KafkaMessages
import KafkaProtocol

/// The settings in force for one streams group.
package struct StreamsGroupSettings: Equatable, Sendable {
    package var timing: ConsumerTiming
    package var membersMax: Int
    /// The number of standby tasks for each task with a changelog.
    package var standbys: Int
    /// How long the first assignment of an empty group waits for further members.
    package var initialDelay: Duration

    package init(timing: ConsumerTiming, membersMax: Int, standbys: Int, initialDelay: Duration) {
        self.timing = timing
        self.membersMax = membersMax
        self.standbys = standbys
        self.initialDelay = initialDelay
    }
}

/// The streams groups (KIP-1071) of one shard. It connects the parts, and passes leadership on to them.
package final class StreamsGroups {
    package let heartbeats: StreamsHeartbeats
    package let reporter: StreamsReporter
    let table: StreamsGroupTable

    init(table: StreamsGroupTable, classic: ClassicGroupTable) {
        self.table = table
        heartbeats = StreamsHeartbeats(table: table, classic: classic)
        reporter = StreamsReporter(state: table.state, table: table)
    }

    func lead(_ adoption: Adoption) {
        table.adoptMembers(adoption)
        heartbeats.lead(at: adoption.now)
    }
}

/// Describes streams groups for admin requests, debug pages, metrics and the health verdict. It changes nothing.
package struct StreamsReporter {
    /// Kafka's name for its only assignor.
    package static let assignor = "sticky"
    private static let type = "streams"

    private typealias Response = StreamsGroupDescribeResponse

    let state: GroupShardState
    let table: StreamsGroupTable

    /// The groups that have members, in no order.
    var livingGroups: [GroupsReport.Living] {
        table.live.unordered.map { GroupsReport.Living(name: $0.name, state: $0.logged.state, members: $0.members.count) }
    }

    /// The groups that have not become stable for `GroupLimits.rebalanceStallMax`, in no order.
    package func stalledRebalances(at now: Instant) -> [StalledRebalance] {
        table.live.unordered.compactMap { group in
            let logged = group.logged
            guard logged.state != .stable, now - group.waitingSince >= state.limits.rebalanceStallMax else { return nil }
            if let obstacle = group.obstacle { return StalledRebalance(group: group.name, cause: .notReady(obstacle.detail)) }
            guard logged.hasCurrentTarget else { return StalledRebalance(group: group.name, cause: .noTarget) }
            let behind = logged.members.inOrder.filter { !logged.isSettled($0.value) }
            let cause: StalledRebalance.Cause? =
                behind.first { Self.mustRevoke($0.value) }.map { .notRevoked(member: $0.name) }
                ?? behind.first.map { .notReconciled(member: $0.name) }
            return cause.map { StalledRebalance(group: group.name, cause: $0) }
        }
    }

    private static func mustRevoke(_ member: StreamsMember) -> Bool { member.held.contains { !member.target.containsSorted($0) } }

    func listEntry(of name: String, _ logged: StreamsMembership) -> ListGroupsResponse.ListedGroup {
        .with {
            $0.groupId = name
            $0.protocolType = Self.type
            $0.groupState = logged.state.rawValue
            $0.groupType = Self.type
        }
    }

    /// One group of StreamsGroupDescribe. As in Kafka, a member's assignment omits the tasks that it has yet to revoke.
    package func describe(_ name: String) -> StreamsGroupDescribeResponse.Group {
        var description = Response.Group()
        description.groupId = name
        description.errorMessage = nil
        guard let logged = state.membership(of: name)?.streams else {
            let problem = state.membership(of: name) == nil ? "not found" : "is not a streams group"
            description.errorCode = .groupIdNotFound
            description.errorMessage = "Group \(name.prefix(bytesMax: 1024)) \(problem)."
            return description
        }
        description.state = logged.state.rawValue
        description.epoch = logged.epoch
        description.assignmentEpoch = logged.assignmentEpoch
        description.topology = Self.describeTopology(of: logged)
        description.members = logged.members.inOrder.map { Self.describe($0.value, id: $0.name, in: logged.topology) }
        return description
    }

    /// Internal topics have their actual partition counts once the group is ready.
    private static func describeTopology(of group: StreamsMembership) -> Response.Topology {
        func describe(_ topic: StreamsTopology.InternalTopic) -> Response.TopicInfo {
            var info = Response.TopicInfo()
            info.topic = topic.name
            info.numPartitions = group.layout.obstacle == nil ? group.layout.partitionCounts[topic.name] ?? 0 : topic.partitions
            info.replicationFactor = topic.replicationFactor
            info.configs = topic.configs.map { config in
                .with {
                    $0.key = config.key
                    $0.value = config.value
                }
            }
            return info
        }
        var topology = Response.Topology()
        topology.epoch = group.topology.epoch
        topology.subtopologies = group.topology.subtopologies.map { part in
            .with {
                $0.subtopologyId = part.id
                $0.sourceTopics = part.sources
                $0.repartitionSinkTopics = part.repartitionSinks
                $0.stateChangelogTopics = part.changelogs.map(describe)
                $0.repartitionSourceTopics = part.repartitionSources.map(describe)
            }
        }
        return topology
    }

    private static func describe(_ member: StreamsMember, id: String, in topology: StreamsTopology) -> Response.Member {
        func taskIDs(_ tasks: [StreamsTask], isStandby: Bool) -> [Response.TaskIDs] {
            topology.bySubtopology(tasks.filter { $0.isStandby == isStandby }).map { id, partitions in
                .with {
                    $0.subtopologyId = id
                    $0.partitions = partitions
                }
            }
        }
        var entry = Response.Member()
        entry.memberId = id
        entry.memberEpoch = member.isAway ? HeartbeatContents.awayEpoch : member.progress.epoch
        entry.instanceId = member.info.instanceID
        entry.rackId = member.info.rackID
        entry.clientId = member.info.clientID
        entry.clientHost = member.info.clientHost
        entry.topologyEpoch = member.info.topologyEpoch
        entry.processId = member.info.processID
        entry.userEndpoint = member.info.endpoint.map { endpoint in
            .with {
                $0.host = endpoint.host
                $0.port = endpoint.port
            }
        }
        entry.clientTags = member.info.tags.map { tag in
            .with {
                $0.key = tag.key
                $0.value = tag.value
            }
        }
        entry.assignment.activeTasks = taskIDs(member.assigned, isStandby: false)
        entry.assignment.standbyTasks = taskIDs(member.assigned, isStandby: true)
        entry.targetAssignment.activeTasks = taskIDs(member.target, isStandby: false)
        entry.targetAssignment.standbyTasks = taskIDs(member.target, isStandby: true)
        return entry
    }

    /// The group in the form of DescribeGroups, with its rebalance history, for `martlet groups explain`. The members have no assignments
    /// there. A target that is still to be computed comes last and has no generation. The last entry lists those that have yet to revoke.
    func describeExplained(_ name: String, _ logged: StreamsMembership, at decision: GroupDecision) -> DescribeGroupsResponse.DescribedGroup
    {
        var description = DescribeGroupsResponse.DescribedGroup()
        description.groupId = name
        description.groupState = logged.state.rawValue
        description.generation = logged.epoch
        description.protocolType = Self.type
        description.protocolData = Self.assignor
        description.rebalances = logged.history.map(DescribeGroupsResponse.Rebalance.init)
        guard let group = table.live[name] else { return description }
        let members = logged.members.inOrder
        description.members = members.map { id, member in
            .with {
                $0.memberId = id
                $0.groupInstanceId = member.info.instanceID
                $0.clientId = member.info.clientID
                $0.clientHost = member.info.clientHost
            }
        }
        if !logged.hasCurrentTarget {
            let fact = (group.draft ?? .inherited(at: decision.now)).fact(generation: -1, members: members.count, at: decision)
            description.rebalances.append(DescribeGroupsResponse.Rebalance(fact))
        }
        guard let last = description.rebalances.indices.last else { return description }
        description.rebalances[last].waitsFor = members.filter { Self.mustRevoke($0.value) }.map(\.name)
        return description
    }

    /// The assignments are the input partitions of the active tasks.
    func inspect(_ name: String, _ logged: StreamsMembership, at now: Instant) -> GroupInspection {
        var inspection = GroupInspection(
            group: name, state: logged.state.rawValue, generation: logged.epoch, protocolType: Self.type, protocolName: Self.assignor,
            offsets: state.image.groups[name]?.offsets.count ?? 0)
        guard let group = table.live[name] else { return inspection }
        let session = Int32(clamping: state.catalog.streamsSettings(of: name).timing.sessionTimeout.milliseconds)
        inspection.members = group.members.inOrder.map { id, live in
            let member = group.logged(live)
            return GroupInspection.Member(
                id: id, instance: member.info.instanceID, client: member.info.clientID, host: member.info.clientHost,
                lastSeenMs: (now - live.lastSeen).milliseconds,
                sessionLeftMs: (live.expiry.at - now).milliseconds, sessionTimeoutMs: session,
                rebalanceTimeoutMs: member.info.rebalanceTimeoutMilliseconds, heartbeatMs: live.pace.advertised?.milliseconds,
                disconnectedMs: live.absence.map { (now - $0.since).milliseconds },
                assignment: logged.partitions(of: member.held.filter { !$0.isStandby }), epoch: member.progress.epoch,
                target: logged.partitions(of: member.target.filter { !$0.isStandby }))
        }
        return inspection
    }
}
