import Coordination
import Environment
import KafkaProtocol

// The encoding of consumer groups (KIP-848), in records and in the image.

/// The first byte of an encoded ``ConsumerChange``. Never reuse a number.
private enum ConsumerChangeKind: UInt8 {
    case begun = 1
    case ended = 2
    case member = 3
    case replaced = 4
    case progress = 5
    case removed = 6
    case epoch = 7
    case target = 8
    case settled = 9
}

extension PackedWriter {
    mutating func consumerChange(_ change: ConsumerChange) {
        switch change {
        case .begun(let epoch, let time):
            kind(.begun)
            signed(Int64(epoch))
            signed(time.milliseconds)
        case .ended(let time):
            kind(.ended)
            signed(time.milliseconds)
        case .member(let id, let info):
            kind(.member)
            text(id)
            subscription(info.subscription)
            memberInfo(info)
        case .replaced(let old, let new):
            kind(.replaced)
            text(old)
            text(new)
        case .progress(let id, let value, let isAway):
            kind(.progress)
            text(id)
            progress(value)
            flag(isAway)
        case .removed(let ids, let time):
            kind(.removed)
            count(ids.count)
            for id in ids { text(id) }
            signed(time.milliseconds)
        case .epoch(let epoch):
            kind(.epoch)
            signed(Int64(epoch))
        case .target(let value):
            kind(.target)
            target(value)
        case .settled(let milliseconds, let member):
            kind(.settled)
            signed(milliseconds)
            text(member)
        }
    }

    /// A subscription is written with the first member that has it. Later members refer to it by number.
    mutating func consumerGroup(_ group: ConsumerMembership) {
        signed(Int64(group.epoch))
        signed(Int64(group.assignmentEpoch))
        text(group.assignor)
        unsigned(group.metadataVersion)
        assignedTopics(group.topics.values.sorted { $0.id < $1.id })
        optionalNumber(group.emptySince?.milliseconds)
        count(group.history.count)
        for fact in group.history { self.fact(fact) }
        var numbers: [TopicSubscription: Int] = [:]
        count(group.members.count)
        for (id, member) in group.members.inOrder {
            text(id)
            let known = numbers[member.info.subscription]
            let number = known ?? numbers.count
            count(number)
            if known == nil {
                numbers[member.info.subscription] = number
                subscription(member.info.subscription)
            }
            memberInfo(member.info)
            progress(member.progress)
            topicPartitions(member.target)
            flag(member.isAway)
        }
    }

    private mutating func kind(_ kind: ConsumerChangeKind) { byte(kind.rawValue) }

    private mutating func target(_ target: ConsumerChange.Target) {
        signed(Int64(target.epoch))
        text(target.assignor)
        unsigned(target.metadataVersion)
        flag(target.topics != nil)
        if let topics = target.topics { assignedTopics(topics) }
        count(target.members.count)
        for member in target.members {
            text(member.member)
            topicPartitions(member.partitions)
        }
        flag(target.fact != nil)
        if let fact = target.fact { self.fact(fact) }
    }

    mutating func subscription(_ subscription: TopicSubscription) {
        count(subscription.names.count)
        for name in subscription.names { text(name.text) }
        optionalText(subscription.pattern?.expression.text)
        guard let pattern = subscription.pattern else { return }
        signed(Int64(pattern.size))
        text(pattern.principal.text)
    }

    /// Without the subscription.
    private mutating func memberInfo(_ info: ConsumerMemberInfo) {
        optionalText(info.instanceID)
        optionalText(info.rackID)
        text(info.clientID)
        text(info.clientHost)
        signed(Int64(info.rebalanceTimeoutMilliseconds))
        optionalText(info.assignor)
        flag(info.classic != nil)
        guard let classic = info.classic else { return }
        signed(Int64(classic.sessionTimeoutMilliseconds))
        protocols(classic.protocols)
    }

    private mutating func progress(_ progress: Reconciliation<GroupTopicPartition>) {
        signed(Int64(progress.epoch))
        signed(Int64(progress.previousEpoch))
        for holdings in [progress.assigned, progress.revoking] {
            topicPartitions(holdings.map(\.item))
            for holding in holdings { signed(Int64(holding.since)) }
        }
    }

    /// A topic id is written once for each run of its partitions.
    mutating func topicPartitions(_ partitions: [GroupTopicPartition]) {
        count(partitions.count)
        var topic: KafkaUUID?
        for element in partitions {
            flag(element.topic != topic)
            if element.topic != topic { uuid(element.topic) }
            topic = element.topic
            signed(Int64(element.partition))
        }
    }

    private mutating func assignedTopics(_ topics: [AssignedTopic]) {
        count(topics.count)
        for topic in topics {
            uuid(topic.id)
            text(topic.name)
            signed(Int64(topic.partitionCount))
            unsigned(topic.digest)
        }
    }

    mutating func uuid(_ id: KafkaUUID) {
        unsigned(id.high)
        unsigned(id.low)
    }
}

extension PackedReader {
    mutating func consumerChange() throws(EntryCodingError) -> ConsumerChange {
        let number = try byte()
        guard let kind = ConsumerChangeKind(rawValue: number) else {
            throw EntryCodingError(description: "a consumer group record of kind \(number), which this version of Martlet does not know")
        }
        switch kind {
        case .begun: return .begun(epoch: try int32(), at: WallTime(milliseconds: try signed()))
        case .ended: return .ended(at: WallTime(milliseconds: try signed()))
        case .member:
            let id = try text()
            let subscription = try subscription()
            return .member(id, try memberInfo(with: subscription))
        case .replaced: return .replaced(old: try text(), new: try text())
        case .progress: return .progress(member: try text(), try progress(), isAway: try flag())
        case .removed:
            var ids: [String] = []
            for _ in 0..<(try count()) { ids.append(try text()) }
            return .removed(ids, at: WallTime(milliseconds: try signed()))
        case .epoch: return .epoch(try int32())
        case .target: return .target(try target())
        case .settled: return .settled(milliseconds: try signed(), lastMember: try text())
        }
    }

    mutating func consumerGroup() throws(EntryCodingError) -> ConsumerMembership {
        var group = ConsumerMembership(epoch: try int32(), emptySince: nil, history: [])
        group.assignmentEpoch = try int32()
        group.assignor = try text()
        group.metadataVersion = try unsigned()
        var previousTopic: KafkaUUID?
        for topic in try assignedTopics() {
            try inOrder(previousTopic, topic.id)
            previousTopic = topic.id
            group.topics[topic.id] = topic
        }
        group.emptySince = try optionalNumber().map { WallTime(milliseconds: $0) }
        for _ in 0..<(try count(elementBytes: 7)) { group.history.append(try fact()) }
        var subscriptions: [TopicSubscription] = []
        var previous: Name?
        for _ in 0..<(try count(elementBytes: 8)) {
            let id = try text()
            try inOrder(previous, Name(id))
            previous = Name(id)
            guard let number = Int(exactly: try unsigned()), number <= subscriptions.count else {
                throw EntryCodingError(description: "a member refers to an unknown subscription")
            }
            if number == subscriptions.count { subscriptions.append(try subscription()) }
            let info = try memberInfo(with: subscriptions[number])
            group.insert(ConsumerMember(id: id, info: info, progress: try progress(), target: try topicPartitions(), isAway: try flag()))
        }
        return group
    }

    private mutating func target() throws(EntryCodingError) -> ConsumerChange.Target {
        var target = ConsumerChange.Target(epoch: try int32(), assignor: try text(), metadataVersion: try unsigned(), members: [])
        if try flag() { target.topics = try assignedTopics() }
        for _ in 0..<(try count(elementBytes: 2)) {
            target.members.append(ConsumerChange.MemberTarget(member: try text(), partitions: try topicPartitions()))
        }
        if try flag() { target.fact = try fact() }
        return target
    }

    mutating func subscription() throws(EntryCodingError) -> TopicSubscription {
        var names: [Name] = []
        for _ in 0..<(try count()) {
            let name = Name(try commonText())
            try inOrder(names.last, name)
            names.append(name)
        }
        guard let expression = try optionalText() else { return TopicSubscription(names: names, pattern: nil) }
        let pattern = TopicSubscription.Pattern(expression: Name(expression), size: try int32(), principal: Name(try text()))
        return TopicSubscription(names: names, pattern: pattern)
    }

    private mutating func memberInfo(with subscription: TopicSubscription) throws(EntryCodingError) -> ConsumerMemberInfo {
        var info = ConsumerMemberInfo(
            instanceID: try optionalText(), rackID: try optionalText(), clientID: try commonText(), clientHost: try commonText(),
            rebalanceTimeoutMilliseconds: try int32(), assignor: try optionalText(), subscription: subscription)
        if try flag() { info.classic = ConsumerMemberInfo.Classic(sessionTimeoutMilliseconds: try int32(), protocols: try protocols()) }
        return info
    }

    private mutating func progress() throws(EntryCodingError) -> Reconciliation<GroupTopicPartition> {
        Reconciliation(epoch: try int32(), previousEpoch: try int32(), assigned: try holdings(), revoking: try holdings())
    }

    private mutating func holdings() throws(EntryCodingError) -> [Reconciliation<GroupTopicPartition>.Holding] {
        let partitions = try topicPartitions()
        var holdings: [Reconciliation<GroupTopicPartition>.Holding] = []
        holdings.reserveCapacity(partitions.count)
        for partition in partitions { holdings.append(.init(item: partition, since: try int32())) }
        return holdings
    }

    mutating func topicPartitions() throws(EntryCodingError) -> [GroupTopicPartition] {
        let count = try count(elementBytes: 2)
        var partitions: [GroupTopicPartition] = []
        partitions.reserveCapacity(count)
        for _ in 0..<count {
            let named = try flag() ? try uuid() : nil
            guard named != partitions.last?.topic, let topic = named ?? partitions.last?.topic else {
                throw EntryCodingError(description: "a run of partitions does not begin with a new topic id")
            }
            let partition = GroupTopicPartition(topic: topic, partition: try int32())
            try inOrder(partitions.last, partition)
            partitions.append(partition)
        }
        return partitions
    }

    private mutating func assignedTopics() throws(EntryCodingError) -> [AssignedTopic] {
        var topics: [AssignedTopic] = []
        for _ in 0..<(try count(elementBytes: 5)) {
            var topic = AssignedTopic(id: try uuid(), name: try commonText(), partitionCount: try int32())
            topic.digest = try unsigned()
            topics.append(topic)
        }
        return topics
    }

    mutating func uuid() throws(EntryCodingError) -> KafkaUUID { KafkaUUID(high: try unsigned(), low: try unsigned()) }
}
