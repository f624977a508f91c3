import Coordination
import Environment
package import KafkaMessages
import KafkaProtocol

/// The share groups (KIP-932) of one shard. It connects the parts, and passes leadership and time on to them.
package final class ShareGroups {
    package let heartbeats: ShareHeartbeats
    package let keeper: ShareStateKeeper
    package let reporter: ShareReporter
    let table: ShareGroupTable

    init(table: ShareGroupTable) {
        self.table = table
        keeper = ShareStateKeeper(table: table)
        heartbeats = ShareHeartbeats(state: table.state, table: table, keeper: keeper)
        reporter = ShareReporter(state: table.state, table: table)
    }

    func lead(_ adoption: Adoption) {
        table.adoptMembers(adoption)
        keeper.lead(at: adoption.now)
    }

    /// Handles the timers that are due, or as many as fit one turn.
    func timePassed(_ decision: inout GroupDecision) {
        for _ in 0..<min(table.state.limits.deadlinesPerTurn, ServerAssignedGroups.timersPerTurn) {
            switch table.timers.due(at: decision.now) {
            case .member(let group, let member): table.timerPassed(of: member, in: group, &decision)
            case .upkeep(let group): keeper.advance(group, &decision)
            // One slice is enough for a turn.
            case .idleGroups: return table.checkIdleGroups(&decision)
            case nil: return
            }
        }
    }
}

/// Describes share groups for admin requests, debug pages and metrics. It changes nothing.
package struct ShareReporter {
    private static let type = "share"
    /// Kafka's name for its only assignor.
    private static let assignor = "simple"

    let state: GroupShardState
    let table: ShareGroupTable

    /// In no order.
    var livingGroups: [GroupsReport.Living] {
        table.live.unordered.map { GroupsReport.Living(name: $0.name, state: $0.logged.state, members: $0.members.count) }
    }

    func listEntry(of name: String, _ logged: ShareMembership) -> ListGroupsResponse.ListedGroup {
        .with {
            $0.groupId = name
            $0.protocolType = Self.type
            $0.groupState = logged.state.rawValue
            $0.groupType = Self.type
        }
    }

    /// The topics in which the group has delivery state, sorted by name; nil if there is no such share group.
    package func topics(of name: String) -> [AssignedTopic]? {
        state.membership(of: name)?.share?.topicsInOrder.filter { !$0.value.isDeleting }
            .map { AssignedTopic(id: $0.key, name: $0.value.name, partitionCount: $0.value.partitionCount) }.sorted { $0.name < $1.name }
    }

    /// One group of ShareGroupDescribe.
    package func describe(_ name: String) -> ShareGroupDescribeResponse.Group {
        var description = ShareGroupDescribeResponse.Group()
        description.groupId = name
        description.errorMessage = nil
        guard let logged = state.membership(of: name)?.share else {
            let problem = state.membership(of: name) == nil ? "not found" : "is not a share group"
            description.errorCode = .groupIdNotFound
            description.errorMessage = "Group \(name.prefix(bytesMax: 1024)) \(problem)."
            return description
        }
        description.groupState = logged.state.rawValue
        description.assignor = Self.assignor
        description.groupEpoch = logged.epoch
        description.assignmentEpoch = logged.assignmentEpoch
        description.members = logged.members.inOrder.map { id, member in
            var entry = ShareGroupDescribeResponse.Member()
            entry.memberId = id
            entry.rackId = member.info.rackID
            entry.memberEpoch = table.live[name]?.members[id]?.epoch ?? 0
            entry.clientId = member.info.clientID
            entry.clientHost = member.info.clientHost
            entry.subscribedTopicNames = member.info.subscription.names.map(\.text)
            entry.assignment.topicPartitions = member.partitions.byTopic.compactMap { run in
                guard let topic = logged.topics[run.topic] else { return nil }
                return .with {
                    $0.topicId = run.topic
                    $0.topic = topic.name
                    $0.partitions = run.partitions
                }
            }
            return entry
        }
        return description
    }

    func inspect(_ name: String, at now: Instant) -> GroupInspection {
        let description = describe(name)
        let session = Int32(clamping: state.catalog.shareSettings(of: name).timing.sessionTimeout.milliseconds)
        var inspection = GroupInspection(
            group: name, state: description.groupState, generation: description.groupEpoch, protocolType: Self.type,
            protocolName: Self.assignor, offsets: 0)
        inspection.members = description.members.compactMap { member in
            guard let live = table.live[name]?.members[member.memberId] else { return nil }
            let assignment = Dictionary(member.assignment.topicPartitions.map { ($0.topic, $0.partitions) }, uniquingKeysWith: +)
            return GroupInspection.Member(
                id: live.id, client: member.clientId, host: member.clientHost, lastSeenMs: (now - live.lastSeen).milliseconds,
                sessionLeftMs: (live.sessionDeadline - now).milliseconds, sessionTimeoutMs: session, rebalanceTimeoutMs: 0,
                heartbeatMs: live.pace.advertised?.milliseconds, assignment: assignment, epoch: live.epoch)
        }
        return inspection
    }
}
