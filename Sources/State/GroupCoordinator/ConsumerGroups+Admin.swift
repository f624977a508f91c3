package import Coordination
package import Environment
package import KafkaMessages
package import KafkaProtocol

// A group that is not in the image counts as classic, because a classic group has members before its first generation is logged.
extension ConsumerGroups {
    /// This shard's part of ListGroups, in no defined order. An empty filter matches all groups. Filters ignore case, as in Kafka.
    package func list(
        states: [String], types: [String], reply: @escaping Reply<[ListGroupsResponse.ListedGroup]>, _ decision: inout GroupDecision
    ) {
        let states = Set(states.map { $0.lowercased() })
        let types = Set(types.map { $0.lowercased() })
        var groups: [ListGroupsResponse.ListedGroup] = []
        func add(_ entry: ListGroupsResponse.ListedGroup) {
            guard states.isEmpty || states.contains(entry.groupState.lowercased()) else { return }
            if types.isEmpty || types.contains(entry.groupType) { groups.append(entry) }
        }
        for (name, group) in state.image.groups {
            switch group.membership {
            case .classic(let logged): add(classic.reporter.listEntry(of: name, logged))
            case .consumer(let logged): add(consumer.reporter.listEntry(of: name, logged))
            case .share(let logged): add(share.reporter.listEntry(of: name, logged))
            case .streams(let logged): add(streams.reporter.listEntry(of: name, logged))
            }
        }
        for name in classic.reporter.unloggedGroups { add(classic.reporter.listEntry(of: name, nil)) }
        decision.respond(reply, groups)
    }

    /// One group of DescribeGroups. A group that is unknown or not classic is `Dead`, and from v6 on also GROUP_ID_NOT_FOUND.
    package func describe(
        _ group: String, version: Int16, reply: @escaping Reply<DescribeGroupsResponse.DescribedGroup>, _ decision: inout GroupDecision
    ) {
        switch state.membership(of: group) {
        case .classic, nil: decision.respond(reply, classic.reporter.describe(group, version: version))
        case .consumer, .share, .streams: decision.respond(reply, .dead(group, version: version, "is not a classic group"))
        }
    }

    /// The same, with the causes of the group's rebalances, for `martlet groups explain`.
    package func describeExplained(
        _ group: String, version: Int16, reply: @escaping Reply<DescribeGroupsResponse.DescribedGroup>, _ decision: inout GroupDecision
    ) {
        switch state.membership(of: group) {
        case .classic, nil:
            let description = classic.reporter.describeExplained(group, version: version, at: decision)
            decision.respond(reply, description)
        case .consumer(let logged):
            let description = consumer.reporter.describeExplained(group, logged, at: decision)
            decision.respond(reply, description)
        case .streams(let logged):
            let description = streams.reporter.describeExplained(group, logged, at: decision)
            decision.respond(reply, description)
        case .share: describe(group, version: version, reply: reply, &decision)
        }
    }

    /// The topics that the explanation of a consumer or streams group can reveal; none for a classic group.
    package func assignedTopics(of group: String) -> [String] {
        switch state.membership(of: group) {
        case .classic, .share, nil: []
        case .consumer(let logged): consumer.reporter.assignedTopics(of: logged)
        case .streams(let logged): logged.topology.topics
        }
    }

    /// One group of ConsumerGroupDescribe. After GROUP_ID_NOT_FOUND, admin clients try DescribeGroups.
    package func describeConsumerGroup(
        _ group: String, reply: @escaping Reply<ConsumerGroupDescribeResponse.DescribedGroup>, _ decision: inout GroupDecision
    ) {
        switch state.membership(of: group) {
        case .consumer(let logged): decision.respond(reply, consumer.reporter.describe(group, logged))
        case .classic, .share, .streams, nil:
            let problem = state.membership(of: group) == nil ? "not found" : "is not a consumer group"
            let message = "Group \(group.prefix(bytesMax: 1024)) \(problem)."
            decision.respond(
                reply,
                .with {
                    $0.groupId = group
                    $0.errorCode = .groupIdNotFound
                    $0.errorMessage = message
                })
        }
    }

    /// One group of DeleteGroups. Only a group without members is deleted, together with its offsets.
    package func delete(
        _ group: String, from client: GroupClient? = nil, reply: @escaping Reply<ErrorCode>, _ decision: inout GroupDecision
    ) {
        let isLogged = state.image.groups[group] != nil
        var isKnown = isLogged
        switch state.membership(of: group) {
        case .classic, nil:
            guard let live = classic.table.live[group] else { break }
            guard live.members.isEmpty else { return decision.respond(reply, .nonEmptyGroup) }
            classic.table.forgetPendingMembers(of: live)
            isKnown = true
        case .consumer: guard consumer.table.live[group] == nil else { return decision.respond(reply, .nonEmptyGroup) }
        case .streams: guard streams.table.live[group] == nil else { return decision.respond(reply, .nonEmptyGroup) }
        case .share: return share.keeper.deleteGroup(group, reply: reply, &decision)
        }
        if isLogged {
            offsets.history.noteDeletion(of: group, by: client, &decision)
            state.log(.deleted, of: group, in: &decision)
        }
        decision.respond(reply, isKnown ? .none : .groupIdNotFound)
    }

    /// Everything that this coordinator knows about a group, committed or not; nil if the group is unknown.
    package func inspect(_ group: String, at now: Instant) -> GroupInspection? {
        switch state.membership(of: group) {
        case .classic, nil: classic.reporter.inspect(group, at: now)
        case .consumer(let logged): consumer.reporter.inspect(group, logged, at: now)
        case .share: share.reporter.inspect(group, at: now)
        case .streams(let logged): streams.reporter.inspect(group, logged, at: now)
        }
    }

    /// The shard's figures for metrics.
    /// - Parameter committed: the shard's committed image. Metrics do not show uncommitted offsets.
    package func report(_ committed: GroupsImage) -> GroupsReport {
        let living = classic.reporter.livingGroups + consumer.reporter.livingGroups + share.reporter.livingGroups
        return GroupsReport(image: committed, living: living + streams.reporter.livingGroups, tallies: state.tallies)
    }
}
