import Coordination
import Environment
import GroupAssignment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Describes consumer groups (KIP-848) for admin requests, debug pages and metrics. It changes nothing.
struct ConsumerReporter {
    let state: GroupShardState
    let table: ConsumerGroupTable

    /// The groups that have members, in no order.
    var livingGroups: [GroupsReport.Living] {
        table.live.unordered.map { GroupsReport.Living(name: $0.name, state: $0.logged.state, members: $0.members.count) }
    }

    func listEntry(of name: String, _ logged: ConsumerMembership) -> ListGroupsResponse.ListedGroup {
        .with {
            $0.groupId = name
            $0.protocolType = "consumer"
            $0.groupState = logged.state.rawValue
            $0.groupType = "consumer"
        }
    }

    /// One group of ConsumerGroupDescribe. A member's assignment includes what it has yet to revoke (KAFKA-20431).
    func describe(_ name: String, _ logged: ConsumerMembership) -> ConsumerGroupDescribeResponse.DescribedGroup {
        var description = ConsumerGroupDescribeResponse.DescribedGroup()
        description.groupId = name
        description.groupState = logged.state.rawValue
        description.groupEpoch = logged.epoch
        description.assignmentEpoch = logged.assignmentEpoch
        description.assignorName = assignorName(of: logged)
        description.members = logged.members.inOrder.map { id, member in
            var entry = ConsumerGroupDescribeResponse.Member()
            entry.memberId = id
            entry.instanceId = member.info.instanceID
            entry.rackId = member.info.rackID
            entry.clientId = member.info.clientID
            entry.clientHost = member.info.clientHost
            entry.memberEpoch = member.isAway ? HeartbeatContents.awayEpoch : member.progress.epoch
            entry.subscribedTopicNames = member.info.subscription.names.map(\.text)
            entry.subscribedTopicRegex = member.info.subscription.pattern?.expression.text ?? ""
            entry.assignment.topicPartitions = named(member.progress.holdings.map(\.item), in: logged)
            entry.targetAssignment.topicPartitions = named(member.target, in: logged)
            entry.memberType = member.info.classic == nil ? 1 : 0
            return entry
        }
        return description
    }

    /// The group in the form of DescribeGroups, with its rebalance history, for `martlet groups explain`. A target that is still to be
    /// computed comes last and has no generation. The last entry lists the members that have yet to revoke.
    func describeExplained(_ name: String, _ logged: ConsumerMembership, at decision: GroupDecision)
        -> DescribeGroupsResponse.DescribedGroup
    {
        var description = DescribeGroupsResponse.DescribedGroup()
        description.groupId = name
        description.groupState = logged.state.rawValue
        description.generation = logged.epoch
        description.protocolType = ConsumerProtocolBytes.protocolType
        description.protocolData = assignorName(of: logged)
        description.rebalances = logged.history.map(DescribeGroupsResponse.Rebalance.init)
        guard let group = table.live[name] else { return description }
        let members = logged.members.inOrder.map(\.value)
        let existing = Set(logged.topics.values.map { Name($0.name) })
        var subscriptions: [TopicSubscription: ByteBuffer] = [:]
        for subscription in logged.index.subscriptions.keys {
            let message = ConsumerProtocolSubscription.with { $0.topics = subscription.names.filter(existing.contains).map(\.text) }
            subscriptions[subscription] = ConsumerProtocolBytes.encode(message, version: 0)
        }
        description.members = members.map { member in
            var entry = DescribeGroupsResponse.DescribedGroupMember()
            entry.memberId = member.id
            entry.groupInstanceId = member.info.instanceID
            entry.clientId = member.info.clientID
            entry.clientHost = member.info.clientHost
            entry.memberMetadata = subscriptions[member.info.subscription] ?? ByteBuffer()
            entry.memberAssignment = group.classicAssignment(of: member)
            return entry
        }
        if !logged.hasCurrentTarget {
            let fact = (group.draft ?? .inherited(at: decision.now)).fact(generation: -1, members: members.count, at: decision)
            description.rebalances.append(DescribeGroupsResponse.Rebalance(fact))
        }
        guard let last = description.rebalances.indices.last else { return description }
        description.rebalances[last].waitsFor = members.filter { member in
            !member.progress.revoking.isEmpty || member.progress.assigned.contains { !member.target.containsSorted($0.item) }
        }.map(\.id)
        return description
    }

    /// The topics of the target, and those that members have yet to give up. In no order.
    func assignedTopics(of logged: ConsumerMembership) -> [String] {
        var leaving: Set<KafkaUUID> = []
        for member in logged.members.unordered where !member.isSettled(at: logged.assignmentEpoch) {
            for holding in member.progress.holdings where logged.topics[holding.item.topic] == nil { leaving.insert(holding.item.topic) }
        }
        return logged.topics.values.map(\.name) + leaving.compactMap(state.catalog.name(ofTopic:))
    }

    func inspect(_ name: String, _ logged: ConsumerMembership, at now: Instant) -> GroupInspection {
        var inspection = GroupInspection(
            group: name, state: logged.state.rawValue, generation: logged.epoch, protocolType: ConsumerProtocolBytes.protocolType,
            protocolName: assignorName(of: logged), offsets: state.image.groups[name]?.offsets.count ?? 0)
        guard let group = table.live[name] else { return inspection }
        func byName(_ partitions: [GroupTopicPartition]) -> [String: [Int32]] {
            Dictionary(named(partitions, in: logged).map { ($0.topicName, $0.partitions) }, uniquingKeysWith: +)
        }
        inspection.members = group.members.inOrder.map { id, live in
            let member = group.logged(live)
            return GroupInspection.Member(
                id: id, instance: member.info.instanceID, client: member.info.clientID, host: member.info.clientHost,
                parked: live.held == nil ? nil : "heartbeat", lastSeenMs: (now - live.lastSeen).milliseconds,
                sessionLeftMs: (live.expiry.at - now).milliseconds,
                sessionTimeoutMs: Int32(clamping: table.sessionTimeout(of: member.info, in: group).milliseconds),
                rebalanceTimeoutMs: member.info.rebalanceTimeoutMilliseconds,
                heartbeatMs: (live.pace.advertised ?? live.classicHeartbeat?.interval)?.milliseconds,
                disconnectedMs: live.absence.map { (now - $0.since).milliseconds },
                assignment: byName(member.progress.holdings.map(\.item)),
                epoch: member.isAway ? HeartbeatContents.awayEpoch : member.progress.epoch, target: byName(member.target))
        }
        return inspection
    }

    private func assignorName(of logged: ConsumerMembership) -> String {
        logged.preferredAssignor(among: state.catalog.settings.assignors).rawValue
    }

    /// Leaves out deleted topics, which have no name any more.
    private func named(_ partitions: [GroupTopicPartition], in logged: ConsumerMembership) -> [ConsumerGroupDescribeResponse
        .TopicPartitions]
    {
        partitions.byTopic.compactMap { run in
            guard let name = logged.topics[run.topic]?.name ?? state.catalog.name(ofTopic: run.topic) else { return nil }
            return .with {
                $0.topicId = run.topic
                $0.topicName = name
                $0.partitions = run.partitions
            }
        }
    }
}
