package import KafkaProtocol

/// The replicated state of a member of a consumer group (KIP-848).
///
/// It is an immutable class, so that a table of members is small and cheap to copy. Each assignment on a worker thread causes a copy.
package final class ConsumerMember: Equatable, Sendable {
    package let id: String
    package let info: ConsumerMemberInfo
    package let progress: Reconciliation<GroupTopicPartition>
    /// The member's part of the group's target assignment. Sorted.
    package let target: [GroupTopicPartition]
    /// A static member has left with epoch -2. It keeps its partitions for a successor until its session ends.
    package let isAway: Bool

    init(
        id: String, info: ConsumerMemberInfo, progress: Reconciliation<GroupTopicPartition> = Reconciliation(),
        target: [GroupTopicPartition] = [], isAway: Bool = false
    ) {
        self.id = id
        self.info = info
        self.progress = progress
        self.target = target
        self.isAway = isAway
    }

    /// A copy in which the given fields are replaced.
    func with(
        id: String? = nil, info: ConsumerMemberInfo? = nil, progress: Reconciliation<GroupTopicPartition>? = nil,
        target: [GroupTopicPartition]? = nil, isAway: Bool? = nil
    ) -> ConsumerMember {
        ConsumerMember(
            id: id ?? self.id, info: info ?? self.info, progress: progress ?? self.progress, target: target ?? self.target,
            isAway: isAway ?? self.isAway)
    }

    package static func == (a: ConsumerMember, b: ConsumerMember) -> Bool {
        (a.id, a.info, a.progress, a.target, a.isAway) == (b.id, b.info, b.progress, b.target, b.isAway)
    }
}

/// What a member has told the coordinator about itself.
package struct ConsumerMemberInfo: Equatable, Sendable {
    /// A member that sends JoinGroup, SyncGroup and Heartbeat.
    package struct Classic: Equatable, Sendable {
        package var sessionTimeoutMilliseconds: Int32
        /// In the member's order of preference.
        package var protocols: [MemberProtocol]

        var metadataBytes: Int { protocols.reduce(0) { $0 + $1.metadata.count } }
    }

    package var instanceID: String?
    package var rackID: String?
    package var clientID = ""
    /// `/` followed by the address.
    package var clientHost = ""
    package var rebalanceTimeoutMilliseconds: Int32 = 0
    /// The assignor that the member prefers.
    package var assignor: String?
    package var subscription = TopicSubscription(names: [], pattern: nil)
    /// Nil for a member of the consumer protocol.
    package var classic: Classic?

    var rebalanceTimeout: Duration { .milliseconds(Int64(rebalanceTimeoutMilliseconds)) }
}

/// The topics that a member wants: some by name, and those that match a regular expression.
package struct TopicSubscription: Hashable, Sendable {
    package struct Pattern: Hashable, Sendable {
        package var expression: Name
        /// The size of the compiled expression, from which the cost of matching is estimated.
        package var size: Int32
        /// Only topics that this principal may describe can match.
        package var principal: Name
    }

    /// Makes hashing independent of the number of names. It differs between processes, and is never stored.
    private let digest: Int
    /// Sorted, without duplicates.
    package let names: [Name]
    package let pattern: Pattern?

    init(names: [Name], pattern: Pattern?) {
        self.names = Set(names).sorted()
        self.pattern = pattern
        var hasher = Hasher()
        hasher.combine(self.names)
        hasher.combine(pattern)
        digest = hasher.finalize()
    }

    var isEmpty: Bool { names.isEmpty && pattern == nil }

    package func hash(into hasher: inout Hasher) { hasher.combine(digest) }
}

/// A partition as the consumer protocol names it. A topic that is deleted and created again has other partitions.
package struct GroupTopicPartition: Hashable, Comparable, Sendable {
    package var topic: KafkaUUID
    package var partition: Int32

    package init(topic: KafkaUUID, partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    package static func < (a: Self, b: Self) -> Bool { a.topic == b.topic ? a.partition < b.partition : a.topic < b.topic }
}

/// A topic as an assignor saw it. A change of any field calls for a new target assignment.
package struct AssignedTopic: Equatable, Sendable {
    package var id: KafkaUUID
    package var name: String
    package var partitionCount: Int32
    /// A digest of the patterns that match it and, if any member names a rack, of the racks of its replicas.
    package var digest: UInt64 = 0

    package init(id: KafkaUUID, name: String, partitionCount: Int32) {
        self.id = id
        self.name = name
        self.partitionCount = partitionCount
    }
}

extension Array where Element == GroupTopicPartition {
    /// The partition numbers of each run of one topic.
    var byTopic: [(topic: KafkaUUID, partitions: [Int32])] {
        var runs: [(topic: KafkaUUID, partitions: [Int32])] = []
        for element in self {
            if runs.last?.topic != element.topic { runs.append((element.topic, [])) }
            runs[runs.count - 1].partitions.append(element.partition)
        }
        return runs
    }
}
