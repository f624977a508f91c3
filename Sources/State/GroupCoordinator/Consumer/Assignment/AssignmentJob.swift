import Environment
import GroupAssignment
import KafkaProtocol

/// Computes a consumer group's target assignment from copies of the group and of the metadata. It may run on any thread.
package struct AssignmentJob: Equatable, Sendable {
    let group: String
    /// Unique in its shard.
    let number: UInt64
    let membership: ConsumerMembership
    let catalog: any GroupCatalog
    /// False while the coordinator is short of memory. The job then assigns only the partitions that the group already has.
    let mayGrow: Bool
    /// The limit for ``ExpressionMatches``.
    let matchingStepsMax: Int

    package static func == (one: Self, other: Self) -> Bool { one.number == other.number }

    /// Whether the job is no larger than `limit`, counted as `GroupLimits.inlineAssignmentMax` is. Takes about `limit` steps at most.
    func isWithin(_ limit: Int) -> Bool {
        var size = membership.members.count
        for subscription in membership.index.subscriptions.keys {
            size += subscription.names.count
            if let pattern = subscription.pattern { size += catalog.partitionCount + catalog.topicCount * Int(pattern.size) }
            guard size <= limit else { return false }
        }
        for name in Set(membership.index.subscriptions.keys.flatMap(\.names)) {
            size += Int(catalog.topic(named: name.text)?.partitionCount ?? 0)
        }
        return size <= limit
    }

    package func run() -> AssignmentResult {
        var result = AssignmentResult(group: group, number: number, epoch: membership.epoch)
        let matches = ExpressionMatches(of: membership, in: catalog, stepsMax: matchingStepsMax)
        result.overruns = matches.overruns
        let matched = describable(among: matches)
        var subscribed: [TopicSubscription: [Name]] = [:]
        for subscription in membership.index.subscriptions.keys {
            subscribed[subscription] = subscription.names + (subscription.pattern.flatMap { matched[$0] } ?? [])
        }
        var topics = Set(subscribed.values.joined()).sorted().compactMap { catalog.topic(named: $0.text) }
        if !mayGrow { topics = topics.compactMap(knownPart) }
        let racks = membership.index.membersWithRack > 0 ? catalog.racks : []
        let replicaRacks = topics.map { racks.isEmpty ? [] : Array(catalog.replicaRacks(ofTopic: $0.name).prefix(Int($0.partitionCount))) }
        // A changed ACL can move a topic from one pattern to another, while the group's topics stay the same.
        var patternDigests = NameTable<UInt64>()
        for (pattern, names) in matched {
            let digest = Self.digest("\(pattern.principal.text) \(pattern.expression.text)".utf8)
            for name in names { patternDigests[name.text, default: 0] &+= digest }
        }
        for index in topics.indices { topics[index].digest = Self.digest(replicaRacks[index]) &+ (patternDigests[topics[index].name] ?? 0) }
        let assignor = membership.preferredAssignor(among: catalog.settings.assignors)
        let changedTopic = firstChange(in: topics)
        if let changedTopic {
            result.cause = RebalanceCause(.topicsChanged, detail: changedTopic)
        } else if assignor.rawValue != membership.assignor, !topics.isEmpty, membership.index.classicMembers < membership.members.count {
            // Classic members name no assignor, so a group that has only them keeps its target.
            result.cause = RebalanceCause(.assignorChanged, detail: assignor.rawValue)
        } else if membership.hasCurrentTarget {
            return result
        }
        var input = AssignmentInput(topics: [], subscriptions: [], members: [], racks: racks)
        input.topics = zip(topics, replicaRacks).map { AssignmentInput.Topic(partitionCount: $0.partitionCount, replicaRacks: $1) }
        result.target = ConsumerChange.Target(
            epoch: membership.epoch, assignor: assignor.rawValue, metadataVersion: catalog.version,
            topics: changedTopic == nil ? nil : topics, members: assign(topics, subscribed, with: assignor, input))
        return result
    }

    /// The topic with the partitions that the current target covers; nil if it covers none.
    private func knownPart(of topic: AssignedTopic) -> AssignedTopic? {
        membership.topics[topic.id].map {
            AssignedTopic(id: topic.id, name: topic.name, partitionCount: min($0.partitionCount, topic.partitionCount))
        }
    }

    /// FNV-1 style, so that all nodes get the same value. It is 0 for no numbers.
    private static func digest(_ numbers: some Sequence<some UnsignedInteger>) -> UInt64 {
        numbers.reduce(0) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }

    /// The topics that each pattern matches and that its principal may describe.
    private func describable(among matches: ExpressionMatches) -> [TopicSubscription.Pattern: [Name]] {
        var allowed: [TopicSubscription.Pattern: [Name]] = [:]
        for (pattern, member) in firstSubscribers() {
            let matching = matches.topics[pattern.expression.text] ?? []
            let address = String(member.info.clientHost.dropFirst())
            allowed[pattern] = catalog.describable(matching, by: pattern.principal.text, at: address).map { Name($0) }
        }
        return allowed
    }

    /// For each pattern, the member with the lowest id. ACLs that depend on the host are checked against its address.
    private func firstSubscribers() -> [TopicSubscription.Pattern: ConsumerMember] {
        guard !membership.index.expressions.isEmpty else { return [:] }
        var first: [TopicSubscription.Pattern: ConsumerMember] = [:]
        for member in membership.members.unordered {
            guard let pattern = member.info.subscription.pattern else { continue }
            if first[pattern].map({ Name(member.id) < Name($0.id) }) ?? true { first[pattern] = member }
        }
        return first
    }

    /// The name of a topic that differs from what the current target covers; nil if none does.
    private func firstChange(in topics: [AssignedTopic]) -> String? {
        if let changed = topics.first(where: { membership.topics[$0.id] != $0 }) { return changed.name }
        guard topics.count != membership.topics.count else { return nil }
        let ids = Set(topics.map(\.id))
        return membership.topics.values.filter { !ids.contains($0.id) }.map(\.name).min()
    }

    /// - Parameters:
    ///   - subscribed: the topic names of each subscription. Topics that do not exist may be among them.
    ///   - input: has the topics and the racks.
    /// - Returns: the targets that change, by member id.
    private func assign(
        _ topics: [AssignedTopic], _ subscribed: [TopicSubscription: [Name]], with assignor: Assignor, _ input: AssignmentInput
    ) -> [ConsumerChange.MemberTarget] {
        var byName = NameTable<Int32>()
        var byID = [KafkaUUID: Int32]()
        for (index, topic) in topics.enumerated() {
            byName[topic.name] = Int32(index)
            byID[topic.id] = Int32(index)
        }
        var input = input
        var numbers: [TopicSubscription: Int] = [:]
        let lists = subscribed.map { subscription, names in (subscription, names.compactMap { byName[$0.text] }.sorted()) }
        for (subscription, list) in lists.sorted(by: { $0.1.lexicographicallyPrecedes($1.1) }) {
            if list != input.subscriptions.last { input.subscriptions.append(list) }
            numbers[subscription] = input.subscriptions.count - 1
        }
        // The order of the members does not affect the assignment, and sorting them would cost more than assigning.
        let members = Array(membership.members.unordered)
        input.members.reserveCapacity(members.count)
        for member in members {
            guard let number = numbers[member.info.subscription] else { violated("every member's subscription must be in the index") }
            let previous = member.target.compactMap { held in
                byID[held.topic].map { AssignablePartition(topic: $0, partition: held.partition) }
            }
            input.members.append(
                AssignmentInput.Member(
                    id: member.id, instanceID: member.info.instanceID, rack: member.info.rackID, subscription: number, previous: previous))
        }
        let changes: [ConsumerChange.MemberTarget] = zip(members, assignor.assign(input)).compactMap { member, assigned in
            let partitions = assigned.map { GroupTopicPartition(topic: topics[Int($0.topic)].id, partition: $0.partition) }.sorted()
            return partitions == member.target ? nil : ConsumerChange.MemberTarget(member: member.id, partitions: partitions)
        }
        return changes.sorted { Name($0.member) < Name($1.member) }
    }
}

/// What an ``AssignmentJob`` has computed.
package struct AssignmentResult: Sendable {
    let group: String
    let number: UInt64
    /// The group epoch when the job began.
    let epoch: Int32
    /// Nil if the group's target is still current.
    var target: ConsumerChange.Target?
    /// What has changed apart from the members.
    var cause: RebalanceCause?
    /// By expression.
    var overruns = NameTable<ExpressionMatches.Overrun>()
}

extension ConsumerMembership {
    /// The assignor that most members name. The order of `offered` breaks a tie, and decides if no member names any.
    func preferredAssignor(among offered: [Assignor]) -> Assignor {
        let votes = offered.map { index.assignorVotes[$0.rawValue] ?? 0 }
        return zip(offered, votes).first { $1 == votes.max() }?.0 ?? .uniform
    }
}
