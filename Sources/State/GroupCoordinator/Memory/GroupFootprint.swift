import Coordination
import KafkaProtocol

/// The estimated memory of one consumer group on its coordinator, in parts that change separately.
package struct GroupFootprint: Footprint, Equatable {
    /// The tables that every group has, its name in them, and a full rebalance history without details.
    static func baseBytes(of name: String) -> Int { 1536 + ClassicMembership.historyMax * 96 + name.utf8.count }

    /// The table of one producer's pending offsets. It stays until the transaction ends, even if it is empty.
    static func pendingTableBytes(of name: String) -> Int { 256 + name.utf8.count }

    /// Counts only while the group has anything else.
    var base = 0
    /// The protocol type and the details of the rebalance history. Not zero while the image has the group.
    var history = 0
    /// The members of the last logged generation.
    var loggedMembers = 0
    /// The current members and the pending member ids. They share their metadata with the logged members.
    var liveMembers = 0
    /// The last assignment. It is kept during a rebalance, until the next one replaces it.
    var assignments = 0
    var offsets = 0
    /// Offsets in open transactions.
    var pendingOffsets = 0

    package init() {}

    package var bytes: Int {
        let parts = history + max(loggedMembers, liveMembers) + assignments + offsets + pendingOffsets
        return parts == 0 ? 0 : base + parts
    }
}

extension MemberImage {
    /// Without the assignment.
    var footprint: Int { Self.footprint(names: id.utf8.count + clientID.utf8.count + (instanceID?.utf8.count ?? 0), protocols) }

    /// - Parameter names: bytes of the member id, client id and instance id.
    static func footprint(names: Int, _ protocols: [MemberProtocol]) -> Int {
        protocols.reduce(768 + names) { $0 + 96 + $1.name.utf8.count + $1.metadata.count }
    }
}

extension ConsumerMemberInfo {
    /// The member in both images and in the leader's table, without its subscription and its partitions.
    func footprint(id: String) -> Int {
        let names: Int = id.utf8.count + clientID.utf8.count + (instanceID?.utf8.count ?? 0) + (rackID?.utf8.count ?? 0)
        return 1024 + MemberImage.footprint(names: names, classic?.protocols ?? [])
    }
}

extension TopicSubscription {
    /// Members with equal subscriptions share one.
    var footprint: Int {
        let patternBytes = pattern.map { $0.expression.text.utf8.count + $0.principal.text.utf8.count } ?? 0
        return names.reduce(128 + patternBytes) { $0 + 48 + $1.text.utf8.count }
    }
}

extension GroupTopicPartition {
    static let targetBytes = 24
    /// In the member's assignment, and in the leader's tables of held and awaited partitions.
    static let heldBytes = 104
}

extension AssignedTopic {
    /// Its entry in a group's table of topics.
    static let bytes = 256

    /// What it adds to a group's footprint once its partitions are assigned.
    var footprint: Int { Self.bytes + Int(partitionCount) * (GroupTopicPartition.targetBytes + GroupTopicPartition.heldBytes) }
}

extension PendingMember {
    func footprint(id: String) -> Int { 256 + id.utf8.count + clientID.utf8.count }
}

extension GroupMembership {
    var historyFootprint: Int {
        switch self {
        case .classic(let classic): classic.history.reduce(1 + (classic.protocolType?.utf8.count ?? 0)) { $0 + $1.detailBytes }
        case .consumer(let consumer): consumer.history.reduce(1) { $0 + $1.detailBytes }
        case .streams(let streams): streams.history.reduce(1) { $0 + $1.detailBytes }
        case .share: 1
        }
    }

    var membersFootprint: Int {
        switch self {
        case .classic(let classic): classic.members.values.reduce(0) { $0 + $1.footprint }
        case .consumer(let consumer): consumer.index.footprint + consumer.topics.count * AssignedTopic.bytes
        case .share(let share): share.footprint
        case .streams(let streams): streams.footprint
        }
    }

    var assignmentsFootprint: Int {
        switch self {
        case .classic(let classic): classic.members.values.reduce(0) { $0 + $1.assignment.count }
        // Counted with the members.
        case .consumer, .share, .streams: 0
        }
    }
}

extension RebalanceFact {
    /// The part whose size clients choose.
    var detailBytes: Int {
        causes.reduce(lastToJoin?.utf8.count ?? 0) { sum, cause in
            let names: Int = cause.member.utf8.count + cause.clientID.utf8.count + (cause.instanceID?.utf8.count ?? 0)
            return sum + 96 + names + cause.detail.utf8.count
        }
    }
}

extension OffsetTable {
    /// Each offset is in the committed and the pending image.
    static let offsetBytes = 96

    static func topicBytes(_ name: String) -> Int { 128 + name.utf8.count }

    var footprint: Int {
        topics.reduce(0) { sum, topic in
            topic.partitions.reduce(sum + Self.topicBytes(topic.name)) { $0 + Self.offsetBytes + $1.offset.metadata.utf8.count }
        }
    }

    /// What the changes add to ``footprint``; negative if it shrinks. Only the changed partitions are read.
    func growth(by changes: [GroupRecord.OffsetChange]) -> Int {
        // Nearly every commit changes no size.
        if changes.allSatisfy({ growth(by: $0) == 0 }) { return 0 }
        var partitions = Set<GroupPartition>()
        var newTopics = Set<String>()
        var sum = 0
        // The last change of a partition counts.
        for change in changes.reversed() where partitions.insert(change.partition).inserted {
            let topic = change.partition.topic
            sum += growth(by: change)
            if index(of: topic) == nil, newTopics.insert(topic).inserted { sum += Self.topicBytes(topic) }
        }
        return sum
    }

    /// Without the bytes of a new topic.
    func growth(by change: GroupRecord.OffsetChange) -> Int {
        let bytes = change.offset.metadata.utf8.count
        guard let known = self[change.partition.topic, change.partition.partition] else { return Self.offsetBytes + bytes }
        return bytes - known.metadata.utf8.count
    }
}
