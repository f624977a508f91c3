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
    /// `classic` or `consumer` (KIP-848).
    public var type: String
    public var protocolType: String
    /// The assignor of a consumer group, or the selected protocol of another kind of group. Empty if there is none.
    public var assignor: String
    /// Nil if the server does not report it.
    public var generation: Int32?
    /// The id of the coordinator node.
    public var coordinator: Int32
    /// Sorted by id.
    public var members: [Member]
    /// The group's rebalances and their causes, oldest first; nil if not requested or not reported.
    public var rebalances: [DescribeGroupsResponse.Rebalance]?

    public var exists: Bool { state != "Dead" }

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
        self.coordinator = coordinator
        members = group.members.map { member in
            Member(
                id: member.memberId, instanceID: member.instanceId, clientID: member.clientId, host: member.clientHost,
                topics: member.subscribedTopicNames.sorted(),
                assigned: member.assignment.topicPartitions.flatMap { topic in
                    topic.partitions.map { TopicPartition(topic.topicName, $0) }
                }.sorted(), assignmentBytes: 0)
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
