public import KafkaMessages
import NIOCore

/// A group as its coordinator describes it.
public struct GroupDescription: Sendable {
    public struct Member: Sendable {
        public var id: String
        /// Static membership (KIP-345).
        public var instanceID: String?
        public var clientID: String
        /// The client's address as the coordinator saw it, prefixed with `/`.
        public var host: String
        /// The subscribed topics; nil if the protocol type is not `consumer`, or the subscription cannot be decoded.
        public var topics: [String]?
        /// The assigned partitions, sorted; nil if the assignment cannot be decoded.
        public var assigned: [TopicPartition]?
        /// The size of the assignment, to show if it cannot be decoded.
        public var assignmentBytes: Int

        // The following are nil in a classic group.

        /// The partitions that the coordinator wants the member to have, sorted.
        public var target: [TopicPartition]?
        /// The assignment epoch that the member has reached; -2 for a static member that has left and keeps its partitions.
        public var epoch: Int32?
        /// The regular expression that the member subscribes with, in addition to ``topics``.
        public var expression: String?
        public var rack: String?
        /// The protocol that this member uses, `classic`, `consumer` or `streams`. A group has the first two while it migrates.
        public var type: String?
        /// Nil unless this is a streams group, in which ``assigned`` and ``target`` are the partitions of the active tasks.
        public var streams: StreamsDetails?

        /// The partitions that the member has yet to revoke, sorted.
        public var revoking: [TopicPartition] { target.map { Set(assigned ?? []).subtracting($0).sorted() } ?? [] }

        /// The partitions of its target that the member does not have yet, sorted.
        public var awaited: [TopicPartition] { Set(target ?? []).subtracting(assigned ?? []).sorted() }

        /// Whether this is a static member that has left, and whose partitions are kept for its successor.
        public var isAway: Bool { epoch == -2 }

        public init(
            id: String, instanceID: String? = nil, clientID: String, host: String, topics: [String]? = nil,
            assigned: [TopicPartition]? = nil,
            assignmentBytes: Int = 0
        ) {
            self.id = id
            self.instanceID = instanceID
            self.clientID = clientID
            self.host = host
            self.topics = topics
            self.assigned = assigned
            self.assignmentBytes = assignmentBytes
        }
    }

    public var id: String
    /// `Dead` if there is no such group.
    public var state: String
    /// `classic`, `consumer` (KIP-848), `share` (KIP-932) or `streams` (KIP-1071).
    public var type: String
    public var protocolType: String
    /// The assignor of a consumer group, or the selected protocol of another kind of group. Empty if there is none.
    public var assignor: String
    /// The generation of a classic group, or the group epoch. Nil if the server does not report it.
    public var generation: Int32?
    /// The group epoch for which the members' targets were computed; nil in a classic group.
    public var assignmentEpoch: Int32?
    /// The id of the coordinator node.
    public var coordinator: Int32
    /// Sorted by id.
    public var members: [Member]
    /// The group's rebalances and their causes, oldest first; nil if not requested or not reported.
    public var rebalances: [DescribeGroupsResponse.Rebalance]?
    /// Nil unless this is a streams group.
    public var topology: Topology?

    public var exists: Bool { state != "Dead" }
    package var isShare: Bool { type == "share" }
    package var isStreams: Bool { type == "streams" }

    /// The current owner of each partition. If a faulty assignor gave a partition to several members, the last of them is shown.
    public var owners: [TopicPartition: Member] {
        var owners: [TopicPartition: Member] = [:]
        for member in members { for partition in member.assigned ?? [] { owners[partition] = member } }
        return owners
    }

    init(_ group: DescribeGroupsResponse.DescribedGroup, coordinator: Int32) {
        id = group.groupId
        state = group.groupState
        type = "classic"
        protocolType = group.protocolType
        assignor = group.protocolData
        generation = group.generation >= 0 ? group.generation : nil
        self.coordinator = coordinator
        let isConsumer = group.protocolType == "consumer"
        members = group.members.map { member in
            Member(
                id: member.memberId, instanceID: member.groupInstanceId, clientID: member.clientId, host: member.clientHost,
                topics: isConsumer ? ConsumerProtocol.topics(in: member.memberMetadata) : nil,
                assigned: isConsumer ? ConsumerProtocol.partitions(in: member.memberAssignment) : nil,
                assignmentBytes: member.memberAssignment.readableBytes)
        }.sorted { $0.id < $1.id }
        rebalances = generation == nil ? nil : group.rebalances
    }

    init(_ group: ConsumerGroupDescribeResponse.DescribedGroup, coordinator: Int32) {
        id = group.groupId
        state = group.groupState
        type = "consumer"
        protocolType = "consumer"
        assignor = group.assignorName
        generation = group.groupEpoch
        assignmentEpoch = group.assignmentEpoch
        self.coordinator = coordinator
        func partitions(of assignment: ConsumerGroupDescribeResponse.Assignment) -> [TopicPartition] {
            assignment.topicPartitions.flatMap { topic in topic.partitions.map { TopicPartition(topic.topicName, $0) } }.sorted()
        }
        members = group.members.map { described in
            var member = Member(
                id: described.memberId, instanceID: described.instanceId, clientID: described.clientId, host: described.clientHost,
                topics: described.subscribedTopicNames.sorted(), assigned: partitions(of: described.assignment))
            member.target = partitions(of: described.targetAssignment)
            member.epoch = described.memberEpoch
            member.rack = described.rackId
            member.expression = described.subscribedTopicRegex.flatMap { $0.isEmpty ? nil : $0 }
            member.type = [0: "classic", 1: "consumer"][described.memberType]
            return member
        }.sorted { $0.id < $1.id }
    }

    init(_ group: ShareGroupDescribeResponse.Group, coordinator: Int32) {
        self.init(missing: group.groupId, coordinator: coordinator)
        state = group.groupState
        type = "share"
        protocolType = "share"
        assignor = group.assignor
        generation = group.groupEpoch
        assignmentEpoch = group.assignmentEpoch
        members = group.members.map { described in
            let assigned = described.assignment.topicPartitions.flatMap { topic in topic.partitions.map { TopicPartition(topic.topic, $0) }
            }
            var member = Member(
                id: described.memberId, clientID: described.clientId, host: described.clientHost,
                topics: described.subscribedTopicNames.sorted(), assigned: assigned.sorted())
            member.epoch = described.memberEpoch
            member.rack = described.rackId
            return member
        }.sorted { $0.id < $1.id }
    }

    /// Describes a group that does not exist.
    init(missing id: String, coordinator: Int32) {
        self.id = id
        state = "Dead"
        type = "classic"
        protocolType = ""
        assignor = ""
        self.coordinator = coordinator
        members = []
    }
}
